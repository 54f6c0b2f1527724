#include "rules/lease_finding.h"

#include "rules/previous_lease.h"

#include <string.h>

bool lease_finding_has_trait(const struct lease_finding *finding, enum finding_trait trait)
{
    enum finding_code code;

    if (finding->code[0] == '\0') {
        return (previous_lease_traits(finding) & (unsigned)trait) != 0;
    }
    code = finding_code_parse(finding->code);
    return code != CODE_NONE && (finding_type_of(code)->traits & (unsigned)trait) != 0;
}

bool lease_finding_has_topic(const struct lease_finding *finding, enum finding_topic topic)
{
    return strcmp(finding->topic, finding_topic_name(topic)) == 0;
}
