/* sysctl_files.h - which file of sysctl.d(5) decides a setting at the next boot. */
#ifndef LBSTATE_TRAFFIC_SYSCTL_FILES_H
#define LBSTATE_TRAFFIC_SYSCTL_FILES_H

#include <limits.h>
#include <stdbool.h>

struct sysctl_assignment {
    char path[PATH_MAX];
    long value;
};

/* Finds the assignment that wins. NAMES are those of one setting, with dots, and end with NULL. ROOT is
 * put before each folder. False: no readable file has the setting. Blocks. */
bool sysctl_files_find(const char *root, const char *const *names,
                       struct sysctl_assignment *ret_assignment);

#endif
