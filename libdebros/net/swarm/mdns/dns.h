/* DNS messages for multicast DNS: names, questions and records. Reading checks all
 * bounds; writing does not compress.
 *
 * Spec: RFC 1035 section 4; RFC 6762 section 18 */
#ifndef DBR_SWARM_MDNS_DNS_H
#define DBR_SWARM_MDNS_DNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"

#define DBR_DNS_NAME_MAX   255u /* bytes, including all length bytes */
#define DBR_DNS_LABEL_MAX  63u
#define DBR_DNS_STRING_MAX 255u /* of a TXT record */

#define DBR_DNS_A        1u
#define DBR_DNS_PTR      12u
#define DBR_DNS_TXT      16u
#define DBR_DNS_AAAA     28u
#define DBR_DNS_SRV      33u
#define DBR_DNS_ANY      255u
#define DBR_DNS_IN       1u      /* class */
#define DBR_DNS_TOP_BIT  0x8000u /* of a class: unicast wanted, or flush older records */
#define DBR_DNS_RESPONSE 0x8400u /* flags: an authoritative answer */

/* Labels, each after its length, and a length of 0. */
struct dbr_dns_name {
    size_t len;
    uint8_t bytes[DBR_DNS_NAME_MAX];
};

/* "a.b.c", with at least one label. False: a label or the whole name is too long, or a
 * label is empty. */
bool dbr_dns_name_from_text(struct dbr_dns_name *out, const char *text);
/* Adds one label at the front. False: too long. */
bool dbr_dns_name_under(struct dbr_dns_name *out, const char *label,
                        const struct dbr_dns_name *name);
/* ASCII letters are equal in upper and lower case (RFC 4343). */
bool dbr_dns_name_equal(const struct dbr_dns_name *a, const struct dbr_dns_name *b);

/* ---- Reading --------------------------------------------------------------- */

struct dbr_dns_reader {
    debros_bytes packet;
    size_t offset;
    uint16_t flags;
    uint16_t questions; /* not read yet */
    uint32_t records;   /* not read yet, in all three sections */
    bool bad;           /* malformed: there is nothing more to read */
};

struct dbr_dns_record {
    struct dbr_dns_name name;
    uint16_t type;
    uint16_t cls;
    uint32_t ttl;
    debros_bytes data;
    size_t offset; /* of the data in the packet */
};

void dbr_dns_reader_init(struct dbr_dns_reader *r, debros_bytes packet);
/* Read all questions before the first record. False: there are no more, or `bad`. */
bool dbr_dns_next_question(struct dbr_dns_reader *r, struct dbr_dns_name *name,
                           uint16_t *type);
bool dbr_dns_next_record(struct dbr_dns_reader *r, struct dbr_dns_record *record);
/* The name in the data of a PTR record. */
bool dbr_dns_data_name(const struct dbr_dns_reader *r,
                       const struct dbr_dns_record *record, struct dbr_dns_name *name);
/* Removes the next string from the front of a TXT record's data. */
bool dbr_dns_next_string(debros_bytes *data, debros_bytes *string);

/* ---- Writing --------------------------------------------------------------- */

/* `additional`: number of records after the answers. The id is 0, as required for
 * multicast. */
void dbr_dns_add_head(struct dbr_buf *out, uint16_t flags, uint16_t questions,
                      uint16_t answers, uint16_t additional);
void dbr_dns_add_name(struct dbr_buf *out, const struct dbr_dns_name *name);
void dbr_dns_add_question(struct dbr_buf *out, const struct dbr_dns_name *name,
                          uint16_t type);
/* The header of a record with `len` bytes of data. */
void dbr_dns_add_record(struct dbr_buf *out, const struct dbr_dns_name *name,
                        uint16_t type, uint16_t cls, uint32_t ttl, size_t len);

#endif
