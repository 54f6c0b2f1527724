/* sysctl_files.h - which file of sysctl.d(5) decides a setting at the next boot. */
#ifndef LBSTATE_TRAFFIC_SYSCTL_FILES_H
#define LBSTATE_TRAFFIC_SYSCTL_FILES_H

#include <limits.h>
#include <stdbool.h>

struct sysctl_assignment {
    char path[PATH_MAX];
    long value;
};

/* Finds the last assignment to a setting, whose dotted aliases are NAMES, ending with NULL. ROOT is
 * a prefix for each folder. Returns false if no readable file has the setting. Blocks. */
bool sysctl_files_find(const char *root, const char *const *names,
                       struct sysctl_assignment *ret_assignment);

#endif
