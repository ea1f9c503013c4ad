/* Disk work on a snapshot's files. It runs on a thread of its own, or in virtual time in
 * a simulation: one job at a time, in order, at the same time as the log and the applier.
 * Whoever creates a job owns it again when it comes back.
 *
 * One job handles only a few megabytes. Longer work comes back with `done` false and is
 * submitted again, so that other jobs run in between. */
#ifndef DBR_TRANSFER_JOB_H
#define DBR_TRANSFER_JOB_H

#include "base/buf.h"
#include "base/bytes.h"
#include "command/staged.h"

enum dbr_bulk_job_type {
    /* These three are for the stage `staged.id` of `staged.ns`: see command/staged.h.
     * ENOTFOUND: it is not there. */
    DBR_BULK_READ_STAGED, /* `data` gets up to `len` pages from the number `offset` on, by
                              rising numbers. Then `offset` is where the next job goes on,
                              and `done` says that there are no more */
    DBR_BULK_WRITE_STAGED,   /* writes such `data`. EPROTO: it is malformed */
    DBR_BULK_PREPARE_STAGED, /* one step; `done`: the pages are durable. EPROTO: they
                                do not give `staged.sum` */
    DBR_BULK_COPY,  /* copies some of the databases that the applier has frozen as
                       `freeze` to separate files, and hashes them */
    DBR_BULK_READ,  /* reads up to `len` bytes of a copy, from `offset` */
    DBR_BULK_DROP,  /* deletes a copy that nobody needs any more */
    DBR_BULK_STAGE, /* prepares to receive the snapshot that `data` describes: files of it
                       that are already there count, files of other snapshots are deleted.
                       With empty `data` all files are deleted */
    DBR_BULK_WRITE, /* writes `data` at `offset`, which is the end of the bytes that are
                       there */
    DBR_BULK_VERIFY, /* hashes some more of the received files and makes them durable */
    /* A snapshot by ranges (want.h). Its COPY only describes it, and its READ gives the
     * records of a plan. ENOTFOUND: some pages are lost; ECANCELED: all are. */
    DBR_BULK_PLAN, /* `receiver` wants `data`, and has `offset` bytes. Then `data` is the
                      plan, and `offset` its bytes */
    /* The receiver's, after DBR_APPLY_PREPARE. EAGAIN: begin again with that job. */
    DBR_BULK_WANT,        /* `data` is the descriptor, and then the want */
    DBR_BULK_ROOM,        /* takes the plan in `data` and `offset`, if it fits the disk */
    DBR_BULK_WRITE_PAGES, /* as WRITE */
    DBR_BULK_PREPARE,     /* as VERIFY, with the sums */
    /* Copies more of what DBR_APPLY_EXPORT has frozen. `offset` counts the bytes. */
    DBR_BULK_EXPORT,
    /* A want that names pages by their checksums (want.h), for command/damage.h. */
    DBR_BULK_WANT_DAMAGED, /* `data` gets it, and `ns` its namespace: the first one with
                              damaged pages behind `ns`, by name. Both empty: none */
    DBR_BULK_READ_NAMED,   /* as READ; `data` is the want first. A page that this replica
                              lacks is all zeros. EPROTO: it is malformed */
    DBR_BULK_WRITE_NAMED,  /* the records in `data` repair `ns`, if they are right. Then
                              `n_pages` are repaired and durable, `n_damaged` remain */
    /* Checks up to `len` pages of `ns`, or of the next database by name if there is no
     * such one; `ns` gets its name. It begins behind `offset` pages, which can be any
     * number, and advances that. After the last page `done` is set, and `next_ns` is the
     * next database, or ""; also if this one differs or fails. ENOTFOUND: there is none.
     */
    DBR_BULK_SCRUB
};

struct dbr_bulk_job {
    struct dbr_bulk_job *next; /* for the executor's queue */
    uint32_t group;            /* the raft group that it belongs to */
    enum dbr_bulk_job_type type;
    uint64_t freeze;     /* COPY, READ, DROP */
    uint64_t offset;     /* READ, WRITE. Output of STAGE and VERIFY: the bytes that are
                            there */
    size_t len;          /* READ */
    struct dbr_buf data; /* STAGE, WRITE. Output of READ: the bytes; output of a finished
                            COPY: the descriptor */
    uint64_t stream;     /* for the owner: the stream that a READ is for */
    uint64_t receiver;   /* PLAN, READ */
    bool is_damaged;     /* DROP: a receiver has said so */
    struct dbr_staged staged;
    char ns[DBR_SQL_MAX_NAME + 1];
    /* Outputs. */
    char next_ns[DBR_SQL_MAX_NAME + 1]; /* SCRUB */
    uint32_t n_pages;                   /* SCRUB: that it has checked */
    uint32_t n_damaged;                 /* SCRUB: of these */
    uint64_t n_total;                   /* SCRUB: pages in the files of `ns` */
    bool differs;                       /* SCRUB: `ns` does, and `detail` says how */
    bool done;      /* COPY, VERIFY */
    uint64_t index; /* COPY: the log index in the descriptor */
    uint64_t missing; /* STAGE, WRITE: after ENOSPC, the bytes that the disk lacks, */
    uint64_t free;    /* and those that it had */
    int status;     /* EPROTO: VERIFY found bytes that do not match the hashes; ENOTFOUND:
                       there is no such copy; ECANCELED: the databases are being replaced;
                       ENOSPC, EIO, ENOMEM */
    debros_detail detail;
};

struct dbr_bulk_job *dbr_bulk_job_create(enum dbr_bulk_job_type type);
void dbr_bulk_job_destroy(struct dbr_bulk_job *job); /* NULL is allowed */

#endif
