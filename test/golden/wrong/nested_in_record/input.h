/* Only messages have nested objects and if=, also in their items. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e label *
//generate-database:mapper json -e parcel *
//generate-database:mapper json -e van versions=2.0 *

struct label {
    const char *text;
};

struct parcel {
    const struct label *label;
};

struct van {
    struct parcel *parcels;
    size_t n_parcels;
    bool has_load; //db: json=no
    int64_t load;  //db: if=has_load
};
