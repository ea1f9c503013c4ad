/* Automatic backups of a node. They run in a thread of their own, which uses the public
 * API like a program. Errors appear in the log and in the node's health and stop nothing
 * else. A backup never uses the last free space of a disk. */
#ifndef DBR_API_BACKUP_AUTO_BACKUP_H
#define DBR_API_BACKUP_AUTO_BACKUP_H

#include "debros.h"

/* Call it before the node thread starts. The thread of a member sleeps until there is an
 * interval; a client gets no thread. Errors: those of dbr_thread_start(). */
int dbr_auto_backup_start(debros_node *node);
/* Ends the thread after its present step. That step still needs the node thread. */
void dbr_auto_backup_quit(debros_node *node);
/* Call it after dbr_auto_backup_quit(), when the node thread has ended. */
void dbr_auto_backup_join(debros_node *node);

#endif
