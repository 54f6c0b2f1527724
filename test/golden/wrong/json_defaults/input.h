/* Defaults that a client couldn't send, and words that don't fit their enum. */
#include "mapper/entity.h"

#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e item *

enum mode { MODE_A, MODE_B };

struct item {
    int64_t a;   //db: range=1..5
    int64_t b;   //db: range=1..5 default=6
    int64_t c;   //db: default=one
    enum mode d; //db: values=a,b default=c
    enum mode e; //db: default=0
    enum mode f; //db: values=a,b,c
};
