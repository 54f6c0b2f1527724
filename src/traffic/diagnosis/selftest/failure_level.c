#include "traffic/diagnosis/selftest/failure_level.h"

#include <stdio.h>

unsigned failure_level_count_trials(enum failure_level failure_level, size_t n_failing_ports)
{
    if (failure_level == FAILURE_LEVEL_NONE || failure_level == FAILURE_LEVEL_TOTAL) {
        return 1;
    }
    return n_failing_ports > MANY_FAILING_PORTS ? TRIALS_PER_SERIES / 2 : TRIALS_PER_SERIES;
}

enum failure_level failure_level_advance(enum failure_level failure_level,
                                         const struct trial_tally *tally)
{
    if (tally->n_failed == 0) {
        return failure_level == FAILURE_LEVEL_PARTIAL && tally->n_trials == TRIALS_PER_SERIES
                   ? FAILURE_LEVEL_FADING
                   : FAILURE_LEVEL_NONE;
    }
    /* One failed trial is no fault: on a link with 10% packet loss, one trial in 150 fails. */
    if (!failure_level_is_fault(failure_level) && tally->n_failed == 1) {
        return FAILURE_LEVEL_RAISED;
    }
    return tally->n_failed == tally->n_trials ? FAILURE_LEVEL_TOTAL : FAILURE_LEVEL_PARTIAL;
}

void failure_level_describe(const struct trial_tally *tally, char *out, size_t size)
{
    const struct trial_result *result = &tally->result;
    const struct ip *router = &tally->router;
    char sender[IP_TEXT_SIZE] = "";
    char through[IP_TEXT_SIZE + sizeof " through the router "] = "";

    if (router->family != 0) {
        ip_format(router, sender);
        snprintf(through, sizeof through, " through the router %s", sender);
    }
    if (result->sender.family != 0) {
        ip_format(&result->sender, sender);
    }
    if (tally->gateway.family != 0) {
        ip_format(&tally->gateway, sender);
        snprintf(out, size, "no answer comes, except through the router %s", sender);
        return;
    }
    if (tally->lost_source.family != 0) {
        ip_format(&tally->lost_source, sender);
        snprintf(out, size, "answers reach its other uplink, but not its address %s", sender);
        return;
    }
    switch (result->outcome) {
    case TRIAL_REFUSED:
        snprintf(out, size, "they are refused");
        break;
    case TRIAL_UNREACHABLE:
        snprintf(out, size, "%s reports that the destination is unreachable", sender);
        break;
    case TRIAL_WRONG_SOURCE:
        snprintf(out, size, "the answers come from %s, and clients drop those of another source",
                 sender);
        break;
    default:
        snprintf(out, size, "no answer comes%s", through);
    }
}

const char *failure_level_advise(const struct trial_tally *tally, const struct service *service)
{
    const struct trial_result *result = &tally->result;

    if (tally->gateway.family != 0) {
        return "Clients on this link fail, too. If there are any, let the router pass answers "
               "whose request it hasn't seen, or route the answers around it";
    }
    if (tally->lost_source.family != 0) {
        return "See the cable and the switch port that connect the holder to that link. Its route "
               "to the clients must leave a dead uplink; doc/how-to/bgp.md says how";
    }
    if (service == NULL && result->outcome == TRIAL_REFUSED) {
        return "Check that the holder's service listens on that port at the floating address, and "
               "that no firewall rejects it";
    }
    if (service == NULL) {
        return result->outcome == TRIAL_WRONG_SOURCE
                   ? "Let the service answer from the address that was asked; for Unbound set "
                     "`interface-automatic: yes`"
                   : "See the switch, and the holder's firewall and `ip rule`";
    }
    if (service->is_bgp &&
        (result->outcome == TRIAL_SILENT || result->outcome == TRIAL_UNREACHABLE)) {
        return "See the router's route to the address, the filters of the router and of BIRD or "
               "FRR, and the way to each of its next hops; doc/how-to/bgp.md has the commands";
    }
    if (service->is_direct) {
        return "See the switch, the backends' rp_filter, firewalls and routes to the members, and "
               "a stateful firewall on those routes; the script of `lbctl lb setup` warns of some "
               "faults";
    }
    return service->source == SOURCE_CLIENT
               ? "Route the backends' answers to the members through the holder, or change "
                 "traffic.source"
               : "See the switch, the holder's firewall and `ip rule`, and the backends' firewalls";
}
