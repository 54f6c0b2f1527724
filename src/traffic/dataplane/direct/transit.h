/* transit.h - the map transit_lost: DSR replies that this node drops as the backends' gateway.
 *
 * The rules add an entry when a backend's SYN-ACK arrives to be routed, unless one from that listen
 * address has just left. A SYN-ACK that leaves deletes the entry, so an entry that stays is a
 * loss. */
#ifndef LBSTATE_TRAFFIC_TRANSIT_H
#define LBSTATE_TRAFFIC_TRANSIT_H

#define TRANSIT_MEMORY_MS 30000U
#define TRANSIT_MAX       256 /* The most entries for each IP family. */

#endif
