#include "status/problem_list.h"

#include "entity/traffic_status.mapper.h"

#include <assert.h>
#include <string.h>

static_assert(MEMBERS_MAX <= 64, "Each member of a problem has a bit of a uint64_t");

bool problem_list_add(struct problem_list *list, struct problem_text text, struct arena *arena,
                      struct traffic_problem **ret_problem)
{
    struct traffic_problem *problem;

    for (size_t i = 0; i < list->n_listed; i++) {
        problem = list->listed[i];
        if (strcmp(problem->text.cause, text.cause) == 0 &&
            strcmp(problem->text.remedy, text.remedy) == 0) {
            problem->last_members = 0;
            *ret_problem = problem;
            return true;
        }
    }
    if (list->n_listed == PROBLEMS_LISTED_MAX) {
        list->n_omitted++;
        *ret_problem = NULL;
        return true;
    }
    problem = arena_alloc(arena, sizeof *problem);
    text.cause = arena_strdup(arena, text.cause);
    text.remedy = arena_strdup(arena, text.remedy);
    if (problem == NULL || text.cause == NULL || text.remedy == NULL) {
        return false;
    }
    *problem = (struct traffic_problem){.text = text};
    list->listed[list->n_listed++] = problem;
    *ret_problem = problem;
    return true;
}

/* Returns the index of NAME. */
static size_t add_name(const char *names[MEMBERS_MAX], size_t *n_names, const char *name)
{
    for (size_t i = 0; i < *n_names; i++) {
        if (strcmp(names[i], name) == 0) {
            return i;
        }
    }
    assert(*n_names < MEMBERS_MAX);
    names[*n_names] = name;
    return (*n_names)++;
}

void problem_add_member(struct traffic_problem *problem, const char *name)
{
    problem->last_members |= UINT64_C(1) << add_name(problem->members, &problem->n_members, name);
}

void problem_add_holder(struct traffic_problem *problem, const char *name)
{
    add_name(problem->holders, &problem->n_holders, name);
}

bool problem_add_place(struct traffic_problem *problem, const struct held_address *place,
                       struct arena *arena)
{
    if (problem->n_places == problem->places_capacity) {
        size_t capacity = 2 * problem->n_places + PROBLEM_PLACES_MAX;
        struct held_address *places = arena_calloc(arena, capacity, sizeof *places);
        uint64_t *members = arena_calloc(arena, capacity, sizeof *members);

        if (places == NULL || members == NULL) {
            return false;
        }
        for (size_t i = 0; i < problem->n_places; i++) {
            places[i] = problem->places[i];
            members[i] = problem->place_members[i];
        }
        problem->places = places;
        problem->place_members = members;
        problem->places_capacity = capacity;
    }
    problem->place_members[problem->n_places] = problem->last_members;
    problem->places[problem->n_places++] = *place;
    return true;
}

void problem_repeat_place(struct traffic_problem *problem, size_t index)
{
    assert(index < problem->n_places);
    problem->place_members[index] |= problem->last_members;
}

size_t problem_get_place_members(const struct traffic_problem *problem, size_t index,
                                 const char *names[MEMBERS_MAX])
{
    size_t n = 0;

    assert(index < problem->n_places);
    for (size_t i = 0; i < problem->n_members; i++) {
        if ((problem->place_members[index] & UINT64_C(1) << i) != 0) {
            names[n++] = problem->members[i];
        }
    }
    return n;
}

bool problem_has_backend(const struct traffic_problem *problem)
{
    return problem->text.backend != NULL && problem->text.backend[0] != '\0';
}

const char *problem_first_member(const struct traffic_problem *problem)
{
    return problem->n_members > 0 ? problem->members[0] : "";
}

const char *problem_severity_name(enum problem_severity severity)
{
    return json_type_find(&status_problem_json, "severity")->names[severity];
}

enum problem_severity problems_verdict(const struct traffic_problems *problems)
{
    if (problems->lists[PROBLEM_ERROR].n_listed > 0) {
        return PROBLEM_ERROR;
    }
    return problems->lists[PROBLEM_UNKNOWN].n_listed > 0 ? PROBLEM_UNKNOWN : PROBLEM_WARNING;
}

void problems_show(struct traffic_problems *problems,
                   struct status_problem rows[PROBLEM_SEVERITIES * PROBLEMS_LISTED_MAX],
                   struct traffic_status *status)
{
    status->verdict = problems_verdict(problems);
    status->problems = rows;
    for (enum problem_severity severity = 0; severity < PROBLEM_SEVERITIES; severity++) {
        const struct problem_list *list = &problems->lists[severity];

        for (size_t i = 0; i < list->n_listed; i++) {
            struct traffic_problem *problem = list->listed[i];

            rows[status->n_problems++] =
                (struct status_problem){.severity = severity,
                                        .code = problem->text.code,
                                        .topic = problem->text.topic,
                                        .member = problem_first_member(problem),
                                        .members = problem->members,
                                        .n_members = problem->n_members,
                                        .holders = problem->holders,
                                        .n_holders = problem->n_holders,
                                        .n_addresses = problem->n_addresses,
                                        .places = problem->places,
                                        .n_places = problem->n_places,
                                        .backend = problem->text.backend,
                                        .cause = problem->text.cause,
                                        .remedy = problem->text.remedy,
                                        .since_s = problem->since_s};
        }
        status->omitted_problems += list->n_omitted;
    }
}
