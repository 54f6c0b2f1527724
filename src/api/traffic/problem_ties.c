#include "api/traffic/problem_ties.h"

#include "records/traffic_ties.h"
#include "rules/text.h"

static void warn_of_tie(struct problem_search *search, const struct tie *tie, const char *cause,
                        const char *remedy)
{
    char address[IP_TEXT_SIZE];
    struct traffic_place place = {tie->project, tie->network, NULL};

    ip_format(&tie->address, address);
    place.address = search_say(search, "%s", address);
    search_add_place(search,
                     search_add(search, PROBLEM_WARNING, finding_topic_name(FINDING_RECORD), NULL,
                                cause, remedy),
                     &place);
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
        warn_of_tie(search, tie,
                    search_say(search, TIES_WITH_KEY " names %s, which no served record has", with),
                    "Create that record, or correct the key");
    } else if (tie->is_ignored) {
        warn_of_tie(
            search, tie,
            search_say(search,
                       TIES_WITH_KEY
                       "=%s has no effect, because at most %d addresses can be tied together",
                       with, TIES_GROUP_MAX),
            "Unset the key of some of them");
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
        warn_of_tie(search, tie,
                    search_say(search, TIES_PREFER_KEY " names %.64s, which is no member", name),
                    "Correct the key; `lbctl cluster list` shows the members");
    } else if (strcmp(tie->prefer, tie->first->group_prefer) != 0) {
        warn_of_tie(search, tie,
                    TIES_PREFER_KEY " has no effect, because a tied address has another value",
                    "Give the key to only one of the addresses that " TIES_WITH_KEY " connects");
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
