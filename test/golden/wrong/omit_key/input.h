/* What every statement needs. */
#include "mapper/entity.h"

#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper stmt -e item objects-by-OwnerID-and-Name
//generate-database:mapper stmt -e item create
//generate-database:mapper method -e item GetOne
//generate-database:mapper method -e item Create

struct item {
    int64_t id;
    int64_t owner_id; //db: primary=yes
    int64_t size;
    struct opt_str note;
    const char *name; //db: primary=yes omit=create
};

struct item_filter {
    struct opt_i64 owner_id;
    struct opt_str name;
};
