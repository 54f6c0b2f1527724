#include "rules/records/rights.h"

#include <string.h>

const struct rights rights_none = {.type = RIGHTS_NONE, .is_restricted = true};

static const char *const type_names[] = {
    [RIGHTS_NONE] = "",
    [RIGHTS_METRICS] = "metrics",
    [RIGHTS_READ_ONLY] = "read-only",
    [RIGHTS_REGISTRATION] = "registration",
    [RIGHTS_CLIENT] = "client",
};

const char *rights_type_name(enum rights_type type)
{
    return type_names[type];
}

enum rights_type rights_type_parse(const char *name)
{
    for (enum rights_type type = RIGHTS_METRICS; type <= RIGHTS_CLIENT; type++) {
        if (strcmp(type_names[type], name) == 0) {
            return type;
        }
    }
    return RIGHTS_NONE;
}

bool rights_are_all(const struct rights *rights)
{
    return rights == NULL || (rights->type == RIGHTS_CLIENT && !rights->is_restricted);
}

bool rights_are_restricted(const struct rights *rights)
{
    return rights != NULL && (rights->is_restricted || rights->type < RIGHTS_READ_ONLY);
}

bool rights_have_project(const struct rights *rights, const char *project)
{
    if (!rights_are_restricted(rights)) {
        return true;
    }
    for (size_t i = 0; rights->type >= RIGHTS_READ_ONLY && i < rights->n_projects; i++) {
        if (strcmp(rights->projects[i], project) == 0) {
            return true;
        }
    }
    return false;
}

int rights_check_project(const struct rights *rights, const char *project, struct error *error)
{
    if (rights_have_project(rights, project)) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_FORBIDDEN, "User does not have permission for project \"%s\"", project);
    return error_in_field(error, "project");
}

bool rights_cover(const struct rights *rights, const struct rights *other)
{
    if (other->type == RIGHTS_NONE) {
        return true;
    }
    if (rights->type < other->type) {
        return false;
    }
    /* The metrics are about all projects. */
    if (!other->is_restricted) {
        return !rights->is_restricted;
    }
    for (size_t i = 0; i < other->n_projects; i++) {
        if (!rights_have_project(rights, other->projects[i])) {
            return false;
        }
    }
    return true;
}

const struct rights *rights_copy(const struct rights *rights, struct arena *arena)
{
    struct rights *copy = arena_calloc(arena, 1, sizeof *copy);
    const char **projects = arena_calloc(arena, rights->n_projects, sizeof *projects);

    if (copy == NULL || projects == NULL) {
        return NULL;
    }
    *copy = *rights;
    copy->projects = projects;
    for (size_t i = 0; i < rights->n_projects; i++) {
        projects[i] = arena_strdup(arena, rights->projects[i]);
        if (projects[i] == NULL) {
            return NULL;
        }
    }
    copy->name = rights->name == NULL ? NULL : arena_strdup(arena, rights->name);
    return copy->name == NULL && rights->name != NULL ? NULL : copy;
}
