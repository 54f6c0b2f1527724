#include "traffic/checks/probe_texts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct probe_text {
    struct hash_entry entry;
    size_t n_users;
    struct tls_trust *trust; /* NULL until it is needed. */
    char text[];
};

static struct probe_text *owner_of(const char *text)
{
    union {
        const char *text;
        struct probe_text *owner;
    } pointer = {.text = text - offsetof(struct probe_text, text)};

    return pointer.owner;
}

void probe_texts_close(struct probe_texts *texts)
{
    assert(texts->table.n_entries == 0);
    hash_table_close(&texts->table);
}

/* The targets of a record come in a row. Comparing their certificates with the last ones is many
 * times as fast as hashing them. NULL: out of memory. */
static const char *take(struct probe_texts *texts, enum check_text kind, const char *text)
{
    struct probe_text *stored = texts->last[kind];
    size_t size = strlen(text) + 1;

    if (stored == NULL || strcmp(stored->text, text) != 0) {
        stored =
            hash_table_object(hash_table_find(&texts->table, text, size), struct probe_text, entry);
    }
    if (stored == NULL) {
        stored = calloc(1, sizeof *stored + size);
        if (stored == NULL) {
            return NULL;
        }
        memcpy(stored->text, text, size);
        hash_table_add(&texts->table, &stored->entry, stored->text, size);
    }
    stored->n_users++;
    texts->last[kind] = stored;
    return stored->text;
}

bool probe_texts_take(struct probe_texts *texts, struct check_settings *settings)
{
    struct check_settings taken = {0};

    for (enum check_text i = 0; i < N_CHECK_TEXTS; i++) {
        if (settings->texts[i] != NULL) {
            taken.texts[i] = take(texts, i, settings->texts[i]);
            if (taken.texts[i] == NULL) {
                probe_texts_release(texts, &taken);
                return false;
            }
        }
    }
    memcpy(settings->texts, taken.texts, sizeof taken.texts);
    return true;
}

void probe_texts_release(struct probe_texts *texts, const struct check_settings *settings)
{
    for (size_t i = 0; i < N_CHECK_TEXTS; i++) {
        struct probe_text *stored =
            settings->texts[i] == NULL ? NULL : owner_of(settings->texts[i]);

        if (stored != NULL && --stored->n_users == 0) {
            memset(texts->last, 0, sizeof texts->last);
            hash_table_remove(&texts->table, &stored->entry);
            tls_trust_release(stored->trust);
            free(stored);
        }
    }
}

struct tls_trust *probe_texts_trust(const char *ca)
{
    struct probe_text *stored = owner_of(ca);

    stored->trust = stored->trust != NULL ? stored->trust : tls_trust_new(ca);
    return stored->trust;
}
