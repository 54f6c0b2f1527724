/* The rules `tcp-request`, as far as they admit a list of source addresses and reject the rest. */
#include "convert/haproxy.h"

#include "base/xalloc.h"
#include "convert/argument.h"
#include "convert/verdict.h"
#include "convert/words.h"
#include "rules/allow.h"

#include <string.h>

struct subnets {
    struct buffer list; /* With commas. */
    size_t n_items;
};

/* Adds the subnets of the test "src SUBNET...". False: WORDS are another test, or too many. */
static bool add_test(struct subnets *subnets, const char *const *words, size_t n_words)
{
    if (n_words < 2 || strcmp(words[0], "src") != 0) {
        return false;
    }
    for (size_t i = 1; i < n_words; i++) {
        char text[IP_TEXT_SIZE];
        struct ip_subnet subnet;

        if (word_in(words[i], "-i, -n, -m, ip, --") && i + 1 < n_words) {
            continue;
        }
        if (ip_subnet_parse(words[i], &subnet)) {
            subnet.address = ip_subnet_first(&subnet);
            ip_subnet_format(&subnet, text);
        } else if (ip_parse(words[i], &subnet.address)) {
            ip_format(&subnet.address, text);
        } else {
            return false;
        }
        buffer_printf(&subnets->list, "%s%s", subnets->n_items++ > 0 ? "," : "", text);
    }
    return subnets->n_items <= ALLOW_SUBNETS_MAX;
}

static bool add_named(struct subnets *subnets, const struct directive *section, const char *name)
{
    bool is_found = false;

    FOR_DIRECTIVES(acl, section, "acl") {
        if (acl->n_args > 0 && strcmp(acl->args[0], name) == 0) {
            if (!add_test(subnets, acl->args + 1, acl->n_args - 1)) {
                return false;
            }
            verdict_carry(acl);
            is_found = true;
        }
    }
    return is_found;
}

/* Adds the term at the argument *AT of RULE, and advances *AT. False: it is no list of subnets, or
 * its sign isn't IS_NEGATED. */
static bool add_term(struct subnets *subnets, const struct directive *rule, size_t *at,
                     bool is_negated)
{
    const char *word = directive_arg(rule, (*at)++);
    size_t first;

    if ((word[0] == '!') != is_negated) {
        return false;
    }
    word = strcmp(word, "!") == 0 ? directive_arg(rule, (*at)++) : word + is_negated;
    if (strcmp(word, "{") != 0) {
        return add_named(subnets, rule->parent, word);
    }
    for (first = *at; *at < rule->n_args;) {
        if (strcmp(rule->args[(*at)++], "}") == 0) {
            return add_test(subnets, rule->args + first, *at - 1 - first);
        }
    }
    return false;
}

/* Adds the clients that RULE accepts, or doesn't reject. Those are a union in "accept if A or B"
 * and in "reject if !A !B", and in their forms with "unless". False: it has another form. */
static bool add_admitted(struct subnets *subnets, const struct directive *rule, bool accepts)
{
    const bool is_negated = word_in(directive_arg(rule, 1), "if") != accepts;
    size_t at = 2;

    if (!word_in(directive_arg(rule, 1), "if, unless")) {
        return false;
    }
    while (add_term(subnets, rule, &at, is_negated)) {
        if (at >= rule->n_args) {
            return true;
        }
        if (!is_negated && !word_in(rule->args[at++], "or, OR, ||")) {
            break;
        }
    }
    return false;
}

/* Translates a RULE that rejects, after rules that have ACCEPTED clients. False: it can't. */
static bool set_rejection(struct conversion *c, struct pool *pool, struct directive *rule,
                          const struct subnets *accepted)
{
    const char *earlier = string_map_get(&pool->config, "traffic.allow");
    struct subnets admitted = {.n_items = accepted->n_items};
    bool is_list;

    if (accepted->n_items > 0) {
        buffer_append(&admitted.list, accepted->list.data, accepted->list.size);
    }
    is_list = rule->n_args == 1 ? accepted->n_items > 0 : add_admitted(&admitted, rule, false);
    if (is_list && earlier == NULL) {
        argument_set(c, rule, &pool->config, "traffic.allow", conversion_take(c, &admitted.list));
        return true;
    }
    is_list = is_list && strcmp(earlier, xalloc_string(&admitted.list)) == 0;
    buffer_close(&admitted.list);
    return is_list;
}

/* The rules of one keyword, in their order. */
struct rule_set {
    const char *keyword;
    struct subnets accepted;
    bool is_understood; /* ACCEPTED has all clients that the rules so far accept. */
};

static void read_rules(struct conversion *c, struct pool *pool, const struct directive *section,
                       struct rule_set *set)
{
    if (section->base != NULL) {
        read_rules(c, pool, section->base, set);
    }
    FOR_DIRECTIVES(rule, section, set->keyword) {
        const char *action = directive_arg(rule, 0);

        if (word_in(action, "accept")) {
            set->is_understood = set->is_understood && add_admitted(&set->accepted, rule, true);
            xalloc_check_buffer(&set->accepted.list);
            verdict_carry(set->is_understood ? rule : NULL);
        } else if (word_in(action, "reject, silent-drop") && set->is_understood &&
                   set_rejection(c, pool, rule, &set->accepted)) {
            verdict_carry(rule);
        } else if (!word_in(action,
                            "track-sc*, sc-*, set-var*, unset-var*, capture, set-log-level")) {
            verdict_unsafe(c, rule, LOSS_ACL,
                           "The rule is left out, so it stops no client. Only one list of admitted "
                           "addresses is converted. Set traffic.allow, or use the firewall.");
        }
    }
}

void haproxy_set_allowed(struct conversion *c, struct pool *pool, struct directive *section)
{
    static const char *const keywords[] = {"tcp-request connection", "tcp-request session",
                                           "tcp-request content"};

    for (size_t i = 0; i < sizeof keywords / sizeof keywords[0]; i++) {
        struct rule_set set = {.keyword = keywords[i], .is_understood = true};

        read_rules(c, pool, section, &set);
        buffer_close(&set.accepted.list);
    }
}
