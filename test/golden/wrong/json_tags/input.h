/* Tags of JSON with malformed values, or on fields of another type. */
#include "mapper/entity.h"

#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e item *

enum mode { MODE_A, MODE_B };

struct item {
    int64_t a;        //db: range=5..1
    int64_t b;        //db: range=1-5
    int64_t c;        //db: range=01..5
    int64_t d;        //db: range=1..9999999999999999
    const char *e;    //db: range=1..5
    int64_t f;        //db: values=a,b
    enum mode g;      //db: values=a,a
    enum mode h;      //db: values=a,
    struct opt_i64 i; //db: default=1
    int64_t j;        //db: readonly=no
    int64_t k;        //db: json=K
};
