#include "ctl/commands/server/history_read.h"

#include "base/xalloc.h"
#include "client/call.h"
#include "client/path.h"
#include "ctl/io/format.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DATE_FORMAT  "%Y-%m-%d"
#define YEAR_10000_S INT64_C(253402300800) /* Since 1970. */

void history_reader_close(struct history_reader *reader)
{
    buffer_close(&reader->query);
    json_decref(reader->page);
}

static int request_page(struct history_reader *reader, struct lbstate_response *response,
                        struct lbstate_problem *problem)
{
    struct lbstate_request request = {.method = "GET"};
    struct buffer target = {0};
    int rv;

    buffer_append_string(&target, "/2.0/history");
    buffer_append_string(&target, xalloc_string(&reader->query));
    path_add_query(&target, "problems", reader->problems);
    path_add_query(&target, "cursor", json_string_value(json_object_get(reader->page, "next")));
    request.path = xalloc_string(&target);
    rv = client_call(reader->ctl->client, &request, false, response, problem);
    buffer_close(&target);
    return rv;
}

/* Releases up to 0.5.0 refuse the parameter. */
static bool lacks_problems(int rv, const struct lbstate_problem *problem)
{
    return rv == LBSTATE_REFUSED && strcmp(problem->field, "problems") == 0;
}

static int fetch_page(struct history_reader *reader, struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    struct lbstate_problem problem;
    int rv = request_page(reader, &response, &problem);

    if (lacks_problems(rv, &problem) && reader->problems != NULL &&
        strcmp(reader->problems, "true") == 0) {
        reader->problems = NULL;
        rv = request_page(reader, &response, &problem);
    }
    if (lacks_problems(rv, &problem)) {
        return client_fail(error, LBSTATE_REFUSED,
                           "The daemon's history has no problems: upgrade all members to lbstate "
                           "0.6.0 or later");
    }
    if (rv != LBSTATE_OK) {
        *error = problem.error;
        if (rv == LBSTATE_REFUSED && error->http_status == 404) {
            client_fail(error, LBSTATE_REFUSED,
                        "The daemon has no history: upgrade all members to lbstate 0.3.0 or later");
        }
        return rv;
    }
    json_decref(reader->page);
    reader->page = NULL;
    reader->index = 0;
    rv = client_parse(response.metadata, response.metadata_size, &reader->page, error);
    lbstate_response_close(&response);
    return rv;
}

int history_reader_next(struct history_reader *reader, json_t **ret_item,
                        struct lbstate_error *error)
{
    for (;;) {
        json_t *item = json_array_get(json_object_get(reader->page, "items"), reader->index);
        int rv;

        if (item != NULL ||
            (reader->page != NULL && member_text(reader->page, "next")[0] == '\0')) {
            reader->index++;
            *ret_item = json_incref(item);
            return LBSTATE_OK;
        }
        rv = fetch_page(reader, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
}

int history_check_revision(const char *what, const char *text, struct lbstate_error *error)
{
    const size_t n_digits = strspn(text, "0123456789");

    if (n_digits == 0 || n_digits > 18 || text[n_digits] != '\0' || text[0] == '0') {
        return client_fail(error, LBSTATE_INVALID,
                           "%s must be a number that `lbctl history` shows, not \"%s\"", what,
                           text);
    }
    return LBSTATE_OK;
}

/* Parses an age such as "12h" or "1h30m". Each unit must be smaller than the one before. */
static bool parse_age(const char *text, int64_t *ret_age_s)
{
    static const struct {
        const char *name;
        int64_t seconds;
    } units[] = {{"d", 86400}, {"h", 3600}, {"min", 60}, {"m", 60}, {"s", 1}};
    int64_t last_unit_s = 0;
    int64_t age_s = 0;

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        const size_t n_digits = strspn(text, "0123456789");
        const size_t n_letters = strlen(units[i].name);

        if (n_digits > 0 && n_digits <= 9 && units[i].seconds != last_unit_s &&
            strncmp(text + n_digits, units[i].name, n_letters) == 0) {
            last_unit_s = units[i].seconds;
            age_s += strtoll(text, NULL, 10) * last_unit_s;
            text += n_digits + n_letters;
        }
    }
    *ret_age_s = age_s;
    return last_unit_s != 0 && text[0] == '\0';
}

/* Parses what follows the time of day: a name of UTC, or an offset such as "+01:00". */
static bool parse_zone(const char *text, int64_t *ret_offset_s)
{
    struct tm parts = {0};
    const char *rest = strlen(text) == strlen("+01:00") && (text[0] == '+' || text[0] == '-')
                           ? strptime(text + 1, "%R", &parts)
                           : NULL;

    *ret_offset_s = (int64_t)(parts.tm_hour * 60 + parts.tm_min) * (text[0] == '-' ? -60 : 60);
    return (rest != NULL && rest[0] == '\0') || text[0] == '\0' || strcmp(text, "Z") == 0 ||
           strcmp(text, " UTC") == 0;
}

/* Takes the times that the history and `date -I` print, and shorter ones. */
static bool parse_time(const char *text, int64_t *ret_time_s)
{
    static const char *const formats[] = {"%Y-%m-%d %T", "%Y-%m-%dT%T", "%Y-%m-%d %R",
                                          "%Y-%m-%dT%R", DATE_FORMAT};

    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        struct tm parts = {0};
        const char *rest = strptime(text, formats[i], &parts);
        const int day = parts.tm_mday;
        int64_t offset_s;

        if (rest != NULL && (rest[0] == '.' || rest[0] == ',')) {
            rest += 1 + strspn(rest + 1, "0123456789");
        }
        /* In "2027-01-04-10:00", the user may have meant the time of day. */
        if (rest != NULL && parse_zone(rest, &offset_s) &&
            (offset_s == 0 || strcmp(formats[i], DATE_FORMAT) != 0)) {
            *ret_time_s = timegm(&parts) - offset_s;
            return parts.tm_mday == day && /* Not 30 February. */
                   *ret_time_s >= 0 && *ret_time_s < YEAR_10000_S;
        }
    }
    return false;
}

int history_start_parse(const char *text, int64_t now_s, struct history_start *ret_start,
                        struct lbstate_error *error)
{
    const size_t n_digits = strspn(text, "0123456789");
    int64_t age_s;
    int64_t time_s;
    time_t seconds;
    struct tm parts;

    if (n_digits > 0 && n_digits <= 18 && text[n_digits] == '\0') {
        *ret_start = (struct history_start){.revision = strtoll(text, NULL, 10)};
        return LBSTATE_OK;
    }
    if (parse_age(text, &age_s)) {
        time_s = now_s - age_s;
    } else if (!parse_time(text, &time_s)) {
        return client_fail(error, LBSTATE_INVALID,
                           "--since must be an age such as 90s, 1h30m or 7d, a time such as "
                           "\"2027-01-04 22:00\" (UTC) or 2027-01-04T23:00:00+01:00, or a "
                           "revision, not \"%s\"",
                           text);
    }
    *ret_start = (struct history_start){.revision = 0};
    seconds = (time_t)time_s;
    if (time_s > 0 && gmtime_r(&seconds, &parts) != NULL) {
        strftime(ret_start->time, sizeof ret_start->time, "%FT%T", &parts);
    }
    return LBSTATE_OK;
}

/* The times of items are in UTC, so their texts have the order of time. */
bool history_is_before(const json_t *item, const struct history_start *start)
{
    return member_integer(item, "revision") <= start->revision ||
           strcmp(member_text(item, "time"), start->time) < 0;
}

int history_explain_lack(const struct history_reader *reader, const char *revision,
                         struct lbstate_error *error)
{
    const json_int_t newest = member_integer(reader->page, "revision");
    const json_int_t oldest = member_integer(reader->page, "oldest_revision");
    const json_int_t wanted = strtoll(revision, NULL, 10);

    if (wanted > newest) {
        return client_fail(error, LBSTATE_REFUSED, "There is no revision %s: the newest is %lld",
                           revision, newest);
    }
    if (oldest == 0 || wanted < oldest) {
        return client_fail(error, LBSTATE_REFUSED,
                           "The history no longer has revision %s: it begins with %lld", revision,
                           oldest > 0 ? oldest : newest + 1);
    }
    if (member_flag(reader->page, "pruned")) {
        return client_fail(error, LBSTATE_REFUSED, "Revision %s is no longer kept in the history",
                           revision);
    }
    return client_fail(error, LBSTATE_REFUSED, "The history shows no change in revision %s",
                       revision);
}

void history_append_names(const json_t *item, struct buffer *out)
{
    buffer_append_string(out, member_text(item, "project"));
    /* A problem of a member has no names. */
    if (!member_is(item, "kind", "project") && !member_is(item, "project", "")) {
        buffer_printf(out, "/%s", member_text(item, "network"));
        if (!member_is(item, "kind", "network")) {
            buffer_printf(out, "/%s", member_text(item, "name"));
        }
    }
}

void history_describe(const json_t *item, struct buffer *out)
{
    buffer_printf(out, "%s ", member_text(item, "kind"));
    history_append_names(item, out);
}

bool history_is_of_traffic(const json_t *item)
{
    return member_is(item, "kind", "holder") || member_is(item, "kind", "health") ||
           member_is(item, "kind", "problem");
}
