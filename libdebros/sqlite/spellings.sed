# Versions of SQLite find other words in a long REAL, and with trigram in a text with a zero byte:
# db/reindex/spellings.h. test/disk/db/search_drift_test.c fails if a line no longer fits.

# A full-text index tells db/reindex/old_replicas.c when it gets such a value.
/^SQLITE_PRIVATE int sqlite3AtoF(const char \*z, double\*);/a\
static int dbrIsLongReal(sqlite3_value *pVal){\
  char z[32];\
  double r;\
  if( sqlite3_value_type(pVal)!=SQLITE_FLOAT ) return 0;\
  sqlite3_snprintf(sizeof(z), z, "%!.15g", sqlite3_value_double(pVal));\
  sqlite3AtoF(z, &r);\
  return r!=sqlite3_value_double(pVal);\
}\
static void dbrTellSpellings(sqlite3 *db){\
  int *pSeen = sqlite3_get_clientdata(db, "debros_spellings");\
  if( pSeen ) *pSeen = 1;\
}
/^static int fts3InsertTerms($/,/^}/{
/const char \*zText = /i\
if( dbrIsLongReal(apVal[i]) ) dbrTellSpellings(p->db);
}
/^static int fts3DoRebuild(.*{/,/^}/{
/const char \*z = /i\
if( dbrIsLongReal(sqlite3_column_value(pStmt, iCol+1)) ) dbrTellSpellings(p->db);
}
/^static int sqlite3Fts5StorageIndexInsert($/,/^}/{
/pText = (const char\*)sqlite3_value_text(pVal);/i\
if( dbrHasSpellings(pConfig, pVal) ) dbrTellSpellings(pConfig->db);
}
/^static int sqlite3Fts5StorageRebuild(.*{/,/^}/{
/pText = (const char\*)sqlite3_value_text(pVal);/i\
if( dbrHasSpellings(pConfig, pVal) ) dbrTellSpellings(pConfig->db);
}

# FTS5 deletes a row by the words of its values, and an index without texts cannot be rebuilt. So
# it deletes the words of each spelling. A word that the row does not have does no harm, and those
# before a zero byte are among the words of the whole text.
/^static int fts5StorageDeleteFromIndex($/,/^}/{
/^static/i\
static int dbrHasSpellings(Fts5Config *pConfig, sqlite3_value *pVal){\
  int i, eType = sqlite3_value_type(pVal);\
  if( eType!=SQLITE_TEXT && eType!=SQLITE_BLOB ) return dbrIsLongReal(pVal);\
  for(i=0; i<pConfig->t.nArg; i++){\
    if( sqlite3_stricmp(pConfig->t.azArg[i], "trigram")==0 ){\
      const char *z = (const char*)sqlite3_value_text(pVal);\
      return z && (int)strlen(z)<sqlite3_value_bytes(pVal);\
    }\
  }\
  return 0;\
}\
static int dbrDeleteReal(Fts5InsertCtx ctx, double r){\
  char zOwn[32], az[2][32];\
  double rOwn;\
  i64 iBits, iStep;\
  int i, rc = SQLITE_OK;\
  sqlite3_snprintf(32, zOwn, "%!.15g", r);\
  sqlite3_snprintf(32, az[0], "%!.17g", r);\
  sqlite3AtoF(zOwn, &rOwn);\
  iStep = (r>rOwn)==(r>0) ? 1 : -1;\
  memcpy(&iBits, &r, 8);\
  for(i=0; i<64; i++){\
    iBits += iStep;\
    memcpy(&r, &iBits, 8);\
    sqlite3_snprintf(32, az[1], "%!.15g", r);\
    if( strcmp(az[1], zOwn) ) break;\
  }\
  for(i=0; i<2 && rc==SQLITE_OK; i++){\
    rc = sqlite3Fts5Tokenize(ctx.pStorage->pConfig, FTS5_TOKENIZE_DOCUMENT,\
        az[i], (int)strlen(az[i]), &ctx, fts5StorageInsertCallback);\
  }\
  return rc;\
}\
static int dbrDeleteSpellings(Fts5InsertCtx *pCtx, i64 iRow, int iCol, sqlite3_value *pVal){\
  Fts5Storage *p = pCtx->pStorage;\
  int rc = dbrIsLongReal(pVal) ? dbrDeleteReal(*pCtx, sqlite3_value_double(pVal)) : SQLITE_OK;\
  pCtx->szCol = (int)MIN(pCtx->szCol, p->aTotalSize[iCol]);\
  if( rc==SQLITE_OK && p->pConfig->bColumnsize ){\
    int *aSize = sqlite3_malloc64(p->pConfig->nCol*sizeof(int));\
    rc = aSize ? sqlite3Fts5StorageDocsize(p, iRow, aSize) : SQLITE_NOMEM;\
    if( rc==SQLITE_OK ) pCtx->szCol = aSize[iCol];\
    if( rc==FTS5_CORRUPT ) rc = SQLITE_OK; /* the index does not have the row */\
    sqlite3_free(aSize);\
  }\
  return rc;\
}
/p->aTotalSize\[iCol-1\] -= /i\
if( rc==SQLITE_OK ){\
  sqlite3_value *pOld = pSeek ? sqlite3_column_value(pSeek, iCol) : apVal[iCol-1];\
  if( sqlite3_value_type(pOld)!=SQLITE_FLOAT ) pOld = pFree ? pFree : pOld;\
  if( !sqlite3Fts5IsLocaleValue(pConfig, pOld) && dbrHasSpellings(pConfig, pOld) ){\
    rc = dbrDeleteSpellings(&ctx, iDel, iCol-1, pOld);\
  }\
}
}
