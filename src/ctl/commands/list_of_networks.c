/* Lists the records of one network, or of all networks. */
#include "base/xalloc.h"
#include "ctl/commands/list.h"

#include "base/json_read.h"
#include "ctl/commands/frontends/backend_state.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/list_traffic.h"
#include "rules/keys/staged.h"

#include <stdlib.h>
#include <string.h>

/* The first columns: project and network. */
#define N_PLACES 2

/* The records of one network. They stay text, because there may be a million. */
struct part {
    struct part *next;
    struct lbstate_response response;
    json_t *place;  /* The members that each record gets; may be NULL. */
    json_t *states; /* For backend_state_add(); may be NULL. */
};

struct parts {
    struct part *first;
    struct part **end; /* Where the next part is linked. */
    bool needs_states;
    bool is_whole; /* The format has whole records, and no columns. */
    struct backend_survey survey;
    const char *network; /* NULL: each record names its own. */
    bool wants_problems; /* The other records are left out. */
    struct list_traffic traffic;

    /* The next record. */
    const struct part *current;
    const char *at; /* NULL: CURRENT wasn't begun. */
};

static void close_parts(struct parts *parts)
{
    while (parts->first != NULL) {
        struct part *part = parts->first;

        parts->first = part->next;
        lbstate_response_close(&part->response);
        json_decref(part->place);
        json_decref(part->states);
        free(part);
    }
    backend_survey_close(&parts->survey);
    list_traffic_close(&parts->traffic);
}

static const char *skip_blanks(const char *text)
{
    return text + strspn(text, " \t\r\n");
}

/* Returns where the first record of RESPONSE must begin; NULL: it has none. */
static const char *find_first(const struct lbstate_response *response)
{
    const char *at = skip_blanks(response->metadata);

    if (strcmp(at, "null") == 0) {
        return NULL;
    }
    if (*at != '[') {
        return at + strlen(at);
    }
    at = skip_blanks(at + 1);
    return *at != ']' ? at : NULL;
}

static void rewind_parts(void *data)
{
    struct parts *parts = data;

    parts->current = parts->first;
    parts->at = NULL;
}

/* Decodes the record at parts->at, and moves to the next one. */
static int decode(struct parts *parts, json_t **ret_record, struct lbstate_error *error)
{
    const struct lbstate_response *response = &parts->current->response;
    const size_t size = response->metadata_size - (size_t)(parts->at - response->metadata);
    json_error_t reason;
    json_t *record = json_read(parts->at, size, JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, &reason);
    const char *after = record != NULL ? parts->at + reason.position : "";

    if (record == NULL && json_error_code(&reason) == json_error_out_of_memory) {
        xalloc_die();
    }
    if (!json_is_object(record) || (*after != ',' && *after != ']')) {
        json_decref(record);
        return client_fail(error, LBSTATE_PROTOCOL, "The answer isn't a list of records");
    }
    parts->at = *after == ',' ? after + 1 : NULL;
    if (parts->at == NULL) {
        parts->current = parts->current->next;
    }
    *ret_record = record;
    return LBSTATE_OK;
}

static int read_next(struct parts *parts, json_t **ret_record, struct lbstate_error *error)
{
    const struct part *part;
    json_t *record = NULL;
    int rv;

    while (parts->current != NULL && parts->at == NULL) {
        parts->at = find_first(&parts->current->response);
        if (parts->at == NULL) {
            parts->current = parts->current->next;
        }
    }
    part = parts->current;
    if (part == NULL) {
        *ret_record = NULL;
        return LBSTATE_OK;
    }
    rv = decode(parts, &record, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (part->place != NULL && json_object_update(record, part->place) != 0) {
        xalloc_die();
    }
    backend_state_add(record, part->states);
    *ret_record = record;
    return LBSTATE_OK;
}

/* A format_next. */
static int next_record(void *data, json_t **ret_record, struct lbstate_error *error)
{
    struct parts *parts = data;
    int rv;

    while ((rv = read_next(parts, ret_record, error)) == LBSTATE_OK && *ret_record != NULL) {
        const char *network =
            parts->network != NULL ? parts->network : member_text(*ret_record, "network");

        if (list_traffic_add(&parts->traffic, network, *ret_record, !parts->is_whole) ||
            !parts->wants_problems) {
            break;
        }
        json_decref(*ret_record);
    }
    if (rv == LBSTATE_OK && parts->is_whole) {
        backend_state_add_defaults(*ret_record);
    }
    return rv;
}

/* Adds a part with the records of KIND of NETWORK in PROJECT; NULL: the command line's project.
 * PLACE may be NULL. */
static int get(struct ctl *ctl, const char *kind, const char *project, const char *network,
               json_t *place, struct parts *parts, struct lbstate_error *error)
{
    struct lbstate_response response;
    struct buffer path = {0};
    struct part *part;
    char *base;
    int rv = lbstate_path(&base, error, "1.0", "networks", network, kind, NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    buffer_printf(&path, "%s?recursion=1", base);
    free(base);
    rv = record_read(ctl, project, xalloc_string(&path), &response, error);
    buffer_close(&path);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    part = xmalloc(sizeof *part);
    *part = (struct part){.response = response, .place = json_incref(place)};
    *parts->end = part;
    parts->end = &part->next;
    if (!parts->needs_states || find_first(&response) == NULL) {
        return LBSTATE_OK;
    }
    rv = backend_survey_add(ctl, &parts->survey, response.metadata_size, error);
    return rv == LBSTATE_OK && backend_survey_may_have_marks(&parts->survey, network)
               ? backend_state_of_network(ctl, project, network, &part->states, error)
               : rv;
}

/* Adds the records of NETWORK, which is a record. If the network was deleted after it was listed,
 * there are none. */
static int append(struct ctl *ctl, const char *kind, const json_t *network, struct parts *parts,
                  struct lbstate_error *error)
{
    json_t *project = json_object_get(network, "project");
    json_t *place = xalloc_check(
        json_pack("{s:O*, s:O*}", "project", project, "network", json_object_get(network, "name")));
    int rv = get(ctl, kind, json_string_value(project), member_text(network, "name"), place, parts,
                 error);

    json_decref(place);
    return rv == LBSTATE_REFUSED && error->http_status == 404 ? LBSTATE_OK : rv;
}

static bool has_collection(const json_t *network, const char *kind)
{
    return member_is(network, "type", "lan") ||
           (member_is(network, "type", "ovn") && strcmp(kind, "addresses") != 0);
}

static int get_all(struct ctl *ctl, const char *kind, struct parts *parts,
                   struct lbstate_error *error)
{
    bool all_projects = ctl->arguments->values[OPTION_ALL_PROJECTS] != NULL;
    json_t *networks = NULL;
    json_t *network;
    size_t i;
    int rv = record_list(ctl,
                         all_projects ? "/1.0/networks?recursion=1&all-projects=true"
                                      : "/1.0/networks?recursion=1",
                         &networks, error);

    json_array_foreach(networks, i, network)
    {
        if (rv == LBSTATE_OK && has_collection(network, kind)) {
            rv = append(ctl, kind, network, parts, error);
        }
    }
    json_decref(networks);
    return rv;
}

static bool shows(const struct ctl *ctl, const struct list_column *columns, const char *defaults,
                  void (*write)(struct buffer *out, const json_t *record))
{
    const char *wanted = ctl->arguments->values[OPTION_COLUMNS];

    while (columns->letter != '\0' && columns->write != write) {
        columns++;
    }
    return list_has_columns(ctl) && columns->letter != '\0' &&
           strchr(wanted != NULL ? wanted : defaults, columns->letter) != NULL;
}

/* It reads all records once more, so only a list that needs it does so. */
static int get_traffic(struct ctl *ctl, struct parts *parts, bool shows_holder, bool shows_health,
                       struct lbstate_error *error)
{
    const bool is_wanted = shows_holder || shows_health || parts->wants_problems;
    bool has_drain = false;
    int rv = LBSTATE_OK;

    for (const struct part *part = parts->first; part != NULL; part = part->next) {
        has_drain |= !parts->is_whole && backend_state_has_drain(part->states);
    }
    if (has_drain || is_wanted) {
        rv = list_traffic_open(ctl, &parts->traffic, parts->network, has_drain, error);
    }
    if (rv == LBSTATE_OK && parts->wants_problems) {
        list_traffic_read_problems(&parts->traffic);
    } else if (rv == LBSTATE_OK && shows_health && !list_is_csv(ctl)) {
        list_traffic_read_backend_problems(&parts->traffic);
    }
    /* A member that has too many watchers still lists its records. */
    return rv == LBSTATE_REFUSED && !is_wanted ? LBSTATE_OK : rv;
}

void list_write_stage(struct buffer *out, const json_t *record)
{
    buffer_append_string(out, member_text(json_object_get(record, "config"), STAGED_KEY));
}

/* The text is searched, because decoding all records once more would take long. */
static bool has_staged(const struct parts *parts)
{
    const struct part *part = parts->first;

    while (part != NULL && strstr(part->response.metadata, "\"" STAGED_KEY "\":") == NULL) {
        part = part->next;
    }
    return part != NULL;
}

int list_of_networks(struct ctl *ctl, const char *kind, const struct list_column *columns,
                     const char *defaults, struct lbstate_error *error)
{
    const char *network = arguments_word(ctl->arguments, 0);
    bool all_projects = ctl->arguments->values[OPTION_ALL_PROJECTS] != NULL;
    const bool is_whole = !list_has_columns(ctl);
    /* Of the formats with columns, only the default table shows states. The others have Incus' cells. */
    struct parts parts = {.end = &parts.first,
                          .needs_states =
                              is_whole ? strcmp(kind, "load-balancers") == 0
                                       : list_is_grid(ctl) &&
                                             shows(ctl, columns, defaults, list_write_backends),
                          .is_whole = is_whole,
                          .network = network,
                          .wants_problems = ctl->arguments->values[OPTION_PROBLEMS] != NULL};
    const bool shows_holder = shows(ctl, columns, defaults, list_write_holder);
    const bool shows_health = shows(ctl, columns, defaults, list_write_health);
    const struct list_source source = {rewind_parts, next_record, &parts};
    struct buffer letters = {0};
    int rv;

    if (all_projects && (network != NULL || ctl->arguments->values[OPTION_PROJECT] != NULL)) {
        return client_fail(error, LBSTATE_INVALID,
                           "--all-projects can't be combined with a network or --project");
    }
    columns += network != NULL ? N_PLACES : 0;
    rv = list_check(ctl, columns, error);
    if (rv == LBSTATE_OK) {
        record_mention_local(ctl, true);
        rv = network != NULL ? get(ctl, kind, NULL, network, NULL, &parts, error)
                             : get_all(ctl, kind, &parts, error);
        record_mention_local(ctl, false);
    }
    rv = rv != LBSTATE_OK ? rv : get_traffic(ctl, &parts, shows_holder, shows_health, error);
    if (rv != LBSTATE_OK) {
        close_parts(&parts);
        return rv;
    }
    buffer_append_string(&letters, network != NULL ? "" : all_projects ? "en" : "n");
    buffer_append_string(&letters, defaults);
    buffer_append_string(&letters, list_is_grid(ctl) && has_staged(&parts) ? "s" : "");
    rv = list_print_source(ctl, &source, columns, xalloc_string(&letters), error);
    buffer_close(&letters);
    close_parts(&parts);
    return rv;
}
