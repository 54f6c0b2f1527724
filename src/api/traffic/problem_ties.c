#include "api/traffic/problem_ties.h"

#include "records/traffic_ties.h"
#include "rules/text.h"

static void warn_of_tie(struct problem_search *search, const struct tie *tie,
                        enum finding_code code, const struct finding_fields *fields)
{
    char address[IP_TEXT_SIZE];
    struct traffic_place place = {tie->project, tie->network, NULL};

    ip_format(&tie->address, address);
    place.address = search_say(search, "%s", address);
    search_add_place(search, search_add(search, code, NULL, fields), &place);
}

static void check_with(struct problem_search *search, const struct tie *tie)
{
    char with[IP_TEXT_SIZE];
    struct db_rows networks = {.n_rows = 0};

    ip_format(&tie->with, with);
    if (search->rv == ERROR_NONE) {
        search->rv = traffic_ties_find_networks(search->tx, &tie->with, &networks, search->error);
    }
    if (networks.n_rows == 0) {
        warn_of_tie(search, tie, CODE_WITH_NAMES_NO_RECORD, FIELDS(.address = with));
    } else if (tie->is_ignored) {
        warn_of_tie(search, tie, CODE_WITH_GROUP_TOO_LARGE,
                    FIELDS(.address = with, .limit = TIES_GROUP_MAX));
    }
}

static void check_prefer(struct problem_search *search, const struct tie *tie)
{
    const struct traffic_members *members = &search->request->summary.summary.members;
    struct text_list names;
    const char *name;

    if (!text_list_init(&names, tie->prefer)) {
        search_lack_memory(search);
        return;
    }
    do {
        name = text_list_next(&names);
    } while (name != NULL && traffic_members_find_name(members, name) != NULL);
    if (name != NULL) {
        warn_of_tie(search, tie, CODE_PREFER_NAMES_NO_MEMBER,
                    FIELDS(.member = search_say(search, "%.64s", name)));
    } else if (strcmp(tie->prefer, tie->first->group_prefer) != 0) {
        warn_of_tie(search, tie, CODE_PREFER_DIFFERS_IN_GROUP, NULL);
    }
    text_list_close(&names);
}

void problem_ties_check(struct problem_search *search)
{
    struct ties ties = {0};

    if (search->rv == ERROR_NONE) {
        search->rv = traffic_ties_read(search->tx, &ties, search->error);
    }
    for (size_t i = 0; i < ties.n; i++) {
        if (ties.all[i].with.family != 0) {
            check_with(search, &ties.all[i]);
        }
        if (ties.all[i].prefer[0] != '\0') {
            check_prefer(search, &ties.all[i]);
        }
    }
}
