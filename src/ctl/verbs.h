/* verbs.h - the table of all verbs of lbctl, which controls dispatch, checks of the command line,
 * and --help. */
#ifndef LBSTATE_CTL_VERBS_H
#define LBSTATE_CTL_VERBS_H

#include "ctl/ctl.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum option_id {
    OPTION_HELP,
    OPTION_SOCKET,
    OPTION_REMOTE,
    OPTION_PROJECT,
    OPTION_TIMEOUT,
    OPTION_FORMAT,
    OPTION_DESCRIPTION,
    OPTION_TYPE,
    OPTION_CLIENT_TYPE,
    OPTION_RESTRICTED,
    OPTION_PROJECTS,
    OPTION_NAME,
    OPTION_TOKEN,
    OPTION_FINGERPRINT,
    OPTION_PROPERTY,
    OPTION_FORCE,
    OPTION_UPDATE,
    OPTION_CONNECTIONS,
    OPTION_ALL_PROJECTS,
    OPTION_INCUS_DUMP,
    OPTION_QUIET,
    OPTION_COLUMNS,
    OPTION_CONFIG,
    OPTION_REQUEST,
    OPTION_DATA,
    OPTION_DATA_FILE,
    OPTION_LOCAL,
    OPTION_DRY_RUN,
    OPTION_SET,
    OPTION_PRUNE,
    OPTION_ADOPT,
    OPTION_CHECK,
    OPTION_READY,
    OPTION_IS_MEMBER,
    OPTION_KIND,
    OPTION_NETWORK,
    OPTION_SINCE,
    OPTION_HISTORY,
    OPTION_HISTORY_KIND,
    OPTION_HISTORY_SINCE,
    OPTION_BY,
    OPTION_REVISION,
    OPTION_LIMIT,
    OPTION_FORCE_REVERT,
    OPTION_PORT,
    OPTION_BACKEND,
    OPTION_WEIGHT,
    OPTION_BACKUP,
    OPTION_DETACH,
    OPTION_ADD_IF_NEEDED,
    OPTION_REMOVE_IF_NEEDED,
    OPTION_TTL,
    OPTION_DRAIN_TIMEOUT,
    OPTION_NO_PROBE,
    OPTION_ONCE,
    OPTION_KEEP_TOKEN,
    OPTION_IF_NEEDED,
    OPTION_TARGET,
    OPTION_RAW,
    OPTION_WAIT,
    OPTION_WAIT_DRAINED,
    OPTION_WAIT_ONLINE,
    OPTION_WAIT_READY,
    OPTION_ALL,
    OPTION_PROBLEMS,
    OPTION_PERMANENT,
    OPTION_VERSION,
    OPTION_VIP,
    OPTION_ACCEPT,
    OPTION_HOST,
    OPTION_DEFINE,
    OPTION_CHECK_PORT,
    OPTION_PREFER,
    OPTION_SOURCE,
    OPTION_RESOLVE,
    OPTION_KEEP_HAPROXY,
    OPTION_CONFIG_ID,
    OPTION_OTHER_PRIORITY,
    OPTION_EMPTY_INCLUDES,
    OPTION_NEW_NETWORK,
    OPTION_STAGE,
    OPTION_LOCAL_FILES,
    OPTION_ONLY_CLIENT,
    OPTION_ONLY_BACKEND,
    OPTION_CONNECTION_LIMIT,
    OPTION_END,
    OPTION_END_ALL,
    OPTION_WATCH,
    OPTION_MAX
};

/* A set of options is an array of OPTION_MAX booleans. This adds one to its initializer. */
#define WITH(id) [id] = true

struct option_info {
    const char *name;
    char letter;       /* '\0': there is none. */
    const char *value; /* The name of its value in --help; NULL for flags. */
    const char *help;
};

/* In the order of enum option_id. */
extern const struct option_info option_table[OPTION_MAX];

/* Options of all verbs. */
extern const bool options_everywhere[OPTION_MAX];

struct verb {
    const char *name;  /* NULL ends a list. */
    const char *alias; /* Several are separated by commas. */
    const char *summary;
    const char *heading; /* In --help, it and the following verbs are "Commands for HEADING". */
    const struct verb *verbs; /* The verbs below this one; NULL: this one runs. */
    bool no_project;          /* This verb, and those below it, ignore the project. */
    bool no_client;           /* On the first level: the verbs below it begin without a client. */
    bool only_socket;         /* It acts on the member that gets it, so a remote is refused. */

    /* For verbs that run. */
    int (*run)(struct ctl *ctl, struct lbstate_error *error);
    const char *words; /* As --help shows them. */
    bool creates_vip;  /* Its LISTEN_ADDRESS has no record yet (address_alone.h). */
    size_t n_words_min;
    size_t n_words_max; /* SIZE_MAX: any number. */
    /* Index of the first word that is key=value. 0 without TWO_WORDS: there is none. */
    size_t first_pair;
    bool two_words;           /* A single pair may also be two words, "key" and "value". */
    bool takes_command;       /* What follows `--` is a command, and no word. */
    bool options[OPTION_MAX]; /* Besides those of all verbs. */
    bool shares_f;            /* -f is --format before the name of a format, and else --force. */
    const char *force_help;   /* What OPTION_FORCE does in this verb. */
    /* Paragraphs for --help, which folds them; may be NULL. A line that begins with a blank is
     * printed as it is. */
    const char *notes;
    unsigned keys; /* --help lists the config keys of these (enum key_owner). */
    /* Shell commands that work as they are, if the records that they name exist. */
    const char *example;
};

extern const struct verb verb_root;

/* As the first verb after another one it works like --help. */
#define HELP_VERB "help"

/* The verbs of each kind; see verbs_load_balancer.c and others. */
extern const struct verb verbs_address[];
extern const struct verb verbs_backend[];
extern const struct verb verbs_cluster[];
extern const struct verb verbs_config[];
extern const struct verb verbs_forward[];
extern const struct verb verbs_host[];
extern const struct verb verbs_load_balancer[];
extern const struct verb verbs_network[];
extern const struct verb verbs_project[];
extern const struct verb verbs_remote[];
extern const struct verb verbs_trust[];

/* Returns NULL if PARENT has no verb with that name or alias. */
const struct verb *verb_find(const struct verb *parent, const char *name);

/* True: the words of VERB begin with NETWORK LISTEN_ADDRESS. */
bool verb_takes_vip(const struct verb *verb);

/* Writes the path of verbs, "lbctl load-balancer list", to OUT. */
void verb_path(const struct verb *const *verbs, size_t n_verbs, char *out, size_t out_size);

/* Prints the text of --help for the last one of VERBS. */
void verb_help(FILE *out, const struct verb *const *verbs, size_t n_verbs);

/* apply.c */
int verb_apply_files(struct ctl *ctl, struct lbstate_error *error);
int verb_diff_files(struct ctl *ctl, struct lbstate_error *error);

/* cluster_certificate.c */
int verb_cluster_update_certificate(struct ctl *ctl, struct lbstate_error *error);

/* cluster.c */
int verb_cluster_show(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_info(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_get(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_set(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_unset(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_rename(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_remove(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_evacuate(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_rebalance(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_restore(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_role_add(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_role_remove(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_enable(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_transfer(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_rotate_key(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_update_schema(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_verify(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_replace_copy(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_move(struct ctl *ctl, struct lbstate_error *error);

/* cluster_list.c */
int verb_cluster_list(struct ctl *ctl, struct lbstate_error *error);

/* cluster_token.c */
int verb_cluster_add(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_token_list(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_token_revoke(struct ctl *ctl, struct lbstate_error *error);

/* cluster_group.c */
int verb_cluster_group_list(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_group_show(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_group_create(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_group_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_group_rename(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_group_delete(struct ctl *ctl, struct lbstate_error *error);

/* config.c */
int verb_config_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_config_get(struct ctl *ctl, struct lbstate_error *error);
int verb_config_set(struct ctl *ctl, struct lbstate_error *error);
int verb_config_show(struct ctl *ctl, struct lbstate_error *error);
int verb_config_unset(struct ctl *ctl, struct lbstate_error *error);

/* network.c */
int verb_network_list(struct ctl *ctl, struct lbstate_error *error);
int verb_network_show(struct ctl *ctl, struct lbstate_error *error);
int verb_network_create(struct ctl *ctl, struct lbstate_error *error);
int verb_network_get(struct ctl *ctl, struct lbstate_error *error);
int verb_network_set(struct ctl *ctl, struct lbstate_error *error);
int verb_network_unset(struct ctl *ctl, struct lbstate_error *error);
int verb_network_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_network_rename(struct ctl *ctl, struct lbstate_error *error);
int verb_network_delete(struct ctl *ctl, struct lbstate_error *error);

/* network_info.c */
int verb_network_info(struct ctl *ctl, struct lbstate_error *error);
int verb_network_list_allocations(struct ctl *ctl, struct lbstate_error *error);
int verb_network_list_leases(struct ctl *ctl, struct lbstate_error *error);

/* address.c, address_info.c, traffic_check.c */
int verb_address_list(struct ctl *ctl, struct lbstate_error *error);
int verb_address_move(struct ctl *ctl, struct lbstate_error *error);
int verb_address_show(struct ctl *ctl, struct lbstate_error *error);
int verb_address_get(struct ctl *ctl, struct lbstate_error *error);
int verb_address_create(struct ctl *ctl, struct lbstate_error *error);
int verb_address_set(struct ctl *ctl, struct lbstate_error *error);
int verb_address_unset(struct ctl *ctl, struct lbstate_error *error);
int verb_address_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_address_delete(struct ctl *ctl, struct lbstate_error *error);
int verb_address_info(struct ctl *ctl, struct lbstate_error *error);
int verb_address_check(struct ctl *ctl, struct lbstate_error *error);

/* forward.c */
int verb_forward_list(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_move(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_show(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_get(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_unset(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_info(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_check(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_create(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_set(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_delete(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_port_add(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_port_set(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_port_remove(struct ctl *ctl, struct lbstate_error *error);

/* host_list.c, host_change.c, host_wait.c */
int verb_host_list(struct ctl *ctl, struct lbstate_error *error);
int verb_host_drain(struct ctl *ctl, struct lbstate_error *error);
int verb_host_enable(struct ctl *ctl, struct lbstate_error *error);
int verb_host_disable(struct ctl *ctl, struct lbstate_error *error);
int verb_host_wait(struct ctl *ctl, struct lbstate_error *error);

/* load_balancer.c */
int verb_load_balancer_list(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_move(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_show(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_check(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_setup(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_create(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_get(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_set(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_unset(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_load_balancer_delete(struct ctl *ctl, struct lbstate_error *error);

/* connections.c */
int verb_load_balancer_connections(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_connections(struct ctl *ctl, struct lbstate_error *error);

/* load_balancer_info.c */
int verb_load_balancer_info(struct ctl *ctl, struct lbstate_error *error);

/* load_balancer_backends.c */
int verb_backend_add(struct ctl *ctl, struct lbstate_error *error);
int verb_backend_set(struct ctl *ctl, struct lbstate_error *error);
int verb_backend_remove(struct ctl *ctl, struct lbstate_error *error);
int verb_backend_backup(struct ctl *ctl, struct lbstate_error *error);
int verb_backend_weight(struct ctl *ctl, struct lbstate_error *error);
int verb_backend_drain(struct ctl *ctl, struct lbstate_error *error);
int verb_backend_enable(struct ctl *ctl, struct lbstate_error *error);
int verb_backend_disable(struct ctl *ctl, struct lbstate_error *error);

/* register.c */
int verb_backend_register(struct ctl *ctl, struct lbstate_error *error);

/* load_balancer_wait.c */
int verb_backend_wait(struct ctl *ctl, struct lbstate_error *error);

/* load_balancer_ports.c */
int verb_port_add(struct ctl *ctl, struct lbstate_error *error);
int verb_port_set(struct ctl *ctl, struct lbstate_error *error);
int verb_port_remove(struct ctl *ctl, struct lbstate_error *error);

/* list_parts.c */
int verb_backend_list(struct ctl *ctl, struct lbstate_error *error);
int verb_port_list(struct ctl *ctl, struct lbstate_error *error);
int verb_forward_port_list(struct ctl *ctl, struct lbstate_error *error);

/* project.c */
int verb_project_list(struct ctl *ctl, struct lbstate_error *error);
int verb_project_show(struct ctl *ctl, struct lbstate_error *error);
int verb_project_create(struct ctl *ctl, struct lbstate_error *error);
int verb_project_get(struct ctl *ctl, struct lbstate_error *error);
int verb_project_set(struct ctl *ctl, struct lbstate_error *error);
int verb_project_unset(struct ctl *ctl, struct lbstate_error *error);
int verb_project_rename(struct ctl *ctl, struct lbstate_error *error);
int verb_project_edit(struct ctl *ctl, struct lbstate_error *error);
int verb_project_delete(struct ctl *ctl, struct lbstate_error *error);

/* project_info.c */
int verb_project_info(struct ctl *ctl, struct lbstate_error *error);

/* project_current.c */
int verb_project_get_current(struct ctl *ctl, struct lbstate_error *error);
int verb_project_switch(struct ctl *ctl, struct lbstate_error *error);

/* history.c, revert.c */
int verb_history_show(struct ctl *ctl, struct lbstate_error *error);
int verb_revert_revision(struct ctl *ctl, struct lbstate_error *error);

/* import.c */
int verb_export_records(struct ctl *ctl, struct lbstate_error *error);
int verb_import_files(struct ctl *ctl, struct lbstate_error *error);

/* convert.c */
int verb_convert_files(struct ctl *ctl, struct lbstate_error *error);

/* sql.c */
int verb_sql_run(struct ctl *ctl, struct lbstate_error *error);

/* query.c */
int verb_query_send(struct ctl *ctl, struct lbstate_error *error);

/* status.c */
int verb_status_show(struct ctl *ctl, struct lbstate_error *error);

/* take_over.c */
int verb_take_over(struct ctl *ctl, struct lbstate_error *error);
int verb_give_back(struct ctl *ctl, struct lbstate_error *error);

/* ui.c */
int verb_ui_serve(struct ctl *ctl, struct lbstate_error *error);

/* version.c */
int verb_version_show(struct ctl *ctl, struct lbstate_error *error);

/* watch.c */
int verb_watch_follow(struct ctl *ctl, struct lbstate_error *error);

#endif
