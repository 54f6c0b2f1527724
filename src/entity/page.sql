-- Named queries for the pages of lists and exports that mapper/kind.h lacks. Each returns the next
-- N_ROWS records after the one with the name AFTER. A key's project is "" unless the page has the
-- networks of several projects; those are ordered by project first.

-- name: network.page_of_all :many row=page_key
-- params: after_project text, after text, n_rows integer
-- columns: id integer, project text, name text
SELECT n.id, p.name AS project, n.name
FROM projects AS p CROSS JOIN networks AS n ON n.project_id = p.id
WHERE p.name >= :after_project AND n.name > CASE WHEN p.name = :after_project THEN :after ELSE '' END
ORDER BY p.name, n.name LIMIT :n_rows;

-- name: network.page_of_granted :many row=page_key
-- params: projects json, after_project text, after text, n_rows integer
SELECT n.id, p.name AS project, n.name
FROM projects AS p CROSS JOIN networks AS n ON n.project_id = p.id
WHERE p.name IN (SELECT value FROM json_each(:projects) WHERE value >= :after_project)
    AND n.name > CASE WHEN p.name = :after_project THEN :after ELSE '' END
ORDER BY p.name, n.name LIMIT :n_rows;

-- name: project.page_of_granted :many row=page_key
-- params: projects json, after text, n_rows integer
SELECT id, CAST('' AS TEXT) AS project, name FROM projects
WHERE name IN (SELECT value FROM json_each(:projects) WHERE value > :after)
ORDER BY name LIMIT :n_rows;

-- Has the networks of a project, and those of the default project in SHARED that they don't hide.
-- name: network.page :many row=page_key
-- params: project_id integer?, shared json, after text, n_rows integer
SELECT id, CAST('' AS TEXT) AS project, name FROM networks
WHERE project_id = :project_id AND name > :after
UNION ALL
SELECT id, CAST('' AS TEXT), name FROM networks
WHERE project_id = (SELECT id FROM projects WHERE name = 'default')
    AND name IN (SELECT value FROM json_each(:shared) WHERE value > :after)
    AND NOT EXISTS (SELECT 1 FROM networks AS own
        WHERE own.project_id = :project_id AND own.name = networks.name)
ORDER BY 3 LIMIT :n_rows;

-- Has only the default group, or only the others.
-- name: cluster_group.export :many row=page_key scan=cluster_groups
-- params: is_default bool, after text, n_rows integer
SELECT id, CAST('' AS TEXT) AS project, name FROM cluster_groups
WHERE name > :after AND (name = 'default') = :is_default ORDER BY name LIMIT :n_rows;

-- PROJECT is NULL for all, here and below.
-- name: project.export :many row=page_key scan=projects
-- params: project text?, after text, n_rows integer
SELECT id, CAST('' AS TEXT) AS project, name FROM projects
WHERE name > :after AND (:project IS NULL OR name = :project) ORDER BY name LIMIT :n_rows;

-- Has the uplinks in PROJECT, and those that its networks use. The types 0 and 4 are NETWORK_BRIDGE
-- and NETWORK_PHYSICAL.
-- name: network.export_uplinks :many row=page_key scan=p
-- params: project text?, after_project text, after text, n_rows integer
SELECT n.id, p.name AS project, n.name
FROM projects AS p CROSS JOIN networks AS n ON n.project_id = p.id
WHERE p.name >= :after_project AND n.name > CASE WHEN p.name = :after_project THEN :after ELSE '' END
    AND n.type IN (0, 4) AND (:project IS NULL OR p.name = :project OR EXISTS (
        SELECT 1 FROM networks AS behind CROSS JOIN projects AS own ON own.id = behind.project_id
        WHERE behind.uplink_id = n.id AND own.name = :project))
ORDER BY p.name, n.name LIMIT :n_rows;

-- Has the other networks: those that have frontends.
-- name: network.export :many row=page_key scan=p
-- params: project text?, after_project text, after text, n_rows integer
SELECT n.id, p.name AS project, n.name
FROM projects AS p CROSS JOIN networks AS n ON n.project_id = p.id
WHERE p.name >= :after_project AND n.name > CASE WHEN p.name = :after_project THEN :after ELSE '' END
    AND (:project IS NULL OR p.name = :project) AND NOT n.type IN (0, 4)
ORDER BY p.name, n.name LIMIT :n_rows;
