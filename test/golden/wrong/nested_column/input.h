/* A nested object is no column. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper stmt -e parcel objects
//generate-database:mapper method -e parcel GetMany

struct parcel {
    int64_t id;
    const char *name; //db: primary=yes
    const struct label *label;
};
