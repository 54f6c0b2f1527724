#include "records/traffic/marked_backends.h"

/* The stored JSON of a backend has these members only if they haven't their defaults. So a search
 * for the key's text finds them, and only the rows that are listed are parsed. A user's text can't
 * match, because its quotes are escaped. */
static const char *const keys[N_MARKS] = {
    [MARK_INACTIVE] = "\"state\":", [MARK_WEIGHTED] = "\"weight\":", [MARK_BACKUP] = "\"backup\":"};

/* The only scan of the table. For each of the keys ?1 to ?3, it returns the number of backends, and a
 * JSON array with the ids of their first ?4 load balancers. GLOB is faster than instr(), above all if
 * it begins with a rare character. */
static const struct db_stmt scan = {
    "marked_backends.scan",
    "WITH marked AS MATERIALIZED (SELECT id,"
    " (length(backends) - length(replace(backends, ?1, ''))) / length(?1) AS n1,"
    " (length(backends) - length(replace(backends, ?2, ''))) / length(?2) AS n2,"
    " (length(backends) - length(replace(backends, ?3, ''))) / length(?3) AS n3"
    " FROM networks_load_balancers WHERE backends GLOB '*weight\":*' OR backends GLOB '*state\":*'"
    " OR backends GLOB '*kup\":*')"
    " SELECT coalesce(sum(n1), 0),"
    " (SELECT json_group_array(id) FROM (SELECT id FROM marked WHERE n1 > 0 LIMIT ?4)),"
    " coalesce(sum(n2), 0),"
    " (SELECT json_group_array(id) FROM (SELECT id FROM marked WHERE n2 > 0 LIMIT ?4)),"
    " coalesce(sum(n3), 0),"
    " (SELECT json_group_array(id) FROM (SELECT id FROM marked WHERE n3 > 0 LIMIT ?4)) FROM marked",
    4, 6};

/* An administrator's SQL may have stored any text. */
static const struct db_stmt list = {
    "marked_backends.list",
    "SELECT CAST(p.name AS TEXT), CAST(n.name AS TEXT), CAST(l.listen_address AS TEXT),"
    " CAST(coalesce(json_extract(b.value, '$.name'), '') AS TEXT),"
    " CAST(coalesce(json_extract(b.value, '$.state'), 'active') AS TEXT),"
    " CAST(coalesce(json_extract(b.value, '$.weight'), 1) AS INTEGER),"
    " json_extract(b.value, '$.backup') IS TRUE"
    " FROM networks_load_balancers AS l CROSS JOIN networks AS n ON n.id = l.network_id"
    " CROSS JOIN projects AS p ON p.id = n.project_id"
    " CROSS JOIN json_each(iif(json_valid(l.backends), l.backends, '[]')) AS b"
    " WHERE l.id IN (SELECT value FROM json_each(?3))"
    " AND b.type = 'object' AND instr(b.value, ?1) LIMIT ?2",
    3, 7};

/* FOUND is the two values of the scan for KEY. */
static int list_backends(struct store_tx *tx, const char *key, const struct db_value *found,
                         struct marked_backends *ret_backends, struct error *error)
{
    const struct db_value params[] = {db_text(key), db_integer(TRAFFIC_LISTED_MAX), found[1]};
    struct db_rows listed = {0};
    int rv = found[0].integer > 0 ? db_query(tx->db, &list, params, tx->arena, &listed, error)
                                  : ERROR_NONE;

    if (rv != ERROR_NONE) {
        return rv;
    }
    ret_backends->n_all = found[0].integer;
    ret_backends->n_listed = listed.n_rows;
    for (size_t i = 0; i < listed.n_rows; i++) {
        const struct db_value *row = &listed.values[i * list.n_columns];

        ret_backends->listed[i] = (struct marked_backend){
            .place = {row[0].bytes.data, row[1].bytes.data, row[2].bytes.data},
            .name = row[3].bytes.data,
            .state = row[4].bytes.data,
            .weight = row[5].integer,
            .is_backup = row[6].integer};
    }
    return ERROR_NONE;
}

int store_marked_backends(struct store_tx *tx, struct marked_backends ret_backends[N_MARKS],
                          struct error *error)
{
    const struct db_value params[] = {db_text(keys[0]), db_text(keys[1]), db_text(keys[2]),
                                      db_integer(TRAFFIC_LISTED_MAX)};
    struct db_rows found;
    int rv = db_query(tx->db, &scan, params, tx->arena, &found, error);

    for (size_t i = 0; rv == ERROR_NONE && i < N_MARKS; i++) {
        rv = list_backends(tx, keys[i], &found.values[2 * i], &ret_backends[i], error);
    }
    return rv;
}
