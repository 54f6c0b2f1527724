/* probe_texts.h - the texts of checks, each stored once. So equal checks have equal pointers, and
 * their certificates are parsed once. */
#ifndef LBSTATE_TRAFFIC_PROBE_TEXTS_H
#define LBSTATE_TRAFFIC_PROBE_TEXTS_H

#include "base/hash_table.h"
#include "traffic/checks/tls.h"

/* A zeroed one is empty. All members are private. */
struct probe_texts {
    struct hash_table table;
    struct probe_text *last[N_CHECK_TEXTS]; /* Taken last, or NULL. */
};

/* All texts must be released. */
void probe_texts_close(struct probe_texts *texts);

/* Replaces the texts of SETTINGS by stored ones, until probe_texts_release(). False: out of memory;
 * SETTINGS is unchanged. */
bool probe_texts_take(struct probe_texts *texts, struct check_settings *settings);
void probe_texts_release(struct probe_texts *texts, const struct check_settings *settings);

/* CA is a stored text, and owns the result. NULL: out of memory. */
struct tls_trust *probe_texts_trust(const char *ca);

#endif
