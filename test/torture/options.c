#include "test/torture/options.h"

#include "test/torture/faults.h"
#include "test/torture/others.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define TIME_MAX_S  (24 * 3600)
#define DISK_MAX_MB 65536 /* As contrib/cluster has it. */

static void usage(FILE *file)
{
    fprintf(
        file,
        "usage: torture [OPTION]...\n"
        "      --dir DIR         a cluster of contrib/cluster (default: a new one)\n"
        "      --start N         starts one of N nodes first, and stops it in the end\n"
        "      --disk MB         of each of them; 0: that of the machine (default: 1024 for\n"
        "                        faults of disks, if this machine can)\n"
        "      --seed N          what chance decides (default: by the time of day)\n"
        "      --time S          how long (default: 30)\n"
        "      --window S        the history is judged, and forgotten, as often (default: 300)\n"
        "      --clients N       at once, 1 to %d (default: 8)\n"
        "      --keys N          records, 1 to %d (default: 6)\n"
        "      --others N        further records, which nobody changes, up to %d (default: 50\n"
        "                        for late, memory, flip and delete, else 0)\n"
        "      --timeout MS      a client's patience (default: 20000)\n"
        "      --pace MS         a client's mean pause after each operation (default: 0)\n"
        "      --calm MS         the longest pause between two faults (default: 1500)\n"
        "      --keyed PERCENT   writes with an Idempotency-Key (default: 50)\n"
        "      --transactions PERCENT  of what clients do (default: 20)\n"
        "      --watchers N      0 to %d; the second one reads slowly (default: 4)\n"
        "      --ttl S           of the backends with a lease; 0: there are none (default: 3)\n"
        "      --faults LIST     names with commas between them, or none (default: all of\n"
        "                        these but all9)\n"
        "      --lag N           entries of the log that a node lacks at \"lag\" (default: 8400)\n"
        "      --leader-kills N  instead of faults by chance: N kills of the leader\n"
        "      --min-ops N       a run with fewer operations proves nothing (default: 1000)\n"
        "Faults:\n"
        "  kill9, crash          kill -9; the second is started again at once\n"
        "  term, restart         a clean stop; the second with a start\n"
        "  stop                  SIGSTOP\n"
        "  isolate, partition, delay, loss     of the network; as root\n"
        "  oneway-out, oneway-in connections from a node, or to it, are dropped; as root\n"
        "  power, blackout       a power failure of some nodes, or of all; as root\n"
        "  freeze                all writes to a disk hang; as root\n"
        "  fill                  a full disk, of the leader, too; as root\n"
        "  evacuate              a member's roles are taken away, also while another is down\n"
        "  query                 an administrator's SQL that never ends, also while a node dies\n"
        "  replace               a member is removed, and an empty one joins\n"
        "  mixed                 replace, while another node has power, freeze or oneway-*\n"
        "  lag                   a member comes back that was off for --lag entries, and the\n"
        "                        others were restarted meanwhile; takes minutes, and is rare\n"
        "  late                  the writes that a member relays arrive two elections later; as "
        "root\n"
        "  memory                bits change in a record in a member's memory; as root\n"
        "  flip                  one bit changes in a file of a running or stopped member\n"
        "  delete                a running or stopped member loses a file, or all\n"
        "  unresolve             no host name resolves, and the leader dies; as root\n"
        "  all9                  kill -9 of all nodes at once\n"
        "SIGTERM and SIGINT end it early: it is judged by what it did.\n"
        "Exit codes: 0 all rules hold; 1 one is broken, or there was no fault or no operation;\n"
        "2 usage; 3 it couldn't be run; 77 too little was checked, or this machine can't do a\n"
        "chosen fault.\n",
        OPTIONS_CLIENTS_MAX, CLIENT_KEYS_MAX, OTHERS_MAX, HISTORY_WATCHERS_MAX);
}

static unsigned read_number(const char *text, unsigned min, unsigned max)
{
    char *end = NULL;
    unsigned long value;

    errno = 0;
    value = strtoul(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || value < min || value > max) {
        fprintf(stderr, "torture: %s isn't a number of %u to %u\n", text, min, max);
        exit(EXIT_USAGE);
    }
    return (unsigned)value;
}

void options_read(int argc, char **argv, struct options *o)
{
    static const struct option names[] = {
        {"dir", required_argument, NULL, 'd'},
        {"start", required_argument, NULL, 'n'},
        {"disk", required_argument, NULL, 'D'},
        {"seed", required_argument, NULL, 's'},
        {"time", required_argument, NULL, 't'},
        {"window", required_argument, NULL, 'W'},
        {"clients", required_argument, NULL, 'c'},
        {"keys", required_argument, NULL, 'k'},
        {"others", required_argument, NULL, 'o'},
        {"timeout", required_argument, NULL, 'w'},
        {"pace", required_argument, NULL, 'p'},
        {"calm", required_argument, NULL, 'C'},
        {"keyed", required_argument, NULL, 'i'},
        {"transactions", required_argument, NULL, 'T'},
        {"watchers", required_argument, NULL, 'a'},
        {"ttl", required_argument, NULL, 'e'},
        {"faults", required_argument, NULL, 'f'},
        {"lag", required_argument, NULL, 'L'},
        {"leader-kills", required_argument, NULL, 'l'},
        {"min-ops", required_argument, NULL, 'm'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    int option;

    *o = (struct options){.disk_mb = OPTIONS_DISK_AUTO,
                          .seed = (uint64_t)time(NULL),
                          .time_s = 30,
                          .window_s = 300,
                          .clients = 8,
                          .keys = 6,
                          .timeout_ms = 20000,
                          .calm_ms = 1500,
                          .keyed_percent = 50,
                          .transaction_percent = 20,
                          .watchers = 4,
                          .ttl_s = 3,
                          .lag_entries = 8400,
                          .min_ops = 1000,
                          .faults = FAULTS_NAMES};
    while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
        switch (option) {
        case 'd':
            o->dir = optarg;
            break;
        case 'n':
            o->start = read_number(optarg, 1, NODES_MAX);
            break;
        case 'D':
            o->disk_mb = read_number(optarg, 0, DISK_MAX_MB);
            break;
        case 's':
            o->seed = read_number(optarg, 0, UINT32_MAX);
            break;
        case 't':
            o->time_s = read_number(optarg, 1, TIME_MAX_S);
            break;
        case 'W':
            o->window_s = read_number(optarg, 1, TIME_MAX_S);
            break;
        case 'c':
            o->clients = read_number(optarg, 1, OPTIONS_CLIENTS_MAX);
            break;
        case 'k':
            o->keys = read_number(optarg, 1, CLIENT_KEYS_MAX);
            break;
        case 'o':
            o->others = read_number(optarg, 0, OTHERS_MAX);
            break;
        case 'w':
            o->timeout_ms = read_number(optarg, 1, 3600 * 1000);
            break;
        case 'p':
            o->pace_ms = read_number(optarg, 0, 10000);
            break;
        case 'C':
            o->calm_ms = read_number(optarg, 1, 3600 * 1000);
            break;
        case 'i':
            o->keyed_percent = read_number(optarg, 0, 100);
            break;
        case 'T':
            o->transaction_percent = read_number(optarg, 0, 100);
            break;
        case 'a':
            o->watchers = read_number(optarg, 0, HISTORY_WATCHERS_MAX);
            break;
        case 'e':
            o->ttl_s = read_number(optarg, 0, 3600);
            break;
        case 'f':
            o->faults = optarg;
            break;
        case 'L':
            o->lag_entries = read_number(optarg, 1, 1000000);
            break;
        case 'l':
            o->leader_kills = read_number(optarg, 1, 100000);
            break;
        case 'm':
            o->min_ops = read_number(optarg, 0, UINT32_MAX);
            break;
        case 'h':
            usage(stdout);
            exit(EXIT_SUCCESS);
        default:
            usage(stderr);
            exit(EXIT_USAGE);
        }
    }
    if (optind != argc || (o->dir == NULL && o->start == 0)) {
        usage(stderr);
        exit(EXIT_USAGE);
    }
}
