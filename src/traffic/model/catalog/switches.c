#include "traffic/model/catalog/switches.h"

#include "base/xalloc.h"
#include "rules/keys/additions.h"

#include <stdlib.h>

/* Replaces *CONFIG by a copy in which each key of additions.h is "off". COPY owns the new array. */
static void extend(struct switched_change *copy, struct lbstate_pair **config, size_t *n_config)
{
    copy->config = xcalloc(*n_config + additions_count_switches(), sizeof *copy->config);
    for (size_t i = 0; i < *n_config; i++) {
        copy->config[i] = (*config)[i];
    }
    for (const struct addition *row = additions; row->name != NULL; row++) {
        if (row->off != NULL) {
            copy->config[(*n_config)++] = (struct lbstate_pair){row->name, row->off};
        }
    }
    *config = copy->config;
}

void switches_turn_off(const struct lbstate_change *change, struct switched_change *ret_copy)
{
    const union lbstate_record from = change->record;
    union lbstate_record *to = &ret_copy->change.record;

    *ret_copy = (struct switched_change){.change = *change};
    if (from.any == NULL || additions_count_switches() == 0) {
        return;
    }
    if (change->kind == LBSTATE_KIND_NETWORK) {
        ret_copy->record.network = *from.network;
        to->network = &ret_copy->record.network;
        extend(ret_copy, &to->network->config, &to->network->n_config);
    } else if (change->kind == LBSTATE_KIND_LOAD_BALANCER) {
        ret_copy->record.load_balancer = *from.load_balancer;
        to->load_balancer = &ret_copy->record.load_balancer;
        extend(ret_copy, &to->load_balancer->config, &to->load_balancer->n_config);
    } else if (change->kind == LBSTATE_KIND_FORWARD) {
        ret_copy->record.forward = *from.forward;
        to->forward = &ret_copy->record.forward;
        extend(ret_copy, &to->forward->config, &to->forward->n_config);
    } else if (change->kind == LBSTATE_KIND_ADDRESS) {
        ret_copy->record.address = *from.address;
        to->address = &ret_copy->record.address;
        extend(ret_copy, &to->address->config, &to->address->n_config);
    }
}

void switched_change_close(struct switched_change *copy)
{
    free(copy->config);
}
