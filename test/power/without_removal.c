/* Takes the place of src/node/engine_log_remove.c, for finds.py. */
#include "node/engine_log_internal.h"

int engine_log_remove_obsolete(const struct engine_log *log, int folder_fd, struct error *error)
{
    (void)log;
    (void)folder_fd;
    (void)error;
    return ERROR_NONE;
}
