#include "api/traffic/leases.h"

#include "base/log.h"
#include "store/schema.h"

#include <string.h>
#include <sys/param.h>

/* Without any lease for so long, the leader itself may have been cut off. The first lease may then be its
 * own, which calls all others silent. So they get some time. */
#define PAUSE_US  (LEASE_FRESH_MS * UINT64_C(750))
#define RESUME_US UINT64_C(250000)

void leases_reset(struct leases *leases, uint64_t now_us)
{
    for (size_t i = 0; i < leases->n_entries; i++) {
        arena_close(&leases->entries[i].arena);
    }
    leases->n_entries = 0;
    leases->started_us = now_us;
    leases->first_us = 0;
    leases->last_us = 0;
    leases->resumed_us = 0;
    leases->news_revision = 0;
    leases->moves_revision = 0;
}

static size_t index_of(const struct leases *leases, int64_t member_id)
{
    size_t i = 0;

    while (i < leases->n_entries && leases->entries[i].member_id != member_id) {
        i++;
    }
    return i;
}

const struct leases_entry *leases_find(const struct leases *leases, int64_t member_id)
{
    size_t i = index_of(leases, member_id);

    return i < leases->n_entries ? &leases->entries[i] : NULL;
}

static void add(struct leases *leases, int64_t member_id)
{
    if (leases_find(leases, member_id) == NULL && leases->n_entries < MEMBERS_MAX) {
        leases->entries[leases->n_entries++] = (struct leases_entry){.member_id = member_id};
    }
}

void leases_set_members(struct leases *leases, const struct directory *directory, int64_t own_id)
{
    for (size_t i = leases->n_entries; i-- > 0;) {
        struct leases_entry *entry = &leases->entries[i];

        if (entry->member_id != own_id &&
            directory_by_id(directory, (uint64_t)entry->member_id) == NULL) {
            arena_close(&entry->arena);
            *entry = leases->entries[--leases->n_entries];
        }
    }
    add(leases, own_id);
    for (size_t i = 0; i < directory->n_members; i++) {
        add(leases, (int64_t)directory->members[i].id);
    }
}

static bool serve_the_same(const struct lease *a, const struct lease *b)
{
    return a->body.n_routes == b->body.n_routes && a->body.n_refused == b->body.n_refused &&
           a->n_unfit == b->n_unfit && a->body.omits_unfit == b->body.omits_unfit &&
           a->body.level == b->body.level && a->body.n_stand_ins == b->body.n_stand_ins &&
           a->n_unannounced == b->n_unannounced &&
           (a->n_unannounced == 0 || memcmp(a->unannounced, b->unannounced,
                                            a->n_unannounced * sizeof *a->unannounced) == 0) &&
           a->n_local == b->n_local &&
           (a->n_local == 0 || memcmp(a->local, b->local, a->n_local * sizeof *a->local) == 0) &&
           a->n_suspected == b->n_suspected &&
           (a->n_suspected == 0 ||
            memcmp(a->suspected, b->suspected, a->n_suspected * sizeof(struct ip)) == 0) &&
           a->n_without_gateway == b->n_without_gateway &&
           (a->n_without_gateway == 0 || memcmp(a->without_gateway, b->without_gateway,
                                                a->n_without_gateway * sizeof(struct ip)) == 0) &&
           a->body.n_omitted_gateway_routes == b->body.n_omitted_gateway_routes &&
           (a->body.n_omitted_gateway_routes == 0 ||
            memcmp(a->omitted_gateway_routes, b->omitted_gateway_routes,
                   a->body.n_omitted_gateway_routes * sizeof(struct ip_subnet)) == 0) &&
           memcmp(a->unfit, b->unfit, a->n_unfit * sizeof *a->unfit) == 0 &&
           memcmp(a->routes, b->routes, a->body.n_routes * sizeof *a->routes) == 0 &&
           memcmp(a->refused, b->refused, a->body.n_refused * sizeof *a->refused) == 0;
}

void leases_entry_set(struct leases_entry *entry, const struct lease *lease, struct arena *arena,
                      uint64_t now_us)
{
    arena_close(&entry->arena);
    arena_take(&entry->arena, arena);
    entry->lease = *lease;
    entry->has_lease = true;
    if (lease->body.phase != LEASE_STARTING) {
        entry->starting_us = 0;
    } else if (entry->starting_us == 0 ||
               now_us - entry->renewed_us >= LEASE_FRESH_MS * UINT64_C(1000)) {
        entry->starting_us = now_us;
    }
    entry->renewed_us = now_us;
}

/* An edit or a report may have changed the findings of all members. Some have seen it already. */
static bool is_behind(const struct leases *leases, const struct leases_entry *entry)
{
    return entry->has_lease && entry->lease.body.revision != 0 &&
           entry->lease.body.revision < leases->news_revision;
}

static bool has_unfit_member(const struct leases *leases)
{
    for (size_t i = 0; i < leases->n_entries; i++) {
        const struct leases_entry *entry = &leases->entries[i];

        if (entry->has_lease && entry->lease.n_unfit + entry->lease.n_suspected +
                                        entry->lease.n_without_gateway +
                                        entry->lease.n_unannounced >
                                    0) {
            return true;
        }
    }
    return false;
}

bool leases_renew(struct leases *leases, int64_t member_id, const struct lease *lease,
                  struct arena *arena, uint64_t now_us)
{
    size_t i = index_of(leases, member_id);
    struct leases_entry *entry = &leases->entries[i];
    bool has_changed;
    bool was_behind;

    if (i == leases->n_entries) {
        arena_close(arena);
        return false;
    }
    has_changed = !entry->has_lease || !serve_the_same(&entry->lease, lease);
    entry->unsteady_us = has_changed ? now_us : entry->unsteady_us;
    if (has_changed && lease->body.revision > leases->news_revision) {
        leases->news_revision = lease->body.revision;
    }
    was_behind = is_behind(leases, entry);
    leases_entry_set(entry, lease, arena, now_us);
    if (leases->last_us != 0 && now_us - leases->last_us >= PAUSE_US) {
        leases->resumed_us = now_us;
    }
    leases->last_us = now_us;
    if (leases->first_us == 0) {
        leases->first_us = now_us;
    }
    return has_changed || (was_behind && !is_behind(leases, entry) && has_unfit_member(leases));
}

void leases_note_moves(struct leases *leases, int64_t revision)
{
    leases->news_revision = MAX(leases->news_revision, revision);
    leases->moves_revision = revision;
}

bool leases_await_takeover(const struct leases *leases)
{
    for (size_t i = 0; i < leases->n_entries; i++) {
        const struct leases_entry *entry = &leases->entries[i];
        const struct lease_body *body = &entry->lease.body;

        if (entry->standing == STANDING_SERVING && entry->has_lease &&
            (body->taking || (body->revision != 0 && body->revision < leases->moves_revision))) {
            return true;
        }
    }
    return false;
}

struct lease_table leases_table(const struct leases *leases, struct lease_slot slots[MEMBERS_MAX])
{
    for (size_t i = 0; i < leases->n_entries; i++) {
        const struct leases_entry *entry = &leases->entries[i];

        slots[i] = (struct lease_slot){entry->member_id, entry->has_lease ? &entry->lease : NULL,
                                       entry->renewed_us, entry->starting_us};
    }
    return (struct lease_table){slots, leases->n_entries, leases->started_us};
}

bool leases_judge(struct leases *leases, uint64_t now_us)
{
    struct lease_slot slots[MEMBERS_MAX];
    const struct lease_table table = leases_table(leases, slots);
    bool has_changed = false;

    for (size_t i = 0; i < leases->n_entries; i++) {
        struct leases_entry *entry = &leases->entries[i];
        enum standing standing = assignment_judge(&table, &slots[i], now_us);

        /* The others report only on holders. So the evidence ends with the last move, but only a
         * lease ends the loss. */
        if (standing == entry->standing ||
            (standing == STANDING_KEEPING && entry->standing == STANDING_LOST &&
             now_us - entry->renewed_us >= LEASE_FRESH_MS * UINT64_C(1000))) {
            continue;
        }
        if (standing == STANDING_LOST && entry->renewed_us < leases->resumed_us &&
            now_us - leases->resumed_us < RESUME_US) {
            standing = STANDING_KEEPING;
        }
        if (standing == STANDING_LOST && entry->has_lease) {
            const char *failure = entry->lease.body.failure;

            log_event(LOG_LEVEL_WARNING, "traffic", "A member can't hold addresses",
                      LOG_INTEGER("member", entry->member_id),
                      LOG_TEXT("reason", failure[0] != '\0' ? failure : "lbtrafficd is silent"));
        }
        entry->standing = standing;
        entry->unsteady_us = now_us;
        has_changed |= standing != STANDING_KEEPING;
    }
    return has_changed;
}

bool leases_judge_steady(struct leases *leases, uint64_t now_us)
{
    bool has_news = false;

    for (size_t i = 0; i < leases->n_entries; i++) {
        struct leases_entry *entry = &leases->entries[i];
        bool is_steady =
            entry->has_lease && now_us >= entry->unsteady_us + LEASE_STEADY_MS * UINT64_C(1000);

        has_news |= is_steady && !entry->is_steady;
        entry->is_steady = is_steady;
    }
    return has_news;
}

bool leases_have_unannounced(const struct leases *leases)
{
    for (size_t i = 0; i < leases->n_entries; i++) {
        if (leases->entries[i].has_lease && leases->entries[i].lease.n_unannounced > 0) {
            return true;
        }
    }
    return false;
}

bool leases_are_complete(const struct leases *leases)
{
    for (size_t i = 0; i < leases->n_entries; i++) {
        if (!leases->entries[i].has_lease) {
            return false;
        }
    }
    return true;
}

/* Copies what lease_find_fault() reads. False: out of memory. */
static bool copy_texts(const struct lease_body *body, struct arena *arena, struct lease_body *copy)
{
    bool has_all;

    copy->findings = arena_calloc(arena, body->n_findings + 1, sizeof *copy->findings);
    has_all = copy->findings != NULL;
    for (size_t i = 0; has_all && i < body->n_findings; i++) {
        if (body->findings[i].severity == FINDING_UNFIT) {
            struct lease_finding *finding = &copy->findings[copy->n_findings++];

            finding->severity = FINDING_UNFIT;
            finding->address = arena_strdup(arena, body->findings[i].address);
            finding->cause = arena_strdup(arena, body->findings[i].cause);
            has_all = finding->address != NULL && finding->cause != NULL;
        }
    }
    for (size_t i = 0; has_all && i < body->n_refused; i++) {
        copy->refused[i].reason = arena_strdup(arena, body->refused[i].reason);
        has_all = copy->refused[i].reason != NULL;
    }
    return has_all;
}

static const struct lease *copy_lease(const struct lease *lease, struct arena *arena)
{
    struct lease *copy = arena_calloc(arena, 1, sizeof *copy);
    struct lease_refusal *refusals =
        arena_calloc(arena, lease->body.n_refused + 1, sizeof *refusals);

    if (copy == NULL || refusals == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < lease->body.n_refused; i++) {
        refusals[i].by_check = lease->body.refused[i].by_check;
    }
    copy->body.refused = refusals;
    copy->body.n_routes = lease->body.n_routes;
    copy->body.n_refused = lease->body.n_refused;
    copy->routes =
        (void *)arena_memdup(arena, lease->routes, lease->body.n_routes * sizeof *lease->routes);
    copy->refused =
        (void *)arena_memdup(arena, lease->refused, lease->body.n_refused * sizeof *lease->refused);
    copy->body.omits_unfit = lease->body.omits_unfit;
    copy->n_unfit = lease->n_unfit;
    copy->unfit = (void *)arena_memdup(arena, lease->unfit, lease->n_unfit * sizeof *lease->unfit);
    copy->n_without_gateway = lease->n_without_gateway;
    copy->without_gateway = (void *)arena_memdup(arena, lease->without_gateway,
                                                 lease->n_without_gateway * sizeof(struct ip));
    copy->n_local = lease->n_local;
    copy->local = (void *)arena_memdup(arena, lease->local, lease->n_local * sizeof *lease->local);
    copy->n_suspected = lease->n_suspected;
    copy->suspected =
        (void *)arena_memdup(arena, lease->suspected, lease->n_suspected * sizeof(struct ip));
    copy->body.n_omitted_gateway_routes = lease->body.n_omitted_gateway_routes;
    copy->omitted_gateway_routes =
        (void *)arena_memdup(arena, lease->omitted_gateway_routes,
                             lease->body.n_omitted_gateway_routes * sizeof(struct ip_subnet));
    copy->n_unannounced = lease->n_unannounced;
    copy->unannounced = (void *)arena_memdup(arena, lease->unannounced,
                                             lease->n_unannounced * sizeof *lease->unannounced);
    return copy->routes != NULL && copy->refused != NULL && copy->unfit != NULL &&
                   copy->local != NULL && copy->without_gateway != NULL &&
                   copy->suspected != NULL && copy->omitted_gateway_routes != NULL &&
                   copy->unannounced != NULL && copy_texts(&lease->body, arena, &copy->body)
               ? copy
               : NULL;
}

/* Returns the member that says that it has the most addresses of HOLDER_ID; 0: none does. */
static int64_t find_stand_in(const struct leases *leases, int64_t holder_id)
{
    const struct lease_stand_in *best = NULL;

    for (size_t i = 0; i < leases->n_entries; i++) {
        const struct leases_entry *entry = &leases->entries[i];
        bool counts = entry->has_lease && entry->standing <= STANDING_SERVING &&
                      entry->lease.body.phase <= LEASE_SERVING;

        for (size_t j = 0; counts && j < entry->lease.body.n_stand_ins; j++) {
            const struct lease_stand_in *item = &entry->lease.body.stand_ins[j];

            if (item->holder_id == holder_id && item->member_id == entry->member_id &&
                (best == NULL || item->addresses > best->addresses)) {
                best = item;
            }
        }
    }
    return best == NULL ? 0 : best->member_id;
}

struct assignment_member *leases_copy(const struct leases *leases, struct arena *arena)
{
    struct assignment_member *members = arena_calloc(arena, leases->n_entries + 1, sizeof *members);

    for (size_t i = 0; members != NULL && i < leases->n_entries; i++) {
        const struct leases_entry *entry = &leases->entries[i];

        members[i].id = entry->member_id;
        members[i].standing = entry->standing;
        members[i].is_steady = entry->is_steady;
        members[i].is_starting = entry->standing == STANDING_KEEPING && entry->has_lease &&
                                 entry->lease.body.phase == LEASE_STARTING;
        members[i].is_behind = is_behind(leases, entry);
        members[i].stand_in_id = find_stand_in(leases, entry->member_id);
        members[i].is_outdated = entry->has_lease && entry->lease.body.level < LEASE_LEVEL;
        members[i].is_too_old = entry->has_lease && entry->lease.body.level < LEASE_LEVEL_MIN;
        /* The lease of a cleanup has no routes. */
        members[i].is_shutting_down =
            entry->standing == STANDING_LEAVING && entry->lease.body.n_routes > 0;
        if (entry->has_lease && entry->lease.body.failure[0] != '\0') {
            members[i].failure = arena_strdup(arena, entry->lease.body.failure);
            if (members[i].failure == NULL) {
                return NULL;
            }
        }
        /* A member without any working route is lost. */
        if (entry->standing == STANDING_SERVING ||
            (entry->standing == STANDING_LOST && entry->has_lease &&
             entry->lease.n_unannounced > 0)) {
            members[i].lease = copy_lease(&entry->lease, arena);
            if (members[i].lease == NULL) {
                return NULL;
            }
        }
    }
    return members;
}

int64_t leases_level_of_schema(int64_t schema)
{
    return schema >= SCHEMA_WITH_ADDITIONS ? LEASE_LEVEL : LEASE_LEVEL_MIN;
}
