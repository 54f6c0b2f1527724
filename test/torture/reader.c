#include "test/torture/reader.h"

#include "test/torture/fault_kinds.h"

#include <string.h>

#define READ_MS  1000
#define ROUND_MS 250

static bool is_allowed(const struct reader *reader, unsigned k, bool is_local,
                       enum others_finding finding, int64_t invoked_us)
{
    struct nodes *nodes = reader->faults->nodes;

    switch (finding) {
    case OTHERS_RIGHT:
    case OTHERS_UNAVAILABLE: /* The clients judge that. */
        return true;
    case OTHERS_OLD:
        return is_local;
    case OTHERS_INCOMPLETE:
        if (!is_local || (atomic_load(&nodes->rewound) & 1U << k) == 0) {
            return false;
        }
        atomic_fetch_add(&nodes->n_excuses[EXCUSE_REWOUND], 1);
        return true;
    case OTHERS_SUSPECT:
    case OTHERS_UNREADABLE:
        return nodes_excuse_damage(nodes, k, is_local, invoked_us);
    default:
        return false;
    }
}

static void read_node(struct reader *reader, unsigned k, bool is_local)
{
    int64_t invoked_us = nodes_now_us();
    enum others_finding finding;

    if (reader->findings[k][is_local] != OTHERS_RIGHT) {
        return;
    }
    finding = others_read(&reader->faults->others, k, is_local, reader->suspect, READ_MS);
    if (!is_allowed(reader, k, is_local, finding, invoked_us)) {
        reader->findings[k][is_local] = finding;
        printf("node%u %s\n", k, others_describe(finding)); /* Shows after which step. */
    }
}

static void *read_all(void *data)
{
    struct reader *reader = data;

    while (!atomic_load(&reader->finished)) {
        for (unsigned k = 1; k <= reader->faults->nodes->n_nodes; k++) {
            read_node(reader, k, true);
            read_node(reader, k, false);
        }
        nodes_pause_ms(ROUND_MS);
    }
    return NULL;
}

int reader_start(struct reader *reader, struct faults *faults, unsigned suspect)
{
    int rv;

    *reader = (struct reader){.faults = faults, .suspect = suspect};
    rv = pthread_create(&reader->thread, NULL, read_all, reader);
    if (rv != 0) {
        fprintf(stderr, "reader: can't start a thread: %s\n", strerror(rv));
        return -1;
    }
    return 0;
}

bool reader_stop(struct reader *reader)
{
    unsigned n_wrong = reader->faults->n_wrong;

    atomic_store(&reader->finished, true);
    pthread_join(reader->thread, NULL);
    for (unsigned k = 1; k <= NODES_MAX; k++) {
        for (int is_local = 0; is_local <= 1; is_local++) {
            if (reader->findings[k][is_local] != OTHERS_RIGHT) {
                fault_wrong(reader->faults, "in a %s read, node%u %s",
                            is_local ? "local" : "linearizable", k,
                            others_describe(reader->findings[k][is_local]));
            }
        }
    }
    return reader->faults->n_wrong == n_wrong;
}
