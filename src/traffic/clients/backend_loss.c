#include "traffic/clients/backend_loss.h"

#include "traffic/clients/reply_loss.h"

#include <sys/param.h>

#define USUAL_MAX          100U
#define USUAL_HALF_LIFE_US UINT64_C(120000000)

void usual_failures_age(struct usual_failures *usual, uint64_t now_us)
{
    if (usual->n == 0 || now_us - usual->halved_us >= USUAL_HALF_LIFE_US) {
        usual->n /= 2;
        usual->halved_us = now_us;
    }
}

static void add_client(struct backend_loss *loss, const struct ip *client)
{
    for (unsigned i = 0; i < loss->n_clients; i++) {
        if (ip_compare(&loss->clients[i], client) == 0) {
            return;
        }
    }
    if (loss->n_clients < BACKEND_LOSS_CLIENTS) {
        loss->clients[loss->n_clients++] = *client;
    }
}

static uint64_t get_earlier(uint64_t first_us, uint64_t begun_us)
{
    return first_us == 0 ? begun_us : MIN(first_us, begun_us);
}

void backend_loss_add(struct backend_loss *loss, const struct backend_failure *failure)
{
    loss->first_us = get_earlier(loss->first_us, failure->begun_us);
    loss->last_us = MAX(loss->last_us, failure->begun_us);
    loss->n_own = MIN(loss->n_own + failure->is_own, USUAL_MAX);
    if (failure->is_known && !loss->is_certain) {
        loss->n_attempts++;
        loss->first_known_us = get_earlier(loss->first_known_us, failure->begun_us);
        loss->last_known_us = MAX(loss->last_known_us, failure->begun_us);
        add_client(loss, &failure->client);
    }
}

static bool has_lasted(const struct backend_loss *loss)
{
    return loss->last_known_us - loss->first_known_us >= BACKEND_LOSS_SPAN_US;
}

bool backend_loss_needs_count(const struct backend_loss *loss)
{
    return !loss->is_certain && has_lasted(loss) && loss->n_clients == BACKEND_LOSS_CLIENTS - 1;
}

void backend_loss_advance(struct backend_loss *loss, struct usual_failures *usual,
                          const struct backend_sample *sample)
{
    if (sample->served_us >= loss->first_us ||
        sample->now_us > loss->last_us + REPLY_LOSS_MEMORY_US) {
        usual->n = MIN(usual->n + (loss->is_certain ? 0 : loss->n_own), USUAL_MAX);
        *loss = (struct backend_loss){0};
    } else if (!sample->is_port_served) {
        /* No backend serves. Forget the failures, or the last backend to recover gets the blame. */
        *loss = (struct backend_loss){0};
    } else if (sample->served_us != 0 && has_lasted(loss) &&
               loss->n_attempts >= BACKEND_LOSS_ATTEMPTS + 2 * usual->n) {
        loss->is_certain |= loss->n_clients == BACKEND_LOSS_CLIENTS ||
                            (backend_loss_needs_count(loss) && loss->n_clients >= sample->n_served);
    }
}
