/* state_file.h - reads and replaces small files in the state directory. */
#ifndef LBSTATE_NODE_STATE_FILE_H
#define LBSTATE_NODE_STATE_FILE_H

#include "base/buffer.h"
#include "base/error.h"
#include "node/state_dir.h"

#include <stddef.h>

/* Appends the content of the file NAME to OUT. ERROR_NOT_FOUND: there is no such file.
 * ERROR_CORRUPT: the file has more than SIZE_MAX_BYTES. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int state_file_read(const struct state_dir *dir, const char *name, size_t size_max_bytes,
                               struct buffer *out, struct error *error);

/* Creates or atomically replaces the file NAME, with mode 0600. The file is on disk when this
 * returns. ERROR_IO, ERROR_NO_SPACE. */
MUST_CHECK int state_file_replace(const struct state_dir *dir, const char *name, const char *data,
                                  size_t size, struct error *error);

/* ERROR is the failure of reading a file that daemon/lost_files.h covers. If it is ERROR_CORRUPT,
 * adds the next step to its message. Returns its code. */
int state_file_advise(struct error *error);

/* True: ERROR, the failure of reading a file, would also be that of the next start. */
bool state_file_is_unusable(const struct error *error);

#endif
