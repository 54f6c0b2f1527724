//generate-database:mapper target expect.mapper
//generate-database:mapper stmt -e owner create metric=Owner.Add
//generate-database:mapper method -e owner Create

struct owner {
    int64_t id;
    const char *name; //db: primary=yes
};
