/* dispatch.h - admits a request, and passes it to the handler of its route. */
#ifndef LBSTATE_API_DISPATCH_H
#define LBSTATE_API_DISPATCH_H

#include "http/http.h"

/* The http_handler; DATA is the struct api. Runs on the loop. */
void api_handle(struct http_request *http, void *data);

/* As api_handle(), for the read-only socket. */
void api_handle_reader(struct http_request *http, void *data);

#endif
