/* options.h - the command line of lbtrafficd. */
#ifndef LBSTATE_TRAFFIC_OPTIONS_H
#define LBSTATE_TRAFFIC_OPTIONS_H

#include "base/error.h"
#include "base/log.h"
#include "traffic/dataplane/host/own_forwarding.h"

enum traffic_action {
    TRAFFIC_RUN,
    TRAFFIC_CHECK,
    TRAFFIC_CLEAN_UP,
    TRAFFIC_END_FORWARDING,
    TRAFFIC_HELP,
    TRAFFIC_VERSION
};

/* The strings are borrowed from ARGV or from the environment. */
struct traffic_options {
    enum traffic_action action;
    const char *socket;
    const char *checks_socket;              /* That of lbtrafficd-check. */
    const char *metrics_address;            /* HOST:PORT. NULL: metrics aren't served over TCP. */
    const char *notify;                     /* The path of the --notify program. NULL: none. */
    unsigned notify_repeat_s;               /* The interval of --notify-repeat. 0: no repetition. */
    struct own_forwarding_terms forwarding; /* The most that is allowed, whatever the kernel can. */
    enum log_level log_level;
    enum log_target log_target;
    enum log_format log_format;
};

/* Parses the command line. ERROR_INVALID: an option is wrong, and the message names it. */
MUST_CHECK int traffic_options_read(int argc, char **argv, struct traffic_options *ret_options,
                                    struct error *error);

extern const char traffic_help[];

#endif
