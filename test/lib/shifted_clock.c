/* Loaded into a daemon by LD_PRELOAD: its wall clock is ahead by the seconds that the symbolic link
 * $CLOCK_SHIFT has as its target. A test can replace that link in one step. */
#include <dlfcn.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static time_t read_shift_s(void)
{
    const char *link = getenv("CLOCK_SHIFT");
    char text[32] = "";

    if (link == NULL || readlink(link, text, sizeof text - 1) < 0) {
        abort();
    }
    return strtol(text, NULL, 10);
}

int clock_gettime(clockid_t clock, struct timespec *ret_time)
{
    __typeof__(clock_gettime) *next;
    int rv;

    *(void **)&next = dlsym(RTLD_NEXT, "clock_gettime");
    if (next == NULL) {
        abort();
    }
    rv = next(clock, ret_time);
    if (rv == 0 && clock == CLOCK_REALTIME) {
        ret_time->tv_sec += read_shift_s();
    }
    return rv;
}

time_t time(time_t *ret_time)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    if (ret_time != NULL) {
        *ret_time = now.tv_sec;
    }
    return now.tv_sec;
}
