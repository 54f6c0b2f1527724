CREATE TABLE parcels (
    id INTEGER PRIMARY KEY NOT NULL,
    name TEXT NOT NULL UNIQUE,
    weight REAL NOT NULL,
    label BLOB NOT NULL,
    note TEXT
);
