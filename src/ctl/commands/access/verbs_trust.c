/* The table of `lbctl trust`. */
#include "ctl/commands/access/trust.h"
#include "ctl/commands/verb_notes.h"
#include "ctl/verbs.h"

#define OPTIONS_OF_RIGHTS                                                                          \
    WITH(OPTION_CLIENT_TYPE), WITH(OPTION_RESTRICTED), WITH(OPTION_PROJECTS),                      \
        WITH(OPTION_DESCRIPTION)

#define NOTES_OF_RIGHTS                                                                            \
    "Without --restricted and --type the client is an administrator.\n"                            \
    "With --type registration it may only register backends in its --projects."
#define NOTES_OF_CLIENT "CLIENT is a name, or at least six digits of a fingerprint."

const struct verb verbs_trust[] = {
    {.name = "add",
     .summary = "Create and print a token for a new client",
     .run = verb_trust_add,
     .words = "NAME",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = {OPTIONS_OF_RIGHTS},
     .notes = "The client runs lbctl remote add or incus remote add with it. A token can be used\n"
              "once and can't be shown again. " NOTES_OF_RIGHTS,
     .example = "lbctl trust add bob --restricted --projects web"},
    {.name = "add-certificate",
     .summary = "Trust the certificate in a file",
     .run = verb_trust_add_certificate,
     .words = "FILE|-",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = {OPTIONS_OF_RIGHTS, WITH(OPTION_NAME)},
     .notes = NOTES_OF_RIGHTS,
     .example = "lbctl trust add-certificate prometheus.crt --type metrics"},
    {.name = "edit",
     .summary = "Change a client's name and rights as YAML",
     .run = verb_trust_edit,
     .words = "CLIENT",
     .n_words_min = 1,
     .n_words_max = 1,
     .notes = NOTES_OF_CLIENT "\n\n" NOTES_OF_EDIT,
     .example = "lbctl trust show bob >bob.yaml\nlbctl trust edit bob <bob.yaml"},
    {.name = "get-fingerprint",
     .summary = "Print the fingerprint of the server's certificate",
     .run = verb_trust_get_fingerprint,
     .words = "",
     .example = "lbctl trust get-fingerprint"},
    {.name = "list",
     .alias = "ls",
     .summary = "List the trusted certificates",
     .run = verb_trust_list,
     .words = "",
     .options = {WITH(OPTION_COLUMNS)},
     .notes = "Columns: n name, t type, r restricted, p projects, d description, f fingerprint,\n"
              "e expiry date. Tables have all, but leave out e and d if they are too wide.\n"
              "compact and markdown have ntdferp. csv has ntdfe, so ask for r and p to tell a\n"
              "tenant from an administrator.",
     .example = "lbctl trust list"},
    {.name = "list-tokens",
     .summary = "List the unused tokens of clients",
     .run = verb_trust_list_tokens,
     .words = "",
     .options = {WITH(OPTION_COLUMNS)},
     .notes = "Columns: n name, t type, r restricted, p projects, C creation, E expiry.\n"
              "compact and markdown have nEtrp, and csv has nE.",
     .example = "lbctl trust list-tokens"},
    {.name = "remove",
     .alias = "rm",
     .summary = "Remove certificates, and end their connections",
     .run = verb_trust_remove,
     .words = "CLIENT...",
     .n_words_min = 1,
     .n_words_max = SIZE_MAX,
     .notes = NOTES_OF_CLIENT,
     .example = "lbctl trust remove bob"},
    {.name = "revoke-token",
     .summary = "Revoke the unused tokens of a client",
     .run = verb_trust_revoke_token,
     .words = "NAME",
     .n_words_min = 1,
     .n_words_max = 1,
     .example = "lbctl trust add carol\nlbctl trust revoke-token carol"},
    {.name = "set",
     .summary = "Change a client's name or rights",
     .run = verb_trust_set,
     .words = "CLIENT key=value...",
     .n_words_min = 2,
     .n_words_max = SIZE_MAX,
     .notes = NOTES_OF_CLIENT "\n"
                              "\n"
                              "Keys:\n"
                              "  name         the name in lists and in the history\n"
                              "  type         client, read-only, registration or metrics\n"
                              "  restricted   true or false\n"
                              "  projects     the projects of a restricted client, with commas\n"
                              "  description  any text",
     .example = "lbctl trust set bob type=read-only"},
    {.name = "show",
     .summary = "Show a certificate with its rights",
     .run = verb_trust_show,
     .words = "CLIENT",
     .n_words_min = 1,
     .n_words_max = 1,
     .notes = NOTES_OF_CLIENT,
     .example = "lbctl trust show bob"},
    {.name = NULL},
};
