#include "records/pages.h"

#include "base/json_writer.h"
#include "records/frontends/frontends.h"
#include "records/lookup.h"
#include "rules/records/project.h"
#include "rules/records/rights.h"
#include "rules/text.h"

/* Projects share networks, so their statements aren't generated.
 * Each statement returns the fields of struct page_key. ?1 is the name after which the page begins,
 * ?2 the number of rows. */
#define N_COLUMNS  3
#define PARAMS_MAX 4

/* CROSS JOIN fixes the order of the loops. */
static const struct db_stmt select_all_networks = {
    .name = "network.page_of_all",
    .sql = "SELECT networks.id, projects.name, networks.name"
           " FROM projects CROSS JOIN networks ON networks.project_id = projects.id"
           " WHERE projects.name >= ?3"
           " AND networks.name > CASE WHEN projects.name = ?3 THEN ?1 ELSE '' END"
           " ORDER BY projects.name, networks.name LIMIT ?2",
    .n_params = 3,
    .n_columns = N_COLUMNS,
};

/* These two have only the projects in a JSON array, their last parameter. */
static const struct db_stmt select_granted_projects = {
    .name = "project.page_of_granted",
    .sql = "SELECT id, '', name FROM projects"
           " WHERE name IN (SELECT value FROM json_each(?3) WHERE value > ?1)"
           " ORDER BY name LIMIT ?2",
    .n_params = 3,
    .n_columns = N_COLUMNS,
};

static const struct db_stmt select_granted_networks = {
    .name = "network.page_of_granted",
    .sql = "SELECT networks.id, projects.name, networks.name"
           " FROM projects CROSS JOIN networks ON networks.project_id = projects.id"
           " WHERE projects.name IN (SELECT value FROM json_each(?4) WHERE value >= ?3)"
           " AND networks.name > CASE WHEN projects.name = ?3 THEN ?1 ELSE '' END"
           " ORDER BY projects.name, networks.name LIMIT ?2",
    .n_params = 4,
    .n_columns = N_COLUMNS,
};

/* The networks of the project ?3, and those of the default project in the JSON array ?4 that they
 * don't hide. */
static const struct db_stmt select_networks = {
    .name = "network.page",
    .sql = "SELECT id, '', name FROM networks WHERE project_id = ?3 AND name > ?1"
           " UNION ALL SELECT id, '', name FROM networks"
           " WHERE project_id = (SELECT id FROM projects WHERE name = '" PROJECT_DEFAULT "')"
           " AND name IN (SELECT value FROM json_each(?4) WHERE value > ?1)"
           " AND NOT EXISTS (SELECT 1 FROM networks AS own"
           " WHERE own.project_id = ?3 AND own.name = networks.name)"
           " ORDER BY 3 LIMIT ?2",
    .n_params = 4,
    .n_columns = N_COLUMNS,
};

/* Runs STMT with the first of PARAMS, whose first two are set here. */
static int find_keys(struct store_page_request *r, struct store_tx *tx, const struct db_stmt *stmt,
                     struct db_value params[PARAMS_MAX], struct error *error)
{
    struct db_rows rows;
    int rv;

    params[0] = db_text(r->after.name);
    params[1] = db_integer((int64_t)r->limit + 1);
    rv = db_query(tx->db, stmt, params, tx->arena, &rows, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    r->has_more = rows.n_rows > r->limit;
    r->n_keys = r->has_more ? r->limit : rows.n_rows;
    r->keys = arena_calloc(tx->arena, r->n_keys, sizeof *r->keys);
    if (r->keys == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < r->n_keys; i++) {
        const struct db_value *row = &rows.values[i * N_COLUMNS];

        if (row[1].type != DB_TEXT || row[2].type != DB_TEXT) {
            return error_set(error, ERROR_CORRUPT, "The name in row %lld isn't a text",
                             (long long)row[0].integer);
        }
        r->keys[i] = (struct page_key){row[0].integer, row[1].bytes.data, row[2].bytes.data};
    }
    return store_tx_count(tx, r->n_keys, error);
}

/* True: the project sees every network of its effective project. No list of names has "". */
static bool sees_all_networks(const struct project *project)
{
    return project_allows_network(project, "");
}

/* Writes the networks of the default project that PROJECT sees only because it names them. Returns
 * the text of OUT; NULL: out of memory. */
static const char *write_named_networks(struct buffer *out, const struct project *project)
{
    struct json_writer w;
    struct text_list list;
    const char *name;

    if (!text_list_init(&list,
                        string_map_get_or_empty(&project->config, "restricted.networks.access"))) {
        return NULL;
    }
    json_writer_init(&w, out, false);
    json_write_array_begin(&w);
    while ((name = text_list_next(&list)) != NULL) {
        if (project_allows_network(project, name) &&
            (!sees_all_networks(project) || project_shares_network(project, name))) {
            json_write_string(&w, name);
        }
    }
    json_write_array_end(&w);
    text_list_close(&list);
    return buffer_string(out);
}

static int find_networks(struct store_page_request *r, struct store_tx *tx, struct error *error)
{
    struct db_value params[PARAMS_MAX];
    struct store_projects projects;
    struct buffer named = {0};
    const char *names;
    int rv = store_find_projects(tx, r->project, &projects, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    names = rights_have_project(tx->rights, PROJECT_DEFAULT)
                ? write_named_networks(&named, &projects.requested)
                : "[]";
    if (names == NULL) {
        rv = error_no_memory(error);
    } else {
        params[2] =
            sees_all_networks(&projects.requested) ? db_integer(projects.effective.id) : db_null();
        params[3] = db_text(names);
        rv = find_keys(r, tx, &select_networks, params, error);
    }
    buffer_close(&named);
    return rv;
}

static int find_frontends(struct store_page_request *r, struct store_tx *tx, struct error *error)
{
    struct store_frontend_request list = {
        .kind = r->kind,
        .project = r->project,
        .network = r->network,
    };
    struct db_value params[PARAMS_MAX];
    int rv = store_frontend_list(&list.base, tx, error);

    params[2] = db_integer(list.network_id);
    return rv != ERROR_NONE ? rv : find_keys(r, tx, record_entity(r->kind)->page, params, error);
}

/* Finds projects, or the networks of all projects, for a restricted client. */
static int find_granted(struct store_page_request *r, struct store_tx *tx, struct error *error)
{
    struct db_value params[PARAMS_MAX];
    struct buffer names = {0};
    struct json_writer w;
    int rv;

    json_writer_init(&w, &names, false);
    json_write_strings(&w, tx->rights->projects, tx->rights->n_projects);
    if (buffer_string(&names) == NULL) {
        rv = error_no_memory(error);
    } else {
        params[3] = db_text(names.data);
        params[2] = r->all_projects ? db_text(r->after.project) : params[3];
        rv = find_keys(r, tx, r->all_projects ? &select_granted_networks : &select_granted_projects,
                       params, error);
    }
    buffer_close(&names);
    return rv;
}

int store_page_find(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_page_request *r = (struct store_page_request *)request;
    struct db_value params[PARAMS_MAX];

    if (rights_are_restricted(tx->rights) && (r->kind == RECORD_PROJECT || r->all_projects)) {
        return find_granted(r, tx, error);
    }
    if (record_entity(r->kind)->n_parents == 0) {
        return find_keys(r, tx, record_entity(r->kind)->page, params, error);
    }
    if (r->kind != RECORD_NETWORK) {
        return find_frontends(r, tx, error);
    }
    if (!r->all_projects) {
        return find_networks(r, tx, error);
    }
    params[2] = db_text(r->after.project);
    return find_keys(r, tx, &select_all_networks, params, error);
}
