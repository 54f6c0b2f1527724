CREATE TABLE parcels (
    id INTEGER PRIMARY KEY NOT NULL,
    name TEXT NOT NULL UNIQUE,
    weight REAL NOT NULL,
    label BLOB NOT NULL,
    note TEXT,
    is_fragile INTEGER NOT NULL DEFAULT 0
);
CREATE INDEX parcels_fragile ON parcels (name) WHERE is_fragile;
