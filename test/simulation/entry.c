#include "test/simulation/entry.h"

#include <assert.h>
#include <string.h>

void entry_pack(const struct raft_entry *entries, size_t n, struct entry *out)
{
    for (size_t i = 0; i < n; i++) {
        assert(entries[i].buf.len <= ENTRY_SIZE_MAX);
        out[i].term = entries[i].term;
        out[i].type = (unsigned short)entries[i].type;
        out[i].size = (unsigned)entries[i].buf.len;
        memcpy(out[i].data, entries[i].buf.base, entries[i].buf.len);
    }
}

struct raft_entry *entry_unpack(const struct entry *entries, size_t n)
{
    struct raft_entry *unpacked;
    struct entry *batch;

    if (n == 0) {
        return NULL;
    }
    unpacked = raft_malloc(n * sizeof *unpacked);
    batch = memcpy(raft_malloc(n * sizeof *batch), entries, n * sizeof *batch);
    for (size_t i = 0; i < n; i++) {
        unpacked[i] = (struct raft_entry){
            .term = batch[i].term,
            .type = batch[i].type,
            .buf = {.base = batch[i].data, .len = batch[i].size},
            .batch = batch,
        };
    }
    return unpacked;
}

struct entry entry_pack_configuration(const struct raft_configuration *configuration)
{
    struct raft_entry encoded = {.term = 1, .type = RAFT_CHANGE};
    struct entry entry = {0};
    int rv = raft_configuration_encode(configuration, &encoded.buf);

    assert(rv == 0);
    entry_pack(&encoded, 1, &entry);
    raft_free(encoded.buf.base);
    return entry;
}

struct raft_configuration entry_unpack_configuration(struct entry entry)
{
    const struct raft_buffer buffer = {.base = entry.data, .len = entry.size};
    struct raft_configuration configuration = {0};
    int rv = configurationDecode(&buffer, &configuration);

    assert(rv == 0);
    return configuration;
}

uint64_t entry_pack_word(const struct raft_buffer *buffer)
{
    uint64_t word;

    assert(buffer->len == sizeof word);
    memcpy(&word, buffer->base, sizeof word);
    return word;
}

struct raft_buffer entry_unpack_word(uint64_t word)
{
    return (struct raft_buffer){.base = memcpy(raft_malloc(sizeof word), &word, sizeof word),
                                .len = sizeof word};
}

bool entry_equals(const struct entry *a, const struct entry *b)
{
    return a->term == b->term && a->type == b->type && a->size == b->size &&
           memcmp(a->data, b->data, a->size) == 0;
}

uint64_t entry_apply(uint64_t state, const struct raft_buffer *command)
{
    return (state ^ entry_pack_word(command)) * UINT64_C(0x100000001b3);
}
