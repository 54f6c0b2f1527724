#include "convert/shell_reader.h"

#include "convert/name_list.h"

#include <string.h>

/* Skips one character, or all that it quotes or encloses. */
static void skip_item(struct shell_reader *r, bool is_quoted, unsigned depth)
{
    const char *at = r->at;
    const char *opener = at + name_in_list(at, is_quoted ? "$(*, ${*" : "$(*, ${*, $'*");
    const bool is_text = *opener == '"' || *opener == '\'';
    const int closer = *opener == '(' ? ')' : *opener == '{' ? '}' : *opener;

    r->uses_own_path |= name_in_list(at, "$0*, ${0*, $BASH_SOURCE*, ${BASH_SOURCE*");
    r->at = opener + 1;
    if (*at == '\\' || name_in_list(at, "<<<*")) {
        r->at += at[1] != '\0';
        return;
    }
    if (opener == at && strchr(is_quoted ? "`" : "`\"'(", *at) == NULL) {
        /* A comment or a here-document in a substitution may have single quotes. */
        r->is_unclear |=
            !is_quoted && depth > 0 &&
            (name_in_list(at, "<<*") || (strchr(" \t\n", *at) != NULL && at[1] == '#'));
        return;
    }
    r->is_unclear |= depth == CONVERT_DEPTH_MAX;
    while (!r->is_unclear && *r->at != '\0' && *r->at != closer) {
        if (*at == '\'') {
            r->at++;
        } else {
            skip_item(r, is_text, depth + 1);
        }
    }
    r->is_unclear |= *r->at == '\0';
    r->at += *r->at != '\0';
}

static char *take_word(struct conversion *c, struct shell_reader *r)
{
    const char *start = r->at;

    /* The words of an array, as in a=(b c), are no command. */
    while (!r->is_unclear && (strchr(" \t\n;&|()<>", *r->at) == NULL ||
                              (*r->at == '(' && r->at > start && r->at[-1] == '='))) {
        skip_item(r, false, 0);
    }
    return conversion_copy(c, start, (size_t)(r->at - start));
}

static void skip_redirection(struct conversion *c, struct shell_reader *r)
{
    const bool is_here = strspn(r->at, "<") == 2;
    const bool strips_tabs = name_in_list(r->at, "<<-*");
    char *word;

    r->at += strips_tabs ? 3 : strspn(r->at, "<>&|");
    r->at += strspn(r->at, " \t");
    word = take_word(c, r);
    if (is_here) {
        word += strspn(word, "\"'\\");
        word[strcspn(word, "\"'")] = '\0';
        r->is_unclear |= r->delimiter != NULL;
        r->delimiter = word;
        r->strips_tabs = strips_tabs;
    }
}

static void skip_here_document(struct shell_reader *r)
{
    while (r->delimiter != NULL && !r->is_unclear) {
        const char *line = r->at + strspn(r->at, r->strips_tabs ? "\t" : "");
        const size_t size = strcspn(line, "\n");

        if (size == strlen(r->delimiter) && strncmp(line, r->delimiter, size) == 0) {
            r->delimiter = NULL;
        }
        r->is_unclear |= *line == '\0';
        r->at = line + size + (line[size] != '\0');
    }
}

bool shell_reader_next(struct conversion *c, struct shell_reader *r,
                       struct shell_command *ret_command)
{
    struct line_words *words = &ret_command->words;

    words->n_items = 0;
    while (!r->is_unclear && *r->at != '\0') {
        const char *start = r->at;
        const char *after_number = start + strspn(start, "0123456789");

        if (*start == ' ' || *start == '\t' || name_in_list(start, "\\\n*")) {
            r->at += *start == '\\' ? 2 : 1;
        } else if (*start == '#') {
            r->at += strcspn(start, "\n");
        } else if (name_in_list(after_number, "<*, >*") || name_in_list(start, "&>*")) {
            r->at = after_number;
            skip_redirection(c, r);
        } else if (strchr(";&|()\n", *start) == NULL) {
            const char *word = take_word(c, r);

            if (words->n_items > 0 || !name_in_list(word, "if, then, elif, else, do, {, !, exec")) {
                ret_command->start = words->n_items == 0 ? start : ret_command->start;
                ret_command->end = r->at;
                words->items[words->n_items++] = word;
                r->is_unclear |= words->n_items == CONVERT_WORDS_MAX;
            }
        } else if (words->n_items > 0) {
            break;
        } else if (*r->at++ == '\n') {
            skip_here_document(r);
        }
    }
    return !r->is_unclear && words->n_items > 0;
}
