/* lbctl take-over and give-back: pass VIPs between lbstate and another program, such as keepalived.
 *
 * Both verbs set traffic.staged=yield. The daemons then make each change of hands themselves, so
 * neither the speed of lbctl nor its end matters to clients. A verb only watches, and sets the final
 * stage of a VIP once the new owner has kept it for a while. */
#include "base/clock.h"
#include "base/xalloc.h"
#include "ctl/commands/mention.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/staged_vips.h"
#include "ctl/commands/traffic/traffic_check.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <poll.h>
#include <string.h>
#include <sys/param.h>

/* With its default times, a VRRP backup takes the VIP of a silent master within 4 s. */
#define STEADY_US UINT64_C(4000000)

#define WAIT_DEFAULT_MS (10 * 60 * 1000) /* The operator has to stop or start the other program. */
#define REPORTS_WAIT_MS 5000 /* For the nodes' reports on new records, and the moves that follow. */
#define PAUSE_MS        200

struct direction {
    enum stage final;
    const char *answered_by; /* The status says so of a VIP that has reached its new owner. */
    const char *awaited;     /* "the other program lets go of" */
    const char *advice;
    const char *done;
    const char *opposite; /* The verb that undoes this one. */
};

static const struct direction to_lbstate = {
    .final = STAGE_NONE,
    .answered_by = "lbstate",
    .awaited = "lets go of",
    .advice = "That is the program that adds the address, such as keepalived. Stop and disable it "
              "now, on the backup machines first. Keep HAProxy running until this command ends",
    .done = "is served by lbstate",
    .opposite = "give-back",
};

static const struct direction to_other = {
    .final = STAGE_TRUE,
    .answered_by = "other",
    .awaited = "takes",
    .advice = "Start it now, on the nodes in parentheses first. keepalived starts as a backup, so "
              "switch off its scripts notify_backup and notify there until this command ends",
    .done = "is staged, and the other program has it",
    .opposite = "take-over",
};

struct transfer {
    struct ctl *ctl;
    const struct direction *direction;
    struct staged_vips vips;
    json_t *owners;   /* The items of the last status' list "staged", by their addresses. */
    json_t *status;   /* May be NULL. */
    int64_t revision; /* The newest one of the VIPs' records. */
};

static bool is_pending(const struct transfer *transfer, const struct staged_vip *vip)
{
    return vip->stage != transfer->direction->final;
}

static bool has_pending(const struct transfer *transfer)
{
    for (size_t i = 0; i < transfer->vips.n; i++) {
        if (is_pending(transfer, &transfer->vips.all[i])) {
            return true;
        }
    }
    return false;
}

/* Returns the node or the MAC address at which the other program has the address of OWNER, or else
 * its holder; or "". */
static const char *name_machine(const json_t *owner)
{
    if (!member_is(owner, "answered_by", "other")) {
        return traffic_member_name(member_text(owner, "holder"));
    }
    return json_object_get(owner, "member") != NULL
               ? traffic_member_name(member_text(owner, "member"))
               : member_text(owner, "mac");
}

/* Appends "192.0.2.80 (n1), 192.0.2.81 (n2)". */
static void append_pending(struct buffer *out, const struct transfer *transfer)
{
    struct mention names = {0};

    for (size_t i = 0; i < transfer->vips.n; i++) {
        const struct staged_vip *vip = &transfer->vips.all[i];
        const char *machine = name_machine(json_object_get(transfer->owners, vip->address));

        if (is_pending(transfer, vip) && mention_add(&names)) {
            buffer_append_string(&names.text, vip->address);
            if (machine[0] != '\0') {
                buffer_printf(&names.text, " (%s)", machine);
            }
        }
    }
    mention_append(out, &names);
    buffer_close(&names.text);
}

/* Renews OWNERS and STATUS. LBSTATE_TIMEOUT: no leader has answered. */
static int read_owners(struct transfer *transfer, struct lbstate_error *error)
{
    json_t *status = NULL;
    const json_t *staged;
    int rv = traffic_read_problems(transfer->ctl, &status, error);

    if (rv == LBSTATE_OK && member_flag(status, "own_view")) {
        rv = client_fail(error, LBSTATE_TIMEOUT, "No leader answers");
    }
    json_object_clear(transfer->owners);
    json_decref(transfer->status);
    transfer->status = status;
    staged = json_object_get(status, "staged");
    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(staged); i++) {
        json_t *owner = json_array_get(staged, i);

        xjson_set(transfer->owners, member_text(owner, "address"), json_incref(owner));
    }
    return rv;
}

static bool is_serving(const json_t *member)
{
    const json_t *lease = json_object_get(member, "lease");

    return member_flag(lease, "fresh") && member_is(lease, "phase", "serving");
}

/* The status doesn't tell which member has MAC. Nor does it tell a witness from a node on which
 * lbtrafficd has yet to be installed. So the operator must see all members that it may be. */
static void explain_unknown_machine(struct buffer *out, const json_t *members, const char *mac)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (is_serving(member)) {
            continue;
        }
        if (n++ == 0) {
            buffer_printf(out, "The machine %s has it. That may be ", mac);
        }
        buffer_printf(out, "%s%s", n > 1 ? " or " : "", member_text(member, "name"));
    }
    if (n > 0) {
        buffer_append_string(out, ", whose lbtrafficd doesn't serve, so another node would get it. "
                                  "Start lbtrafficd there. If that is only a witness, and no other "
                                  "check fails, use --force.");
    }
}

/* Appends to the empty OUT why the node on which the other program has the address of OWNER wouldn't
 * serve it, if so. The clients of a database would then reach its replica, which may pass all checks.
 * WITH is the item of the VIP that its traffic.with names, or NULL. */
static void explain_node_change(struct buffer *out, const json_t *members, const json_t *owner,
                                const json_t *with)
{
    const char *node = member_text(owner, "member");
    const char *mac = member_text(owner, "mac");

    if (mac[0] != '\0') {
        explain_unknown_machine(out, members, mac);
    }
    for (size_t i = 0; i < json_array_size(members) && out->size == 0; i++) {
        const json_t *member = json_array_get(members, i);
        const char *name = member_text(member, "name");

        if (strcmp(name, node) == 0 && member_flag(member, "evacuated")) {
            buffer_printf(out,
                          "The other program has it on %s, which is evacuated, so another node "
                          "would get it. Run `lbctl cluster restore %s`.",
                          name, name);
        } else if (strcmp(name, node) == 0 &&
                   (!member_is(owner, "holder", name) ||
                    (with != NULL && !member_is(with, "holder", name)))) {
            buffer_printf(out,
                          "The other program has it on %s, but another node would get it. Check "
                          "the VIPs that traffic.with ties to it.",
                          name);
        }
    }
}

/* Appends to the empty OUT why the status may not show yet who has the address of OWNER, if so. */
static void explain_missing_report(struct buffer *out, const json_t *members, const json_t *owner,
                                   int64_t revision)
{
    for (size_t i = 0; i < json_array_size(members) && out->size == 0; i++) {
        const json_t *member = json_array_get(members, i);

        if (is_serving(member) &&
            member_integer(json_object_get(member, "lease"), "revision") < revision) {
            buffer_printf(out, "%s has yet to report on this record. Repeat the command.",
                          member_text(member, "name"));
        }
    }
    if (out->size == 0 && member_is(owner, "answered_by", "unknown")) {
        buffer_append_string(out, "No node has reported who has it. See `lbctl status`.");
    }
}

/* Appends to the empty OUT why the last status speaks against a take-over of VIP, if it does. */
static void explain_doubt(struct buffer *out, const struct transfer *transfer,
                          const struct staged_vip *vip)
{
    const json_t *members = json_object_get(transfer->status, "members");
    const json_t *owner = json_object_get(transfer->owners, vip->address);

    explain_missing_report(out, members, owner, transfer->revision);
    if (out->size == 0) {
        explain_node_change(out, members, owner, json_object_get(transfer->owners, vip->with));
    }
}

static bool has_doubt(const struct transfer *transfer)
{
    struct buffer text = {0};
    bool has_any;

    for (size_t i = 0; i < transfer->vips.n && text.size == 0; i++) {
        explain_doubt(&text, transfer, &transfer->vips.all[i]);
    }
    has_any = text.size > 0;
    buffer_close(&text);
    return has_any;
}

static void append_doubt(struct buffer *out, const struct transfer *transfer,
                         const struct staged_vip *vip)
{
    struct buffer text = {0};

    explain_doubt(&text, transfer, vip);
    if (text.size > 0) {
        buffer_append_string(out, "failed   holder: ");
        text_escape(out, xalloc_string(&text), text.size);
        buffer_append_char(out, '\n');
    }
    buffer_close(&text);
}

/* A local check may rightly fail on a standby. But one that can't run there prevents each failover. */
static void append_broken_checks(struct buffer *out, const json_t *status, const char *address)
{
    const json_t *problems = json_object_get(status, "problems");

    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *problem = json_array_get(problems, i);
        const json_t *places = json_object_get(problem, "places");
        const bool is_broken = member_is(problem, "code", "local_check_broken") ||
                               member_is(problem, "code", "local_check_unreported");

        for (size_t k = 0; is_broken && k < json_array_size(places); k++) {
            if (member_is(json_array_get(places, k), "listen_address", address)) {
                buffer_append_string(out, "failed   service (");
                traffic_text_name(out, problem);
                buffer_append_string(out, "): ");
                traffic_text_member(out, problem, "cause");
                buffer_append_string(out, ".\n         Next: ");
                traffic_text_member(out, problem, "remedy");
                buffer_append_string(out, ".\n");
            }
        }
    }
}

static struct traffic_reader make_reader(const struct transfer *transfer,
                                         const struct staged_vip *vip)
{
    return (struct traffic_reader){.ctl = transfer->ctl,
                                   .collection = vip->collection,
                                   .network = vip->network,
                                   .address = vip->address};
}

static int read_revision(struct transfer *transfer, struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < transfer->vips.n; i++) {
        struct traffic_reader reader = make_reader(transfer, &transfer->vips.all[i]);
        json_t *record = NULL;

        rv = traffic_read_record(&reader, &record, error);
        transfer->revision = MAX(transfer->revision, member_integer(record, "revision"));
        json_decref(record);
    }
    return rv;
}

/* Renews OWNERS and STATUS until they leave no doubt, or for WAIT_MS. Just after `apply`, the nodes
 * have yet to report who has the VIPs, and the leader has yet to assign each to that node. */
static int await_reports(struct transfer *transfer, unsigned wait_ms, struct lbstate_error *error)
{
    int rv = read_revision(transfer, error);
    const uint64_t deadline_us = clock_monotonic_us() + wait_ms * UINT64_C(1000);

    rv = rv != LBSTATE_OK ? rv : read_owners(transfer, error);
    while (rv == LBSTATE_OK && has_doubt(transfer) && clock_monotonic_us() < deadline_us) {
        poll(NULL, 0, PAUSE_MS);
        rv = read_owners(transfer, error);
    }
    return rv;
}

static int check_all(struct transfer *transfer, unsigned wait_ms, struct lbstate_error *error)
{
    size_t n_failing = 0;
    int rv = await_reports(transfer, MIN(wait_ms, REPORTS_WAIT_MS), error);

    for (size_t i = 0; rv == LBSTATE_OK && i < transfer->vips.n; i++) {
        const struct staged_vip *vip = &transfer->vips.all[i];
        struct buffer faults = {0};

        rv = traffic_check_append_faults(make_reader(transfer, vip), &faults, error);
        if (faults.size == 0) {
            append_broken_checks(&faults, transfer->status, vip->address);
        }
        append_doubt(&faults, transfer, vip);
        if (faults.size > 0) {
            text_print_line(transfer->ctl->err, "Check failed", vip->address);
            fputs(xalloc_string(&faults), transfer->ctl->err);
            n_failing++;
        }
        buffer_close(&faults);
    }
    if (rv == LBSTATE_OK && n_failing > 0) {
        return client_fail(error, LBSTATE_REFUSED,
                           "The checks of %zu VIP%s fail, so nothing was changed. Correct that, or "
                           "use --force",
                           n_failing, n_failing > 1 ? "s" : "");
    }
    return rv;
}

static int print_done(const struct transfer *transfer, const struct staged_vip *vip,
                      struct lbstate_error *error)
{
    const char *machine = name_machine(json_object_get(transfer->owners, vip->address));
    struct buffer text = {0};
    int rv;

    buffer_printf(&text, "%s %s", vip->address, transfer->direction->done);
    if (machine[0] != '\0') {
        buffer_printf(&text, " on %s", machine);
    }
    rv = format_done(transfer->ctl, "VIP ", xalloc_string(&text), "", error);
    buffer_close(&text);
    return rv != LBSTATE_OK ? rv : ctl_check_output(transfer->ctl, error);
}

/* Gives the final stage to each VIP that has been with its new owner for STEADY_US. */
static int finish_steady(struct transfer *transfer, struct lbstate_error *error)
{
    const uint64_t now_us = clock_monotonic_us();
    struct staged_vip *const end = transfer->vips.all + transfer->vips.n;
    int rv;

    for (struct staged_vip *vip = transfer->vips.all; vip < end; vip++) {
        const json_t *owner = json_object_get(transfer->owners, vip->address);

        if (!is_pending(transfer, vip)) {
            continue;
        }
        if (!member_is(owner, "stage", stage_name(STAGE_YIELD))) {
            return client_fail(error, LBSTATE_REFUSED,
                               "Somebody has changed " STAGED_KEY
                               " of %s, or has deleted that VIP. "
                               "See `lbctl status`",
                               vip->address);
        }
        if (!member_is(owner, "answered_by", transfer->direction->answered_by)) {
            vip->since_us = 0;
        } else if (vip->since_us == 0) {
            vip->since_us = now_us;
        } else if (now_us - vip->since_us >= STEADY_US) {
            vip->wanted = transfer->direction->final;
        }
    }
    rv = staged_vips_write(transfer->ctl, &transfer->vips, error);
    for (struct staged_vip *vip = transfer->vips.all; rv == LBSTATE_OK && vip < end; vip++) {
        if (!is_pending(transfer, vip) && vip->since_us != 0) {
            vip->since_us = 0;
            rv = print_done(transfer, vip, error);
        }
    }
    return rv;
}

/* True: the other program has a VIP that it should let go, or lacks one that it should take. */
static bool needs_operator(const struct transfer *transfer)
{
    for (size_t i = 0; i < transfer->vips.n; i++) {
        const struct staged_vip *vip = &transfer->vips.all[i];
        const bool is_with_other =
            member_is(json_object_get(transfer->owners, vip->address), "answered_by", "other");

        if (is_pending(transfer, vip) && is_with_other == (transfer->direction == &to_lbstate)) {
            return true;
        }
    }
    return false;
}

static void tell_waiting(const struct transfer *transfer)
{
    struct buffer text = {0};

    buffer_printf(&text, "Waiting until the other program %s ", transfer->direction->awaited);
    append_pending(&text, transfer);
    buffer_printf(&text, ". %s.", transfer->direction->advice);
    if (transfer->ctl->arguments->values[OPTION_QUIET] == NULL) {
        text_print_line(transfer->ctl->err, "Note", xalloc_string(&text));
    }
    buffer_close(&text);
}

/* The VIPs keep the stage `yield`. Any other would fail their clients, or have two machines answer, if
 * the operator acts a moment later. */
static int time_out(const struct transfer *transfer, const struct lbstate_error *last,
                    struct lbstate_error *error)
{
    struct buffer text = {0};
    int rv;

    append_pending(&text, transfer);
    rv = client_fail(error, LBSTATE_TIMEOUT,
                     "%.200s%sStill waiting until the other program %s %.400s. lbstate answers for "
                     "those VIPs whenever nobody else does; `lbctl %s` ends that",
                     last->message, last->code != LBSTATE_OK ? ". " : "",
                     transfer->direction->awaited, xalloc_string(&text),
                     transfer->direction->opposite);
    buffer_close(&text);
    return rv;
}

static int await_owners(struct transfer *transfer, uint64_t deadline_us,
                        struct lbstate_error *error)
{
    bool has_told = false;

    for (;;) {
        struct lbstate_error last = {0};
        int rv = read_owners(transfer, &last);

        if (rv == LBSTATE_OK) {
            rv = finish_steady(transfer, error);
            if (rv != LBSTATE_OK || !has_pending(transfer)) {
                return rv;
            }
            if (!has_told && needs_operator(transfer)) {
                tell_waiting(transfer);
                has_told = true;
            }
        } else if (rv == LBSTATE_REFUSED && last.http_status / 100 == 4) {
            *error = last;
            return rv;
        }
        /* An election or a restart may pass. Meanwhile the owners may have changed unseen. */
        for (size_t i = 0; rv != LBSTATE_OK && i < transfer->vips.n; i++) {
            transfer->vips.all[i].since_us = 0;
        }
        if (clock_monotonic_us() >= deadline_us) {
            return time_out(transfer, &last, error);
        }
        poll(NULL, 0, PAUSE_MS);
    }
}

static int pass(struct transfer *transfer, unsigned wait_ms, struct lbstate_error *error)
{
    const bool must_check = transfer->direction == &to_lbstate &&
                            transfer->ctl->arguments->values[OPTION_FORCE] == NULL;
    int rv = must_check ? check_all(transfer, wait_ms, error) : LBSTATE_OK;

    for (size_t i = 0; i < transfer->vips.n; i++) {
        transfer->vips.all[i].wanted = STAGE_YIELD;
    }
    rv = rv != LBSTATE_OK ? rv : staged_vips_write(transfer->ctl, &transfer->vips, error);
    return rv != LBSTATE_OK
               ? rv
               : await_owners(transfer, clock_monotonic_us() + wait_ms * UINT64_C(1000), error);
}

static int run(struct ctl *ctl, const struct direction *direction, struct lbstate_error *error)
{
    const unsigned timeout_ms = ctl->arguments->timeout_ms;
    struct arguments arguments = *ctl->arguments;
    struct ctl each_request = *ctl;
    struct transfer transfer = {
        .ctl = &each_request, .direction = direction, .owners = xalloc_check(json_object())};
    int rv;

    arguments.timeout_ms = 0; /* It limits the whole wait, not that for the leader's answer. */
    each_request.arguments = &arguments;
    rv = staged_vips_find(ctl, direction->final, &transfer.vips, error);
    if (rv == LBSTATE_OK && transfer.vips.n > 0) {
        rv = pass(&transfer, timeout_ms != 0 ? timeout_ms : WAIT_DEFAULT_MS, error);
    } else if (rv == LBSTATE_OK) {
        rv = format_done(ctl, "Nothing to do: ",
                         direction == &to_lbstate ? "lbstate serves these VIPs already"
                                                  : "these VIPs are staged already",
                         "", error);
    }
    staged_vips_close(&transfer.vips);
    json_decref(transfer.owners);
    json_decref(transfer.status);
    return rv;
}

int verb_take_over(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, &to_lbstate, error);
}

int verb_give_back(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, &to_other, error);
}
