/* The typed calls and transactions of liblbstate. */
#include "lbstate/transaction.h"
#include "test/integration/world.h"
#include "test/lib/allocation.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/fake_daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALLOCATIONS_MAX 20000

static struct lbstate_client *client;
static struct lbstate_problem problem;

#define assert_ok(CALL)                                                                            \
    do {                                                                                           \
        if ((CALL) != LBSTATE_OK) {                                                                \
            fail_msg("%s", problem.error.message);                                                 \
        }                                                                                          \
    } while (0)

static void assert_problem(int rv, int code, int status, const char *field, int operation)
{
    assert_int_equal(rv, code);
    assert_int_equal(problem.error.code, code);
    assert_int_equal(problem.error.http_status, status);
    assert_string_equal(problem.field, field);
    assert_int_equal(problem.operation, operation);
}

static int set_up(void **state)
{
    /* API 2.0 would refuse the target, and the project in requests for projects. */
    const struct lbstate_options options = {.project = "default", .target = "none"};

    if (world_set_up(state) != 0) {
        return -1;
    }
    world_make(world_daemon.socket);
    return lbstate_open(world_daemon.socket, &options, &client, &problem.error);
}

static int tear_down(void **state)
{
    lbstate_close(client);
    return world_tear_down(state);
}

static void a_load_balancer_from_creation_to_deletion(void **state)
{
    struct lbstate_backend backends[] = {
        {.name = "b1", .target_address = "10.10.10.11"},
        {.name = "b2",
         .target_address = "10.10.10.12",
         .target_port = "8080",
         .weight = 7,
         .state = LBSTATE_BACKEND_STATE_DRAIN,
         .backup = true},
    };
    struct lbstate_load_balancer_port port = {.protocol = "tcp",
                                              .listen_port = "80",
                                              .target_backend = (const char *[]){"b1", "b2"},
                                              .n_target_backend = 2};
    struct lbstate_load_balancer wanted = {.listen_address = "0.0.0.0",
                                           .config = &(struct lbstate_pair){"user.a", "\"ü\"\n"},
                                           .n_config = 1,
                                           .backends = backends,
                                           .n_backends = 2,
                                           .ports = &port,
                                           .n_ports = 1};
    struct lbstate_load_balancer *created;
    struct lbstate_load_balancer *read;
    struct lbstate_load_balancer *updated;

    (void)state;
    assert_ok(lbstate_v2_load_balancer_create(client, NULL, "ovn0", &wanted, &created, &problem));
    assert_memory_equal(created->listen_address, "198.18.", 7);
    assert_ok(lbstate_v2_load_balancer_get(client, NULL, "ovn0", created->listen_address, &read,
                                           &problem));
    assert_int_equal(read->revision, created->revision);
    assert_string_equal(read->description, "");
    assert_int_equal(read->n_config, 1);
    assert_string_equal(read->config[0].value, "\"ü\"\n");
    assert_int_equal(read->n_backends, 2);
    assert_int_equal(read->backends[0].weight, 1);
    assert_int_equal(read->backends[0].state, LBSTATE_BACKEND_STATE_ACTIVE);
    assert_int_equal(read->backends[1].weight, 7);
    assert_int_equal(read->backends[1].state, LBSTATE_BACKEND_STATE_DRAIN);
    assert_false(read->backends[0].backup);
    assert_true(read->backends[1].backup);
    assert_string_equal(read->ports[0].target_backend[1], "b2");

    read->description = "web";
    read->backends[0].weight = 1001;
    assert_problem(lbstate_v2_load_balancer_update(client, NULL, "ovn0", read, NULL, &problem),
                   LBSTATE_REFUSED, 400, "backends[0].weight", -1);
    assert_non_null(strstr(problem.error.message, "1001"));
    read->backends[0].weight = 2;
    read->config = &(struct lbstate_pair){"tcp.80.healthcheck.send", "\\t"};
    assert_problem(lbstate_v2_load_balancer_update(client, NULL, "ovn0", read, NULL, &problem),
                   LBSTATE_REFUSED, 400, "config.tcp.80.healthcheck.send", -1);
    read->config = &(struct lbstate_pair){"tcp.80.healthcheck.send", "PING\\r\\n"};
    assert_ok(lbstate_v2_load_balancer_update(client, NULL, "ovn0", read, &updated, &problem));
    assert_string_equal(updated->description, "web");
    assert_string_equal(updated->config[0].value, "PING\\r\\n");
    assert_true(updated->backends[1].backup);
    assert_true(updated->revision > read->revision);
    assert_int_equal(lbstate_v2_load_balancer_update(client, NULL, "ovn0", created, NULL, &problem),
                     LBSTATE_REFUSED);
    assert_int_equal(problem.error.http_status, 412);
    assert_int_equal(lbstate_v2_load_balancer_delete(client, NULL, "ovn0", read->listen_address,
                                                     read->revision, &problem),
                     LBSTATE_REFUSED);
    assert_int_equal(problem.error.http_status, 412);
    created->revision = LBSTATE_ANY_REVISION;
    assert_ok(lbstate_v2_load_balancer_update(client, NULL, "ovn0", created, NULL, &problem));
    assert_ok(lbstate_v2_load_balancer_delete(client, NULL, "ovn0", read->listen_address,
                                              LBSTATE_ANY_REVISION, &problem));
    assert_problem(
        lbstate_v2_load_balancer_get(client, NULL, "ovn0", read->listen_address, &read, &problem),
        LBSTATE_REFUSED, 404, "", -1);
    lbstate_v2_load_balancer_free(created);
    lbstate_v2_load_balancer_free(read);
    lbstate_v2_load_balancer_free(updated);
}

#define VIP "198.18.0.77"

static void create_two_ports(void)
{
    struct lbstate_load_balancer_port ports[] = {{.protocol = "tcp", .listen_port = "80,443"},
                                                 {.protocol = "udp", .listen_port = "53"}};
    const struct lbstate_load_balancer wanted = {
        .listen_address = VIP, .ports = ports, .n_ports = 2};

    assert_ok(lbstate_v2_load_balancer_create(client, NULL, "ovn0", &wanted, NULL, &problem));
}

static struct lbstate_backend_resource *put_backend(const struct lbstate_backend_resource *backend)
{
    struct lbstate_backend_resource *stored;

    assert_ok(lbstate_v2_backend_put(client, NULL, "ovn0", VIP, backend, LBSTATE_ANY_REVISION,
                                     &stored, &problem));
    return stored;
}

static void a_backend_from_registration_to_removal(void **state)
{
    const struct lbstate_backend_resource wanted = {
        .name = "b1", .target_address = "10.10.10.11", .ttl = 3600};
    const struct lbstate_backend_resource drain = {.name = "b1",
                                                   .state = LBSTATE_BACKEND_STATE_DRAIN,
                                                   .ports = (const char *[]){"tcp:443"},
                                                   .n_ports = 1};
    struct lbstate_backend_resource *created;
    struct lbstate_backend_resource *renewed;

    (void)state;
    create_two_ports();
    created = put_backend(&wanted);
    assert_int_equal(created->ttl, 3600);
    assert_int_equal(created->n_ports, 2);
    assert_ok(lbstate_v2_backend_patch(client, NULL, "ovn0", VIP, &drain, created->revision, NULL,
                                       &problem));
    renewed = put_backend(&wanted);
    assert_int_equal(renewed->state, LBSTATE_BACKEND_STATE_DRAIN);
    assert_int_equal(renewed->n_ports, 1);
    assert_string_equal(renewed->ports[0], "tcp:80,443");
    assert_problem(
        lbstate_v2_backend_delete(client, NULL, "ovn0", VIP, "b1", created->revision, &problem),
        LBSTATE_REFUSED, 412, "", -1);
    assert_ok(
        lbstate_v2_backend_delete(client, NULL, "ovn0", VIP, "b1", renewed->revision, &problem));
    assert_problem(lbstate_v2_backend_get(client, NULL, "ovn0", VIP, "b1", NULL, &problem),
                   LBSTATE_REFUSED, 404, "", -1);
    assert_problem(lbstate_v2_backend_get(client, NULL, "ovn0", NULL, "b1", NULL, &problem),
                   LBSTATE_INVALID, 0, "", -1);
    lbstate_v2_backend_free(created);
    lbstate_v2_backend_free(renewed);
    assert_ok(
        lbstate_v2_load_balancer_delete(client, NULL, "ovn0", VIP, LBSTATE_ANY_REVISION, &problem));
}

static void a_copy_of_a_backend_without_ports_joins_none(void **state)
{
    const struct lbstate_backend_resource wanted = {
        .name = "b1", .target_address = "10.10.10.11", .ports = (const char *[]){NULL}};
    struct lbstate_backend_resource *original;
    struct lbstate_backend_resource *copy;

    (void)state;
    create_two_ports();
    original = put_backend(&wanted);
    assert_int_equal(original->n_ports, 0);
    original->name = "b2";
    copy = put_backend(original);
    assert_int_equal(copy->n_ports, 0);
    lbstate_v2_backend_free(original);
    lbstate_v2_backend_free(copy);
    assert_ok(
        lbstate_v2_load_balancer_delete(client, NULL, "ovn0", VIP, LBSTATE_ANY_REVISION, &problem));
}

static void backends_in_a_transaction(void **state)
{
    const struct lbstate_backend_resource b1 = {.name = "b1", .target_address = "10.10.10.11"};
    const struct lbstate_backend_resource heavier = {.name = "b1", .weight = 5};
    struct lbstate_transaction_result *result;
    struct lbstate_transaction *transaction;

    (void)state;
    create_two_ports();
    assert_ok(lbstate_transaction_new(&transaction, &problem));
    lbstate_transaction_check_backend(transaction, NULL, "ovn0", VIP, "b1", 0);
    lbstate_transaction_put_backend(transaction, NULL, "ovn0", VIP, &b1, LBSTATE_ANY_REVISION);
    lbstate_transaction_patch_backend(transaction, NULL, "ovn0", VIP, &heavier,
                                      LBSTATE_ANY_REVISION);
    lbstate_transaction_delete_backend(transaction, NULL, "ovn0", VIP, "b1", LBSTATE_ANY_REVISION);
    lbstate_transaction_delete(transaction, LBSTATE_KIND_LOAD_BALANCER, NULL, "ovn0", VIP,
                               LBSTATE_ANY_REVISION);
    assert_ok(lbstate_transaction_commit(client, transaction, &result, &problem));
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(result->results[i].kind, LBSTATE_KIND_BACKEND);
        assert_string_equal(result->results[i].load_balancer, VIP);
        assert_string_equal(result->results[i].name, "b1");
        assert_int_equal(result->results[i].changed, i > 0);
    }
    assert_string_equal(result->results[4].load_balancer, "");
    lbstate_transaction_result_free(result);

    lbstate_transaction_delete(transaction, LBSTATE_KIND_BACKEND, NULL, "ovn0", "b1",
                               LBSTATE_ANY_REVISION);
    assert_problem(lbstate_transaction_commit(client, transaction, NULL, &problem), LBSTATE_INVALID,
                   0, "operations[5]", 5);
    lbstate_transaction_free(transaction);
}

static void a_floating_address_from_creation_to_deletion(void **state)
{
    const struct lbstate_network lan = {.name = "lan",
                                        .type = LBSTATE_NETWORK_TYPE_LAN,
                                        .config =
                                            &(struct lbstate_pair){"ipv4.routes", "100.64.0.8/30"},
                                        .n_config = 1};
    const struct lbstate_address wanted = {.listen_address = "0.0.0.0"};
    struct lbstate_address **all;
    struct lbstate_address *created;
    size_t n;

    (void)state;
    assert_ok(lbstate_v2_network_create(client, NULL, &lan, NULL, &problem));
    assert_ok(lbstate_v2_address_create(client, NULL, "lan", &wanted, &created, &problem));
    created->description = "proxy";
    assert_ok(lbstate_v2_address_update(client, NULL, "lan", created, NULL, &problem));
    lbstate_v2_address_free(created);
    assert_ok(lbstate_v2_address_list(client, NULL, "lan", &all, &n, &problem));
    assert_int_equal(n, 1);
    assert_string_equal(all[0]->listen_address, "100.64.0.8");
    assert_string_equal(all[0]->description, "proxy");
    assert_ok(
        lbstate_v2_address_delete(client, NULL, "lan", "100.64.0.8", all[0]->revision, &problem));
    lbstate_v2_address_list_free(all, n);
    assert_ok(lbstate_v2_network_delete(client, NULL, "lan", LBSTATE_ANY_REVISION, &problem));
}

static void projects_networks_and_forwards(void **state)
{
    const struct lbstate_project wanted = {
        .name = "p", .config = &(struct lbstate_pair){"features.networks", "true"}, .n_config = 1};
    struct lbstate_forward_port port = {
        .protocol = "udp", .listen_port = "53", .target_address = "fd42:1:2:3::5"};
    const struct lbstate_forward forward = {.listen_address = "::", .ports = &port, .n_ports = 1};
    struct lbstate_project *project;
    struct lbstate_network **networks;
    struct lbstate_forward *created;
    size_t n;

    (void)state;
    assert_ok(lbstate_v2_project_create(client, &wanted, NULL, &problem));
    assert_ok(lbstate_v2_network_list(client, "p", &networks, &n, &problem));
    assert_int_equal(n, 0);
    lbstate_v2_network_list_free(networks, n);
    assert_ok(lbstate_v2_network_list(client, NULL, &networks, &n, &problem));
    assert_int_equal(n, 3);
    assert_int_equal(networks[0]->type, LBSTATE_NETWORK_TYPE_PHYSICAL);
    assert_int_equal(networks[1]->type, LBSTATE_NETWORK_TYPE_OVN);
    assert_string_equal(networks[1]->project, "default");
    networks[1]->description = "changed";
    assert_ok(lbstate_v2_network_update(client, NULL, networks[1], NULL, &problem));
    lbstate_v2_network_list_free(networks, n);

    assert_ok(lbstate_v2_forward_create(client, NULL, "ovn0", &forward, &created, &problem));
    assert_memory_equal(created->listen_address, "2001:db8:5:", 11);
    assert_string_equal(created->ports[0].target_address, "fd42:1:2:3::5");
    assert_ok(lbstate_v2_forward_delete(client, NULL, "ovn0", created->listen_address,
                                        created->revision, &problem));
    lbstate_v2_forward_free(created);

    /* The revision 0 is a precondition like any other. */
    assert_ok(lbstate_v2_project_get(client, "default", &project, &problem));
    assert_int_equal(project->revision, 0);
    project->description = "first";
    assert_ok(lbstate_v2_project_update(client, project, NULL, &problem));
    assert_int_equal(lbstate_v2_project_update(client, project, NULL, &problem), LBSTATE_REFUSED);
    assert_int_equal(problem.error.http_status, 412);
    lbstate_v2_project_free(project);
}

static void invalid_arguments_send_nothing(void **state)
{
    struct lbstate_backend backends[] = {{.name = "a"}, {.name = "\xff"}};
    struct lbstate_load_balancer record = {.listen_address = "0.0.0.0", .n_backends = 2};

    (void)state;
    assert_problem(lbstate_v2_load_balancer_create(client, NULL, "ovn0", &record, NULL, &problem),
                   LBSTATE_INVALID, 0, "backends", -1);
    record.backends = backends;
    assert_problem(lbstate_v2_load_balancer_create(client, NULL, "ovn0", &record, NULL, &problem),
                   LBSTATE_INVALID, 0, "backends[1].name", -1);
    backends[0].state = LBSTATE_BACKEND_STATE_UNKNOWN;
    assert_problem(lbstate_v2_load_balancer_create(client, NULL, "ovn0", &record, NULL, &problem),
                   LBSTATE_INVALID, 0, "backends[0].state", -1);
    assert_problem(lbstate_v2_forward_delete(client, NULL, "ovn0", NULL, 1, &problem),
                   LBSTATE_INVALID, 0, "", -1);
    assert_problem(lbstate_v2_forward_delete(client, NULL, NULL, "::1", 1, &problem),
                   LBSTATE_INVALID, 0, "", -1);
}

static void a_transaction_is_applied_whole_or_not_at_all(void **state)
{
    const struct lbstate_project project = {.name = "t"};
    const struct lbstate_forward forward = {.listen_address = "0.0.0.0"};
    struct lbstate_transaction_result *result;
    struct lbstate_transaction *transaction;
    struct lbstate_project *read;

    (void)state;
    assert_ok(lbstate_transaction_new(&transaction, &problem));
    lbstate_transaction_check(transaction, LBSTATE_KIND_PROJECT, NULL, NULL, "t", 0);
    lbstate_transaction_create_project(transaction, &project);
    lbstate_transaction_create_forward(transaction, NULL, "ovn0", &forward);
    assert_ok(lbstate_transaction_dry_run(client, transaction, NULL, &problem));
    assert_int_equal(lbstate_v2_project_get(client, "t", &read, &problem), LBSTATE_REFUSED);
    assert_ok(lbstate_transaction_commit(client, transaction, &result, &problem));
    assert_int_equal(result->n_results, 3);
    assert_false(result->results[0].changed);
    assert_true(result->results[2].changed);
    assert_int_equal(result->results[2].kind, LBSTATE_KIND_FORWARD);
    assert_string_equal(result->results[2].network, "ovn0");
    assert_memory_equal(result->results[2].name, "198.18.", 7);
    assert_ok(lbstate_v2_project_get(client, "t", &read, &problem));
    assert_int_equal(read->revision, result->revision);
    lbstate_transaction_free(transaction);

    assert_ok(lbstate_transaction_new(&transaction, &problem));
    read->description = "changed";
    lbstate_transaction_update_project(transaction, read);
    lbstate_transaction_delete(transaction, LBSTATE_KIND_FORWARD, "default", "ovn0",
                               result->results[2].name, result->revision - 1);
    assert_int_equal(lbstate_transaction_commit(client, transaction, NULL, &problem),
                     LBSTATE_REFUSED);
    assert_int_equal(problem.error.http_status, 412);
    assert_int_equal(problem.operation, 1);
    read->description = "\xff";
    lbstate_transaction_update_project(transaction, read);
    lbstate_transaction_create_project(transaction, &project);
    assert_problem(lbstate_transaction_commit(client, transaction, NULL, &problem), LBSTATE_INVALID,
                   0, "operations[2].record.description", 2);
    assert_ok(lbstate_v2_project_delete(client, "t", result->revision, &problem));
    lbstate_v2_project_free(read);
    lbstate_transaction_result_free(result);
    lbstate_transaction_free(transaction);

    assert_ok(lbstate_transaction_new(&transaction, &problem));
    lbstate_transaction_delete(transaction, LBSTATE_KIND_HOLDER, NULL, "ovn0", "198.18.0.1", 1);
    assert_int_equal(lbstate_transaction_commit(client, transaction, NULL, &problem),
                     LBSTATE_INVALID);
    assert_non_null(strstr(problem.error.message, "can only be watched"));
    lbstate_transaction_free(transaction);
}

static void a_create_takes_an_owner(void **state)
{
    const struct lbstate_forward wanted = {.listen_address = "0.0.0.0", .owner = "ignored"};
    struct lbstate_transaction_result *result;
    struct lbstate_transaction *transaction;
    struct lbstate_forward *made[3];
    const char *const owners[] = {"", "one", "two"};

    (void)state;
    assert_ok(lbstate_v2_forward_create(client, NULL, "ovn0", &wanted, &made[0], &problem));
    assert_ok(
        lbstate_v2_forward_create_owned(client, NULL, "ovn0", "one", &wanted, &made[1], &problem));
    assert_ok(lbstate_transaction_new(&transaction, &problem));
    lbstate_transaction_create_owned_forward(transaction, NULL, "ovn0", "two", &wanted);
    assert_ok(lbstate_transaction_commit(client, transaction, &result, &problem));
    assert_ok(
        lbstate_v2_forward_get(client, NULL, "ovn0", result->results[0].name, &made[2], &problem));
    for (size_t i = 0; i < 3; i++) {
        assert_string_equal(made[i]->owner, owners[i]);
        assert_ok(lbstate_v2_forward_delete(client, NULL, "ovn0", made[i]->listen_address,
                                            made[i]->revision, &problem));
        lbstate_v2_forward_free(made[i]);
    }
    assert_problem(
        lbstate_v2_forward_create_owned(client, NULL, "ovn0", "a&b", &wanted, NULL, &problem),
        LBSTATE_REFUSED, 400, "owner", -1);
    lbstate_transaction_result_free(result);
    lbstate_transaction_free(transaction);
}

static void a_list_has_all_pages(void **state)
{
    const struct lbstate_load_balancer record = {.listen_address = "0.0.0.0"};
    struct lbstate_options options = {.answer_size = 1000};
    struct lbstate_transaction *transaction;
    struct lbstate_load_balancer **records;
    struct lbstate_client *small;
    size_t n;

    (void)state;
    assert_ok(lbstate_transaction_new(&transaction, &problem));
    for (int i = 0; i < LBSTATE_OPERATIONS_MAX; i++) {
        char address[32];

        snprintf(address, sizeof address, "198.19.%d.%d", i / 200, i % 200 + 1);
        lbstate_transaction_create_load_balancer(
            transaction, NULL, "ovn1", &(struct lbstate_load_balancer){.listen_address = address});
    }
    assert_ok(lbstate_transaction_commit(client, transaction, NULL, &problem));
    lbstate_transaction_create_load_balancer(transaction, NULL, "ovn1", &record);
    assert_problem(lbstate_transaction_commit(client, transaction, NULL, &problem),
                   LBSTATE_TOO_LARGE, 0, "", LBSTATE_OPERATIONS_MAX);
    lbstate_transaction_free(transaction);
    assert_ok(lbstate_v2_load_balancer_create(client, NULL, "ovn1", &record, NULL, &problem));

    assert_ok(lbstate_v2_load_balancer_list(client, NULL, "ovn1", &records, &n, &problem));
    assert_int_equal(n, LBSTATE_OPERATIONS_MAX + 1);
    for (size_t i = 1; i < n; i++) {
        assert_true(strcmp(records[i - 1]->listen_address, records[i]->listen_address) < 0);
    }
    lbstate_v2_load_balancer_list_free(records, n);
    assert_ok(lbstate_open(world_daemon.socket, &options, &small, &problem.error));
    assert_int_equal(lbstate_v2_load_balancer_list(small, NULL, "ovn1", &records, &n, &problem),
                     LBSTATE_TOO_LARGE);
    lbstate_close(small);
}

/* -- With a fake daemon ---------------------------------------------------- */

#define NEWER_RECORD                                                                               \
    "{\"listen_address\":\"::1\",\"colour\":{\"a\":[1]},\"config\":{\"k\":\"v\"},\"ports\":null,"  \
    "\"backends\":[{\"name\":\"b\",\"zone\":3,\"state\":\"standby\"}],\"revision\":5}"

static void answer(void *data, const struct fake_request *request, struct fake_answer *to)
{
    const char *body = NEWER_RECORD;

    (void)data;
    if (strstr(request->target, "/endless/") != NULL) {
        body = "{\"items\":[" NEWER_RECORD "],\"next\":\"again\"}";
    } else if (strstr(request->target, "/paged/") != NULL) {
        body = strstr(request->target, "cursor=a%26b") != NULL
                   ? "{\"items\":[" NEWER_RECORD "],\"next\":\"\"}"
                   : "{\"items\":[" NEWER_RECORD "],\"next\":\"a&b\"}";
    } else if (strstr(request->target, "/wrong/") != NULL) {
        body = "{\"backends\":[{\"weight\":\"1\"}]}";
    } else if (strstr(request->target, "/transactions") != NULL) {
        body = "{\"revision\":6,\"results\":[{\"kind\":\"forward\",\"name\":\"::1\"}]}";
    }
    to->drop = strstr(request->body, "\"lost\"") != NULL;
    to->body = strdup(body);
}

static void newer_and_broken_daemons(void **state)
{
    struct fake_daemon *daemon = fake_daemon_start(answer, NULL);
    const struct lbstate_options options = {.answer_size = 2000};
    struct lbstate_transaction *transaction;
    struct lbstate_load_balancer *record;
    struct lbstate_load_balancer **records;
    struct lbstate_client *fake;
    size_t n;

    (void)state;
    assert_ok(lbstate_open(fake_daemon_socket(daemon), &options, &fake, &problem.error));
    assert_ok(lbstate_v2_load_balancer_get(fake, NULL, "n", "::1", &record, &problem));
    assert_int_equal(record->revision, 5);
    assert_int_equal(record->backends[0].state, LBSTATE_BACKEND_STATE_UNKNOWN);
    assert_int_equal(lbstate_v2_load_balancer_list(fake, NULL, "endless", &records, &n, &problem),
                     LBSTATE_TOO_LARGE);
    assert_int_equal(lbstate_v2_load_balancer_get(fake, NULL, "wrong", "::1", &record, &problem),
                     LBSTATE_PROTOCOL);
    record->n_backends = 0;
    assert_int_equal(
        lbstate_v2_load_balancer_update(fake, NULL, "wrong", record, &record, &problem),
        LBSTATE_UNKNOWN_OUTCOME);
    lbstate_v2_load_balancer_free(record);

    assert_ok(lbstate_transaction_new(&transaction, &problem));
    lbstate_transaction_delete(transaction, LBSTATE_KIND_PROJECT, NULL, NULL, "lost", 1);
    assert_int_equal(lbstate_transaction_commit(fake, transaction, NULL, &problem),
                     LBSTATE_UNKNOWN_OUTCOME);
    assert_int_equal(lbstate_transaction_dry_run(fake, transaction, NULL, &problem),
                     LBSTATE_UNREACHABLE);
    lbstate_transaction_free(transaction);
    lbstate_close(fake);
    fake_daemon_stop(daemon);
}

static int list_pages(struct lbstate_client *fake)
{
    struct lbstate_load_balancer **records;
    size_t n;
    int rv = lbstate_v2_load_balancer_list(fake, NULL, "paged", &records, &n, &problem);

    if (rv == LBSTATE_OK) {
        assert_int_equal(n, 2);
        assert_string_equal(records[1]->config[0].value, "v");
        lbstate_v2_load_balancer_list_free(records, n);
    }
    return rv;
}

static int create_record(struct lbstate_client *fake)
{
    struct lbstate_load_balancer wanted = {.listen_address = "::"};
    struct lbstate_load_balancer *record;
    int rv = lbstate_v2_load_balancer_create(fake, NULL, "n", &wanted, &record, &problem);

    if (rv == LBSTATE_OK) {
        assert_string_equal(record->backends[0].name, "b");
        lbstate_v2_load_balancer_free(record);
    }
    return rv;
}

static int commit(struct lbstate_client *fake)
{
    struct lbstate_transaction_result *result;
    struct lbstate_transaction *transaction = NULL;
    int rv = lbstate_transaction_new(&transaction, &problem);

    if (rv == LBSTATE_OK) {
        lbstate_transaction_create_forward(transaction, NULL, "n", &(struct lbstate_forward){0});
        rv = lbstate_transaction_commit(fake, transaction, &result, &problem);
    }
    if (rv == LBSTATE_OK) {
        assert_string_equal(result->results[0].name, "::1");
        lbstate_transaction_result_free(result);
    }
    lbstate_transaction_free(transaction);
    return rv;
}

/* The n-th allocation fails, for every n. A write that was sent is never said to have failed. */
static void assert_survives(int (*call)(struct lbstate_client *), bool writes)
{
    struct fake_daemon *daemon = fake_daemon_start(answer, NULL);
    enum allocation_failure failure;
    unsigned n = 0;

    do {
        size_t n_requests = fake_daemon_n_requests(daemon);
        long n_live = allocation_n_live();
        struct lbstate_client *fake;
        int rv;

        assert_true(n < ALLOCATIONS_MAX);
        assert_ok(lbstate_open(fake_daemon_socket(daemon), NULL, &fake, &problem.error));
        allocation_fail_after(n++);
        rv = call(fake);
        failure = allocation_end();
        lbstate_close(fake);
        assert_true(rv == LBSTATE_OK || failure != ALLOCATION_NONE);
        if (writes && rv != LBSTATE_OK && fake_daemon_n_requests(daemon) != n_requests) {
            assert_int_equal(rv, LBSTATE_UNKNOWN_OUTCOME);
        } else if (failure == ALLOCATION_OURS) {
            assert_int_equal(rv, LBSTATE_NO_MEMORY);
        }
        assert_int_equal(allocation_n_live(), n_live);
    } while (failure != ALLOCATION_NONE);
    assert_true(n > 30);
    fake_daemon_stop(daemon);
}

static void without_memory(void **state)
{
    (void)state;
    assert_survives(list_pages, false);
    assert_survives(create_record, true);
    assert_survives(commit, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_load_balancer_from_creation_to_deletion),
        cmocka_unit_test(a_backend_from_registration_to_removal),
        cmocka_unit_test(a_copy_of_a_backend_without_ports_joins_none),
        cmocka_unit_test(backends_in_a_transaction),
        cmocka_unit_test(a_floating_address_from_creation_to_deletion),
        cmocka_unit_test(projects_networks_and_forwards),
        cmocka_unit_test(invalid_arguments_send_nothing),
        cmocka_unit_test(a_transaction_is_applied_whole_or_not_at_all),
        cmocka_unit_test(a_create_takes_an_owner),
        cmocka_unit_test(a_list_has_all_pages),
        cmocka_unit_test(newer_and_broken_daemons),
        cmocka_unit_test(without_memory),
    };

    allocation_init();
    return cmocka_run_group_tests_name("library records", tests, set_up, tear_down);
}
