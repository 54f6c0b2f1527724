#include "records/pages.h"

#include "base/json_writer.h"
#include "records/frontends/frontends.h"
#include "records/lookup.h"
#include "rules/records/project.h"
#include "rules/records/rights.h"
#include "rules/text.h"

int store_page_of_kind(struct db_tx *tx, enum record_kind kind, const struct kind_page *page,
                       struct arena *arena, struct page_key_list *ret_list, struct error *error)
{
    struct kind_key_list found;
    struct page_key *keys;
    int rv = mapper_kind_page(tx, record_entity(kind), page, arena, &found, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    keys = arena_calloc(arena, found.n_objects, sizeof *keys);
    if (keys == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < found.n_objects; i++) {
        keys[i] = (struct page_key){found.objects[i].id, "", found.objects[i].name};
    }
    *ret_list = (struct page_key_list){keys, found.n_objects};
    return ERROR_NONE;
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

/* Here and below, a page has one more key than R asks for, if there is one. */
static int find_networks(const struct store_page_request *r, struct store_tx *tx,
                         struct page_key_list *ret_page, struct error *error)
{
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
        const struct opt_i64 id = {sees_all_networks(&projects.requested), projects.effective.id};

        rv = query_network_page(tx->db, id, names, r->after.name, (int64_t)r->limit + 1, tx->arena,
                                ret_page, error);
    }
    buffer_close(&named);
    return rv;
}

static int find_of_kind(const struct store_page_request *r, struct store_tx *tx,
                        struct page_key_list *ret_page, struct error *error)
{
    struct store_frontend_request list = {
        .kind = r->kind, .project = r->project, .network = r->network};
    int rv = record_entity(r->kind)->n_parents == 0 ? ERROR_NONE
                                                    : store_frontend_list(&list.base, tx, error);
    const struct kind_page page = {
        .network_id = list.network_id, .after = r->after.name, .n_rows = r->limit + 1};

    return rv != ERROR_NONE
               ? rv
               : store_page_of_kind(tx->db, r->kind, &page, tx->arena, ret_page, error);
}

/* Finds projects, or the networks of all projects, for a restricted client. */
static int find_granted(const struct store_page_request *r, struct store_tx *tx,
                        struct page_key_list *ret_page, struct error *error)
{
    const int64_t n_rows = (int64_t)r->limit + 1;
    struct buffer names = {0};
    struct json_writer w;
    int rv;

    json_writer_init(&w, &names, false);
    json_write_strings(&w, tx->rights->projects, tx->rights->n_projects);
    if (buffer_string(&names) == NULL) {
        rv = error_no_memory(error);
    } else if (r->all_projects) {
        rv = query_network_page_of_granted(tx->db, names.data, r->after.project, r->after.name,
                                           n_rows, tx->arena, ret_page, error);
    } else {
        rv = query_project_page_of_granted(tx->db, names.data, r->after.name, n_rows, tx->arena,
                                           ret_page, error);
    }
    buffer_close(&names);
    return rv;
}

int store_page_find(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_page_request *r = (struct store_page_request *)request;
    struct page_key_list page = {0};
    int rv;

    if (rights_are_restricted(tx->rights) && (r->kind == RECORD_PROJECT || r->all_projects)) {
        rv = find_granted(r, tx, &page, error);
    } else if (r->kind != RECORD_NETWORK) {
        rv = find_of_kind(r, tx, &page, error);
    } else if (!r->all_projects) {
        rv = find_networks(r, tx, &page, error);
    } else {
        rv = query_network_page_of_all(tx->db, r->after.project, r->after.name,
                                       (int64_t)r->limit + 1, tx->arena, &page, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    r->keys = page.objects;
    r->has_more = page.n_objects > r->limit;
    r->n_keys = r->has_more ? r->limit : page.n_objects;
    return store_tx_count(tx, r->n_keys, error);
}
