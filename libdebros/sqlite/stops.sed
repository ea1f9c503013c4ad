# Our allocator can end a statement (db/usage.h), and SQLite is ready for that wherever it
# allocates. These loops take the product of two lengths, and allocate nothing. So each gets
# dbrMustStop(n), which allocates and frees a byte for each of its n steps.
# test/gateway/extremes_test.py fails if a line no longer fits.

/^SQLITE_PRIVATE void \*sqlite3Malloc(u64);/a\
static SQLITE_NOINLINE int dbrAsk(i64 n){\
  for(; n>0; n-=32768){\
    void *p = sqlite3Malloc(MIN(n, 32768));\
    if( p==0 ) return 1;\
    sqlite3_free(p);\
  }\
  return 0;\
}\
static int dbrMustStop(i64 n){ return n>=64 && dbrAsk(n); }

# The progress handler is called only at a jump, and counts a call with a large value as one step.
/^    nVmStep++;$/a\
if( nVmStep>nProgressLimit && (nVmStep-nProgressLimit)%256==0 && dbrAsk(4<<20) ) goto no_mem;
/^  (\*pCtx->pFunc->xSFunc)(pCtx, pCtx->argc, pCtx->argv);\/\* IMP/i\
for(i=0; i<pCtx->argc; i++){\
  if( (pCtx->argv[i]->flags & (MEM_Str|MEM_Blob)) && dbrMustStop(pCtx->argv[i]->n/16) ) goto no_mem;\
}

# The same for operators, which convert or compare. SQLite uses no value after sqlite3OomFault().
/^static SQLITE_NOINLINE i64 memIntValue(/{
i\
static int dbrValueStops(const Mem *p){\
  if( (p->flags & (MEM_Str|MEM_Blob))==0 || p->n<16384 || p->db==0 ) return 0;\
  if( !p->db->mallocFailed && dbrAsk(p->n/16) ) sqlite3OomFault(p->db);\
  return p->db->mallocFailed;\
}
a\
if( dbrValueStops(pMem) ) return 0;
}
/^SQLITE_PRIVATE int sqlite3MemRealValueRC(.*{/a\
if( dbrValueStops(pMem) ){ *pValue = 0.0; return -1; }
/^SQLITE_PRIVATE int sqlite3MemCompare(.*{/a\
if( dbrValueStops(pMem1) || dbrValueStops(pMem2) ) return 0;

# JSON: keys of a patch or paths, times the document.
/^static int jsonMergePatch($/,/^}/{
/^    iTCursor = iTStart;/a\
if( dbrMustStop((pTarget->nBlob - iTStart)/16) ) return JSON_MERGE_OOM;
/^      isEqual = jsonLabelCompare(/i\
if( dbrMustStop(szPLabel/16) ) return JSON_MERGE_OOM;
}
/^static u32 jsonLookupStep($/,/^}/{
/^  if( zPath\[0\]==0 ){/i\
if( iRoot==0 && dbrMustStop(pParse->nBlob/16) ){ sqlite3OomFault(pParse->db); return JSON_LOOKUP_ERROR; }
}
/^static int jsonEachPathLength(/,/^}/s/while( n>1 )/while( n>1 \&\& !p->db->mallocFailed )/

# FTS5: phrases, times rows or hits.
/^static int fts5ExprNodeNext_OR($/,/^}/{
/^  i64 iLast = /a\
if( dbrMustStop(pNode->nChild) ){ pNode->bNomatch = 0; return SQLITE_NOMEM; }
}
/^static int fts5ExprNodeTest_AND($/,/^}/{
/^    bMatch = 1;/a\
if( dbrMustStop(pAnd->nChild) ) return SQLITE_NOMEM;
}
/^static int fts5ExprNearIsMatch(/,/^}/{
/^      bMatch = 1;/a\
if( dbrMustStop(pNear->nPhrase) ){ rc = SQLITE_NOMEM; a[0].pOut->n = 0; goto ismatch_out; }
}
/^static int fts5ExprPopulatePoslistsCb($/,/^}/{
/^  UNUSED_PARAM2/a\
if( dbrMustStop(pExpr->nPhrase) ) return SQLITE_NOMEM;
}
/^static int fts5CacheInstArray(/,/^}/{
/if( iBest<0 ) break;/a\
if( dbrMustStop(nIter) ){ rc = SQLITE_NOMEM; break; }
}
/^static int fts5SnippetScore($/,/^}/{
/xInstCount/a\
if( rc==SQLITE_OK && dbrMustStop(nInst + nDocsize/16) ) rc = SQLITE_NOMEM;
}
/^static void fts5HighlightAppend($/,/^}/{
/^    if( n<0 ) n = /a\
if( p->zOut && dbrMustStop(strlen(p->zOut)/64) ){ *pRc = SQLITE_NOMEM; return; }
}

# FTS3 and FTS4: the same.
/^    while( !fts3SnippetNextCandidate(&sIter) ){/a\
if( dbrMustStop(nList>4 ? (i64)nList*nSnippet : 0) ){ rc = SQLITE_NOMEM; break; }
/^SQLITE_PRIVATE void sqlite3Fts3Offsets($/,/^}/{
/^    while( rc==SQLITE_OK ){/a\
if( dbrMustStop(nToken) ){ rc = SQLITE_NOMEM; break; }
}
/^static int fts3MatchinfoLcs(/,/^}/{
/^    while( nLive>0 ){/a\
if( dbrMustStop(pInfo->nPhrase) ){ rc = SQLITE_NOMEM; goto matchinfo_lcs_out; }
}
/^SQLITE_PRIVATE int sqlite3Fts3CacheDeferredDoclists(.*{/,/^}/{
/^  int rc = /a\
u32 nSteps = 0;
/Fts3PhraseToken \*pPT = /a\
if( ++nSteps%4096==0 && dbrMustStop(4096) ){ rc = SQLITE_NOMEM; break; }
}

# The planner compares names, expressions, windows and terms, also after an interrupt.
/^  unsigned nProgressOps; /a\
u32 nDbrSteps;
/^SQLITE_PRIVATE void \*sqlite3OomFault(sqlite3\*);/a\
static int dbrPlanStops(sqlite3 *db){\
  if( ++db->nDbrSteps%1024==0 && !db->mallocFailed && dbrAsk(16384) ) sqlite3OomFault(db);\
  return db->mallocFailed;\
}
/^static Window \*windowFind(/,/^}/{
/^  for(/a\
if( dbrPlanStops(pParse->db) ) return 0;
}
/^    for(pItem=p->a, i=p->nExpr; i>0; pItem++, i--){/a\
if( dbrPlanStops(pParse->db) ) break;
/^          if( NEVER(pItem->pFExpr==pExpr) ) break;/a\
if( dbrPlanStops(pParse->db) ) break;
/^          if( 0==sqlite3ExprCompare(0, p->pSub->a\[i\].pExpr, pExpr, -1) ){/i\
if( dbrPlanStops(pParse->db) ) break;
/^  for(i=pWC->nBase, pTerm=pWC->a; i>0; i--, pTerm++){/a\
if( dbrPlanStops(pWC->pWInfo->pParse->db) ) break;
/^  for(; rc==SQLITE_OK && pTerm!=0; pTerm = whereScanNext(&scan)){/a\
if( dbrPlanStops(db) ){ rc = SQLITE_NOMEM; break; }
/^static Expr \*substExpr($/,/^}/{
/^  if( pExpr==0 ) return 0;/i\
(void)dbrPlanStops(pSubst->pParse->db);
}
/^static int lookupName($/,/^}/{
/^  pExpr->iTable = -1;/a\
if( dbrPlanStops(db) ) return WRC_Abort;
/^            if( !sqlite3MatchEName(/i\
(void)dbrPlanStops(db);
}
