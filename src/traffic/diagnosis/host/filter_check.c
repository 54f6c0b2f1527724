#include "traffic/diagnosis/host/filter_check.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/dataplane/samples/attempts.h"
#include "traffic/dataplane/samples/trace.h"
#include "traffic/net/route_lookup.h"
#include "traffic/net/sysctl.h"

#include <string.h>

#define MEMORY_US UINT64_C(10000000) /* How long a sign of dropped clients stays valid. */

/* Drops are reported after this time. If they hit all clients, host_path.c reports them first. */
#define SETTLING_US UINT64_C(5000000)

#define ANSWER_MS 1000 /* A client without a reply for this long may have been dropped. */

#define CLIENTS_MAX 256 /* The limit of trace_read_asymmetric(). */

/* How certain it is that rp_filter drops real clients, and not just forged sources. */
enum evidence {
    EVIDENCE_NONE,
    EVIDENCE_ROUTED,  /* A dropped source is behind a router. */
    EVIDENCE_KNOWN,   /* The node has served a dropped source before. */
    EVIDENCE_UPLINKS, /* A dropped source came by one BGP uplink, but is routed by another. */
};

struct dropped {
    struct ip client;
    struct hop entry;
};

struct reading {
    const struct uplinks *uplinks; /* May be NULL. */
    struct route_lookup *routes;   /* NULL until first needed. */
    struct dropped dropped[CLIENTS_MAX];
    size_t n_dropped;
    enum evidence evidence;
    struct hop dropping; /* The interface that drops the clients with the strongest evidence. */
    struct error error;
};

static bool is_uplink(const struct uplinks *uplinks, const char *name)
{
    const char *uplink;

    for (size_t i = 0; uplinks != NULL && (uplink = uplinks_get_name(uplinks, 4, "", i)) != NULL;
         i++) {
        if (strcmp(uplink, name) == 0) {
            return true;
        }
    }
    return false;
}

static void note(struct reading *reading, enum evidence evidence, const struct hop *entry)
{
    if (evidence > reading->evidence) {
        reading->evidence = evidence;
        reading->dropping = *entry;
    }
}

/* Adds CLIENT to the reading's DROPPED if rp_filter drops it on the interface ENTRY. If its route
 * leads to another local link, it is probably forged, and doesn't raise the reading's EVIDENCE. */
static void take_asymmetric(void *data, const char *entry, const struct ip *client)
{
    struct reading *reading = data;
    struct hop hop;
    struct hop back;

    if (reading->n_dropped == CLIENTS_MAX || reading->error.code != ERROR_NONE ||
        (reading->routes == NULL &&
         route_lookup_open(&reading->routes, &reading->error) != ERROR_NONE)) {
        return;
    }
    hop = route_lookup_find_interface(reading->routes, entry);
    if (!hop.has_strict_filter) {
        return;
    }
    back = route_lookup_find(reading->routes, client);
    if (back.kind != HOP_INTERFACE || back.interface.index == hop.interface.index) {
        return;
    }
    reading->dropped[reading->n_dropped++] = (struct dropped){*client, hop};
    if (is_uplink(reading->uplinks, entry) && is_uplink(reading->uplinks, back.interface.name)) {
        note(reading, EVIDENCE_UPLINKS, &hop);
    } else if (back.gateway.family != 0) {
        note(reading, EVIDENCE_ROUTED, &hop);
    }
}

static void take_attempt(void *data, const struct attempt *attempt)
{
    struct reading *reading = data;
    bool has_failed = attempt->outcome.is_known && (attempt->outcome.kind == OUTCOME_NOT_ACCEPTED ||
                                                    attempt->outcome.kind == OUTCOME_NO_DATAGRAM);

    for (size_t i = 0; has_failed && reading->evidence < EVIDENCE_KNOWN && i < reading->n_dropped;
         i++) {
        if (ip_compare(&reading->dropped[i].client, &attempt->outcome.client) == 0) {
            note(reading, EVIDENCE_KNOWN, &reading->dropped[i].entry);
        }
    }
}

static int read_asymmetric(struct filter_check *check, struct reading *reading)
{
    struct error *error = &reading->error;
    int rv = check->socket != NULL ? ERROR_NONE : nfnetlink_open(&check->socket, error);

    rv = rv != ERROR_NONE ? rv
                          : trace_read_asymmetric(check->socket, take_asymmetric, reading, error);
    if (rv == ERROR_NONE && error->code == ERROR_NONE && reading->n_dropped > 0) {
        rv = attempts_read(check->socket, ANSWER_MS, ATTEMPTS_MEMORY_MS, take_attempt, reading,
                           error);
    }
    if (rv != ERROR_NONE) {
        nfnetlink_close(check->socket); /* The socket may hold the rest of a dump. */
        check->socket = NULL;
    }
    route_lookup_close(reading->routes);
    return (int)error->code;
}

/* True if the traces suggest drops (IS_SUSPECT), and the kernel's count of rp_filter drops has
 * lately grown. The traces alone may mislead, as policy routing may give rp_filter other routes. */
static bool is_confirmed(struct filter_check *check, bool is_suspect)
{
    int64_t n_before = check->n_dropped;

    check->n_dropped = is_suspect ? sysctl_read_counter("IPReversePathFilter") : -1;
    if (n_before >= 0 && check->n_dropped > n_before) {
        check->confirmed_until_us = clock_monotonic_us() + MEMORY_US;
    }
    return is_suspect && clock_monotonic_us() < check->confirmed_until_us;
}

static bool is_named_for_an_address(const struct vips *vips)
{
    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        const struct finding *finding = findings_get(vip->findings, FINDING_PASSAGE);

        if (finding != NULL && (finding->code == CODE_RP_FILTER_DROPS_REQUESTS ||
                                finding->code == CODE_RP_FILTER_DROPS_REQUESTS_UNNUMBERED)) {
            return true;
        }
    }
    return false;
}

/* Sets the finding: an error if FAILS, else a warning. It causes no failover, because the other
 * nodes probably have the same rp_filter. */
static void report(const struct vips *vips, const struct reading *reading, bool fails)
{
    struct finding_text text;

    finding_describe(reading->dropping.lacks_loose_mode ? CODE_RP_FILTER_DROPS_SOME_UNNUMBERED
                                                        : CODE_RP_FILTER_DROPS_SOME,
                     FIELDS(.interface = reading->dropping.interface.name), &text);
    text.severity = fails ? text.severity : FINDING_WARNING;
    findings_put(vips->findings, OWNER_FILTER_CHECK, &text);
}

void filter_check_run(struct filter_check *check, const struct vips *vips)
{
    struct reading reading = {.uplinks = vips->routes.uplinks};
    bool has_failed = (reading.uplinks != NULL || vips_attract(vips)) &&
                      read_asymmetric(check, &reading) != ERROR_NONE;
    uint64_t now_us = clock_monotonic_us();

    if (has_failed && !check->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't find out whether rp_filter drops clients",
                  LOG_TEXT("error", reading.error.message));
    }
    check->has_failed = has_failed;
    /* A dropped client that the node has served before stays in the kernel's sets only briefly. So
     * for MEMORY_US after seeing one, treat any dropped source as such a client. */
    if (reading.evidence == EVIDENCE_KNOWN) {
        check->real_until_us = now_us + MEMORY_US;
    } else if (reading.n_dropped > 0 && now_us < check->real_until_us) {
        note(&reading, EVIDENCE_KNOWN, &reading.dropped[0].entry);
    }
    if (reading.evidence == EVIDENCE_NONE) {
        check->quiet_us = now_us;
    }
    if (is_confirmed(check, reading.evidence != EVIDENCE_NONE) &&
        (reading.evidence == EVIDENCE_UPLINKS ||
         (now_us - check->quiet_us >= SETTLING_US && !is_named_for_an_address(vips)))) {
        report(vips, &reading, reading.evidence >= EVIDENCE_KNOWN);
    } else {
        findings_clear(vips->findings, OWNER_FILTER_CHECK);
    }
}

void filter_check_init(struct filter_check *check)
{
    *check = (struct filter_check){.n_dropped = -1, .quiet_us = clock_monotonic_us()};
}

void filter_check_close(struct filter_check *check)
{
    nfnetlink_close(check->socket);
}
