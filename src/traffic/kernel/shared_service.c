#include "traffic/kernel/shared_service.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

struct shared_service *shared_service_new(const struct service *service, int64_t tag)
{
    struct shared_service *shared = xmalloc(sizeof(*shared));
    struct service for_rules = *service;

    for_rules.n_settings = 0;
    *shared =
        (struct shared_service){.service = service_copy(&for_rules), .tag = tag, .n_references = 1};
    return shared;
}

struct shared_service *shared_service_ref(struct shared_service *shared)
{
    if (shared != NULL) {
        shared->n_references++;
    }
    return shared;
}

void shared_service_unref(struct shared_service *shared)
{
    if (shared == NULL) {
        return;
    }
    assert(shared->n_references > 0);
    if (--shared->n_references == 0) {
        free(shared->service);
        free(shared);
    }
}
