/* The descriptor of the snapshot that the log installs: INDEX.img, and then swap
 * (snapshot_file.h). Without it the old databases would pass for the snapshot. So log/
 * has a copy with the same name, which ends with a le32 CRC-32C. A good copy counts. */
#ifndef DBR_SNAPSHOT_INSTALL_NOTE_H
#define DBR_SNAPSHOT_INSTALL_NOTE_H

#include "snapshot/snapshot_file.h"

/* `path` is that in image/. */
int dbr_install_note_write(struct dbr_fs *fs, const char *path, debros_bytes descriptor);
int dbr_install_note_look(bool *exists, struct dbr_fs *fs, const char *path,
                          debros_detail *detail);
/* It becomes the note of the swap. ENOTFOUND: both files are missing. */
int dbr_install_note_begin(struct dbr_fs *fs, const char *path);
/* Removes the copies of all other notes whose swap has not begun. */
int dbr_install_note_sweep(struct dbr_fs *fs, const char *path);

int dbr_install_note_read(struct dbr_fs *fs, const char *path, struct dbr_descriptor *out,
                          debros_detail *detail);
/* That of the swap. */
int dbr_install_note_remove(struct dbr_fs *fs);
/* Syncs image/, or its removal by another program. */
int dbr_install_note_sync(struct dbr_fs *fs);

#endif
