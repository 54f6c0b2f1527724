#include "rules/traffic/member_faults.h"

#include "base/json_writer.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

static const char *const disk_names[] = {[DISK_FAULT_NONE] = "",
                                         [DISK_FAULT_LOW] = "low",
                                         [DISK_FAULT_FULL] = "full",
                                         [DISK_FAULT_READ_ONLY] = "read-only"};

void member_faults_write(const struct member_faults *faults, struct json_writer *w)
{
    if (faults->disk == DISK_FAULT_NONE && faults->cluster_listener[0] == '\0' &&
        faults->metrics_listener[0] == '\0' && faults->port_conflict[0] == '\0' &&
        faults->n_blocked == 0) {
        return;
    }
    json_write_key(w, "faults");
    json_write_object_begin(w);
    json_write_member(w, "disk", disk_names[faults->disk]);
    json_write_member(w, "cluster_listener", faults->cluster_listener);
    json_write_member(w, "metrics_listener", faults->metrics_listener);
    json_write_member(w, "port_conflict", faults->port_conflict);
    json_write_key(w, "blocked_ids");
    json_write_array_begin(w);
    for (size_t i = 0; i < faults->n_blocked; i++) {
        json_write_integer(w, faults->blocked_ids[i]);
    }
    json_write_array_end(w);
    json_write_object_end(w);
}

static const char *get_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

void member_faults_read(const json_t *object, struct member_faults *ret_faults)
{
    const json_t *faults = json_object_get(object, "faults");
    const json_t *blocked = json_object_get(faults, "blocked_ids");

    *ret_faults = (struct member_faults){0};
    for (size_t i = 0; i < json_array_size(blocked) && i < MEMBER_BLOCKED_MAX; i++) {
        ret_faults->blocked_ids[ret_faults->n_blocked++] =
            json_integer_value(json_array_get(blocked, i));
    }
    for (size_t i = 0; i < sizeof disk_names / sizeof disk_names[0]; i++) {
        if (strcmp(get_text(faults, "disk"), disk_names[i]) == 0) {
            ret_faults->disk = (enum disk_fault)i;
        }
    }
    snprintf(ret_faults->cluster_listener, MEMBER_FAULT_SIZE, "%s",
             get_text(faults, "cluster_listener"));
    snprintf(ret_faults->metrics_listener, MEMBER_FAULT_SIZE, "%s",
             get_text(faults, "metrics_listener"));
    snprintf(ret_faults->port_conflict, MEMBER_FAULT_SIZE, "%s", get_text(faults, "port_conflict"));
}
