/* New fields that the previous release's library or lbctl couldn't bear. */
//generate-database:mapper target expect.mapper
//generate-database:mapper json -e lid versions=2.0 *
//generate-database:mapper json -e spout versions=2.0 *
//generate-database:mapper json -e kettle versions=2.0 *
//generate-database:mapper client -e lid lid fields=1
//generate-database:mapper client -e spout spout fields=1
//generate-database:mapper client -e kettle kettle kind=1

struct lid {
    int64_t width;
    int64_t height;
};

struct spout {
    int64_t angle; //db: schema=2
    int64_t length;
};

struct kettle {
    const char *name; //db: primary=yes
    int64_t revision;
    const char *server; //db: schema=2
};
