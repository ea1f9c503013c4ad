#include "command/streams.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/reader.h"

#define WRONG_TYPE "a parameter has the wrong type"

debros_bytes dbr_receipt_write(char out[DBR_RECEIPT_SIZE], struct dbr_receipt receipt)
{
    (void)snprintf(out, DBR_RECEIPT_SIZE, "%" PRId64 "-%" PRId64 "-%" PRId64,
                   receipt.consumer, receipt.seq, receipt.take);
    return dbr_bytes_str(out);
}

static bool read_number(int64_t *out, debros_bytes digits)
{
    *out = 0;
    for (size_t i = 0; i < digits.len; i++) {
        int digit = digits.data[i] - '0';
        if (digit < 0 || digit > 9 || *out > (INT64_MAX - digit) / 10) {
            return false;
        }
        *out = *out * 10 + digit;
    }
    return digits.len == 1 || (digits.len > 1 && digits.data[0] != '0');
}

bool dbr_receipt_read(struct dbr_receipt *out, debros_bytes text)
{
    struct dbr_reader r;
    dbr_reader_init(&r, text);
    return read_number(&out->consumer, dbr_reader_until(&r, '-')) &&
           read_number(&out->seq, dbr_reader_until(&r, '-')) &&
           read_number(&out->take, dbr_reader_bytes(&r, dbr_reader_left(&r)));
}

static bool is_name(debros_bytes name, bool allows_dash)
{
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.data[i];
        if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '_' &&
            (c != '-' || !allows_dash || i == 0)) {
            return false;
        }
    }
    return name.len > 0 && name.len <= DBR_STREAM_NAME_MAX;
}

bool dbr_stream_is_name(debros_bytes name)
{
    return is_name(name, false);
}

static const char *check_text(enum dbr_param param, debros_bytes text, int *err)
{
    struct dbr_receipt receipt;
    switch (param) {
    case DBR_PARAM_STREAM:
        return is_name(text, false) ? NULL
                                    : "a stream's name has 1 to 63 of a-z, 0-9 and _";
    case DBR_PARAM_CONSUMER:
        return is_name(text, true) ? NULL
                                   : "a consumer's name has 1 to 63 of a-z, 0-9, _ and -";
    case DBR_PARAM_RECEIPT:
        return dbr_receipt_read(&receipt, text) ? NULL : DBR_RECEIPT_MALFORMED;
    default:
        if (text.len > 0 && memchr(text.data, 0, text.len) != NULL) {
            return "a topic, an id or a table's name cannot contain a NUL";
        }
        *err = DEBROS_ELIMIT;
        return text.len > DBR_STREAM_LABEL_MAX
                   ? "a topic, an id or a table's name has at most 1,024 bytes"
                   : NULL;
    }
}

static const char *check_number(enum dbr_param param, uint64_t n, int *err)
{
    if (n == 0 && (param == DBR_PARAM_ACK_WAIT || param == DBR_PARAM_PENDING)) {
        return "ack_wait_ms and max_pending are at least 1";
    }
    *err = DEBROS_ELIMIT;
    switch (param) {
    case DBR_PARAM_TIME:
    case DBR_PARAM_ACK_WAIT:
        return n > DBR_STREAM_TIME_MAX ? "a time is at most a hundred years" : NULL;
    case DBR_PARAM_BATCH:
        return n > DBR_STREAM_BATCH_MAX ? "a call gets at most 1,000 messages" : NULL;
    case DBR_PARAM_PENDING:
        return n > DBR_STREAM_PENDING_MAX ? "max_pending is at most 10,000" : NULL;
    default:
        return n > INT64_MAX ? "a number has at most 63 bits" : NULL;
    }
}

const char *dbr_stream_check(enum dbr_param param, const debros_value *value, int *err)
{
    *err = DEBROS_EINVAL;
    if (param < DBR_PARAM_PAYLOAD) {
        return value->type == DEBROS_TEXT ? check_text(param, value->as.bytes, err)
                                          : WRONG_TYPE;
    }
    if (param > DBR_PARAM_PAYLOAD) {
        return value->type == DEBROS_INTEGER
                   ? check_number(param, (uint64_t)value->as.integer, err)
                   : WRONG_TYPE;
    }
    if (value->type != DEBROS_TEXT && value->type != DEBROS_BLOB) {
        return WRONG_TYPE;
    }
    *err = DEBROS_ELIMIT;
    return value->as.bytes.len > DBR_STREAM_PAYLOAD_MAX
               ? "a payload has at most 1,048,576 bytes"
               : NULL;
}
