/* The reference page of the keys, in Markdown. */
#include "describe/describe.h"

#include "base/xalloc.h"
#include "rules/keys/additions.h"
#include "rules/keys/keys.h"

#include <string.h>

static const char introduction[] =
    "# Config keys\n"
    "\n"
    "<!-- `make update-keys` writes this page. Don't edit it. -->\n"
    "\n"
    "Keys are the options of a record. Set them with lbctl's `create` and `set` commands, or under "
    "`config:` in a file for `lbctl apply`. `unset` restores a key's default.\n"
    "\n"
    "    lbctl network set lan traffic.failover_ms=300\n"
    "    lbctl lb set lan 192.0.2.80 healthcheck=true healthcheck.interval=1\n"
    "    lbctl lb unset lan 192.0.2.80 healthcheck.interval\n"
    "    lbctl config set cluster.max_voters=5\n"
    "\n"
    "An unknown key is refused. Keys that begin with `user.` are for your own use, and take any "
    "value. Groups of nodes (`lbctl cluster group`) take only `user.` keys. For `true` and "
    "`false`, lbstate also accepts `yes` and `no`, `on` and `off`, and `1` and `0`.\n"
    "\n"
    "The mark *new* means that release 0.6.0 lacks the key, or some of its values. You can use "
    "such keys and values only when [all nodes are upgraded](releases.md#the-schema).\n"
    "\n"
    "The settings of the daemons themselves are in lbstated(8) and lbtrafficd(8).\n";

/* Markdown would take these characters for markup. */
static void print_escaped(FILE *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '\\' || *text == '*' || *text == '|') {
            fputc('\\', out);
        }
        fputc(*text, out);
    }
}

/* Prints TEXT as a cell, and empties it. */
static void print_cell(FILE *out, struct buffer *text)
{
    fputc(' ', out);
    print_escaped(out, xalloc_string(text));
    fputs(text->size > 0 ? " |" : "|", out);
    buffer_reset(text);
}

static const char *mark_addition(const char *key)
{
    for (const struct addition *row = additions; row->name != NULL; row++) {
        if (row->is_used == NULL && strcmp(row->name, key) == 0) {
            return row->is_new_value == NULL ? " *(new)*" : " *(new values)*";
        }
    }
    return "";
}

static void print_rule(FILE *out, const struct config_rule *rule)
{
    struct buffer text = {0};

    fprintf(out, "| `%s`%s |", rule->key, mark_addition(rule->key));
    for (unsigned owner = 1; owner <= rule->owners; owner <<= 1) {
        if ((rule->owners & owner) != 0) {
            buffer_printf(&text, "%s%s", text.size > 0 ? ", " : "",
                          key_owner_name((enum key_owner)owner));
        }
    }
    print_cell(out, &text);
    buffer_append_string(&text, rule->meaning);
    print_cell(out, &text);
    key_write_values(&text, rule, "`");
    print_cell(out, &text);
    key_write_default(&text, rule, "`");
    print_cell(out, &text);
    fputc('\n', out);
    buffer_close(&text);
}

static void print_table(FILE *out, const struct key_group *group)
{
    fputs("| key | of | meaning | values | default |\n|---|---|---|---|---|\n", out);
    for (const struct config_rule *rule = group->rules; rule->key != NULL; rule++) {
        print_rule(out, rule);
    }
}

/* Prints a list with one item for each kind of record that has keys in GROUP. */
static void print_names(FILE *out, const struct key_group *group)
{
    struct buffer names = {0};

    for (unsigned owner = 1; owner != 0; owner <<= 1) {
        for (const struct config_rule *rule = group->rules; rule->key != NULL; rule++) {
            if ((rule->owners & owner) != 0) {
                buffer_printf(&names, "%s`%s`%s", names.size > 0 ? ", " : "", rule->key,
                              mark_addition(rule->key));
            }
        }
        if (names.size > 0) {
            fprintf(out, "- **%s:** %s\n", key_owner_name((enum key_owner)owner),
                    xalloc_string(&names));
        }
        buffer_reset(&names);
    }
    buffer_close(&names);
}

void describe_page(FILE *out)
{
    fputs(introduction, out);
    for (const struct key_group *group = key_groups; group->title != NULL; group++) {
        fprintf(out, "\n## %s\n\n", group->title);
        if (group->notes != NULL) {
            print_escaped(out, group->notes);
            fputs("\n\n", out);
        }
        if (group->is_for_incus) {
            print_names(out, group);
        } else {
            print_table(out, group);
        }
    }
}
