/* free_on_close.h - frees an object when libuv has closed its handle. */
#ifndef LBSTATE_BASE_FREE_ON_CLOSE_H
#define LBSTATE_BASE_FREE_ON_CLOSE_H

#include <stdlib.h>
#include <uv.h>

/* A callback for uv_close(). HANDLE may be a member of its DATA. */
static inline void free_on_close(uv_handle_t *handle)
{
    free(handle->data);
}

#endif
