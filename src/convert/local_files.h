/* local_files.h - the files of --local-files, and the commands of keepalived that they run. */
#ifndef LBSTATE_CONVERT_LOCAL_FILES_H
#define LBSTATE_CONVERT_LOCAL_FILES_H

#include "convert/directive.h"

struct local_command {
    struct line_words words; /* The program and its arguments. */
    const char *user;
    const char *group; /* "": that of the user. */
};

/* Splits the first argument of D into words, as keepalived does. Returns NULL, or a sentence that says
 * why the result wouldn't run as its author has meant it. */
const char *local_command_split(struct conversion *c, const struct directive *d,
                                struct line_words *ret_words);

/* Makes the command of D, for which the arguments of USER from FIRST on name a user and a group. USER
 * may be NULL. False: it can't run, and D has an unsafe LOSS. */
bool local_command_read(struct conversion *c, struct directive *d, struct directive *user,
                        size_t first, enum loss loss, struct local_command *ret_command);

/* Lets COMMAND run the shell's TEXT, which gets the former words as "$@". If they are too many, D gets
 * an error. */
void local_command_wrap(struct conversion *c, struct directive *d, struct local_command *command,
                        const char *text);

/* Appends the words of a shell's command that runs COMMAND as its user. */
void local_command_append_shell(struct buffer *out, const struct local_command *command);

/* Appends the lines PROGRAM, USER and GROUP of a check's file. */
void local_command_append_check(struct buffer *out, const struct local_command *command);

/* Gives NODE the file at the absolute PATH; the node 0 stands for all. If it has another TEXT there
 * already, ORIGIN gets an error. IS_PRIVATE: the text may have passwords. */
void local_file_add(struct conversion *c, struct directive *origin, unsigned node, const char *path,
                    const char *text, bool is_private);

/* Returns the text that NODE has at PATH, or NULL. */
const char *local_file_find(const struct conversion *c, unsigned node, const char *path);

/* Returns all files. One that all nodes have alike comes once. */
struct convert_local_file *local_files_list(struct conversion *c);

#endif
