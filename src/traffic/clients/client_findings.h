/* client_findings.h - puts a verdict of judge.h into the words of a finding. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_CLIENT_FINDINGS_H
#define LBSTATE_TRAFFIC_CLIENT_FINDINGS_H

#include "traffic/clients/answered_ports.h"
#include "traffic/clients/judge.h"
#include "traffic/core/vips.h"

/* Returns the owner of the findings about PHASE at PORT. */
enum finding_owner client_findings_get_owner(const struct answered_port_key *port,
                                             enum phase phase);

/* Returns the finding that VIP shows in the topic of OWNER, or NULL. */
const struct finding *client_findings_get(const struct vip *vip, enum finding_owner owner);

/* Sets VIP's finding to VERDICT, which is about PORT, and isn't VERDICT_NONE. BACKEND is the target
 * that VERDICT blames, or NULL.
 *
 * Each new text is logged and sent. So the finding keeps the numbers in TALLY, which are replaced
 * by VERDICT's only if they are zero, or if the code or the backend changes. */
void client_findings_set(const struct vip *vip, const struct answered_port_key *port,
                         const struct verdict *verdict, const struct target *backend,
                         struct outcome_count *tally);

#endif
