/* probe_settings.h - the settings of checks and their texts, each stored once. So equal checks have
 * equal pointers, and their certificates are parsed once. */
#ifndef LBSTATE_TRAFFIC_PROBE_SETTINGS_H
#define LBSTATE_TRAFFIC_PROBE_SETTINGS_H

#include "base/hash_table.h"
#include "traffic/probes/tls.h"

/* The stored settings of all checks. A zeroed struct is empty. All members are private. */
struct probe_settings {
    struct hash_table settings;
    struct hash_table texts;
    struct stored_text *last[N_CHECK_TEXTS]; /* A cache: the text of each kind used last. */
};

/* Frees ALL. Each probe_settings_take() must have had its probe_settings_release(). */
void probe_settings_close(struct probe_settings *all);

/* Returns a stored copy of SETTINGS and its texts, valid until probe_settings_release(). */
const struct check_settings *probe_settings_take(struct probe_settings *all,
                                                 const struct check_settings *settings);
void probe_settings_release(struct probe_settings *all, const struct check_settings *settings);

/* Returns the trusted CAs in CA, a PEM text of settings from probe_settings_take(). The result is
 * valid as long as those settings. */
struct tls_trust *probe_settings_trust(const char *ca);

#endif
