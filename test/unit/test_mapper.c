/* The runtime of the generated mappers, on a real engine. */
#include "entity/network.mapper.h"
#include "entity/network_frontend.mapper.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/mapper_fixture.h"

#include <stdlib.h>
#include <string.h>

static void all_rows_come_with_their_config_in_the_order_of_keys(void **state)
{
    struct network_list list;

    (void)state;
    succeed(network_get_many(&tx, NULL, 0, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, 0);
    create_network("c", (struct opt_i64){0});
    create_network("a", (struct opt_i64){0});
    create_network("B", (struct opt_i64){0});
    succeed(network_get_many(&tx, NULL, 0, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, 3);
    assert_string_equal(list.objects[0].name, "B");
    assert_string_equal(list.objects[1].name, "a");
    assert_string_equal(list.objects[2].name, "c");
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(list.objects[i].config.n_pairs, 1);
        assert_string_equal(string_map_get(&list.objects[i].config, "user.name"),
                            list.objects[i].name);
    }
}

static void one_selector_selects(void **state)
{
    struct network_selector selector;
    struct network_list list;
    int64_t uplink;

    (void)state;
    uplink = create_network("up", (struct opt_i64){0});
    create_network("z", some_i64(uplink));
    create_network("y", some_i64(uplink));
    selector = network_by_uplink_id(uplink);
    succeed(network_get_many(&tx, &selector, 1, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, 2);
    assert_string_equal(list.objects[0].name, "y");
    assert_string_equal(list.objects[1].name, "z");
    selector = network_by_id(uplink);
    succeed(network_get_many(&tx, &selector, 1, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, 1);
    assert_string_equal(list.objects[0].name, "up");
    selector = network_by_project_id_and_name(DEFAULT_PROJECT, "nobody");
    succeed(network_get_many(&tx, &selector, 1, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, 0);
}

static void selectors_are_united(void **state)
{
    struct network_selector selectors[6];
    struct network_list list;
    int64_t uplink;

    (void)state;
    uplink = create_network("up", (struct opt_i64){0});
    create_network("a\"\\\xc3\xa4", (struct opt_i64){0});
    create_network("b", some_i64(uplink));
    create_network("c", some_i64(uplink));
    create_network("d", (struct opt_i64){0});
    /* Several of a kind, several kinds, rows named twice, and one of no row. */
    selectors[0] = network_by_project_id_and_name(DEFAULT_PROJECT, "c");
    selectors[1] = network_by_id(uplink);
    selectors[2] = network_by_project_id_and_name(DEFAULT_PROJECT, "a\"\\\xc3\xa4");
    selectors[3] = network_by_uplink_id(uplink);
    selectors[4] = network_by_id(uplink);
    selectors[5] = network_by_project_id_and_name(DEFAULT_PROJECT + 1, "d");
    succeed(network_get_many(&tx, selectors, 6, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, 4);
    assert_string_equal(list.objects[0].name, "a\"\\\xc3\xa4");
    assert_string_equal(list.objects[1].name, "b");
    assert_string_equal(list.objects[2].name, "c");
    assert_string_equal(list.objects[3].name, "up");
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(string_map_get(&list.objects[i].config, "user.name"),
                            list.objects[i].name);
    }
    succeed(network_get_many(&tx, selectors + 4, 2, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, 1);
}

static void many_selectors_are_united(void **state)
{
    enum { N = 500 };
    struct network_load_balancer_selector *selectors = calloc(N, sizeof *selectors);
    struct network_load_balancer_list list;
    int64_t network;

    (void)state;
    network = create_network("n", (struct opt_i64){0});
    for (int i = 0; i < N; i++) {
        const char *address = arena_printf(&arena, "10.0.%d.%d", i / 250, i % 250);

        if (i % 2 == 0) {
            create_balancer(network, address);
        }
        selectors[i] = network_load_balancer_by_network_id_and_listen_address(network, address);
    }
    succeed(network_load_balancer_get_many(&tx, selectors, N, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, N / 2);
    for (size_t i = 1; i < list.n_objects; i++) {
        assert_true(strcmp(list.objects[i - 1].frontend.listen_address,
                           list.objects[i].frontend.listen_address) < 0);
    }
    free(selectors);
}

static void a_selector_that_is_not_utf8_is_refused(void **state)
{
    struct network_selector selectors[2] = {
        network_by_project_id_and_name(DEFAULT_PROJECT, "a"),
        network_by_project_id_and_name(DEFAULT_PROJECT, "\xff"),
    };
    struct network_list list;

    (void)state;
    assert_fails(network_get_many(&tx, selectors, 2, &arena, &list, &last_error), ERROR_INVALID,
                 "Network can't be looked up: not UTF-8");
}

static void all_needs_a_statement(void **state)
{
    struct network_forward_list list;

    (void)state;
    assert_fails(network_forward_get_many(&tx, NULL, 0, &arena, &list, &last_error), ERROR_INTERNAL,
                 "networks_forwards: no statement selects all of them");
}

static void what_is_not_there_is_not_found(void **state)
{
    const struct network_load_balancer balancer = {.frontend.network_id = 1,
                                                   .frontend.listen_address = "x"};
    struct network_load_balancer got = {.frontend.id = 42};
    struct network network;
    bool exists = true;
    int64_t id = 42;

    (void)state;
    assert_fails(network_load_balancer_get_one(&tx, 1, "x", &arena, &got, &last_error),
                 ERROR_NOT_FOUND, "Network load balancer not found");
    assert_int_equal(got.frontend.id, 42);
    assert_fails(network_load_balancer_id(&tx, 1, "x", &id, &last_error), ERROR_NOT_FOUND,
                 "Network load balancer not found");
    assert_int_equal(id, 42);
    succeed(network_load_balancer_exists(&tx, 1, "x", &exists, &last_error));
    assert_false(exists);
    assert_fails(network_load_balancer_update(&tx, 1, "x", &balancer, &last_error), ERROR_NOT_FOUND,
                 "Network load balancer not found");
    assert_fails(
        network_load_balancer_delete_by_network_id_and_listen_address(&tx, 1, "x", &last_error),
        ERROR_NOT_FOUND, "Network load balancer not found");
    assert_fails(network_rename(&tx, DEFAULT_PROJECT, "x", "y", &last_error), ERROR_NOT_FOUND,
                 "Network not found");
    assert_fails(network_get_one(&tx, DEFAULT_PROJECT, "x", &arena, &network, &last_error),
                 ERROR_NOT_FOUND, "Network not found");
}

static void what_is_there_already_conflicts(void **state)
{
    const struct network_load_balancer balancer = {.frontend.listen_address = "a"};
    struct network_load_balancer other = balancer;
    int64_t network;
    int64_t id;

    (void)state;
    network = create_network("n", (struct opt_i64){0});
    create_network("m", (struct opt_i64){0});
    create_balancer(network, "a");
    create_balancer(network, "b");
    other.frontend.network_id = network;
    assert_fails(network_load_balancer_create(&tx, &other, &id, &last_error), ERROR_CONFLICT,
                 "This \"Network load balancer\" entry already exists");
    /* The update omits the key, so it can't take that of another row. */
    succeed(network_load_balancer_update(&tx, network, "b", &other, &last_error));
    assert_int_equal(
        integer("SELECT count(*) FROM networks_load_balancers WHERE listen_address = 'b'"), 1);
    assert_fails(network_rename(&tx, DEFAULT_PROJECT, "m", "n", &last_error), ERROR_CONFLICT,
                 "This \"Network\" entry already exists");
    /* The transaction lives on. */
    assert_int_equal(integer("SELECT count(*) FROM networks_load_balancers"), 2);
}

static void an_update_writes_what_differs(void **state)
{
    struct network network = {
        .project_id = DEFAULT_PROJECT, .name = "n", .description = "old", .type = NETWORK_BRIDGE};
    struct network got;
    int64_t sequence;
    int64_t kept;
    int64_t id;

    (void)state;
    set(&network.config, "a", "1");
    set(&network.config, "b", "2");
    set(&network.config, "c", "3");
    succeed(network_create(&tx, &network, &id, &last_error));
    kept = integer("SELECT id FROM networks_config WHERE key = 'a'");

    /* a stays, b changes, c goes, d comes; and the row gets another name. */
    set(&network.config, "b", "20");
    assert_true(string_map_remove(&network.config, "c"));
    set(&network.config, "d", "4");
    network.name = "renamed";
    network.description = "new";
    succeed(network_update(&tx, DEFAULT_PROJECT, "n", &network, &last_error));
    succeed(network_get_one(&tx, DEFAULT_PROJECT, "renamed", &arena, &got, &last_error));
    assert_int_equal(got.id, id);
    assert_string_equal(got.description, "new");
    assert_true(string_map_equal(&got.config, &network.config));
    assert_int_equal(integer("SELECT id FROM networks_config WHERE key = 'a'"), kept);

    /* Nothing differs: no row is written, not even a sequence. */
    sequence = integer("SELECT seq FROM sqlite_sequence WHERE name = 'networks_config'");
    succeed(network_update(&tx, DEFAULT_PROJECT, "renamed", &network, &last_error));
    succeed(db_tx_flush(&tx, &last_error));
    assert_int_equal(integer("SELECT changes()"), 0);
    assert_int_equal(integer("SELECT seq FROM sqlite_sequence WHERE name = 'networks_config'"),
                     sequence);

    network.config = (struct string_map){0};
    succeed(network_update(&tx, DEFAULT_PROJECT, "renamed", &network, &last_error));
    assert_int_equal(integer("SELECT count(*) FROM networks_config"), 0);
}

static void an_update_leaves_other_rows_alone(void **state)
{
    struct network_list list;
    struct network network;

    (void)state;
    create_network("a", (struct opt_i64){0});
    create_network("b", (struct opt_i64){0});
    succeed(network_get_one(&tx, DEFAULT_PROJECT, "a", &arena, &network, &last_error));
    network.description = "changed";
    network.config = (struct string_map){0};
    succeed(network_update(&tx, DEFAULT_PROJECT, "a", &network, &last_error));
    succeed(network_get_many(&tx, NULL, 0, &arena, &list, &last_error));
    assert_int_equal(list.n_objects, 2);
    assert_string_equal(list.objects[0].description, "changed");
    assert_int_equal(list.objects[0].config.n_pairs, 0);
    assert_string_equal(list.objects[1].description, "");
    assert_int_equal(list.objects[1].config.n_pairs, 1);
}

static void a_rename_keeps_all_but_the_name(void **state)
{
    struct network network;
    int64_t id;

    (void)state;
    id = create_network("old", (struct opt_i64){0});
    succeed(network_rename(&tx, DEFAULT_PROJECT, "old", "new", &last_error));
    succeed(network_get_one(&tx, DEFAULT_PROJECT, "new", &arena, &network, &last_error));
    assert_int_equal(network.id, id);
    assert_string_equal(string_map_get(&network.config, "user.name"), "old");
}

static void deletes_take_one_or_many(void **state)
{
    uint64_t n_deleted = 0;
    int64_t network;
    int64_t other;

    (void)state;
    network = create_network("n", (struct opt_i64){0});
    other = create_network("m", (struct opt_i64){0});
    create_balancer(network, "a");
    create_balancer(network, "b");
    create_balancer(network, "c");
    create_balancer(other, "a");
    succeed(network_load_balancer_delete_by_network_id_and_listen_address(&tx, network, "b",
                                                                          &last_error));
    assert_int_equal(integer("SELECT count(*) FROM networks_load_balancers"), 3);
    succeed(network_load_balancer_delete_many_by_network_id(&tx, network, &n_deleted, &last_error));
    assert_int_equal(n_deleted, 2);
    assert_int_equal(integer("SELECT count(*) FROM networks_load_balancers"), 1);
    succeed(network_load_balancer_delete_many_by_network_id(&tx, network, &n_deleted, &last_error));
    assert_int_equal(n_deleted, 0);
    /* Without an output it is deferred, and done by the next query. */
    succeed(network_load_balancer_delete_many_by_network_id(&tx, other, NULL, &last_error));
    assert_int_equal(integer("SELECT count(*) FROM networks_load_balancers"), 0);
    succeed(network_delete_by_id(&tx, network, &last_error));
    assert_int_equal(integer("SELECT count(*) FROM networks_config"), 1);
}

/* Puts the row out of order by SQL, then reads it. */
static void assert_corrupt(const char *sql, const char *message)
{
    struct network_load_balancer_list list;

    run(sql);
    assert_fails(network_load_balancer_get_many(&tx, NULL, 0, &arena, &list, &last_error),
                 ERROR_CORRUPT, message);
    run("UPDATE networks_load_balancers SET description = '', backends = '[]', ports = '[]', "
        "revision = 0");
    succeed(network_load_balancer_get_many(&tx, NULL, 0, &arena, &list, &last_error));
}

static void rows_that_do_not_decode_are_corrupt(void **state)
{
    struct network_list networks;

    (void)state;
    run("INSERT INTO networks (id, project_id, name, description, state, type, revision) "
        "VALUES (50, 1, 'n', '', 1, 4, 0)");
    run("INSERT INTO networks_load_balancers (id, network_id, listen_address, description, "
        "backends, ports, revision) VALUES (60, 50, 'a', '', '[]', '[]', 0)");
    assert_corrupt("UPDATE networks_load_balancers SET description = x'00'",
                   "networks_load_balancers row 60: description: expected text, found a blob");
    assert_corrupt("UPDATE networks_load_balancers SET revision = 'x'",
                   "networks_load_balancers row 60: revision: expected an integer, found text");
    assert_corrupt("UPDATE networks_load_balancers SET backends = '[{\"name\":7}]'",
                   "networks_load_balancers row 60: backends[0].name: expected a string, found a "
                   "number");
    assert_corrupt("UPDATE networks_load_balancers SET backends = '[{\"nam\":\"\"}]'",
                   "networks_load_balancers row 60: backends[0].nam: unknown field");
    assert_corrupt("UPDATE networks_load_balancers SET ports = 'null'",
                   "networks_load_balancers row 60: ports: not JSON: an object or an array "
                   "was expected at column 1");
    assert_corrupt("UPDATE networks_load_balancers SET ports = '{}'",
                   "networks_load_balancers row 60: ports: expected an array, found an object");
    assert_corrupt("UPDATE networks_load_balancers SET ports = "
                   "'[{\"target_backend\":[\"a\",null]}]'",
                   "networks_load_balancers row 60: ports[0].target_backend[1]: expected a "
                   "string, found null");
    assert_corrupt("UPDATE networks_load_balancers SET ports = "
                   "'[{\"protocol\":\"\",\"protocol\":\"\"}]'",
                   "networks_load_balancers row 60: ports: not JSON: a member is there twice "
                   "at column 18");

    run("UPDATE networks SET type = 9");
    assert_fails(network_get_many(&tx, NULL, 0, &arena, &networks, &last_error), ERROR_CORRUPT,
                 "networks row 50: type: 9 is not a value of network_type");
    run("UPDATE networks SET type = 4");
    run("INSERT INTO networks_config (network_id, key, value) VALUES (50, 'k', x'ff')");
    assert_fails(network_get_many(&tx, NULL, 0, &arena, &networks, &last_error), ERROR_CORRUPT,
                 "networks_config: a row of parent 50 is not an id and two texts");
}

static void text_with_a_nul_is_corrupt(void **state)
{
    static const struct field field = {.name = "name", .kind = FIELD_TEXT};
    const struct db_value value = {.type = DB_TEXT, .bytes = {.data = "a\0b", .size = 3}};
    const char *text = "untouched";

    (void)state;
    assert_fails(row_decode_field(&field, &value, &arena, &text, &last_error), ERROR_CORRUPT,
                 "name: text holds the character U+0000");
    assert_string_equal(text, "untouched");
}

int main(void)
{
#define TEST(FUNCTION) cmocka_unit_test_setup_teardown(FUNCTION, begin, undo)
    const struct CMUnitTest tests[] = {
        TEST(all_rows_come_with_their_config_in_the_order_of_keys),
        TEST(one_selector_selects),
        TEST(selectors_are_united),
        TEST(many_selectors_are_united),
        TEST(a_selector_that_is_not_utf8_is_refused),
        TEST(all_needs_a_statement),
        TEST(what_is_not_there_is_not_found),
        TEST(what_is_there_already_conflicts),
        TEST(an_update_writes_what_differs),
        TEST(an_update_leaves_other_rows_alone),
        TEST(a_rename_keeps_all_but_the_name),
        TEST(deletes_take_one_or_many),
        TEST(rows_that_do_not_decode_are_corrupt),
        TEST(text_with_a_nul_is_corrupt),
    };

    return cmocka_run_group_tests(tests, start, stop);
}
