#include "ctl/commands/create.h"

#include "base/xalloc.h"
#include "ctl/commands/record_input.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <string.h>

/* A script may run the command with an input that is meant for another one, so the message says how
 * to give none. */
static int read_input(struct ctl *ctl, const struct file_kind *kind, struct input *ret_input,
                      struct lbstate_error *error)
{
    int rv = record_input_read(ctl, "-", kind, ret_input, error);

    if (rv == LBSTATE_INVALID) {
        const struct lbstate_error why = *error;

        client_fail(error, LBSTATE_INVALID,
                    "%.900s%s If this command needs no input, run it with </dev/null", why.message,
                    text_full_stop(why.message));
    }
    return rv;
}

static int add_arguments(struct ctl *ctl, const struct file_kind *kind, json_t *record,
                         struct lbstate_error *error)
{
    const char *description = ctl->arguments->values[OPTION_DESCRIPTION];
    size_t name_word = record_input_name_word(kind);
    int rv;

    if (description != NULL) {
        xjson_set(record, "description", json_string(description));
    }
    rv = arguments_apply_pairs(ctl->arguments, name_word + 1, false,
                               json_object_get(record, "config"), error);
    if (rv == LBSTATE_OK) {
        xjson_set(record, kind->name_field, json_string(ctl->arguments->words[name_word]));
    }
    return rv;
}

/* Like Incus' client, the command takes the type of a network only from --type. */
static void warn_of_other_type(struct ctl *ctl, const struct input *input, const json_t *record)
{
    const char *type = member_text(input->json, "type");
    struct lbstate_error warning;

    if (type[0] != '\0' && strcmp(type, member_text(record, "type")) != 0) {
        input_fail(input, "type", &warning,
                   "This command ignores the field. For this type it needs --type %.80s", type);
        text_print_line(ctl->err, "Warning", warning.message);
    }
}

/* PATH is that of the collection in /1.0. */
static int post(struct ctl *ctl, const char *path, const struct file_kind *kind,
                const struct input *input, json_t *record, struct lbstate_error *error)
{
    struct buffer chosen = {0};
    int rv;

    buffer_printf(&chosen, "%s%s", fields_need_v2(record, kind->fields) ? "/2.0" : "/1.0",
                  path + strlen("/1.0"));
    rv = record_input_send(ctl, input, kind, "POST", xalloc_string(&chosen), NULL, record, NULL,
                           error);
    buffer_close(&chosen);
    return rv;
}

int create_record(struct ctl *ctl, const char *path, const struct file_kind *kind,
                  record_change complete, struct lbstate_error *error)
{
    struct input input = {0};
    json_t *record = NULL;
    int rv = ctl_is_terminal(ctl->in) ? LBSTATE_OK : read_input(ctl, kind, &input, error);

    if (rv == LBSTATE_OK) {
        record = record_input_body(&input, kind);
        rv = add_arguments(ctl, kind, record, error);
    }
    if (rv == LBSTATE_OK && complete != NULL) {
        rv = complete(ctl, record, error);
    }
    if (rv == LBSTATE_OK) {
        warn_of_other_type(ctl, &input, record);
        rv = post(ctl, path, kind, &input, record, error);
    }
    json_decref(record);
    input_close(&input);
    return rv;
}
