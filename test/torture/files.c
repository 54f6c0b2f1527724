#include "test/torture/files.h"

#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OPEN_FOLDERS_MAX 8
#define HEAD_SIZE        32

/* The caller frees the result with globfree(). */
static glob_t match(const struct nodes *nodes, unsigned k, const char *pattern)
{
    char whole[FILES_PATH_SIZE];
    glob_t found = {0};

    snprintf(whole, sizeof whole, "%s/node%u/state/%s", nodes->dir, k, pattern);
    glob(whole, 0, NULL, &found);
    return found;
}

/* The engine prepares segments that have only zeros. */
static bool is_used(const char *path, struct stat *ret_status)
{
    static const char zeros[HEAD_SIZE];
    char head[HEAD_SIZE] = "";
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool is_read;

    if (fd < 0) {
        return false;
    }
    is_read = fstat(fd, ret_status) == 0 && S_ISREG(ret_status->st_mode) &&
              read(fd, head, sizeof head) > 0;
    close(fd);
    return is_read && memcmp(head, zeros, sizeof head) != 0;
}

bool files_find(const struct nodes *nodes, unsigned k, const char *pattern, struct rng *rng,
                char ret_path[FILES_PATH_SIZE])
{
    glob_t found = match(nodes, k, pattern);
    int64_t latest_ns = 0;
    unsigned n = 0;

    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct stat status;
        int64_t changed_ns;

        if (!is_used(found.gl_pathv[i], &status)) {
            continue;
        }
        n++;
        changed_ns = (int64_t)status.st_mtim.tv_sec * 1000000000 + status.st_mtim.tv_nsec;
        if (rng == NULL ? changed_ns >= latest_ns : rng_below(rng, n) == 0) {
            latest_ns = changed_ns;
            snprintf(ret_path, FILES_PATH_SIZE, "%s", found.gl_pathv[i]);
        }
    }
    globfree(&found);
    return n > 0;
}

size_t files_count(const struct nodes *nodes, unsigned k, const char *pattern)
{
    glob_t found = match(nodes, k, pattern);
    size_t n = found.gl_pathc;

    globfree(&found);
    return n;
}

static int delete_one(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    remove(path);
    return 0;
}

void files_delete(const struct nodes *nodes, unsigned k, const char *pattern)
{
    glob_t found = match(nodes, k, pattern);

    for (size_t i = 0; i < found.gl_pathc; i++) {
        nftw(found.gl_pathv[i], delete_one, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
    }
    globfree(&found);
}
