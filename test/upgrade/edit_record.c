/* Reads a load balancer, changes its description, and writes it back, as programs do with the
 * library of each release. older_clients.py compiles it.
 *
 *     edit_record SOCKET ADDRESS json|update|transaction
 *
 * The description must be "before", and becomes "edited". */
#include <lbstate/lbstate.h>
#if __has_include(<lbstate/transaction.h>)
#include <lbstate/transaction.h>
#endif

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NETWORK "lan"

static void check(int rv, const struct lbstate_error *error)
{
    if (rv != LBSTATE_OK) {
        fprintf(stderr, "%s\n", error->message);
        exit(EXIT_FAILURE);
    }
}

static void edit_json(struct lbstate_client *client, const char *address)
{
    static const char edited[6] = {'e', 'd', 'i', 't', 'e', 'd'};
    struct lbstate_error error;
    char *description;
    char *json;
    char *etag;

    check(lbstate_load_balancer_get(client, NULL, NETWORK, address, &json, &etag, &error), &error);
    description = strstr(json, "before");
    if (description != NULL) {
        memcpy(description, edited, sizeof edited);
    }
    check(lbstate_load_balancer_update(client, NULL, NETWORK, address, json, etag, &error), &error);
    free(json);
    free(etag);
}

#ifdef LBSTATE_TRANSACTION_H
static void edit_struct(struct lbstate_client *client, const char *address, bool in_transaction)
{
    struct lbstate_problem problem = {0};
    struct lbstate_load_balancer *record;
    struct lbstate_transaction *transaction;

    check(lbstate_v2_load_balancer_get(client, NULL, NETWORK, address, &record, &problem),
          &problem.error);
    record->description = "edited";
    if (in_transaction) {
        check(lbstate_transaction_new(&transaction, &problem), &problem.error);
        lbstate_transaction_update_load_balancer(transaction, NULL, NETWORK, record);
        check(lbstate_transaction_commit(client, transaction, NULL, &problem), &problem.error);
        lbstate_transaction_free(transaction);
    } else {
        check(lbstate_v2_load_balancer_update(client, NULL, NETWORK, record, NULL, &problem),
              &problem.error);
    }
    lbstate_v2_load_balancer_free(record);
}
#endif

int main(int argc, char **argv)
{
    struct lbstate_client *client;
    struct lbstate_error error;

    if (argc != 4) {
        return EXIT_FAILURE;
    }
    check(lbstate_open(argv[1], NULL, &client, &error), &error);
    if (strcmp(argv[3], "json") == 0) {
        edit_json(client, argv[2]);
    } else {
#ifdef LBSTATE_TRANSACTION_H
        edit_struct(client, argv[2], strcmp(argv[3], "transaction") == 0);
#endif
    }
    lbstate_close(client);
    return EXIT_SUCCESS;
}
