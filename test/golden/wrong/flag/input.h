/* if= names a field that is missing, no bool, or a member itself. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e parcel *

struct parcel {
    int64_t size; //db: json=no
    bool is_heavy;
    int64_t a; //db: if=missing
    int64_t b; //db: if=size
    int64_t c; //db: if=is_heavy
};
