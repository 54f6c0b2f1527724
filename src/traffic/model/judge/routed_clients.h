/* routed_clients.h - whether an address has clients behind a router. Only then is a dead gateway an
 * error. router_reports.h keeps the fact current. Pure; times are from clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_ROUTED_CLIENTS_H
#define LBSTATE_TRAFFIC_ROUTED_CLIENTS_H

#include <stdbool.h>
#include <stdint.h>

/* Says that an address has routed clients. Starts zeroed. */
struct router_report {
    uint32_t until_s; /* When the report expires. */
    uint16_t port;    /* A self-test has reached this port through the router. */
    uint8_t protocol; /* That of PORT. 0: no port. */
};

static inline bool router_report_is_valid(const struct router_report *report, uint64_t now_us)
{
    return report->until_s > now_us / 1000000;
}

/* True if REPORT is valid, or if nobody knows, because the address' clients aren't watched. */
static inline bool routed_clients_are_expected(const struct router_report *report, bool is_watched,
                                               uint64_t now_us)
{
    return !is_watched || router_report_is_valid(report, now_us);
}

#endif
