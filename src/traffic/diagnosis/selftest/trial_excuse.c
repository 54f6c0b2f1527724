#include "traffic/diagnosis/selftest/trial_excuse.h"

static const struct {
    const char *details;
    const char *advice;
} texts[] = {
    [EXCUSE_NONE] = {"", NULL},
    [EXCUSE_SERVED] = {". Real clients were served meanwhile",
                       "Real clients are served, so see what singles this member out"},
    [EXCUSE_GUARDED] = {". The holder's firewall admits only other clients",
                        "The firewall admits only other clients. Let it admit the members, too"},
    [EXCUSE_UNUSED] = {". No client is known to use that port, and traffic.ports isn't set",
                       "No client is known to use that port. Name their ports in traffic.ports"},
    [EXCUSE_OTHER_WAY] = {". So routed clients get through", NULL},
};

enum trial_excuse trial_excuse_find(const struct trial_evidence *evidence)
{
    if (evidence->hits_clients) {
        return EXCUSE_NONE;
    }
    if (evidence->clients == CLIENTS_SERVED || evidence->was_singled_out) {
        return EXCUSE_SERVED;
    }
    if (evidence->clients == CLIENTS_FAILING) {
        return EXCUSE_NONE;
    }
    if (evidence->is_guarded) {
        return EXCUSE_GUARDED;
    }
    if (evidence->is_unused && !evidence->has_wrong_source) {
        return EXCUSE_UNUSED;
    }
    return evidence->has_other_way ? EXCUSE_OTHER_WAY : EXCUSE_NONE;
}

const char *trial_excuse_describe(enum trial_excuse excuse)
{
    return texts[excuse].details;
}

const char *trial_excuse_advise(enum trial_excuse excuse)
{
    return texts[excuse].advice;
}
