/* record_size.h - the size limit of records.
 *
 * A record that is larger than a request body could neither be edited nor restored. So a change
 * that would make such a record is refused with ERROR_TOO_LARGE. Older versions may have stored
 * larger records, which may shrink step by step: a change is accepted if CURRENT, the record before
 * the change, is at least as large as the changed one. CURRENT may be NULL. The other error is
 * ERROR_NO_MEMORY. Members that /1.0 lacks count only where they differ from their default. */
#ifndef LBSTATE_RULES_RECORD_SIZE_H
#define LBSTATE_RULES_RECORD_SIZE_H

#include "base/error.h"
#include "entity/network.h"
#include "entity/network_frontend.h"
#include "entity/project.h"

/* Bytes of JSON without blanks; the same as http_limits.body_size. */
#define RECORD_SIZE_MAX (1024 * 1024)

MUST_CHECK int record_check_load_balancer(const struct network_load_balancer *current,
                                          const struct network_load_balancer *changed,
                                          struct error *error);
MUST_CHECK int record_check_forward(const struct network_forward *current,
                                    const struct network_forward *changed, struct error *error);
MUST_CHECK int record_check_network(const struct network *current, const struct network *changed,
                                    struct error *error);
MUST_CHECK int record_check_project(const struct project *current, const struct project *changed,
                                    struct error *error);

/* Checks the config of a server, a member or a group. */
MUST_CHECK int record_check_config(const struct string_map *current,
                                   const struct string_map *changed, struct error *error);

#endif
