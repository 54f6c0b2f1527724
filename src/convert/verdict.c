#include "convert/verdict.h"

#include "convert/ascii.h"
#include "convert/name_list.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define PROXY_FEATURES "maxconn, maxconnrate, maxsessrate, rate-limit, send-proxy*"

/* The blocks of keepalived whose lines begin with keywords, rather than with addresses or names. */
#define BLOCKS_OF_KEYWORDS                                                                         \
    "global_defs, vrrp_instance, vrrp_script, vrrp_sync_group, virtual_server, real_server, "      \
    "TCP_CHECK, HTTP_GET, SSL_GET"

/* The table of settings lacks these keywords of keepalived, and of its forks for FULLNAT. */
#define OTHER_KEEPALIVED_KEYWORDS                                                                  \
    "active_key, anti_replay, ca, certificate, checker, config_save_dir, data_use_instance, "      \
    "down_timer_adverts, file, fwmark, init_file, interfaces, iproute_*, json_*, key, misc_*, "    \
    "mode, owner_ignore_adverts, password, random_seed, set_supplementary_groups, sni_name, "      \
    "state_dump_file, stats_dump_file, thread_timer_expired, time_window, timer_expired_backup, "  \
    "tmp_config_directory, track_group, use_symlink_paths, vrrp, laddr_group_name, syn_proxy, "    \
    "vip_bind_dev, establish_timeout, blklst_*, whtlst_*"

/* The keywords that keepalived reads outside any block. */
#define TOP_KEYWORDS                                                                               \
    "global_defs, vrrp_instance, vrrp_sync_group, vrrp_script, vrrp_track_*, virtual_server, "     \
    "virtual_server_group, static_*, track_file, track_group, garp_group, bfd_instance, SSL, "     \
    "linkbeat_*, interface_up_down_delays, net_namespace*, namespace_with_ipsets, use_pid_dir, "   \
    "instance, child_wait_time"

struct directive *verdict_carry(struct directive *d)
{
    for (struct directive *used = d; used != NULL; used = used->base) {
        used->verdict = MAX(used->verdict, CONVERT_CARRIED);
        used->is_used = true;
    }
    return d;
}

struct directive *verdict_take(const struct conversion *c, const struct directive *block,
                               const char *keywords)
{
    struct directive *d = directive_find(c, block, keywords);

    assert(d == NULL || d->setting != NULL); /* So the manual lists all that is translated. */
    return verdict_carry(d);
}

void verdict_give(struct conversion *c, struct directive *d, enum convert_verdict verdict,
                  const char *format, ...)
{
    struct convert_note **end = &d->notes;
    char text[2 * ERROR_MESSAGE_SIZE];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    d->verdict = MAX(d->verdict, verdict);
    c->has_failed |= verdict == CONVERT_ERROR;
    c->loses_proxy_features |= verdict == CONVERT_LOST && directive_is(d, PROXY_FEATURES);
    for (; *end != NULL; end = &(*end)->next) {
        /* Further errors mostly follow from the first one. */
        if ((*end)->verdict == verdict &&
            (verdict == CONVERT_ERROR || strcmp((*end)->text, text) == 0)) {
            return;
        }
    }
    *end = conversion_alloc(c, sizeof **end);
    **end = (struct convert_note){
        .verdict = verdict,
        .file = d->place.file,
        .line = d->place.line,
        .keyword = d->keyword,
        .text = conversion_copy(c, text, strlen(text)),
    };
}

void verdict_note_once(struct conversion *c, struct directive *d, const char *text)
{
    d->verdict = MAX(d->verdict, CONVERT_CARRIED);
    if (conversion_get(c, &c->n_directives, text) == NULL) {
        conversion_put(c, &c->n_directives, text, d);
        verdict_give(c, d, CONVERT_CARRIED, "%s", text);
    }
}

void verdict_unsafe(struct conversion *c, struct directive *d, enum loss loss, const char *format,
                    ...)
{
    const struct convert_list *accepted = &c->options->accepted;
    char text[ERROR_MESSAGE_SIZE];
    va_list args;

    assert(loss != LOSS_NONE);
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    for (size_t i = 0; i < accepted->n_items; i++) {
        if (name_in_list(convert_losses[loss], accepted->items[i])) {
            verdict_give(c, d, CONVERT_LOST, "%s", text);
            return;
        }
    }
    verdict_give(c, d, CONVERT_UNSAFE, "%s To go on, give --accept %s%s.", text,
                 convert_losses[loss],
                 d->dialect == DIALECT_KEEPALIVED ? "" : ", or --keep-haproxy");
}

void verdict_on_option(struct conversion *c, struct directive *d, const char *option,
                       const char *text)
{
    struct convert_note *note;

    verdict_give(c, d, CONVERT_NEEDLESS, "%s", text);
    for (note = d->notes; strcmp(note->text, text) != 0; note = note->next) {
    }
    note->keyword = option;
}

void verdict_ask_for_variable(struct conversion *c, struct directive *d, const char *dollar)
{
    const char *name = dollar + strspn(dollar, "${");

    verdict_give(c, d, CONVERT_ERROR, "A variable has no value. Give --define %.*s=VALUE.",
                 (int)ascii_identifier_size(name), name);
}

void verdict_assume_vip(struct conversion *c, struct directive *d, const char *host)
{
    verdict_give(c, d, CONVERT_LOST,
                 "The address becomes a VIP. If it is a machine's own address, name a free one "
                 "with --host %s=VIP.",
                 host);
}

/* Generated files have these blocks also when there is nothing to list. */
static bool is_empty_list(const struct directive *d)
{
    return d->n_args == 0 && d->children == NULL &&
           directive_is(d, "virtual_routes, virtual_rules, static_*, track_file, track_bfd, "
                           "unicast_peer, notification_email");
}

static bool has_top_keyword(const struct directive *d)
{
    bool is_known = directive_is(d, TOP_KEYWORDS);

    FOR_DIRECTIVES(child, d, "*") {
        is_known |= has_top_keyword(child);
    }
    return is_known;
}

/* keepalived skips a line with an unknown keyword. It doesn't skip that line's block, whose } then
 * ends the block around it. At the top level, it skips the lines of that block, too, unless they
 * have a keyword of that level. */
static bool is_unknown_to_keepalived(const struct conversion *c, const struct directive *d)
{
    return d->dialect == DIALECT_KEEPALIVED && !directive_is(d, OTHER_KEEPALIVED_KEYWORDS) &&
           !has_top_keyword(d) && d->keyword[ascii_identifier_size(d->keyword)] == '\0' &&
           (d->parent == c->keepalived ||
            (d->children == NULL && directive_is(d->parent, BLOCKS_OF_KEYWORDS)));
}

void verdict_from_table(struct conversion *c, struct directive *d)
{
    const struct convert_setting *row = d->setting;

    if (row == NULL && d->keyword[0] == '$') { /* It may stand for a check, or for `backup`. */
        verdict_ask_for_variable(c, d, d->keyword);
    } else if (row == NULL && is_unknown_to_keepalived(c, d)) {
        verdict_give(c, d, CONVERT_CARRIED,
                     "keepalived 2.3 doesn't know the keyword either, and ignores it%s.",
                     d->children != NULL ? " with its block" : "");
    } else if (row == NULL) {
        verdict_give(c, d, CONVERT_LOST,
                     "The keyword is unknown, and is left out. Check its spelling, and whether you "
                     "need it.");
    } else if (is_empty_list(d)) {
        verdict_give(c, d, CONVERT_NEEDLESS, "It is empty.");
    } else if (d->is_negated) {
        verdict_give(c, d, CONVERT_NEEDLESS, "The setting is switched off.");
    } else if (row->verdict == CONVERT_CARRIED || row->verdict == CONVERT_STAYS) {
        verdict_give(c, d, CONVERT_NEEDLESS, "It is overridden, or has no effect on the records.");
    } else if (row->verdict == CONVERT_UNSAFE) {
        verdict_unsafe(c, d, row->loss, "%s", row->text);
    } else {
        verdict_give(c, d, row->verdict, "%s", row->text);
    }
}

/* Returns the last line that the notes of D cover. */
static unsigned find_last_line(const struct directive *d)
{
    while (!d->is_used && d->last_child != NULL && d->last_child->place.file == d->place.file) {
        d = d->last_child;
    }
    return d->place.line;
}

/* A file that several nodes have is read for each of them. */
static bool is_read_again(struct conversion *c, const struct directive *d,
                          struct convert_note *note)
{
    const char *key;

    if (d->node == 0) {
        return false;
    }
    key = conversion_printf(c, "%s:%u %d %s %s", note->file, note->line, note->verdict,
                            note->keyword, note->text);
    if (conversion_get(c, &c->has_failed, key) != NULL) {
        return true;
    }
    conversion_put(c, &c->has_failed, key, note);
    return false;
}

/* Chains NOTE to the last one that says the same of such a statement. False: there is none. */
static bool add_as_repeat(struct conversion *c, const struct directive *d,
                          struct convert_note *note)
{
    /* The keyword of a VIP's line is its address. */
    const char *kind = directive_is(d->parent, "virtual_ipaddress*") ? "" : note->keyword;
    const char *key = conversion_printf(c, "%d %s %s", note->verdict, kind, note->text);
    struct convert_note **last = conversion_get(c, &c->n_nodes, key);
    const bool is_repeat = last != NULL;

    if (is_repeat) {
        (*last)->repeat = note;
    } else {
        last = conversion_alloc(c, sizeof(struct convert_note *));
        conversion_put(c, &c->n_nodes, key, last);
    }
    *last = note;
    return is_repeat;
}

/* Moves the notes below BLOCK to the END of a list, and returns its new end. */
static struct convert_note **finish_block(struct conversion *c, const struct directive *block,
                                          size_t *counts, struct convert_note **end)
{
    for (struct directive *d = block->children; d != NULL; d = d->next) {
        if (d->verdict == CONVERT_UNJUDGED && block->is_used) {
            verdict_from_table(c, d);
        } else if (d->verdict == CONVERT_UNJUDGED) {
            d->verdict = block->verdict;
        }
        counts[d->verdict]++;
        for (struct convert_note *note = d->notes; note != NULL; note = note->next) {
            const bool is_on_option = note->keyword != d->keyword;

            if ((note->verdict == CONVERT_NEEDLESS && d->verdict != CONVERT_NEEDLESS &&
                 !is_on_option) ||
                is_read_again(c, d, note)) {
                continue;
            }
            note->last_line = note->verdict <= CONVERT_LOST ? find_last_line(d) : note->line;
            /* Only a comment lists the needless statements, and there each has its line. */
            if (note->verdict == CONVERT_NEEDLESS || !add_as_repeat(c, d, note)) {
                *end = note;
                end = &note->next;
            }
        }
        *end = NULL;
        end = finish_block(c, d, counts, end);
    }
    return end;
}

void verdict_finish(struct conversion *c, struct convert_result *result)
{
    struct convert_note **end =
        finish_block(c, c->keepalived, result->n_statements, &result->notes);
    size_t n_judged = 0;

    finish_block(c, c->haproxy, result->n_statements, end);
    for (int verdict = CONVERT_NEEDLESS; verdict < CONVERT_VERDICT_MAX; verdict++) {
        n_judged += result->n_statements[verdict];
    }
    assert(n_judged == c->n_directives);
    (void)n_judged;
}
