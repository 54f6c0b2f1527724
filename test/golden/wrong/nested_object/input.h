/* Nested objects whose JSON is missing, or comes too late. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e parcel *
//generate-database:mapper json -e label *

struct label {
    const char *text;
};

struct parcel {
    const struct label *label;
    const struct stamp *stamp;
};
