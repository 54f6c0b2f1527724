/* The scripts, processes and links that an instance tracks: they become local checks. */
#include "convert/keepalived.h"

#include "convert/argument.h"
#include "convert/ascii.h"
#include "convert/local_files.h"
#include "convert/name_list.h"
#include "convert/options.h"
#include "convert/verdict.h"
#include "rules/keys/local_checks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TRACK_BLOCKS "track_script, track_process, track_interface"

#define WEIGHT_MAX    254
#define COMM_SIZE_MAX 15 /* Linux cuts the name of a process there. */

/* keepalived runs no program for a process or a link, so a busy node must not fail these checks. */
#define OWN_TIMEOUT_MS 30000

/* Of the file of a local check. */
#define CHECK_FILE_SIZE_MAX 8192
#define CHECK_TIME_MAX_MS   86400000

#define CLOSED_PORTS "A load balancer that closes its other ports has no local checks."

#define STOP_CHECK "stopped-by-script"
#define FAIL_IF_STOPPED                                                                            \
    "if [ -e " KEEPALIVED_STOP_MARKER                                                              \
    " ]; then echo 'A script has given up the VIPs. To allow them "                                \
    "again, run: rm " KEEPALIVED_STOP_MARKER "'; exit 1; fi"

struct local_times {
    unsigned interval_ms;
    unsigned timeout_ms;
    unsigned fall;
    unsigned rise;
};

struct tracked {
    struct directive *entry;      /* Its line in one of TRACK_BLOCKS. */
    struct directive *definition; /* Its vrrp_script or vrrp_track_process. NULL for a link. */
    int weight;                   /* 0: its failure is a fault. */
    bool is_reversed;
    bool is_local;   /* It has become a local check that can fail. */
    bool is_ignored; /* Its weight moves no VIP, so its result must not either. */
    struct tracked *next;
};

static bool is_link(const struct tracked *t)
{
    return t->definition == NULL;
}

/* Returns the statement with the program or the process, or NULL. */
static struct directive *find_program(const struct conversion *c, const struct tracked *t)
{
    return directive_find(c, t->definition, "script, process");
}

static void read_weight(struct conversion *c, struct directive *d, const char *word,
                        struct tracked *t)
{
    unsigned size = 0;

    if (!ascii_parse_decimal(word + name_in_list(word, "-*, +*"), WEIGHT_MAX, &size)) {
        argument_refuse(c, d, word, "a weight from -254 to 254");
    }
    t->weight = word[0] == '-' ? -(int)size : (int)size;
    t->is_reversed |= directive_arg_after(d, "reverse") != NULL;
    t->is_reversed &= directive_arg_after(d, "noreverse") == NULL;
}

/* True: lbstate tracks the link anyway, because the instance or its group has VIPs there. */
static bool is_link_of_vips(const struct conversion *c, const struct vrrp_instance *instance,
                            const char *name)
{
    return conversion_get(c, vip_entry_first_tied(vrrp_instance_vips(instance)->vip)->instances,
                          name) != NULL;
}

/* keepalived has no use for weights at the priority 255, and by default in the members of a group.
 * False: it ignores T altogether. */
static bool drop_weight(const struct conversion *c, const struct vrrp_instance *instance,
                        struct tracked *t)
{
    const bool is_own = t->entry->parent->parent == instance->block;
    const bool is_in_group =
        is_own && instance->group != NULL && !directive_is(t->definition, "vrrp_track_process") &&
        directive_find(c, instance->group, "sync_group_tracking_weight, global_tracking") == NULL;

    if (t->weight == 0 || (!is_in_group && instance->priority != VRRP_PRIORITY_OWNER)) {
        return true;
    }
    t->weight = 0;
    return !is_own || (is_in_group && is_link(t));
}

/* False: ENTRY has no effect, and has its verdict. */
static bool read_entry(struct conversion *c, const struct vrrp_instance *instance,
                       struct directive *entry, struct tracked *t)
{
    const struct directive *block = entry->parent;
    const char *weight = directive_arg_after(entry, "weight");
    struct directive *own_weight;

    *t = (struct tracked){.entry = entry};
    if (directive_is(block, "track_interface") && is_link_of_vips(c, instance, entry->keyword)) {
        verdict_give(c, entry, CONVERT_NEEDLESS, "A VIP leaves a node that loses this link.");
        return false;
    }
    if (!directive_is(block, "track_interface")) {
        t->definition = directive_named(
            c, entry, directive_is(block, "track_script") ? "vrrp_script" : "vrrp_track_process",
            entry->keyword);
        if (find_program(c, t) == NULL) {
            verdict_give(c, entry, CONVERT_CARRIED,
                         "No file defines it, so keepalived ignores the line. If another file "
                         "does, name that file, too.");
            return false;
        }
        if (t->definition->place.file == entry->place.file &&
            t->definition->number > entry->number) {
            verdict_give(c, entry, CONVERT_NEEDLESS,
                         "keepalived ignores the line, because the definition comes after it.");
            return false;
        }
    }
    own_weight = verdict_take(c, t->definition, "weight");
    if (own_weight != NULL) {
        read_weight(c, own_weight, directive_arg(own_weight, 0), t);
    }
    if (weight != NULL) {
        read_weight(c, entry, weight, t);
    }
    if (!drop_weight(c, instance, t)) {
        verdict_give(c, entry, CONVERT_NEEDLESS,
                     "keepalived ignores it, because it has a weight in a sync group or at the "
                     "priority 255.");
        return false;
    }
    return true;
}

/* OWNER is the block of INSTANCE, or its group. */
static void read_owner(struct conversion *c, struct vrrp_instance *instance,
                       const struct directive *owner, size_t *n_entries)
{
    struct tracked **end = &instance->tracked;

    while (*end != NULL) {
        end = &(*end)->next;
    }
    FOR_DIRECTIVES(block, owner, TRACK_BLOCKS) {
        if (verdict_carry(block)->n_args > 0) {
            argument_refuse(c, block, block->args[0], "a {");
        }
        FOR_DIRECTIVES(entry, block, "*") {
            struct tracked t;

            if (directive_is(entry, KEEPALIVED_READER_LINES)) {
                continue;
            }
            if (++*n_entries > CONVERT_TRACKED_MAX) {
                verdict_give(c, entry, CONVERT_ERROR, "An instance tracks more than %d things.",
                             CONVERT_TRACKED_MAX);
                return;
            }
            if (read_entry(c, instance, entry, &t)) {
                *end = conversion_alloc(c, sizeof **end);
                **end = t;
                end = &(*end)->next;
            }
        }
    }
}

static void read_instance(struct conversion *c, struct vrrp_instance *instance)
{
    unsigned priority = instance->priority;
    size_t n_entries = 0;

    read_owner(c, instance, instance->block, &n_entries);
    if (instance->group != NULL) {
        read_owner(c, instance, instance->group, &n_entries);
    }
    for (const struct tracked *t = instance->tracked; t != NULL; t = t->next) {
        priority += (unsigned)MAX(t->is_reversed ? -t->weight : t->weight, 0);
        for (const struct vip_list *item = instance->vips; item != NULL; item = item->next) {
            item->vip->needs_check_port |= !is_link(t) && c->options->local_files == NULL;
        }
    }
    instance->full_priority = MAX(MIN(priority, VRRP_PRIORITY_OWNER - 1), instance->priority);
}

void keepalived_read_tracking(struct conversion *c)
{
    for (struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        for (const struct vip_list *item = i->vips; item != NULL; item = item->next) {
            conversion_put(c, vip_entry_first_tied(item->vip)->instances, item->interface, i);
        }
    }
    for (struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        read_instance(c, i);
    }
}

/* Whether keepalived moves the VIPs when a priority sinks. */
enum effect { EFFECT_MOVES, EFFECT_NONE, EFFECT_UNKNOWN };

/* Returns PRIORITY with the weights of INSTANCE, if only a check with the weight LOSS fails. */
static int add_weights(const struct vrrp_instance *instance, unsigned priority, int loss)
{
    int sum = (int)priority - loss;

    for (const struct tracked *t = instance->tracked; t != NULL; t = t->next) {
        sum += MAX(t->is_reversed ? -t->weight : t->weight, 0);
    }
    return priority == VRRP_PRIORITY_OWNER ? VRRP_PRIORITY_OWNER
                                           : MIN(MAX(sum, 1), VRRP_PRIORITY_OWNER - 1);
}

/* A node whose file is missing is taken to differ only in its priority. */
static enum effect find_effect(const struct conversion *c, const struct vrrp_instance *instance,
                               int loss)
{
    const struct vip_entry *vip = vrrp_instance_vips(instance)->vip;
    const unsigned given = convert_option_other_priority(c->options);

    if (vip->n_instances == 1 && instance->preempts && given == 0) {
        return EFFECT_UNKNOWN;
    }
    if (vip->n_instances == 1 && instance->preempts &&
        add_weights(instance, MIN(instance->priority, given), 0) >
            add_weights(instance, MAX(instance->priority, given), loss)) {
        return EFFECT_MOVES;
    }
    for (size_t i = 0; i < vip->n_instances; i++) {
        const struct vrrp_instance *other = vip->instances[i];

        if (other != instance && other->preempts &&
            (int)other->full_priority > add_weights(instance, instance->priority, loss)) {
            return EFFECT_MOVES;
        }
    }
    return EFFECT_NONE;
}

static int sum_weights(const struct vrrp_instance *instance)
{
    int sum = 0;

    for (const struct tracked *t = instance->tracked; t != NULL; t = t->next) {
        sum += abs(t->weight);
    }
    return sum;
}

/* True: the weights of no node move the VIPs of INSTANCE, even if all its checks fail. In a sync
 * group, the other instances would count, too. */
static bool are_weights_too_small(const struct conversion *c, const struct vrrp_instance *instance)
{
    const struct vip_entry *vip = vrrp_instance_vips(instance)->vip;

    if (vip->n_instances == 1) {
        return instance->group == NULL &&
               find_effect(c, instance, sum_weights(instance)) == EFFECT_NONE;
    }
    for (size_t i = 0; i < vip->n_instances; i++) {
        const struct vrrp_instance *a = vip->instances[i];
        const int lowest = add_weights(a, a->priority, sum_weights(a));

        for (size_t k = 0; k < vip->n_instances; k++) {
            const struct vrrp_instance *b = vip->instances[k];
            const bool overtakes =
                b != a && b->full_priority <= a->full_priority && (int)b->full_priority > lowest;

            /* Without preemption, the order still decides between two backups. */
            if (a->group != NULL ||
                (overtakes && (a->preempts || b->preempts || vip->n_instances > 2))) {
                return false;
            }
        }
    }
    return true;
}

/* Compares the weight of T with a check that always moves the VIP. IS_LOCAL: it is a local check
 * that only lowers the rank. */
static void judge_weight(struct conversion *c, struct vrrp_instance *instance,
                         const struct tracked *t, bool is_local)
{
    const enum effect effect = find_effect(c, instance, abs(t->weight));

    if (t->weight == 0) {
        instance->has_unweighted_check = true;
        verdict_note_once(c, t->entry,
                          "If it fails on all nodes, the active one keeps the VIP. Under "
                          "keepalived, no node had the VIP then.");
        return;
    }
    if (!is_local) {
        verdict_give(c, t->entry, CONVERT_LOST,
                     "Without its weight, a node whose check fails gets no VIP, even if no other "
                     "node is left.");
    } else if (effect == EFFECT_UNKNOWN) {
        verdict_give(c, t->entry, CONVERT_ERROR,
                     "Whether the weight %d moves the VIP depends on the other node's priority. "
                     "Name the files of all nodes as NODE=FILE, or give --other-priority NUMBER.",
                     t->weight);
    }
    if (effect == EFFECT_NONE) {
        verdict_give(c, t->entry, CONVERT_LOST,
                     "Its failure now moves the VIP. Under keepalived it didn't, because with the "
                     "weight %d no other node preempts. To keep that, remove the check.",
                     t->weight);
    }
}

/* lbstate only knows whether a node passes all checks, and adds no weights up. */
static void judge_ranks(struct conversion *c, const struct vrrp_instance *instance)
{
    struct directive *weighted = NULL;
    size_t n = 0;

    for (const struct tracked *t = instance->tracked; t != NULL; t = t->next) {
        n += t->is_local;
        weighted = weighted == NULL && t->is_local && t->weight != 0 ? t->entry : weighted;
    }
    if (n > 1 && weighted != NULL) {
        verdict_give(c, weighted, CONVERT_LOST,
                     "The VIP only leaves a live node for one that passes all checks. If this "
                     "check shouldn't hold it back, remove the check.");
    }
}

static bool only_tests_that_haproxy_runs(struct conversion *c, const struct tracked *t)
{
    const struct directive *d = find_program(c, t);
    bool names_haproxy = false;
    struct line_words words;
    const char *program;
    bool tests;
    size_t i = 0;

    if (!directive_is(d, "script")) {
        return strcmp(input_base_name(directive_arg(d, 0)), "haproxy") == 0;
    }
    if (local_command_split(c, d, &words) != NULL) {
        return false;
    }
    i += words.n_items > i + 1 && strcmp(input_base_name(words.items[i]), "sudo") == 0 ? 1 : 0;
    i += words.n_items > i + 2 && strcmp(input_base_name(words.items[i]), "timeout") == 0 ? 2 : 0;
    program = input_base_name(words.items[i]);
    tests = name_in_list(program, "pidof, pgrep");
    for (i++; i < words.n_items; i++) {
        if (name_in_list(input_base_name(words.items[i]), "haproxy, haproxy.service")) {
            names_haproxy = true;
        } else if (name_in_list(words.items[i], "-0, is-active, status")) {
            tests |= name_in_list(program, "killall, pkill, systemctl, service");
        } else if (!name_in_list(words.items[i], "-f, -q, -s, -x, --quiet")) {
            return false;
        }
    }
    return tests && names_haproxy;
}

static bool mentions_haproxy(const struct conversion *c, const struct tracked *t)
{
    return !is_link(t) && (strcasestr(directive_arg(find_program(c, t), 0), "haproxy") != NULL ||
                           strcasestr(t->entry->keyword, "haproxy") != NULL);
}

/* True: the load balancers have taken over all that HAProxy did for VIP, or for all VIPs. */
static bool is_haproxy_replaced(const struct conversion *c, const struct vip_entry *vip)
{
    return vip->proxy_port != 0 ? vip->proxy_cause == NULL : c->replaces_haproxy;
}

static struct check_times read_times(struct conversion *c, struct directive *script)
{
    struct check_times times;

    times.interval_s = argument_seconds(c, verdict_take(c, script, "interval"), 1);
    times.timeout_s = argument_seconds(c, verdict_take(c, script, "timeout"), times.interval_s);
    times.fall = argument_number(c, verdict_take(c, script, "fall"), 1);
    times.rise = argument_number(c, verdict_take(c, script, "rise"), 1);
    return (struct check_times){MAX(times.interval_s, 1), MAX(times.timeout_s, 1),
                                MAX(times.fall, 1), MAX(times.rise, 1)};
}

/* Orders times by how soon they find a failure. Only equal times give 0. */
static int compare_times(const struct check_times *a, const struct check_times *b)
{
    const uint64_t left[] = {(uint64_t)a->interval_s * a->fall, a->interval_s, a->timeout_s,
                             a->rise};
    const uint64_t right[] = {(uint64_t)b->interval_s * b->fall, b->interval_s, b->timeout_s,
                              b->rise};

    for (size_t i = 0; i < sizeof left / sizeof left[0]; i++) {
        if (left[i] != right[i]) {
            return left[i] < right[i] ? -1 : 1;
        }
    }
    return 0;
}

/* One health check replaces all scripts of VIP, with the times of the fastest. */
static void replace_by_port(struct conversion *c, struct vip_entry *vip, const struct tracked *t)
{
    const struct check_times times = read_times(c, verdict_carry(t->definition));
    struct check_times *fastest = conversion_get(c, vip, "times");

    verdict_take(c, t->definition, "script, process");
    verdict_take(c, t->definition, "quorum");
    if (fastest == NULL) {
        fastest = conversion_alloc(c, sizeof *fastest);
        *fastest = times;
        conversion_put(c, vip, "times", fastest);
    } else if (compare_times(&times, fastest) != 0) {
        *fastest = compare_times(&times, fastest) < 0 ? times : *fastest;
        verdict_give(c, vip->origin, CONVERT_LOST,
                     "Its scripts differ in their times, and its one check has those of the "
                     "fastest. To keep them all, give --local-files DIR.");
    }
    check_times_to_keys(c, &vip->config, *fastest);
    verdict_give(c, t->entry, CONVERT_LOST,
                 "A connection to healthcheck.port replaces this test. To run it instead, give "
                 "--local-files DIR.");
}

static void append_literal(struct buffer *pattern, const char *text, size_t size)
{
    for (size_t i = 0; i < size && text[i] != '\0'; i++) {
        buffer_printf(pattern, "%s%c", strchr("\\.[()*+?{|^$", text[i]) != NULL ? "\\" : "",
                      text[i]);
    }
}

static void add_words(struct line_words *words, const char *first, const char *second)
{
    words->items[words->n_items++] = first;
    words->items[words->n_items++] = second;
}

/* keepalived compares the name of a process, or the first words of its command line. */
static void make_process_command(struct conversion *c, struct directive *definition,
                                 struct line_words *words)
{
    const struct directive *process = verdict_take(c, definition, "process");
    const struct directive *match = verdict_take(c, definition, "param_match");
    const unsigned least = argument_number(c, verdict_take(c, definition, "quorum"), 1);
    struct directive *most = verdict_take(c, definition, "quorum_max");
    const bool has_parameters = match != NULL || process->n_args > 1;
    const bool is_full = verdict_take(c, definition, "full_command") != NULL || has_parameters;
    const char *how = has_parameters ? directive_arg(match, 0) : is_full ? "partial" : "";
    struct buffer pattern = {0};

    for (size_t i = 0; i == 0 || i < process->n_args; i++) {
        buffer_append_char(&pattern, i == 0 ? '^' : ' ');
        append_literal(&pattern, directive_arg(process, i), is_full ? SIZE_MAX : COMM_SIZE_MAX);
    }
    buffer_append_string(&pattern, strcmp(how, "initial") == 0   ? ""
                                   : strcmp(how, "partial") == 0 ? "( |$)"
                                                                 : "$");
    if (least != 1 || most != NULL) {
        const unsigned limit = argument_number(c, most, INT32_MAX);

        add_words(words, "sh", "-c");
        add_words(words,
                  conversion_printf(c, "n=$(\"$@\" -c); [ \"$n\" -ge %u ] && [ \"$n\" -le %u ]",
                                    limit == 0 ? 0 : least, limit),
                  "sh");
    }
    words->items[words->n_items++] = "pgrep";
    if (is_full) {
        words->items[words->n_items++] = "-f";
    }
    words->items[words->n_items++] = conversion_take(c, &pattern);
}

/* Returns how many checks, one a second, span the delay in one of KEYWORDS. */
static unsigned count_delayed(struct conversion *c, const struct directive *definition,
                              const char *keywords)
{
    return 1 + argument_seconds(c, verdict_take(c, definition, keywords), 0);
}

static unsigned read_time_ms(struct conversion *c, const struct directive *script,
                             const char *keyword, unsigned fallback_ms)
{
    struct directive *d = verdict_take(c, script, keyword);
    const uint64_t time_ms = d != NULL ? argument_time_ms(c, d, directive_arg(d, 0)) : fallback_ms;

    if (time_ms > CHECK_TIME_MAX_MS) {
        verdict_give(c, d, CONVERT_LOST, "It becomes one day, the longest time of a local check.");
    }
    return time_ms == 0 ? 1000 : (unsigned)MIN(time_ms, CHECK_TIME_MAX_MS);
}

/* False: T can't run, and has a note. */
static bool make_command(struct conversion *c, const struct tracked *t,
                         struct local_command *ret_command, struct local_times *ret_times)
{
    struct directive *definition = verdict_carry(t->definition);

    *ret_command = (struct local_command){.user = "root", .group = ""};
    *ret_times = (struct local_times){1000, OWN_TIMEOUT_MS, 1, 1};
    if (is_link(t)) {
        add_words(&ret_command->words, "grep", "-qx");
        add_words(&ret_command->words, "1",
                  conversion_printf(c, "/sys/class/net/%s/carrier", t->entry->keyword));
    } else if (directive_is(definition, "vrrp_track_process")) {
        make_process_command(c, definition, &ret_command->words);
        ret_times->fall = count_delayed(c, definition, "delay, terminate_delay");
        ret_times->rise = count_delayed(c, definition, "delay, fork_delay");
    } else {
        const unsigned fall = argument_number(c, verdict_take(c, definition, "fall"), 1);
        const unsigned rise = argument_number(c, verdict_take(c, definition, "rise"), 1);
        const unsigned interval_ms = read_time_ms(c, definition, "interval", 1000);

        *ret_times =
            (struct local_times){interval_ms, read_time_ms(c, definition, "timeout", interval_ms),
                                 MAX(fall, 1), MAX(rise, 1)};
        return local_command_read(c, find_program(c, t), directive_find(c, definition, "user"), 0,
                                  LOSS_SCRIPT, ret_command);
    }
    return true;
}

/* Returns the name of T's file. It is the same on all nodes, and no other check has it. */
static const char *name_check(struct conversion *c, const struct tracked *t)
{
    const char *key = conversion_printf(c, "%s %s %d", t->entry->parent->keyword, t->entry->keyword,
                                        (t->weight != 0) + t->is_ignored);
    char *name = conversion_get(c, &c->instances, key);
    char *plain;

    if (name != NULL) {
        return name;
    }
    plain = conversion_printf(c, "%s%.50s", is_link(t) ? "link-" : "", t->entry->keyword);
    for (char *at = plain; *at != '\0'; at++) {
        const char pair[] = {'a', *at, '\0'};

        *at = local_check_name_is_valid(pair) ? *at : '_';
    }
    name = local_check_name_is_valid(plain) ? plain : conversion_printf(c, "check%s", plain);
    if (conversion_get(c, &c->instances, name) != NULL) {
        name = conversion_printf(c, "%s-%zu", name, t->entry->number);
    }
    conversion_put(c, &c->instances, name, name);
    conversion_put(c, &c->instances, key, name);
    return name;
}

static const char *path_of_check(struct conversion *c, const char *name)
{
    return conversion_printf(c, LOCAL_CHECKS_FOLDER "/%s", name);
}

/* Lets COMMAND succeed, also when it takes too long. */
static void ignore_result(struct conversion *c, const struct tracked *t,
                          struct local_command *command, struct local_times *times)
{
    local_command_wrap(
        c, t->entry, command,
        conversion_printf(c, "timeout -k 2 %.8g \"$@\"; exit 0", times->timeout_ms / 1e3));
    times->timeout_ms = MIN(times->timeout_ms + OWN_TIMEOUT_MS, CHECK_TIME_MAX_MS);
    times->rise = 1;
}

/* Returns the name of the check. NULL: T can't run, and has a note. */
static const char *add_file(struct conversion *c, struct vrrp_instance *instance,
                            const struct tracked *t)
{
    struct local_command command;
    struct local_times times;
    struct buffer text = {0};
    const char *name;

    if (!make_command(c, t, &command, &times)) {
        verdict_give(c, t->entry, CONVERT_NEEDLESS, "Its command can't run.");
        return NULL;
    }
    if (directive_is(t->definition, "vrrp_script")) {
        c->runs_check_scripts = true;
        /* A stopped keepalived runs no script, which might restart a service or send an alarm. */
        if (keepalived_adapt_stops(c, t->entry, &command)) {
            local_command_wrap(c, t->entry, &command, FAIL_IF_STOPPED "; exec \"$@\"");
        }
    }
    if (t->is_ignored) {
        ignore_result(c, t, &command, &times);
    }
    name = name_check(c, t);
    local_command_append_check(&text, &command);
    buffer_printf(&text, "INTERVAL=%.8g\nTIMEOUT=%.8g\nFALL=%u\nRISE=%u\n", times.interval_ms / 1e3,
                  times.timeout_ms / 1e3, times.fall, times.rise);
    if (t->weight != 0) {
        buffer_append_string(&text, "FAILURE=rank\n");
    }
    if (text.size > CHECK_FILE_SIZE_MAX) {
        verdict_give(c, t->entry, CONVERT_ERROR,
                     "Its file would have more than %d bytes. Put the command into a script.",
                     CHECK_FILE_SIZE_MAX);
    }
    local_file_add(c, t->entry, instance->block->node, path_of_check(c, name),
                   conversion_take(c, &text), true);
    conversion_put(c, instance, name, t->entry);
    return name;
}

/* The names are sorted, so the order of the lines and of the nodes doesn't matter. */
static void add_to_key(struct conversion *c, struct vip_entry *vip, const char *name)
{
    const char *rest = string_map_get_or_empty(&vip->config, LOCAL_CHECKS_KEY);
    struct buffer names = {0};

    if (name_in_list(name, rest)) {
        return;
    }
    for (const char *other; (other = conversion_next_item(c, &rest)) != NULL;) {
        if (name != NULL && strcmp(name, other) < 0) {
            buffer_printf(&names, ",%s", name);
            name = NULL;
        }
        buffer_printf(&names, ",%s", other);
    }
    if (name != NULL) {
        buffer_printf(&names, ",%s", name);
    }
    argument_set(c, vip->origin, &vip->config, LOCAL_CHECKS_KEY, conversion_take(c, &names) + 1);
}

/* Judges T for a VIP for which it can't become a local check. True: a health check replaces it. */
static bool replace(struct conversion *c, struct vip_entry *vip, const struct tracked *t)
{
    const char *program = directive_arg(find_program(c, t), 0);
    const char *advice = vip->listeners != NULL && !vip_entry_may_reach_node(vip)
                             ? CLOSED_PORTS
                             : "To run it, give --local-files DIR.";

    if (is_link(t)) {
        verdict_give(c, t->entry, CONVERT_LOST,
                     "Only the links to clients, backends and the gateway move a VIP. %s", advice);
    } else if (name_in_list(program, "ping *, /bin/ping *, /usr/bin/ping *")) {
        verdict_give(c, t->entry, CONVERT_LOST,
                     "The ping won't run. Each node tracks its default gateway instead. %s",
                     advice);
    } else if (vip->listeners == NULL &&
               ((vip->proxy_port != 0 && mentions_haproxy(c, t)) ||
                convert_option_of_vip(&c->options->check_ports, &vip->ip) != NULL)) {
        replace_by_port(c, vip, t);
        return true;
    } else if (vip->listeners != NULL) {
        verdict_unsafe(c, t->entry, LOSS_OTHER_PORTS,
                       "This test won't run, so the VIP stays on a node where it fails. %s",
                       advice);
    } else {
        verdict_unsafe(c, t->entry, LOSS_SCRIPT,
                       "This test won't run, so the VIP stays on a node whose service has failed. "
                       "%s Or replace it with --check-port PORT, the service's TCP port.",
                       advice);
    }
    return false;
}

static void track(struct conversion *c, struct vrrp_instance *instance, struct tracked *t)
{
    const bool only_tests_haproxy = only_tests_that_haproxy_runs(c, t);
    const char *name = NULL;
    bool is_replaced = false;

    t->is_ignored = t->weight != 0 && are_weights_too_small(c, instance);
    for (const struct vip_list *item = instance->vips; item != NULL; item = item->next) {
        struct vip_entry *vip = item->vip;

        if (only_tests_haproxy && is_haproxy_replaced(c, vip)) {
            verdict_give(c, t->entry, CONVERT_NEEDLESS,
                         "It only tests that HAProxy runs, which a load balancer replaces.");
        } else if (t->is_ignored && !directive_is(t->definition, "vrrp_script")) {
            verdict_give(c, t->entry, CONVERT_NEEDLESS,
                         "With the weight %d, it moves no VIP under keepalived either.", t->weight);
        } else if (mentions_haproxy(c, t) && is_haproxy_replaced(c, vip)) {
            verdict_unsafe(c, t->entry, LOSS_SCRIPT,
                           "This test won't run, because it may fail without HAProxy. If it tests "
                           "more than HAProxy, make that a health check or a local check.");
        } else if (t->is_reversed) {
            verdict_unsafe(c, t->entry, LOSS_SCRIPT,
                           "This test won't run, because it has `reverse`. Use a script that "
                           "succeeds where the VIP may be.");
        } else if (c->options->local_files == NULL ||
                   (vip->listeners != NULL && !vip_entry_may_reach_node(vip))) {
            is_replaced |= replace(c, vip, t);
        } else {
            name = name != NULL ? name : add_file(c, instance, t);
            if (name == NULL) {
                return;
            }
            t->is_local = !t->is_ignored;
            verdict_carry(t->entry);
            add_to_key(c, vip, name);
            if (t->is_ignored) {
                verdict_give(
                    c, t->entry, CONVERT_CARRIED,
                    "With the weight %d, its failure moves no VIP under keepalived. So it "
                    "still runs, but its check always passes. So a preferred node that returns "
                    "gets the VIP even if the script fails there.",
                    t->weight);
            } else if (c->replaces_haproxy && directive_is(t->definition, "vrrp_script")) {
                verdict_give(c, t->entry, CONVERT_LOST,
                             "It must now succeed without HAProxy. If it connects to a frontend, "
                             "remove it from " LOCAL_CHECKS_KEY ".");
            }
        }
    }
    if (is_replaced || t->is_local) {
        judge_weight(c, instance, t, !is_replaced);
    }
}

/* All nodes run the checks of a VIP. So a node that didn't track one gets a file that succeeds. */
static void complete_node(struct conversion *c, const struct vrrp_instance *instance,
                          const struct vip_entry *vip)
{
    static const char success[] = "# This node has no such test.\nPROGRAM=true\nUSER=nobody\n";
    const char *rest = string_map_get_or_empty(&vip->config, LOCAL_CHECKS_KEY);

    for (const char *name; (name = conversion_next_item(c, &rest)) != NULL;) {
        const char *path = path_of_check(c, name);
        const char *text = local_file_find(c, instance->block->node, path);

        if (text == NULL) {
            local_file_add(c, instance->block, instance->block->node, path, success, false);
        } else if (text != success && conversion_get(c, instance, name) == NULL) {
            verdict_give(c, instance->block, CONVERT_LOST,
                         "It gets the check %s, which only another node tracks for this VIP.",
                         name);
        }
    }
}

void keepalived_add_tracking(struct conversion *c)
{
    for (struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        for (struct tracked *t = i->tracked; t != NULL; t = t->next) {
            track(c, i, t);
        }
        judge_ranks(c, i);
    }
    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        for (const struct vip_list *item = i->vips; item != NULL; item = item->next) {
            complete_node(c, i, item->vip);
        }
    }
}

void keepalived_add_stop_check(struct conversion *c)
{
    const struct local_command command = {{{"sh", "-c", FAIL_IF_STOPPED}, 3}, "root", ""};
    struct buffer text = {0};

    if (c->stopping_script == NULL) {
        return;
    }
    local_command_append_check(&text, &command);
    buffer_printf(&text, "TIMEOUT=%d\n", OWN_TIMEOUT_MS / 1000);
    local_file_add(c, c->stopping_script, 0, path_of_check(c, STOP_CHECK),
                   conversion_take(c, &text), false);
    for (size_t i = 0; i < c->n_vips; i++) {
        struct vip_entry *vip = c->vips[i];
        const char *rest = string_map_get_or_empty(&vip->config, LOCAL_CHECKS_KEY);
        const bool is_closed = vip->listeners != NULL && !vip_entry_may_reach_node(vip);
        size_t n = 0;

        while (name_list_next(&rest) > 0) {
            n++;
        }
        if (vip->n_instances > 0 && (is_closed || n == LOCAL_CHECKS_MAX)) {
            verdict_give(c, c->stopping_script, CONVERT_LOST,
                         "%s stays on a node that has " KEEPALIVED_STOP_MARKER ". %s", vip->text,
                         is_closed ? CLOSED_PORTS
                                   : "It has no room for the check " STOP_CHECK
                                     ". Merge two of its scripts.");
        } else if (vip->n_instances > 0) {
            add_to_key(c, vip, STOP_CHECK);
        }
    }
}
