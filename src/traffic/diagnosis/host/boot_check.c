#include "traffic/diagnosis/host/boot_check.h"

#include "traffic/dataplane/ruleset/ruleset.h"

#include <assert.h>
#include <glob.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEBIAN_RULES  "/etc/nftables.conf"
#define RHEL_RULES    "/etc/sysconfig/nftables.conf"
#define KEPT_ROUTING  "/etc/sysctl.d/50-lbstate-routing.conf"
#define PAUSE_MS      2000
#define READ_SIZE_MAX (256 << 20)

static void on_timer(uv_timer_t *timer);

static const char *find_unit_file(void)
{
    return access(RHEL_RULES, F_OK) == 0 ? RHEL_RULES : DEBIAN_RULES;
}

/* Looks in PATH, a saved `nft list ruleset`, for an ingress chain in lbstate's table. */
static void read_file(struct saved_firewall *saved, const char *path, bool follows_includes)
{
    struct stat status;
    FILE *file = stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    bool is_own_table = false;
    char line[SAVED_FIREWALL_PATH_SIZE];

    if (file == NULL) {
        return;
    }
    for (size_t size = 0; size < READ_SIZE_MAX && fgets(line, sizeof line, file) != NULL;
         size += strlen(line) + 1) {
        char word[sizeof line];

        if (sscanf(line, " table %*s %255s", word) == 1) {
            is_own_table = strcmp(word, RULESET_TABLE) == 0;
        } else if (is_own_table && sscanf(line, " type filter hook %255s", word) == 1 &&
                   strcmp(word, "ingress") == 0) {
            snprintf(saved->culprit, sizeof saved->culprit, "%s", path);
            break;
        } else if (follows_includes && saved->n_patterns < SAVED_FIREWALL_PATTERNS_MAX &&
                   sscanf(line, " include \"%255[^\"]", word) == 1 && word[0] == '/') {
            memcpy(saved->patterns[saved->n_patterns++], word, strlen(word) + 1);
        }
    }
    fclose(file);
}

void boot_check_read_firewall(struct saved_firewall *ret_saved)
{
    *ret_saved = (struct saved_firewall){.n_patterns = 1};
    snprintf(ret_saved->patterns[0], sizeof ret_saved->patterns[0], "%s", find_unit_file());
    for (size_t i = 0; i < ret_saved->n_patterns; i++) {
        glob_t files = {0};

        if (glob(ret_saved->patterns[i], 0, NULL, &files) == 0) {
            for (size_t k = 0; k < files.gl_pathc && ret_saved->culprit[0] == '\0'; k++) {
                read_file(ret_saved, files.gl_pathv[k], i == 0);
            }
        }
        globfree(&files);
    }
}

/* Returns a number that changes when a file of SAVED comes, goes or changes. */
static uint64_t make_stamp(const struct saved_firewall *saved)
{
    uint64_t stamp = saved->n_patterns;

    for (size_t i = 0; i < saved->n_patterns; i++) {
        glob_t files = {0};
        struct stat status;

        if (glob(saved->patterns[i], 0, NULL, &files) == 0) {
            for (size_t k = 0; k < files.gl_pathc; k++) {
                if (stat(files.gl_pathv[k], &status) == 0) {
                    stamp += (uint64_t)status.st_ino + (uint64_t)status.st_size +
                             (uint64_t)status.st_ctim.tv_sec * 1000000000 +
                             (uint64_t)status.st_ctim.tv_nsec;
                }
            }
        }
        globfree(&files);
    }
    return stamp;
}

/* A file may have large sets, so it is read only after a change. */
static void judge_files(uv_work_t *work)
{
    struct boot_check *check = work->data;
    const uint64_t stamp = make_stamp(&check->saved);

    check->preempts_docker = access(KEPT_ROUTING, F_OK) == 0 && if_nametoindex("docker0") != 0;
    if (stamp != check->stamp || strcmp(check->saved.patterns[0], find_unit_file()) != 0) {
        check->stamp = stamp;
        boot_check_read_firewall(&check->saved);
    }
}

static void report(uv_work_t *work, int status)
{
    struct boot_check *check = work->data;

    assert(status == 0);
    if (check->findings == NULL) {
        return;
    }
    if (check->saved.culprit[0] != '\0') {
        findings_set(check->findings, OWNER_BOOT_CHECK, CODE_SAVED_FIREWALL_HAS_LBSTATE,
                     FIELDS(.file = check->saved.culprit));
    } else if (check->preempts_docker) {
        findings_set(check->findings, OWNER_BOOT_CHECK, CODE_DOCKER_FILTER_OFF, NULL);
    } else {
        findings_clear(check->findings, OWNER_BOOT_CHECK);
    }
    uv_timer_start(&check->timer, on_timer, PAUSE_MS, 0);
}

/* Reads the files in the thread pool: a slow disk must not stall the loop, which answers ARP. */
static void on_timer(uv_timer_t *timer)
{
    struct boot_check *check = timer->data;

    uv_queue_work(timer->loop, &check->work, judge_files, report);
}

void boot_check_start(struct boot_check *check, uv_loop_t *loop, struct findings *findings)
{
    *check = (struct boot_check){.findings = findings, .work.data = check};
    uv_timer_init(loop, &check->timer);
    check->timer.data = check;
    uv_timer_start(&check->timer, on_timer, PAUSE_MS, 0);
}

void boot_check_stop(struct boot_check *check)
{
    if (check->findings != NULL) {
        check->findings = NULL;
        uv_close((uv_handle_t *)&check->timer, NULL);
    }
}
