CREATE TABLE kettles (
    id INTEGER PRIMARY KEY NOT NULL,
    name TEXT NOT NULL,
    maker TEXT NOT NULL,
    UNIQUE (name)
);
