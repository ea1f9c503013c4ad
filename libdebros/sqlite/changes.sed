# Our changes of sqlite3.c. Most keep databases of SQLite 3.40 usable. test/disk/db/build_test.c and
# test/disk/db/reindex_test.c fail if a new version needs one that no longer fits.
# All three scripts use only the sed of POSIX: that of macOS silently finds nothing with GNU's patterns.

# A REAL that becomes a text has 15 digits. Full-text indexes, keys and the statements of old logs
# hold such texts. SQLITE_DBCONFIG_FP_DIGITS would damage indexes: it does not reach the copy of a
# value by which FTS5 deletes a row.
/nFpDigit [=:] 17/s/17/15/

# fts4aux does not know the number of columns. 3.53.4 calls each index with three of them damaged.
/^static int fts3auxNextMethod/,/^}/s/pFts3->nColumn+1/SQLITE_MAX_COLUMN/

# Triggers on shadow tables, as sqlite-utils makes them. In defensive mode, SQLite could neither
# read nor restore a schema that has one. The shadow tables stay read-only.
/cannot create triggers on virtual tables/,/^}/s/sqlite3ReadOnlyShadowTables(db)/0/

# With contentless_unindexed, DROP TABLE leaves the table _content and its rows. Defensive mode
# then refuses to drop that, and so the index cannot be created again. RENAME forgets it too.
/^static int sqlite3Fts5DropAll(.*{/,/^}/s/pConfig->eContent==FTS5_CONTENT_NORMAL/(& || pConfig->eContent==FTS5_CONTENT_UNINDEXED)/
/^static int sqlite3Fts5StorageRename(.*{/,/^}/s/pConfig->eContent==FTS5_CONTENT_NORMAL/(& || pConfig->eContent==FTS5_CONTENT_UNINDEXED)/

# With detail=none and secure-delete, a row that is replaced makes FTS5 forget the later rows of the
# transaction that have the same word.
/^static void fts5FlushOneHash(.*{/,/^}/{
/^ *iOff++;$/{
N
s/\n *nDoclist = 0;//
}
}

# A trigger on a shadow table must give no savepoint to the statements that write the words of a
# search index. It would write them again meanwhile: FTS5 without an end, and FTS4 damages its index.
# NORMALIZE, a flag without effect, marks them. All others need their savepoint: RAISE(ABORT) must
# undo a row of NAME_content.
/^static int fts5IndexPrepareStmt($/,/^}/s/SQLITE_PREPARE_NO_VTAB/&|SQLITE_PREPARE_NORMALIZE/
s/|((bAllowVtab==0) ? SQLITE_PREPARE_NO_VTAB : 0)/&|(strstr(zSql, "_segdir'") || strstr(zSql, "_segments'") ? SQLITE_PREPARE_NORMALIZE : 0)/
/p->usesStmtJournal = (u8)/s/pParse->mayAbort/& \&\& !(pParse->pTriggerPrg \&\& (pParse->prepFlags \& SQLITE_PREPARE_NORMALIZE))/

# With the flag 8, which SQLite does not use, a LIKE in a view of the statement calls debros_like():
# db/rewrite/like.h. The expression is a copy here. Triggers have a Parse of their own.
/^static int resolveExprStep(.*{/,/^}/s/^ *zId = pExpr->u.zToken;/if( (pParse->prepFlags \& 8) \&\& !pParse->pToplevel \&\& !(pNC->ncFlags \& NC_SelfRef) \&\& ExprHasProperty(pExpr, EP_FromDDL) \&\& sqlite3StrICmp(pExpr->u.zToken, "like")==0 ){ pExpr->u.zToken = "debros_like"; ExprClearProperty(pExpr, EP_FromDDL); } &/
# A TEMP view lacks this property.
/^static int fixExprCb(/,/^}/s/if( !pFix->bTemp /&|| (pExpr->op==TK_FUNCTION \&\& sqlite3StrICmp(pExpr->u.zToken, "like")==0) /

# INSERT ... SELECT * can copy a row that is older than a column. The preupdate hook then gets the
# default of that column, as it does for an old row that changes: db/capture/table.c.
/^SQLITE_API int sqlite3_preupdate_new(.*{/,/^}/s/^ *pMem = (sqlite3_value \*)columnNullValue();/Column *pNew = \&p->pTab->aCol[iIdx]; & if( pNew->iDflt \&\& !p->apDflt ) p->apDflt = sqlite3DbMallocZero(db, p->pTab->nCol*sizeof(pMem)); if( pNew->iDflt \&\& p->apDflt ){ sqlite3_value **pp = \&p->apDflt[iIdx]; if( !*pp ) rc = sqlite3ValueFromExpr(db, sqlite3ColumnExpr(p->pTab, pNew), ENC(db), pNew->affinity, pp); if( *pp ) pMem = *pp; }/

# An upsert makes the REPLACE of a rowid run before the other constraints. If one of them then says
# IGNORE or FAIL, the old row stays without its index entries. So it runs last, and the row that it
# will replace is no conflict for them.
/^SQLITE_PRIVATE void sqlite3GenerateConstraintChecks($/,/^}/{
s/if( pUpsertClause!=pUpsert ){/pIdx = pTab->pIndex; while( pIdx \&\& ((pIdx->onError!=OE_Ignore \&\& pIdx->onError!=OE_Fail) || sqlite3UpsertOfIndex(pUpsert, pIdx)) ) pIdx = pIdx->pNext; if( pUpsertClause!=pUpsert \&\& !(pIdx \&\& onError==OE_Replace \&\& overrideError==OE_Default) ){/
s/if( pUpsert && pUpsertClause!=pUpsert ){/if( upsertIpkDelay ){/
s/^ *regR = pIdx==pPk ? regIdx : .*;/& if( ipkTop \&\& pUpsert \&\& !pUpsertClause \&\& onError!=OE_Replace ){ sqlite3VdbeAddOp2(v, OP_IdxRowid, iThisCur, regR); sqlite3VdbeAddOp3(v, OP_Eq, regR, addrUniqueOk, regNewData); }/
}

# INSERT OR IGNORE must not skip a message of a stream that breaks a CHECK. The action 100, which SQLite
# does not use, asks db/authorizer.c whether the table is a stream. NOT NULL and UNIQUE stay as they are.
/^SQLITE_PRIVATE void sqlite3GenerateConstraintChecks($/,/^}/{
s/^ *nCol = pTab->nCol;/& u8 givenError = overrideError;/
s/^ *if( pTab->pCheck && (db->flags & SQLITE_IgnoreChecks)==0 ){/& if( overrideError==OE_Ignore \&\& !isUpdate \&\& db->xAuth \&\& strncmp(pTab->zName, "debros_", 7)==0 \&\& db->xAuth(db->pAuthArg, 100, pTab->zName, 0, db->aDb[sqlite3SchemaToIndex(db, pTab->pSchema)].zDbSName, pParse->zAuthContext)==SQLITE_IGNORE ) overrideError = OE_Abort;/
s/^ *\/\* UNIQUE and PRIMARY KEY constraints should be handled/overrideError = givenError; &/
}

# A kept statement that meets a new schema is undone, and prepared again. If undoing it fails, as without
# memory, SQLite rolls the transaction back, and then commits the statement alone. Now the step fails.
/^SQLITE_PRIVATE int sqlite3VdbeHalt(.*{/,/^}/s/p->rc==SQLITE_OK || (p->rc&0xff)==SQLITE_CONSTRAINT/& || p->rc==SQLITE_SCHEMA/

# Each UPDATE computes the STORED columns of its row again, but looks at their indexes and constraints only
# if an input changes. Another build can compute another value from the same input. Then the old one stays.
s/^  int nRangeReg; .*/int *aKept, iKeptCur; &/
/^SQLITE_PRIVATE void sqlite3ExprCodeGeneratedColumn($/,/^}/s/^ *if( iAddr ) sqlite3VdbeJumpHere/if( pParse->aKept \&\& (pCol->colFlags \& COLFLAG_STORED) \&\& pParse->aKept[pCol-pTab->aCol]<0 ){ int r = ++pParse->nMem; sqlite3ExprCodeGetColumnOfTable(v, pTab, pParse->iKeptCur, pCol-pTab->aCol, r); sqlite3VdbeAddOp3(v, OP_Eq, r, sqlite3VdbeCurrentAddr(v)+2, regOut); sqlite3VdbeChangeP5(v, SQLITE_NULLEQ); sqlite3VdbeAddOp2(v, OP_Copy, r, regOut); } &/
/^SQLITE_PRIVATE void sqlite3Update($/,/^}/{
s/^    sqlite3ComputeGeneratedColumns(.*/pParse->aKept = tmask \& TRIGGER_BEFORE ? 0 : aXRef; pParse->iKeptCur = iDataCur; & pParse->aKept = 0;/
s/^        sqlite3ComputeGeneratedColumns(.*/pParse->aKept = aXRef; pParse->iKeptCur = iDataCur; & pParse->aKept = 0;/
}
/^SQLITE_PRIVATE void sqlite3GenerateConstraintChecks($/,/^}/s/^ *sqlite3ComputeGeneratedColumns(.*/pParse->aKept = aiChng; pParse->iKeptCur = iDataCur; & pParse->aKept = 0;/

# An UPDATE of a key counts its own old row as a child, which hides a violation or makes one up. Now that row goes first.
/^SQLITE_PRIVATE int sqlite3FkRequired($/,/^}/s/if( fkParentIsModified(pTab, p, aChange, chngRowid) ){/& if( p->pFrom==pTab ) eRet = 2;/
# A new row must then find itself as the index would find it: with its affinity and its collation.
/^static void fkLookupParent($/,/^}/{
s/^ *int iJump = /sqlite3VdbeAddOp4(v, OP_Affinity, regTemp, nCol, 0, sqlite3IndexAffinityStr(pParse->db, pIdx), nCol); &/
s/sqlite3VdbeAddOp3(v, OP_Ne, iChild, iJump, iParent)/sqlite3VdbeAddOp4(v, OP_Ne, regTemp+i, iJump, iParent, (char*)sqlite3LocateCollSeq(pParse, pIdx->azColl[i]), P4_COLLSEQ)/
}

# PRAGMA integrity_check must forget what FTS5 has read in an earlier transaction, as a search does. Otherwise
# it calls a table damaged that another connection has written.
/^static int fts5IntegrityMethod(/,/^}/s/rc = sqlite3Fts5StorageIntegrity(/rc = fts5NewTransaction(pTab); if( rc==SQLITE_OK ) &/

# A LIKE that an index has answered is tested again behind its LEFT JOIN, which drops the rows without a partner.
/^      if( (pTerm->wtFlags & TERM_LIKECOND)!=0 ){/,/^#else/s/^ *continue;/pTerm->wtFlags |= TERM_CODED; &/

# Once it has compiled a SET NULL, as for a REPLACE, a statement does not check that key of its own new row.
/^static int isSetNullAction(.*{/,/^}/s/if( pTop->pTriggerPrg /&\&\& 0 /

# In 3.40 the message of RAISE could be a name: locked, [no way]. It is a text if there is no such column.
/expr ::= RAISE LP raisetype COMMA expr RP \*\/$/,/^}/s/^ *yymsp.* = sqlite3PExpr(pParse, TK_RAISE, \([^,]*\), 0);/if( \1 \&\& \1->op==TK_ID ) ExprSetProperty(\1, EP_DblQuoted); &/

# (lower(a), b) IN () is false, as in 3.40, and no "row value misused". SQLite keeps the left side, for its
# aggregates, behind "false AND". That needs one value: CASE WHEN lower(a) THEN b END.
/^ *if( !ExprHasProperty(yymsp.*, EP_HasFunc) ){/s/if( \(!ExprHasProperty(\([^,]*\), EP_HasFunc)\)/if( \2 \&\& \2->op==TK_VECTOR ) \2->op = TK_CASE; if( !\2 || \1/

# In a UTF-16 database, a long text loses a first U+FEFF, which is taken for a byte order mark.
/^static SQLITE_NOINLINE int vdbeColumnFromOverflow($/,/^}/{
s/pBuf, len, encoding,/pBuf, len, SQLITE_UTF8,/
s/pDest->flags |= MEM_Term;/& pDest->enc = encoding;/
}

# For x IN (SELECT y COLLATE NOCASE ...), an index of x must have that collation too.
/^static SQLITE_NOINLINE const char \*indexInAffinityOk($/,/^}/s/pRet = sqlite3ExprCompareCollSeq/pRet = ExprUseXSelect(pX) ? sqlite3BinaryCompareCollSeq(pParse, pX->pLeft, pX->x.pSelect->pEList->a[0].pExpr) : sqlite3ExprCompareCollSeq/
