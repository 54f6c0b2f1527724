/* read-hints - calls flow_hints_read() for each line of its input, for hints.py.
 *
 * The line "young" sets INCLUDES_YOUNG. The answer has a line for each hint, and then the line
 * "complete" or "incomplete" with the microseconds of processor time that the call has taken. */
#include "base/clock.h"
#include "traffic/dataplane/flows/flow_hints.h"
#include "traffic/dataplane/nat/nat.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static int answer(struct flow_hints *hints, bool includes_young, struct error *error)
{
    const uint64_t start_us = clock_thread_cpu_us();
    struct buffer keys = {0};
    bool is_complete = false;
    const int code = flow_hints_read(hints, includes_young, &keys, &is_complete, error);
    const uint64_t used_us = clock_thread_cpu_us() - start_us;
    const struct flow *all = (const void *)keys.data;

    if (code == ERROR_NONE) {
        for (size_t i = 0; i < keys.size / sizeof(*all); i++) {
            printf("%u %s %u %s %u\n", all[i].protocol, IP_TEXT(&all[i].client), all[i].client_port,
                   IP_TEXT(&all[i].address), all[i].port);
        }
        printf("%s %" PRIu64 "\n", is_complete ? "complete" : "incomplete", used_us);
        fflush(stdout);
    }
    buffer_close(&keys);
    return code;
}

int main(void)
{
    struct error error = ERROR_INIT;
    struct flow_hints *hints = NULL;
    int code = flow_hints_open(&hints, &error);
    char line[16];

    while (code == ERROR_NONE && fgets(line, sizeof line, stdin) != NULL) {
        code = answer(hints, strcmp(line, "young\n") == 0, &error);
    }
    flow_hints_close(hints);
    if (code != ERROR_NONE) {
        fprintf(stderr, "read-hints: %s\n", error.message);
    }
    return code != ERROR_NONE;
}
