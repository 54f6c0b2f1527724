#include "rules/keys/keys.h"

#include "rules/keys/per_port_key.h"
#include "rules/keys/check.h"
#include "rules/keys/client_ports.h"
#include "rules/keys/local_checks.h"
#include "rules/records/tenant.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

/* The keys of frontends come first, because most lookups are for them. */
const struct key_group key_groups[] = {
    {"Load balancers, forwards and floating addresses", .rules = keys_of_traffic,
     .notes = "To set traffic.balance or traffic.udp_timeout for one port, put the protocol and "
              "the listen port before the key, as in tcp.3306.traffic.balance."},
    {"Health checks", .rules = keys_of_checks,
     .notes = "The healthcheck.* keys require the key healthcheck to be true. For times and "
              "counts, 0 means the default. To set a key for one port of a load balancer, put the "
              "protocol and the listen port before the key, as in tcp.443.healthcheck.interval."},
    {"Networks", .rules = keys_of_networks,
     .notes = "Unless you use Incus, you need only lan networks. The traffic.* keys also apply to "
              "an ovn network that has traffic.serve=true. A VIP's own key overrides the network's "
              "key of the same name."},
    {"OVN networks and their uplinks", .rules = keys_of_ovn,
     .notes = "You need these networks only with Incus, a container manager. An uplink is a "
              "physical or bridge network from "
              "which OVN networks take their VIPs."},
    {"Projects", .rules = keys_of_projects},
    {"The server", .rules = keys_of_server,
     .notes = "Each member has its own core.https_address and cluster.https_address. The other "
              "keys apply to the whole cluster."},
    {"Incus' other keys of networks", .rules = keys_of_incus_networks, .is_for_incus = true,
     .notes = "The remaining keys exist for Incus clients and for programs that configure OVN. "
              "lbstate validates and stores these keys, but they don't affect its traffic. "
              "/usr/share/lbstate/apply.schema.json has their meanings and values."},
    {"Incus' other keys of projects", .rules = keys_of_incus_projects, .is_for_incus = true},
    {"Incus' other keys of members and the server", .rules = keys_of_incus_cluster,
     .is_for_incus = true},
    {0},
};

#define TEXT_ROW(NAME, CHECK, WORDS)       [KEY_##NAME] = {.words = (WORDS)},
#define NUMBER_ROW(NAME, CHECK, LOW, HIGH) [KEY_##NAME] = {.low = (LOW), .high = (HIGH)},

static const struct {
    const char *words; /* NULL: the type is a number. */
    int64_t low;
    int64_t high;
} types[N_KEY_TYPES] = {KEY_TYPES(TEXT_ROW, NUMBER_ROW)};

bool keys_next(struct key_cursor *at)
{
    if (at->group == NULL) {
        at->group = key_groups;
    }
    for (; at->group->title != NULL; at->group++) {
        at->rule = at->rule == NULL ? at->group->rules : at->rule + 1;
        for (; at->rule->key != NULL; at->rule++) {
            if ((at->rule->owners & at->owners) != 0) {
                return true;
            }
        }
        at->rule = NULL;
    }
    return false;
}

const struct config_rule *keys_find(unsigned owners, const char *key)
{
    struct key_cursor at = {.owners = owners};

    while (keys_next(&at)) {
        if (strcmp(at.rule->key, key) == 0 && !key_has_name_part(at.rule)) {
            return at.rule;
        }
    }
    return NULL;
}

const struct config_rule *keys_find_named(enum key_owner owner, const char *key)
{
    struct key_cursor at = {.owners = owner};

    while (keys_next(&at)) {
        const char *name = strstr(at.rule->key, KEY_NAME_PART);

        if (name != NULL && strncmp(at.rule->key, key, (size_t)(name + 1 - at.rule->key)) == 0 &&
            strcmp(name + strlen(KEY_NAME_PART), strrchr(key, '.') + 1) == 0) {
            return at.rule;
        }
    }
    return NULL;
}

bool key_has_name_part(const struct config_rule *rule)
{
    return strstr(rule->key, KEY_NAME_PART) != NULL;
}

bool key_has_port_form(const struct config_rule *rule)
{
    return (rule->owners & OF_LOAD_BALANCER) != 0 && per_port_key_is_allowed(rule->key);
}

const char *key_owner_name(enum key_owner owner)
{
    switch (owner) {
    case OF_LOAD_BALANCER:
        return "load balancer";
    case OF_FORWARD:
        return "forward";
    case OF_FLOATING:
        return "floating address";
    case OF_LAN:
        return "lan network";
    case OF_OVN:
        return "ovn network";
    case OF_PHYSICAL:
        return "physical network";
    case OF_BRIDGE:
        return "bridge network";
    case OF_PROJECT:
        return "project";
    case OF_MEMBER:
        return "member";
    case OF_SERVER:
        break;
    }
    assert(owner == OF_SERVER);
    return "server";
}

bool key_get_bounds(const struct config_rule *rule, int64_t *ret_low, int64_t *ret_high)
{
    const bool is_in_row = types[rule->type].high == 0;

    if (types[rule->type].words != NULL) {
        return false;
    }
    *ret_low = is_in_row ? rule->low : types[rule->type].low;
    *ret_high = is_in_row ? rule->high : types[rule->type].high;
    return true;
}

/* With HAS_MORE, another alternative will follow. */
static void write_words(struct buffer *out, const char *words, const char *quote, bool has_more)
{
    while (*words != '\0') {
        const size_t size = strcspn(words, " ");
        size_t n_left;

        buffer_printf(out, "%s%.*s%s", quote, (int)size, words, quote);
        words += size + (words[size] == ' ');
        n_left = (size_t)has_more + (*words != '\0') + (strchr(words, ' ') != NULL);
        buffer_append_string(out, n_left == 0 ? "" : n_left == 1 ? " or " : ", ");
    }
}

void key_write_words(struct buffer *out, const char *words)
{
    write_words(out, words, "", false);
}

void key_write_values(struct buffer *out, const struct config_rule *rule, const char *quote)
{
    int64_t low;
    int64_t high;

    if (rule->words != NULL) {
        write_words(out, rule->words, quote, rule->type != KEY_ANY);
    }
    if (rule->values != NULL) {
        buffer_append_string(out, rule->values);
    } else if (rule->type == KEY_BOOL) {
        write_words(out, "true false", quote, false);
    } else if (key_get_bounds(rule, &low, &high)) {
        if (rule->type == KEY_INT64) {
            buffer_append_string(out, "a whole number");
        } else {
            buffer_printf(out, "%" PRId64 " to %" PRId64 "%s", low, high,
                          rule->type == KEY_VOTERS ? ", odd" : "");
        }
    } else if (rule->words == NULL || rule->type != KEY_ANY) {
        buffer_append_string(out, types[rule->type].words);
    }
    buffer_append_string(out, rule->list ? ", or several with commas" : "");
}

void key_write_default(struct buffer *out, const struct config_rule *rule, const char *quote)
{
    if (rule->fallback != NULL) {
        buffer_printf(out, "%s%s%s%s", quote, rule->fallback, quote,
                      rule->default_note != NULL ? "; " : "");
    }
    buffer_append_string(out, rule->default_note != NULL ? rule->default_note : "");
    buffer_append_string(out, rule->is_filled ? "a new project gets true" : "");
}

void key_write_text(struct buffer *out, const struct config_rule *rule)
{
    buffer_printf(out, "%s Values: ", rule->meaning);
    key_write_values(out, rule, "");
    if (rule->fallback != NULL || rule->default_note != NULL || rule->is_filled) {
        buffer_append_string(out, ". Default: ");
        key_write_default(out, rule, "");
    }
    buffer_append_char(out, '.');
}
