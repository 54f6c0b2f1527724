/* shared_service.h - a service that several states and threads share. It doesn't change. */
#ifndef LBSTATE_TRAFFIC_SHARED_SERVICE_H
#define LBSTATE_TRAFFIC_SHARED_SERVICE_H

#include "traffic/catalog/service.h"

struct shared_service {
    struct service *service;
    int64_t tag;
    unsigned n_references; /* Only the loop counts them. */
};

/* Copies SERVICE without the settings of its checks, which no rule needs. */
struct shared_service *shared_service_new(const struct service *service, int64_t tag);

/* These take NULL. The first one returns SHARED. */
struct shared_service *shared_service_ref(struct shared_service *shared);
void shared_service_unref(struct shared_service *shared);

static inline const struct service *shared_service_get(const struct shared_service *shared)
{
    return shared == NULL ? NULL : shared->service;
}

#endif
