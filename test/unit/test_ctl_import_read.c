/* lbctl import: the files that it reads, and those that it refuses. */
#include "ctl/files/import.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/unit/ctl_fixture.h"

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
        {"", "is malformed at line 1, column 0: '[' or '{' expected near end of file"},
        {"[{}\n,\n x]", "is malformed at line 3, column 2: invalid token near 'x'"},
        {"[] []", "is malformed at line 1, column 4: end of file expected near '['"},
        {"{\"a\":1,\"a\":2}", "is malformed at line 1, column 10: duplicate object key"},
        {"[\"\xff\"]", "is malformed at line 1, column 2: unable to decode byte 0xff"},
        {"[1]", ": $[0]: expected an object"},
        {"[{\"name\":\"\"}]", ": $[0]: a project must have a name"},
        {"[{\"name\":\"p\"},{\"type\":\"ovn\"}]", ": $[1]: a network must have a name"},
        {"[{\"listen_address\":\"192.0.2.1\"}]", ": $[0]: load balancers and forwards must be in "
                                                 "an object with keys of the form PROJECT/NETWORK"},
        {"{\"p\":[]}", ": $[\"p\"]: expected a key of the form PROJECT/NETWORK"},
        {"{\"/n\":[]}", ": $[\"/n\"]: expected a key of the form PROJECT/NETWORK"},
        {"{\"a/b/c\":[]}", ": $[\"a/b/c\"]: expected a key of the form PROJECT/NETWORK"},
        {"{\"p/n\":{}}", ": $[\"p/n\"]: expected an array of load balancers"},
        {"{\"p/n\":[{}]}", ": $[\"p/n\"][0]: a load balancer must have a listen_address"},
        {"{\"p/n\":[{\"listen_address\":\"a\\u0000\"}]}",
         ": $[\"p/n\"][0]: a load balancer must have a listen_address"},
        {"{\"projects\":{}}", ": $.projects: expected an array"},
        {"{\"networks\":[{}]}", ": $.networks[0]: a network must have a name"},
        {"{\"forwards\":[]}", ": $.forwards: expected an object"},
        {"{\"forwards\":{\"p\":[]}}", ": $.forwards[\"p\"]: expected a key of the form "},
        {"{\"forwards\":{\"p/n\":1}}", ": $.forwards[\"p/n\"]: expected an array of forwards"},
        {"{\"forwards\":{\"p/n\":[{}]}}",
         ": $.forwards[\"p/n\"][0]: a forward must have a listen_address"},
        {"{\"load_balancers\":[]}", ": $.load_balancers: expected an object"},
        {"{\"projects\":[{\"name\":\"p\"}],\"other\":1}",
         ": $: an object with projects, networks, load_balancers or forwards can't have other "
         "keys"},
    };
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(lbctl_with(cases[i].text, fake_daemon_socket(incus.daemon), "import", "-"),
                         1);
        if (strstr(ctl_printed.err, cases[i].message) == NULL ||
            strncmp(ctl_printed.err, "Error: standard input", 21) != 0 ||
            strstr(ctl_printed.err, ". Nothing was sent\n") == NULL) {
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
    assert_int_equal(strncmp(fake_daemon_request(incus.daemon, 0), "POST /1.0/projects ", 19), 0);
    stop(&incus);
    unlink(projects);
    unlink(networks);
    unlink(broken);
}

static int read_text(struct import_data *data, const char *text, struct lbstate_error *error)
{
    FILE *in = fmemopen((void *)(size_t)text, strlen(text), "r");
    int rv;

    assert_non_null(in);
    rv = import_read(data, "-", in, error);
    fclose(in);
    return rv;
}

static void files_and_records_have_limits(void **state)
{
    static const char text[] = "[{\"name\":\"a\"},{\"name\":\"b\"}]";
    struct import_data data = {.file_size_max = sizeof text - 1, .records_max = 4};
    struct lbstate_error error;

    (void)state;
    assert_int_equal(read_text(&data, text, &error), LBSTATE_OK);
    assert_int_equal(read_text(&data, text, &error), LBSTATE_OK);
    assert_int_equal(data.n_records, 4);
    assert_int_equal(read_text(&data, text, &error), LBSTATE_TOO_LARGE);
    assert_string_equal(error.message,
                        "More than 4 records. Nothing was sent; import them in parts");
    import_data_close(&data);
    data.file_size_max = sizeof text - 2;
    assert_int_equal(read_text(&data, text, &error), LBSTATE_TOO_LARGE);
    assert_string_equal(error.message, "standard input is larger than 26 bytes. Nothing was sent; "
                                       "import it in parts");
    import_data_close(&data);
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
    assert_string_equal(fake_daemon_request(incus.daemon, 0),
                        "POST /1.0/projects {\"name\":\"p\"}");
    stop(&incus);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_and_line_ends_of_other_systems_are_taken),
        cmocka_unit_test(malformed_files_send_nothing),
        cmocka_unit_test(several_files_are_one_import),
        cmocka_unit_test(files_and_records_have_limits),
    };

    (void)setlocale(LC_CTYPE, "C.UTF-8");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
