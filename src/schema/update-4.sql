-- The change log replaces the tombstones and the stored events.
CREATE TABLE store_changes (
    revision INTEGER PRIMARY KEY NOT NULL,
    position INTEGER NOT NULL,
    events_size INTEGER NOT NULL,
    changes_size INTEGER NOT NULL,
    packed BLOB NOT NULL
);
ALTER TABLE store_tombstones RENAME TO lbstate_update_old_store_tombstones;
ALTER TABLE store_requests ADD COLUMN is_short_lived INTEGER NOT NULL DEFAULT 0;
ALTER TABLE store_requests ADD COLUMN key_note TEXT;
