#include "records/traffic_assign.h"

#include "records/traffic_records.h"
#include "rules/network.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <stdio.h>
#include <string.h>

enum {
    COLUMN_NETWORK_ID,
    COLUMN_ADDRESS,
    COLUMN_HAS_RECORD,
    COLUMN_HAS_HOLDER,
    COLUMN_HAS_HEALTH,
    COLUMN_MEMBER_ID,
    COLUMN_MEMBER,
    COLUMN_SINCE,
    COLUMN_STRANDED,
    N_COLUMNS
};

#define SAME_KEY      "network_id = k.id AND listen_address = k.address"
#define EXISTS(TABLE) "EXISTS (SELECT 1 FROM " TABLE " WHERE " SAME_KEY ")"

/* The casts and the checks of types are for rows that an administrator's SQL has written. */
#define STATE_OF(KEYS)                                                                             \
    "WITH k (id, address) AS (" KEYS                                                               \
    ") SELECT k.id, k.address, " EXISTS("networks_load_balancers") " OR " EXISTS(                  \
        "networks_forwards") ", h.id IS NOT NULL, " EXISTS("traffic_health") ", "                  \
                                                                             "CAST(coalesce(h."    \
                                                                             "member_id, 0) AS "   \
                                                                             "INTEGER),"           \
                                                                             " CAST(coalesce(h."   \
                                                                             "member, '') AS "     \
                                                                             "TEXT), "             \
                                                                             "CAST(coalesce(h."    \
                                                                             "since, 0) AS "       \
                                                                             "INTEGER),"           \
                                                                             " h.stranded IS "     \
                                                                             "TRUE FROM k LEFT "   \
                                                                             "JOIN "               \
                                                                             "traffic_holders AS " \
                                                                             "h ON " SAME_KEY      \
                                                                             " ORDER BY k.id, "    \
                                                                             "k.address"

#define KEYS_AFTER(TABLE)                                                                          \
    "SELECT network_id, listen_address FROM " TABLE                                                \
    " WHERE (network_id, listen_address) > (?1, ?2) AND typeof(network_id) = 'integer'"            \
    " AND typeof(listen_address) = 'text' AND length(CAST(listen_address AS BLOB)) < 64"

static const struct db_stmt read_one = {"traffic_address.one", STATE_OF("VALUES (?1, ?2)"), 2,
                                        N_COLUMNS};

// clang-format off
static const struct db_stmt read_page = {
    "traffic_address.page",
    STATE_OF(KEYS_AFTER("networks_load_balancers") " UNION "
             KEYS_AFTER("networks_forwards") " UNION "
             KEYS_AFTER("traffic_holders") " UNION "
             KEYS_AFTER("traffic_health") " ORDER BY 1, 2 LIMIT ?3"),
    3, N_COLUMNS};
// clang-format on

static const struct db_stmt find_any = {
    "traffic_address.any",
    "SELECT EXISTS (SELECT 1 FROM traffic_holders) OR EXISTS (SELECT 1 FROM traffic_health)", 0, 1};

struct work {
    struct store_assign_request *request;
    struct store_tx *tx;
    struct traffic_move **moves_end;
    struct assignment_member members[MEMBERS_MAX]; /* In the order of request->members. */
    struct network network;                        /* The last one that was needed. */
    bool has_network;
    bool has_outdated; /* A member is outdated, so the records matter. */
    bool is_damaged;   /* NETWORK doesn't decode. Its addresses are left as they are. */
};

static int prepare_members(struct work *work, struct error *error)
{
    struct store_assign_request *r = work->request;
    int rv = traffic_members_read(work->tx, r->own_id, &r->members, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!r->recounts && traffic_members_equal(&r->members, r->known)) {
        r->members = *r->known;
    } else {
        rv = traffic_members_count(work->tx, true, &r->members, error);
    }
    for (size_t i = 0; i < r->members.n; i++) {
        const struct traffic_member *stored = &r->members.all[i];
        struct assignment_member *member = &work->members[i];

        for (size_t j = 0; j < r->n_standings; j++) {
            if (r->standings[j].id == stored->id) {
                *member = r->standings[j];
            }
        }
        member->id = stored->id;
        member->is_evacuated = stored->is_evacuated;
        member->n_held = stored->n_held;
        work->has_outdated |= member->is_outdated;
    }
    return rv;
}

static int select_network(struct work *work, int64_t id, struct error *error)
{
    int rv;

    if (work->has_network && work->network.id == id) {
        return ERROR_NONE;
    }
    rv = traffic_records_get_network(work->tx, id, &work->network, error);
    work->network.id = id;
    work->has_network = true;
    work->is_damaged = rv == ERROR_CORRUPT;
    return work->is_damaged ? ERROR_NONE : rv;
}

/* Writes WANTED, which has a member, unless ROW has it already. */
static int write_holder(struct work *work, const struct db_value *row, struct assignment wanted,
                        struct error *error)
{
    struct store_assign_request *r = work->request;
    bool has_holder = row[COLUMN_HAS_HOLDER].integer;
    bool stays = row[COLUMN_MEMBER_ID].integer == wanted.member_id;
    bool was_stranded = row[COLUMN_STRANDED].integer;
    struct traffic_holder holder = {
        .network_id = work->network.id,
        .listen_address = row[COLUMN_ADDRESS].bytes.data,
        .member_id = wanted.member_id,
        .member = traffic_members_find(&r->members, wanted.member_id)->name,
        .since = stays ? row[COLUMN_SINCE].integer : r->now_s,
        .stranded = wanted.is_stranded,
    };
    int rv = ERROR_NONE;

    if (!stays || was_stranded != wanted.is_stranded ||
        strcmp(row[COLUMN_MEMBER].bytes.data, holder.member) != 0) {
        rv = traffic_records_put_holder(work->tx, has_holder ? CHANGE_UPDATE : CHANGE_CREATE,
                                        &work->network, &holder, error);
    }
    if (rv != ERROR_NONE || !wanted.is_stranded || !row[COLUMN_HAS_HEALTH].integer) {
        return rv;
    }
    /* Nobody reports on the targets any longer. */
    return traffic_records_delete_health(work->tx, &work->network, holder.listen_address, error);
}

/* Notes that the address IP of ROW has left its holder for TAKER_ID, which may be 0. */
static int note_move(struct work *work, const struct db_value *row, const struct ip *ip,
                     const char *misread, int64_t taker_id, struct error *error)
{
    const struct traffic_member *taker = traffic_members_find(&work->request->members, taker_id);
    struct traffic_move *move = arena_alloc(work->tx->arena, sizeof *move);

    if (move == NULL) {
        return error_no_memory(error);
    }
    *move = (struct traffic_move){
        .place = {work->network.project_name, work->network.name, row[COLUMN_ADDRESS].bytes.data},
        .ip = *ip,
        .from_id = row[COLUMN_MEMBER_ID].integer,
        .from = row[COLUMN_MEMBER].bytes.data,
        .to = taker != NULL ? taker->name : ""};
    for (size_t i = 0; i < work->request->members.n; i++) {
        if (work->members[i].id == move->from_id && work->members[i].is_outdated) {
            move->misread = misread;
        }
    }
    *work->moves_end = move;
    work->moves_end = &move->next;
    return ERROR_NONE;
}

static int assign(struct work *work, const struct db_value *row, bool rebalances,
                  struct error *error)
{
    const char *address = row[COLUMN_ADDRESS].bytes.data;
    const struct assignment current = {row[COLUMN_MEMBER_ID].integer, row[COLUMN_STRANDED].integer};
    struct assignment wanted = {0};
    struct ip ip;
    int rv = select_network(work, row[COLUMN_NETWORK_ID].integer, error);

    if (rv != ERROR_NONE || work->is_damaged) {
        return rv;
    }
    if (row[COLUMN_HAS_RECORD].integer && work->network.name != NULL &&
        network_is_served(&work->network) && ip_parse(address, &ip)) {
        struct assignment_subject subject = {.addresses = &ip, .n_addresses = 1};
        const char *misread = NULL;

        if (work->has_outdated) {
            rv = traffic_records_find_misread(work->tx, &work->network, address, &misread, error);
        }
        if (rv != ERROR_NONE) {
            return rv;
        }
        subject.has_additions = misread != NULL;
        wanted = assignment_decide(work->members, work->request->members.n, &subject, current,
                                   rebalances);
        if (current.member_id != 0 && wanted.member_id != current.member_id) {
            rv = note_move(work, row, &ip, misread, wanted.member_id, error);
        } else if (wanted.is_stranded && !current.is_stranded) {
            rv = note_move(work, row, &ip, misread, 0, error);
        }
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (wanted.member_id != 0) {
        return write_holder(work, row, wanted, error);
    }
    if (row[COLUMN_HAS_HOLDER].integer || row[COLUMN_HAS_HEALTH].integer) {
        return traffic_records_delete(work->tx, &work->network, address, error);
    }
    return ERROR_NONE;
}

static int assign_created(struct work *work, const struct change *change, struct error *error)
{
    struct db_value params[] = {db_integer(0), db_text(change->name)};
    struct db_rows rows;
    int rv = traffic_records_find_network(work->tx, change->project, change->network,
                                          &params[0].integer, error);

    if (rv != ERROR_NONE) {
        return rv == ERROR_NOT_FOUND ? ERROR_NONE : rv;
    }
    rv = db_query(work->tx->db, &read_one, params, work->tx->arena, &rows, error);
    return rv != ERROR_NONE ? rv : assign(work, rows.values, false, error);
}

static int assign_page(struct work *work, struct error *error)
{
    struct store_assign_request *r = work->request;
    const struct db_value params[] = {db_integer(r->cursor->network_id),
                                      db_text(r->cursor->address),
                                      db_integer(TRAFFIC_PAGE_ADDRESSES)};
    struct db_rows rows = {.n_rows = 0};
    int rv = db_query(work->tx->db, &read_page, params, work->tx->arena, &rows, error);

    for (size_t i = 0; rv == ERROR_NONE && i < rows.n_rows; i++) {
        const struct db_value *row = &rows.values[i * N_COLUMNS];

        r->next.network_id = row[COLUMN_NETWORK_ID].integer;
        snprintf(r->next.address, sizeof r->next.address, "%s", row[COLUMN_ADDRESS].bytes.data);
        rv = assign(work, row, r->rebalances, error);
    }
    r->is_last_page = rows.n_rows < TRAFFIC_PAGE_ADDRESSES;
    return rv;
}

int store_traffic_assign(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_assign_request *r = (struct store_assign_request *)request;
    struct work work = {.request = r, .tx = tx, .moves_end = &r->moves};
    struct changes created = r->created;
    struct change change;
    int rv = store_tx_require_schema(tx, SCHEMA_WITH_TRAFFIC, error);

    r->moves = NULL;
    if (rv == ERROR_NONE) {
        rv = prepare_members(&work, error);
    }
    while (rv == ERROR_NONE && change_next(&created, &change)) {
        rv = assign_created(&work, &change, error);
    }
    if (rv == ERROR_NONE && r->cursor != NULL) {
        rv = assign_page(&work, error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < r->members.n; i++) {
        r->members.all[i].n_held = work.members[i].n_held;
    }
    return rv;
}

static int read_any(struct db_tx *tx, void *data, struct error *error)
{
    struct arena arena = {0};
    struct db_rows rows;
    int rv = db_query(tx, &find_any, NULL, &arena, &rows, error);

    *(bool *)data = rv == ERROR_NONE && rows.values[0].integer;
    arena_close(&arena);
    return rv;
}

bool store_traffic_has_records(struct store *store)
{
    bool has_any = false;
    struct error error;

    return store_copy_version(store) >= SCHEMA_WITH_TRAFFIC &&
           store_read_now(store, read_any, &has_any, &error) == ERROR_NONE && has_any;
}
