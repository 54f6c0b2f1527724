#include "daemon/own_files.h"

#include "node/state_file.h"
#include "node/state_stamp.h"

static int check_key(const struct state_dir *dir, struct error *error)
{
    struct certificate *certificate = NULL;
    int rv = certificate_load(dir, MEMBER_KEY_FILE, &certificate, error);

    if (rv == ERROR_NONE) {
        certificate_free(certificate);
    }
    return rv == ERROR_NOT_FOUND ? error_set(error, ERROR_CORRUPT, MEMBER_KEY_FILE " is missing")
                                 : rv;
}

/* A standalone server has no such file. */
static int check_directory(const struct state_dir *dir, const struct directory *directory,
                           struct error *error)
{
    struct directory_holder *stored = NULL;
    int rv;

    if (directory->n_members > 0 && !state_dir_has(dir, DIRECTORY_FILE)) {
        return error_set(error, ERROR_CORRUPT, DIRECTORY_FILE " is missing");
    }
    rv = directory_holder_open(dir, &stored, error);
    directory_holder_close(stored);
    return rv;
}

int own_files_check(const struct bring_up *parts, bool reads_disk, struct error *error)
{
    const struct state_dir *dir = node_state_dir(parts->node);
    const struct directory *directory = directory_get(parts->directory);
    int rv = node_check_files(parts->node, reads_disk, error);

    if (rv == ERROR_NONE) {
        rv = check_key(dir, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_directory(dir, directory, error);
    }
    if (rv != ERROR_NONE && state_file_is_unusable(error)) {
        error->code = rv = ERROR_CORRUPT;
    }
    directory_free(directory);
    return rv;
}

static int save_key(const struct bring_up *parts, struct error *error)
{
    struct certificate *certificate = tunnel_get_certificate(parts->tunnel);
    int rv = certificate_save(node_state_dir(parts->node), MEMBER_KEY_FILE, certificate, error);

    certificate_free(certificate);
    return rv;
}

/* An intact file stays, because it may be newer than what the parts have. */
int own_files_rewrite(void *data, struct error *error)
{
    const struct bring_up *parts = data;
    const struct state_dir *dir = node_state_dir(parts->node);
    const struct directory *directory = directory_get(parts->directory);
    struct error damage;
    int rv = check_key(dir, &damage) == ERROR_NONE ? ERROR_NONE : save_key(parts, error);

    if (rv == ERROR_NONE && directory->n_members > 0 &&
        check_directory(dir, directory, &damage) != ERROR_NONE) {
        rv = directory_holder_write(parts->directory, directory, error);
    }
    if (rv == ERROR_NONE && !parts->is_restored) {
        state_stamp_renew(dir);
    }
    directory_free(directory);
    return rv;
}
