/* handle.h - frees the object that has a handle of libuv. */
#ifndef LBSTATE_BASE_HANDLE_H
#define LBSTATE_BASE_HANDLE_H

#include <stdlib.h>
#include <uv.h>

/* A callback for uv_close(). HANDLE may be a member of its DATA. */
static inline void handle_free_data(uv_handle_t *handle)
{
    free(handle->data);
}

#endif
