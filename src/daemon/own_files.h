/* own_files.h - the files of a running node that a start needs: the engine's, its key, and the member
 * directory. The functions block. They may be called on any thread while the node runs. */
#ifndef LBSTATE_DAEMON_OWN_FILES_H
#define LBSTATE_DAEMON_OWN_FILES_H

#include "daemon/bring_up.h"

/* READS_DISK and the errors are those of node_check_files(). */
MUST_CHECK int own_files_check(const struct bring_up *parts, bool reads_disk, struct error *error);

/* The rewrite_files of struct node_options; PARTS is a struct bring_up. ERROR_IO, ERROR_NO_SPACE,
 * ERROR_NO_MEMORY. */
MUST_CHECK int own_files_rewrite(void *parts, struct error *error);

#endif
