-- The update of lbstated-next: a new table and new last columns.
CREATE TABLE next_notes (
    id INTEGER PRIMARY KEY NOT NULL,
    note TEXT NOT NULL
);
ALTER TABLE networks_load_balancers ADD COLUMN next_note TEXT NOT NULL DEFAULT '';
ALTER TABLE store_requests ADD COLUMN next_note TEXT;
