/* What the judge says in each of many situations, and when. client_model.h simulates them.
 *
 * No seed may give a worse level than its row, or blame something else. Chance decides when enough
 * clients have come, so one seed in four may miss a row's times.
 *
 * Each row also runs with reactions. In no seed may they leave its clients worse off, except for the
 * seconds until a new fault can be noticed.
 *
 * JUDGE_SEEDS=1000 runs more seeds. An argument selects the rows with that pattern, such as "*UDP*",
 * and prints their figures. JUDGE_TRACE=7 runs only that seed, and prints each change of a verdict. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/model/client_model.h"
#include "traffic/dataplane/samples/attempts.h"
#include "traffic/model/judge/transfer_progress.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* A row gets so many seeds. One with more samples gets fewer, as chance matters less there. */
#define SEEDS         4
#define USUAL_SAMPLES 400

/* So many sampled connections of a port show that a backend has begun to fail. */
#define NOTICE_SAMPLES 24

struct expectation {
    enum verdict_level most;
    enum verdict_level least; /* From BY_S after the change until its end. */
    unsigned by_s;
    unsigned ends_s;        /* The verdict has ended so long after the change's end; 0 for 8 s. */
    uint32_t backends;      /* The verdict blames one of these, or none if this is 0. */
    enum outcome_kind kind; /* OUTCOME_OPEN for any. */
    bool is_routed;         /* The verdict says that only routed clients fail. */
    bool is_alike;          /* The verdict says that all backends fail alike. */
    bool is_at_one;         /* The verdict says that only one backend has had clients. */
    bool is_traced;         /* The row is about the verdict from the traces. */
    unsigned saved_percent; /* Reactions prevent at least this share of the failures. */
};

struct row {
    const char *name;
    struct expectation expected;
    struct situation situation;
};

/* clang-format off */
#define PASSES      {.most = VERDICT_NONE}
#define MAY_WARN    {.most = VERDICT_DOUBT}
#define MAY_WARN_OF(BACKENDS) {.most = VERDICT_DOUBT, .backends = (BACKENDS)}
#define WARNS(...)  {.most = VERDICT_DOUBT, .least = VERDICT_DOUBT, .by_s = __VA_ARGS__}
#define FAILS(...)  {.most = VERDICT_FAULT, .least = VERDICT_FAULT, .by_s = __VA_ARGS__}
/* With few outcomes of each client, the level may change between a doubt and a fault. */
#define SHOWS(...)  {.most = VERDICT_FAULT, .least = VERDICT_DOUBT, .by_s = __VA_ARGS__}
#define SAVES(PERCENT) {.most = VERDICT_FAULT, .backends = UINT32_MAX, .saved_percent = (PERCENT)}
#define TRACES_PASS {.is_traced = true}
#define TRACES_SHOW(KIND, ...) FAILS(__VA_ARGS__, .is_traced = true, .kind = (KIND))

/* A number of clients, and their connections a second. */
#define RANDOM(N, ...) {.n = (N), .per_s = __VA_ARGS__}
#define STEADY(N, ...) {.n = (N), .is_steady = true, .per_s = __VA_ARGS__}
#define LINK           .is_on_link = true
#define LARGE          .gets_large_replies = true
#define EARLIER        .stages = BEFORE
#define MEANWHILE      .stages = DURING
#define CROWDS(...)    .crowds = {__VA_ARGS__}

#define FEW    CROWDS(STEADY(4, 6))
#define QUIET  CROWDS(RANDOM(4, 0.3)), .before_s = 600, .during_s = 120
#define BUSY   CROWDS(RANDOM(200, 30))
#define PUBLIC CROWDS(RANDOM(ENDLESS, 20))
#define HOURS  .during_s = 7200
#define SLOWLY .before_s = 1800, .during_s = 3000, .after_s = 700
#define RARE   CROWDS(RANDOM(6, 0.04)), SLOWLY

/* Each of many clients comes only every four minutes. Half of them are routed. */
#define SPARSE CROWDS(RANDOM(40, 0.17), RANDOM(40, 0.17, LINK)), .before_s = 300, .during_s = 240, .after_s = 120

#define CHANGE(...) .change = {.kind = __VA_ARGS__}
#define AND(...)    .second_change = {.kind = __VA_ARGS__}
#define USUAL(...)  .usual = {.kind = __VA_ARGS__}
#define IGNORED     OUTCOME_NOT_ACCEPTED
#define FIREWALLED  OUTCOME_NOT_ACCEPTED, .is_at_node = true
#define REFUSED     OUTCOME_NOT_ACCEPTED, .is_refusal = true
#define UNFINISHED  OUTCOME_UNFINISHED
#define HANG        OUTCOME_ABANDONED
#define CLOSED      OUTCOME_CLOSED
#define SMALL_MTU   OUTCOME_LARGE_REPLY_LOST
#define SLOW(S)     OUTCOME_SERVED, .wait_s = (S)
#define IDLE        OUTCOME_LEFT_SILENT, .wait_s = FOREVER
#define AT_FIRST    .backends = 1
#define UDP         .is_udp = true
#define DSR         .is_direct = true
#define UNCHECKED   .is_unchecked = true
#define UNWATCHED   .is_unwatched = true
#define SEEN        .sees_clients = true
#define LOSSY       .loses_probes = true
#define ROLLING(N, S, PAUSE_S) .n_backends = (N), .rolls = true, .during_s = (S), .after_s = (PAUSE_S), .n_repeats = 2 * (N) - 1
#define MOVED       .memory = HAS_SUMMARY

static const struct row rows[] = {
    /* The handshakes of a whole port. */
    {"all replies are lost", FAILS(9, .kind = UNFINISHED, .is_alike = true), {FEW, CHANGE(UNFINISHED)}},
    {"all replies are lost with DSR", FAILS(9, .kind = OUTCOME_PASSED_ON), {FEW, DSR, CHANGE(UNFINISHED)}},
    {"all backends ignore SYNs", FAILS(9, .kind = IGNORED, .is_alike = true), {BUSY, CHANGE(IGNORED)}},
    {"a floating address ignores SYNs", FAILS(9), {CROWDS(STEADY(1, 2, LINK)), .is_floating = true, CHANGE(IGNORED)}},
    {"the only client loses its replies", FAILS(9), {CROWDS(STEADY(1, 1)), CHANGE(UNFINISHED)}},
    {"the only client loses its replies with DSR", FAILS(9), {CROWDS(STEADY(1, 1)), DSR, CHANGE(UNFINISHED)}},
    {"the only client comes every 10 s", FAILS(34, .ends_s = 14), {CROWDS(STEADY(1, 0.1)), CHANGE(UNFINISHED)}},
    {"a quiet port loses its replies", FAILS(35, .ends_s = 15), {QUIET, CHANGE(UNFINISHED)}},
    {"a public port loses its replies", FAILS(9), {PUBLIC, CHANGE(UNFINISHED)}},
    {"a public port loses its replies with DSR", FAILS(9), {PUBLIC, DSR, CHANGE(UNFINISHED)}},
    {"replies are lost after a pause", FAILS(9), {FEW, .pause_s = 1800, CHANGE(UNFINISHED)}},
    {"replies are lost for an hour", FAILS(9), {CROWDS(STEADY(4, 1)), .during_s = 3000, CHANGE(UNFINISHED)}},
    {"replies are lost again and again", FAILS(9), {FEW, CHANGE(UNFINISHED), .during_s = 20, .after_s = 20, .n_repeats = 5}},
    {"the failing clients stay away", FAILS(9, .ends_s = 34), {CROWDS(STEADY(4, 6, .stages = BEFORE | DURING)), CHANGE(UNFINISHED)}},
    {"the link hides no routed clients", FAILS(9, .is_routed = true), {CROWDS(STEADY(2, 2), STEADY(1, 3, LINK)), CHANGE(UNFINISHED, .crowd = 1)}},
    {"the link hides no routed clients with DSR", FAILS(11, .is_routed = true), {CROWDS(STEADY(2, 2), STEADY(1, 3, LINK)), DSR, CHANGE(UNFINISHED, .crowd = 1)}},
    {"a busy link hides no routed clients", FAILS(20, .is_routed = true, .ends_s = 12), {CROWDS(RANDOM(5, 2), RANDOM(50, 20, LINK)), CHANGE(UNFINISHED, .crowd = 1)}},
    {"a sparse port loses the replies to routed clients", SHOWS(60, .is_routed = true, .ends_s = 34), {SPARSE, CHANGE(UNFINISHED, .crowd = 1)}},
    {"a flood hides no fault", FAILS(9), {CROWDS(STEADY(4, 6), RANDOM(ENDLESS, 200, MEANWHILE, .is_forged = true)), CHANGE(UNFINISHED)}},
    {"a failover takes 3 s", PASSES, {BUSY, CHANGE(UNFINISHED), .during_s = 3}},
    {"a failover comes every minute", PASSES, {FEW, CHANGE(UNFINISHED), .during_s = 3, .after_s = 57, .n_repeats = 5}},
    {"a client vanishes in two handshakes", PASSES, {CROWDS(STEADY(1, 0.2)), CHANGE(UNFINISHED), .during_s = 10}},

    /* Shares of the connections. */
    {"a limit admits one connection of six", FAILS(20, .ends_s = 15), {FEW, CHANGE(FIREWALLED, .over_per_s = 1)}},
    {"a limit admits 3 connections of 58", FAILS(20, .ends_s = 15), {FEW, CHANGE(FIREWALLED, .percent = 95)}},
    {"a limit drops SYNs and SYN-ACKs", FAILS(20, .ends_s = 15), {FEW, .during_s = 150, CHANGE(FIREWALLED, .percent = 85), AND(IGNORED, .percent = 65)}},
    {"a limit drops SYNs and SYN-ACKs of many", FAILS(20, .ends_s = 15), {BUSY, .n_backends = 8, CHANGE(FIREWALLED, .percent = 85), AND(IGNORED, .percent = 65)}},
    {"a limit admits a tenth of many clients", FAILS(15, .ends_s = 15), {BUSY, CHANGE(FIREWALLED, .over_per_s = 3)}},
    {"a limit admits a tenth at a public port", MAY_WARN, {PUBLIC, CHANGE(IGNORED, .over_per_s = 2)}},
    {"a limit admits a tenth of new and old clients", FAILS(20, .ends_s = 15), {CROWDS(RANDOM(ENDLESS, 15), RANDOM(100, 5)), CHANGE(IGNORED, .over_per_s = 2)}},
    {"many frames are lost", FAILS(25, .ends_s = 15), {FEW, CHANGE(UNFINISHED, .percent = 50), AND(OUTCOME_REPLY_LOST, .percent = 60)}},
    {"a cable loses a third of the frames of many clients", FAILS(30, .ends_s = 20), {CROWDS(RANDOM(80, 10)), CHANGE(UNFINISHED, .percent = 30), AND(OUTCOME_REPLY_LOST, .percent = 40)}},
    {"half of the flows are lost", FAILS(25, .ends_s = 15, .is_alike = true), {FEW, CHANGE(IGNORED, .percent = 50)}},
    {"half of the flows of many clients are lost", FAILS(20, .ends_s = 15, .is_alike = true), {BUSY, CHANGE(IGNORED, .percent = 50)}},
    {"half of the flows to 32 backends are lost", FAILS(20, .ends_s = 15), {BUSY, .n_backends = 32, CHANGE(IGNORED, .percent = 50)}},
    {"half of the flows are lost for 10 minutes", FAILS(25, .ends_s = 15), {FEW, .during_s = 600, CHANGE(IGNORED, .percent = 50)}},
    {"most flows of a slow port are lost", FAILS(30, .ends_s = 25), {CROWDS(RANDOM(6, 1)), CHANGE(UNFINISHED, .percent = 80)}},
    {"most flows to 8 backends are lost", FAILS(20, .ends_s = 15), {FEW, .n_backends = 8, .during_s = 150, CHANGE(IGNORED, .percent = 80)}},
    {"nine requests of ten hang", SHOWS(15, .ends_s = 15), {BUSY, CHANGE(HANG, .percent = 90)}},
    {"a tenth of the handshakes begin to fail", PASSES, {BUSY, CHANGE(UNFINISHED, .percent = 10), .during_s = 300}},
    {"a fifth of the clients grow impatient", MAY_WARN, {BUSY, CHANGE(HANG, .percent = 20), .during_s = 300}},
    {"a scanner behind a CDN is rejected", MAY_WARN, {CROWDS(STEADY(4, 1), RANDOM(4, 6)), CHANGE(CLOSED, .crowd = 2)}},
    {"most searches are cancelled", MAY_WARN, {CROWDS(STEADY(4, 1), RANDOM(4, 6)), CHANGE(HANG, .crowd = 2, .wait_s = 0.7)}},
    {"a UDP service is slow for most questions", MAY_WARN, {CROWDS(STEADY(4, 1), RANDOM(4, 6)), UDP, CHANGE(HANG, .crowd = 2)}},
    {"half of the requests begin to be rejected", MAY_WARN, {BUSY, CHANGE(CLOSED, .percent = 50)}},

    /* The node loses packets, also those of its probes. The second try saves many handshakes. */
    {"a lossy node fails a quarter in each phase", FAILS(15, .kind = IGNORED, .is_alike = true, .ends_s = 13), {FEW, LOSSY, CHANGE(IGNORED, .percent = 25), AND(OUTCOME_REPLY_LOST, .percent = 25)}},
    {"a lossy node fails a third in each phase", FAILS(12, .kind = IGNORED, .is_alike = true, .ends_s = 15), {FEW, LOSSY, .during_s = 300, CHANGE(IGNORED, .percent = 33), AND(OUTCOME_REQUEST_LOST, .percent = 33)}},
    {"a lossy node fails a fifth of many clients", FAILS(18, .kind = IGNORED, .is_alike = true, .ends_s = 13), {BUSY, LOSSY, CHANGE(IGNORED, .percent = 20)}},
    {"a lossy node fails few handshakes", PASSES, {BUSY, LOSSY, CHANGE(IGNORED, .percent = 3)}},
    {"a lossy node fails for 3 s", PASSES, {BUSY, LOSSY, CHANGE(IGNORED, .percent = 70), .during_s = 3}},
    {"a lossy node fails one client", MAY_WARN, {FEW, LOSSY, CHANGE(IGNORED, .n_clients = 1)}},
    {"a lossy node fails only strangers", PASSES, {CROWDS(STEADY(4, 4), RANDOM(20, 4, MEANWHILE)), LOSSY, CHANGE(IGNORED, .crowd = 2)}},
    {"silent backends restart in turn", PASSES, {BUSY, LOSSY, ROLLING(5, 4, 1), CHANGE(IGNORED, AT_FIRST)}},
    {"a lossy node fails at one backend", FAILS(14, AT_FIRST), {FEW, LOSSY, CHANGE(IGNORED, AT_FIRST)}},

    /* Some of the clients. */
    {"the way back to two clients of three is lost", FAILS(15, .ends_s = 15), {CROWDS(RANDOM(60, 10)), CHANGE(UNFINISHED, .n_clients = 40)}},
    {"the way back to half of the clients is lost", FAILS(25, .ends_s = 15), {CROWDS(RANDOM(60, 10)), CHANGE(UNFINISHED, .n_clients = 30)}},
    {"two of three clients fail with DSR", FAILS(15, .ends_s = 15), {CROWDS(STEADY(3, 3)), DSR, CHANGE(UNFINISHED, .n_clients = 2)}},
    {"a tenth of the clients lose their uplink", MAY_WARN, {BUSY, CHANGE(UNFINISHED, .n_clients = 20)}},
    {"a third of the clients have a lossy uplink", PASSES, {CROWDS(RANDOM(80, 4), RANDOM(40, 2)), CHANGE(UNFINISHED, .crowd = 2, .percent = 15), AND(OUTCOME_REPLY_LOST, .crowd = 2, .percent = 15)}},
    {"two of four clients lose their uplink", WARNS(30, .ends_s = 15), {FEW, CHANGE(UNFINISHED, .n_clients = 2)}},
    {"two of four lose their uplink at night", WARNS(10, .ends_s = 34), {CROWDS(STEADY(2, 1), STEADY(2, 1, EARLIER)), CHANGE(UNFINISHED)}},
    {"two of eight lose their uplink at night", WARNS(10), {CROWDS(STEADY(2, 1), STEADY(6, 1, EARLIER)), CHANGE(UNFINISHED)}},
    {"one of two loses its uplink at night", WARNS(10), {CROWDS(STEADY(1, 1), STEADY(1, 1, EARLIER)), CHANGE(UNFINISHED)}},
    {"one of two loses its uplink", MAY_WARN, {CROWDS(STEADY(1, 3), STEADY(1, 1)), CHANGE(UNFINISHED, .crowd = 1)}},
    {"one of two loses its uplink for hours", MAY_WARN, {CROWDS(STEADY(1, 0.5), STEADY(1, 0.01)), .before_s = 120, HOURS, CHANGE(UNFINISHED, .crowd = 1)}},
    {"one of two fails beside strangers", WARNS(10), {CROWDS(STEADY(1, 1), STEADY(1, 1, EARLIER), STEADY(3, 1, MEANWHILE)), CHANGE(UNFINISHED)}},
    {"one routed client fails, and the link has one", WARNS(10), {CROWDS(STEADY(1, 1), STEADY(1, 1, LINK, EARLIER)), DSR, CHANGE(UNFINISHED)}},
    {"the busiest client of many fails", MAY_WARN, {CROWDS(STEADY(1, 50), RANDOM(20, 1)), CHANGE(UNFINISHED, .crowd = 1)}},
    {"a backend bans two of twenty with DSR", WARNS(10), {CROWDS(STEADY(2, 2), STEADY(18, 2, EARLIER)), DSR, .n_backends = 1, CHANGE(IGNORED)}},
    {"the node bans its only client", PASSES, {CROWDS(STEADY(1, 2)), CHANGE(FIREWALLED)}},
    {"the node bans both clients", PASSES, {CROWDS(STEADY(2, 2)), CHANGE(FIREWALLED)}},
    {"the node bans one of twenty", PASSES, {CROWDS(STEADY(1, 3), STEADY(19, 1)), CHANGE(FIREWALLED, .crowd = 1)}},
    {"the node bans three of eight", MAY_WARN, {CROWDS(STEADY(3, 6), STEADY(5, 1)), CHANGE(FIREWALLED, .crowd = 1)}},
    {"the node bans ten bots of a busy port", MAY_WARN, {CROWDS(RANDOM(10, 30), RANDOM(200, 10)), CHANGE(FIREWALLED, .crowd = 1)}},
    {"the node bans ten bots beside ten users", MAY_WARN, {CROWDS(RANDOM(10, 5), RANDOM(10, 1)), CHANGE(FIREWALLED, .crowd = 1)}},
    {"the node drops all three clients", FAILS(9, .kind = IGNORED), {CROWDS(STEADY(3, 3)), CHANGE(FIREWALLED)}},
    {"the node drops all three routed clients", FAILS(9), {CROWDS(STEADY(3, 3), STEADY(1, 1, LINK, EARLIER)), CHANGE(FIREWALLED)}},
    {"the node drops all of many clients", FAILS(9), {BUSY, CHANGE(FIREWALLED)}},
    {"the node drops all clients of a sparse port", SHOWS(75, .ends_s = 15), {SPARSE, CHANGE(FIREWALLED)}},
    {"the node drops all twenty routed clients", FAILS(9, .is_routed = true), {CROWDS(STEADY(20, 8), STEADY(1, 1, LINK)), CHANGE(FIREWALLED, .crowd = 1)}},
    {"the node drops eight of twenty at night", WARNS(9), {CROWDS(STEADY(8, 8), STEADY(12, 2, EARLIER), STEADY(1, 1, LINK)), CHANGE(FIREWALLED, .crowd = 1)}},

    /* Strangers. */
    {"strangers vanish at a quiet port", MAY_WARN, {CROWDS(STEADY(4, 5, EARLIER), STEADY(ENDLESS, 0.33, MEANWHILE)), CHANGE(UNFINISHED), .during_s = 300}},
    {"strangers vanish at an unused port", WARNS(10, .ends_s = 34), {CROWDS(STEADY(ENDLESS, 1, MEANWHILE)), CHANGE(UNFINISHED)}},
    {"one stranger insists", WARNS(10, .ends_s = 34), {CROWDS(STEADY(1, 1, LINK, EARLIER), STEADY(1, 1, MEANWHILE)), CHANGE(UNFINISHED)}},
    {"four strangers insist", WARNS(10, .ends_s = 34), {CROWDS(STEADY(3, 1, EARLIER), STEADY(4, 4, MEANWHILE)), CHANGE(UNFINISHED)}},
    {"strangers vanish between regular clients", MAY_WARN, {CROWDS(RANDOM(4, 0.1), RANDOM(ENDLESS, 2)), USUAL(UNFINISHED, .crowd = 2), .during_s = 900}},
    {"strangers vanish at a public port", MAY_WARN, {CROWDS(RANDOM(ENDLESS, 1), RANDOM(ENDLESS, 0.5)), USUAL(UNFINISHED, .crowd = 2), .during_s = 900}},
    {"a scan reaches a public port", MAY_WARN, {CROWDS(RANDOM(ENDLESS, 2), RANDOM(ENDLESS, 5, MEANWHILE)), CHANGE(UNFINISHED, .crowd = 2)}},
    {"a scan reaches a slow public port", MAY_WARN, {CROWDS(RANDOM(ENDLESS, 0.4), RANDOM(ENDLESS, 5, MEANWHILE)), CHANGE(UNFINISHED, .crowd = 2), .during_s = 120}},
    {"most visitors of a public port are bots", MAY_WARN_OF(7), {CROWDS(RANDOM(ENDLESS, 0.5), RANDOM(ENDLESS, 1)), USUAL(CLOSED, .crowd = 2), .during_s = 900}},
    {"a backend admits no strangers with DSR", MAY_WARN, {CROWDS(STEADY(3, 1, EARLIER), STEADY(10, 2, MEANWHILE)), DSR, CHANGE(IGNORED)}},
    {"all backends ban a stranger at a quiet port", PASSES, {CROWDS(RANDOM(80, 0.1), RANDOM(1, 1, MEANWHILE)), CHANGE(IGNORED, .crowd = 2)}},
    {"the node admits no strangers", PASSES, {CROWDS(RANDOM(4, 0.1), RANDOM(ENDLESS, 5)), USUAL(FIREWALLED, .crowd = 2)}},
    {"a forged flood reaches a quiet port", PASSES, {CROWDS(RANDOM(4, 0.1), RANDOM(ENDLESS, 200, MEANWHILE, .is_forged = true)), CHANGE(UNFINISHED, .crowd = 2)}},
    {"a forged flood reaches a busy port", PASSES, {CROWDS(RANDOM(80, 10), RANDOM(ENDLESS, 300, MEANWHILE, .is_forged = true)), CHANGE(UNFINISHED, .crowd = 2)}},
    {"a forged flood reaches a public port", PASSES, {CROWDS(RANDOM(ENDLESS, 2), RANDOM(ENDLESS, 200, MEANWHILE, .is_forged = true)), CHANGE(UNFINISHED, .crowd = 2)}},
    {"scanners get no answer", PASSES, {CROWDS(STEADY(2, 4, EARLIER), STEADY(2, 4, LINK, MEANWHILE)), CHANGE(HANG)}},
    {"strangers are rejected at a private port", PASSES, {CROWDS(STEADY(3, 4, EARLIER), STEADY(50, 4, MEANWHILE)), CHANGE(CLOSED)}},
    {"five strangers are rejected at a quiet port", PASSES, {CROWDS(RANDOM(80, 0.1), RANDOM(5, 1, MEANWHILE)), .before_s = 300, CHANGE(CLOSED, .crowd = 2)}},
    {"bots leave before a slow greeting", PASSES, {CROWDS(RANDOM(80, 0.1), RANDOM(40, 1, MEANWHILE)), .before_s = 300, .is_server_first = true, CHANGE(OUTCOME_LEFT_SILENT, .wait_s = 2, .crowd = 2), AND(SLOW(6))}},
    {"strangers are rejected at a public port", FAILS(9, .ends_s = 34), {CROWDS(STEADY(50, 4, EARLIER), STEADY(50, 4, MEANWHILE)), .before_s = 20, CHANGE(CLOSED), .during_s = 120}},
    {"strangers are rejected after a rush", PASSES, {CROWDS(STEADY(50, 4, EARLIER), STEADY(50, 4, MEANWHILE)), .before_s = 20, .pause_s = 60, CHANGE(CLOSED)}},
    {"bots are rejected beside a public port's users", MAY_WARN, {CROWDS(RANDOM(ENDLESS, 2), RANDOM(ENDLESS, 10, MEANWHILE)), CHANGE(CLOSED, .crowd = 2)}},

    /* One backend. */
    {"a backend ignores SYNs", FAILS(14, AT_FIRST, .kind = IGNORED), {FEW, CHANGE(IGNORED, AT_FIRST)}},
    {"a backend has lost its route with DSR", FAILS(14, AT_FIRST, .is_routed = true), {CROWDS(STEADY(4, 8), STEADY(1, 3, LINK)), DSR, .n_backends = 2, CHANGE(IGNORED, AT_FIRST, .crowd = 1)}},
    {"a backend admits only the link", FAILS(15, AT_FIRST, .is_routed = true, .ends_s = 15), {CROWDS(RANDOM(40, 5), RANDOM(40, 5, LINK)), CHANGE(IGNORED, AT_FIRST, .crowd = 1)}},
    {"a backend is frozen", FAILS(15, AT_FIRST, .kind = HANG), {FEW, CHANGE(HANG, AT_FIRST)}},
    {"a backend closes", FAILS(12, AT_FIRST, .kind = CLOSED), {FEW, CHANGE(CLOSED, AT_FIRST)}},
    {"a backend closes for both clients", FAILS(12, AT_FIRST), {CROWDS(STEADY(2, 5)), .n_backends = 2, CHANGE(CLOSED, AT_FIRST)}},
    {"a backend is frozen, and clients wait", FAILS(28, AT_FIRST, .ends_s = 20), {FEW, CHANGE(HANG, AT_FIRST, .wait_s = FOREVER)}},
    {"a backend of a public port is frozen", FAILS(15, AT_FIRST), {PUBLIC, CHANGE(HANG, AT_FIRST)}},
    {"a backend of a slow port is frozen", FAILS(30, AT_FIRST, .ends_s = 15), {CROWDS(RANDOM(6, 1)), CHANGE(HANG, AT_FIRST)}},
    {"a backend of a quiet port is frozen", FAILS(90, AT_FIRST, .ends_s = 34), {QUIET, .n_backends = 2, CHANGE(HANG, AT_FIRST)}},
    {"a backend of a rarely used port is frozen", FAILS(1500, AT_FIRST, .ends_s = 400), {RARE, CHANGE(HANG, AT_FIRST)}},
    {"a backend of a rarely used port closes", FAILS(1500, AT_FIRST, .ends_s = 400), {RARE, CHANGE(CLOSED, AT_FIRST)}},
    {"a backend of a rarely used port ignores SYNs", FAILS(1500, AT_FIRST, .ends_s = 400), {RARE, DSR, CHANGE(IGNORED, AT_FIRST)}},
    {"a backend is frozen, and a client comes each minute", FAILS(1500, AT_FIRST, .ends_s = 400), {CROWDS(STEADY(3, 1 / 60.0)), SLOWLY, .n_backends = 2, CHANGE(HANG, AT_FIRST)}},
    {"a backend of a rarely used port restarts often", PASSES, {CROWDS(RANDOM(6, 0.04)), .before_s = 1800, CHANGE(IGNORED, AT_FIRST), .during_s = 7, .after_s = 300, .n_repeats = 30}},
    {"a backend of a rarely used port bans one client", MAY_WARN_OF(1), {RARE, DSR, CHANGE(IGNORED, AT_FIRST, .n_clients = 1)}},
    {"a sticky client of a rarely used port is rejected", MAY_WARN_OF(1), {RARE, .is_sticky = true, CHANGE(CLOSED, .n_clients = 1)}},
    {"sticky clients of a rarely used port begin to poll", MAY_WARN_OF(1), {RARE, .is_sticky = true, CHANGE(SLOW(30), AT_FIRST)}},
    {"a rarely used port rejects strangers", PASSES, {CROWDS(RANDOM(6, 0.04), RANDOM(ENDLESS, 0.1)), SLOWLY, USUAL(CLOSED, .crowd = 2)}},
    {"no backend of a rarely used port is blamed if all hang", {.most = VERDICT_FAULT}, {RARE, USUAL(HANG, .percent = 2), CHANGE(HANG)}},
    {"three rare clients vanish at one backend", PASSES, {CROWDS(STEADY(6, 1 / 60.0)), .is_sticky = true, .n_backends = 2, DSR, .before_s = 1800, CHANGE(UNFINISHED, AT_FIRST), .during_s = 360, .after_s = 700}},
    {"a tenth give up at a rarely used port", MAY_WARN_OF(7), {RARE, USUAL(HANG, .percent = 10)}},
    {"a third give up at a rarely used port", MAY_WARN_OF(7), {RARE, USUAL(HANG, .percent = 33)}},
    {"5 % of the handshakes fail at a rarely used port", MAY_WARN_OF(7), {RARE, DSR, USUAL(UNFINISHED, .percent = 5)}},
    {"a backend is frozen for 10 minutes", FAILS(15, AT_FIRST), {FEW, CHANGE(HANG, AT_FIRST), .during_s = 600}},
    {"a backend of 32 is frozen", FAILS(35, AT_FIRST, .ends_s = 15), {BUSY, .n_backends = 32, CHANGE(HANG, AT_FIRST)}},
    {"a backend of sticky clients is frozen", FAILS(15, AT_FIRST), {CROWDS(RANDOM(30, 10)), .is_sticky = true, CHANGE(HANG, AT_FIRST)}},
    {"two backends of four are frozen", FAILS(15, .backends = 3), {BUSY, .n_backends = 4, CHANGE(HANG, .backends = 3)}},
    {"a backend closes most connections", FAILS(20, AT_FIRST, .ends_s = 15), {BUSY, CHANGE(CLOSED, AT_FIRST, .percent = 80)}},
    {"a backend is frozen where a tenth fail anyway", FAILS(20, AT_FIRST, .ends_s = 15), {BUSY, USUAL(HANG, .percent = 10), CHANGE(HANG, AT_FIRST)}},
    {"a backend freezes again and again", FAILS(15, AT_FIRST), {FEW, CHANGE(HANG, AT_FIRST), .during_s = 25, .after_s = 20, .n_repeats = 4}},
    {"a backend freezes twice, and clients wait", FAILS(28, AT_FIRST, .ends_s = 20), {FEW, CHANGE(HANG, AT_FIRST, .wait_s = FOREVER), .during_s = 40, .n_repeats = 1}},
    {"a backend of a quiet port ignores SYNs", FAILS(90, AT_FIRST, .ends_s = 34), {QUIET, .n_backends = 2, CHANGE(IGNORED, AT_FIRST)}},
    {"a backend of a slow port restarts", PASSES, {CROWDS(RANDOM(3, 0.7)), .n_backends = 2, CHANGE(IGNORED, AT_FIRST), .during_s = 7, .after_s = 120, .n_repeats = 5}},
    {"a backend restarts", PASSES, {BUSY, CHANGE(IGNORED, AT_FIRST), .during_s = 7}},
    {"one of two backends restarts", PASSES, {FEW, .n_backends = 2, CHANGE(CLOSED, AT_FIRST), .during_s = 7}},
    {"a backend restarts every minute", PASSES, {FEW, CHANGE(IGNORED, AT_FIRST), .during_s = 5, .after_s = 55, .n_repeats = 5}},
    {"a backend drops the only client", FAILS(14, AT_FIRST), {CROWDS(STEADY(1, 3)), DSR, .n_backends = 2, CHANGE(IGNORED, AT_FIRST)}},
    {"a backend bans one of four", MAY_WARN_OF(1), {CROWDS(STEADY(1, 3), STEADY(3, 3, EARLIER)), DSR, .n_backends = 2, CHANGE(IGNORED, AT_FIRST)}},
    {"a backend bans two of three", MAY_WARN_OF(1), {CROWDS(STEADY(3, 6)), DSR, .n_backends = 2, CHANGE(IGNORED, AT_FIRST, .n_clients = 2)}},
    {"a backend bans three bots beside its users", MAY_WARN_OF(1), {CROWDS(RANDOM(3, 6), RANDOM(20, 4)), DSR, .n_backends = 2, CHANGE(IGNORED, AT_FIRST, .crowd = 1)}},
    {"a backend drops three of eight", FAILS(14, AT_FIRST), {CROWDS(STEADY(3, 6), STEADY(5, 3, EARLIER)), DSR, .n_backends = 2, CHANGE(IGNORED, AT_FIRST)}},
    {"a backend admits no strangers", MAY_WARN_OF(1), {CROWDS(STEADY(4, 4, EARLIER), STEADY(4, 4, MEANWHILE)), .is_sticky = true, DSR, .n_backends = 2, CHANGE(IGNORED, AT_FIRST)}},
    {"a backend's sticky clients lose their uplink", MAY_WARN, {CROWDS(STEADY(12, 6)), .is_sticky = true, CHANGE(UNFINISHED, AT_FIRST)}},
    {"a backend's only sticky client is rejected", MAY_WARN_OF(1), {CROWDS(STEADY(3, 6)), .is_sticky = true, CHANGE(CLOSED, .n_clients = 1), .during_s = 120}},
    {"a backend's sticky clients begin to poll", MAY_WARN_OF(1), {CROWDS(STEADY(9, 3)), .is_sticky = true, CHANGE(SLOW(30), AT_FIRST)}},
    {"a backend's sticky clients grow impatient", MAY_WARN_OF(1), {CROWDS(STEADY(9, 9), STEADY(3, 1.5)), .is_sticky = true, CHANGE(HANG, AT_FIRST, .crowd = 1, .wait_s = 0.7)}},
    {"a backend's sticky clients are mostly rejected", MAY_WARN_OF(1), {CROWDS(STEADY(9, 18), STEADY(3, 1.5)), .is_sticky = true, CHANGE(CLOSED, AT_FIRST, .crowd = 1)}},
    {"a backend takes 5 s for its answers", PASSES, {FEW, CHANGE(SLOW(5), AT_FIRST)}},

    /* The judge often misses these for minutes, so only its blame is checked. */
    {"a backend of a sparse port is frozen", {.most = VERDICT_FAULT, AT_FIRST}, {SPARSE, CHANGE(HANG, AT_FIRST)}},
    {"a backend of a sparse port has a wrong gateway with DSR", {.most = VERDICT_FAULT, AT_FIRST}, {SPARSE, DSR, CHANGE(UNFINISHED, AT_FIRST, .crowd = 1)}},

    /* Diversions. A backend that restarts passes its checks. */
    {"diverted: one frozen backend", SAVES(75), {FEW, CHANGE(HANG, AT_FIRST), .during_s = 300}},
    {"diverted: two frozen backends of four", SAVES(75), {BUSY, .n_backends = 4, CHANGE(HANG, .backends = 3), .during_s = 300}},
    {"diverted: two frozen backends of a quiet port", SAVES(80), {CROWDS(RANDOM(20, 1)), .n_backends = 6, CHANGE(HANG, .backends = 3), .during_s = 1800}},
    {"diverted: three closing backends of eight", SAVES(75), {BUSY, .n_backends = 8, CHANGE(CLOSED, .backends = 7), .during_s = 300}},
    {"diverted: a frozen backend where a tenth fail anyway", SAVES(40), {BUSY, USUAL(HANG, .percent = 10), CHANGE(HANG, AT_FIRST), .during_s = 300}},
    {"diverted: two backends restart in turn", SAVES(30), {FEW, ROLLING(2, 20, 5), CHANGE(CLOSED, AT_FIRST)}},
    {"diverted: two backends restart without a pause", SAVES(20), {FEW, ROLLING(2, 20, 1), CHANGE(CLOSED, AT_FIRST)}},
    {"diverted: two backends hang in turn", SAVES(20), {FEW, ROLLING(2, 40, 5), CHANGE(HANG, AT_FIRST)}},
    {"diverted: two backends ignore SYNs in turn", SAVES(20), {BUSY, ROLLING(2, 40, 5), CHANGE(IGNORED, AT_FIRST)}},
    {"diverted: two backends close most connections in turn", SAVES(20), {BUSY, ROLLING(2, 40, 5), CHANGE(CLOSED, AT_FIRST, .percent = 80)}},
    {"diverted: two backends of sticky clients restart in turn", SAVES(20), {CROWDS(RANDOM(30, 10)), .is_sticky = true, ROLLING(2, 40, 5), CHANGE(CLOSED, AT_FIRST)}},
    {"diverted: three backends restart in turn", SAVES(40), {BUSY, ROLLING(3, 30, 5), CHANGE(CLOSED, AT_FIRST)}},
    {"diverted: six backends restart in turn", SAVES(10), {BUSY, ROLLING(6, 15, 2), CHANGE(CLOSED, AT_FIRST)}},
    {"diverted: two backends of three fail at a time", SAVES(0), {BUSY, ROLLING(3, 30, 5), CHANGE(CLOSED, .backends = 3)}},

    /* The answers of a whole port. */
    {"the service hangs", FAILS(10, .kind = HANG, .is_alike = true), {FEW, CHANGE(HANG)}},
    {"all clients use one backend, which hangs", FAILS(10, .kind = HANG, .is_at_one = true), {FEW, .n_backends = 1, CHANGE(HANG)}},
    {"the service closes", FAILS(7, .kind = CLOSED), {CROWDS(STEADY(3, 4)), .before_s = 10, CHANGE(CLOSED)}},
    {"the service hangs for both clients", FAILS(8), {CROWDS(STEADY(2, 5)), .before_s = 5, CHANGE(HANG, .wait_s = 1)}},
    {"the service hangs, and clients wait 13 s", FAILS(19, .ends_s = 15), {CROWDS(STEADY(2, 5)), .before_s = 5, CHANGE(HANG, .wait_s = 13)}},
    {"the service hangs, and clients wait 30 s", FAILS(36, .ends_s = 15), {FEW, CHANGE(HANG, .wait_s = 30)}},
    {"the service hangs, and clients wait forever", WARNS(20), {FEW, CHANGE(HANG, .wait_s = FOREVER)}},
    {"the service of a floating address hangs", FAILS(10), {FEW, .is_floating = true, CHANGE(HANG)}},
    {"the service of a public port hangs", FAILS(10), {PUBLIC, CHANGE(HANG), .during_s = 120}},
    {"the service of a quiet port hangs", FAILS(35, .ends_s = 15), {QUIET, CHANGE(HANG)}},
    {"the service hangs for an hour", FAILS(12), {CROWDS(STEADY(3, 1)), CHANGE(HANG), .during_s = 3500}},
    {"the service hangs again and again", FAILS(10), {FEW, CHANGE(HANG), .during_s = 20, .after_s = 20, .n_repeats = 5}},
    {"the service hangs for its only client", FAILS(10), {CROWDS(STEADY(1, 3)), CHANGE(HANG)}},
    {"the service hangs where half fail anyway", FAILS(25, .ends_s = 15), {FEW, USUAL(HANG, .percent = 50), CHANGE(HANG)}},
    {"the service hangs where waits are usual", FAILS(10), {FEW, USUAL(SLOW(20), .percent = 20), CHANGE(HANG)}},
    {"the service hangs before its greeting", FAILS(10), {CROWDS(STEADY(1, 3)), .is_server_first = true, CHANGE(OUTCOME_LEFT_SILENT)}},
    {"a firewall resets requests", FAILS(7, .kind = OUTCOME_RESET), {FEW, CHANGE(OUTCOME_RESET)}},
    {"requests are lost", FAILS(10, .kind = OUTCOME_REQUEST_LOST), {FEW, CHANGE(OUTCOME_REQUEST_LOST)}},
    {"the answers to routed clients are lost", FAILS(10, .is_routed = true), {CROWDS(STEADY(2, 2), STEADY(2, 4, LINK)), CHANGE(OUTCOME_REPLY_LOST, .crowd = 1)}},
    {"the service restarts again and again", PASSES, {CROWDS(STEADY(3, 4)), CHANGE(CLOSED), .during_s = 3, .after_s = 10, .n_repeats = 5}},
    {"the port never answers", PASSES, {FEW, USUAL(HANG, .wait_s = FOREVER)}},
    {"the port only receives uploads", PASSES, {CROWDS(RANDOM(80, 0.7)), USUAL(HANG, .wait_s = 8)}},
    {"the port has hardly answered", PASSES, {CROWDS(STEADY(2, 1)), .before_s = 3, CHANGE(HANG)}},
    {"the port last answered over an hour ago", PASSES, {FEW, .pause_s = 3700, CHANGE(HANG)}},
    {"one of two clients is rejected", MAY_WARN, {CROWDS(STEADY(1, 3), STEADY(1, 3, EARLIER)), CHANGE(CLOSED), .during_s = 120}},
    {"a proxy's user is rejected", WARNS(7), {CROWDS(STEADY(1, 3)), CHANGE(CLOSED), .during_s = 55}},
    {"a proxy's user resets", WARNS(7), {CROWDS(STEADY(1, 3)), CHANGE(OUTCOME_RESET), .during_s = 55}},
    {"a proxy is rejected for minutes", FAILS(63), {CROWDS(STEADY(1, 3)), CHANGE(CLOSED), .during_s = 180}},
    {"monitors only connect", PASSES, {FEW, CHANGE(OUTCOME_UNCLEAR)}},
    {"monitors are most clients of a quiet port", PASSES, {CROWDS(RANDOM(80, 0.1), STEADY(2, 2, MEANWHILE)), .before_s = 300, CHANGE(OUTCOME_UNCLEAR, .crowd = 2)}},
    {"monitors connect and wait", PASSES, {FEW, CHANGE(OUTCOME_LEFT_SILENT)}},

    /* Large replies. */
    {"large replies are lost", FAILS(10, .kind = SMALL_MTU, .is_alike = true), {CROWDS(STEADY(4, 6, LARGE)), CHANGE(SMALL_MTU)}},
    {"small replies hide no large ones", FAILS(12), {CROWDS(STEADY(3, 2, LARGE), STEADY(5, 6)), CHANGE(SMALL_MTU)}},
    {"large replies on the link hide no routed ones", FAILS(10, .is_routed = true), {CROWDS(STEADY(2, 3, LARGE), STEADY(1, 3, LARGE, LINK)), CHANGE(SMALL_MTU, .crowd = 1)}},
    {"the only routed client loses large replies", FAILS(10), {CROWDS(STEADY(1, 3, LARGE), STEADY(1, 3, LARGE, LINK)), CHANGE(SMALL_MTU, .crowd = 1)}},
    {"large replies have never passed", FAILS(15, .ends_s = 34), {CROWDS(STEADY(2, 1, LARGE, MEANWHILE)), CHANGE(SMALL_MTU)}},
    {"large replies have never passed, but small ones", FAILS(15, .ends_s = 34), {CROWDS(STEADY(2, 4, EARLIER), STEADY(3, 1, LARGE, MEANWHILE)), CHANGE(SMALL_MTU)}},
    {"the first client loses large replies", MAY_WARN, {CROWDS(STEADY(1, 1, LARGE, MEANWHILE)), CHANGE(SMALL_MTU)}},
    {"scanners acknowledge no large replies", PASSES, {CROWDS(STEADY(2, 4, EARLIER), STEADY(9, 1, LARGE, MEANWHILE, .is_forged = true)), CHANGE(SMALL_MTU)}},
    {"one client of many has a small MTU", MAY_WARN, {CROWDS(STEADY(1, 3, LARGE), RANDOM(20, 2)), CHANGE(SMALL_MTU)}},
    {"a third of the clients have a small MTU", FAILS(20, .kind = SMALL_MTU, .ends_s = 15), {CROWDS(RANDOM(40, 2, LARGE), RANDOM(40, 2, LARGE), RANDOM(40, 2, LARGE, LINK)), CHANGE(SMALL_MTU, .crowd = 1)}},
    {"a client vanishes in its downloads", PASSES, {CROWDS(STEADY(1, 3, LARGE)), CHANGE(SMALL_MTU), .during_s = 3}},
    {"some clients of a busy port vanish in their downloads", PASSES, {CROWDS(RANDOM(80, 10, LARGE), RANDOM(40, 0.75, LARGE, MEANWHILE)), CHANGE(SMALL_MTU, .crowd = 2)}},

    /* Waits. */
    {"answers take 5 s", PASSES, {FEW, CHANGE(SLOW(5))}},
    {"one client's answers take 20 s", MAY_WARN, {CROWDS(STEADY(1, 1)), CHANGE(SLOW(20))}},
    {"all begin to poll for 30 s", MAY_WARN, {FEW, CHANGE(SLOW(30)), .during_s = 120}},
    {"all begin to poll for 45 s", MAY_WARN, {CROWDS(STEADY(4, 8, EARLIER), STEADY(4, 0.33)), CHANGE(SLOW(45))}},
    {"all clients of a sparse port begin to poll", MAY_WARN, {SPARSE, CHANGE(SLOW(25))}},
    {"many begin to poll for 5 minutes", MAY_WARN, {BUSY, CHANGE(SLOW(300)), .during_s = 300}},
    {"polls of 20 s begin beside idle connections", MAY_WARN, {FEW, CHANGE(IDLE, .percent = 50), AND(SLOW(20))}},
    {"polls have always been usual", PASSES, {FEW, USUAL(SLOW(45), .percent = 20), CHANGE(SLOW(45)), .during_s = 300}},
    {"half of the requests are polls", PASSES, {BUSY, USUAL(SLOW(30), .percent = 50), .during_s = 300}},
    {"clients cancel a third of their polls", PASSES, {FEW, USUAL(HANG, .wait_s = 25, .percent = 33), .during_s = 300}},
    {"a pool is filled", PASSES, {CROWDS(STEADY(3, 4)), CHANGE(IDLE), .during_s = 2}},
    {"all connections stay idle", WARNS(20), {CROWDS(STEADY(3, 4)), CHANGE(IDLE), .during_s = 120}},
    {"the only client's connections stay idle", MAY_WARN, {CROWDS(STEADY(1, 3)), CHANGE(IDLE)}},

    /* What is usual. */
    {"hours of healthy traffic", PASSES, {CROWDS(RANDOM(200, 1)), HOURS}},
    {"a busy port falls silent", PASSES, {CROWDS(RANDOM(80, 10, EARLIER), STEADY(1, 1 / 42.0, MEANWHILE))}},
    {"hours of bursts and pauses", PASSES, {CROWDS(RANDOM(20, 10, MEANWHILE)), USUAL(HANG, .percent = 2), .during_s = 10, .after_s = 600, .n_repeats = 10}},
    {"2 % give up for hours", PASSES, {CROWDS(STEADY(3, 1)), USUAL(HANG, .percent = 2), HOURS}},
    {"10 % give up for hours", PASSES, {CROWDS(STEADY(3, 1)), USUAL(HANG, .percent = 10), HOURS}},
    {"30 % give up for hours", MAY_WARN_OF(7), {CROWDS(STEADY(3, 1)), USUAL(HANG, .percent = 30), HOURS}},
    {"50 % give up for hours", MAY_WARN_OF(7), {CROWDS(STEADY(3, 1)), USUAL(HANG, .percent = 50), HOURS}},
    {"70 % give up for hours", MAY_WARN_OF(7), {CROWDS(STEADY(3, 1)), USUAL(HANG, .percent = 70), HOURS}},
    {"5 % of the handshakes fail for hours", PASSES, {CROWDS(RANDOM(10, 1)), USUAL(UNFINISHED, .percent = 5), HOURS}},
    {"5 % fail at a quiet port for hours", MAY_WARN, {CROWDS(RANDOM(3, 0.1)), USUAL(UNFINISHED, .percent = 5), HOURS}},
    {"15 % of the handshakes fail with DSR", MAY_WARN_OF(7), {CROWDS(RANDOM(10, 2)), DSR, USUAL(UNFINISHED, .percent = 15), .during_s = 1800}},
    {"20 % are rejected at 32 backends", PASSES, {BUSY, .n_backends = 32, USUAL(CLOSED, .percent = 20), .during_s = 600}},
    {"20 % of sticky clients' answers are lost", PASSES, {CROWDS(RANDOM(30, 5)), .is_sticky = true, USUAL(OUTCOME_REPLY_LOST, .percent = 20), .during_s = 600}},
    {"50 % are rejected at a public port", PASSES, {PUBLIC, USUAL(CLOSED, .percent = 50), .during_s = 600}},

    /* UDP. */
    {"a UDP service hangs", FAILS(9, .kind = OUTCOME_NO_DATAGRAM), {FEW, UDP, CHANGE(HANG)}},
    {"a UDP service hangs for its only client", FAILS(14), {CROWDS(STEADY(1, 1, LINK)), UDP, .before_s = 4, CHANGE(HANG)}},
    {"a UDP service of many clients hangs", FAILS(9), {BUSY, UDP, CHANGE(HANG)}},
    {"a UDP backend hangs", FAILS(14, AT_FIRST), {FEW, UDP, .n_backends = 2, CHANGE(HANG, AT_FIRST)}},
    {"a UDP backend of many clients hangs", FAILS(14, AT_FIRST), {CROWDS(RANDOM(80, 10)), UDP, CHANGE(HANG, AT_FIRST)}},
    {"the UDP service of a sparse port stops", FAILS(60, .ends_s = 34), {SPARSE, UDP, CHANGE(HANG)}},
    {"a UDP port never answers", PASSES, {FEW, UDP, USUAL(HANG)}},
    {"a UDP port has answered once", PASSES, {CROWDS(STEADY(1, 1)), UDP, .before_s = 1, CHANGE(HANG)}},
    {"a UDP port answers every other flow", PASSES, {FEW, UDP, USUAL(HANG, .percent = 50), .during_s = 600}},
    {"a UDP port last answered 6 minutes ago", PASSES, {FEW, UDP, .pause_s = 360, CHANGE(HANG)}},
    {"a UDP port ignores scanners", PASSES, {CROWDS(STEADY(1, 1, EARLIER), RANDOM(20, 5, MEANWHILE)), UDP, CHANGE(HANG)}},
    {"a UDP port ignores junk that is half of its flows", PASSES, {CROWDS(RANDOM(80, 10), RANDOM(10, 10, MEANWHILE)), UDP, CHANGE(HANG, .crowd = 2)}},
    {"a public UDP port ignores a flood", PASSES, {CROWDS(RANDOM(ENDLESS, 2), RANDOM(ENDLESS, 200, MEANWHILE)), UDP, CHANGE(HANG, .crowd = 2)}},
    {"a UDP port ignores one client of four", MAY_WARN, {FEW, UDP, CHANGE(HANG, .n_clients = 1)}},

    /* A new holder. */
    {"a new holder serves", PASSES, {BUSY, MOVED}},
    {"a new holder's service hangs", FAILS(10), {CROWDS(STEADY(3, 4)), .before_s = 10, MOVED, CHANGE(HANG)}},
    {"a new holder loses all replies", FAILS(9, .is_alike = true), {FEW, MOVED, CHANGE(UNFINISHED)}},
    {"a new holder loses the replies of many", FAILS(15), {BUSY, MOVED, CHANGE(UNFINISHED)}},
    {"a new holder loses a public port's replies", FAILS(9), {PUBLIC, MOVED, CHANGE(UNFINISHED)}},
    {"a new holder has a wrong route", FAILS(9, .is_routed = true), {CROWDS(STEADY(2, 2), STEADY(1, 2, LINK)), MOVED, CHANGE(UNFINISHED, .crowd = 1)}},
    {"a new holder has a small MTU", FAILS(10), {CROWDS(STEADY(4, 6, LARGE)), MOVED, CHANGE(SMALL_MTU)}},
    {"a new holder has a frozen backend", FAILS(15, AT_FIRST), {FEW, MOVED, CHANGE(HANG, AT_FIRST)}},
    {"a new holder's UDP service hangs", FAILS(12), {CROWDS(STEADY(1, 1, LINK)), UDP, .before_s = 8, MOVED, CHANGE(HANG)}},
    {"a new holder rejects strangers", PASSES, {CROWDS(STEADY(3, 4, EARLIER), STEADY(3, 4, MEANWHILE)), MOVED, CHANGE(HANG)}},
    {"a new holder knows that half give up", PASSES, {FEW, USUAL(HANG, .percent = 50), MOVED}},
    {"a new holder knows that waits are usual", PASSES, {FEW, USUAL(SLOW(45), .percent = 20), MOVED, CHANGE(SLOW(45))}},
    {"a new holder sees two of four lose their uplink", MAY_WARN, {CROWDS(STEADY(2, 1), STEADY(2, 1, EARLIER)), MOVED, CHANGE(UNFINISHED)}},
    {"a holder without a summary expects no answer", PASSES, {FEW, .memory = HAS_NOTHING, CHANGE(HANG)}},
    {"a holder without a summary loses all replies", WARNS(9), {FEW, .memory = HAS_NOTHING, CHANGE(UNFINISHED)}},

    /* After a restart of lbtrafficd, a verdict returns within the row's time. None is prolonged. */
    {"a restart while replies are lost", FAILS(9, .kind = UNFINISHED, .is_alike = true), {FEW, CHANGE(UNFINISHED), .restart_s = 40}},
    {"a restart while routed clients fail", FAILS(9, .is_routed = true), {CROWDS(STEADY(2, 2), STEADY(1, 3, LINK)), CHANGE(UNFINISHED, .crowd = 1), .restart_s = 40}},
    {"a restart while a port without answers fails", SHOWS(9), {CROWDS(STEADY(1, 1)), USUAL(OUTCOME_UNCLEAR), CHANGE(UNFINISHED), .restart_s = 40}},
    {"a restart while a port without answers fails for many", FAILS(9), {FEW, USUAL(OUTCOME_UNCLEAR), CHANGE(UNFINISHED), .restart_s = 40}},
    {"a restart while a public port loses its replies", FAILS(9), {PUBLIC, CHANGE(UNFINISHED), .during_s = 120, .restart_s = 90}},
    {"a restart while the service hangs", FAILS(10, .kind = HANG), {FEW, CHANGE(HANG), .restart_s = 40}},
    {"a restart while a public port hangs", FAILS(10), {PUBLIC, CHANGE(HANG), .during_s = 120, .restart_s = 90}},
    {"a restart while a backend is frozen", FAILS(15, AT_FIRST), {FEW, CHANGE(HANG, AT_FIRST), .restart_s = 40}},
    {"a restart while most replies are lost", FAILS(20, .ends_s = 15), {BUSY, CHANGE(OUTCOME_REPLY_LOST, .percent = 60), .restart_s = 40}},
    {"a restart while large replies are lost", FAILS(12), {CROWDS(STEADY(3, 2, LARGE), STEADY(5, 6)), CHANGE(SMALL_MTU), .restart_s = 40}},
    {"a restart while a UDP service hangs", FAILS(9), {FEW, UDP, CHANGE(HANG), .restart_s = 40}},
    {"a restart before the clients stay away", FAILS(9, .ends_s = 34), {CROWDS(STEADY(4, 6, .stages = BEFORE | DURING)), CHANGE(UNFINISHED), .restart_s = 60}},
    {"a restart while two of eight lose their uplink", WARNS(10), {CROWDS(STEADY(2, 1), STEADY(6, 1, EARLIER)), CHANGE(UNFINISHED), .restart_s = 40}},

    /* The traces: a port that accepts nobody. They need no sample, and no earlier success. */
    {"traces: all backends refuse", TRACES_SHOW(OUTCOME_REFUSED, 3, .ends_s = 1), {FEW, CHANGE(REFUSED)}},
    {"traces: all backends ignore SYNs", TRACES_SHOW(IGNORED, 3, .ends_s = 1), {FEW, CHANGE(IGNORED)}},
    {"traces: some backends refuse, and the others are silent", TRACES_SHOW(OUTCOME_REFUSED, 5), {BUSY, CHANGE(REFUSED, AT_FIRST), AND(IGNORED)}},
    {"traces: a port has never worked", TRACES_SHOW(OUTCOME_REFUSED, 3, .ends_s = 31), {CROWDS(STEADY(1, 1, MEANWHILE)), CHANGE(REFUSED)}},
    {"traces: only forged SYNs reach a dead port", TRACES_SHOW(IGNORED, 3, .ends_s = 31), {CROWDS(RANDOM(ENDLESS, 200, MEANWHILE, .is_forged = true)), CHANGE(IGNORED)}},
    {"traces: the only client comes every 10 s", TRACES_SHOW(OUTCOME_REFUSED, 30, .ends_s = 10), {CROWDS(STEADY(1, 0.1)), CHANGE(REFUSED)}},
    {"traces: a holder without a summary is refused", TRACES_SHOW(OUTCOME_REFUSED, 3), {FEW, .memory = HAS_NOTHING, CHANGE(REFUSED)}},
    {"traces: the service of a floating address refuses", TRACES_SHOW(OUTCOME_REFUSED, 3), {FEW, .is_floating = true, CHANGE(REFUSED)}},
    {"traces: the service of a floating address ignores SYNs", TRACES_SHOW(IGNORED, 3), {FEW, .is_floating = true, CHANGE(IGNORED)}},
    {"traces: a port without the watch refuses", TRACES_SHOW(OUTCOME_REFUSED, 3, .ends_s = 1), {FEW, UNWATCHED, CHANGE(REFUSED)}},
    {"traces: the node drops all clients, which is for losses.h", TRACES_PASS, {FEW, CHANGE(FIREWALLED)}},
    {"traces: the only client comes every minute", TRACES_PASS, {CROWDS(STEADY(1, 1 / 60.0)), CHANGE(REFUSED), .during_s = 600}},
    {"traces: all backends restart for 2 s", TRACES_PASS, {BUSY, CHANGE(REFUSED), .during_s = 2, .after_s = 5, .n_repeats = 9}},
    {"traces: the backends refuse half of the clients", TRACES_PASS, {BUSY, CHANGE(REFUSED, .percent = 50)}},
    {"traces: all replies are lost behind the node", TRACES_PASS, {FEW, CHANGE(UNFINISHED)}},
    {"traces: the service hangs", TRACES_PASS, {FEW, CHANGE(HANG)}},
    {"traces: all backends refuse with DSR", TRACES_PASS, {FEW, DSR, CHANGE(REFUSED)}},

    /* The traces: one backend that accepts nobody. */
    {"traces: an unchecked backend refuses", TRACES_SHOW(OUTCOME_REFUSED, 4, AT_FIRST, .ends_s = 2), {BUSY, UNCHECKED, CHANGE(REFUSED, AT_FIRST)}},
    {"traces: an unchecked backend is silent", TRACES_SHOW(IGNORED, 4, AT_FIRST, .ends_s = 2), {BUSY, UNCHECKED, CHANGE(IGNORED, AT_FIRST)}},
    {"traces: an unchecked backend refuses strangers", TRACES_SHOW(OUTCOME_REFUSED, 4, AT_FIRST, .ends_s = 31), {CROWDS(RANDOM(ENDLESS, 20, MEANWHILE)), UNCHECKED, CHANGE(REFUSED, AT_FIRST)}},
    {"traces: a backend without checks and watch refuses", TRACES_SHOW(OUTCOME_REFUSED, 4, AT_FIRST, .ends_s = 2), {BUSY, UNCHECKED, UNWATCHED, CHANGE(REFUSED, AT_FIRST)}},
    {"traces: two unchecked backends are silent", TRACES_SHOW(IGNORED, 4, .backends = 3, .ends_s = 2), {BUSY, UNCHECKED, CHANGE(IGNORED, .backends = 3)}},
    {"traces: an unchecked backend gets a client every 15 s", TRACES_SHOW(OUTCOME_REFUSED, 45, AT_FIRST, .ends_s = 16), {CROWDS(STEADY(3, 0.2)), .is_sticky = true, UNCHECKED, CHANGE(REFUSED, AT_FIRST)}},
    {"traces: an unchecked backend restarts for 2 s", TRACES_PASS, {BUSY, UNCHECKED, CHANGE(REFUSED, AT_FIRST), .during_s = 2, .after_s = 5, .n_repeats = 9}},
    {"traces: an unchecked backend refuses some clients", TRACES_PASS, {BUSY, UNCHECKED, CHANGE(REFUSED, AT_FIRST, .percent = 30)}},
    {"traces: a checked backend is left to its probes", TRACES_PASS, {BUSY, CHANGE(REFUSED, AT_FIRST)}},

    /* The traces: backends that see the clients' addresses may ban some. Only the sample shows who fails. */
    {"traces: the backends ban the only active client", TRACES_PASS, {CROWDS(STEADY(1, 2), STEADY(3, 2, EARLIER)), SEEN, CHANGE(IGNORED)}},
    {"the backends ban the only active client", WARNS(10), {CROWDS(STEADY(1, 2), STEADY(3, 2, EARLIER)), SEEN, CHANGE(IGNORED)}},
    {"the backends ban all clients", FAILS(9, .kind = IGNORED), {FEW, SEEN, CHANGE(IGNORED)}},
    {"traces: backends that may ban have never served", TRACES_SHOW(IGNORED, 3, .ends_s = 31), {CROWDS(STEADY(1, 2, MEANWHILE)), SEEN, CHANGE(IGNORED)}},
    {"traces: backends that may ban have no checks", TRACES_SHOW(IGNORED, 3), {FEW, SEEN, UNCHECKED, CHANGE(IGNORED)}},
    {"traces: backends that may ban have no watch", TRACES_SHOW(IGNORED, 3), {FEW, SEEN, UNWATCHED, CHANGE(IGNORED)}},

    /* The traces: UDP needs no answer, so only ICMP errors count. A sample would miss most of those. */
    {"traces: a UDP port never answers", TRACES_PASS, {BUSY, UDP, USUAL(HANG)}},
    {"traces: a UDP service hangs", TRACES_PASS, {BUSY, UDP, CHANGE(HANG)}},
    {"traces: a UDP service closes its port", TRACES_SHOW(OUTCOME_REFUSED, 3, .ends_s = 1), {FEW, UDP, .n_backends = 1, CHANGE(REFUSED)}},
    {"traces: a busy UDP port without answers closes", TRACES_SHOW(OUTCOME_REFUSED, 3, .ends_s = 3), {CROWDS(RANDOM(200, 1000)), UDP, .n_backends = 1, USUAL(HANG), CHANGE(REFUSED)}},
    {"traces: a busy UDP backend without answers closes", TRACES_SHOW(OUTCOME_REFUSED, 3, AT_FIRST, .ends_s = 3), {CROWDS(RANDOM(200, 300), RANDOM(200, 300)), UDP, USUAL(HANG, AT_FIRST), CHANGE(REFUSED, AT_FIRST)}},
    {"traces: a UDP backend closes its port", TRACES_SHOW(OUTCOME_REFUSED, 4, AT_FIRST, .ends_s = 2), {BUSY, UDP, CHANGE(REFUSED, AT_FIRST)}},
};
/* clang-format on */

#define N_ROWS (sizeof rows / sizeof rows[0])

/* The ways in which one seed can differ from its row. The first three are never allowed. */
enum flaw { TOO_BAD, WORSE_OFF, WRONG_BLAME, LATE, INTERRUPTED, VAGUE, LINGERING, UNHEALED, FLAWS };

static const char *const flaw_names[FLAWS] = {
    "too bad a level", "worse off", "wrong blame", "late",
    "interrupted",     "vague",     "lingering",   "unhealed"};

struct run {
    const struct expectation *expected;
    unsigned restart_s;
    bool has_flaw[FLAWS];
    bool has_fault;
    unsigned found_s; /* When the verdict last came in time, or 0. */
    unsigned last_s;  /* When it was last seen after the change. */
    struct verdict former;

    /* With reactions. */
    double n_failures;
    double n_plain_failures;
    double harm; /* The additional failures, less those that reactions have prevented since. */
    double worst_harm;
};

static unsigned n_seeds = SEEDS;
static unsigned traced_seed;
static bool is_verbose;

static void trace(struct run *run, const struct look *look, const struct verdict *verdict)
{
    if (verdict->level != run->former.level || verdict->kind != run->former.kind ||
        client_model_get_blamed(verdict) != client_model_get_blamed(&run->former)) {
        print_message("stage %d, %u s: level %d, kind %d, backends %#x, routed %d, %u known\n",
                      look->stage, look->stage_s, verdict->level, verdict->kind,
                      client_model_get_blamed(verdict), verdict->is_routed, verdict->n_known);
    }
    run->former = *verdict;
}

static bool is_exact(const struct expectation *expected, const struct verdict *verdict)
{
    return (expected->backends == 0 || client_model_get_blamed(verdict) != 0) &&
           (expected->kind == OUTCOME_OPEN || verdict->kind == expected->kind) &&
           (!expected->is_routed || verdict->is_routed) &&
           (!expected->is_alike || verdict->is_alike) &&
           (!expected->is_at_one || verdict->only_backend.family != 0);
}

static void check_look(void *data, const struct look *look)
{
    struct run *run = data;
    const struct expectation *expected = run->expected;
    const struct verdict *verdict = expected->is_traced ? &look->traced : &look->verdict;
    const bool is_fault = verdict->level == VERDICT_FAULT;
    const bool is_due =
        look->stage_s >= expected->by_s + (look->stage_s >= run->restart_s ? run->restart_s : 0);

    if (traced_seed != 0) {
        trace(run, look, verdict);
    }
    run->has_fault |= look->verdict.level == VERDICT_FAULT;
    run->has_flaw[TOO_BAD] |=
        verdict->level > expected->most || (is_fault && look->stage == BEFORE);
    /* A fault that is alike at all backends may move the VIP, which doesn't help one backend. */
    run->has_flaw[WRONG_BLAME] |=
        (client_model_get_blamed(verdict) & ~expected->backends) != 0 ||
        (is_fault && verdict->is_alike && expected->backends != UINT32_MAX &&
         (expected->backends != 0 || expected->is_at_one));
    if (is_fault && !expected->is_traced) {
        assert_in_range(verdict->tally.n_failed, 1, HISTORY_OUTCOMES_MAX);
    }
    if (expected->least == VERDICT_NONE || look->stage == BEFORE) {
        return;
    }
    if (look->stage == AFTER) {
        if (verdict->level >= expected->least) {
            run->last_s = MAX(run->last_s, look->stage_s);
        }
        run->has_flaw[LINGERING] |= verdict->level != VERDICT_NONE &&
                                    look->stage_s >= (expected->ends_s != 0 ? expected->ends_s : 8);
        return;
    }
    run->found_s = look->stage_s == 1 || look->stage_s == run->restart_s ? 0 : run->found_s;
    if (verdict->level < expected->least) {
        run->has_flaw[run->found_s != 0 ? INTERRUPTED : LATE] |= run->found_s != 0 || is_due;
    } else {
        run->found_s = run->found_s != 0 ? run->found_s : look->stage_s;
        run->has_flaw[VAGUE] |= is_due && !is_exact(expected, verdict);
    }
}

static void add_failures(void *data, const struct look *look)
{
    struct run *run = data;

    if (traced_seed != 0 && look->n_failures != look->n_plain_failures) {
        print_message("stage %d, %u s: %.1f failures instead of %.1f\n", look->stage, look->stage_s,
                      look->n_failures, look->n_plain_failures);
    }
    run->n_failures += look->n_failures;
    run->n_plain_failures += look->n_plain_failures;
    run->harm = MAX(run->harm + look->n_failures - look->n_plain_failures, 0);
    run->worst_harm = MAX(run->worst_harm, run->harm);
}

/* Returns how many connections a diversion may cost before anything can show that the other backends
 * fail. It has moved at most half of them. Sticky clients stay until their new backend is diverted. */
static double get_unavoidable_harm(const struct situation *situation)
{
    const bool is_quick = situation->change.kind == CLOSED;
    const uint64_t delay_us =
        (is_quick ? 0 : TRANSFER_LOSS_US) + (situation->is_sticky ? JUDGE_BACKEND_SPAN_US : 0);
    double per_s = 0;
    double n;

    for (unsigned i = 0; i < CROWDS_MAX; i++) {
        per_s += situation->crowds[i].per_s;
    }
    n = per_s / 2 * ((double)delay_us / 1e6 + 1 + NOTICE_SAMPLES / MIN(per_s, ATTEMPTS_PORT_RATE));

    /* Sticky clients use all of that time, and chance decides how often they come meanwhile. */
    return situation->is_sticky ? n + 3 * sqrt(n) : n;
}

static void check_reactions(const struct row *row, unsigned seed, struct run *run)
{
    struct situation situation = row->situation;

    situation.reacts = true;
    client_model_run(&situation, seed, add_failures, run);
    /* A diversion may begin just before its backend is repaired, and then has saved nothing when the
     * next backend fails. So only a fault that stays at its backends must gain in the sum. */
    run->has_flaw[WORSE_OFF] = run->worst_harm > get_unavoidable_harm(&situation) ||
                               (!situation.rolls && run->n_failures > run->n_plain_failures);
    run->has_flaw[UNHEALED] =
        row->expected.saved_percent != 0 &&
        100 * run->n_failures > (100 - row->expected.saved_percent) * run->n_plain_failures;
    if (is_verbose && run->n_failures != run->n_plain_failures) {
        print_message("%s: %.0f failures instead of %.0f, but once %.0f more; %.0f are allowed\n",
                      row->name, run->n_failures, run->n_plain_failures, run->worst_harm,
                      get_unavoidable_harm(&situation));
    }
}

static void check_row(void **state)
{
    const struct row *row = *state;
    const unsigned n_samples = MAX(client_model_estimate_samples(&row->situation), USUAL_SAMPLES);
    const unsigned n = traced_seed != 0 ? 1 : MAX(n_seeds * USUAL_SAMPLES / n_samples, 1);
    unsigned n_flawed[FLAWS] = {0};
    unsigned first_seeds[FLAWS] = {0};
    double found_s = 0;
    double last_s = 0;
    bool has_failed = false;

    for (unsigned i = 1; i <= n; i++) {
        const unsigned seed = traced_seed != 0 ? traced_seed : i;
        struct run run = {.expected = &row->expected, .restart_s = row->situation.restart_s};

        client_model_run(&row->situation, seed, check_look, &run);
        if (run.has_fault) { /* Nothing else causes a reaction. */
            check_reactions(row, seed, &run);
        }
        for (enum flaw flaw = 0; flaw < FLAWS; flaw++) {
            if (run.has_flaw[flaw] && n_flawed[flaw]++ == 0) {
                first_seeds[flaw] = seed;
            }
        }
        found_s += run.found_s;
        last_s += run.last_s;
    }
    for (enum flaw flaw = 0; flaw < FLAWS; flaw++) {
        const bool is_too_often = n_flawed[flaw] > (flaw <= WRONG_BLAME ? 0 : n / 4);

        if (is_too_often || (is_verbose && n_flawed[flaw] > 0)) {
            print_message("%s: %s in %u of %u seeds, first in seed %u\n", row->name,
                          flaw_names[flaw], n_flawed[flaw], n, first_seeds[flaw]);
        }
        has_failed |= is_too_often;
    }
    if (is_verbose && found_s > 0) {
        print_message("%s: on average found after %.1f s, and ended after %.1f s\n", row->name,
                      found_s / n, last_s / n + 1);
    }
    assert_false(has_failed);
}

static unsigned get_number(const char *name, unsigned fallback)
{
    const char *text = getenv(name);

    return text != NULL ? (unsigned)strtoul(text, NULL, 10) : fallback;
}

int main(int argc, char **argv)
{
    struct CMUnitTest tests[N_ROWS];

    n_seeds = get_number("JUDGE_SEEDS", SEEDS);
    traced_seed = get_number("JUDGE_TRACE", 0);
    if (argc == 2) {
        is_verbose = true;
        cmocka_set_test_filter(argv[1]);
    }
    for (size_t i = 0; i < N_ROWS; i++) {
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = check_row, .initial_state = (void *)&rows[i]};
    }
    return cmocka_run_group_tests_name("judge", tests, NULL, NULL);
}
