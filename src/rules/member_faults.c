#include "rules/member_faults.h"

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
        faults->metrics_listener[0] == '\0' && faults->blocked_id == 0) {
        return;
    }
    json_write_key(w, "faults");
    json_write_object_begin(w);
    json_write_member(w, "disk", disk_names[faults->disk]);
    json_write_member(w, "cluster_listener", faults->cluster_listener);
    json_write_member(w, "metrics_listener", faults->metrics_listener);
    json_write_integer_member(w, "blocked_id", faults->blocked_id);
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

    *ret_faults = (struct member_faults){
        .blocked_id = json_integer_value(json_object_get(faults, "blocked_id"))};
    for (size_t i = 0; i < sizeof disk_names / sizeof disk_names[0]; i++) {
        if (strcmp(get_text(faults, "disk"), disk_names[i]) == 0) {
            ret_faults->disk = (enum disk_fault)i;
        }
    }
    snprintf(ret_faults->cluster_listener, MEMBER_FAULT_SIZE, "%s",
             get_text(faults, "cluster_listener"));
    snprintf(ret_faults->metrics_listener, MEMBER_FAULT_SIZE, "%s",
             get_text(faults, "metrics_listener"));
}
