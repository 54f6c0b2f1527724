/* The phases follow each other, but a signal or the command's end skips some. The lease is renewed in
 * the first three. Each turn of the loop does what its phase still lacks, so a failed request needs no
 * other handling than a further turn. */
#include "ctl/commands/register/lifetime.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "ctl/advice.h"
#include "ctl/args.h"
#include "ctl/commands/register/listening.h"
#include "ctl/commands/register/supervision.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"

#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#define SECOND_US   UINT64_C(1000000)
#define POLL_US     (SECOND_US / 5) /* Between two looks at the server or at the drain. */
#define PATIENCE_US (5 * SECOND_US) /* A server that takes longer to listen gets a warning. */
#define REMOVAL_US  (5 * SECOND_US) /* Afterwards the removal is left to the expiry. */
#define ECHO_US     (SECOND_US / 2) /* timeout(1) and others send their signal twice. */

/* Between two looks for another server with the backend's name, and after a warning of one. */
#define RIVAL_CHECK_US (60 * SECOND_US)
#define RIVAL_QUIET_US (3600 * SECOND_US)

enum phase {
    PHASE_STARTING, /* The backend is drained, until its server listens. */
    PHASE_SERVING,
    PHASE_DRAINING,
    PHASE_REMOVING,
    PHASE_ENDED
};

struct lifetime {
    struct ctl *ctl;
    struct registration *registration;
    struct supervision supervision;
    uint64_t period_us; /* Of the renewals. */
    uint64_t drain_us;

    enum phase phase;
    bool is_inherited; /* The backend existed before. Whoever registered it may still run. */
    /* Starting: when to warn of the server. Draining and removing: when to give up. */
    uint64_t deadline_us;
    uint64_t renewal_us;          /* When the next one is due. */
    uint64_t rival_check_us;      /* The first renewal from then on has that check before it. */
    struct lbstate_error failure; /* Of the last turn; its code is LBSTATE_OK if there was none. */
    int stop_signal;              /* The last one; 0: none has come. */
    uint64_t stop_us;             /* When the first one came. */
};

static void tell(const struct lifetime *life, const char *lead, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Standard output belongs to the command. --quiet leaves the warnings, because nobody else sees them. */
static void tell(const struct lifetime *life, const char *lead, const char *format, ...)
{
    struct buffer text = {0};
    va_list args;

    if (strcmp(lead, "Note") == 0 && !advice_is_wanted(life->ctl)) {
        return;
    }
    buffer_printf(&text, "Backend %s ", member_text(life->registration->wanted, "name"));
    va_start(args, format);
    buffer_vprintf(&text, format, args);
    va_end(args);
    text_print_line(life->ctl->err, lead, xalloc_string(&text));
    fflush(life->ctl->err);
    buffer_close(&text);
}

static bool has_state(const struct lifetime *life, const char *state)
{
    return member_is(life->registration->stored, "state", state);
}

static void enter(struct lifetime *life, enum phase phase, uint64_t duration_us)
{
    life->phase = life->registration->may_exist ? phase : PHASE_ENDED;
    life->deadline_us = clock_monotonic_us() + duration_us;
}

/* -- The phases ------------------------------------------------------------ */

/* A predecessor that stops drains the backend, and then removes it. That drain must not last. */
static void note_return(struct lifetime *life)
{
    if (life->is_inherited && life->phase == PHASE_SERVING) {
        enter(life, PHASE_STARTING, PATIENCE_US);
    }
    life->is_inherited = false;
    tell(life, "Warning", "had vanished, and is registered again%s",
         life->phase != PHASE_SERVING || has_state(life, "active")
             ? ""
             : ". It gets no clients until `lbctl lb backend enable`");
}

/* A renewal overwrites the other server's target, so its answer doesn't show that server. */
static void check_for_rival(struct lifetime *life)
{
    struct lbstate_error ignored; /* The renewal reports it. */
    bool has_rival = false;

    if (life->registration->stored == NULL || life->phase >= PHASE_DRAINING ||
        life->failure.code != LBSTATE_OK || clock_monotonic_us() < life->rival_check_us) {
        return;
    }
    if (registration_check_successor(life->registration, &has_rival, &ignored) == LBSTATE_OK &&
        has_rival) {
        tell(life, "Warning",
             "has got another target, and gets this one back. If two servers register with this "
             "name, they replace each other. Give each server its own NAME");
    }
    life->rival_check_us = clock_monotonic_us() + (has_rival ? RIVAL_QUIET_US : RIVAL_CHECK_US);
}

static int renew(struct lifetime *life, struct lbstate_error *error)
{
    const bool is_first = life->registration->stored == NULL;
    const int rv = registration_renew(life->registration, error);
    const uint64_t now_us = clock_monotonic_us();

    if (rv != LBSTATE_OK) {
        return rv;
    }
    /* The leader judges the leases of other backends by this rhythm, so a late answer doesn't shift it. */
    if (life->renewal_us <= now_us) {
        life->renewal_us += ((now_us - life->renewal_us) / life->period_us + 1) * life->period_us;
    }
    if (is_first) {
        life->is_inherited = !life->registration->is_new;
        if (life->is_inherited && has_state(life, "drain")) {
            tell(life, "Warning", "was left drained. It is enabled when its server listens");
        }
    } else if (life->registration->is_new) {
        note_return(life);
    }
    return LBSTATE_OK;
}

/* A predecessor that was killed may have left the backend active, or drained. But it never disables one. */
static int start(struct lifetime *life, struct lbstate_error *error)
{
    struct lbstate_error reason;
    const bool listens = life->ctl->arguments->values[OPTION_NO_PROBE] != NULL ||
                         listening_test(life->registration->stored, &reason);
    const char *state = listens ? "active" : "drain";

    if (!has_state(life, state) && !has_state(life, "off")) {
        const int rv = registration_set_state(life->registration, state, error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
    if (listens && has_state(life, "off")) {
        tell(life, "Warning", "is disabled, and stays so until `lbctl lb backend enable`");
    } else if (listens) {
        tell(life, "Note", "is active");
    } else if (clock_monotonic_us() >= life->deadline_us) {
        tell(life, "Warning", "gets no clients until its server listens. %s", reason.message);
        life->deadline_us = CLOCK_NEVER_US;
    }
    life->phase = listens ? PHASE_SERVING : PHASE_STARTING;
    return LBSTATE_OK;
}

static int drain(struct lifetime *life, struct lbstate_error *error)
{
    bool is_drained = false;
    int rv = LBSTATE_OK;

    if (has_state(life, "active")) {
        rv = registration_set_state(life->registration, "drain", error);
    }
    rv = rv != LBSTATE_OK ? rv : registration_check_drain(life->registration, &is_drained, error);
    if (is_drained) {
        enter(life, PHASE_REMOVING, REMOVAL_US);
    }
    return rv;
}

/* A server that stops must neither take its name back from a successor, nor drain or remove that. */
static int yield_to_successor(struct lifetime *life, struct lbstate_error *error)
{
    bool has_successor = false;
    const int rv = life->registration->stored == NULL
                       ? LBSTATE_OK
                       : registration_check_successor(life->registration, &has_successor, error);

    if (has_successor) {
        /* A successor that already served doesn't end this server's drain. */
        tell(life, "Warning", "has got another target, and is left to that server%s",
             has_state(life, "drain") ? ". If it stays drained, run `lbctl lb backend enable`"
                                      : "");
        life->phase = PHASE_ENDED;
    }
    return rv;
}

static int remove_backend(struct lifetime *life, struct lbstate_error *error)
{
    int rv = yield_to_successor(life, error);

    if (life->phase == PHASE_ENDED) {
        return rv;
    }
    rv = rv != LBSTATE_OK ? rv : registration_remove(life->registration, error);
    if (rv == LBSTATE_OK) {
        tell(life, "Note", "is removed");
    }
    if (rv == LBSTATE_OK || registration_is_refused(life->registration, error) ||
        clock_monotonic_us() >= life->deadline_us) {
        life->phase = PHASE_ENDED;
    }
    return rv;
}

/* -- The loop -------------------------------------------------------------- */

/* Warns once of each sort of failure in a row, because the attempts may go on for days. */
static void note_outcome(struct lifetime *life, int code, const struct lbstate_error *error)
{
    if (code == LBSTATE_OK && life->failure.code != LBSTATE_OK && life->phase == PHASE_SERVING) {
        tell(life, "Note", "is renewed again");
    }
    if (code != LBSTATE_OK && life->phase != PHASE_ENDED &&
        (life->failure.code == LBSTATE_OK ||
         (error->http_status != life->failure.http_status &&
          registration_is_refused(life->registration, error)))) {
        tell(life, "Warning", "%s: %s",
             life->phase == PHASE_DRAINING && has_state(life, "active")
                 ? "gets new clients until its drain is stored"
                 : "needs another attempt",
             error->message);
    }
    life->failure = code == LBSTATE_OK ? (struct lbstate_error){0} : *error;
}

/* Returns only an error that ends the registration. */
static int take_turn(struct lifetime *life, struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    if (life->phase == PHASE_DRAINING && clock_monotonic_us() >= life->deadline_us) {
        tell(life, "Warning", "isn't drained after --drain-timeout, and may still have clients");
        enter(life, PHASE_REMOVING, REMOVAL_US);
    }
    if (life->phase == PHASE_DRAINING) {
        rv = yield_to_successor(life, error);
    }
    /* After a failure, the answer also tells what has become of the backend. */
    if (rv == LBSTATE_OK && life->phase < PHASE_REMOVING &&
        (life->failure.code != LBSTATE_OK || clock_monotonic_us() >= life->renewal_us)) {
        check_for_rival(life);
        rv = renew(life, error);
    }
    if (rv != LBSTATE_OK && registration_is_refused(life->registration, error)) {
        if (life->registration->stored == NULL) {
            return rv;
        }
        if (life->phase == PHASE_DRAINING) {
            enter(life, PHASE_REMOVING, REMOVAL_US);
        }
    }
    if (rv == LBSTATE_OK && life->phase == PHASE_STARTING) {
        rv = start(life, error);
    }
    if (rv == LBSTATE_OK && life->phase == PHASE_DRAINING) {
        rv = drain(life, error);
    }
    if (life->phase == PHASE_REMOVING) {
        rv = remove_backend(life, error);
    }
    note_outcome(life, rv, error);
    return LBSTATE_OK;
}

static uint64_t next_turn_us(const struct lifetime *life)
{
    const uint64_t now_us = clock_monotonic_us();

    if (life->failure.code != LBSTATE_OK) {
        return now_us + MIN(life->period_us / 8, SECOND_US);
    }
    return life->phase == PHASE_SERVING ? life->renewal_us
                                        : MIN(life->renewal_us, now_us + POLL_US);
}

static void await_turn(struct lifetime *life)
{
    const enum supervision_event event =
        supervision_wait(&life->supervision, next_turn_us(life), &life->stop_signal);
    struct lbstate_error ignored;

    if (event == SUPERVISION_EXIT && life->is_inherited && life->phase < PHASE_DRAINING &&
        json_array_size(json_object_get(life->registration->stored, "ports")) > 0 &&
        listening_test(life->registration->stored, &ignored)) {
        tell(life, "Warning", "is left to its lease, because another server listens there");
        life->phase = PHASE_ENDED;
    } else if (event == SUPERVISION_EXIT) {
        /* Its connections have ended with it. */
        enter(life, PHASE_REMOVING, REMOVAL_US);
    } else if (event == SUPERVISION_STOP && life->phase < PHASE_DRAINING) {
        life->stop_us = clock_monotonic_us();
        life->renewal_us = life->stop_us; /* Its answer has the present state. */
        enter(life, PHASE_DRAINING, life->drain_us);
        if (life->phase == PHASE_DRAINING) {
            tell(life, "Note", "is draining. A second signal ends the wait");
            life->failure = (struct lbstate_error){0}; /* A failed drain gets its own warning. */
        }
    } else if (event == SUPERVISION_STOP && clock_monotonic_us() >= life->stop_us + ECHO_US) {
        enter(life, PHASE_REMOVING, 0);
    }
}

static int follow_phases(struct lifetime *life, struct lbstate_error *error)
{
    const struct arguments *arguments = life->ctl->arguments;
    /* A refusal keeps the command from starting. An API that is away doesn't: it may be booting, too. */
    int rv = take_turn(life, error);

    if (rv == LBSTATE_OK && arguments->n_command_words > 0) {
        rv = supervision_start(&life->supervision, arguments->command, arguments->n_command_words,
                               error);
    }
    while (rv == LBSTATE_OK && life->phase != PHASE_ENDED) {
        await_turn(life);
        if (life->phase != PHASE_ENDED) {
            rv = take_turn(life, error);
        }
    }
    return rv;
}

int lifetime_run(struct registration *registration, unsigned drain_s, struct lbstate_error *error)
{
    const uint64_t now_us = clock_monotonic_us();
    struct lifetime life = {
        .ctl = registration->ctl,
        .registration = registration,
        .period_us = (uint64_t)member_integer(registration->wanted, "ttl") * SECOND_US / 3,
        .drain_us = drain_s * SECOND_US,
        .deadline_us = now_us + PATIENCE_US,
        .renewal_us = now_us,
    };
    int rv = supervision_open(&life.supervision, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = follow_phases(&life, error);
    if (rv == LBSTATE_OK && registration->may_exist && life.failure.code != LBSTATE_OK) {
        tell(&life, "Warning", "may not be removed until its lease expires");
        *error = life.failure;
        rv = life.ctl->arguments->n_command_words > 0 ? LBSTATE_OK : (int)error->code;
    }
    supervision_stop(&life.supervision, life.stop_signal != 0 ? life.stop_signal : SIGTERM);
    life.ctl->exit_code = life.supervision.exit_code;
    supervision_close(&life.supervision);
    return rv;
}
