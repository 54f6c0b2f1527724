/* apply_notes.h - the notes of --help for `apply` and `diff`. */
#ifndef LBSTATE_CTL_APPLY_NOTES_H
#define LBSTATE_CTL_APPLY_NOTES_H

#define NOTES_OF_APPLY                                                                             \
    "A FILE (-: standard input) has YAML or JSON documents, in any order. A DIRECTORY stands\n"    \
    "for its files *.yaml, *.yml and *.json, and those of its subdirectories. A document is\n"     \
    "a record, or a list of records. Its kind is server, cluster-group, certificate, project,\n"   \
    "network, load-balancer, forward or address:\n"                                                \
    "\n"                                                                                           \
    "  kind: load-balancer\n"                                                                      \
    "  network: lan\n"                                                                             \
    "  listen_address: 192.0.2.80\n"                                                               \
    "  backends:\n"                                                                                \
    "  - {name: a, target_address: 192.0.2.4, target_port: 8080}\n"                                \
    "  ports:\n"                                                                                   \
    "  - {protocol: tcp, listen_port: 80, target_backend: [a]}\n"                                  \
    "\n"                                                                                           \
    "`lbctl export --format yaml` prints the existing records in this form.\n"                     \
    "\n"                                                                                           \
    "Nothing is changed unless all records are valid. Up to 1,000 changes and 1 MiB are\n"         \
    "one transaction. Values that the daemon filled in stay, and so does the state of a\n"         \
    "backend if the file names none. With --project, only uplinks may name another project,\n"     \
    "and --prune deletes only in that one. A record that exists already joins the set of --set\n"  \
    "only with --adopt."

#define NOTES_OF_DIFF                                                                              \
    "Takes the same files as `lbctl apply`, and changes nothing. The daemon checks each\n"         \
    "change. The exit code is 0 if the records match the files, and 5 if they differ."

#endif
