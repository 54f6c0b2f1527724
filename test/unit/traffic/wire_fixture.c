#include "test/unit/traffic/wire_fixture.h"

#include "base/clock.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXIT_SKIPPED 77
#define MACHINES_MAX 4

static struct machine *machines[MACHINES_MAX];
static size_t n_machines;

static bool map_to_root(const char *path, unsigned id)
{
    FILE *file = fopen(path, "we");

    return file != NULL && fprintf(file, "0 %u 1\n", id) > 0 && fclose(file) == 0;
}

void wire_isolate(void)
{
    unsigned user = geteuid();

    if (unshare(CLONE_NEWNET) != 0 &&
        (unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0 || !map_to_root("/proc/self/uid_map", user))) {
        perror("Skipped: cannot make a network namespace");
        exit(EXIT_SKIPPED);
    }
}

void wire_start(struct machine *machine)
{
    assert_int_equal(unshare(CLONE_NEWNET), 0);
    *machine = (struct machine){.namespace = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC)};
    assert_int_equal(uv_loop_init(&machine->loop), 0);
    wire_do(machine, "ip link set lo up; echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad");
    assert_true(n_machines < MACHINES_MAX);
    machines[n_machines++] = machine;
}

void wire_enter(const struct machine *machine)
{
    assert_int_equal(setns(machine->namespace, CLONE_NEWNET), 0);
}

void wire_stop_all(void)
{
    while (n_machines > 0) {
        struct machine *machine = machines[--n_machines];

        uv_run(&machine->loop, UV_RUN_NOWAIT);
        assert_int_equal(uv_loop_close(&machine->loop), 0);
        close(machine->namespace);
    }
}

bool wire_holds(const struct machine *machine, const char *format, ...)
{
    char command[2048] = "set -e; PATH=$PATH:/usr/sbin:/sbin; ";
    size_t used = strlen(command);
    va_list args;
    int size;

    va_start(args, format);
    size = vsnprintf(command + used, sizeof command - used, format, args);
    va_end(args);
    assert_in_range(size, 1, sizeof command - used - 1);
    wire_enter(machine);
    return system(command) == 0; /* NOLINT(cert-env33-c): the commands are the test's own. */
}

static uint64_t cpu_time_us(void)
{
    struct timespec now;

    assert_int_equal(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now), 0);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

static void run_once(struct machine *machine)
{
    uint64_t before_us = cpu_time_us();
    uint64_t turn_us;

    wire_enter(machine);
    uv_run(&machine->loop, UV_RUN_NOWAIT);
    turn_us = cpu_time_us() - before_us;
    if (turn_us > machine->longest_turn_us) {
        machine->longest_turn_us = turn_us;
    }
}

void wire_run_for(uint64_t duration_ms)
{
    uint64_t end_us = clock_monotonic_us() + duration_ms * 1000;

    do {
        int timeout_ms = clock_poll_timeout_ms(end_us);
        struct pollfd fds[MACHINES_MAX];
        nfds_t n_fds = 0;

        for (size_t i = 0; i < n_machines; i++) {
            uv_loop_t *loop = &machines[i]->loop;

            if (!machines[i]->is_frozen && uv_loop_alive(loop)) {
                int due_ms;

                run_once(machines[i]);
                due_ms = uv_backend_timeout(loop);
                timeout_ms = due_ms >= 0 && due_ms < timeout_ms ? due_ms : timeout_ms;
                fds[n_fds++] = (struct pollfd){.fd = uv_backend_fd(loop), .events = POLLIN};
            }
        }
        poll(fds, n_fds, timeout_ms);
    } while (clock_monotonic_us() < end_us);
}

struct ip wire_ip(const char *text)
{
    struct ip ip;

    assert_true(ip_parse(text, &ip));
    return ip;
}
