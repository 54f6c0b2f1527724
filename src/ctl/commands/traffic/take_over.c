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
    struct status_reading status; /* The last one; may be none. */
    int64_t revision;             /* The newest one of the VIPs' records. */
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

/* Returns who has ADDRESS by the last status. Its texts are "" if that doesn't list it. */
static const struct status_staged *find_owner(const struct transfer *transfer, const char *address)
{
    static const struct status_staged none = {
        .address = "", .stage = "", .holder = "", .answered_by = "", .member = ""};
    const struct traffic_status *status = &transfer->status.body;

    for (size_t i = 0; i < status->n_staged; i++) {
        if (strcmp(status->staged[i].address, address) == 0) {
            return &status->staged[i];
        }
    }
    return &none;
}

static const char *mac_of(const struct status_staged *owner)
{
    return owner->mac.set ? owner->mac.value : "";
}

/* Returns the node or the MAC address at which the other program has the address of OWNER, or else
 * its holder; or "". */
static const char *name_machine(const struct status_staged *owner)
{
    if (strcmp(owner->answered_by, "other") != 0) {
        return traffic_member_name(owner->holder);
    }
    return owner->member[0] != '\0' ? traffic_member_name(owner->member) : mac_of(owner);
}

/* Appends "192.0.2.80 (n1), 192.0.2.81 (n2)". */
static void append_pending(struct buffer *out, const struct transfer *transfer)
{
    struct mention names = {0};

    for (size_t i = 0; i < transfer->vips.n; i++) {
        const struct staged_vip *vip = &transfer->vips.all[i];
        const char *machine = name_machine(find_owner(transfer, vip->address));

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

/* Renews the status. LBSTATE_TIMEOUT: no leader has answered. */
static int read_owners(struct transfer *transfer, struct lbstate_error *error)
{
    int rv = traffic_read_problems(transfer->ctl, &transfer->status, error);

    if (transfer->status.body.own_view) {
        status_reading_close(&transfer->status);
        return client_fail(error, LBSTATE_TIMEOUT, "No leader answers");
    }
    return rv;
}

static bool is_serving(const struct status_node *member)
{
    return traffic_lease_of(member)->fresh && member->lease->body.phase == LEASE_SERVING;
}

/* The status doesn't tell which member has MAC. Nor does it tell a witness from a node on which
 * lbtrafficd has yet to be installed. So the operator must see all members that it may be. */
static void explain_unknown_machine(struct buffer *out, const struct traffic_status *status,
                                    const char *mac)
{
    size_t n = 0;

    for (size_t i = 0; i < status->n_members; i++) {
        const struct status_node *member = &status->members[i];

        if (is_serving(member)) {
            continue;
        }
        if (n++ == 0) {
            buffer_printf(out, "The machine %s has it. That may be ", mac);
        }
        buffer_printf(out, "%s%s", n > 1 ? " or " : "", member->name);
    }
    if (n > 0) {
        buffer_append_string(out, ", whose lbtrafficd doesn't serve, so another node would get it. "
                                  "Start lbtrafficd there. If that is only a witness, and no other "
                                  "check fails, use --force.");
    }
}

/* Appends to the empty OUT why the node on which the other program has the address of OWNER wouldn't
 * serve it, if so. The clients of a database would then reach its replica, which may pass all checks.
 * WITH is the item of the VIP that its traffic.with names. */
static void explain_node_change(struct buffer *out, const struct traffic_status *status,
                                const struct status_staged *owner, const struct status_staged *with)
{
    const char *node = owner->member;
    const char *mac = mac_of(owner);

    if (mac[0] != '\0') {
        explain_unknown_machine(out, status, mac);
    }
    for (size_t i = 0; i < status->n_members && out->size == 0; i++) {
        const struct status_node *member = &status->members[i];
        const char *name = member->name;

        if (strcmp(name, node) == 0 && member->evacuated) {
            buffer_printf(out,
                          "The other program has it on %s, which is evacuated, so another node "
                          "would get it. Run `lbctl cluster restore %s`.",
                          name, name);
        } else if (strcmp(name, node) == 0 &&
                   (strcmp(owner->holder, name) != 0 ||
                    (with->address[0] != '\0' && strcmp(with->holder, name) != 0))) {
            buffer_printf(out,
                          "The other program has it on %s, but another node would get it. Check "
                          "the VIPs that traffic.with ties to it.",
                          name);
        }
    }
}

/* Appends to the empty OUT why the status may not show yet who has the address of OWNER, if so. */
static void explain_missing_report(struct buffer *out, const struct traffic_status *status,
                                   const struct status_staged *owner, int64_t revision)
{
    for (size_t i = 0; i < status->n_members && out->size == 0; i++) {
        const struct status_node *member = &status->members[i];

        if (is_serving(member) && member->lease->body.revision < revision) {
            buffer_printf(out, "%s has yet to report on this record. Repeat the command.",
                          member->name);
        }
    }
    if (out->size == 0 && strcmp(owner->answered_by, "unknown") == 0) {
        buffer_append_string(out, "No node has reported who has it. See `lbctl status`.");
    }
}

/* Appends to the empty OUT why the last status speaks against a take-over of VIP, if it does. */
static void explain_doubt(struct buffer *out, const struct transfer *transfer,
                          const struct staged_vip *vip)
{
    const struct status_staged *owner = find_owner(transfer, vip->address);

    explain_missing_report(out, &transfer->status.body, owner, transfer->revision);
    if (out->size == 0) {
        explain_node_change(out, &transfer->status.body, owner, find_owner(transfer, vip->with));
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
static void append_broken_checks(struct buffer *out, const struct traffic_status *status,
                                 const char *address)
{
    for (size_t i = 0; i < status->n_problems; i++) {
        const struct status_problem *problem = &status->problems[i];
        const bool is_broken = strcmp(problem->code, "local_check_broken") == 0 ||
                               strcmp(problem->code, "local_check_unreported") == 0;

        for (size_t k = 0; is_broken && k < problem->n_places; k++) {
            if (strcmp(problem->places[k].address, address) == 0) {
                buffer_append_string(out, "failed   service (");
                traffic_text_name(out, problem->member);
                buffer_append_string(out, "): ");
                text_escape_string(out, problem->cause);
                buffer_append_string(out, ".\n         Next: ");
                text_escape_string(out, problem->remedy);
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

/* Renews the status until it leaves no doubt, or for WAIT_MS. Just after `apply`, the nodes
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
            append_broken_checks(&faults, &transfer->status.body, vip->address);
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
    const char *machine = name_machine(find_owner(transfer, vip->address));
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
        const struct status_staged *owner = find_owner(transfer, vip->address);

        if (!is_pending(transfer, vip)) {
            continue;
        }
        if (strcmp(owner->stage, stage_name(STAGE_YIELD)) != 0) {
            return client_fail(error, LBSTATE_REFUSED,
                               "Somebody has changed " STAGED_KEY
                               " of %s, or has deleted that VIP. "
                               "See `lbctl status`",
                               vip->address);
        }
        if (strcmp(owner->answered_by, transfer->direction->answered_by) != 0) {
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
            strcmp(find_owner(transfer, vip->address)->answered_by, "other") == 0;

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
    struct transfer transfer = {.ctl = &each_request, .direction = direction};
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
    status_reading_close(&transfer.status);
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
