#include "traffic/dataplane/lasting/lasting_round.h"

#include <limits.h>

/* Copies leave this part of the conntrack table free for new connections. */
#define RESERVED_PART 8

void lasting_round_add(struct lasting_round *round, struct flow flow, enum flow_action action)
{
    const struct flow_operation operation = {
        .flow = flow, .action = (uint8_t)action, .result = FLOW_REFUSED};

    buffer_append(&round->operations, &operation, sizeof operation);
}

void lasting_round_close(struct lasting_round *round)
{
    for (enum reset_ends ends = 0; ends < N_RESET_ENDS; ends++) {
        buffer_close(&round->resets[ends]);
    }
    buffer_close(&round->operations);
    nfnetlink_close(round->socket);
    flow_hints_close(round->hints);
}

/* Returns how many OPERATIONS precede the first insertion that would take the reserved room. */
static size_t count_possible(const struct flow_operation *operations, size_t n_operations)
{
    size_t n_insertions = 0;
    long room = 0;

    for (size_t i = 0; i < n_operations; i++) {
        if (!flow_operation_inserts(&operations[i])) {
            continue;
        }
        if (n_insertions++ == 0) {
            const long limit = flows_read_limit();

            room = limit <= 0 ? LONG_MAX : limit - limit / RESERVED_PART - flows_read_count();
        }
        if (room-- <= 0) {
            return i;
        }
    }
    return n_operations;
}

/* Skips the insertions without room, which stay FLOW_REFUSED. */
static int run_operations(struct lasting_round *round, size_t first, struct error *error)
{
    struct flow_operation *all = (void *)round->operations.data;
    const size_t n_all = round->operations.size / sizeof *all;
    int code = round->socket == NULL ? nfnetlink_open(&round->socket, error) : ERROR_NONE;

    while (code == ERROR_NONE && first < n_all) {
        const size_t n = count_possible(&all[first], n_all - first);

        code = flow_batch_run(round->socket, &all[first], n, error);
        first += n;
        while (first < n_all && flow_operation_inserts(&all[first])) {
            first++;
        }
    }
    if (code != ERROR_NONE) {
        nfnetlink_close(round->socket);
        round->socket = NULL;
    }
    return code;
}

static int look_up_hints(struct lasting_round *round, struct error *error)
{
    const size_t first = round->operations.size / sizeof(struct flow_operation);
    struct buffer keys = {0};
    int code =
        flow_hints_read(round->hints, round->flush != 0, &keys, &round->has_all_hints, error);

    for (size_t i = 0; code == ERROR_NONE && i < keys.size / sizeof(struct flow); i++) {
        lasting_round_add(round, ((const struct flow *)(const void *)keys.data)[i], FLOW_LOOK_UP);
    }
    if (code == ERROR_NONE && (buffer_failed(&keys) || buffer_failed(&round->operations))) {
        code = error_no_memory(error);
    }
    buffer_close(&keys);
    return code != ERROR_NONE ? code : run_operations(round, first, error);
}

/* Resets follow the deletions, or the flows would carry the answers. */
int lasting_round_run(struct lasting_round *round, struct error *error)
{
    int code = run_operations(round, 0, error);

    for (enum reset_ends ends = 0; ends < N_RESET_ENDS; ends++) {
        resets_flush(&round->resets[ends], ends);
    }
    return code == ERROR_NONE && round->reads_hints ? look_up_hints(round, error) : code;
}
