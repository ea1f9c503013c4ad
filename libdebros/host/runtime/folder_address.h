/* The folder of a node as the address of a client. The node writes its own addresses
 * to peer.info, and those of other members to members.info. So a client finds the cluster
 * while this node is down. Both have a multiaddr in each line. */
#ifndef DBR_RUNTIME_FOLDER_ADDRESS_H
#define DBR_RUNTIME_FOLDER_ADDRESS_H

#include "base/buf.h"
#include "cluster/members/members.h"
#include "files/fs.h"

#define DBR_FOLDER_OWN_FILE     "peer.info"
#define DBR_FOLDER_MEMBERS_FILE "members.info"
#define DBR_FOLDER_TRUST_FILE   "trust.info" /* the operator writes it for one start */
#define DBR_FOLDER_MAX_TRUSTED  8u
#define DBR_FOLDER_MAX_MEMBERS  16u /* the oldest ones */
#define DBR_FOLDER_MEMBER_ADDRS 4u
#define DBR_FOLDER_MAX_ADDRS    (DBR_FOLDER_MAX_MEMBERS * DBR_FOLDER_MEMBER_ADDRS)

/* Appends the content of members.info for the node `self`. */
void dbr_folder_address_encode(struct dbr_buf *out, const struct dbr_members *members,
                               const struct dbr_peer_id *self);
/* Returns the number of addresses. Skips each line that a client cannot dial. */
size_t dbr_folder_address_decode(struct dbr_multiaddr *out, size_t max,
                                 debros_bytes text);

/* Replaces members.info, or removes it if `text` is empty. It does not wait for the disk:
 * the file is only a hint, and the node thread writes it. */
int dbr_folder_address_write(struct dbr_fs *fs, debros_bytes text);
/* Reads a file of the folder of another process. Returns the number of addresses: 0 if
 * it cannot be read. */
size_t dbr_folder_address_read(struct dbr_multiaddr *out, size_t max, const char *folder,
                               const char *name);
/* The first address of peer.info, and one on loopback, which stays when the machine gets
 * other addresses. Returns their number. */
size_t dbr_folder_address_read_own(struct dbr_multiaddr out[2], const char *folder);

#endif
