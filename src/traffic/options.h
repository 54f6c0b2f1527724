/* options.h - the command line of lbtrafficd. */
#ifndef LBSTATE_TRAFFIC_OPTIONS_H
#define LBSTATE_TRAFFIC_OPTIONS_H

#include "base/error.h"
#include "base/log.h"

enum traffic_action {
    TRAFFIC_RUN,
    TRAFFIC_CHECK,
    TRAFFIC_CLEAN_UP,
    TRAFFIC_END_FORWARDING,
    TRAFFIC_HELP,
    TRAFFIC_VERSION
};

/* The texts are in ARGV or in the environment. */
struct traffic_options {
    enum traffic_action action;
    const char *socket;
    const char *metrics_address; /* NULL: none. */
    const char *notify;          /* The same. */
    unsigned notify_repeat_s;    /* 0: never. */
    bool has_own_forwarding;     /* See host/own_forwarding.h. */
    enum log_level log_level;
    enum log_target log_target;
    enum log_format log_format;
};

/* ERROR_INVALID names the option. */
MUST_CHECK int traffic_options_read(int argc, char **argv, struct traffic_options *ret_options,
                                    struct error *error);

/* For --help. */
extern const char traffic_help[];

#endif
