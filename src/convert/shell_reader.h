/* shell_reader.h - finds the simple commands of a shell script, outside quotes, comments,
 * substitutions and here-documents. */
#ifndef LBSTATE_CONVERT_SHELL_READER_H
#define LBSTATE_CONVERT_SHELL_READER_H

#include "convert/directive.h"

struct shell_reader {
    const char *at;        /* The rest of the script. */
    const char *delimiter; /* Of a here-document that begins in the next line, or NULL. */
    bool strips_tabs;      /* That here-document has <<-. */
    bool is_unclear;       /* The reader can't follow the syntax, and has stopped. */
    bool uses_own_path;
};

struct shell_command {
    struct line_words words; /* As written, without redirections and keywords such as `then`. */
    const char *start;       /* Of the first word in the script. */
    const char *end;         /* Of the last word. */
};

/* False: there is no further command. */
bool shell_reader_next(struct conversion *c, struct shell_reader *reader,
                       struct shell_command *ret_command);

#endif
