-- Named queries on the load balancers that have backends with a lease.

-- Notes a write of a load balancer. FORMER_REVISION is the revision that it had before, or NULL unless
-- the write changes only leased backends.
-- name: lease_index.put :deferred since=9
-- params: id integer, n_leases integer, former_revision integer?, revision integer
INSERT INTO networks_load_balancers_leases (id, n_leases, first_revision, last_revision)
VALUES (:id, :n_leases, coalesce(:former_revision, :revision), :revision)
ON CONFLICT (id) DO UPDATE SET n_leases = :n_leases, last_revision = :revision,
    first_revision = iif(last_revision = :former_revision, first_revision, excluded.first_revision);

-- Tells whether a load balancer has changed only in leased backends from SINCE_REVISION to REVISION.
-- name: lease_index.covers :one since=9
-- params: id integer, since_revision integer, revision integer
-- columns: is_covered bool
SELECT count(*) > 0 FROM networks_load_balancers_leases
WHERE id = :id AND last_revision = :revision AND :since_revision BETWEEN first_revision AND :revision;

-- name: lease_index.count :one since=9 scan=networks_load_balancers_leases index=networks_load_balancers_leases_used
-- columns: n_leases integer
SELECT CAST(coalesce(sum(n_leases), 0) AS INTEGER) FROM networks_load_balancers_leases
INDEXED BY networks_load_balancers_leases_used WHERE n_leases > 0;

-- Counts the leases in the project of a network.
-- name: lease_index.count_in_project :one since=9 scan=i
-- params: network_id integer
-- columns: n_leases integer
SELECT CAST(coalesce(sum(i.n_leases), 0) AS INTEGER)
FROM networks_load_balancers_leases AS i CROSS JOIN networks_load_balancers AS l ON l.id = i.id
CROSS JOIN networks AS n ON n.id = l.network_id
WHERE i.n_leases > 0 AND n.project_id = (SELECT project_id FROM networks WHERE id = :network_id);

-- The revision of a load balancer's health is 0 while it has none.
-- name: lease_index.all :many row=leased_row since=9 scan=i
-- columns: id integer, revision integer, health_revision integer
SELECT l.id, CAST(l.revision AS INTEGER) AS revision,
    CAST(coalesce(h.revision, 0) AS INTEGER) AS health_revision
FROM networks_load_balancers_leases AS i CROSS JOIN networks_load_balancers AS l ON l.id = i.id
LEFT JOIN traffic_health AS h ON h.network_id = l.network_id AND h.listen_address = l.listen_address
WHERE i.n_leases > 0;

-- name: lease_index.place :optional row=leased_place since=9
-- params: id integer
-- columns: project text, network text, address text
SELECT CAST(p.name AS TEXT) AS project, CAST(n.name AS TEXT) AS network,
    CAST(l.listen_address AS TEXT) AS address
FROM networks_load_balancers AS l CROSS JOIN networks AS n ON n.id = l.network_id
CROSS JOIN projects AS p ON p.id = n.project_id
WHERE l.id = :id;
