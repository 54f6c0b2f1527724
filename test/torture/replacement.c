#include "test/torture/replacement.h"

#include "test/torture/fault_kinds.h"

#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#define BEGIN_MS_MAX 400 /* About as long as a removal or a join takes. */
#define STEP_MS      5
#define FAULT_MS_MAX 4000

struct replacement {
    struct nodes *nodes;
    unsigned k;
    int result;
    atomic_bool ended;
};

static void *replace(void *data)
{
    struct replacement *replacement = data;

    replacement->result = nodes_replace(replacement->nodes, replacement->k);
    atomic_store(&replacement->ended, true);
    return NULL;
}

/* The file with the token exists while the new node joins. */
static void wait_for_join(struct replacement *replacement)
{
    char path[NODES_PATH_SIZE + 32];

    snprintf(path, sizeof path, "%s/node%u/token", replacement->nodes->dir, replacement->k);
    while (access(path, F_OK) != 0 && !atomic_load(&replacement->ended)) {
        nodes_pause_ms(STEP_MS);
    }
}

/* Doesn't wait for writes during the fault: two of three nodes may be missing. */
static int disturb(struct faults *faults, const char *fault, unsigned victim)
{
    char target[16];
    int rv;

    snprintf(target, sizeof target, "%u", victim);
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
    bool was_over;
    int rv;

    if (pthread_create(&thread, NULL, replace, &replacement) != 0) {
        fprintf(stderr, "replacement: can't start a thread\n");
        return -1;
    }
    if (rng_below(&faults->rng, 2) == 0) {
        wait_for_join(&replacement);
    }
    nodes_pause_ms(rng_below(&faults->rng, BEGIN_MS_MAX));
    was_over = atomic_load(&replacement.ended);
    rv = disturb(faults, fault, victim);
    pthread_join(thread, NULL);
    if (rv == -1 || replacement.result == 0) {
        return rv;
    }
    if (was_over || rv == NODES_CANNOT) {
        fault_wrong(faults, "the replacement of node%u fails, though nothing disturbed it", k);
        return -1;
    }
    printf("%s of node%u interrupted the replacement of node%u: repeating it\n", fault, victim, k);
    if (nodes_wait_ready(faults->nodes, victim) != 0 || !fault_wait_acknowledged(faults) ||
        nodes_replace(faults->nodes, k) != 0) {
        fault_wrong(faults, "node%u can't be replaced, though node%u is healed", k, victim);
        return -1;
    }
    return rv;
}
