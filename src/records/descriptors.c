/* descriptors.c - the descriptor of each kind of record. */
#include "records/kind.h"

#include "entity/client_certificate.mapper.h"
#include "entity/external_address.mapper.h"
#include "entity/network.mapper.h"
#include "entity/network_frontend.mapper.h"
#include "entity/network_frontend.queries.h"
#include "entity/project.mapper.h"
#include "entity/request_body.mapper.h"
#include "entity/traffic.mapper.h"
#include "rules/records/body.h"
#include "rules/records/floating.h"
#include "rules/records/forward.h"
#include "rules/records/frontend.h"
#include "rules/records/load_balancer.h"
#include "rules/records/load_balancer_rules.h"
#include "store/schema.h"

static const struct record_descriptor project = {.entity = &project_kind};
static const struct record_descriptor network = {.entity = &network_kind};
static const struct record_descriptor holder = {.entity = &traffic_holder_kind};
static const struct record_descriptor health = {.entity = &traffic_health_kind};

/* -- Load balancers -------------------------------------------------------- */

static int normalise_load_balancer(const void *current, void *record, struct arena *arena,
                                   struct error *error)
{
    return load_balancer_normalise(current, record, arena, error);
}

static int validate_load_balancer(const void *current, const void *record, const struct ip *listen,
                                  const struct network *parent, struct error *error)
{
    return load_balancer_validate(current, record, listen, parent, error);
}

static bool load_balancer_knows_key(const char *key)
{
    return load_balancer_rule(key) != NULL;
}

static void keep_backends(const void *current, void *record, const struct frontend_body *body,
                          unsigned fields)
{
    load_balancer_keep(current, record, body, fields);
}

static const struct record_descriptor load_balancer = {
    .entity = &network_load_balancer_kind,
    .frontend =
        &(const struct frontend_rules){
            .normalise = normalise_load_balancer,
            .validate = validate_load_balancer,
            .knows_key = load_balancer_knows_key,
            .keep = keep_backends,
            .uplink_offset = offsetof(struct external_address, network_load_balancer_id),
            .refuses_mapped_ipv4 = true, /* As Incus does. */
        },
};

/* -- Forwards -------------------------------------------------------------- */

static int normalise_forward(const void *current, void *record, struct arena *arena,
                             struct error *error)
{
    return forward_normalise(current, record, arena, error);
}

static int validate_forward(const void *current, const void *record, const struct ip *listen,
                            const struct network *parent, struct error *error)
{
    return forward_validate(current, record, listen, parent, error);
}

static const struct record_descriptor forward = {
    .entity = &network_forward_kind,
    .frontend =
        &(const struct frontend_rules){
            .normalise = normalise_forward,
            .validate = validate_forward,
            .knows_key = forward_knows_key,
            .uplink_offset = offsetof(struct external_address, network_forward_id),
        },
};

/* -- Floating addresses ---------------------------------------------------- */

static int normalise_floating(const void *current, void *record, struct arena *arena,
                              struct error *error)
{
    (void)current;
    return frontend_normalise(record, arena) ? ERROR_NONE : error_no_memory(error);
}

static int validate_floating(const void *current, const void *record, const struct ip *listen,
                             const struct network *parent, struct error *error)
{
    (void)parent;
    return floating_validate(current, record, listen, error);
}

static int check_room_for_floating(struct store_tx *tx, struct error *error)
{
    int64_t count;
    int rv = query_network_address_count_all(tx->db, &count, error);

    if (rv == ERROR_NONE && count >= FLOATING_ADDRESSES_MAX) {
        rv = error_set(error, ERROR_INVALID, "A cluster can have at most %d floating addresses",
                       FLOATING_ADDRESSES_MAX);
    }
    return rv;
}

static const struct record_descriptor address = {
    .entity = &network_address_kind,
    .schema = SCHEMA_WITH_FLOATING,
    .frontend =
        &(const struct frontend_rules){
            .normalise = normalise_floating,
            .validate = validate_floating,
            .knows_key = floating_knows_key,
            .check_room = check_room_for_floating,
        },
};

/* -- Kinds that only files have. Their structs are no rows, so nothing is generated. -- */

static const struct record_descriptor cluster_group = {
    .entity = &(const struct mapper_kind){.name = "cluster-group",
                                          .collection = "cluster/groups",
                                          .name_field = "name",
                                          .v2 = &cluster_group_body_json},
};

static const struct record_descriptor certificate = {
    .entity = &(const struct mapper_kind){.name = "certificate",
                                          .collection = "certificates",
                                          .name_field = "fingerprint",
                                          .v2 = &certificate_record_json},
    .schema = SCHEMA_WITH_RIGHTS,
};

static const struct record_descriptor server = {
    .entity = &(const struct mapper_kind){.name = "server", .v2 = &config_body_json},
};

/* The descriptor of a kind has the name in its `client` directive. */
#define DESCRIPTOR(NAME, name) [RECORD_##NAME] = &(name),

const struct record_descriptor *const record_descriptors[RECORD_N_NUMBERS] = {
    [RECORD_CLUSTER_GROUP] = &cluster_group,
    [RECORD_SERVER] = &server,
    [RECORD_CERTIFICATE] = &certificate,
    KINDS(DESCRIPTOR, DESCRIPTOR)};
