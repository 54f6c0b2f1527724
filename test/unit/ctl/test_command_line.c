/* lbctl's command line: usage, help, exit codes, and what all verbs share. */
#include "config.h"
#include "ctl/ctl.h"
#include "lbstate/lbstate.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/unit/ctl/ctl_fixture.h"

#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void wrong_usage_sends_nothing(void **state)
{
    static const struct {
        const char *const argv[10];
        const char *message;
    } cases[] = {
        {{"lbctl"}, "A command is missing"},
        {{"lbctl", "nope"}, "Unknown command: nope. See `lbctl --help`"},
        {{"lbctl", "lb", "nope"}, "Unknown command: nope. See `lbctl load-balancer --help`"},
        {{"lbctl", "--nope"}, "Unknown option: --nope. See `lbctl --help`"},
        {{"lbctl", "-x"}, "Unknown option: -x. See `lbctl --help`"},
        {{"lbctl", "network", "list", "--force"},
         "Unknown option: --force. See `lbctl network list --help`"},
        {{"lbctl", "network", "list", "--socket"},
         "This option needs a value: --socket. See `lbctl network list --help`"},
        {{"lbctl", "network", "show", "x", "y"},
         "Too many arguments. The first unexpected one is y. See `lbctl network show --help`"},
        {{"lbctl", "network", "list", "=x"}, "\"=x\" isn't a filter. Use NAME or key=value"},
        {{"lbctl", "network", "list", "a b=x"}, "\"a b=x\" isn't a filter. Use NAME or key=value"},
        {{"lbctl", "project", "list", "name=\""},
         "\"name=\"\" isn't a filter. Use NAME or key=value"},
        {{"lbctl", "lb", "show", "ovn0"},
         "Arguments are missing. Expected: NETWORK LISTEN_ADDRESS. See `lbctl load-balancer show "
         "--help`"},
        {{"lbctl", "lb", "show", "", "192.0.2.1"}, "A name is empty"},
        {{"lbctl", "lb", "show", "ovn0", "x", "-f", "table"},
         "--format must be yaml or json for a single record"},
        {{"lbctl", "network", "list", "--format", "xml"},
         "--format must be table, compact, csv, markdown, json or yaml, optionally followed by "
         "\",header\" or \",noheader\" (csv also by \",raw\"), not \"xml\""},
        {{"lbctl", "network", "list", "--format", "csv,headers"},
         "--format must be table, compact, csv, markdown, json or yaml, optionally followed by "
         "\",header\" or \",noheader\" (csv also by \",raw\"), not \"csv,headers\""},
        {{"lbctl", "apply", "-f", "web.yaml"},
         "-f is --format, and \"web.yaml\" isn't a format. A file needs no option: `lbctl apply "
         "web.yaml`"},
        {{"lbctl", "diff", "-f", "-"},
         "-f is --format, and \"-\" isn't a format. A file needs no option: `lbctl diff -`"},
        {{"lbctl", "export", "-f", "a.json"},
         "-f is --format, and \"a.json\" isn't a format. A file needs no option: `lbctl export "
         "a.json`"},
        {{"lbctl", "import", "--file", "a.json"},
         "A file needs no option. Unknown option: --file. See `lbctl import --help`"},
        {{"lbctl", "network", "edit", "n", "-f", "n.yaml"},
         "-f is --format, and \"n.yaml\" isn't a format. The command reads a record from standard "
         "input: `lbctl network edit ... <n.yaml`"},
        {{"lbctl", "network", "list", "-c", "nx"},
         "--columns must be 1 to 64 of the letters entm46dus, not \"nx\""},
        {{"lbctl", "network", "list", "-c", ""},
         "--columns must be 1 to 64 of the letters entm46dus, not \"\""},
        {{"lbctl", "network", "list", "-c", "n,,t"},
         "--columns must be 1 to 64 of the letters entm46dus, not \"n,,t\""},
        {{"lbctl", "network", "list", "-c", "n,"},
         "--columns must be 1 to 64 of the letters entm46dus, not \"n,\""},
        {{"lbctl", "project", "create", "p", "-c", "x"}, "\"x\" isn't of the form key=value"},
        {{"lbctl", "network", "create", "n", "a", "b"}, "\"a\" isn't of the form key=value"},
        {{"lbctl", "query", "x"}, "The path must start with /"},
        {{"lbctl", "query", "/1.0", "-X", "get"},
         "--request must be GET, POST, PUT, PATCH or DELETE, not \"get\""},
        {{"lbctl", "query", "/1.0", "-X", "PUT", "-d", "{"},
         "The data isn't JSON: line 1: string or '}' expected near end of file"},
        {{"lbctl", "query", "/1.0", "-d", "{}", "--data-file", "-"},
         "Give either --data or --data-file"},
        {{"lbctl", "query", "/1.0", "--project", "p"},
         "Add ?project=NAME to the path instead of --project"},
        {{"lbctl", "--timeout", "0", "network", "list"},
         "--timeout must be a whole number from 1 to 86400, not \"0\""},
        {{"lbctl", "--timeout", "86401", "network", "list"},
         "--timeout must be a whole number from 1 to 86400, not \"86401\""},
        {{"lbctl", "--timeout", "1s", "network", "list"},
         "--timeout must be a whole number from 1 to 86400, not \"1s\""},
        {{"lbctl", "import", "x", "--connections", "257"},
         "--connections must be a whole number from 1 to 256, not \"257\""},
        {{"lbctl", "import", "x", "--connections", "18446744073709551617"},
         "--connections must be a whole number from 1 to 256, not \"18446744073709551617\""},
        {{"lbctl", "network", "create", "n", "key"}, "\"key\" isn't of the form key=value"},
        {{"lbctl", "network", "create", "n", "=v"}, "\"=v\" isn't of the form key=value"},
        {{"lbctl", "network", "create", "\xff"}, "Argument 3 isn't valid UTF-8"},
        {{"lbctl", "network", "list", "--project", ""}, "The name of the project is empty"},
        {{"lbctl", "network", "list", "--project", "p", "--all-projects"},
         "Give either --project or --all-projects"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char expected[400];
        char *line;

        assert_int_equal(setenv("LBSTATE_SOCKET", NOWHERE, 1), 0);
        assert_int_equal(ctl_run(NULL, cases[i].argv), 2);
        snprintf(expected, sizeof expected, "Error: %s\n", cases[i].message);
        line = strstr(ctl_printed.err, "Error: ");
        assert_non_null(line);
        assert_string_equal(line, expected);
        assert_string_equal(ctl_printed.out, "");
    }
    ctl_run_end();
}

static void the_largest_numbers_are_taken(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    start(&incus);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "version", "--timeout", "86400"), 0);
    assert_int_equal(
        lbctl_with("[]", fake_daemon_socket(incus.daemon), "import", "-", "--connections", "256"),
        0);
    stop(&incus);
}

static void help_goes_to_standard_output(void **state)
{
    (void)state;
    assert_int_equal(lbctl(NOWHERE, "--help"), 0);
    assert_non_null(strstr(ctl_printed.out, "Exit codes:\n  0  success\n"));
    assert_int_equal(lbctl(NOWHERE, "lb", "port", "remove", "-h"), 0);
    assert_non_null(strstr(ctl_printed.out, "Usage: lbctl load-balancer port remove NETWORK "
                                            "LISTEN_ADDRESS [PORT] [OPTIONS]\n"));
    assert_non_null(strstr(ctl_printed.out, "  -f, --force "));
    assert_non_null(strstr(ctl_printed.out, "      --format FORMAT"));
    assert_string_equal(ctl_printed.err, "");
    ctl_run_end();
}

static void exit_codes_tell_what_happened(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    assert_int_equal(lbctl(NOWHERE, "network", "list"), 3);
    assert_string_equal(ctl_printed.err,
                        "Error: Can't reach lbstated on " NOWHERE
                        ": No such file or directory. Is the daemon running? Start it with "
                        "`systemctl start lbstated`, or name its socket with --socket\n");
    start(&incus);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "lb", "show", "ovn0", "x"), 1);
    assert_string_equal(ctl_printed.err, "Error: Network load balancer not found. To list the load "
                                         "balancers, run `lbctl load-balancer list ovn0`\n");
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "lb", "move", "ovn0", "192.0.2.9"), 1);
    assert_non_null(strstr(ctl_printed.err, "For a floating address, run `lbctl address move`"));
    stop(&incus);

    incus = (struct fake_incus){.hold = 2};
    start(&incus);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "lb", "create", "ovn0", "192.0.2.9",
                           "--timeout", "1"),
                     4);
    assert_string_equal(ctl_printed.err,
                        "Error: Whether the change was made is unknown: no answer in time. Check "
                        "the record before you repeat the command\n");
    stop(&incus);
}

static void output_that_is_lost_is_an_error(void **state)
{
    struct fake_incus incus = {0};
    FILE *full = fopen("/dev/full", "w");
    char *argv[5] = {"lbctl", "--socket", NULL, "version", NULL};
    char *text = NULL;
    size_t size;
    FILE *err = open_memstream(&text, &size);

    (void)state;
    assert_non_null(full);
    assert_non_null(err);
    start(&incus);
    argv[2] = (char *)(size_t)fake_daemon_socket(incus.daemon);
    assert_int_equal(ctl_main(4, argv, stdin, full, err), CTL_EXIT_REFUSED);
    fclose(full);
    fclose(err);
    assert_string_equal(text, "Error: Can't write the output: No space left on device\n");
    free(text);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "version"), 0);
    assert_string_equal(ctl_printed.out,
                        "Client version: " PACKAGE_VERSION "\nServer version: \"9.9\"\n");
    stop(&incus);
}

static void json_does_not_act_on_a_terminal(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    start(&incus);
    fake_incus_add(
        &incus, "-", "/1.0/projects/p",
        "{\"name\":\"p\",\"description\":\"\xc2\x9b\xe2\x80\xae\\u001b\xf3\xbf\xbf\xbe\"}");
    assert_int_equal(
        lbctl(fake_daemon_socket(incus.daemon), "project", "show", "p", "--format", "json"), 0);
    assert_string_equal(ctl_printed.out, "{\"name\":\"p\",\"description\":\"\\u009B\\u202E\\u001B"
                                         "\\uDBBF\\uDFFE\"}\n");
    stop(&incus);
}

static void one_that_fails_does_not_keep_the_others(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    fake_incus_add(&incus, "default", "/1.0/networks/ovn1", "{}");
    fake_incus_add(&incus, "default", "/1.0/networks/ovn2", "{}");
    assert_int_equal(lbctl(socket, "network", "delete", "ovn1", ""), 2);
    assert_string_equal(ctl_printed.err, "Error: A name is empty\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 0);
    assert_int_equal(lbctl(socket, "network", "delete", "gone", "ovn1", "away", "ovn2"), 1);
    assert_string_equal(ctl_printed.out, "Network ovn1 deleted\nNetwork ovn2 deleted\n");
    assert_non_null(strstr(ctl_printed.err, "Error: gone: Network load balancer not found"));
    assert_non_null(strstr(ctl_printed.err, "\nError: away: Network load balancer not found"));
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 4);
    assert_int_equal(fake_incus_n_records(&incus), 2);
    stop(&incus);
}

/* The exit code is the highest; what a daemon that is gone makes hopeless isn't
 * tried. */
static void the_worst_of_several_is_told(void **state)
{
    struct fake_incus incus = {.vanish_after = 5}; /* Three reads come first. */
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(
        lbctl(socket, "lb", "delete", "ovn0", "192.0.2.9", "192.0.2.1", "192.0.2.2", "192.0.2.3"),
        4);
    assert_non_null(strstr(ctl_printed.err, "Error: 192.0.2.9: Network load balancer not found."));
    assert_non_null(strstr(ctl_printed.err, "Error: 192.0.2.1: Whether the change was made is "));
    assert_non_null(strstr(ctl_printed.err, "Error: 192.0.2.2: Can't reach lbstated on "));
    assert_non_null(strstr(ctl_printed.err, "Error: 192.0.2.3: Not attempted"));
    assert_string_equal(ctl_printed.out, "");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 5);
    stop(&incus);
}

static void a_target_goes_with_every_request_of_api_1(void **state)
{
    static const char *const verbs[][10] = {
        {"network", "create", "n1"},
        {"network", "get", "ovn0", "a"},
        {"network", "info", "ovn0"},
        {"network", "set", "ovn0", "a=b"},
        {"network", "show", "ovn0"},
        {"network", "unset", "ovn0", "a"},
        {"lb", "create", "ovn0", "192.0.2.2"},
        {"lb", "edit", "ovn0", "192.0.2.1"},
        {"lb", "get", "ovn0", "192.0.2.1", "a"},
        {"lb", "set", "ovn0", "192.0.2.1", "a=b"},
        {"lb", "show", "ovn0", "192.0.2.1"},
        {"lb", "unset", "ovn0", "192.0.2.1", "a"},
        {"lb", "backend", "add", "ovn0", "192.0.2.1", "b9", "10.0.0.1"},
        {"lb", "backend", "remove", "ovn0", "192.0.2.1", "b9"},
        {"lb", "port", "add", "ovn0", "192.0.2.1", "tcp", "80", "b"},
        {"lb", "port", "remove", "ovn0", "192.0.2.1", "tcp"},
        {"lb", "delete", "ovn0", "192.0.2.1"},
        {"network", "forward", "create", "ovn0", "192.0.2.2"},
        {"network", "forward", "edit", "ovn0", "192.0.2.1"},
        {"network", "forward", "get", "ovn0", "192.0.2.1", "a"},
        {"network", "forward", "set", "ovn0", "192.0.2.1", "a=b"},
        {"network", "forward", "show", "ovn0", "192.0.2.1"},
        {"network", "forward", "unset", "ovn0", "192.0.2.1", "a"},
        {"network", "forward", "port", "add", "ovn0", "192.0.2.1", "tcp", "80", "10.0.0.1"},
        {"network", "forward", "port", "remove", "ovn0", "192.0.2.1", "tcp"},
        {"network", "forward", "delete", "ovn0", "192.0.2.1"},
    };
    struct fake_incus incus = {0};

    (void)state;
    start(&incus);
    fake_incus_add(&incus, "default", "/1.0/networks/ovn0/state", "{}");
    fake_incus_add(&incus, "default", "/1.0/networks/ovn0/forwards/192.0.2.1", "{}");
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        const char *argv[16] = {"lbctl", "--socket", fake_daemon_socket(incus.daemon)};
        size_t n_before = fake_daemon_n_requests(incus.daemon);
        size_t n = 3;

        for (const char *const *word = verbs[i]; *word != NULL; word++) {
            argv[n++] = *word;
        }
        argv[n] = "--target=n 2";
        /* What edit and create read. */
        if (ctl_run("{}", argv) != 0) {
            fail_msg("%s %s %s: %s", argv[3], argv[4], argv[5], ctl_printed.err);
        }
        assert_true(fake_daemon_n_requests(incus.daemon) > n_before);
        for (size_t j = n_before; j < fake_daemon_n_requests(incus.daemon); j++) {
            const char *request = fake_daemon_request(incus.daemon, j);

            assert_int_equal(strstr(request, "?target=n%202 ") != NULL,
                             strstr(request, " /1.0/") != NULL);
        }
    }
    assert_int_equal(
        lbctl(fake_daemon_socket(incus.daemon), "lb", "show", "ovn0", "192.0.2.1", "--target="), 2);
    assert_string_equal(ctl_printed.err,
                        "Error: The name of the member must have 1 to 1024 bytes\n");
    stop(&incus);
}

static void words_of_incus_are_understood(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl(socket, "--version"), 0);
    assert_non_null(strstr(ctl_printed.out, lbstate_version()));
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 0);
    assert_int_equal(lbctl(socket, "network", "load-balancer", "list", "ovn0", "-f", "csv"), 0);
    assert_string_equal(ctl_printed.out, "192.0.2.1,d,2\n");
    assert_int_equal(lbctl(socket, "network", "lb", "backend", "remove", "ovn0", "192.0.2.1", "b1"),
                     0);
    assert_int_equal(lbctl(socket, "network", "forward", "list", "ovn0", "-c", "ldDpL"), 0);
    assert_int_equal(
        lbctl(socket, "lb", "set", "ovn0", "192.0.2.1", "-p", "description", "two words"), 0);
    assert_int_equal(lbctl(socket, "lb", "get", "ovn0", "192.0.2.1", "-p", "description"), 0);
    assert_string_equal(ctl_printed.out, "two words\n");
    stop(&incus);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wrong_usage_sends_nothing),
        cmocka_unit_test(the_largest_numbers_are_taken),
        cmocka_unit_test(help_goes_to_standard_output),
        cmocka_unit_test(exit_codes_tell_what_happened),
        cmocka_unit_test(output_that_is_lost_is_an_error),
        cmocka_unit_test(json_does_not_act_on_a_terminal),
        cmocka_unit_test(one_that_fails_does_not_keep_the_others),
        cmocka_unit_test(the_worst_of_several_is_told),
        cmocka_unit_test(a_target_goes_with_every_request_of_api_1),
        cmocka_unit_test(words_of_incus_are_understood),
    };

    (void)setlocale(LC_CTYPE, "C.UTF-8");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
