#include "ctl/advice.h"

#include "base/guess.h"
#include "base/xalloc.h"
#include "ctl/commands/frontends/leased.h"
#include "ctl/commands/record.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "ctl/warning.h"
#include "rules/keys/keys.h"
#include "rules/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK_KEY "healthcheck"

/* True: RECORD has a value for the config key KEY that BEFORE doesn't have. */
static bool is_new_value(const json_t *before, const json_t *record, const char *key)
{
    const char *value = member_text(json_object_get(record, "config"), key);

    return value[0] != '\0' &&
           strcmp(value, member_text(json_object_get(before, "config"), key)) != 0;
}

/* Returns the size of "tcp.443." in the key of a port's check, 0 for a general key of checks, and -1
 * for other keys. */
static int port_prefix_size(const char *key)
{
    bool is_of_port = strncmp(key, "tcp.", 4) == 0 || strncmp(key, "udp.", 4) == 0;
    size_t size = is_of_port ? 4 + strspn(key + 4, "0123456789") : 0;

    size += is_of_port && key[size] == '.';
    return size <= 10 && strncmp(key + size, CHECK_KEY, strlen(CHECK_KEY)) == 0 ? (int)size : -1;
}

/* Returns the key that has SUFFIX for the check that KEY belongs to: that of its port if CONFIG has
 * it, or else the general one. */
static const char *find_check_key(const json_t *config, const char *key, const char *suffix,
                                  char out[64])
{
    int size = port_prefix_size(key);

    snprintf(out, 64, "%.*s" CHECK_KEY "%s", size, key, suffix);
    return member_text(config, out)[0] != '\0' ? out : out + size;
}

/* True: the check that KEY belongs to is on, and has one of TYPES unless that is NULL. */
static bool check_uses(const json_t *config, const char *key, const char *types)
{
    char name[64];
    const char *type = member_text(config, find_check_key(config, key, ".type", name));
    bool has_path = member_text(config, find_check_key(config, key, ".http_path", name))[0] != '\0';
    const char *on_key = find_check_key(config, key, "", name);
    bool is_on = member_text(config, on_key)[0] == '\0'
                     ? member_is(config, "traffic.mode", "direct")
                     : member_is_true(config, on_key);

    if (!is_on || types == NULL) {
        return is_on;
    }
    /* Without a type, UDP ports ignore the path. */
    return type[0] != '\0'
               ? text_in_words(type, types)
               : text_in_words("udp", types) || (has_path && text_in_words("http", types));
}

/* A general key also has an effect through the check of any port. */
static bool has_effect(json_t *config, const char *key, const char *types)
{
    bool is_used = check_uses(config, key, types);

    for (void *i = port_prefix_size(key) == 0 ? json_object_iter(config) : NULL;
         i != NULL && !is_used; i = json_object_iter_next(config, i)) {
        const char *other = json_object_iter_key(i);

        is_used = port_prefix_size(other) > 0 && check_uses(config, other, types);
    }
    return is_used;
}

static void add_idle_keys(json_t *warnings, const json_t *before, const json_t *lb)
{
    json_t *config = json_object_get(lb, "config");
    struct warning_parts idle = {0};
    struct warning_parts unused = {0};
    struct buffer cure = {0};

    for (void *i = json_object_iter(config); i != NULL; i = json_object_iter_next(config, i)) {
        const char *key = json_object_iter_key(i);
        int prefix_size = port_prefix_size(key);
        const char *suffix = prefix_size < 0 ? "" : key + prefix_size + strlen(CHECK_KEY);
        const struct config_rule *rule =
            prefix_size < 0 ? NULL : keys_find(OF_LOAD_BALANCER, key + prefix_size);
        const char *types = rule == NULL ? NULL : rule->check_types;

        if (suffix[0] != '.' || !is_new_value(before, lb, key)) {
            continue;
        }
        if (!has_effect(config, key, NULL)) {
            warning_note(&idle, key);
        } else if (types != NULL && !has_effect(config, key, types)) {
            if (unused.n_parts == 0) {
                buffer_printf(&cure, "Set healthcheck.type%s",
                              strchr(types, ' ') != NULL ? " to " : "=");
                key_write_words(&cure, types);
            }
            warning_note(&unused, key);
        }
    }

    warning_add(warnings, "The key", &idle, "has no effect without healthcheck=true",
                "Set that, too");
    warning_add(warnings, "The key", &unused, "has no effect on a check of this type",
                xalloc_string(&cure));
    buffer_close(&cure);
}

/* True: the check that KEY belongs to is on and asks for a role, but reads no answer. */
static bool is_blind_to_roles(const json_t *config, const char *key)
{
    char name[64];

    return member_is_true(config, find_check_key(config, key, ".role", name)) &&
           check_uses(config, key, NULL) && !check_uses(config, key, "http https dns") &&
           member_text(config, find_check_key(config, key, ".expect", name))[0] == '\0';
}

/* Returns a key of CONFIG that asks for a role in vain, or NULL. The general key has an effect
 * through the check of any port that doesn't have its own. */
static const char *find_blind_role(json_t *config)
{
    static const char general[] = CHECK_KEY ".role";
    bool is_general_blind = is_blind_to_roles(config, general);
    char name[64];

    for (void *i = json_object_iter(config); i != NULL; i = json_object_iter_next(config, i)) {
        const char *key = json_object_iter_key(i);
        const char *role =
            port_prefix_size(key) > 0 ? find_check_key(config, key, ".role", name) : "";

        if (strcmp(role, key) == 0 && is_blind_to_roles(config, key)) {
            return key;
        }
        if (strcmp(role, general) == 0 && check_uses(config, key, NULL)) {
            is_general_blind &= is_blind_to_roles(config, key);
        }
    }
    return is_general_blind ? general : NULL;
}

static void add_blind_role(json_t *warnings, const json_t *before, const json_t *record)
{
    const char *key = find_blind_role(json_object_get(record, "config"));
    const char *former = find_blind_role(json_object_get(before, "config"));
    struct warning_parts blind = {0};

    if (key != NULL && (former == NULL || strcmp(key, former) != 0)) {
        warning_note(&blind, key);
    }
    warning_add(warnings, "The key", &blind, "has no effect on a check that reads no answer",
                "Set healthcheck.http_path or healthcheck.expect");
}

static void add_ended_checks(json_t *warnings, const json_t *before, const json_t *lb)
{
    const json_t *config = json_object_get(lb, "config");
    struct warning_parts ended = {0};

    if (member_text(config, CHECK_KEY)[0] == '\0' && !member_is(config, "traffic.mode", "direct") &&
        member_is(json_object_get(before, "config"), "traffic.mode", "direct") &&
        check_uses(json_object_get(before, "config"), CHECK_KEY, NULL)) {
        warning_note(&ended, "traffic.mode");
    }
    warning_add(warnings, "The change of", &ended,
                "ends the health checks that direct return has by default",
                "Set healthcheck=true to keep them");
}

/* Of the types that a network gets if it names none, only a bridge accepts routes. They serve the
 * OVN networks behind it, which need ranges, too. */
static void add_forgotten_type(json_t *warnings, const json_t *before, const json_t *network,
                               enum advice_source source)
{
    const json_t *config = json_object_get(network, "config");
    const bool lacks_type = member_text(network, "type")[0] == '\0';
    /* A command that changes a network names no type either: it comes from the daemon. */
    const bool is_bridge = before == NULL ? lacks_type
                                          : member_is(before, "type", "bridge") &&
                                                (lacks_type || source == ADVICE_OF_COMMAND);
    struct warning_parts bridge = {0};

    if (is_bridge && member_text(network, "name")[0] != '\0' &&
        (is_new_value(before, network, "ipv4.routes") ||
         is_new_value(before, network, "ipv6.routes")) &&
        member_text(config, "ipv4.ovn.ranges")[0] == '\0' &&
        member_text(config, "ipv6.ovn.ranges")[0] == '\0') {
        warning_note(&bridge, member_text(network, "name"));
    }
    warning_add(
        warnings, "The network", &bridge,
        "has the default type, bridge, so it can have no load balancers or forwards",
        source == ADVICE_OF_FILE
            ? "For those it needs \"type: lan\". Delete the bridge before you change the type"
            : "For those, delete it and create it with --type lan");
}

static bool has_same_registration(const json_t *a, const json_t *b)
{
    return member_is(a, "target_address", member_text(b, "target_address")) &&
           member_is(a, "target_port", member_text(b, "target_port")) &&
           member_is(a, "description", member_text(b, "description"));
}

/* A renewal keeps only the state, the weight, the backup and the ports. */
static void add_undone_changes(json_t *warnings, const json_t *before, const json_t *record)
{
    const json_t *backends = json_object_get(record, "backends");
    json_t *changed = leased_new_index(before);
    struct warning_parts undone = {0};

    for (size_t i = 0; i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);
        const char *name = member_text(backend, "name");

        if (has_same_registration(backend, json_object_get(changed, name))) {
            json_object_del(changed, name);
        }
    }
    for (void *i = json_object_iter(changed); i != NULL; i = json_object_iter_next(changed, i)) {
        warning_note(&undone, json_object_iter_key(i));
    }
    warning_add(warnings, "The backend", &undone, "has a lease, so its next renewal undoes this",
                "Change or stop the service that registers it. A drain would last");
    json_decref(changed);
}

json_t *advice_new(const json_t *before, const json_t *record, enum advice_source source)
{
    const json_t *known = source == ADVICE_OF_COMMAND ? before : NULL;
    json_t *warnings = xalloc_check(json_array());

    add_forgotten_type(warnings, before, record, source);
    add_idle_keys(warnings, known, record);
    add_blind_role(warnings, known, record);
    add_ended_checks(warnings, before, record);
    if (source != ADVICE_OF_FILE) {
        add_undone_changes(warnings, before, record);
    }
    advice_add_times(warnings, before, record);
    advice_add_ports(warnings, before, record, source);
    return warnings;
}

bool advice_may_be_lan(struct ctl *ctl, const char *project, const char *network)
{
    struct lbstate_request request = {.method = "GET", .project = project};
    struct lbstate_error error;
    json_t *record = NULL;
    bool may_be_lan;
    char *path;

    if (network == NULL ||
        lbstate_path(&path, &error, "1.0", "networks", network, NULL) != LBSTATE_OK) {
        return true;
    }
    request.path = path;
    may_be_lan = record_call(ctl, &request, &record, &error) != LBSTATE_OK ||
                 member_is(record, "type", "lan");
    json_decref(record);
    free(path);
    return may_be_lan;
}

bool advice_is_wanted(const struct ctl *ctl)
{
    return ctl->arguments->values[OPTION_QUIET] == NULL;
}

void advice_print(struct ctl *ctl, json_t *warnings)
{
    if (advice_is_wanted(ctl) && advice_assumes_lan(warnings) &&
        !advice_may_be_lan(ctl, NULL, arguments_word(ctl->arguments, 0))) {
        advice_drop_lan(warnings);
    }
    for (size_t i = 0; advice_is_wanted(ctl) && i < json_array_size(warnings); i++) {
        fprintf(ctl->err, "Warning: %s\n", json_string_value(json_array_get(warnings, i)));
    }
}

void advice_warn_of_absent_key(const struct ctl *ctl, json_t *config, const char *key)
{
    struct guess guess = {.word = key, .size = strlen(key)};
    char text[2 * GUESS_SIZE_MAX + 64];

    for (void *i = json_object_iter(config); i != NULL; i = json_object_iter_next(config, i)) {
        guess_try(&guess, json_object_iter_key(i), json_object_iter_key_len(i));
    }
    if (advice_is_wanted(ctl) && guess.best[0] != '\0' && guess.distance > 0 &&
        strncmp(key, "user.", 5) != 0) {
        snprintf(text, sizeof text, "The key \"%.*s\" isn't set. Did you mean \"%s\"?",
                 GUESS_SIZE_MAX, key, guess.best);
        text_print_line(ctl->err, "Warning", text);
    }
}
