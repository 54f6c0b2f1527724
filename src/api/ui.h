/* ui.h - the files of the web page, which the build takes from src/ui. */
#ifndef LBSTATE_API_UI_H
#define LBSTATE_API_UI_H

struct ui_file {
    const char *name; /* NULL ends the list. */
    const char *text;
};

extern const struct ui_file ui_files[];

#endif
