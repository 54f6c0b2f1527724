#include "rules/records/record_json.h"

#include "entity/network.mapper.h"
#include "entity/network_frontend.h"

/* Writes the value of each member that a client can change. */
static void write_values(struct json_writer *w, const struct json_type *type, const void *record)
{
    for (size_t i = 0; i < type->n_fields; i++) {
        if (!type->fields[i].is_key && !type->fields[i].is_read_only) {
            json_field_write(w, &type->fields[i], record);
        }
    }
}

void record_write_values(struct json_writer *w, const struct json_type *type, const void *record)
{
    json_write_array_begin(w);
    if (type == &network_json || type == &network_v1_0_json) {
        json_write_string(w, ((const struct network *)record)->name);
        json_write_bool(w, true); /* "managed": lbstate stores managed networks only. */
    } else if (json_type_find(type, "listen_address") != NULL) {
        json_write_string(w, ((const struct network_frontend *)record)->listen_address);
    }
    write_values(w, type, record);
    json_write_array_end(w);
}
