#include "mapper/entity.h"

//generate-database:mapper target expect.mapper
//generate-database:mapper stmt -e kettle create
//generate-database:mapper method -e kettle Create

enum size { SMALL = 1, LARGE };

struct kettle {
    int64_t id;
    const char *name; //db: primary=yes
    int64_t litres;     //db: schema=2 order=yes
    struct bytes photo; //db: schema=2
    int64_t cached;     //db: schema=2 ignore
    enum size size;     //db: schema=2
};
