/* The commands of streams: their parameters, results, names and receipts. db/streams/
 * runs them. Names, topics, ids and receipts are TEXT, and numbers are INTEGER from 0 on.
 * A parameter in brackets may be NULL.
 *
 * Writes return no rows, so each later leader can repeat their answer. They tell two
 * numbers, rows_affected and last_insert_id. Several can share a transaction.
 *
 *   APPEND   stream, topic, [id], payload (TEXT or BLOB)
 *            1 and its seq; 0 and the seq of the message that has this id
 *   TAKE     stream, consumer, take, count. `take` is a random number of the caller
 *            how many messages, and the seq of the first. 0 and another number than
 *            0: it has only moved dead messages, and more are due
 *   ACK      receipt
 *   RETRY    receipt, in_ms
 *   CREATE   stream, [keep_ms], [max_messages]. 0 is no limit
 *            1 if it is new
 *   CONSUMER stream, consumer, [from_new], [ack_wait_ms], [attempts], [max_pending]
 *            1 if it is new. Only then `from_new` counts. 0 attempts are no limit
 *   CAPTURE  stream, table, is_on
 *            1 if that has changed something
 *   TRIM     stream, [keep_ms]. Here 0 keeps only what must stay
 *            how many messages it has deleted
 *   DROP     stream, [consumer]
 *
 * A setting that is NULL stays as it is, or gets its default. These are queries:
 *
 *   READ     stream, after_seq, count, max_bytes
 *            a row of dbr_head_column, and then rows of dbr_stream_column up to PAYLOAD.
 *            The first message comes whatever its size, unless `count` is 0
 *   TAKEN    stream, consumer, take, count, first_seq: as in TAKE and its answer
 *            rows of dbr_stream_column, without those that were taken again or trimmed
 *   LOOK     stream, consumer
 *            one cell: a TAKE finds nothing for so many ms, by the clock of this member.
 *            NULL: until the next wake-up
 *   LIST     [stream]
 *            rows of dbr_listed_column; no columns if the namespace has no streams */
#ifndef DBR_COMMAND_STREAMS_H
#define DBR_COMMAND_STREAMS_H

#include "command/types.h"

#define DBR_STREAM_NAME_MAX      63U   /* bytes, also of a consumer's name */
#define DBR_STREAM_LABEL_MAX     1024U /* bytes of a topic or an id */
#define DBR_STREAM_PAYLOAD_MAX   (1U << 20U)
#define DBR_STREAM_BATCH_MAX     1000U       /* messages of a TAKE or READ, */
#define DBR_STREAM_BATCH_BYTES   (8U << 20U) /* and bytes of their payloads */
#define DBR_STREAM_PENDING_MAX   10000U
#define DBR_STREAMS_MAX          256U /* of a namespace */
#define DBR_STREAM_CONSUMERS_MAX 64U
#define DBR_STREAM_CAPTURES_MAX  4096U /* of a namespace */
#define DBR_STREAM_TIME_MAX      DBR_KV_TTL_MAX

#define DBR_STREAM_KEEP_MS     604800000 /* the default of a stream: seven days */
#define DBR_STREAM_ACK_WAIT_MS 30000     /* the defaults of a consumer */
#define DBR_STREAM_ATTEMPTS    5
#define DBR_STREAM_PENDING     1000

#define DBR_STREAM_TOO_EARLY "streams need libdebros 0.10 on all members with a replica"

/* A repeated answer gets its reason by these words: reason.h. */
#define DBR_STREAM_STALE       "the receipt is stale"
#define DBR_STREAM_NO_STREAM   "there is no stream "
#define DBR_STREAM_NO_CONSUMER " has no consumer "
#define DBR_STREAM_NO_CAPTURE  "a stream cannot capture the table "
#define DBR_STREAM_NAME_IN_USE "streams need the name "

enum dbr_stream_column {
    DBR_MESSAGE_SEQ,
    DBR_MESSAGE_TIME,
    DBR_MESSAGE_TOPIC,
    DBR_MESSAGE_ID,      /* or NULL */
    DBR_MESSAGE_PAYLOAD, /* TEXT or BLOB */
    DBR_MESSAGE_RECEIPT,
    DBR_MESSAGE_ATTEMPT, /* from 1 */
    DBR_MESSAGE_GAP,     /* messages that the consumer has lost before this one */
    DBR_TAKEN_COLUMNS,
    DBR_READ_COLUMNS = DBR_MESSAGE_RECEIPT
};

/* The first three are 0 until the first message. */
enum dbr_head_column {
    DBR_HEAD_FIRST_SEQ,
    DBR_HEAD_LAST_SEQ,
    DBR_HEAD_LAST_TIME,
    DBR_HEAD_AFTER_TIME,  /* of the message `after_seq`; NULL: it is not known */
    DBR_HEAD_TRIMMED_TIME /* the same, of the message before the first one */
};

/* Streams come by name, each with its consumers and captured tables behind it. */
enum dbr_listed_kind { DBR_LISTED_STREAM, DBR_LISTED_CONSUMER, DBR_LISTED_TABLE };

enum dbr_listed_column {
    DBR_LISTED_KIND,
    DBR_LISTED_STREAM_NAME,
    DBR_LISTED_NAME,     /* of the stream, the consumer or the table */
    DBR_LISTED_LAST_SEQ, /* the newest of a stream, or that a consumer has got */
    /* Of a stream, else NULL. */
    DBR_LISTED_FIRST_SEQ,
    DBR_LISTED_KEEP_MS,
    DBR_LISTED_MAX_MESSAGES,
    /* Of a consumer, else NULL. */
    DBR_LISTED_LAG, /* messages of the stream that it has not taken yet */
    DBR_LISTED_PENDING,
    DBR_LISTED_ACK_WAIT_MS,
    DBR_LISTED_ATTEMPTS,
    DBR_LISTED_MAX_PENDING,
    DBR_LISTED_COLUMNS
};

/* As a text: the three numbers in decimal, with '-' between them. */
struct dbr_receipt {
    int64_t consumer;
    int64_t seq;
    int64_t take;
};

#define DBR_RECEIPT_SIZE      64U
#define DBR_RECEIPT_MALFORMED "the receipt is malformed: use one that a take has given"

debros_bytes dbr_receipt_write(char out[DBR_RECEIPT_SIZE], struct dbr_receipt receipt);
bool dbr_receipt_read(struct dbr_receipt *out, debros_bytes text);

/* a-z, 0-9 and _, because it is a part of a table's name. */
bool dbr_stream_is_name(debros_bytes name);
/* For dbr_command_check(): a parameter from DBR_PARAM_STREAM on. NULL, or what is wrong
 * with it; then *err is EINVAL or ELIMIT. */
const char *dbr_stream_check(enum dbr_param param, const debros_value *value, int *err);

#endif
