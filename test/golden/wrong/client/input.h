//generate-database:mapper target expect.mapper
//generate-database:mapper json -e old versions=1.0 *
//generate-database:mapper json -e part versions=2.0 *
//generate-database:mapper json -e odd versions=2.0 *
//generate-database:mapper json -e wide versions=2.0 *
//generate-database:mapper client -e old old
//generate-database:mapper client -e part
//generate-database:mapper client -e odd odd kind=2 in=cluster
//generate-database:mapper client -e odd again
//generate-database:mapper client -e wide wide kind=32

enum colour { RED, GREEN };

struct old {
    int64_t size;
};

struct part {
    const char *name;
};

struct odd {
    double ratio;
    enum colour colour;
    struct part *parts;
    size_t n_parts;
    int64_t weight; //db: range=0..9 default=1
};

struct wide {
    int64_t f0;
    int64_t f1;
    int64_t f2;
    int64_t f3;
    int64_t f4;
    int64_t f5;
    int64_t f6;
    int64_t f7;
    int64_t f8;
    int64_t f9;
    int64_t f10;
    int64_t f11;
    int64_t f12;
    int64_t f13;
    int64_t f14;
    int64_t f15;
};
