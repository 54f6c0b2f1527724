#include "cluster/own_key.h"

#include "tunnel/certificate.h"

#include <assert.h>
#include <stdio.h>

bool own_key_claim(struct own_key *key, struct task_state *task)
{
    struct cluster *c = task->task->cluster;

    if (c->key_changer != NULL && c->key_changer != task) {
        return false;
    }
    c->key_changer = key->task = task;
    return true;
}

static int save(void *data, struct error *error)
{
    const struct own_key *key = data;

    return certificate_save(key->task->task->cluster->options.state_dir, MEMBER_KEY_FILE,
                            key->certificate, error);
}

/* Uses the key even if the task's deadline has passed, because the next start would. */
static void on_saved(void *data, const struct error *error)
{
    struct own_key *key = data;
    struct cluster *c = key->task->task->cluster;

    key->task->busy = false;
    if (error->code != ERROR_NONE) {
        task_end(key->task, error);
        return;
    }
    tunnel_set_certificate(c->options.tunnel, key->certificate);
    certificate_free(c->options.certificate);
    c->options.certificate = certificate_ref(key->certificate);
    key->is_in_use = true;
}

void own_key_save(struct own_key *key)
{
    struct cluster *c = key->task->task->cluster;

    assert(c->key_changer == key->task);
    key->task->busy = true;
    key->job = (struct file_job){.data = key, .run = save, .done = on_saved};
    file_job_start(c, &key->job);
}

static int choose(struct own_key *key, const struct cluster *c, const char *name,
                  struct error *error)
{
    char subject[MEMBER_NAME_MAX + 2];

    if (c->has_entered) {
        return error_set(error, ERROR_CONFLICT,
                         "This server has just joined a cluster, and restarts as its member");
    }
    /* The key of a new state directory has a name, too, which a member could have. */
    snprintf(subject, sizeof subject, "@%.*s", MEMBER_NAME_MAX, name);
    if (!certificate_has_name(c->options.certificate, subject)) {
        return certificate_new(subject, &key->certificate, error);
    }
    /* It is saved again, because a failed save may have left another one in the file. */
    key->certificate = certificate_ref(c->options.certificate);
    return ERROR_NONE;
}

bool own_key_make(struct own_key *key, struct task_state *task, const char *name)
{
    struct error error;

    if (key->is_in_use) {
        return true;
    }
    if (!own_key_claim(key, task)) {
        return false;
    }
    if (choose(key, task->task->cluster, name, &error) != ERROR_NONE) {
        task_end(task, &error);
    } else {
        own_key_save(key);
    }
    return false;
}

void own_key_close(struct own_key *key)
{
    if (key->task != NULL) {
        struct cluster *c = key->task->task->cluster;

        c->key_changer = NULL;
        tasks_advance_soon(c);
    }
    certificate_free(key->certificate);
}
