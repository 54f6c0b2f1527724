/* verb_notes.h - the notes of --help that several verbs share. */
#ifndef LBSTATE_CTL_VERB_NOTES_H
#define LBSTATE_CTL_VERB_NOTES_H

#include "rules/keys/keys.h"

#define NOTES_OF_EDIT                                                                              \
    "On a terminal, opens the record in $VISUAL, $EDITOR or editor(1) and saves it when the\n"     \
    "editor ends, unless another client changed it in the meantime. Otherwise reads YAML\n"        \
    "from standard input and replaces the record: fields that are left out become empty."

#define NOTES_OF_SET                                                                               \
    "`key=` removes the key. A single key can also be given as two words: key value.\n"            \
    "`key=-` reads the value from standard input, unless that is a terminal.\n"

#define NOTES_OF_LIST                                                                              \
    "FILTER is the beginning of a name, or key=value: a field of the record or a key of its\n"     \
    "config, and a regular expression. Several filters must all match."

#define NOTES_OF_CHECK                                                                             \
    "The holder tests its link, its rules, its forwarding and each target. Other members\n"        \
    "connect as clients. Exits with 1 if clients fail, and with 4 if that is unknown."

#define NOTES_OF_CONNECTIONS                                                                       \
    "With NAT, the age needs the sysctl net.netfilter.nf_conntrack_timestamp=1 on the nodes.\n"    \
    "\n"                                                                                           \
    "--end resets both ends of each TCP connection, and prints their number. With --format or\n"   \
    "--columns it lists them instead."

#define NOTES_OF_PORT                                                                              \
    "PORT is a protocol with listen ports, such as tcp:80 or udp:53,8000-8010. As in Incus,\n"     \
    "it can also be two words: tcp 80.\n"

#define NOTES_OF_TARGET                                                                            \
    "TARGET is an IP address with its ports, such as 192.0.2.4:8080, 192.0.2.4:8080,8443 or\n"     \
    "[2001:db8::4]:8080. Without ports it gets the listen ports.\n"

#define NOTES_OF_PORT_REMOVE                                                                       \
    NOTES_OF_PORT "A protocol alone matches each of its ports, and no PORT matches all."

#define FORCE_OF_PORT_REMOVE "Remove all matching ports, if there are several"

#define NOTES_OF_DELETE "Several are deleted one after the other, also if one of them fails."

#define NOTES_OF_CREATE                                                                            \
    "Unless standard input is a terminal, reads the record from there first, as YAML in the\n"     \
    "form of `show`. Values of the command line are added to it or replace it. With a pair\n"      \
    "`key=-`, standard input is the value of that key instead.\n"

#define NOTES_OF_MOVE                                                                              \
    "Moves the address once, with those that traffic.with ties to it. Without MEMBER, the fit\n"   \
    "member with the fewest addresses takes it. Waits until open connections are copied, and\n"    \
    "then until clients are served there. Exits with 1 if the address can't go there, if\n"        \
    "traffic.prefer would move it back, or if clients still fail there after --timeout."

#endif
