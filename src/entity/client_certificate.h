/* client_certificate.h - a trusted certificate of a client, or a token by which a client can add its
 * own. A table of its own has the projects of each (records/cluster/certificates.h). */
#ifndef LBSTATE_ENTITY_CLIENT_CERTIFICATE_H
#define LBSTATE_ENTITY_CLIENT_CERTIFICATE_H

#include "mapper/entity.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target client_certificate.mapper
//
//generate-database:mapper stmt -e client_certificate objects table=client_certificates scan=allowed
//generate-database:mapper stmt -e client_certificate objects-by-Fingerprint
//generate-database:mapper stmt -e client_certificate create
//generate-database:mapper stmt -e client_certificate update
//generate-database:mapper stmt -e client_certificate delete-by-Fingerprint
//
//generate-database:mapper method -e client_certificate GetMany
//generate-database:mapper method -e client_certificate GetOne
//generate-database:mapper method -e client_certificate Create
//generate-database:mapper method -e client_certificate Update
//generate-database:mapper method -e client_certificate DeleteOne-by-Fingerprint
//
//generate-database:mapper json -e certificate_record *
//generate-database:mapper json -e certificate_wish *
//generate-database:mapper json -e certificate_grant *

struct client_certificate {
    int64_t id;
    const char *fingerprint; //db: primary=yes
    const char *name;
    const char *type; /* See rights_type_name(). */
    bool restricted;
    const char *operation_id; /* Of a token: the API lists tokens as operations. Else "". */
    int64_t created_at;       /* Wall clock, seconds; also the next one. */
    int64_t expires_at;       /* 0: never. */
    const char *description;
    const char *certificate; /* PEM; "" for a token. */
};

struct client_certificate_filter {
    struct opt_str fingerprint;
};

/* As /1.0/certificates and backups have it. */
struct certificate_record {
    const char *name;
    const char *type;
    bool restricted;
    const char **projects;
    size_t n_projects;
    const char *certificate;
    const char *description;
    const char *fingerprint;
};

/* As the history has it. */
struct certificate_grant {
    const char *client; /* The name. The history doesn't compare a member "name". */
    const char *type;
    bool restricted;
    const char **projects;
    size_t n_projects;
    const char *description;
    const char *fingerprint; /* Only in an update, which may replace the certificate. */
};

/* The further members in the body of a POST. */
struct certificate_wish {
    bool token;              /* Asks for a token. */
    const char *trust_token; /* Uses one. */
};

#endif
