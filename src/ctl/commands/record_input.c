#include "ctl/commands/record_input.h"

#include "client/call.h"
#include "ctl/advice.h"
#include "ctl/commands/record.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* For the name of a field. */
#define PATH_SIZE 96

/* The start of a field in the problem of a transaction. */
#define RECORD_PATH "operations[0].record."

static int take_only_document(struct reader *reader, struct input *input,
                              struct lbstate_error *error)
{
    struct reader_item item;
    int rv = reader_next(reader, &item, error);

    if (rv != LBSTATE_OK || item.type == READER_END) {
        return rv;
    }
    rv = reader_take(reader, input, error);
    if (rv == LBSTATE_OK) {
        rv = reader_next(reader, &item, error);
    }
    if (rv == LBSTATE_OK && item.type != READER_END) {
        const struct input second = {.file = input->file, .line = item.line};

        return input_fail(&second, "", error,
                          "This command takes one document. For several, use `lbctl apply`");
    }
    return rv;
}

int record_input_read(struct ctl *ctl, const char *file, const struct file_kind *kind,
                      struct input *ret_input, struct lbstate_error *error)
{
    struct reader *reader = NULL;
    struct input input = {0};
    int rv = reader_new(ctl, file, &reader, error);

    if (rv == LBSTATE_OK) {
        rv = take_only_document(reader, &input, error);
    }
    reader_free(reader);
    /* Null is rather a missing key (yq prints null then) than the wish to empty the record, which is
     * what Incus would do. */
    if (rv == LBSTATE_OK && json_is_null(input.json)) {
        rv = client_fail(error, LBSTATE_INVALID, RECORD_INPUT_EMPTY);
    }
    if (rv == LBSTATE_OK && input.json != NULL) {
        rv = fields_check(&input, kind->fields, NULL, error);
    }
    if (rv != LBSTATE_OK) {
        input_close(&input);
        error->code = rv == LBSTATE_REFUSED ? LBSTATE_INVALID : error->code;
        return (int)error->code;
    }
    *ret_input = input;
    return LBSTATE_OK;
}

static void fill(const json_t *record, const struct field *fields, json_t *body);

/* Adds VALUE, which may be NULL, to BODY. Callers change the collections, so those are copies. */
static void add_field(json_t *value, const struct field *field, json_t *body)
{
    json_t *copy;

    if (field->type == FIELD_TEXT_MAP) {
        copy = json_object();
    } else if (field->type == FIELD_TEXT_LIST || field->type == FIELD_RECORD_LIST) {
        copy = json_array();
    } else if (value != NULL) {
        copy = json_incref(value);
    } else if (field->type == FIELD_TEXT) {
        copy = json_string("");
    } else {
        return;
    }
    xjson_set(body, field->name, copy);
    if (value != NULL && field->type == FIELD_TEXT_MAP) {
        xjson_update(copy, value);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (field->type == FIELD_RECORD_LIST) {
            xjson_append(copy, json_object());
            fill(json_array_get(value, i), field->fields, json_array_get(copy, i));
        } else if (field->type == FIELD_TEXT_LIST) {
            xjson_append(copy, json_incref(json_array_get(value, i)));
        }
    }
}

static void fill(const json_t *record, const struct field *fields, json_t *body)
{
    for (const struct field *field = fields; field->name != NULL; field++) {
        json_t *value = json_object_get(record, field->name);

        if ((field->use == FIELD_API_2 && value != NULL) ||
            (field->use == FIELD_EDITED && field->type != FIELD_IGNORED)) {
            add_field(value, field, body);
        }
    }
}

json_t *record_input_body(const struct input *input, const struct file_kind *kind)
{
    json_t *body = xalloc_check(json_object());

    fill(input->json, kind->fields, body);
    return body;
}

size_t record_input_name_word(const struct file_kind *kind)
{
    return kind->is_in_network ? 1 : 0;
}

/* Returns the text of a dry run with BODY, for free(). */
static char *make_dry_run(struct ctl *ctl, const struct file_kind *kind, const char *op,
                          json_t *body)
{
    char **words = ctl->arguments->words;
    const char *name = strcmp(op, "create") != 0 ? words[record_input_name_word(kind)] : NULL;
    const char *project = kind->is_in_project ? client_settings(ctl->client)->project : NULL;
    json_t *transaction =
        json_pack("{s:b, s:[{s:s, s:s, s:s*, s:s*, s:s*, s:O}]}", "dry_run", 1, "operations", "op",
                  op, "kind", kind->name, "project", project, "network",
                  kind->is_in_network ? words[0] : NULL, "name", name, "record", body);
    char *text = record_text(xalloc_check(transaction));

    json_decref(transaction);
    return text;
}

static bool has_empty_key(json_t *config)
{
    for (void *i = json_object_iter(config); i != NULL; i = json_object_iter_next(config, i)) {
        if (json_string_length(json_object_iter_value(i)) == 0) {
            return true;
        }
    }
    return false;
}

/* /1.0 ignores an unknown key without a value in a project, a network or a cluster group. A dry run
 * of `apply` finds it. If that fails in another way, the request to /1.0 reports the cause. */
static int check_empty_keys(struct ctl *ctl, const struct input *input,
                            const struct file_kind *kind, const json_t *body,
                            struct lbstate_error *error)
{
    const char *type = ctl->arguments->values[OPTION_TYPE];
    json_t *config = json_object_get(body, "config");
    struct client_post post;
    const char *field = post.problem.field + strlen(RECORD_PATH);
    json_t *record;
    char *text;
    int rv = LBSTATE_OK;

    if (kind->is_in_network || kind->name == NULL || kind->name_field == NULL ||
        !has_empty_key(config)) {
        return LBSTATE_OK;
    }
    record = json_pack("{s:s, s:s*, s:O}", kind->name_field, ctl->arguments->words[0], "type", type,
                       "config", config);
    text = make_dry_run(ctl, kind, "apply", xalloc_check(record));
    json_decref(record);
    client_post_start(ctl->client, text, NULL, &post);
    if (client_post_wait(ctl->client, &post) == LBSTATE_OK) {
        lbstate_response_close(&post.response);
    } else if (post.problem.error.http_status == 400 &&
               strncmp(post.problem.field, RECORD_PATH, strlen(RECORD_PATH)) == 0 &&
               fields_is_stray_key(input, field, post.problem.error.message)) {
        rv = input_fail(input, field, error, "Unknown key. " READER_HINT_AT_QUOTES);
    }
    free(text);
    return rv;
}

/* Whether BODY has the member with which FIELD begins from INPUT, and not from the command line. */
static bool is_from_input(const struct input *input, const struct file_kind *kind,
                          const json_t *body, const char *field)
{
    char member[PATH_SIZE];
    json_t *original;
    bool is_same;

    snprintf(member, sizeof member, "%.*s", (int)strcspn(field, ".["), field);
    if (json_object_get(input->json, member) == NULL) {
        return false;
    }
    original = record_input_body(input, kind);
    is_same = json_equal(json_object_get(original, member), json_object_get(body, member));
    json_decref(original);
    return is_same;
}

/* Incus' errors about a config value of a load balancer or a forward don't name its key. */
static void name_key(const char *field, struct lbstate_error *error)
{
    static const char config[] = "config.";
    const size_t size = strlen(error->message);

    if (strncmp(field, config, strlen(config)) == 0 &&
        strstr(error->message, "Invalid option") == NULL &&
        strstr(error->message, field + strlen(config)) == NULL) {
        snprintf(error->message + size, sizeof error->message - size, ". The key is %s",
                 field + strlen(config));
    }
}

/* Errors of /1.0 name no field, so a dry run through /2.0 finds it. If that fails in any way, ERROR
 * stays as it is. */
void record_input_locate(struct ctl *ctl, const struct input *input, const struct file_kind *kind,
                         const char *op, json_t *body, struct lbstate_error *error)
{
    struct client_post post;
    const char *field = post.problem.field + strlen(RECORD_PATH);
    const bool may_lack_key =
        kind->is_in_network && json_object_size(json_object_get(body, "config")) > 0;
    struct lbstate_error place;
    char *text;

    if (error->code != LBSTATE_REFUSED || error->http_status != 400 ||
        (input->json == NULL && !may_lack_key) ||
        !(kind->is_in_project || kind == &file_kinds[FILE_KIND_PROJECT])) {
        return;
    }
    text = make_dry_run(ctl, kind, op, body);
    if (text == NULL) {
        return;
    }
    client_post_start(ctl->client, text, NULL, &post);
    if (client_post_wait(ctl->client, &post) == LBSTATE_OK) {
        lbstate_response_close(&post.response);
    } else if (post.problem.error.http_status == 400 &&
               strncmp(post.problem.field, RECORD_PATH, strlen(RECORD_PATH)) == 0) {
        size_t size = strlen(error->message);

        /* The message still begins as that of Incus' client. */
        if (is_from_input(input, kind, body, field)) {
            input_fail(input, field, &place, "%s", "");
            snprintf(error->message + size, sizeof error->message - size, "%s See %.500s",
                     text_full_stop(error->message), place.message);
        } else if (may_lack_key) {
            name_key(field, error);
        }
    }
    free(text);
}

int record_input_send(struct ctl *ctl, const struct input *input, const struct file_kind *kind,
                      const char *method, const char *path, const json_t *before, json_t *body,
                      const char *if_match, struct lbstate_error *error)
{
    json_t *advice;
    int rv = check_empty_keys(ctl, input, kind, body, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    advice = advice_new(before, body, ADVICE_OF_INPUT);
    rv = record_send(ctl, method, path, body, if_match, error);
    if (rv == LBSTATE_OK) {
        advice_print(ctl, advice);
    } else {
        record_input_locate(ctl, input, kind, strcmp(method, "POST") == 0 ? "create" : "update",
                            body, error);
    }
    json_decref(advice);
    return rv;
}
