/* part.h - a part in the inventory. The directives give part_get_one() and part_create_or_replace(). */
#ifndef INVENTORY_PART_H
#define INVENTORY_PART_H

#include "mapper/entity.h"

//generate-database:mapper target part.mapper
//
//generate-database:mapper stmt -e part objects-by-Name
//generate-database:mapper stmt -e part create-or-replace
//
//generate-database:mapper method -e part GetOne
//generate-database:mapper method -e part CreateOrReplace

struct part {
    int64_t id;
    const char *name; //db: primary=yes
    const char *shelf;
    int64_t stock;
};

struct part_filter {
    struct opt_str name;
};

#endif
