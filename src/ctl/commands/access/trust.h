/* trust.h - the verbs of `lbctl trust`: the certificates of remote clients, and their tokens. */
#ifndef LBSTATE_CTL_TRUST_H
#define LBSTATE_CTL_TRUST_H

#include "ctl/ctl.h"

int verb_trust_add(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_add_certificate(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_get_fingerprint(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_list(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_list_tokens(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_remove(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_revoke_token(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_set(struct ctl *ctl, struct lbstate_error *error);
int verb_trust_show(struct ctl *ctl, struct lbstate_error *error);

#endif
