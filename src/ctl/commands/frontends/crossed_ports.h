/* crossed_ports.h - warns of `lb create --port tcp:80 --backend H:8080 --port tcp:443 --backend H:8443`,
 * in which each port sends to both backends. */
#ifndef LBSTATE_CTL_CROSSED_PORTS_H
#define LBSTATE_CTL_CROSSED_PORTS_H

#include "ctl/ctl.h"

/* Prints a warning with the right form, if the options seem to give the ports different backends. The
 * load balancer has been created, so the options are valid. */
void crossed_ports_warn(const struct ctl *ctl);

#endif
