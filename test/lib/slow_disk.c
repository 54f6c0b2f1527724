/* Loaded into a daemon by LD_PRELOAD: each write to Raft's log takes 0.3 s longer. */
#include <dlfcn.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

ssize_t pwritev2(int fd, const struct iovec *data, int n_parts, off_t offset, int flags)
{
    __typeof__(pwritev64v2) *next;

    *(void **)&next = dlsym(RTLD_NEXT, "pwritev64v2");
    if (next == NULL) {
        abort();
    }
    usleep(300000);
    return next(fd, data, n_parts, offset, flags);
}
