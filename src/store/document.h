/* document.h - a request whose output is a JSON value of any size: a dump or an export. */
#ifndef LBSTATE_STORE_DOCUMENT_H
#define LBSTATE_STORE_DOCUMENT_H

#include "store/store.h"

/* The first member of such a request. The same image gives the same bytes each time. */
struct store_document {
    struct store_request base;

    /* Receives the value piece by piece, on the store's thread. A piece has about 64 KiB, or as much
     * as one row needs. An error ends the request. */
    int (*take)(void *data, const struct db_context *context, const char *json, size_t size,
                struct error *error);
    void *data;
};

#endif
