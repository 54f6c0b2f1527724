/* A table without an id: the natural key alone identifies its rows. */
#ifndef GOLDEN_NO_ID_H
#define GOLDEN_NO_ID_H

#include "mapper/entity.h"

//generate-database:mapper target expect.mapper
//generate-database:mapper stmt -e setting objects-by-Name metric=settings.get
//generate-database:mapper stmt -e setting create
//generate-database:mapper stmt -e setting update
//generate-database:mapper stmt -e setting delete-by-Name
//generate-database:mapper method -e setting GetOne
//generate-database:mapper method -e setting Create
//generate-database:mapper method -e setting Update
//generate-database:mapper method -e setting DeleteOne-by-Name

struct setting {
    const char *name; //db: primary=yes
    int64_t value;
};

struct setting_filter {
    struct opt_str name;
};

#endif
