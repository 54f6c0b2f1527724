/* lbctl cluster group: the verbs for groups of members. */
#include "ctl/commands/create.h"
#include "ctl/commands/edit.h"
#include "ctl/commands/list.h"
#include "ctl/commands/record.h"

static const struct file_kind *const kind = &file_kinds[FILE_KIND_CLUSTER_GROUP];

static const char edit_notes[] =
    "### This is the group as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### Each member belongs to at least one group. For example:\n"
    "### description: the machines of rack 1\n"
    "### members:\n"
    "### - n1\n"
    "### - n2\n";

static int path_of(struct ctl *ctl, const char *name, char **ret_path, struct lbstate_error *error)
{
    (void)ctl;
    return lbstate_path(ret_path, error, "1.0", "cluster", "groups", name, NULL);
}

static int group_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return path_of(ctl, ctl->arguments->words[0], ret_path, error);
}

static void write_members(struct buffer *out, const json_t *group)
{
    list_write_count(out, group, "members");
}

static const struct list_column columns[] = {{'n', "NAME", list_write_name},
                                             {'d', "DESCRIPTION", list_write_description},
                                             {'m', "MEMBERS", write_members},
                                             {'\0', NULL, NULL}};

int verb_cluster_group_list(struct ctl *ctl, struct lbstate_error *error)
{
    return list_show(ctl, "/1.0/cluster/groups?recursion=1", columns, "ndm", error);
}

int verb_cluster_group_show(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show(ctl, group_path, error);
}

int verb_cluster_group_create(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    int rv = create_record(ctl, "/1.0/cluster/groups", kind, NULL, error);

    return rv == LBSTATE_OK ? format_done(ctl, "Cluster group ", name, " created", error) : rv;
}

int verb_cluster_group_edit(struct ctl *ctl, struct lbstate_error *error)
{
    return edit_record(ctl, group_path, kind, edit_notes, error);
}

int verb_cluster_group_rename(struct ctl *ctl, struct lbstate_error *error)
{
    return record_rename(ctl, group_path, "Cluster group ", error);
}

int verb_cluster_group_delete(struct ctl *ctl, struct lbstate_error *error)
{
    return record_delete_each(ctl, 0, path_of, "Cluster group ", error);
}
