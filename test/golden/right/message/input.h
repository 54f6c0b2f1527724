/* A message: nested objects, and members that may be absent. */
#ifndef TEST_GOLDEN_MESSAGE_H
#define TEST_GOLDEN_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e parcel_label *
//generate-database:mapper json -e parcel *

struct parcel_label {
    const char *text; //db: max=2
};

struct parcel {
    bool has_label;                   //db: json=no
    const struct parcel_label *label; //db: if=has_label
    const struct parcel_label *stamp; //db: omitempty=yes
    bool has_stops;                   //db: json=no
    const char **stops;               //db: if=has_stops
    size_t n_stops;
};

#endif
