/* convert_files.h - makes records from the files of keepalived and HAProxy.
 *
 * The library does no I/O: files and host names come through struct convert_io. Without memory it
 * ends the process (base/xalloc.h), so only the main thread may call it. */
#ifndef LBSTATE_CONVERT_CONVERT_FILES_H
#define LBSTATE_CONVERT_CONVERT_FILES_H

#include "base/arena.h"
#include "base/buffer.h"
#include "base/error.h"

#include <jansson.h>

/* For all files together. */
#define CONVERT_SIZE_MAX       ((size_t)4 << 20) /* Bytes, with scripts and variables. */
#define CONVERT_FILES_MAX      1024
#define CONVERT_NODES_MAX      16
#define CONVERT_STATEMENTS_MAX 100000
#define CONVERT_VIPS_MAX       1024
#define CONVERT_LISTENERS_MAX  4096    /* Ports or ranges of all VIPs. */
#define CONVERT_TARGETS_MAX    65536   /* The servers of all those ports. */
#define CONVERT_SET_STEPS_MAX  4000000 /* For all ACLs. An IPv4 address takes about 100. */

#define CONVERT_LINE_MAX    16384 /* Bytes. */
#define CONVERT_WORDS_MAX   256   /* In a statement. */
#define CONVERT_BLOCK_MAX   4096  /* Statements in a block or section. */
#define CONVERT_TRACKED_MAX 64    /* Scripts, processes and links of an instance. */
#define CONVERT_DEPTH_MAX                                                                          \
    16 /* Of blocks, conditions, includes, variables and inherited defaults. */

/* lbstate's own programs are in this folder below its prefix. */
#define CONVERT_PROGRAM_FOLDER "/libexec/lbstate/"

/* The local files in this folder have the names of VIPs. */
#define CONVERT_NOTIFY_FOLDER "/etc/lbstate/notify/"

/* The local files in this folder are programs. */
#define CONVERT_SCRIPT_FOLDER "/etc/lbstate/scripts/"

/* The service that logs connections, and its local file. */
#define CONVERT_LOG_SERVICE "lbstate-connection-log"
#define CONVERT_LOG_UNIT    "/etc/systemd/system/" CONVERT_LOG_SERVICE ".service"

struct convert_list {
    const char *const *items;
    size_t n_items;
};

/* The words and flags of `lbctl convert`. NULL or empty: not given. */
struct convert_options {
    struct convert_list files;
    struct convert_list nodes; /* Empty, or the node of each file; NULL for a file without one. */
    struct convert_list vips;
    struct convert_list accepted;    /* LOSS,... */
    struct convert_list hosts;       /* NAME=ADDRESS,... */
    struct convert_list variables;   /* NAME=VALUE */
    struct convert_list check_ports; /* [VIP=]PORT */
    struct convert_list preferred;   /* [VIP=]NODE,... */
    const char *source;
    const char *network;
    const char *config_id;
    const char *other_priority; /* That of a node whose file isn't given. */
    const char *local_files;    /* The library only looks whether it is given. */
    const char *prefix;         /* Of lbstate on the nodes. Required, and needs no quotes. */
    bool keeps_haproxy;
    bool has_empty_includes; /* An include that matches no file matches none on the nodes. */
    bool stages;
};

/* Each function appends its results to buffers. Its error's message is only the cause. */
struct convert_io {
    void *data;
    /* Gives the bytes of a file, and a text that is the same for all its paths. It may stop after
     * more than CONVERT_SIZE_MAX bytes. */
    int (*read)(void *data, const char *path, struct buffer *bytes, struct buffer *identity,
                struct error *error);
    /* Gives the sorted paths of the regular files that match, each with its NUL. */
    void (*match)(void *data, const char *pattern, struct buffer *paths);
    /* Gives the addresses of a host, with commas. NULL: names aren't resolved. */
    int (*resolve)(void *data, const char *name, struct buffer *addresses, struct error *error);
};

/* What has become of a statement, from the mildest to the gravest. */
enum convert_verdict {
    CONVERT_UNJUDGED,
    CONVERT_NEEDLESS,
    CONVERT_STAYS,   /* HAProxy goes on doing it. */
    CONVERT_CARRIED, /* A note names a difference that needs no action, or gives a hint. */
    CONVERT_LOST,    /* The loss is harmless, or accepted. */
    CONVERT_UNSAFE,  /* The loss needs --accept. */
    CONVERT_ERROR,   /* The statement is invalid, or a fact is missing. */
    CONVERT_VERDICT_MAX
};

/* Says why a statement isn't carried over as it is. The strings may have any bytes of the input. */
struct convert_note {
    enum convert_verdict verdict;
    const char *file;
    unsigned line;
    unsigned last_line; /* Above LINE: the note holds for a whole block. */
    const char *keyword;
    const char *text;
    struct convert_note *repeat; /* The next statement with this note. It isn't in the list. */
    struct convert_note *next;
};

/* A file that the nodes need for the records. */
struct convert_local_file {
    const char *node; /* Borrowed from the options. NULL: all nodes. */
    const char *path; /* Absolute. */
    const char *text;
    bool is_private; /* It may have passwords. */
    struct convert_local_file *next;
};

struct convert_result {
    json_t *records;            /* For `lbctl apply`. NULL: a note is unsafe, or an error. */
    struct convert_note *notes; /* In the order of the input. */
    struct convert_local_file *local_files; /* Ordered by node. NULL without records. */
    bool assumes_root; /* Some of them run as root what keepalived may have run as another user. */
    bool runs_check_scripts;   /* Some of them run the program of a vrrp_script. */
    bool loses_proxy_features; /* --keep-haproxy would keep a limit, a page or a PROXY header. */
    size_t n_statements[CONVERT_VERDICT_MAX];
    struct arena arena; /* Private. */
};

/* ERROR_INVALID, whose message names the flag. */
MUST_CHECK int convert_check_options(const struct convert_options *options, struct error *error);

/* OPTIONS have passed that check. ERROR_INVALID: a file can't be read or parsed, or exceeds a limit;
 * or there is no VIP; or a flag names a VIP to which it doesn't apply. */
MUST_CHECK int convert_files(const struct convert_options *options, const struct convert_io *io,
                             struct convert_result *ret_result, struct error *error);

void convert_result_close(struct convert_result *result);

/* Appends a blank and WORD, in quotes if a shell needs them. */
void convert_append_shell_word(struct buffer *out, const char *word);

#endif
