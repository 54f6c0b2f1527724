/* foreign_verbs.h - leads from the commands of HAProxy, keepalived, kubectl and etcdctl to ours. */
#ifndef LBSTATE_CTL_FOREIGN_VERBS_H
#define LBSTATE_CTL_FOREIGN_VERBS_H

/* Returns what to run instead of WORD, which is no verb below the one named PARENT; NULL: unknown. */
const char *foreign_verb_hint(const char *parent, const char *word);

#endif
