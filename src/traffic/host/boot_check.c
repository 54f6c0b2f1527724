#include "traffic/host/boot_check.h"

#include "traffic/kernel/ruleset.h"

#include <assert.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SAVED_FIREWALL "/etc/nftables.conf"
#define KEPT_ROUTING   "/etc/sysctl.d/50-lbstate-routing.conf"
#define PAUSE_MS       2000
#define READ_SIZE_MAX  (256 << 20)

static void on_timer(uv_timer_t *timer);

/* True if FILE, a saved `nft list ruleset`, has an ingress chain in lbstate's table. */
static bool has_own_ingress_chain(FILE *file)
{
    bool is_own_table = false;
    char line[256];

    for (size_t size = 0; size < READ_SIZE_MAX && fgets(line, sizeof line, file) != NULL;
         size += strlen(line) + 1) {
        char word[32];

        if (sscanf(line, " table %*s %31s", word) == 1) {
            is_own_table = strcmp(word, RULESET_TABLE) == 0;
        } else if (is_own_table && sscanf(line, " type filter hook %31s", word) == 1 &&
                   strcmp(word, "ingress") == 0) {
            return true;
        }
    }
    return false;
}

static bool is_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static void judge_files(uv_work_t *work)
{
    struct boot_check *check = work->data;
    struct stat status;
    bool exists = stat(SAVED_FIREWALL, &status) == 0 && S_ISREG(status.st_mode);
    FILE *file;

    check->preempts_docker = access(KEPT_ROUTING, F_OK) == 0 && if_nametoindex("docker0") != 0;
    if (exists && is_unchanged(&status, &check->judged)) {
        return;
    }
    file = exists ? fopen(SAVED_FIREWALL, "re") : NULL;
    check->judged = file != NULL ? status : (struct stat){0};
    check->names_interfaces = file != NULL && has_own_ingress_chain(file);
    if (file != NULL) {
        fclose(file);
    }
}

static void report(uv_work_t *work, int status)
{
    struct boot_check *check = work->data;

    assert(status == 0);
    if (check->findings == NULL) {
        return;
    }
    if (check->names_interfaces) {
        findings_set(check->findings, OWNER_BOOT_CHECK, CODE_SAVED_FIREWALL_HAS_LBSTATE, NULL);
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
