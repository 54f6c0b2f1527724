/* Rights, and the reading of tokens. test/integration/rights.py has them in a cluster. */
#include "rules/records/certificate.h"
#include "rules/records/rights.h"
#include "test/lib/cmocka_all.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

static const char *const projects[] = {"p1", "p2"};

enum { NONE, METRICS, READS_P1, READS_ALL, HAS_NOTHING, HAS_P1, HAS_P2, HAS_BOTH, ALL, N_KINDS };

static const struct rights kinds[N_KINDS] = {
    [NONE] = {.type = RIGHTS_NONE},
    [METRICS] = {.type = RIGHTS_METRICS},
    [READS_P1] = {RIGHTS_READ_ONLY, true, projects, 1, NULL, 0},
    [READS_ALL] = {.type = RIGHTS_READ_ONLY},
    [HAS_NOTHING] = {.type = RIGHTS_CLIENT, .is_restricted = true},
    [HAS_P1] = {RIGHTS_CLIENT, true, projects, 1, NULL, 0},
    [HAS_P2] = {RIGHTS_CLIENT, true, projects + 1, 1, NULL, 0},
    [HAS_BOTH] = {RIGHTS_CLIENT, true, projects, 2, NULL, 0},
    [ALL] = {.type = RIGHTS_CLIENT},
};

static void each_loss_of_a_right_is_noticed(void **state)
{
    /* A row has an x in the column of each kind that it covers. */
    static const char *const covers[N_KINDS] = {
        [NONE] = "x........",      [METRICS] = "xx.......",     [READS_P1] = "x.x......",
        [READS_ALL] = "xxxx.....", [HAS_NOTHING] = "x...x....", [HAS_P1] = "x.x.xx...",
        [HAS_P2] = "x...x.x..",    [HAS_BOTH] = "x.x.xxxx.",    [ALL] = "xxxxxxxxx",
    };

    (void)state;
    for (size_t i = 0; i < N_KINDS; i++) {
        for (size_t j = 0; j < N_KINDS; j++) {
            if (rights_cover(&kinds[i], &kinds[j]) != (covers[i][j] == 'x')) {
                fail_msg("row %zu, column %zu", i, j);
            }
        }
    }
}

static void only_named_projects_are_reached(void **state)
{
    static const char reach_p1[N_KINDS + 1] = "..xx.x.xx";

    (void)state;
    for (size_t i = 0; i < N_KINDS; i++) {
        assert_int_equal(rights_have_project(&kinds[i], "p1"), reach_p1[i] == 'x');
        assert_int_equal(rights_have_project(&kinds[i], "p"), i == READS_ALL || i == ALL);
        assert_int_equal(rights_are_all(&kinds[i]), i == ALL);
    }
    assert_true(rights_have_project(NULL, "p1") && rights_are_all(NULL));
    assert_false(rights_have_project(&rights_none, ""));
}

/* Returns the result for the token whose JSON has SECRET and PADDING blanks, and which ends in END. */
static int read_token(const char *secret, int padding, const char *end,
                      char ret_hash[CERTIFICATE_FINGERPRINT_SIZE])
{
    static char json[CERTIFICATE_TOKEN_SIZE_MAX];
    static char token[2 * CERTIFICATE_TOKEN_SIZE_MAX];
    struct error error = ERROR_INIT;
    int size = snprintf(json, sizeof json, "{\"secret\":\"%s\"%*s}", secret, padding, "");

    size = EVP_EncodeBlock((unsigned char *)token, (const unsigned char *)json, size);
    snprintf(token + size, sizeof token - (size_t)size, "%s", end);
    return certificate_read_token(token, ret_hash, &error);
}

static void a_token_is_found_by_the_hash_of_its_secret(void **state)
{
    const int room = CERTIFICATE_TOKEN_SIZE_MAX / 4 * 3 - (int)strlen("{\"secret\":\"\"}") - 64;
    char secret[CERTIFICATE_SECRET_SIZE];
    char stored[CERTIFICATE_FINGERPRINT_SIZE];
    char hash[CERTIFICATE_FINGERPRINT_SIZE];
    struct error error = ERROR_INIT;

    (void)state;
    assert_int_equal(certificate_make_secret(secret, stored, &error), ERROR_NONE);
    for (int padding = 0; padding < 3; padding++) {
        assert_int_equal(read_token(secret, padding, "\n", hash), ERROR_NONE);
        assert_string_equal(hash, stored);
    }
    /* What a dump shows is of no use. */
    assert_int_equal(read_token(stored, 0, "", hash), ERROR_NONE);
    assert_string_not_equal(hash, stored);

    assert_int_equal(read_token(secret, room, "", hash), ERROR_NONE);
    assert_int_equal(read_token(secret, room + 1, "", hash), ERROR_FORBIDDEN);
    assert_int_equal(read_token(secret, 0, "AAAA", hash), ERROR_FORBIDDEN);
    assert_int_equal(read_token(secret + 1, 0, "", hash), ERROR_FORBIDDEN);
    assert_int_equal(read_token("", 0, "", hash), ERROR_FORBIDDEN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_loss_of_a_right_is_noticed),
        cmocka_unit_test(only_named_projects_are_reached),
        cmocka_unit_test(a_token_is_found_by_the_hash_of_its_secret),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
