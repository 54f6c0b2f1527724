/* parse.h - parses a request.
 *
 * head.c splits the head, and this module checks it. llhttp checks the fields again, and removes
 * the framing of the body. Does no I/O. */
#ifndef LBSTATE_HTTP_PARSE_H
#define LBSTATE_HTTP_PARSE_H

#include "http/head.h"
#include "http/http.h"

#include <llhttp.h>

enum http_parse_result {
    HTTP_PARSE_MORE,   /* All bytes were taken; the request isn't complete. */
    HTTP_PARSE_HEADER, /* The header is complete, and a body follows: call again. */
    HTTP_PARSE_DONE,   /* The request is complete. */
    HTTP_PARSE_FAILED  /* See status and message; the connection can't be used any more. */
};

struct http_parser {
    const struct http_limits *limits;
    struct http_head head;
    struct buffer text; /* The head as it was sent. */
    struct buffer body;
    size_t body_size_max; /* Of this request. */
    bool in_body;
    bool complete;
    size_t size; /* Bytes of the message until now. */
    llhttp_t llhttp;
    /* Valid after HTTP_PARSE_HEADER or HTTP_PARSE_DONE. */
    bool keep_alive;
    bool expects_continue;
    /* Valid after HTTP_PARSE_FAILED. */
    unsigned status;
    const char *message;
};

/* LIMITS are borrowed. */
void http_parser_init(struct http_parser *parser, const struct http_limits *limits);
void http_parser_close(struct http_parser *parser);

/* Prepares for the next request, and frees all but TEXT_KEPT bytes (parse.c). */
void http_parser_reset(struct http_parser *parser);

/* Reads DATA up to the end of the request, and sets *RET_USED to the number of bytes read. REQUEST
 * is filled when the header is complete, with memory of its arena. */
enum http_parse_result http_parser_execute(struct http_parser *parser, struct http_request *request,
                                           const char *data, size_t size, size_t *ret_used);

#endif
