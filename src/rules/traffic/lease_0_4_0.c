#include "rules/traffic/lease_0_4_0.h"

#include "rules/traffic/finding.h"

#include <string.h>

/* The topics of 0.4.0, with the traits of their findings above a warning. */
static const struct topic {
    const char *name;
    unsigned traits;
} topics[] = {
    {"link", TRAIT_OFF_LINK},
    {"conflict", TRAIT_AT_EVERY_NODE | TRAIT_ENDS_OFFER},
    {"passage", 0},
    {"backends", 0},
    {"port", TRAIT_CLOSES_PORT},
    {"translation", 0},
    {"record", 0},
    {"offer", 0},
    {"connections", 0},
    {"gateway", TRAIT_ALSO_ON_STANDBY},
    {"self_test", 0},
};

static const struct topic *find_topic(const char *name)
{
    for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++) {
        if (strcmp(topics[i].name, name) == 0) {
            return &topics[i];
        }
    }
    return NULL;
}

/* 0.4.0 has --notify under `backends`. It judges a finding of `connections` by its severity alone. */
const char *lease_0_4_0_topic(const char *topic)
{
    if (find_topic(topic) != NULL) {
        return topic;
    }
    return strcmp(topic, "notify") == 0 ? "backends" : "connections";
}

unsigned lease_0_4_0_traits(const struct lease_finding *finding)
{
    const struct topic *topic = find_topic(finding->topic);

    if (topic == NULL || finding->severity == FINDING_WARNING) {
        return 0;
    }
    if (finding->severity == FINDING_UNSERVED && strcmp(topic->name, "offer") == 0) {
        return TRAIT_ENDS_OFFER;
    }
    if (finding->severity == FINDING_UNSERVED && strcmp(topic->name, "passage") == 0) {
        return finding->address[0] == '\0' ? TRAIT_ALSO_ON_STANDBY : 0;
    }
    return topic->traits;
}

bool lease_0_4_0_convert(struct lease_body *body, struct arena *arena)
{
    struct lease_finding *findings = arena_calloc(arena, body->n_findings + 1, sizeof *findings);

    if (findings == NULL) {
        return false;
    }
    for (size_t i = 0; i < body->n_findings; i++) {
        findings[i] = body->findings[i];
        findings[i].code = "";
        findings[i].more = 0;
        findings[i].topic = lease_0_4_0_topic(findings[i].topic);
    }
    body->findings = findings;
    body->more_failing = 0;
    body->omits_unfit |= body->n_omitted_gateway_routes > 0;
    body->n_omitted_gateway_routes = 0;
    body->revision = 0;
    body->patience_ms = 0;
    return true;
}
