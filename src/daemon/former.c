#include "daemon/former.h"

#include "base/buffer.h"
#include "base/json_read.h"
#include "node/recovery.h"
#include "node/state_file.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_SIZE_MAX (1024 * 1024)

static int decode_member(const json_t *object, struct former *member)
{
    const char *name;
    const char *address;
    const char *pin;
    const char *next_pin;
    const char *known_address = "";

    if (json_unpack((json_t *)object, "{s:s, s:s, s:s, s:s, s?s}", "name", &name, "address",
                    &address, "pin", &pin, "next_pin", &next_pin, "known_address",
                    &known_address) != 0 ||
        strlen(known_address) >= sizeof member->known_address || !pin_parse(pin, member->pins[0]) ||
        !pin_parse(next_pin, member->pins[1]) || strlen(name) >= sizeof member->name ||
        strlen(address) >= sizeof member->address) {
        return -1;
    }
    snprintf(member->name, sizeof member->name, "%s", name);
    snprintf(member->address, sizeof member->address, "%s", address);
    snprintf(member->known_address, sizeof member->known_address, "%s", known_address);
    return 0;
}

static int decode(const char *text, size_t size, struct former_list *ret_list, struct error *error)
{
    struct former_list list = {0};
    json_t *root = json_read(text, size, 0, NULL);
    size_t n = json_array_size(root);
    int rv = ERROR_NONE;

    list.members = calloc(n + 1, sizeof *list.members);
    if (list.members == NULL) {
        rv = error_no_memory(error);
    } else if (!json_is_array(root) || n > FORMER_MAX) {
        rv = error_set(error, ERROR_CORRUPT, RECOVERY_FORMER_FILE " isn't a list of members");
    }
    for (; rv == ERROR_NONE && list.n_members < n; list.n_members++) {
        if (decode_member(json_array_get(root, list.n_members), &list.members[list.n_members]) !=
            0) {
            rv = error_set(error, ERROR_CORRUPT, RECOVERY_FORMER_FILE ": member %zu doesn't decode",
                           list.n_members);
        }
    }
    json_decref(root);
    if (rv != ERROR_NONE) {
        free(list.members);
        return rv;
    }
    *ret_list = list;
    return ERROR_NONE;
}

int former_load(const struct state_dir *dir, struct former_list *ret_list, struct error *error)
{
    struct buffer text = {0};
    int rv = state_file_read(dir, RECOVERY_FORMER_FILE, FILE_SIZE_MAX, &text, error);

    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        *ret_list = (struct former_list){0};
        rv = ERROR_NONE;
    } else if (rv == ERROR_NONE) {
        rv = decode(text.data, text.size, ret_list, error);
    }
    buffer_close(&text);
    return rv;
}

static json_t *encode_member(const struct former *member)
{
    char pins[2][PIN_TEXT_SIZE];

    pin_format(member->pins[0], pins[0]);
    pin_format(member->pins[1], pins[1]);
    return json_pack("{s:s, s:s, s:s, s:s, s:s}", "name", member->name, "address", member->address,
                     "pin", pins[0], "next_pin", pins[1], "known_address", member->known_address);
}

int former_save(const struct state_dir *dir, const char *name, const struct former_list *list,
                struct error *error)
{
    json_t *root;
    char *text = NULL;
    bool whole;
    int rv;

    if (list->n_members == 0) {
        return unlinkat(dir->fd, name, 0) == 0 || errno == ENOENT
                   ? ERROR_NONE
                   : error_errno(error, ERROR_IO, errno, "Failed removing %s/%s", dir->path, name);
    }
    root = json_array();
    whole = root != NULL;

    for (size_t i = 0; i < list->n_members && whole; i++) {
        whole = json_array_append_new(root, encode_member(&list->members[i])) == 0;
    }
    if (whole) {
        text = json_dumps(root, JSON_INDENT(2));
    }
    json_decref(root);
    if (text == NULL) {
        return error_no_memory(error);
    }
    rv = state_file_replace(dir, name, text, strlen(text), error);
    free(text);
    return rv;
}

int former_add(struct former_list *list, const struct directory *directory, uint64_t own_id,
               struct error *error)
{
    const struct directory_member *own = directory_by_id(directory, own_id);
    const char *known_address = "";
    struct former *members =
        realloc(list->members, (list->n_members + directory->n_members + 1) * sizeof *members);

    if (members == NULL) {
        return error_no_memory(error);
    }
    list->members = members;
    if (own != NULL) {
        known_address = own->record_address[0] != '\0' ? own->record_address : own->address;
    }
    for (size_t i = 0; i < directory->n_members; i++) {
        const struct directory_member *from = &directory->members[i];
        struct former *to = &members[list->n_members];

        if (from->id == own_id) {
            continue;
        }
        snprintf(to->name, sizeof to->name, "%s", from->name);
        snprintf(to->address, sizeof to->address, "%s", from->address);
        snprintf(to->known_address, sizeof to->known_address, "%s", known_address);
        memcpy(to->pins[0], from->pin, PIN_SIZE);
        memcpy(to->pins[1], from->has_next_pin ? from->next_pin : from->pin, PIN_SIZE);
        list->n_members++;
    }
    if (list->n_members > FORMER_MAX) {
        memmove(members, members + list->n_members - FORMER_MAX, FORMER_MAX * sizeof *members);
        list->n_members = FORMER_MAX;
    }
    return ERROR_NONE;
}

void former_drop_current(struct former_list *list, const struct directory *directory)
{
    size_t n_kept = 0;

    for (size_t i = 0; i < list->n_members; i++) {
        const struct directory_member *member;
        const struct directory_token *token;

        if (!directory_by_pin(directory, list->members[i].pins[0], &member, &token) &&
            !directory_by_pin(directory, list->members[i].pins[1], &member, &token)) {
            list->members[n_kept++] = list->members[i];
        }
    }
    list->n_members = n_kept;
}

uint8_t *former_pins(const struct former_list *list)
{
    const size_t size = sizeof list->members->pins;
    uint8_t *pins = calloc(list->n_members + 1, size);

    for (size_t i = 0; pins != NULL && i < list->n_members; i++) {
        memcpy(pins + i * size, list->members[i].pins, size);
    }
    return pins;
}
