/* abi SOCKET - prints the layout that its header has, and uses the library with it. install.sh
 * compiles it with the released header and with today's, as C and as C++. */
#include <lbstate/lbstate.h>

#include <stdio.h>
#include <string.h>

#define SIZE(TYPE)         printf("%s: %zu\n", #TYPE, sizeof(struct TYPE))
#define FIELD(TYPE, FIELD) printf("%s.%s: %zu\n", #TYPE, #FIELD, offsetof(struct TYPE, FIELD))

#ifdef WITH_API_2
#include <lbstate/remote.h>
#include <lbstate/transaction.h>
#include <lbstate/watch.h>

#include <assert.h>

/* A field never leaves its slot. New fields come after these. */
#define SLOT(TYPE, FIELD, N) static_assert(offsetof(struct TYPE, FIELD) / 8 == (N), #FIELD)

SLOT(lbstate_project, description, 1);
SLOT(lbstate_project, revision, 2);
SLOT(lbstate_project, n_config, 4);
SLOT(lbstate_project, owner, 5);
SLOT(lbstate_network, description, 1);
SLOT(lbstate_network, type, 2);
SLOT(lbstate_network, revision, 3);
SLOT(lbstate_network, project, 4);
SLOT(lbstate_network, n_config, 6);
SLOT(lbstate_network, owner, 7);
SLOT(lbstate_backend, description, 1);
SLOT(lbstate_backend, target_port, 2);
SLOT(lbstate_backend, target_address, 3);
SLOT(lbstate_backend, weight, 4);
SLOT(lbstate_backend, state, 5);
SLOT(lbstate_backend, backup, 6);
SLOT(lbstate_backend, ttl, 7);
SLOT(lbstate_backend, registered_by, 8);
SLOT(lbstate_backend_resource, n_ports, 1);
SLOT(lbstate_backend_resource, revision, 2);
SLOT(lbstate_backend_resource, name, 3);
SLOT(lbstate_backend_resource, registered_by, 11);
SLOT(lbstate_load_balancer_port, protocol, 1);
SLOT(lbstate_load_balancer_port, listen_port, 2);
SLOT(lbstate_load_balancer_port, n_target_backend, 4);
SLOT(lbstate_load_balancer, description, 1);
SLOT(lbstate_load_balancer, n_config, 3);
SLOT(lbstate_load_balancer, n_backends, 5);
SLOT(lbstate_load_balancer, n_ports, 7);
SLOT(lbstate_load_balancer, revision, 8);
SLOT(lbstate_load_balancer, owner, 9);
SLOT(lbstate_forward_port, protocol, 1);
SLOT(lbstate_forward_port, listen_port, 2);
SLOT(lbstate_forward_port, target_port, 3);
SLOT(lbstate_forward_port, target_address, 4);
SLOT(lbstate_forward_port, snat, 5);
SLOT(lbstate_forward, description, 1);
SLOT(lbstate_forward, n_config, 3);
SLOT(lbstate_forward, n_ports, 5);
SLOT(lbstate_forward, revision, 6);
SLOT(lbstate_forward, owner, 7);
SLOT(lbstate_address, description, 1);
SLOT(lbstate_address, n_config, 3);
SLOT(lbstate_address, revision, 4);
SLOT(lbstate_address, owner, 5);
SLOT(lbstate_holder, stranded, 3);
SLOT(lbstate_holder, revision, 4);
SLOT(lbstate_health_target, status, 4);
SLOT(lbstate_health_target, since, 6);
SLOT(lbstate_health_target, listen_port, 7);
SLOT(lbstate_health_target, other_role, 8);
SLOT(lbstate_health_target, cause, 9);
SLOT(lbstate_health_target, n_choices, 11);
SLOT(lbstate_health_target, late, 12);
SLOT(lbstate_health_choice, generation, 1);
SLOT(lbstate_health, n_drained, 3);
SLOT(lbstate_health, revision, 5);
SLOT(lbstate_operation_result, changed, 4);
SLOT(lbstate_operation_result, load_balancer, 5);
SLOT(lbstate_watch_options, with_json, 8);
SLOT(lbstate_watch_options, is_local, 9);
SLOT(lbstate_remote, n_addresses, 1);
SLOT(lbstate_remote, fingerprint, 2);
SLOT(lbstate_remote, certificate, 3);
SLOT(lbstate_remote, key, 4);
SLOT(lbstate_remote, patience_ms, 5);
static_assert(LBSTATE_KIND_PROJECT == 1 && LBSTATE_KIND_NETWORK == 2 &&
                  LBSTATE_KIND_LOAD_BALANCER == 3 && LBSTATE_KIND_FORWARD == 4 &&
                  LBSTATE_KIND_HOLDER == 5 && LBSTATE_KIND_HEALTH == 6 &&
                  LBSTATE_KIND_ADDRESS == 7 && LBSTATE_KIND_BACKEND == 8,
              "kinds");
static_assert(LBSTATE_NETWORK_TYPE_BRIDGE == 1 && LBSTATE_NETWORK_TYPE_OVN == 2 &&
                  LBSTATE_NETWORK_TYPE_PHYSICAL == 3 && LBSTATE_NETWORK_TYPE_LAN == 4,
              "types");
static_assert(LBSTATE_BACKEND_STATE_ACTIVE == 1 && LBSTATE_BACKEND_STATE_DRAIN == 2 &&
                  LBSTATE_BACKEND_STATE_OFF == 3,
              "states");
#endif

static void print_layout(void)
{
    SIZE(lbstate_error);
    FIELD(lbstate_error, http_status);
    FIELD(lbstate_error, message);
    SIZE(lbstate_options);
    FIELD(lbstate_options, target);
    FIELD(lbstate_options, user_agent);
    FIELD(lbstate_options, timeout_ms);
    FIELD(lbstate_options, connections);
    FIELD(lbstate_options, answer_size);
    SIZE(lbstate_request);
    FIELD(lbstate_request, path);
    FIELD(lbstate_request, project);
    FIELD(lbstate_request, body);
    FIELD(lbstate_request, if_match);
    FIELD(lbstate_request, timeout_ms);
    FIELD(lbstate_request, raw);
    SIZE(lbstate_response);
    FIELD(lbstate_response, etag);
    FIELD(lbstate_response, location);
    FIELD(lbstate_response, metadata);
    FIELD(lbstate_response, metadata_size);
    FIELD(lbstate_response, private_body);
    printf("codes: %d %d %d %d %d %d %d %d %d\n", LBSTATE_OK, LBSTATE_INVALID, LBSTATE_REFUSED,
           LBSTATE_UNREACHABLE, LBSTATE_TIMEOUT, LBSTATE_UNKNOWN_OUTCOME, LBSTATE_TOO_LARGE,
           LBSTATE_PROTOCOL, LBSTATE_NO_MEMORY);
}

int main(int argc, char **argv)
{
    struct lbstate_response response;
    struct lbstate_request request;
    struct lbstate_client *client;
    struct lbstate_error error;
    char *json;
    int rv;

    print_layout();
    memset(&request, 0, sizeof request);
    request.method = "GET";
    request.path = "/1.0/projects";
    if (argc != 2 || lbstate_open(argv[1], NULL, &client, &error) != LBSTATE_OK ||
        lbstate_call(client, &request, &response, &error) != LBSTATE_OK) {
        return 1;
    }
    printf("%d %s\n", response.http_status, response.metadata);
    lbstate_response_close(&response);
    rv = lbstate_load_balancer_list(client, NULL, "none", &json, &error);
    printf("%d %d\n", rv, error.http_status);
    lbstate_close(client);
#ifdef WITH_API_2
    /* In C++, these link only if their headers declare them as C. */
    lbstate_v2_project_free(NULL);
    lbstate_transaction_free(NULL);
    lbstate_watch_close(NULL);
#endif
    return 0;
}
