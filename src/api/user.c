#include "api/user.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/thread.h"

#include <pwd.h>
#include <stdio.h>
#include <string.h>

#define FRESH_US (10 * UINT64_C(1000000))

struct user {
    uid_t uid;
    uint64_t started_us;       /* Of the last lookup; 0: the entry is unused. */
    bool is_running;           /* A thread looks UID up, so the entry can't be reused. */
    char name[USER_NAME_SIZE]; /* "": no lookup has ended. */
};

/* Static, because a lookup can't be canceled and may outlive every other object. */
static struct user cache[USER_CACHE_MAX];
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void name_by_number(uid_t uid, char out[USER_NAME_SIZE])
{
    snprintf(out, USER_NAME_SIZE, "uid=%u", (unsigned)uid);
}

static void *look_up(void *arg)
{
    struct user *user = arg;
    struct passwd entry;
    struct passwd *found = NULL;
    char memory[4096];
    int rv = getpwuid_r(user->uid, &entry, memory, sizeof memory, &found);

    pthread_mutex_lock(&mutex);
    if (rv == 0 && found != NULL && strlen(found->pw_name) < USER_NAME_SIZE) {
        snprintf(user->name, USER_NAME_SIZE, "%s", found->pw_name);
    } else {
        name_by_number(user->uid, user->name);
    }
    user->is_running = false;
    pthread_mutex_unlock(&mutex);
    return NULL;
}

static void start_lookup(struct user *user)
{
    struct error error;
    pthread_t thread;

    user->started_us = clock_monotonic_us();
    user->is_running = thread_start(&thread, "user", look_up, user, &error) == ERROR_NONE;
    if (user->is_running) {
        pthread_detach(thread);
    } else {
        log_event(LOG_LEVEL_WARNING, "api", "Failed looking up the name of a user",
                  LOG_INTEGER("uid", user->uid), LOG_TEXT("error", error.message));
    }
}

/* Returns the entry of UID; a new one replaces the oldest. NULL: all entries have running lookups.
 * The caller holds the mutex. */
static const struct user *get_user(uid_t uid)
{
    struct user *oldest = NULL;

    for (struct user *user = cache; user < cache + USER_CACHE_MAX; user++) {
        if (user->started_us != 0 && user->uid == uid) {
            if (!user->is_running && clock_monotonic_us() - user->started_us >= FRESH_US) {
                start_lookup(user);
            }
            return user;
        }
        if (!user->is_running && (oldest == NULL || user->started_us < oldest->started_us)) {
            oldest = user;
        }
    }
    if (oldest != NULL) {
        *oldest = (struct user){.uid = uid};
        start_lookup(oldest);
    }
    return oldest;
}

void user_name(uid_t uid, char out[USER_NAME_SIZE])
{
    const struct user *user;

    pthread_mutex_lock(&mutex);
    user = get_user(uid);
    if (user != NULL && user->name[0] != '\0') {
        memcpy(out, user->name, USER_NAME_SIZE);
    } else {
        name_by_number(uid, out);
    }
    pthread_mutex_unlock(&mutex);
}

bool user_is_pending(uid_t uid)
{
    const struct user *user;
    bool is_pending;

    pthread_mutex_lock(&mutex);
    user = get_user(uid);
    is_pending = user != NULL && user->is_running && user->name[0] == '\0' &&
                 clock_monotonic_us() - user->started_us < USER_WAIT_MS * UINT64_C(1000);
    pthread_mutex_unlock(&mutex);
    return is_pending;
}
