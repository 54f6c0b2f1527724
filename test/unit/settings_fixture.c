#include "test/unit/settings_fixture.h"

#include "test/lib/cmocka_all.h"
#include "test/lib/token_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ARGS_MAX 16

struct daemon_settings settings;

int read_args(struct error *error, enum daemon_action *action, const char *const args[])
{
    char *argv[ARGS_MAX] = {(char *)"lbstated"};
    int argc = 1;

    for (; args[argc - 1] != NULL; argc++) {
        argv[argc] = (char *)args[argc - 1];
    }
    argv[argc] = NULL;
    return daemon_settings_read(argc, argv, &settings, action, error);
}

void make_file(const char *data, size_t size, char path[32])
{
    int fd;

    strcpy(path, "/tmp/lbstate-test-XXXXXX");
    fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, data, size), size);
    close(fd);
}

const char *make_token(struct buffer *text)
{
    struct join_token token = {.name = "n4", .n_addresses = MEMBERS_MAX};
    struct error error;

    memset(token.fingerprint, 'a', PIN_TEXT_SIZE - 1);
    memset(token.secret, 0x5a, sizeof token.secret);
    snprintf(token.expires_at, sizeof token.expires_at, "2026-12-17T20:00:00Z");
    for (size_t i = 0; i < token.n_addresses; i++) {
        snprintf(token.addresses[i], sizeof token.addresses[i], "member-%zu.example.org:8443", i);
    }
    join_token_encode(&token, text);
    assert_non_null(buffer_string(text));
    assert_int_equal(join_token_decode(text->data, &token, &error), ERROR_NONE);
    return text->data;
}
