#include "records/holdings.h"

#include "entity/holdings.queries.h"

#include <stdio.h>

int store_holdings(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_holdings_request *r = (struct store_holdings_request *)request;
    struct https_counts https;
    const char *text;
    int rv = query_store_holdings_https(tx->db, &https, error);

    if (rv == ERROR_NONE) {
        rv = query_store_holdings(tx->db, https.n_addresses, https.n_certificates, tx->arena, &text,
                                  error);
    }
    if (rv == ERROR_NONE) {
        snprintf(r->text, sizeof r->text, "%s", text);
    }
    return rv;
}
