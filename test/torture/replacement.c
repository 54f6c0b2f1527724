#include "test/torture/replacement.h"

#include "test/torture/fault_kinds.h"

#include <pthread.h>
#include <stdio.h>

#define BEGIN_MS_MAX 1200 /* About as long as a replacement without a fault takes. */
#define FAULT_MS_MAX 4000

struct replacement {
    struct nodes *nodes;
    unsigned k;
    int result;
};

static void *replace(void *data)
{
    struct replacement *replacement = data;

    replacement->result = nodes_replace(replacement->nodes, replacement->k);
    return NULL;
}

/* Doesn't wait for writes during the fault: two of three nodes may be missing. */
static int disturb(struct faults *faults, const char *fault, unsigned victim)
{
    char target[16];
    int rv;

    snprintf(target, sizeof target, "%u", victim);
    nodes_pause_ms(rng_below(&faults->rng, BEGIN_MS_MAX));
    rv = nodes_kill(faults->nodes, fault, target);
    if (rv != 0) {
        return rv;
    }
    nodes_pause_ms(rng_below(&faults->rng, FAULT_MS_MAX));
    return nodes_kill(faults->nodes, "heal", target);
}

int replacement_run(struct faults *faults, unsigned k, const char *fault, unsigned victim)
{
    struct replacement replacement = {.nodes = faults->nodes, .k = k};
    pthread_t thread;
    int rv;

    if (pthread_create(&thread, NULL, replace, &replacement) != 0) {
        fprintf(stderr, "replacement: can't start a thread\n");
        return -1;
    }
    rv = disturb(faults, fault, victim);
    pthread_join(thread, NULL);
    if (rv == -1 || replacement.result == 0) {
        return rv;
    }
    printf("%s of node%u interrupted the replacement of node%u: repeating it\n", fault, victim, k);
    if (nodes_wait_ready(faults->nodes, victim) != 0 || !fault_wait_acknowledged(faults) ||
        nodes_replace(faults->nodes, k) != 0) {
        fault_wrong(faults, "node%u can't be replaced, though node%u is healed", k, victim);
        return -1;
    }
    return rv;
}
