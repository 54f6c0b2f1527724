/* A first member that its version lacks, and two of them. */
#include "mapper/entity.h"

#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e one versions=1.0,2.0 first-1.0=b first-3.0=a first-2.0=c *
//generate-database:mapper json -e two versions=1.0,2.0 first-1.0=a first-2.0=a *

struct one {
    int64_t a;
    int64_t b; //db: since=2.0
};

struct two {
    int64_t a;
};
