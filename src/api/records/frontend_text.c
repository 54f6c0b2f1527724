#include "api/records/frontend_text.h"

#include "base/json_writer.h"
#include "records/frontends/frontend_record.h"
#include "records/owners.h"

static void append_text(struct buffer *text, const struct frontend_record *record,
                        enum frontend_form form)
{
    const struct mapper_kind *entity = record_entity(record->kind);
    struct json_writer w;

    if (form == FRONTEND_FORM_ADDRESS) {
        buffer_append_string(text, record->frontend.listen_address);
    } else {
        json_writer_init(&w, text, false);
        json_type_write(&w, form == FRONTEND_FORM_JSON ? entity->v1 : entity->v2,
                        &record->frontend);
    }
}

static int make_text(struct frontend_reader *reader, int64_t id, enum frontend_form form,
                     struct error *error)
{
    struct frontend_record record = {.kind = reader->kind};
    struct arena arena = {0};
    int rv = form == FRONTEND_FORM_JSON_V2
                 ? owner_get_record(reader->tx, reader->kind, id, &arena, &record.frontend, error)
                 : record_load(reader->tx, reader->kind, id, &arena, &record.frontend, error);

    if (rv == ERROR_NONE) {
        append_text(&reader->text, &record, form);
    }
    arena_close(&arena);
    return rv;
}

int frontend_text_read(struct frontend_reader *reader, const struct frontend_version *version,
                       enum frontend_form form, struct error *error)
{
    const struct text_key key = {
        .id = version->id,
        .form = (unsigned)reader->kind * FRONTEND_N_FORMS + form,
        .stamp = version->stamp,
    };
    struct buffer *text = &reader->text;
    bool is_cached;
    int rv;

    buffer_reset(text);
    is_cached = text_cache_find(reader->cache, &key, text);
    /* A list of kept texts runs no statement that would notice its deadline. */
    rv = is_cached ? db_context_check(reader->tx->db->context, error)
                   : make_text(reader, version->id, form, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (buffer_string(text) == NULL) {
        return error_no_memory(error);
    }
    if (!is_cached) {
        text_cache_add(reader->cache, &key, text->data, text->size);
    }
    return ERROR_NONE;
}
