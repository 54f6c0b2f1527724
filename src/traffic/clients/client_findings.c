#include "traffic/clients/client_findings.h"

#include "traffic/floating/floats.h"
#include "traffic/host/host_path.h"
#include "traffic/net/route_lookup.h"

#include <netinet/in.h>
#include <stdio.h>

/* The code of a fault by its most frequent failure: of a whole port, and of one backend. */
static const struct {
    enum finding_code of_port;
    enum finding_code of_backend;
} codes[OUTCOME_KINDS] = {
    [OUTCOME_NOT_ACCEPTED] = {CODE_TCP_ANSWERS_ENDED, CODE_BACKEND_HANDSHAKES_ENDED},
    [OUTCOME_UNFINISHED] = {CODE_HANDSHAKES_ENDED, CODE_BACKEND_HANDSHAKES_ENDED},
    [OUTCOME_PASSED_ON] = {CODE_DSR_HANDSHAKES_ENDED, CODE_BACKEND_HANDSHAKES_ENDED},
    [OUTCOME_NO_DATAGRAM] = {CODE_UDP_ANSWERS_ENDED, CODE_BACKEND_ANSWERS_ENDED},
    [OUTCOME_REPLY_LOST] = {CODE_REPLIES_UNACKNOWLEDGED, CODE_REPLIES_UNACKNOWLEDGED},
    [OUTCOME_LARGE_REPLY_LOST] = {CODE_LARGE_REPLIES_UNACKNOWLEDGED,
                                  CODE_LARGE_REPLIES_UNACKNOWLEDGED},
    [OUTCOME_REQUEST_LOST] = {CODE_REQUESTS_UNACKNOWLEDGED, CODE_REQUESTS_UNACKNOWLEDGED},
    [OUTCOME_ABANDONED] = {CODE_REQUESTS_UNANSWERED, CODE_REQUESTS_UNANSWERED},
    [OUTCOME_WAITING] = {CODE_REQUESTS_UNANSWERED, CODE_REQUESTS_UNANSWERED},
    [OUTCOME_CLOSED] = {CODE_CONNECTIONS_CLOSED_UNANSWERED, CODE_CONNECTIONS_CLOSED_UNANSWERED},
    [OUTCOME_RESET] = {CODE_CONNECTIONS_INTERRUPTED, CODE_CONNECTIONS_INTERRUPTED},
    [OUTCOME_SILENT] = {CODE_CONNECTIONS_INTERRUPTED, CODE_CONNECTIONS_INTERRUPTED},
};

enum finding_owner client_findings_get_owner(const struct answered_port_key *port, enum phase phase)
{
    return phase == PHASE_ANSWER && port->protocol == IPPROTO_TCP ? OWNER_CLIENT_TRANSFERS
                                                                  : OWNER_CLIENT_REPLIES;
}

const struct finding *client_findings_get(const struct vip *vip, enum finding_owner owner)
{
    return findings_get(vip->findings,
                        owner == OWNER_CLIENT_REPLIES ? FINDING_REPLIES : FINDING_TRANSFERS);
}

static enum finding_code choose_code(const struct vip *vip, enum finding_owner owner,
                                     const struct verdict *verdict)
{
    if (verdict->level == VERDICT_DOUBT) {
        return owner == OWNER_CLIENT_REPLIES ? CODE_FEW_CLIENTS_FAIL
                                             : CODE_CONNECTIONS_WITHOUT_ANSWER;
    }
    if (vip_is_floating(vip) &&
        (verdict->kind == OUTCOME_NOT_ACCEPTED || verdict->kind == OUTCOME_NO_DATAGRAM)) {
        return CODE_SERVICE_ANSWERS_ENDED;
    }
    return verdict->backend.family != 0 ? codes[verdict->kind].of_backend
                                        : codes[verdict->kind].of_port;
}

void client_findings_set(const struct vip *vip, const struct answered_port_key *port,
                         const struct verdict *verdict, const struct target *backend,
                         struct outcome_count *tally)
{
    const enum finding_owner owner =
        client_findings_get_owner(port, outcome_get_phase(verdict->kind));
    const enum finding_code code = choose_code(vip, owner, verdict);
    const struct finding *shown = client_findings_get(vip, owner);
    const bool names_backend = backend != NULL && (owner == OWNER_CLIENT_TRANSFERS ||
                                                   code == CODE_BACKEND_HANDSHAKES_ENDED ||
                                                   code == CODE_BACKEND_ANSWERS_ENDED);
    const uint16_t target_port =
        backend != NULL && backend->port != 0 ? backend->port : port->number;
    const struct hop hop = route_lookup_find(vip->vips->host.routes, &verdict->client);
    char words[sizeof "TCP port 65535 at the backend  port 65535" + IP_TEXT_SIZE];
    const int size = snprintf(words, sizeof words, "%s port %u",
                              port->protocol == IPPROTO_TCP ? "TCP" : "UDP", port->number);

    /* The other topic has codes of its own for one backend. */
    if (backend != NULL && owner == OWNER_CLIENT_TRANSFERS) {
        snprintf(words + size, sizeof words - (size_t)size, " at the backend %s port %u",
                 IP_TEXT(&backend->address), target_port);
    }
    if (tally->n_failed == 0 || shown == NULL || shown->code != code ||
        ip_compare(&shown->backend, names_backend ? &backend->address : &(struct ip){0}) != 0) {
        *tally = verdict->tally;
    }
    findings_set(
        vip->findings, owner, code,
        FIELDS(.port = words, .client = &verdict->client,
               .backend = names_backend ? &backend->address : NULL, .port_number = target_port,
               .interface = hop.kind == HOP_INTERFACE ? hop.interface.name : "no interface",
               .count = tally->n_failed, .total = tally->n_failed + tally->n_served,
               .details = verdict->is_routed ? ". That concerns routed clients" : ""));
}
