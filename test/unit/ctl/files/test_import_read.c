/* lbctl import: the files that it reads, and those that it refuses. */
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/unit/ctl/ctl_fixture.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void malformed_files_send_nothing(void **state)
{
    static const struct {
        const char *text;
        const char *message;
    } cases[] = {
        {"", " is empty"},
        {"[{\"name\":\"p\"}\n,\n {\"name\" \"q\"}]", ":3: "},
        {"[] x", ":1: "},
        {"{\"projects\":[],\"projects\":[]}", ":1: "},
        {"[\"\xff\"]", ":1: "},
        {"BEGIN TRANSACTION;", ":1: $: expected an object or an array. A dump of a database needs"},
        {"kind: project\nname: p\n", ":1: kind: a file with this field is for `lbctl apply`"},
        {"[1]", ":1: $[0]: expected an object"},
        {"[{\"name\":\"\"}]", ":1: a project must have a name"},
        {"[{\"name\":\"p\"},\n{\"type\":\"ovn\"}]", ":2: a network must have a name"},
        {"[{\"name\":\"n\",\"type\":\"ovn\",\"project\":1}]", ":1: project: expected the name of"},
        {"[{\"listen_address\":\"192.0.2.1\"}]", ": $[0]: load balancers and forwards must be in "
                                                 "an object with keys of the form PROJECT/NETWORK"},
        {"{\"p\":[]}",
         ":1: p: expected projects, networks, load_balancers, forwards, addresses, or a"},
        {"{\"/n\":[]}", ": $[\"/n\"]: expected a key of the form PROJECT/NETWORK"},
        {"{\"a/b/c\":[]}", ": $[\"a/b/c\"]: expected a key of the form PROJECT/NETWORK"},
        {"{\"p/n\":{}}", ": $[\"p/n\"]: expected an array"},
        {"{\"p/n\":[{}]}", ":1: a load-balancer must have a listen_address"},
        {"{\"p/n\":[{\"listen_address\":\"a\\u0000\"}]}", ":1: "},
        {"{\"p/n\":[{\"listen_address\":\"::1\",\n\"port\":[]}]}", ":2: port: "},
        {"{\"projects\":{}}", ": $.projects: expected an array"},
        {"{\"networks\":[{}]}", ":1: a network must have a name"},
        {"{\"forwards\":[]}", ": $.forwards: expected an object"},
        {"{\"forwards\":{\"p\":[]}}", ": $.forwards[\"p\"]: expected a key of the form "},
        {"{\"forwards\":{\"p/n\":1}}", ": $.forwards[\"p/n\"]: expected an array"},
        {"{\"forwards\":{\"p/n\":[{}]}}", ":1: a forward must have a listen_address"},
        {"{\"load_balancers\":[]}", ": $.load_balancers: expected an object"},
        {"{\"projects\":[{\"name\":\"p\"}],\n\"loadbalancers\":{}}",
         ":2: loadbalancers: unknown field; did you mean \"load_balancers\"?"},
        {"[{\"name\":\"default\",\"server\":{}}]", ":1: server: expected an object with a config"},
        {"[{\"name\":\"default\",\"server\":{\"config\":{},\"cluster_groups\":[1]}}]",
         ":1: server.cluster_groups[0]: expected an object"},
    };
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(lbctl_with(cases[i].text, fake_daemon_socket(incus.daemon), "import", "-"),
                         1);
        if (strstr(ctl_printed.err, cases[i].message) == NULL ||
            strncmp(ctl_printed.err, "Error: standard input", 21) != 0 ||
            strstr(ctl_printed.err, " Nothing was sent\n") == NULL) {
            fail_msg("%s: %s", cases[i].text, ctl_printed.err);
        }
    }
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "import", "/nonexistent"), 1);
    assert_string_equal(ctl_printed.err, "Error: /nonexistent: No such file or directory. Nothing "
                                         "was sent\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 0);
    stop(&incus);
}

static void write_file(char *path, const char *text)
{
    int fd = mkstemp(path);

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
}

/* The order of the files doesn't matter, and one bad file spoils all. */
static void several_files_are_one_import(void **state)
{
    char projects[] = "/tmp/lbstate-test-XXXXXX";
    char networks[] = "/tmp/lbstate-test-XXXXXX";
    char broken[] = "/tmp/lbstate-test-XXXXXX";
    struct fake_incus incus = {0};

    (void)state;
    write_file(projects, "[{\"name\":\"p\"}]");
    write_file(networks, "[{\"name\":\"n\",\"type\":\"ovn\",\"project\":\"p\"}]");
    write_file(broken, "[");
    fake_incus_start(&incus);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "import", projects, broken), 1);
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 0);
    assert_int_equal(lbctl_with("{\"p/n\":[{\"listen_address\":\"192.0.2.1\"}]}",
                                fake_daemon_socket(incus.daemon), "import", "-", networks,
                                projects),
                     0);
    assert_int_equal(fake_incus_n_records(&incus), 3);
    assert_non_null(strstr(fake_daemon_request(incus.daemon, 0), "\"kind\":\"project\""));
    stop(&incus);
    unlink(projects);
    unlink(networks);
    unlink(broken);
}

/* As editors and spreadsheets of other systems save it. */
static void marks_and_line_ends_of_other_systems_are_taken(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    assert_int_equal(lbctl_with("\xef\xbb\xbf{\r\n\"projects\":[\r\n{\"name\":\"p\"}\r\n]}\r\n",
                                fake_daemon_socket(incus.daemon), "import", "-"),
                     0);
    assert_string_equal(
        fake_daemon_request(incus.daemon, 1),
        "POST /2.0/transactions {\"operations\":[{\"op\":\"apply\",\"kind\":\"project\","
        "\"if_revision\":0,\"record\":{\"name\":\"p\"}}]}");
    stop(&incus);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_and_line_ends_of_other_systems_are_taken),
        cmocka_unit_test(malformed_files_send_nothing),
        cmocka_unit_test(several_files_are_one_import),
    };

    (void)setlocale(LC_CTYPE, "C.UTF-8");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
