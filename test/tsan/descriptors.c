/* Keeps ThreadSanitizer from taking two descriptors with the same number for one. Only a build with
 * that sanitizer has this file, in each of its programs.
 *
 * The sanitizer forgets who used a number when it sees close(), or a call that opens a descriptor.
 * It doesn't see openat() and fcntl(). So it must see each close, and no use after it. */
#include <dlfcn.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

#define N_ARGUMENTS 6

typedef long syscall_function(long number, ...);

/* The sanitizer's epoll_ctl(). */
int __interceptor_epoll_ctl(int epoll_fd, int operation, int fd, struct epoll_event *event);

/* A library's constructor may call syscall() before a constructor of this file would run. The
 * accesses are relaxed, because an order between the callers would hide their races. */
static syscall_function *syscall_of_libc(void)
{
    static syscall_function *_Atomic known;
    syscall_function *function = atomic_load_explicit(&known, memory_order_relaxed);

    if (function == NULL) {
        function = (syscall_function *)dlsym(RTLD_NEXT, "syscall");
        atomic_store_explicit(&known, function, memory_order_relaxed);
    }
    return function;
}

/* libuv closes descriptors with syscall(SYS_close), which the sanitizer doesn't see. Other calls are
 * passed on with as many arguments as any system call has, as libc does. */
__attribute__((visibility("default"))) long syscall(long sysno, ...)
{
    long a[N_ARGUMENTS];
    va_list arguments;

    va_start(arguments, sysno);
    for (int i = 0; i < N_ARGUMENTS; i++) {
        a[i] = va_arg(arguments, long);
    }
    va_end(arguments);
    if (sysno == SYS_close) {
        return close((int)a[0]);
    }
    return syscall_of_libc()(sysno, a[0], a[1], a[2], a[3], a[4], a[5]);
}

/* The engine's UvWriterClose() closes an eventfd before it stops polling it. So libuv removes a
 * number from its epoll set that is free, or another thread's. That fails, and does no harm. */
__attribute__((visibility("default"))) int epoll_ctl(int epfd, int op, int fd,
                                                     struct epoll_event *event)
{
    if (op == EPOLL_CTL_DEL) {
        return (int)syscall_of_libc()(SYS_epoll_ctl, epfd, op, fd, event);
    }
    return __interceptor_epoll_ctl(epfd, op, fd, event);
}
