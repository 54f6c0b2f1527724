-- Named queries on projects.

-- Returns the revision from which the project has had its name.
-- name: project.start :optional
-- params: name text
-- columns: revision integer
SELECT CAST(coalesce(s.revision, 0) AS INTEGER)
FROM projects AS p LEFT JOIN projects_starts AS s USING (id) WHERE p.name = :name;

-- Returns the bytes of the project's records. The constants stand for a row's indexes, and for its
-- holder and health.
-- name: project.measure :one
-- params: name text
-- columns: size integer
SELECT CAST(total(512 + length(CAST(n.description AS BLOB))
    + (SELECT total(64 + 2 * length(CAST(key AS BLOB)) + length(CAST(value AS BLOB)))
        FROM networks_config WHERE network_id = n.id)
    + (SELECT total(512 + length(CAST(description || config || backends || ports AS BLOB)))
        FROM networks_load_balancers WHERE network_id = n.id)
    + (SELECT total(512 + length(CAST(description || config || ports AS BLOB)))
        FROM networks_forwards WHERE network_id = n.id)) AS INTEGER)
FROM projects AS p CROSS JOIN networks AS n ON n.project_id = p.id WHERE p.name = :name;

-- Returns the values of restricted.networks.subnets that may name UPLINK.
-- name: store.restricted_subnets :many row=project_subnets sort=allowed
-- params: uplink text
-- columns: project text, subnets text
SELECT CAST(p.name AS TEXT) AS project, CAST(c.value AS TEXT) AS subnets
FROM projects_config AS c CROSS JOIN projects AS p ON c.project_id = p.id
WHERE c.key = 'restricted.networks.subnets' AND instr(c.value, :uplink || ':') > 0 ORDER BY p.name;

-- True: a restricted certificate can write the project's records.
-- name: store.project_has_tenant :one
-- params: project_id integer
-- columns: has_tenant bool
SELECT EXISTS (SELECT 1 FROM client_certificates_projects
    CROSS JOIN client_certificates AS t ON t.id = client_certificate_id
    WHERE project_id = :project_id AND t.type = 'client' AND t.restricted);

-- Returns traffic.targets of the networks in such projects.
-- name: store.bounds_of_tenants :many row=tenant_bounds scan=client_certificates_projects
-- columns: network_id integer, targets text, project text
SELECT n.id AS network_id, CAST(c.value AS TEXT) AS targets, CAST(p.name AS TEXT) AS project
FROM projects AS p CROSS JOIN networks AS n ON n.project_id = p.id
CROSS JOIN networks_config AS c ON c.network_id = n.id
WHERE c.key = 'traffic.targets' AND p.id IN (SELECT project_id FROM client_certificates_projects
    CROSS JOIN client_certificates AS t ON t.id = client_certificate_id
    WHERE t.type = 'client' AND t.restricted);
