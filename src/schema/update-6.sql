-- The version tells that all members know what src/rules/additions.c lists.

ALTER TABLE store_changes ADD COLUMN project TEXT;
ALTER TABLE store_changes ADD COLUMN project_position INTEGER;
CREATE INDEX store_changes_projects ON store_changes (project, project_position)
    WHERE project IS NOT NULL;
