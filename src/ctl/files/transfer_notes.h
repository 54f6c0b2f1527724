/* transfer_notes.h - the notes of --help for `export` and `import`. */
#ifndef LBSTATE_CTL_TRANSFER_NOTES_H
#define LBSTATE_CTL_TRANSFER_NOTES_H

#define NOTES_OF_EXPORT                                                                            \
    "Saves all projects, networks, load balancers, forwards, floating addresses, cluster\n"        \
    "groups, trusted certificates and the server's settings, as of one moment, for `lbctl\n"       \
    "import`. An existing FILE is replaced once the new one is complete. Without FILE, or with\n"  \
    "-, writes to standard output.\n"                                                              \
    "\n"                                                                                           \
    "A FILE *.yaml or *.yml gets YAML, which `lbctl apply` reads, too. Any other gets JSON.\n"     \
    "--format yaml writes shorter documents, only for `lbctl apply`. They are no exact backup.\n"  \
    "--project saves only that project, its networks with their records, and their uplinks.\n"     \
    "--local saves this member's own copy, which needs no majority of the members, and shows\n"    \
    "the time of its newest change."

#define NOTES_OF_IMPORT                                                                            \
    "A FILE (-: standard input) is JSON or YAML: an export of `lbctl export`, a preseed of\n"      \
    "Incus, or what Incus' API returns: an array of projects, an array of networks, an\n"          \
    "object whose keys are PROJECT/NETWORK and whose values are arrays of load balancers,\n"       \
    "or one object with any of these as \"projects\", \"networks\" and \"load_balancers\",\n"      \
    "and in the form of load balancers \"forwards\" and floating \"addresses\".\n"                 \
    "\n"                                                                                           \
    "With --incus-dump, a FILE is the output of `incus admin sql global .dump` or of `lbctl\n"     \
    "sql .dump`. A dump of Incus may not be exact for text with several line ends; the\n"          \
    "import names each such record.\n"                                                             \
    "\n"                                                                                           \
    "Records of exports, dumps and Incus' API are stored as they are. Other records are\n"         \
    "checked and completed like new ones. Unmanaged, pending, macvlan and sriov networks\n"        \
    "are skipped. --dry-run makes the same checks and changes nothing.\n"                          \
    "\n"                                                                                           \
    "Nothing is sent unless all files are well-formed and, with --project, contain no other\n"     \
    "project. An error with one record doesn't stop the others. An existing record is kept:\n"     \
    "if it differs, that is an error, unless --update replaces it. An interrupted import\n"        \
    "can be repeated."

#endif
