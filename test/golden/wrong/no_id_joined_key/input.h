//generate-database:mapper target expect.mapper
//generate-database:mapper stmt -e item objects-by-Owner-and-Name
//generate-database:mapper method -e item GetOne

struct item {
    const char *owner; //db: primary=yes join=owners.name
    const char *name;  //db: primary=yes
};

struct item_filter {
    struct opt_str owner;
    struct opt_str name;
};
