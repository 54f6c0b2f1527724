/* The JSON Schema of the files of `lbctl apply`. It is of draft 7, which all editors read.
 *
 * lbctl takes each scalar for its text, and null or "" for an unset key. So a value has several types,
 * and each keyword binds only one of them: "pattern" the strings, and "minimum" the numbers. */
#include "describe/describe.h"

#include "base/xalloc.h"
#include "ctl/files/kinds.h"
#include "ctl/io/duration.h"
#include "ctl/io/xjson.h"
#include "rules/keys/keys.h"
#include "rules/records/frontend.h"
#include "rules/records/load_balancer.h"

#include <assert.h>
#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* -- The rules of fields --------------------------------------------------- */

struct field_form {
    const char *pattern;  /* For a string. */
    const char *expected; /* The same for people. */
    int high;             /* A number is 1 to HIGH; 0: it is invalid. */
};

struct field_rule {
    const char *parent; /* A kind or a list; NULL: any. */
    const char *name;
    const char *meaning;
    bool is_required;
    const char *words;             /* The only values, with blanks between them; may be NULL. */
    const struct field_form *form; /* May be NULL. */
    int n_items_max;               /* Of a list; 0: no limit. */
};

/* 1 to 65535, in each spelling that the daemon reads. */
#define PORT                                                                                       \
    "\\+?0*([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])"
#define RANGE "\\s*" PORT "(-" PORT ")?\\s*"
#define OCTET "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])"

static const struct field_form ports = {
    RANGE "(," RANGE ")*", "Expected ports from 1 to 65535 and ranges, such as 80,8000-8010.",
    65535};
static const struct field_form address = {
    OCTET "(\\." OCTET "){3}|([0-9A-Fa-f]*:){2,8}[0-9A-Fa-f.]*",
    "Expected an IP address, without a port or a prefix length.", 0};
static const struct field_form weight = {"0*([1-9][0-9]{0,2}|1000)", "Expected 1 to 1000.", 1000};

/* The first row that matches is used. */
static const struct field_rule rules[] = {
    {"backends", "name", .meaning = "The word by which ports and commands name the backend."},
    {"backends", "weight", .form = &weight,
     .meaning = "The backend's share of new connections. Default: 1."},
    {"backends", "state", .words = "active drain off",
     .meaning = "With drain the backend gets no new connections, and off also ends the open ones. "
                "Default: the stored state, or active."},
    {"backends", "backup",
     .meaning = "The backend gets connections only while no other one of its port is usable."},
    {"backends", "ttl",
     .meaning = "The seconds of the backend's lease. `lbctl apply` passes over such a backend."},
    {"backends", "registered_by",
     .meaning = "The fingerprint of the certificate that has registered the backend."},
    {"ports", "protocol", .is_required = true, .words = "tcp udp",
     .meaning = "The transport protocol. HTTP and TLS are tcp."},
    {"ports", "listen_port", .is_required = true, .form = &ports,
     .meaning = "The ports and ranges to which clients connect, with commas."},
    {"ports", "target_backend", .meaning = "The names of the backends that get the clients."},
    {"ports", "snat", .meaning = "Incus' option for the forwards of a bridge."},
    {"network", "type", .meaning = "The type of a new network: lan for VIPs on the local network."},
    {"certificate", "name", .meaning = "The client's name in lists and in the history."},
    {"certificate", "fingerprint", .is_required = true,
     .meaning = "The SHA-256 of the certificate."},
    {"certificate", "type",
     .meaning = "The client's rights: client, read-only, registration or metrics."},
    {"certificate", "restricted", .meaning = "The client may use only its projects."},
    {"certificate", "projects", .meaning = "The projects of a restricted client."},
    {"certificate", "certificate", .meaning = "The certificate as PEM."},
    {"cluster-group", "members", .meaning = "The names of the group's members."},
    {NULL, "name", .is_required = true, .meaning = "The name of the record."},
    {NULL, "project", .meaning = "The project of the record. Default: the current one."},
    {NULL, "network", .is_required = true,
     .meaning = "The network whose routes contain the listen address."},
    {NULL, "listen_address", .is_required = true, .form = &address,
     .meaning = "The VIP: the IP address to which clients connect."},
    {NULL, "description", .meaning = "Any text."},
    {NULL, "config",
     .meaning = "The options. Keys that begin with \"user.\" are for your own use."},
    {NULL, "backends", .n_items_max = LB_BACKENDS_MAX,
     .meaning = "The servers. Each gets clients from the ports that name it."},
    {NULL, "ports", .n_items_max = FRONTEND_PORTS_MAX,
     .meaning = "The listen ports, and where they lead."},
    {NULL, "target_address", .is_required = true, .form = &address,
     .meaning = "The server's IP address, of the same family as the listen address."},
    {NULL, "target_port", .form = &ports,
     .meaning = "The server's port, or one for each listen port. Default: the listen ports."},
};

/* NULL: the field has no row. */
static const struct field_rule *field_rule_find(const char *parent, const char *name)
{
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        if (strcmp(rules[i].name, name) == 0 &&
            (rules[i].parent == NULL || strcmp(rules[i].parent, parent) == 0)) {
            return &rules[i];
        }
    }
    return NULL;
}

/* -- The schema ------------------------------------------------------------ */

#define USER_KEYS     "^user\\."
#define VOLATILE_KEYS "^volatile\\."
#define PORT_PREFIX   "^(tcp|udp)\\.[1-9][0-9]{0,4}\\."
#define BOOLEANS      "true yes on 1 false no off 0"

static const unsigned owners_of_kinds[N_FILE_KINDS] = {
    [FILE_KIND_SERVER] = OF_SERVER,    [FILE_KIND_PROJECT] = OF_PROJECT,
    [FILE_KIND_NETWORK] = OF_NETWORKS, [FILE_KIND_LOAD_BALANCER] = OF_LOAD_BALANCER,
    [FILE_KIND_FORWARD] = OF_FORWARD,  [FILE_KIND_ADDRESS] = OF_FLOATING,
};

static const struct {
    const char *name;
    enum key_owner owner;
} network_types[] = {
    {"lan", OF_LAN}, {"ovn", OF_OVN}, {"physical", OF_PHYSICAL}, {"bridge", OF_BRIDGE}};

#define N_NETWORK_TYPES (sizeof network_types / sizeof network_types[0])

/* Like json_pack(), and takes the references of "o". */
#define PACK(...) ((json_t *)xalloc_check(json_pack(__VA_ARGS__)))

static json_t *make_scalar(void)
{
    return PACK("{s[ssss]}", "type", "string", "number", "boolean", "null");
}

static json_t *make_reference(const char *name)
{
    return PACK("{ss+}", "$ref", "#/definitions/", name);
}

/* Returns the schema that applies THEN to the records whose FIELD is VALUE. Takes THEN. */
static json_t *make_case(const char *field, const char *value, json_t *then)
{
    return PACK("{s{s{s{ss}} s[s]} so}", "if", "properties", field, "const", value, "required",
                field, "then", then);
}

/* -- Values ---------------------------------------------------------------- */

static json_t *make_words(const char *words, bool may_be_empty, bool may_be_null)
{
    json_t *list = PACK("[]");

    while (*words != '\0') {
        const size_t size = strcspn(words, " ");

        xjson_append(list, json_stringn(words, size));
        words += size + (words[size] == ' ');
    }
    if (may_be_empty) {
        xjson_append(list, json_string(""));
    }
    if (may_be_null) {
        xjson_append(list, json_null());
    }
    return PACK("{so}", "enum", list);
}

/* The daemon ignores the case of booleans, and the patterns of JSON Schema have no flag for that.
 * WORD is one further value, or NULL. */
static json_t *make_boolean(const char *word)
{
    struct buffer pattern = {0};
    struct buffer message = {0};
    json_t *schema;

    for (const char *p = BOOLEANS; *p != '\0'; p++) {
        if (isalpha((unsigned char)*p)) {
            buffer_printf(&pattern, "[%c%c]", *p, toupper((unsigned char)*p));
        } else {
            buffer_append_char(&pattern, *p == ' ' ? '|' : *p);
        }
    }
    if (word != NULL) {
        buffer_printf(&pattern, "|%s", word);
        buffer_printf(&message, "Expected true, false or %s.", word);
    }
    schema = PACK("{s[ssss] ss++ ss si si}", "type", "boolean", "string", "integer", "null",
                  "pattern", "^(", xalloc_string(&pattern), ")?$", "patternErrorMessage",
                  word != NULL ? xalloc_string(&message) : "Expected true or false.", "minimum", 0,
                  "maximum", 1);
    buffer_close(&message);
    buffer_close(&pattern);
    return schema;
}

static json_t *make_number(void)
{
    return PACK("{s[sss] ss ss}", "type", "integer", "string", "null", "pattern",
                "^([-+]?[0-9]+)?$", "patternErrorMessage", "Expected a whole number.");
}

static json_t *make_time(void)
{
    return PACK("{s[sss] ss ss}", "type", "integer", "string", "null", "pattern",
                "^([-+]?[0-9]+|" DURATION_PATTERN ")?$", "patternErrorMessage",
                "Expected a whole number, alone or with a unit, such as 2s.");
}

static json_t *make_value(const struct config_rule *rule)
{
    struct buffer text = {0};
    json_t *schema;
    int64_t low;
    int64_t high;

    if (rule->type == KEY_BOOL) {
        schema = make_boolean(rule->words);
    } else if (rule->type == KEY_ANY && rule->words != NULL) {
        schema = make_words(rule->words, true, true);
    } else if (key_get_bounds(rule, &low, &high)) {
        schema = rule->unit != NULL ? make_time() : make_number();
        xjson_set(schema, "minimum", json_integer(low));
        xjson_set(schema, "maximum", json_integer(high));
    } else {
        schema = make_scalar();
    }
    key_write_text(&text, rule);
    xjson_set(schema, "description", json_string(xalloc_string(&text)));
    buffer_close(&text);
    return schema;
}

/* -- Configs --------------------------------------------------------------- */

/* Adds the keys that are PREFIX, a regular expression, and the key of RULE. */
static void add_pattern(json_t *patterns, const char *prefix, const struct config_rule *rule)
{
    struct buffer pattern = {0};
    const char *p = rule->key;

    buffer_append_string(&pattern, prefix);
    while (*p != '\0') {
        if (strncmp(p, KEY_NAME_PART, strlen(KEY_NAME_PART)) == 0) {
            buffer_append_string(&pattern, "\\.[^.]*\\.");
            p += strlen(KEY_NAME_PART);
        } else {
            buffer_printf(&pattern, "%s%c", *p == '.' ? "\\" : "", *p);
            p++;
        }
    }
    buffer_append_char(&pattern, '$');
    xjson_set(patterns, xalloc_string(&pattern), make_value(rule));
    buffer_close(&pattern);
}

/* OWNERS is 0 for a record that has only the user's keys. With several OWNERS, a key that has several
 * rows takes any value. */
static json_t *make_config(unsigned owners)
{
    struct key_cursor at = {.owners = owners};
    json_t *keys = PACK("{}");
    json_t *patterns = PACK("{so}", USER_KEYS, make_scalar());

    if ((owners & OF_NETWORKS & ~(unsigned)OF_LAN) != 0) {
        xjson_set(patterns, VOLATILE_KEYS, make_scalar());
    }
    while (keys_next(&at)) {
        const char *key = at.rule->key;

        if (key_has_name_part(at.rule)) {
            add_pattern(patterns, "^", at.rule);
        } else {
            xjson_set(keys, key,
                      json_object_get(keys, key) == NULL ? make_value(at.rule) : make_scalar());
        }
        if ((owners == OF_LOAD_BALANCER || owners == OF_FORWARD) && key_has_port_form(at.rule)) {
            add_pattern(patterns, PORT_PREFIX, at.rule);
        }
    }
    return PACK("{s[ss] so so sb}", "type", "object", "null", "properties", keys,
                "patternProperties", patterns, "additionalProperties", false);
}

/* -- Records --------------------------------------------------------------- */

static json_t *make_fields(const char *parent, const struct field *fields, unsigned owners);

static json_t *make_field(const struct field *field, unsigned owners)
{
    switch (field->type) {
    case FIELD_IGNORED:
        return PACK("{sb}", "doNotSuggest", true);
    case FIELD_TEXT:
        return make_scalar();
    case FIELD_FLAG:
        return PACK("{s[sss] ss ss}", "type", "boolean", "string", "null", "pattern",
                    "^(true|True|TRUE|false|False|FALSE)$", "patternErrorMessage",
                    "Expected true or false.");
    case FIELD_INTEGER:
        return make_number();
    case FIELD_TEXT_MAP:
        assert(strcmp(field->name, "config") == 0);
        /* add_network_types() has the keys of a network. */
        return owners == OF_NETWORKS ? PACK("{}") : make_config(owners);
    case FIELD_TEXT_LIST:
        return PACK("{s[ss] so}", "type", "array", "null", "items", make_scalar());
    case FIELD_RECORD_LIST:
        break;
    }
    return PACK("{s[ss] so}", "type", "array", "null", "items",
                make_fields(field->name, field->fields, owners));
}

static json_t *make_form(const struct field *field, const struct field_rule *rule)
{
    const bool may_be_empty = !rule->is_required && field->type == FIELD_TEXT;
    json_t *types = PACK("[s]", "string");
    json_t *schema = PACK("{so ss++ ss}", "type", types, "pattern", "^(", rule->form->pattern,
                          may_be_empty ? ")?$" : ")$", "patternErrorMessage", rule->form->expected);

    if (rule->form->high > 0) {
        xjson_append(types, json_string("integer"));
        xjson_set(schema, "minimum", json_integer(1));
        xjson_set(schema, "maximum", json_integer(rule->form->high));
    }
    if (!rule->is_required) {
        xjson_append(types, json_string("null"));
    }
    return schema;
}

static json_t *make_ruled_field(const struct field *field, const struct field_rule *rule,
                                unsigned owners)
{
    json_t *schema = rule->words != NULL  ? make_words(rule->words, false, !rule->is_required)
                     : rule->form != NULL ? make_form(field, rule)
                                          : make_field(field, owners);

    if (rule->n_items_max > 0) {
        xjson_set(schema, "maxItems", json_integer(rule->n_items_max));
    }
    xjson_set(schema, "description", json_string(rule->meaning));
    return schema;
}

static json_t *make_fields(const char *parent, const struct field *fields, unsigned owners)
{
    json_t *properties = PACK("{}");
    json_t *required = PACK("[]");

    for (; fields->name != NULL; fields++) {
        const struct field_rule *rule = field_rule_find(parent, fields->name);

        xjson_set(properties, fields->name,
                  rule != NULL ? make_ruled_field(fields, rule, owners)
                               : make_field(fields, owners));
        if (rule != NULL && rule->is_required) {
            xjson_append(required, json_string(fields->name));
        }
    }
    return PACK("{ss so so sb}", "type", "object", "properties", properties, "required", required,
                "additionalProperties", false);
}

static json_t *make_with_config(unsigned owners)
{
    return PACK("{s{so}}", "properties", "config", make_config(owners));
}

/* A network that exists needn't name its type. It may then have the keys of each type. */
static void add_network_types(json_t *network)
{
    json_t *names = PACK("[]");
    json_t *chain = make_with_config(OF_NETWORKS);

    for (size_t i = 0; i < N_NETWORK_TYPES; i++) {
        json_t *next =
            make_case("type", network_types[i].name, make_with_config(network_types[i].owner));

        xjson_set(next, "else", chain);
        chain = next;
        xjson_append(names, json_string(network_types[i].name));
    }
    xjson_append(names, json_string(""));
    xjson_append(names, json_null());
    xjson_set(json_object_get(json_object_get(network, "properties"), "type"), "enum", names);
    xjson_set(network, "allOf", PACK("[o]", chain));
}

static json_t *make_kind(enum file_kind_id id)
{
    const struct file_kind *kind = &file_kinds[id];
    struct field fields[FILE_FIELDS_MAX];
    json_t *schema;

    file_kind_list_fields(kind, fields);
    schema = make_fields(kind->name, fields, owners_of_kinds[id]);
    if (id == FILE_KIND_NETWORK) {
        add_network_types(schema);
    }
    return schema;
}

static json_t *make_definitions(void)
{
    json_t *names = PACK("[]");
    json_t *cases = PACK("[]");
    json_t *definitions = PACK("{s{ss s[s] s{s{so}} so}}", "record", "type", "object", "required",
                               "kind", "properties", "kind", "enum", names, "allOf", cases);

    for (enum file_kind_id id = 0; id < N_FILE_KINDS; id++) {
        const char *name = file_kinds[id].name;

        xjson_append(names, json_string(name));
        xjson_append(cases, make_case("kind", name, make_reference(name)));
        xjson_set(definitions, name, make_kind(id));
    }
    return definitions;
}

void describe_schema(FILE *out)
{
    json_t *schema = PACK(
        "{ss ss ss s[sss] so s{ss} so so}", "$schema", "http://json-schema.org/draft-07/schema#",
        "title", "lbctl apply", "description", "A record of lbstate, or a list of records.", "type",
        "object", "array", "null", "items", make_reference("record"), "if", "type", "object",
        "then", make_reference("record"), "definitions", make_definitions());
    char *text = xalloc_check(json_dumps(schema, JSON_INDENT(1)));

    fprintf(out, "%s\n", text);
    free(text);
    json_decref(schema);
}
