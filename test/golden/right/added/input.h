/* Columns that later versions of the schema have added. */
#ifndef GOLDEN_ADDED_H
#define GOLDEN_ADDED_H

#include "base/string_map.h"
#include "mapper/entity.h"

//generate-database:mapper target expect.mapper
//generate-database:mapper stmt -e kettle objects-by-Name
//generate-database:mapper stmt -e kettle create
//generate-database:mapper stmt -e kettle create-or-replace
//generate-database:mapper stmt -e kettle update
//generate-database:mapper method -e kettle GetOne
//generate-database:mapper method -e kettle Create
//generate-database:mapper method -e kettle CreateOrReplace
//generate-database:mapper method -e kettle Update
//generate-database:mapper json -e kettle versions=1.0,2.0 *

enum kettle_finish { KETTLE_MATT, KETTLE_GLOSSY };

struct kettle {
    int64_t id;
    const char *name; //db: primary=yes
    int64_t litres;   //db: schema=2 default=2
    const char *maker;
    enum kettle_finish finish; //db: schema=3 values=matt,glossy default=glossy
    struct opt_str note;       //db: schema=3
    double price;              //db: schema=3
    struct string_map labels;  //db: schema=3 marshal=json
};

struct kettle_filter {
    struct opt_str name;
};

#endif
