/* page_map.h - what each page of an image is used for, and where its number is stored. It follows
 * SQLite's documented format ("Database File Format"). A map belongs to one thread at a time. */
#ifndef LBSTATE_DB_PAGE_MAP_H
#define LBSTATE_DB_PAGE_MAP_H

#include "db/image.h"

enum page_use {
    PAGE_UNKNOWN, /* Only while the map is made. */
    PAGE_FREE,
    PAGE_LOCK,  /* The one at 1 GiB, which SQLite never uses. */
    PAGE_ROOT,  /* Of a table or index. Its number is a value in sqlite_schema; page 1 has none. */
    PAGE_CHILD, /* Any other page of a b-tree, or an overflow page. */
};

struct page_entry {
    /* Of a root or child: the number is in page PARENT, as SIZE big-endian bytes at OFFSET. */
    uint32_t parent;
    uint16_t offset;
    uint8_t size;
    uint8_t use : 3;
    bool is_childless : 1; /* A leaf of a b-tree without overflow pages. */
};

/* To create it, zero it. */
struct page_map {
    struct db_image *image; /* A reference; NULL: the map is empty. */
    uint32_t n_pages;
    struct page_entry *entries; /* By the numbers of the pages, from 1. */
};

/* Makes MAP that of IMAGE. It doesn't read the leaves that IMAGE shares with the map's last image,
 * so only the first call reads the whole database. Each call still takes time in proportion to the
 * number of pages (doc/development/engine.md). After an error MAP is unchanged.
 * ERROR_CORRUPT: a page is malformed, or not each page has exactly one use. ERROR_TOO_LARGE: a table or
 * index has a name of hundreds of bytes. ERROR_NO_MEMORY. */
MUST_CHECK int page_map_update(struct page_map *map, struct db_image *image, struct error *error);

/* Empties MAP. */
void page_map_close(struct page_map *map);

/* Read and write a number of SIZE big-endian bytes. */
uint64_t page_get_number(const uint8_t *bytes, size_t size);
void page_set_number(uint8_t *bytes, size_t size, uint64_t number);

/* Positions in page 1 of numbers with 4 bytes. */
#define PAGE_HEADER_N_PAGES       28
#define PAGE_HEADER_FIRST_TRUNK   32
#define PAGE_HEADER_N_FREE_PAGES  36
#define PAGE_HEADER_SCHEMA_COOKIE 40

/* Positions in a trunk of the freelist, which begins with the number of the next one. */
#define PAGE_TRUNK_N_LEAVES 4
#define PAGE_TRUNK_LEAVES   8

#define PAGE_NUMBER_SIZE 4

#endif
