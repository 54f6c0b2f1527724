/* Linked into failing-lbtrafficd: xcalloc() fails on the main thread while the file
 * $LBSTATE_NO_MEMORY exists. */
#include "base/xalloc.h"

#include <stdlib.h>
#include <unistd.h>

void *__real_xcalloc(size_t count, size_t size);
void *__wrap_xcalloc(size_t count, size_t size);

void *__wrap_xcalloc(size_t count, size_t size)
{
    const char *file = getenv("LBSTATE_NO_MEMORY");

    if (file != NULL && gettid() == getpid() && access(file, F_OK) == 0) {
        xalloc_die();
    }
    return __real_xcalloc(count, size);
}
