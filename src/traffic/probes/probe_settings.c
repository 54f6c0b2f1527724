#include "traffic/probes/probe_settings.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct stored_text {
    struct hash_entry entry;
    size_t n_users;
    struct tls_trust *trust; /* NULL until it is needed. */
    char text[];
};

struct stored_settings {
    struct hash_entry entry;
    size_t n_users;
    struct check_settings settings;
};

/* Returns the object that has MEMBER at OFFSET, without the const that other files see. */
static void *owner_of(const void *member, size_t offset)
{
    union {
        const char *member;
        void *owner;
    } pointer = {.member = (const char *)member - offset};

    return pointer.owner;
}

void probe_settings_close(struct probe_settings *all)
{
    assert(all->settings.n_entries == 0 && all->texts.n_entries == 0);
    hash_table_close(&all->settings);
    hash_table_close(&all->texts);
}

/* Returns a counted reference to the stored copy of TEXT. The last text is
 * tried first: a record's targets share it, and comparing a certificate is faster than hashing. */
static const char *take_text(struct probe_settings *all, enum check_text kind, const char *text)
{
    struct stored_text *stored = all->last[kind];
    size_t size = strlen(text) + 1;

    if (stored == NULL || strcmp(stored->text, text) != 0) {
        stored =
            hash_table_object(hash_table_find(&all->texts, text, size), struct stored_text, entry);
    }
    if (stored == NULL) {
        stored = xcalloc(1, sizeof *stored + size);
        memcpy(stored->text, text, size);
        hash_table_add(&all->texts, &stored->entry, stored->text, size);
    }
    stored->n_users++;
    all->last[kind] = stored;
    return stored->text;
}

static void release_texts(struct probe_settings *all, const struct check_settings *settings)
{
    for (size_t i = 0; i < N_CHECK_TEXTS; i++) {
        const char *text = settings->texts[i];
        struct stored_text *stored =
            text == NULL ? NULL : owner_of(text, offsetof(struct stored_text, text));

        if (stored != NULL && --stored->n_users == 0) {
            memset(all->last, 0, sizeof all->last);
            hash_table_remove(&all->texts, &stored->entry);
            tls_trust_release(stored->trust);
            free(stored);
        }
    }
}

const struct check_settings *probe_settings_take(struct probe_settings *all,
                                                 const struct check_settings *settings)
{
    struct check_settings key = *settings;
    struct stored_settings *stored;

    for (enum check_text i = 0; i < N_CHECK_TEXTS; i++) {
        if (settings->texts[i] != NULL) {
            key.texts[i] = take_text(all, i, settings->texts[i]);
        }
    }
    stored = hash_table_object(hash_table_find(&all->settings, &key, sizeof key),
                               struct stored_settings, entry);
    if (stored == NULL) {
        stored = xcalloc(1, sizeof *stored);
        stored->settings = key;
        hash_table_add(&all->settings, &stored->entry, &stored->settings, sizeof key);
    }
    stored->n_users++;
    return &stored->settings;
}

void probe_settings_release(struct probe_settings *all, const struct check_settings *settings)
{
    struct stored_settings *stored = owner_of(settings, offsetof(struct stored_settings, settings));

    release_texts(all, settings);
    if (--stored->n_users == 0) {
        hash_table_remove(&all->settings, &stored->entry);
        free(stored);
    }
}

struct tls_trust *probe_settings_trust(const char *ca)
{
    struct stored_text *stored = owner_of(ca, offsetof(struct stored_text, text));

    stored->trust = stored->trust != NULL ? stored->trust : tls_trust_new(ca);
    return stored->trust;
}
