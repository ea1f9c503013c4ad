/* Installs a received snapshot: its files take the place of the databases.
 * snapshot_file.h says where each step leaves its mark.
 *
 * While image/swap exists, the files in db/ mean nothing, but for those that have moved
 * there already: they are missing among the received ones. After a crash it goes on.
 *
 * A snapshot by ranges has files only for some databases, and keeps the others. Its swap
 * ends later, when the caller has committed their stages. */
#ifndef DBR_SNAPSHOT_INSTALL_H
#define DBR_SNAPSHOT_INSTALL_H

#include "snapshot/snapshot_store.h"
#include "transfer/descriptor.h"

/* Log thread, before the log records INSTALL: notes durably that the described snapshot,
 * whose files are here, is the one of `index`. EPROTO: it is not. */
int dbr_snapshot_install_note(struct dbr_snapshot_store *store, uint64_t index,
                              debros_bytes bytes, debros_detail *detail);

/* Applier thread, in this order: */

/* Whether a swap has begun and is not finished. */
int dbr_snapshot_install_has_begun(bool *out, const struct dbr_snapshot_store *store,
                                   debros_detail *detail);
/* dbr_snapshot_install_begin() has work to do, also after its own error. */
int dbr_snapshot_install_is_noted(bool *out, const struct dbr_snapshot_store *store,
                                  uint64_t index, debros_detail *detail);
/* After this, the swap to the snapshot of `index` happens, also after a crash. */
int dbr_snapshot_install_begin(struct dbr_snapshot_store *store, uint64_t index,
                               debros_detail *detail);
/* The snapshot whose swap has begun. */
int dbr_snapshot_install_read(struct dbr_snapshot_store *store,
                              struct dbr_descriptor *out, debros_detail *detail);
/* The same, or else the one that is noted for `index`. */
int dbr_snapshot_install_read_next(struct dbr_snapshot_store *store, uint64_t index,
                                   struct dbr_descriptor *out, debros_detail *detail);
/* False: the swap removes the database that has this name now. If it is true and
 * `d` is by ranges, the swap leaves all files of this namespace alone. */
int dbr_snapshot_install_is_in_place(bool *out, const struct dbr_snapshot_store *store,
                                     const struct dbr_descriptor *d, const char *ns,
                                     debros_detail *detail);
/* Replaces the other databases, which must be closed. *index: that of the snapshot. */
int dbr_snapshot_install_swap(struct dbr_snapshot_store *store, uint64_t *index,
                              debros_detail *detail);
/* Ends the swap of a snapshot by ranges. */
int dbr_snapshot_install_done(struct dbr_snapshot_store *store, struct dbr_descriptor *d,
                              debros_detail *detail);
/* The received files of snapshots up to `index` need not be kept any more. */
void dbr_snapshot_install_end(struct dbr_snapshot_store *store, uint64_t index);

/* At a start, before any database is open: finishes a swap, installs the snapshot that
 * the log names, and removes what nobody waits for. */
int dbr_snapshot_install_recover(struct dbr_snapshot_store *store,
                                 uint64_t snapshot_index, debros_detail *detail);
/* At a start: removes a partly received snapshot that is not newer than `applied`. */
int dbr_snapshot_install_forget_old(struct dbr_snapshot_store *store, uint64_t applied,
                                    debros_detail *detail);

#endif
