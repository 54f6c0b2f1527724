#include "base/json_tree.h"

void json_write_tree(struct json_writer *w, json_t *value)
{
    switch (json_typeof(value)) {
    case JSON_OBJECT:
        json_write_object_begin(w);
        for (void *i = json_object_iter(value); i != NULL; i = json_object_iter_next(value, i)) {
            json_write_key(w, json_object_iter_key(i));
            json_write_tree(w, json_object_iter_value(i));
        }
        json_write_object_end(w);
        break;
    case JSON_ARRAY:
        json_write_array_begin(w);
        for (size_t i = 0; i < json_array_size(value); i++) {
            json_write_tree(w, json_array_get(value, i));
        }
        json_write_array_end(w);
        break;
    case JSON_STRING:
        json_write_string_n(w, json_string_value(value), json_string_length(value));
        break;
    case JSON_INTEGER:
        json_write_integer(w, json_integer_value(value));
        break;
    case JSON_REAL:
        json_write_double(w, json_real_value(value));
        break;
    case JSON_TRUE:
    case JSON_FALSE:
        json_write_bool(w, json_is_true(value));
        break;
    case JSON_NULL:
        json_write_null(w);
        break;
    }
}
