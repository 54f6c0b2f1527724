/* Walks over the files of an import, each with the reader for its format. */
#include "ctl/args.h"
#include "ctl/files/import_dump.h"
#include "ctl/files/import_record.h"

#include <string.h>
#include <sys/stat.h>

/* So many files stay open between walks, so that replacing one doesn't affect the import. */
#define OPEN_FILES_MAX 64

static bool is_regular(const char *path)
{
    struct stat status;

    return strcmp(path, "-") != 0 && stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

static int walk_file(struct import_walk *walk, struct import_file *file,
                     struct lbstate_error *error)
{
    int rv;

    walk->file = file;
    walk->n_left = walk->report != NULL ? SIZE_MAX : file->n_records[walk->stage];
    if (walk->n_left == 0) {
        return LBSTATE_OK;
    }
    rv = walk->ctl->arguments->values[OPTION_INCUS_DUMP] != NULL ? import_read_dump(walk, error)
                                                                 : import_read(walk, error);
    if (rv == LBSTATE_OK && walk->report == NULL && walk->n_left > 0) {
        return client_fail(error, LBSTATE_REFUSED, "%s has changed during the import", file->name);
    }
    if (rv == LBSTATE_INVALID) {
        error->code = LBSTATE_REFUSED; /* The command line isn't at fault. */
        return LBSTATE_REFUSED;
    }
    return rv;
}

int import_walk(struct import_walk *walk, struct import_file *files, size_t n_files,
                struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < n_files; i++) {
        rv = walk_file(walk, &files[i], error);
        if (i >= OPEN_FILES_MAX && is_regular(files[i].path)) {
            import_file_close(&files[i]);
        }
    }
    return rv;
}

void import_file_close(struct import_file *file)
{
    reader_free(file->reader);
    import_dump_free(file->dump);
    file->reader = NULL;
    file->dump = NULL;
}
