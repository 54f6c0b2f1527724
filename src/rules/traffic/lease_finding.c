#include "rules/traffic/lease_finding.h"

#include <string.h>

bool lease_finding_has_trait(const struct lease_finding *finding, enum finding_trait trait)
{
    enum finding_code code = finding_code_parse(finding->code);

    return code != CODE_NONE && (finding_type_of(code)->traits & (unsigned)trait) != 0;
}

bool lease_finding_has_topic(const struct lease_finding *finding, enum finding_topic topic)
{
    return strcmp(finding->topic, finding_topic_name(topic)) == 0;
}

const char *lease_find_fault(const struct lease *lease, const struct ip *address)
{
    for (size_t i = 0; i < lease->body.n_refused; i++) {
        if (ip_compare(&lease->refused[i], address) == 0) {
            return lease->body.refused[i].reason;
        }
    }
    for (size_t i = 0; i < lease->body.n_findings; i++) {
        const struct lease_finding *finding = &lease->body.findings[i];
        struct ip ip;

        if (finding->severity == FINDING_UNFIT &&
            (!ip_parse(finding->address, &ip) || ip_compare(&ip, address) == 0)) {
            return finding->cause;
        }
    }
    return NULL;
}
