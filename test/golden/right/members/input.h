/* All fields as members, with names, defaults and limits; a later version adds some. */
#ifndef TEST_GOLDEN_MEMBERS_H
#define TEST_GOLDEN_MEMBERS_H

#include "mapper/entity.h"

#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target expect.mapper
//generate-database:mapper json -e fan versions=1.0,2.0 *
//generate-database:mapper json -e room versions=1.0,2.0 first-2.0=name fans *

enum fan_mode {
    FAN_OFF = 4,
    FAN_AUTO = 2,
};

struct fan {
    const char *name;     //db: primary=yes
    int64_t speed;        //db: since=2.0 range=-3..3 default=-1
    enum fan_mode mode;   //db: since=2.0 values=off,auto default=auto
    struct opt_i64 timer; //db: since=2.0
};

struct room {
    int64_t id;
    const char *name; //db: primary=yes
    struct fan *fans;
    size_t n_fans;
    int64_t secret;         //db: json=no
    const char *floor_name; //db: json=floor readonly=yes
    bool is_lit;            //db: since=2.0
};

#endif
