/* Reports the node's offers in leases and to `lbctl lb check`. A part of advertisement.h. */
#include "traffic/control/bgp/advertisement.h"

#include "rules/traffic/offer.h"
#include "traffic/control/vip/vip_rules.h"

/* Returns why no router can learn of any offer of FAMILY, or NULL. */
static const char *get_fault(const struct vips *vips, int family, const char **ret_remedy)
{
    const char *failure = offers_get_failure(vips->advertisements->offers, family, ret_remedy);

    if (failure != NULL) {
        return failure;
    }
    *ret_remedy = "Start BIRD or FRR, and check its session with the router; see doc/how-to/bgp.md";
    return vips->routes.uplinks != NULL && uplinks_lack_peering(vips->routes.uplinks)
               ? "No routing daemon has a BGP session"
               : NULL;
}

const char *advertisement_get_obstacle(const struct vip *vip, const char **ret_remedy)
{
    const struct vips *vips = vip->vips;

    if (advertisement_get_rank(vip) != OFFER_NONE) {
        return get_fault(vips, vip->address.family, ret_remedy);
    }
    *ret_remedy = "See `lbctl status`";
    if (vip->refusal != NULL || node_rules_have_failed(vips->rules)) {
        return vip->refusal != NULL ? vip->refusal : vips->rules->failure;
    }
    if (vips->is_evacuated || vips->is_leaving) {
        return vips->is_evacuated ? "It is evacuated" : "It shuts down";
    }
    if (vip->advertisement != NULL && vip->advertisement->withdrawal == WITHDRAWAL_DONE) {
        *ret_remedy = findings_get(vip->findings, FINDING_OFFER)->remedy;
        return findings_get(vip->findings, FINDING_OFFER)->cause;
    }
    for (enum finding_topic i = 0; i < FINDING_TOPICS; i++) {
        const struct finding *own = findings_get(vip->findings, i);
        const struct finding *finding = own != NULL ? own : findings_get(vips->findings, i);

        if (finding != NULL && finding->severity != FINDING_WARNING) {
            *ret_remedy = finding->remedy;
            return finding->cause;
        }
    }
    return "It isn't ready yet";
}

struct route_writer {
    const struct vips *vips;
    struct json_writer *w;
    size_t n;
};

void advertisement_write_sessions(struct json_writer *w, const struct uplinks *uplinks, int family)
{
    static const char *const names[] = {
        [SESSIONS_OTHER] = "other", [SESSIONS_LOST] = "lost", [SESSIONS_PROVEN] = "proven"};
    enum offer_sessions sessions = uplinks_get_sessions(uplinks, family);

    if (sessions != SESSIONS_OWN) {
        json_write_member(w, "sessions", names[sessions]);
    }
}

static void write_route(void *data, const struct route *route, const char *fault)
{
    struct route_writer *writer = data;
    const struct aggregate *aggregate =
        aggregates_find(&writer->vips->advertisements->aggregates, &route->subnet);
    const char *remedy = "Repair the interface, or correct the network's routes or parent";

    if (writer->n++ >= ROUTES_MAX) {
        return;
    }
    if (fault == NULL) {
        fault = get_fault(writer->vips, route->subnet.address.family, &remedy);
    }
    json_write_object_begin(writer->w);
    json_write_member(writer->w, "route", IP_SUBNET_TEXT(&route->subnet));
    if (aggregate != NULL) {
        json_write_bool_member(writer->w, "is_whole", true);
        json_write_member(writer->w, "rank", offer_rank_name(aggregate->rank));
    }
    if (fault == NULL) {
        advertisement_write_sessions(writer->w, writer->vips->routes.uplinks,
                                     route->subnet.address.family);
    } else {
        json_write_member(writer->w, "fault", fault);
        json_write_member(writer->w, "remedy", remedy);
    }
    json_write_object_end(writer->w);
}

void advertisement_write(const struct vips *vips, struct json_writer *w)
{
    const struct queue *exceptions = &vips->advertisements->exceptions;
    const struct queue *link = exceptions->next;

    if (vips->routes.uplinks == NULL) {
        return;
    }
    json_write_key(w, "offer_routes");
    json_write_array_begin(w);
    routes_visit_bgp(&vips->routes, write_route, &(struct route_writer){vips, w, 0});
    json_write_array_end(w);
    json_write_bool_member(w, "offers_only_held", vips->is_evacuated || vips->is_leaving);
    json_write_bool_member(w, "offers_stale", vips->advertisements->records != RECORDS_CURRENT);
    json_write_key(w, "offer_exceptions");
    json_write_array_begin(w);
    for (size_t n = 0; link != exceptions && n < OFFER_EXCEPTIONS_MAX; link = link->next, n++) {
        const struct advertisement *own = queue_object(link, struct advertisement, in_exceptions);

        json_write_object_begin(w);
        json_write_member(w, "address", IP_TEXT(&own->vip->address));
        json_write_member(w, "rank", offer_rank_name(own->rank));
        json_write_object_end(w);
    }
    json_write_array_end(w);
    json_write_bool_member(w, "omits_exceptions", link != exceptions);
}
