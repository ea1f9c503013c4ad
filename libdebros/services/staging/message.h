/* The messages of /debros/staging/1.0.0. Each one names a change. Any of them may be
 * lost: the sender repeats it, or the other side asks again. */
#ifndef DBR_STAGING_MESSAGE_H
#define DBR_STAGING_MESSAGE_H

#include "base/buf.h"
#include "base/bytes.h"
#include "command/staged.h"

#define DBR_STAGING_CHUNK   64U   /* pages of one message, at most: 256 KiB */
#define DBR_STAGING_WINDOW  4096U /* pages on their way to one member, at most: 16 MiB */
#define DBR_STAGING_MESSAGE (DBR_STAGING_CHUNK * DBR_STAGED_ITEM + 1024U) /* bytes */

/* The numbers are on the wire. */
enum dbr_staging_type {
    /* From the member that has the pages. */
    DBR_STAGING_OFFER = 1, /* `staged`; `index` is committed, or 0 after WANT */
    DBR_STAGING_PAGES, /* `data` has those from the number `from` on, and below `next` */
    DBR_STAGING_GONE,  /* it does not have them */
    /* from their leader: no entry behind `index` is their commit record */
    DBR_STAGING_END,
    /* To that member. */
    DBR_STAGING_WANT,  /* asks for OFFER */
    DBR_STAGING_FETCH, /* asks for pages, until `limit` of them are sent in all */
    DBR_STAGING_WAIT,  /* the sender does not have them yet */
    DBR_STAGING_HAVE,  /* they are durable, and give the sum */
    DBR_STAGING_NO_ROOM,
    DBR_STAGING_CANNOT, /* for another reason */
    DBR_STAGING_TYPES
};

struct dbr_staging_message {
    enum dbr_staging_type type;
    struct dbr_staged staged; /* only OFFER has more than the id */
    uint64_t index;
    uint32_t from;     /* a page number; FETCH: that its sender needs next */
    uint32_t next;     /* PAGES; 0: these are the last ones */
    uint32_t position; /* FETCH: so many pages have arrived */
    uint32_t limit;
    uint32_t chunk;    /* FETCH: pages in one message */
    bool is_restart;   /* FETCH: what was sent behind `position` is lost */
    debros_bytes data; /* borrowed; see DBR_STAGED_ITEM */
};

/* Appends the message. Returns 0 or ENOMEM. */
int dbr_staging_encode(struct dbr_buf *out, const struct dbr_staging_message *message);
/* Returns 0 or EPROTO. `data` points into `bytes`. */
int dbr_staging_decode(struct dbr_staging_message *out, debros_bytes bytes);

#endif
