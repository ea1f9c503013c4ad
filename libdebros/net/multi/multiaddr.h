/* Multiaddrs: binary inside of the library, text outside.
 *
 * Spec: github.com/multiformats/multiaddr; codes of libp2p-wire. */
#ifndef DBR_MULTI_MULTIADDR_H
#define DBR_MULTI_MULTIADDR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "peer_id.h"

#define DBR_MULTIADDR_MAX       256 /* bytes of the binary form */
#define DBR_MULTIADDR_TEXT_SIZE 512 /* with NUL */

/* Passed by value. Unused bytes are zero. Addresses from the functions below are well
 * formed, and their text fits into DBR_MULTIADDR_TEXT_SIZE. */
struct dbr_multiaddr {
    uint16_t len; /* 0: no address */
    uint8_t bytes[DBR_MULTIADDR_MAX];
};

/* An endpoint of TCP or QUIC: the driver listens there, or dials it. */
struct dbr_endpoint {
    bool is_ip6;
    uint8_t ip[16]; /* 4 bytes used for IPv4 */
    uint16_t port;
    bool is_quic; /* the port is one of UDP */
};

#define DBR_NAME_SIZE 254 /* a DNS name with NUL: RFC 1035 2.3.4 */

/* An endpoint with a DNS name: the driver resolves and dials it. */
struct dbr_name {
    char text[DBR_NAME_SIZE];
    uint8_t ip_version; /* 4, 6, or 0: any */
    uint16_t port;
    bool is_quic;
};

/* 0, DEBROS_EINVAL, DEBROS_ELIMIT, with a reason in detail, which may be NULL. */
int dbr_multiaddr_parse(struct dbr_multiaddr *out, const char *text,
                        debros_detail *detail);
/* The same for an address that a person has written. There, /quic means /quic-v1. On the
 * wire it means draft 29, which no node speaks. */
int dbr_multiaddr_parse_given(struct dbr_multiaddr *out, const char *text,
                              debros_detail *detail);
/* Returns `out`. */
const char *dbr_multiaddr_text(const struct dbr_multiaddr *addr,
                               char out[DBR_MULTIADDR_TEXT_SIZE]);
/* Checks every component. 0, DEBROS_EPROTO empty, unknown or malformed, DEBROS_ELIMIT. */
int dbr_multiaddr_from_bytes(struct dbr_multiaddr *out, debros_bytes bytes);
bool dbr_multiaddr_equal(const struct dbr_multiaddr *a, const struct dbr_multiaddr *b);

/* The /p2p/ID at the end. False: there is none. */
bool dbr_multiaddr_peer(const struct dbr_multiaddr *addr, struct dbr_peer_id *peer);
/* Remove or set the /p2p/ID at the end. set: 0 or DEBROS_ELIMIT. */
void dbr_multiaddr_cut_peer(struct dbr_multiaddr *addr);
int dbr_multiaddr_set_peer(struct dbr_multiaddr *addr, const struct dbr_peer_id *peer);
/* /ip4|ip6/../tcp/N or /ip4|ip6/../udp/N/quic-v1, with or without /p2p. False for other
 * forms. */
bool dbr_multiaddr_endpoint(const struct dbr_multiaddr *addr, struct dbr_endpoint *out);
/* The same with /dns|dns4|dns6/NAME. */
bool dbr_multiaddr_name(const struct dbr_multiaddr *addr, struct dbr_name *out);
/* An address with one of these two forms, which can be dialed. */
bool dbr_multiaddr_is_dialable(const struct dbr_multiaddr *addr);
bool dbr_multiaddr_is_quic(const struct dbr_multiaddr *addr);
void dbr_multiaddr_from_endpoint(struct dbr_multiaddr *out,
                                 const struct dbr_endpoint *endpoint);
/* Whether both have the same IP address and port. */
bool dbr_endpoint_same_place(const struct dbr_endpoint *a, const struct dbr_endpoint *b);
bool dbr_endpoint_is_loopback(const struct dbr_endpoint *endpoint);
bool dbr_endpoint_is_wildcard(const struct dbr_endpoint *endpoint);

#endif
