/* check.h - a health check, and the config keys that describe it.
 *
 * Each key has a general form and a port form (per_port_key.h).
 *
 *     struct check_config config;
 *     check_config_init(&config);
 *     check_config_add(&config, key, value);    for each pair of the record's config
 *     if (check_config_is_on(&config, NULL))    NULL: the general keys alone
 *         settings = check_config_read(&config, NULL);
 */
#ifndef LBSTATE_RULES_CHECK_H
#define LBSTATE_RULES_CHECK_H

#include "rules/keys/check_value.h"

#define CHECK_PORTS_MAX 64    /* Port entries with keys of their own. */
#define CHECK_CAS_MAX   65536 /* Bytes of all tls_ca keys of a record. Parsing them is slow. */

#define CHECK_OVN_INTERVAL_MS 10000 /* Incus' default. */

enum check_type {
    CHECK_DEFAULT, /* By the target's protocol; for TCP with a path, HTTP. */
    CHECK_TCP,
    CHECK_HTTP,
    CHECK_HTTPS,
    CHECK_UDP,
    CHECK_DNS, /* Over the target's protocol. */
};

enum check_text {
    CHECK_HTTP_PATH,
    CHECK_HTTP_HOST,
    CHECK_HTTP_STATUS,
    CHECK_TLS_CA,
    CHECK_SEND,
    CHECK_EXPECT,
    CHECK_DNS_NAME,
    N_CHECK_TEXTS
};

/* How a target is checked, whatever its address. It has no padding, so it can be in the key of a
 * table. */
struct check_settings {
    uint32_t interval_ms; /* These four are at least 1. */
    uint32_t timeout_ms;
    uint32_t n_successes; /* In a row, to come online again. */
    uint32_t n_failures;  /* In a row, to go offline. */
    uint32_t connect_ms;  /* Limits connecting further, unless it is 0. */
    uint16_t port;        /* 0: the target's. */
    uint8_t type;         /* enum check_type. */
    bool starts_offline;  /* A target without a result gets no connections. */
    bool asks_role;       /* A target that answers, but not as expected, has another role. */
    bool has_second_try;  /* Clients that a target fails get another one. */
    /* Neither the interval nor a count is set. A count alone means a time by Incus' interval. */
    bool has_default_interval;
    bool has_default_timeout;
    uint16_t prompt_ms; /* A provisional timeout before TIMEOUT_MS; 0: there is none. */
    bool is_floating;   /* It checks the service of a floating address. */
    uint8_t unused;
    uint64_t
        tenant; /* In whose quota its probes run (traffic/model/catalog/usage_counts.h); 0: in none. */
    /* Borrowed, and as the keys have them (check_value.h). NULL: the key isn't set. */
    const char *texts[N_CHECK_TEXTS];
#if UINTPTR_MAX == UINT32_MAX
    uint32_t unused_end; /* In place of padding: the struct is compared and hashed as bytes. */
#endif
};

/* The general keys, or the port forms with one protocol and listen port. */
struct check_keys {
    uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP; 0 for the general keys, as is the port. */
    uint16_t listen_port;
    const char *first_key;

    const char *values[N_CHECK_TEXTS + 10]; /* Private. */
};

/* It borrows keys and values, and needn't be closed. */
struct check_config {
    struct check_keys general;
    size_t n_ports;
    const char *excess_key; /* The first that didn't fit into PORTS, or NULL. */
    bool is_on_by_default;  /* Only a probe finds a backend that isn't set up for direct return. */
    struct check_keys ports[CHECK_PORTS_MAX];
};

/* Returns the word of healthcheck.type for a TYPE other than CHECK_DEFAULT. */
const char *check_type_name(uint8_t type);

void check_config_init(struct check_config *config);

/* Ignores other keys than those of checks and traffic.mode, and empty values. */
void check_config_add(struct check_config *config, const char *key, const char *value);

/* Adds all of MAP to a CONFIG that needn't be initialised. */
void check_config_of_map(struct check_config *config, const struct string_map *map);

/* Returns the keys of the port entry with PROTOCOL and the list LISTEN_PORT; NULL: it has none.
 * AFTER is NULL, or an earlier result: an invalid record may have more. */
const struct check_keys *check_config_find(const struct check_config *config, const char *protocol,
                                           const char *listen_port, const struct check_keys *after);

/* OWN is a result of check_config_find(). An invalid number or word counts as a missing key. The
 * settings have the defaults of an OVN network. */
bool check_config_is_on(const struct check_config *config, const struct check_keys *own);
struct check_settings check_config_read(const struct check_config *config,
                                        const struct check_keys *own);

/* Gives SETTINGS the defaults of a lan network, or else of an OVN network. True: they have changed. */
bool check_settings_set_defaults(struct check_settings *settings, bool is_lan);

/* Checks CHECK_PORTS_MAX and CHECK_CAS_MAX, but no value. ERROR_INVALID. */
MUST_CHECK int check_config_check_limits(const struct check_config *config, struct error *error);

/* Puts `Option "KEY": ` before the message of an ERROR_INVALID, and sets its field. */
int check_key_blame(const char *key, struct error *error);

/* Returns ERROR_INVALID for KEY, a port form whose port the load balancer lacks. */
int check_key_refuse_port(const char *key, struct error *error);

/* For a target with PROTOCOL, replaces CHECK_DEFAULT and removes the texts that the type doesn't
 * use. Returns the protocol of the probes. */
uint8_t check_settings_resolve(struct check_settings *settings, uint8_t protocol);

#endif
