/* plan_fixture.h - plans of services that a test has written by hand. */
#ifndef LBSTATE_TEST_PLAN_FIXTURE_H
#define LBSTATE_TEST_PLAN_FIXTURE_H

#include "base/buffer.h"
#include "traffic/model/plan/plan.h"

#include <assert.h>

#define PLAN_FIXTURE_KEPT 16

/* The arguments after DRAFT are members of struct plan_inputs. */
#define PLAN_OF(...) plan_of((struct plan_inputs){.service = __VA_ARGS__})

/* Returns a service of DRAFT. Unless DRAFT lists its backends, each target stands for one. */
static inline const struct service *plan_fixture_new_service(struct service draft)
{
    struct buffer backends = {0};
    const struct service *service;

    for (size_t i = 0; draft.n_backends == 0 && i < draft.n_ports; i++) {
        for (size_t k = 0; k < draft.ports[i].n_targets; k++) {
            const struct target *target = &draft.ports[i].targets[k];
            const struct service_backend backend = {target->address, target->port,  target->port,
                                                    target->backend, target->state, false};

            buffer_append(&backends, &backend, sizeof backend);
        }
    }
    assert(!buffer_failed(&backends));
    if (draft.n_backends == 0) {
        draft.backends = (const void *)backends.data;
        draft.n_backends = backends.size / sizeof *draft.backends;
    }
    service = service_new(&draft);
    buffer_close(&backends);
    return service;
}

/* Returns the plan of INPUTS, whose service is a draft. With choices, the draft must have one port.
 * The fixture frees the plan PLAN_FIXTURE_KEPT calls later, unless it has another reference. */
static inline struct plan *plan_of(struct plan_inputs inputs)
{
    static struct plan *kept[PLAN_FIXTURE_KEPT];
    static size_t n_calls;
    struct plan **place = &kept[n_calls++ % PLAN_FIXTURE_KEPT];
    const struct service *draft = inputs.service;
    struct port_choice choice;

    inputs.service = plan_fixture_new_service(*draft);
    if (inputs.choices != NULL && inputs.choices->target != NULL) {
        assert(draft->n_ports == 1);
        choice = *inputs.choices;
        choice.target = inputs.service->ports->targets + (choice.target - draft->ports->targets);
        inputs.choices = &choice;
    }
    plan_unref(*place);
    *place = plan_make(&inputs);
    service_unref(inputs.service);
    return *place;
}

#endif
