/* Records as YAML: what lbctl takes, from standard input and from an editor. */
#include "ctl/ctl.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/lib/fake_incus.h"

#include <fcntl.h>
#include <glob.h>
#include <locale.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NETWORK "/1.0/networks/ovn0"
#define LB      NETWORK "/load-balancers/192.0.2.1"

static const char lb_text[] =
    "{\"description\":\"old\",\"config\":{\"user.foo\":\"bar\"},\"backends\":[],\"ports\":[],"
    "\"listen_address\":\"192.0.2.1\",\"location\":\"\"}";

static void start(struct fake_incus *incus)
{
    fake_incus_start(incus);
    fake_incus_add(incus, "default", NETWORK, "{\"description\":\"\",\"managed\":true}");
    fake_incus_add(incus, "default", LB, lb_text);
}

static void stop(struct fake_incus *incus)
{
    ctl_run_end();
    fake_incus_stop(incus);
}

/* A body has all fields that /1.0 can change. A flag that isn't there is left to the daemon. */
static void missing_fields_become_empty(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl_with("{ports: [{target_backend: [a, 2]}], config: {a: 1, b: ~}}", socket,
                                "lb", "edit", "ovn0", "192.0.2.1"),
                     0);
    assert_string_equal(fake_daemon_request(incus.daemon, 2),
                        "PUT " LB " {\"description\":\"\",\"config\":{\"a\":\"1\",\"b\":\"\"},"
                        "\"backends\":[],\"ports\":[{\"description\":\"\",\"protocol\":\"\","
                        "\"listen_port\":\"\",\"target_backend\":[\"a\",\"2\"]}]}");
    lbctl_with("ports: [{snat: true}, {}]", socket, "forward", "edit", "ovn0", "192.0.2.1");
    assert_non_null(strstr(fake_daemon_request(incus.daemon, 4), "\"\",\"snat\":true},{"));
    assert_non_null(strstr(fake_daemon_request(incus.daemon, 4), "\"target_address\":\"\"}]}"));

    assert_int_equal(lbctl_with("{}\n---\n{}\n", socket, "network", "edit", "ovn0"), 2);
    assert_string_equal(ctl_printed.err, "Error: standard input:3: This command takes one "
                                         "document. For several, use `lbctl apply`\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 5);
    stop(&incus);
}

static void input_for_another_record_gets_a_warning(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    fake_incus_add(&incus, "default", NETWORK "/load-balancers/2001:db8::1", "{}");
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(
        lbctl_with("\nlisten_address: 192.0.2.9\n", socket, "lb", "edit", "ovn0", "192.0.2.1"), 0);
    assert_string_equal(
        ctl_printed.err,
        "Warning: standard input:2: listen_address: The input is for \"192.0.2.9\", "
        "but the command changes \"192.0.2.1\"\n");
    assert_int_equal(lbctl_with("name: ovn1\n", socket, "network", "edit", "ovn0"), 0);
    assert_string_equal(ctl_printed.err,
                        "Warning: standard input:1: name: The input is for \"ovn1\", "
                        "but the command changes \"ovn0\"\n");
    assert_int_equal(
        lbctl_with("listen_address: 2001:DB8:0::1\n", socket, "lb", "edit", "ovn0", "2001:db8::1"),
        0);
    assert_string_equal(ctl_printed.err, "");
    stop(&incus);
}

/* As YAML the input is valid, and has the quotes in the description. */
static void json_with_typographic_quotes_gets_a_warning(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    start(&incus);
    assert_int_equal(lbctl_with("{\n\"description\": \xe2\x80\x9cx\xe2\x80\x9d}",
                                fake_daemon_socket(incus.daemon), "network", "edit", "ovn0"),
                     0);
    assert_string_equal(
        ctl_printed.err,
        "Warning: standard input:2: The line has typographic quotes. Replace them with \" or '\n");
    stop(&incus);
}

/* What `show` prints can be given back to `edit` and `create`. */
static void standard_input_replaces_and_creates(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;
    char *shown;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl(socket, "lb", "show", "ovn0", "192.0.2.1"), 0);
    shown = strdup(ctl_printed.out);
    assert_non_null(shown);
    assert_int_equal(lbctl_with(shown, socket, "lb", "edit", "ovn0", "192.0.2.1"), 0);
    assert_string_equal(fake_daemon_request(incus.daemon, 4),
                        "PUT " LB " {\"description\":\"old\",\"config\":{\"user.foo\":\"bar\"},"
                        "\"backends\":[],\"ports\":[]}");
    assert_int_equal(lbctl_with(shown, socket, "lb", "create", "ovn0", "192.0.2.2", "user.x=y",
                                "user.foo=", "--description", "new"),
                     0);
    assert_string_equal(fake_daemon_request(incus.daemon, 5),
                        "POST /1.0/networks/ovn0/load-balancers {\"description\":\"new\","
                        "\"config\":{\"user.x\":\"y\"},\"backends\":[],\"ports\":[],"
                        "\"listen_address\":\"192.0.2.2\"}");
    free(shown);
    assert_int_equal(lbctl_with("config: {a: 1}\n", socket, "network", "edit", "ovn0"), 0);
    assert_string_equal(fake_daemon_request(incus.daemon, 6),
                        "PUT " NETWORK " {\"description\":\"\",\"config\":{\"a\":\"1\"}}");
    assert_int_equal(lbctl_with("backends: []\n", socket, "network", "edit", "ovn0"), 2);
    assert_string_equal(ctl_printed.err,
                        "Error: standard input:1: backends: Unknown field. The fields here are: "
                        "name, type, description, config, owner\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 7);
    stop(&incus);
}

/* Standard input that was forgotten doesn't empty a record. */
static void nothing_is_no_record(void **state)
{
    static const char *const nothing[] = {"",      "\n",           "# A comment.\n\n  # {}\n",
                                          "null",  "null\n",       "~\n",
                                          "---\n", "\xef\xbb\xbf", "# yq\n--- null\n"};
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    for (size_t i = 0; i < sizeof nothing / sizeof nothing[0]; i++) {
        assert_int_equal(lbctl_with(nothing[i], socket, "network", "edit", "ovn0"), 2);
        assert_string_equal(
            ctl_printed.err,
            "Error: The input is empty, and nothing was changed. To empty the record, write {}\n");
    }
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 0);
    assert_int_equal(lbctl_with("# All of it.\n{}\n", socket, "network", "edit", "ovn0"), 0);
    assert_string_equal(fake_daemon_request(incus.daemon, 0),
                        "PUT " NETWORK " {\"description\":\"\",\"config\":{}}");
    /* A record may be made of nothing, but not of a null. */
    assert_int_equal(lbctl_with("# Nothing.\n", socket, "network", "create", "n1"), 0);
    assert_int_equal(lbctl_with("null\n", socket, "network", "create", "n2"), 2);
    assert_non_null(strstr(ctl_printed.err, "Error: The input is empty"));
    assert_int_equal(lbctl_with("a\nb\n", socket, "network", "create", "n2"), 2);
    assert_string_equal(ctl_printed.err,
                        "Error: standard input:1: Expected a mapping, found \"a b\". If "
                        "this command needs no input, run it with </dev/null\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 2);
    stop(&incus);
}

/* Some editors put one before a text. */
static void a_byte_order_mark_is_skipped(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl_with("\xef\xbb\xbf"
                                "description: x\n",
                                socket, "network", "edit", "ovn0"),
                     0);
    assert_string_equal(fake_daemon_request(incus.daemon, 0),
                        "PUT " NETWORK " {\"description\":\"x\",\"config\":{}}");
    assert_int_equal(lbctl_with("\xef\xbb\xbf"
                                "{\"description\":\"y\"}",
                                socket, "query", NETWORK, "-X", "PUT", "--data-file", "-"),
                     0);
    assert_string_equal(fake_daemon_request(incus.daemon, 1),
                        "PUT " NETWORK " {\"description\":\"y\"}");
    stop(&incus);
}

/* lbctl on a terminal, on which KEYS are typed. */
static int run_on_terminal(const char *socket, const char *keys, char **ret_err)
{
    char *argv[] = {"lbctl",     "--socket", (char *)(size_t)socket, "lb", "edit", "ovn0",
                    "192.0.2.1", NULL};
    int terminal = posix_openpt(O_RDWR | O_NOCTTY);
    size_t size;
    FILE *err = open_memstream(ret_err, &size);
    FILE *in;
    int rv;

    assert_true(terminal >= 0);
    assert_int_equal(grantpt(terminal), 0);
    assert_int_equal(unlockpt(terminal), 0);
    in = fopen(ptsname(terminal), "r+");
    assert_non_null(in);
    assert_int_equal(write(terminal, keys, strlen(keys)), (ssize_t)strlen(keys));
    rv = ctl_main(7, argv, in, stdout, err);
    fclose(in);
    fclose(err);
    close(terminal);
    return rv;
}

/* A folder for the editor's files, which must be empty in the end. */
static char folder[] = "/tmp/lbctl-edit-XXXXXX";

static size_t n_files(void)
{
    char pattern[64];
    glob_t found;
    size_t n;

    snprintf(pattern, sizeof pattern, "%s/*.yaml", folder);
    n = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    if (n > 0) {
        struct stat status;

        assert_int_equal(stat(found.gl_pathv[0], &status), 0);
        assert_int_equal(status.st_mode & 0777, 0600);
        assert_int_equal(unlink(found.gl_pathv[0]), 0);
        globfree(&found);
    }
    return n;
}

static void an_editor_changes_a_record(void **state)
{
    struct fake_incus incus = {0};
    struct sigaction interrupt;
    char *err;
    char *record;

    (void)state;
    start(&incus);
    setenv("EDITOR", "sed -i -e 's/^description: old/description: \"new one\"/'", 1);
    assert_int_equal(run_on_terminal(fake_daemon_socket(incus.daemon), "", &err), 0);
    assert_string_equal(err, "");
    free(err);
    record = fake_incus_record(&incus, "default", LB);
    assert_non_null(strstr(record, "\"description\":\"new one\""));
    assert_non_null(strstr(record, "\"user.foo\":\"bar\""));
    free(record);
    assert_int_equal(n_files(), 0);

    setenv("EDITOR", "false", 1);
    setenv("VISUAL", "true", 1);
    assert_int_equal(run_on_terminal(fake_daemon_socket(incus.daemon), "", &err), 0);
    assert_string_equal(err, "Nothing was changed\n");
    free(err);
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 5);
    assert_int_equal(n_files(), 0);
    unsetenv("VISUAL");
    /* Ctrl+C, which was for the editor, ends lbctl again. */
    assert_int_equal(sigaction(SIGINT, NULL, &interrupt), 0);
    assert_ptr_equal(interrupt.sa_handler, SIG_DFL);
    stop(&incus);
}

static void a_system_without_editor_uses_vi(void **state)
{
    struct fake_incus incus = {0};
    const char *path = getenv("PATH");
    char saved_path[8192];
    char vi[sizeof folder + sizeof "/vi"];
    char *err;

    (void)state;
    start(&incus);
    snprintf(saved_path, sizeof saved_path, "%s", path != NULL ? path : "");
    snprintf(vi, sizeof vi, "%s/vi", folder);
    assert_int_equal(symlink("/bin/true", vi), 0);
    unsetenv("EDITOR");
    setenv("PATH", folder, 1);
    assert_int_equal(run_on_terminal(fake_daemon_socket(incus.daemon), "", &err), 0);
    setenv("PATH", saved_path, 1);
    assert_int_equal(unlink(vi), 0);
    assert_string_equal(err, "Nothing was changed\n");
    free(err);
    stop(&incus);
}

/* The first round makes a mistake, the second one cures it. */
static void a_mistake_goes_back_to_the_editor(void **state)
{
    struct fake_incus incus = {0};
    char *err;
    char *record;

    (void)state;
    start(&incus);
    setenv(
        "EDITOR",
        "sed -i -e 's/^descripton: old/description: cured/' -e t -e 's/^description/descripton/'",
        1);
    assert_int_equal(run_on_terminal(fake_daemon_socket(incus.daemon), "\n", &err), 0);
    assert_ptr_equal(strstr(err, "Config parsing error: /tmp/lbctl-edit-"), err);
    assert_non_null(strstr(err,
                           ": descripton: Unknown field. Did you mean \"description\"?\n"
                           "Press enter to open the editor again or ctrl+c to abort change\n"));
    free(err);
    record = fake_incus_record(&incus, "default", LB);
    assert_non_null(strstr(record, "\"description\":\"cured\""));
    free(record);
    assert_int_equal(n_files(), 0);
    stop(&incus);
}

static void what_was_written_is_kept_if_it_fails(void **state)
{
    struct fake_incus incus = {.n_interferences = 1};
    char *err;

    (void)state;
    start(&incus);
    setenv("EDITOR", "sed -i -e 's/old/new/'", 1);
    assert_int_equal(run_on_terminal(fake_daemon_socket(incus.daemon), "", &err), 1);
    assert_non_null(strstr(err, "Error: Another client changed the record in the meantime. Edit it "
                                "again. Your text is in /tmp/lbctl-edit-"));
    assert_null(strstr(err, "repeat the change")); /* The hint of other commands. */
    free(err);
    assert_int_equal(n_files(), 1);

    /* End of file instead of the enter key: the user gives up. */
    setenv("EDITOR", "sed -i -e 's/^description/descripton/'", 1);
    assert_int_equal(run_on_terminal(fake_daemon_socket(incus.daemon), "\x04", &err), 2);
    assert_non_null(strstr(err, ": descripton: Unknown field. Did you mean \"description\"? Your "
                                "text is in /tmp/lbctl-edit-"));
    free(err);
    assert_int_equal(n_files(), 1);

    setenv("EDITOR", "false", 1);
    assert_int_equal(run_on_terminal(fake_daemon_socket(incus.daemon), "", &err), 2);
    assert_non_null(strstr(err, "Error: The editor (false) failed, and nothing was changed. "));
    free(err);
    assert_int_equal(n_files(), 1);
    stop(&incus);
}

/* A daemon whose first PUT is refused with STATUS. */
struct refusing {
    int status;
    unsigned n_puts;
};

static void refuse_once(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    struct refusing *refusing = data;

    if (strcmp(request->method, "GET") == 0) {
        answer->body = strdup(lb_text); /* /2.0 has no envelope. */
        snprintf(answer->etag, sizeof answer->etag, "\"e1\"");
    } else if (refusing->n_puts++ == 0) {
        fake_error(answer, refusing->status, "It doesn't fit");
    } else {
        answer->body = fake_sync("{}");
    }
}

/* The user goes on with what was written. Other refusals would come again. */
static void a_refusal_that_can_be_cured_goes_back_to_the_editor(void **state)
{
    static const struct {
        int status;
        int exit;
    } cases[] = {{400, 0}, {409, 0}, {403, 1}, {404, 1}, {412, 1}, {500, 1}, {503, 1}};

    (void)state;
    setenv("EDITOR", "sed -i -e 's/^description: .*/&+/'", 1);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct refusing refusing = {.status = cases[i].status};
        struct fake_daemon *daemon = fake_daemon_start(refuse_once, &refusing);
        bool cured = cases[i].exit == 0;
        size_t n_dry_runs = cases[i].status == 400; /* It asks for the field. */
        char *err;

        assert_int_equal(run_on_terminal(fake_daemon_socket(daemon), "\n", &err), cases[i].exit);
        assert_non_null(strstr(fake_daemon_request(daemon, 1), "\"description\":\"old+\""));
        assert_int_equal(fake_daemon_n_requests(daemon), (cured ? 3 : 2) + n_dry_runs);
        assert_int_equal(strstr(err, "Press enter to open the editor again") != NULL, cured);
        if (cured) {
            assert_non_null(
                strstr(fake_daemon_request(daemon, 2 + n_dry_runs), "\"description\":\"old++\""));
            assert_non_null(strstr(err, "It doesn't fit\n"));
        }
        assert_int_equal(n_files(), cured ? 0 : 1);
        free(err);
        fake_daemon_stop(daemon);
    }
}

/* More than the daemon takes: nothing is sent before it is shorter. */
static void a_text_that_is_too_long_goes_back_to_the_editor(void **state)
{
    struct fake_incus incus = {0};
    char *err;

    (void)state;
    start(&incus);
    setenv("EDITOR",
           "f() { if grep -q '^description: x' \"$1\"; then echo 'description: short'; else "
           "printf 'description: '; head -c 1100000 /dev/zero | tr '\\0' x; fi >\"$1.t\"; "
           "cat \"$1.t\" >\"$1\"; rm \"$1.t\"; }; f",
           1);
    assert_int_equal(run_on_terminal(fake_daemon_socket(incus.daemon), "\n", &err), 0);
    assert_non_null(strstr(err, "Press enter to open the editor again"));
    free(err);
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 3);
    assert_string_equal(fake_daemon_request(incus.daemon, 2),
                        "PUT " LB " {\"description\":\"short\",\"config\":{},\"backends\":[],"
                        "\"ports\":[]}");
    assert_int_equal(n_files(), 0);
    stop(&incus);
}

static int make_folder(void **state)
{
    (void)state;
    unsetenv("VISUAL");
    return mkdtemp(folder) == NULL || setenv("TMPDIR", folder, 1) != 0 ? -1 : 0;
}

static int remove_folder(void **state)
{
    (void)state;
    return rmdir(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(missing_fields_become_empty),
        cmocka_unit_test(input_for_another_record_gets_a_warning),
        cmocka_unit_test(json_with_typographic_quotes_gets_a_warning),
        cmocka_unit_test(standard_input_replaces_and_creates),
        cmocka_unit_test(nothing_is_no_record),
        cmocka_unit_test(a_byte_order_mark_is_skipped),
        cmocka_unit_test(an_editor_changes_a_record),
        cmocka_unit_test(a_system_without_editor_uses_vi),
        cmocka_unit_test(a_mistake_goes_back_to_the_editor),
        cmocka_unit_test(what_was_written_is_kept_if_it_fails),
        cmocka_unit_test(a_refusal_that_can_be_cured_goes_back_to_the_editor),
        cmocka_unit_test(a_text_that_is_too_long_goes_back_to_the_editor),
    };

    (void)setlocale(LC_CTYPE, "C.UTF-8");
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
