/* engine_log.h - reads the engine's log and snapshots without the engine.
 *
 * The engine handles damage badly: it truncates an open segment at the first wrong byte, starts
 * with a snapshot that it can't check, and crashes on a file that is too short. So its files are
 * checked before it starts. This reads what the engine would load, in the same order: the newest
 * snapshot, then the entries after it.
 *
 * The formats are in engine_segment.h and engine_snapshot.h. Reading never writes to the folder,
 * which may belong to a running engine. */
#ifndef LBSTATE_NODE_ENGINE_LOG_H
#define LBSTATE_NODE_ENGINE_LOG_H

#include "base/error.h"
#include "base/log.h"
#include "db/image.h"
#include "engine/control.h"
#include "engine/extensions/floor.h"
#include "node/identity.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* From ENGINE_LOG_ENTRIES on, a running engine may cause findings that don't repeat. */
enum engine_log_depth {
    ENGINE_LOG_POSITION, /* Only the last index and term. Not for engine_log_copy(). */
    ENGINE_LOG_SNAPSHOT, /* Only the newest snapshot, with its checksum. Not for a copy either. */
    ENGINE_LOG_ENTRIES,  /* The position, even if a snapshot is damaged. Not for a copy either. */
    ENGINE_LOG_SUMS,     /* The same, with the checksums of all entries. */
    ENGINE_LOG_MEMBERS,  /* The position and the members. */
    ENGINE_LOG_START,    /* Also all damage that the engine doesn't report itself. */
    ENGINE_LOG_ALL,      /* Also the checksums of all entries. */
};

#define ENGINE_LOG_FINDINGS_MAX 8

/* An irregularity in the engine's files. */
struct engine_log_finding {
    enum log_level level; /* INFO: left by a crash; nothing acknowledged is missing. */
    char file[80];
    uint64_t entry; /* The first entry concerned; 0: no particular one. */
    char text[160];
};

struct engine_log_file;

struct engine_log {
    uint64_t last_index; /* The last usable entry; 0: there is none. */
    uint64_t last_term;
    uint64_t term;             /* The node's current one, from the engine's metadata. */
    uint64_t snapshot_index;   /* The newest usable snapshot; 0: there is none. */
    uint64_t flushed_index;    /* Committed, and once in these files; 0: unknown. */
    bool damaged;              /* The engine must not start on it. */
    bool lost;                 /* Entries after the usable ones are lost. */
    struct engine_floor floor; /* Zeros unless the node still waits for a new copy. */
    struct engine_log_finding findings[ENGINE_LOG_FINDINGS_MAX];
    size_t n_findings;

    /* From Raft's newest usable configuration; zeros if there is none. */
    uint64_t n_members;
    struct identity first_member;

    /* Private. */
    struct engine_log_file *files; /* Snapshots, closed segments, open segments; each in order. */
    size_t n_files;
    const char *sole_metadata; /* The file that is left if the other one is lost; else NULL. */
};

/* Reads FOLDER, a folder in the state directory; a missing one counts as empty. RET_LOG is to be
 * closed with engine_log_close(). Damage isn't an error; see "damaged" and "findings". ERROR_IO,
 * ERROR_NO_MEMORY. ERROR_IO or ERROR_NOT_FOUND: also if a running engine renames or removes a file
 * meanwhile; another attempt may succeed. */
MUST_CHECK int engine_log_read(int state_dir_fd, const char *folder, enum engine_log_depth depth,
                               struct engine_log *ret_log, struct error *error);
void engine_log_close(struct engine_log *log);

/* Fills the empty folder TO with the usable files and entries of FROM. LOG is the result of
 * engine_log_read() for FROM. Makes hard links to files that the engine never changes, and copies
 * the others. The new files are on disk when this returns. Raft's vote isn't copied. ERROR_IO,
 * ERROR_NO_SPACE, ERROR_NO_MEMORY. */
MUST_CHECK int engine_log_copy(const struct engine_log *log, int state_dir_fd, const char *from,
                               const char *to, struct error *error);

/* The same for the engine's folders of two directories, which may be on different file systems. The links
 * are symbolic, and the index of the last committed entry is copied, too. */
MUST_CHECK int engine_log_mirror(const struct engine_log *log, const struct state_dir *from,
                                 const struct state_dir *to, struct error *error);

/* Makes LOG, the result of engine_log_read() for FOLDER, end before entry INDEX, which it has after
 * its snapshot. No file changes. ERROR_NOT_FOUND, ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int engine_log_cut(struct engine_log *log, int state_dir_fd, const char *folder,
                              uint64_t index, struct error *error);

/* Fills the empty folder TO for a node without entries. It has the term of LOG, in which it doesn't
 * vote, and FLOOR. The files are on disk when this returns. ERROR_IO, ERROR_NO_SPACE. */
MUST_CHECK int engine_log_make_empty(const struct engine_log *log, struct engine_floor floor,
                                     int state_dir_fd, const char *to, struct error *error);

/* Fills the empty folder TO with a snapshot of IMAGE and the rest of CONTENTS. The node doesn't vote
 * again in its term. The files are on disk when this returns. ERROR_IO, ERROR_NO_SPACE,
 * ERROR_NO_MEMORY. */
MUST_CHECK int engine_log_write(const struct engine_contents *contents,
                                const struct db_image *image, int state_dir_fd, const char *to,
                                struct error *error);

/* Checks that a start would accept the files in FOLDER, whose engine runs. With READS_DISK, bytes in
 * the kernel's cache don't count. ERROR_CORRUPT: the message names the file and its damage.
 * ERROR_BUSY: the files changed too fast. ERROR_NO_MEMORY; ERROR_IO: out of descriptors. */
MUST_CHECK int engine_log_verify(const struct state_dir *dir, const char *folder, bool reads_disk,
                                 struct error *error);

/* Checks the log before a start and logs the findings. Removes what a crash has left
 * unfinished, and the unused space of open segments. ERROR_CORRUPT: the engine must not start; the message names the
 * file and the remedies. DEPTH and the other errors as for engine_log_read(). */
MUST_CHECK int engine_log_check(const struct state_dir *dir, const char *folder,
                                enum engine_log_depth depth, struct error *error);

#endif
