#!/bin/sh
# Prints a source file with a fault put in.
#
#   put-back.sh FAULT FILE
set -eu

case $1 in
silent-restart) # A restarted node takes for granted that the neighbours still know it.
    edit='s/^        next = first_announcement(claim);/        next = claim->is_announced ? CLAIM_REST : CLAIM_ANNOUNCE;/'
    ;;
old-finding) # The leader trusts a finding about the previous version of a record.
    edit='s/entry->lease.body.revision < leases->news_revision;/leases->news_revision < 0;/'
    ;;
empty-server) # An empty server passes for a recovered one that has deleted its addresses.
    edit='s/vips->catalog.has_had_network ? \(.*\) : 0,/\1,/'
    ;;
parting-offers) # A daemon that stops for a restart withdraws its offers.
    edit='s/if (withdraws && offers->has_bridges &&/if (offers->has_bridges \&\&/'
    ;;
unread-self-test) # The status passes over failed self-tests.
    edit='/^        problem_self_tests_check(&search);$/d'
    ;;
standby-outage) # The status takes the fault of a node that gets no clients for an outage.
    edit='s/return holder != NULL && holder->n_covered > 0 &&$/return holder != NULL ||/'
    ;;
hasty-takeover) # At a planned move, the next holder doesn't ask for the last flows.
    edit='s/^    if (former == NULL) {$/    if (former == NULL || vip->is_assigned) {/'
    ;;
unread-adoption) # A restarted daemon leaves the flows of an address that has moved meanwhile.
    edit='s/(copies_state_has_flows(own->state) || own->is_adopted)/copies_state_has_flows(own->state)/'
    ;;
unprobed-contest) # A holder trusts its flows, although another node has had the address.
    edit='/^            lasting_flows_probe(copies->lasting, &vip->address);$/d'
    ;;
doubting-stand-in) # A stand-in that knows no neighbour leaves the tied addresses at a holder without a link.
    edit='s/facts.pulls_in_doubt && silence->speaker.is_failing/false/'
    ;;
lasting-diversion) # A diversion goes on, although the backend that gets its clients fails.
    edit='/^            health_stop_diversion(vip->health, target->check, now_us);$/d'
    ;;
esac
if sed "$edit" "$2" | cmp -s - "$2"; then
    echo "$0: $2 no longer has the line that $1 changes" >&2
    exit 1
fi
sed "$edit" "$2"
