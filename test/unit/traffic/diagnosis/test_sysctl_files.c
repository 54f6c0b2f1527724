/* Which file of sysctl.d wins. */
#include "test/lib/cmocka_all.h"
#include "traffic/diagnosis/host/sysctl_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char root[] = "sysctl-files-XXXXXX";

static void run(const char *script)
{
    char command[256];

    snprintf(command, sizeof command, "cd %s && %s", root, script);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c) */
}

/* PATH is NULL if no file should win after SCRIPT. */
static void assert_winner(const char *script, const char *path, long value)
{
    static const char *const names[] = {"a.forward", "a.all.forwarding", NULL};
    struct sysctl_assignment found = {0};

    run(script);
    assert_int_equal(sysctl_files_find(root, names, &found), path != NULL);
    if (path != NULL) {
        assert_string_equal(found.path + strlen(root), path);
        assert_int_equal(found.value, value);
    }
}

static void the_last_visible_assignment_wins(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(root));
    assert_winner("mkdir -p etc/sysctl.d lib/sysctl.d", NULL, 0);
    assert_winner("printf '#a.forward=0\n\na.forwarded=0' >etc/sysctl.d/1.conf", NULL, 0);
    assert_winner("echo a.forward=0 >etc/sysctl.d/1.conf.old", NULL, 0);
    assert_winner("echo 'a.*.forwarding=0' >etc/sysctl.d/9.conf", "/etc/sysctl.d/9.conf", 0);
    assert_winner("echo -a.all.forwarding >>etc/sysctl.d/9.conf", NULL, 0);
    assert_winner("echo ' -a/forward = 1' >etc/sysctl.d/2.conf", "/etc/sysctl.d/2.conf", 1);
    assert_winner("echo a.all.forwarding=0 >lib/sysctl.d/3.conf", "/lib/sysctl.d/3.conf", 0);
    assert_winner("ln -s /dev/null etc/sysctl.d/3.conf", "/etc/sysctl.d/2.conf", 1);
    run("rm -r etc lib");
    assert_int_equal(remove(root), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_last_visible_assignment_wins)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
