/* remote.h - the verbs of `lbctl remote`. They begin without a client. */
#ifndef LBSTATE_CTL_REMOTE_H
#define LBSTATE_CTL_REMOTE_H

#include "ctl/ctl.h"

#include <jansson.h>

/* LBSTATE_INVALID: NAME isn't valid, or is taken. */
int remote_check_new_name(const char *name, struct lbstate_error *error);

/* Gives REMOTE the addresses that LIST has between commas. LBSTATE_INVALID. */
int remote_set_addresses(json_t *remote, const char *list, struct lbstate_error *error);

/* The same for the fingerprint in TEXT, which may have colons, as openssl prints it. */
int remote_set_fingerprint(json_t *remote, const char *text, struct lbstate_error *error);

int verb_remote_generate_certificate(struct ctl *ctl, struct lbstate_error *error);
int verb_remote_get_default(struct ctl *ctl, struct lbstate_error *error);
int verb_remote_list(struct ctl *ctl, struct lbstate_error *error);
int verb_remote_remove(struct ctl *ctl, struct lbstate_error *error);
int verb_remote_rename(struct ctl *ctl, struct lbstate_error *error);
int verb_remote_set_fingerprint(struct ctl *ctl, struct lbstate_error *error);
int verb_remote_set_url(struct ctl *ctl, struct lbstate_error *error);
int verb_remote_switch(struct ctl *ctl, struct lbstate_error *error);

/* remote_add.c */
int verb_remote_add(struct ctl *ctl, struct lbstate_error *error);

#endif
