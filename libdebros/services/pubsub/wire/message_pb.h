/* Encodes and decodes the messages of pubsub.proto with protobuf-c. message.c handles
 * MESSAGE and PUBLISH itself. */
#ifndef DBR_PUBSUB_WIRE_MESSAGE_PB_H
#define DBR_PUBSUB_WIRE_MESSAGE_PB_H

#include "pubsub/wire/message.h"

/* Appends the message without its payload. Returns 0 or ENOMEM. */
int dbr_message_pb_write(struct dbr_buf *out, const struct dbr_pubsub_frame *frame);
/* Returns 0 or EPROTO. The content of MESSAGE and PUBLISH has not been checked yet, and
 * `author` is as it was received. */
int dbr_message_pb_read(struct dbr_pubsub_frame *out, debros_bytes *author,
                        struct dbr_arena *arena, debros_bytes head, debros_bytes payload);

#endif
