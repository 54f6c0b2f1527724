#include "mapper/entity.h"

//generate-database:mapper target expect.mapper
//generate-database:mapper stmt -e kettle create
//generate-database:mapper method -e kettle Create

struct kettle {
    int64_t id;
    const char *name; //db: primary=yes
    int64_t litres; //db: schema=2 default=3
};
