/* What keepalived tells others: its notify programs, and its mails. */
#include "convert/keepalived.h"

#include "convert/argument.h"
#include "convert/local_files.h"
#include "convert/verdict.h"

#include <string.h>

/* No text of the user is in the unit. The prefix stands between its two parts. */
/* clang-format off */
static const char unit_head[] =
    "[Unit]\n"
    "Description=Notify programs of %i\n"
    "After=network.target keepalived.service lbtrafficd.service\n"
    "StartLimitIntervalSec=0\n"
    "\n[Service]\n"
    "# As under keepalived, a program that goes on delays no later call for long, and a daemon that\n"
    "# it has started stays.\n"
    "ExecStart=";

static const char unit_tail[] =
    CONVERT_PROGRAM_FOLDER "follow-holder 3 --call setpriv --regid=0 --clear-groups \\\n"
    "    timeout --foreground 10 /bin/sh " CONVERT_NOTIFY_FOLDER "%i\n"
    "KillMode=process\n"
    "Restart=always\n"
    "RestartSec=1\n"
    "# lbtrafficd's group may write to the FIFO in the directory.\n"
    "Group=lbstate-traffic\n"
    "RuntimeDirectory=lbtrafficd-holder/notify@%i\n"
    "\n[Install]\n"
    "WantedBy=multi-user.target\n";

static const char script_head[] =
    "#!/bin/sh\n"
    "# Calls the notify programs. The argument is MASTER, BACKUP, FAULT or STOP.\n"
    "state=$1\n"
    "\n"
    "# At the take-over, keepalived's call with STOP must come first.\n"
    "while [ \"$state\" = MASTER ] && [ \"$(systemctl is-active keepalived)\" = deactivating ]; do\n"
    "    [ $((n = ${n:-0} + 1)) -le 50 ] || break\n"
    "    sleep 0.1\n"
    "done\n";

static const char stop_by_script[] =
    "# A script has created this file instead of stopping keepalived.\n"
    "[ \"$state\" != FAULT ] || [ ! -e " KEEPALIVED_STOP_MARKER " ] || state=STOP\n";
/* clang-format on */

/* The programs that one node calls for a group of tied VIPs. */
struct notify_script {
    const struct vip_entry *vip; /* The first of the group. */
    struct directive *origin;
    struct buffer calls;
    struct notify_script *next;
};

bool keepalived_notifies(const struct conversion *c, const struct vrrp_instance *instance)
{
    return directive_find(c, instance->block, KEEPALIVED_NOTIFY_KEYWORDS) != NULL ||
           directive_find(c, instance->group, KEEPALIVED_NOTIFY_KEYWORDS) != NULL;
}

/* OWNER is an instance, or a group with the PRIORITY 0. STATE is NULL for `notify`. */
static void add_call(struct conversion *c, struct buffer *calls, const struct directive *owner,
                     const char *keyword, const char *state, unsigned priority)
{
    /* Of two such statements, keepalived takes the first. */
    struct directive *d = directive_next(owner->children, keyword);
    struct local_command command;

    if (d == NULL) {
        return;
    }
    for (struct directive *later = directive_next(d->next, keyword); later != NULL;
         later = directive_next(later->next, keyword)) {
        verdict_give(c, later, CONVERT_NEEDLESS, "keepalived ignores a second one.");
    }
    if (!local_command_read(c, d, d, 1, LOSS_NOTIFY, &command)) {
        return;
    }
    keepalived_adapt_stops(c, d, &command);
    if (state != NULL) {
        buffer_printf(calls, "[ \"$state\" != %s ] || ", state);
    }
    buffer_append_string(calls, "exec");
    local_command_append_shell(calls, &command);
    if (state == NULL) {
        buffer_append_string(calls, directive_is(owner, "vrrp_instance") ? " INSTANCE" : " GROUP");
        convert_append_shell_word(calls, directive_arg(owner, 0));
        buffer_printf(calls, " \"$state\" %u", priority);
    }
    buffer_append_string(calls, " &\n");
}

static const struct directive *find_globals(const struct conversion *c,
                                            const struct directive *owner)
{
    return directive_named(c, owner, "global_defs", "");
}

/* Returns the statement that makes keepalived send mails about OWNER, which may be NULL; or NULL. */
static struct directive *find_alert(const struct conversion *c, const struct directive *owner)
{
    const struct directive *globals = owner != NULL ? find_globals(c, owner) : NULL;
    const struct directive *recipients = directive_find(c, globals, "notification_email");
    struct directive *alert = directive_find(c, owner, "smtp_alert");

    alert = alert != NULL ? alert : directive_find(c, globals, "smtp_alert_vrrp");
    alert = alert != NULL ? alert : directive_find(c, globals, "smtp_alert");
    return argument_is_on(alert) && recipients != NULL && recipients->children != NULL &&
                   directive_arg(directive_find(c, globals, "smtp_server"), 0)[0] != '\0'
               ? alert
               : NULL;
}

/* Appends the argument of SETTING, or else FALLBACK, which the shell expands. */
static void append_setting(struct buffer *out, struct directive *setting, const char *fallback)
{
    if (setting != NULL) {
        convert_append_shell_word(out, directive_arg(verdict_carry(setting), 0));
    } else {
        buffer_printf(out, " \"%s\"", fallback);
    }
}

static void add_recipient(struct buffer *header, struct buffer *options, const char *address)
{
    buffer_printf(header, "%s%s", header->size > 0 ? ", " : "", address);
    buffer_append_string(options, " --mail-rcpt");
    convert_append_shell_word(options, address);
}

/* Sends keepalived's mail about the state of OWNER, with the same subject. */
static void add_mail(struct conversion *c, struct buffer *calls, const struct directive *owner)
{
    struct directive *alert = find_alert(c, owner);
    const struct directive *globals = find_globals(c, owner);
    struct directive *recipients = directive_find(c, globals, "notification_email");
    struct directive *server = directive_find(c, globals, "smtp_server");
    struct directive *sender = directive_find(c, globals, "notification_email_from");
    const char *host = directive_arg(server, 0);
    struct buffer options = {0};
    struct buffer header = {0};

    if (alert == NULL) {
        return;
    }
    verdict_carry(recipients);
    FOR_DIRECTIVES(entry, recipients, "*") {
        if (!directive_is(entry, KEEPALIVED_READER_LINES)) {
            add_recipient(&header, &options, verdict_carry(entry)->keyword);
            for (size_t i = 0; i < entry->n_args; i++) {
                add_recipient(&header, &options, entry->args[i]);
            }
        }
    }
    if (verdict_take(c, globals, "no_email_faults") != NULL) {
        buffer_append_string(calls, "[ \"$state\" = FAULT ] || ");
    }
    buffer_append_string(calls, "printf 'Date: %s\\nFrom: %s\\nTo: %s\\nSubject: [%s] VRRP %s %s - "
                                "%s\\n\\nlbstate reports this state.\\n' \\\n    \"$(date -R)\"");
    append_setting(calls, sender, "keepalived@$(uname -n)");
    convert_append_shell_word(calls, conversion_take(c, &header));
    append_setting(calls, directive_find(c, globals, "router_id"), "$(uname -n)");
    buffer_append_string(calls, directive_is(owner, "vrrp_instance") ? " Instance" : " Group");
    convert_append_shell_word(calls, directive_arg(owner, 0));
    buffer_append_string(
        calls, " \\\n    \"$([ \"$state\" = STOP ] && echo Stopping || echo \"Entering $state "
               "state\")\" |\n    curl -gsS --noproxy '*' -m 30 --crlf -T - --url");
    convert_append_shell_word(
        calls, conversion_printf(c, "smtp://%s%s%s:%s", strchr(host, ':') != NULL ? "[" : "", host,
                                 strchr(host, ':') != NULL ? "]" : "",
                                 verdict_carry(server)->n_args > 1 ? server->args[1] : "25"));
    buffer_append_string(calls, " --mail-from");
    append_setting(calls, sender, "keepalived@$(uname -n)");
    buffer_printf(calls, "%s &\n", conversion_take(c, &options));
    verdict_note_once(c, verdict_carry(alert),
                      "The notify script sends the mails with curl, so install that. They have "
                      "keepalived's subjects, but another text.");
}

/* Such programs usually promote and demote a database. */
static void name_missing_backup(struct conversion *c, const struct directive *owner)
{
    struct directive *master = directive_find(c, owner, "notify_master");

    if (master != NULL && master->is_used &&
        directive_find(c, owner, "notify_fault, notify_stop") != NULL &&
        directive_find(c, owner, "notify, notify_backup") == NULL) {
        verdict_give(c, master, CONVERT_LOST,
                     "lbstate also moves a VIP from a node without a fault, as at an evacuation. "
                     "That node enters BACKUP, which has no program here. If a program must undo "
                     "this one's work, name it in notify_backup.");
    }
}

static void add_calls(struct conversion *c, struct buffer *calls, const struct directive *owner,
                      unsigned priority)
{
    add_call(c, calls, owner, "notify_master", "MASTER", priority);
    add_call(c, calls, owner, "notify_backup", "BACKUP", priority);
    add_call(c, calls, owner, "notify_fault", "FAULT", priority);
    add_call(c, calls, owner, "notify_stop", "STOP", priority);
    add_call(c, calls, owner, "notify", NULL, priority);
    name_missing_backup(c, owner);
    add_mail(c, calls, owner);
}

/* Returns the script to which INSTANCE belongs. A new one is added to *LIST. */
static struct notify_script *find_script(struct conversion *c, const struct vrrp_instance *instance,
                                         struct notify_script **list)
{
    const struct vip_entry *own = vrrp_instance_vips(instance)->vip;
    const struct vip_entry *first = vip_entry_first_tied(vrrp_instance_vips(instance)->vip);
    struct notify_script *script;
    const char *key;
    size_t rank = 0; /* Files without a node that have the same VIP are those of several nodes. */

    for (size_t i = 0; i < own->n_instances && own->instances[i] != instance; i++) {
        rank += own->instances[i]->block->node == instance->block->node;
    }
    key = conversion_printf(c, "script %u %zu", instance->block->node, rank);
    script = conversion_get(c, first, key);
    if (script == NULL) {
        script = conversion_alloc(c, sizeof *script);
        *script = (struct notify_script){.vip = first, .origin = instance->block, .next = *list};
        *list = script;
        conversion_put(c, first, key, script);
    }
    return script;
}

/* OWNER may be NULL. */
static void name_late_fault(struct conversion *c, const struct directive *owner)
{
    struct directive *d = directive_find(c, owner, "notify, notify_fault");

    if (d != NULL && d->is_used) {
        verdict_note_once(c, d,
                          "If a check without a weight fails on the active node, that node enters "
                          "FAULT only when another one takes over.");
    }
}

static void add_instance(struct conversion *c, struct notify_script *script,
                         const struct vrrp_instance *instance)
{
    const char *group = directive_arg(instance->group, 0);

    add_calls(c, &script->calls, instance->block, instance->full_priority);
    if (instance->group != NULL && conversion_get(c, &script->calls, group) == NULL) {
        conversion_put(c, &script->calls, group, instance->group);
        add_calls(c, &script->calls, instance->group, 0);
    }
    if (instance->has_unweighted_check) {
        name_late_fault(c, instance->block);
        name_late_fault(c, instance->group);
    }
}

static void add_files(struct conversion *c, struct notify_script *script)
{
    const char *vip = script->vip->text;
    const char *calls = conversion_take(c, &script->calls);

    local_file_add(c, script->origin, script->origin->node,
                   conversion_printf(c, CONVERT_NOTIFY_FOLDER "%s", vip),
                   conversion_printf(c, "%s%s\n%swait\n", script_head,
                                     c->stopping_script != NULL ? stop_by_script : "", calls),
                   true);
    local_file_add(c, script->origin, 0, "/etc/systemd/system/lbstate-notify@.service",
                   conversion_printf(c, "%s%s%s", unit_head, c->options->prefix, unit_tail), false);
}

/* keepalived runs D, which may be NULL, while the node goes on serving. That holds also if no local
 * file runs it. */
static void name_call_in_migration(struct conversion *c, struct directive *d,
                                   enum convert_verdict verdict, const char *when)
{
    if (d != NULL) {
        verdict_give(c, d, verdict,
                     "keepalived runs it %s, although the node goes on serving. If it stops or "
                     "demotes a service, switch it off then, as doc/how-to/migrate.md shows.",
                     when);
    }
}

static void name_calls_in_migration(struct conversion *c)
{
    FOR_DIRECTIVES(owner, c->keepalived, "vrrp_instance, vrrp_sync_group") {
        name_call_in_migration(c, directive_next(owner->children, "notify_stop"), CONVERT_LOST,
                               "at the take-over");
        name_call_in_migration(c, directive_next(owner->children, "notify_backup"), CONVERT_CARRIED,
                               "at a give-back");
        name_call_in_migration(c, directive_next(owner->children, "notify"), CONVERT_CARRIED,
                               "with STOP at the take-over, and with BACKUP at a give-back");
    }
}

/* Judges the programs that no file runs. */
static void name_other_programs(struct conversion *c)
{
    FOR_DIRECTIVES(owner, c->keepalived, "vrrp_instance, vrrp_sync_group") {
        FOR_DIRECTIVES(d, owner, KEEPALIVED_NOTIFY_KEYWORDS) {
            if (d->verdict == CONVERT_UNJUDGED) {
                verdict_unsafe(c, d, LOSS_NOTIFY, "The program won't run. %s",
                               c->options->local_files == NULL
                                   ? "Give --local-files DIR for the files that run it."
                                   : "It needs a VIP, so add a virtual_ipaddress.");
            }
        }
    }
}

static void add_programs(struct conversion *c)
{
    struct notify_script *scripts = NULL;

    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        if (keepalived_notifies(c, i) || find_alert(c, i->block) != NULL ||
            find_alert(c, i->group) != NULL) {
            conversion_put(c, vip_entry_first_tied(vrrp_instance_vips(i)->vip), "notifies",
                           i->block);
        }
    }
    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        if (conversion_get(c, vip_entry_first_tied(vrrp_instance_vips(i)->vip), "notifies") !=
            NULL) {
            add_instance(c, find_script(c, i, &scripts), i);
        }
    }
    for (; scripts != NULL; scripts = scripts->next) {
        add_files(c, scripts);
    }
}

/* True: a statement at any depth of BLOCK has one of KEYWORDS, and isn't switched off. */
static bool has_below(const struct directive *block, const char *keywords)
{
    FOR_DIRECTIVES(d, block, "*") {
        if ((directive_is(d, keywords) && argument_is_on(d)) || has_below(d, keywords)) {
            return true;
        }
    }
    return false;
}

static void excuse_mails(struct conversion *c, const struct directive *block)
{
    FOR_DIRECTIVES(d, block, "*") {
        if (directive_is(d, "smtp_alert, notification_email")) {
            verdict_give(c, d, CONVERT_NEEDLESS,
                         "keepalived sends no mail without all of smtp_server, notification_email "
                         "and smtp_alert.");
        }
        excuse_mails(c, d);
    }
}

/* No file sends the mails about real servers. */
static void name_mails_of_servers(struct conversion *c)
{
    if (!has_below(c->keepalived, "real_server") || has_below(c->keepalived, "no_checker_emails")) {
        return;
    }
    FOR_DIRECTIVES(globals, c->keepalived, "global_defs") {
        FOR_DIRECTIVES(d, globals, "notification_email") {
            if (d->is_used) {
                verdict_give(c, d, CONVERT_LOST,
                             "No mail tells of a real server. Use `lbctl watch`, or the metrics.");
            }
        }
    }
}

void keepalived_add_notify(struct conversion *c)
{
    if (c->options->local_files != NULL) {
        add_programs(c);
        name_mails_of_servers(c);
    }
    name_other_programs(c);
    name_calls_in_migration(c);
    /* For a real server, the alert is on by default. */
    if (!has_below(c->keepalived, "smtp_server") ||
        !has_below(c->keepalived, "notification_email") ||
        !has_below(c->keepalived, "smtp_alert*, real_server")) {
        excuse_mails(c, c->keepalived);
    }
}
