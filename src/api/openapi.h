/* openapi.h - the description of /2.0, which the build makes from openapi.in.json and src/entity. */
#ifndef LBSTATE_API_OPENAPI_H
#define LBSTATE_API_OPENAPI_H

extern const char openapi_text[];

#endif
