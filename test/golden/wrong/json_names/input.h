/* Two members with one name, and fields with json=no that are used as members. */
#include "mapper/entity.h"

#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e item c *

struct item {
    int64_t a;
    int64_t b; //db: json=a
    int64_t c; //db: json=no
    int64_t d; //db: json=no readonly=yes
};
