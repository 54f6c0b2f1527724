-- Named queries that count the records of a whole database.

-- Returns a text such as "2 networks, 1 load balancer"; "" for a new database. core.https_address is
-- a server setting, too.
-- name: store.holdings :one kinds=network scan=projects,networks,r,config,cluster_groups
-- params: n_https_addresses integer, n_certificates integer
-- columns: text text
WITH counts (n, one, many) AS (VALUES
    ((SELECT count(*) FROM projects WHERE name <> 'default'), 'project', 'projects'),
    ((SELECT count(*) FROM networks), 'network', 'networks'),
    {((SELECT count(r.id) FROM $T AS r), '$N', '$P');,},
    ((SELECT count(*) + :n_https_addresses FROM config), 'server setting', 'server settings'),
    (:n_certificates, 'trusted certificate', 'trusted certificates'),
    ((SELECT count(*) FROM projects WHERE name = 'default' AND revision > 0),
        'change of project default', 'changes of project default'),
    ((SELECT count(*) FROM cluster_groups WHERE name <> 'default'), 'cluster group', 'cluster groups'))
SELECT coalesce(group_concat(n || ' ' || iif(n = 1, one, many), ', '), '') FROM counts WHERE n > 0;

-- name: store.holdings_https :one row=https_counts scan=https_addresses,client_certificates
-- columns: n_addresses integer, n_certificates integer
SELECT (SELECT count(*) FROM https_addresses) AS n_addresses,
    (SELECT count(*) FROM client_certificates WHERE operation_id = '') AS n_certificates;

-- name: store.holdings_https until=5
SELECT 0 AS n_addresses, 0 AS n_certificates;

-- Returns a text such as "2 networks, 1 load balancers, 0 forwards".
-- name: recover.get_counts :one kinds=network scan=networks,r
-- columns: text text
SELECT (SELECT count(*) FROM networks) || ' networks'
    {|| ', ' || (SELECT count(r.id) FROM $T AS r) || ' $P';};
