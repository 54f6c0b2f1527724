#include "node/engine_log.h"

#include "engine/extensions/flushed.h"
#include "node/engine_log_internal.h"
#include "node/engine_segment.h"
#include "node/engine_snapshot.h"

#include <limits.h>
#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Each election increases the term by one. A larger distance to the last entry's term means
 * damage. */
#define TERMS_WITHOUT_ENTRY_MAX (UINT64_C(1) << 32)

static void add_finding(struct engine_log *log, enum log_level level, const char *file,
                        uint64_t entry, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

static void add_finding(struct engine_log *log, enum log_level level, const char *file,
                        uint64_t entry, const char *format, ...)
{
    struct engine_log_finding *finding;
    va_list args;

    log->damaged = log->damaged || level == LOG_LEVEL_ERROR;
    if (log->n_findings == ENGINE_LOG_FINDINGS_MAX) {
        return;
    }
    finding = &log->findings[log->n_findings++];
    finding->level = level;
    finding->entry = entry;
    snprintf(finding->file, sizeof finding->file, "%s", file);
    va_start(args, format);
    vsnprintf(finding->text, sizeof finding->text, format, args);
    va_end(args);
}

/* -- List of files ----------------------------------------------------------- */

/* Parses exactly N numbers with '-' between them. */
static bool read_numbers(const char *text, uint64_t *numbers, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        char *end;

        if (*text < '0' || *text > '9') {
            return false;
        }
        errno = 0;
        numbers[i] = strtoull(text, &end, 10);
        if (errno != 0 || *end != (i + 1 < n ? '-' : '\0')) {
            return false;
        }
        text = end + 1;
    }
    return true;
}

/* False: the file isn't part of the engine's log. */
static bool parse_name(const char *name, struct engine_log_file *ret_file)
{
    struct engine_log_file file = {.kind = ENGINE_CLOSED};

    if (strlen(name) >= sizeof file.name) {
        return false;
    }
    if (strncmp(name, "snapshot-", 9) == 0 && read_numbers(name + 9, file.numbers, 3)) {
        file.kind = ENGINE_SNAPSHOT;
    } else if (strncmp(name, "open-", 5) == 0 && read_numbers(name + 5, file.numbers, 1)) {
        file.kind = ENGINE_OPEN;
    } else if (!read_numbers(name, file.numbers, 2)) {
        return false;
    }
    memcpy(file.name, name, strlen(name) + 1);
    *ret_file = file;
    return true;
}

static int compare(const void *a, const void *b)
{
    const struct engine_log_file *left = a;
    const struct engine_log_file *right = b;

    if (left->kind != right->kind) {
        return left->kind < right->kind ? -1 : 1;
    }
    for (size_t i = 0; i < 3; i++) {
        if (left->numbers[i] != right->numbers[i]) {
            return left->numbers[i] < right->numbers[i] ? -1 : 1;
        }
    }
    return 0;
}

static int add_file(struct engine_log *log, int folder_fd, struct engine_log_file *file,
                    struct error *error)
{
    struct engine_log_file *files;
    char meta[sizeof file->name + sizeof ENGINE_SNAPSHOT_SUFFIX];

    snprintf(meta, sizeof meta, "%s" ENGINE_SNAPSHOT_SUFFIX, file->name);
    if (file->kind == ENGINE_SNAPSHOT && faccessat(folder_fd, meta, F_OK, 0) != 0) {
        return ERROR_NONE; /* A crash interrupted the write. The engine removes the file. */
    }
    files = realloc(log->files, (log->n_files + 1) * sizeof *files);
    if (files == NULL) {
        return error_no_memory(error);
    }
    log->files = files;
    log->files[log->n_files++] = *file;
    return ERROR_NONE;
}

static int list_files(struct engine_log *log, int folder_fd, struct error *error)
{
    int rv = ERROR_NONE;
    struct dirent *entry;
    int fd = fcntl(folder_fd, F_DUPFD_CLOEXEC, 0);
    DIR *folder = fd < 0 ? NULL : fdopendir(fd);

    if (folder == NULL) {
        rv = error_errno(error, ERROR_IO, errno, "Failed reading the engine's folder");
        if (fd >= 0) {
            close(fd);
        }
        return rv;
    }
    rewinddir(folder);
    errno = 0;
    while (rv == ERROR_NONE && (entry = readdir(folder)) != NULL) {
        struct engine_log_file file;

        if (parse_name(entry->d_name, &file)) {
            rv = add_file(log, folder_fd, &file, error);
        }
        errno = 0;
    }
    if (rv == ERROR_NONE && errno != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed reading the engine's folder");
    }
    closedir(folder);
    if (log->n_files > 0) {
        qsort(log->files, log->n_files, sizeof *log->files, compare);
    }
    return rv;
}

/* Returns the number of files of KIND. They are contiguous in log->files; *RET_FIRST is the index
 * of the first one. */
static size_t files_of(const struct engine_log *log, enum engine_file_kind kind, size_t *ret_first)
{
    size_t n = 0;

    *ret_first = log->n_files;
    for (size_t i = 0; i < log->n_files; i++) {
        if (log->files[i].kind == kind) {
            *ret_first = n == 0 ? i : *ret_first;
            n++;
        }
    }
    return n;
}

/* -- Snapshots --------------------------------------------------------------- */

static enum engine_snapshot_depth snapshot_depth_of(enum engine_log_depth depth)
{
    switch (depth) {
    case ENGINE_LOG_SNAPSHOT:
        return ENGINE_SNAPSHOT_SUM;
    case ENGINE_LOG_START:
        return ENGINE_SNAPSHOT_START;
    case ENGINE_LOG_ALL:
        return ENGINE_SNAPSHOT_ALL;
    default:
        return ENGINE_SNAPSHOT_SIZES;
    }
}

/* Finds the newest intact snapshot, and records the damage of newer ones. */
static int choose_snapshot(struct engine_log *log, int folder_fd, enum engine_log_depth depth,
                           struct error *error)
{
    size_t first;
    size_t n = files_of(log, ENGINE_SNAPSHOT, &first);

    for (size_t i = n; i > 0; i--) {
        struct engine_log_file *file = &log->files[first + i - 1];
        char reason[160] = "";
        int rv = ERROR_NONE;

        if (depth != ENGINE_LOG_ENTRIES && depth != ENGINE_LOG_SUMS) {
            rv = engine_snapshot_check(folder_fd, file->name, snapshot_depth_of(depth), reason,
                                       sizeof reason, error);
        }
        if (rv != ERROR_NONE) {
            return rv;
        }
        if (reason[0] == '\0') {
            file->n_kept = 1;
            log->last_term = file->numbers[0];
            log->snapshot_index = file->numbers[1];
            return ERROR_NONE;
        }
        add_finding(log, LOG_LEVEL_ERROR, file->name, file->numbers[1],
                    "the snapshot is damaged: %s", reason);
    }
    return ERROR_NONE;
}

/* -- Segments ---------------------------------------------------------------- */

/* The sequence of usable entries. */
struct chain {
    struct engine_log *log;
    int folder_fd;
    enum engine_log_depth depth;
    uint64_t next;    /* The number of the next entry. */
    bool broken;      /* Later entries are unusable. */
    uint64_t flushed; /* The log once reached this entry (flushed.h); 0: unknown. */
    uint64_t closed;  /* The closed segments once reached this entry; 0: unknown. */
    bool is_replaced; /* All closed segments are of a log that the snapshot has replaced. */
};

static void add_segment(struct chain *chain, struct engine_log_file *file,
                        const struct engine_segment *segment)
{
    if (segment->n_entries == 0) {
        return;
    }
    file->first = chain->next;
    file->n_kept = segment->n_entries;
    file->size_kept = segment->size;
    file->configuration_offset = segment->configuration_offset;
    chain->next += segment->n_entries;
    chain->log->last_term = segment->last_term;
}

/* Drops the files before END, because the snapshot includes their entries. */
static void skip_files(struct chain *chain, size_t end, uint64_t next)
{
    for (size_t i = 0; i < end; i++) {
        if (chain->log->files[i].kind != ENGINE_SNAPSHOT) {
            chain->log->files[i].n_kept = 0;
        }
    }
    chain->next = next;
}

/* To remove entries, the engine writes a shortened copy of a segment, and then deletes the original
 * and the later ones. After a crash between these steps, the original counts. */
static void mark_leftovers(struct engine_log *log, size_t first, size_t n)
{
    for (size_t i = first; i + 1 < first + n; i++) {
        log->files[i].is_obsolete = log->files[i].numbers[0] == log->files[i + 1].numbers[0];
    }
}

/* Returns the index of the closed segment after the last gap that the snapshot covers. The engine
 * ignores the segments before that one. */
static size_t find_first(const struct engine_log *log, size_t first, size_t n)
{
    for (size_t i = first + n - 1; i > first; i--) {
        const struct engine_log_file *previous = &log->files[i - 1];
        uint64_t begin = log->files[i].numbers[0];

        if (!previous->is_obsolete && previous->numbers[1] + 1 != begin &&
            begin <= log->snapshot_index + 1) {
            return i;
        }
    }
    return first;
}

/* Checks closed segment I and adds its entries to the chain. */
static int read_closed(struct chain *chain, size_t i, struct error *error)
{
    struct engine_log *log = chain->log;
    struct engine_log_file *file = &log->files[i];
    uint64_t n_wanted = file->numbers[1] - file->numbers[0] + 1;
    struct engine_segment segment;
    int rv;

    if (file->is_obsolete) {
        return ERROR_NONE;
    }
    if (file->numbers[0] != chain->next || file->numbers[1] < file->numbers[0]) {
        add_finding(log, LOG_LEVEL_ERROR, file->name, chain->next,
                    "the entries from %" PRIu64 " to the begin of this file are missing",
                    chain->next);
        log->lost = true;
        chain->broken = true;
        return ERROR_NONE;
    }
    if (chain->depth == ENGINE_LOG_POSITION && i + 1 < log->n_files &&
        log->files[i + 1].kind == ENGINE_CLOSED) {
        chain->next += n_wanted; /* Only the last segment must be read, for the last term. */
        return ERROR_NONE;
    }
    if (chain->depth == ENGINE_LOG_MEMBERS && file->numbers[1] < log->snapshot_index) {
        chain->next += n_wanted; /* The snapshot has a newer configuration. */
        return ERROR_NONE;
    }
    rv = engine_segment_read(chain->folder_fd, file->name, false,
                             chain->depth == ENGINE_LOG_SUMS || chain->depth == ENGINE_LOG_ALL,
                             &segment, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (segment.end == SEGMENT_WHOLE && segment.first_index != 0 &&
        segment.first_index != file->numbers[0]) {
        segment = (struct engine_segment){
            .end = SEGMENT_DAMAGED,
            .reason = "the entries have other indexes than those in the file's name"};
    }
    if (segment.end == SEGMENT_WHOLE && segment.n_entries == n_wanted) {
        add_segment(chain, file, &segment);
        return ERROR_NONE;
    }
    add_finding(log, LOG_LEVEL_ERROR, file->name, file->numbers[0] + segment.n_entries, "%s",
                segment.end == SEGMENT_WHOLE
                    ? "the number of entries differs from the one in the file's name"
                    : segment.reason);
    if (file->numbers[1] <= log->snapshot_index) {
        skip_files(chain, i + 1, file->numbers[1] + 1);
        return ERROR_NONE;
    }
    if (segment.n_entries > n_wanted) {
        segment.n_entries = 0;
    }
    add_segment(chain, file, &segment);
    log->lost = true;
    chain->broken = true;
    return ERROR_NONE;
}

/* The leader's snapshot is stored before the log that it replaces is deleted. Such a log ends before
 * the snapshot, or has another entry in the place of its last one. A node's own snapshot is stored
 * only when the closed segments have that entry. Files BEGIN to END are the closed segments. */
static int find_replaced(struct chain *chain, size_t begin, size_t end, struct error *error)
{
    const struct engine_log *log = chain->log;
    const uint64_t index = log->snapshot_index;

    chain->is_replaced = log->files[end - 1].numbers[1] < index;
    for (size_t i = begin; i < end; i++) {
        const struct engine_log_file *file = &log->files[i];

        if (!file->is_obsolete && file->numbers[0] <= index && index <= file->numbers[1]) {
            uint64_t term = 0;
            int rv = engine_segment_read_term(chain->folder_fd, file->name,
                                              index - file->numbers[0], &term, error);

            chain->is_replaced = term != 0 && term != log->last_term;
            return rv;
        }
    }
    return ERROR_NONE;
}

/* A release before 0.5.0 may have appended acknowledged entries to a replaced log, under wrong
 * indexes. Those without an index of their own show only by a term after the snapshot's. LAST is the
 * last closed segment. */
static int check_replaced(struct chain *chain, const struct engine_log_file *last,
                          struct error *error)
{
    struct engine_log *log = chain->log;
    struct engine_segment segment;
    int rv = engine_segment_read(chain->folder_fd, last->name, false, false, &segment, error);

    if (rv == ERROR_NONE && (segment.first_index != 0 ? segment.first_index != last->numbers[0]
                                                      : segment.last_term > log->last_term)) {
        add_finding(
            log, LOG_LEVEL_ERROR, last->name, chain->next,
            "its entries seem to follow the snapshot, but the file's name has other indexes");
        log->lost = true;
        chain->broken = true;
    }
    return rv;
}

/* The log's last_term is still that of the snapshot. */
static int read_all_closed(struct chain *chain, struct error *error)
{
    struct engine_log *log = chain->log;
    size_t first;
    size_t n = files_of(log, ENGINE_CLOSED, &first);
    size_t begin;
    int rv;

    if (n == 0) {
        return ERROR_NONE;
    }
    mark_leftovers(log, first, n);
    begin = find_first(log, first, n);
    rv = find_replaced(chain, begin, first + n, error);
    for (size_t i = first; i < (chain->is_replaced ? first + n : begin); i++) {
        log->files[i].is_obsolete = true;
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (chain->is_replaced) {
        return check_replaced(chain, &log->files[first + n - 1], error);
    }
    if (log->files[begin].numbers[0] <= log->snapshot_index + 1) {
        chain->next = log->files[begin].numbers[0];
    }
    for (size_t i = begin; i < first + n && rv == ERROR_NONE && !chain->broken; i++) {
        rv = read_closed(chain, i, error);
    }
    return rv;
}

/* True: the chain and the snapshot lack entries that the log once had. */
static bool is_short(const struct chain *chain)
{
    return chain->flushed >= chain->next && chain->flushed > chain->log->snapshot_index;
}

/* Decides whether an irregular end of an open segment can be a write that was never acknowledged.
 * The segment's intact entries are in the chain. */
static enum engine_segment_end judge_end(const struct chain *chain, enum engine_segment_end end)
{
    if (end == SEGMENT_TORN || end == SEGMENT_HOLE) {
        return is_short(chain) || (end == SEGMENT_HOLE && chain->flushed == 0) ? SEGMENT_DAMAGED
                                                                               : SEGMENT_TORN;
    }
    return end;
}

/* Returns why the entries of an open segment can't be the next ones of the chain; NULL: they are. */
static const char *find_misplacement(const struct chain *chain,
                                     const struct engine_segment *segment)
{
    if (segment->first_index != 0 && segment->first_index != chain->next) {
        return segment->first_index > chain->next
                   ? "entries are missing before this file"
                   : "its entries have indexes that the log has already";
    }
    /* A release before 0.5.0 has started beside a replaced log, and stored further entries. They
     * follow the snapshot if that start has recorded it. Otherwise a segment may be lost. */
    if (segment->first_index == 0 && segment->n_entries > 0 && chain->is_replaced &&
        chain->next == chain->log->snapshot_index + 1 &&
        chain->closed != chain->log->snapshot_index) {
        return "the closed segments don't reach the snapshot, so the indexes of its entries are "
               "unknown";
    }
    return NULL;
}

static int read_all_open(struct chain *chain, struct error *error)
{
    struct engine_log *log = chain->log;
    struct engine_log_file *torn = NULL;
    struct engine_segment segment;
    uint64_t torn_entry = 0;
    size_t first;
    size_t n = files_of(log, ENGINE_OPEN, &first);

    for (size_t i = first; i < first + n && !chain->broken; i++) {
        struct engine_log_file *file = &log->files[i];
        int rv = engine_segment_read(chain->folder_fd, file->name, true, true, &segment, error);
        const char *misplacement;

        if (rv != ERROR_NONE) {
            return rv;
        }
        if (torn != NULL && (segment.n_entries > 0 || segment.end != SEGMENT_WHOLE)) {
            add_finding(log, LOG_LEVEL_ERROR, torn->name, torn_entry,
                        "the end is damaged, and %s has later entries", file->name);
            log->lost = true;
            chain->broken = true;
            return ERROR_NONE;
        }
        misplacement = find_misplacement(chain, &segment);
        if (misplacement != NULL) {
            add_finding(log, LOG_LEVEL_ERROR, file->name, chain->next, "%s", misplacement);
            log->lost = true;
            chain->broken = true;
            return ERROR_NONE;
        }
        add_segment(chain, file, &segment);
        segment.end = judge_end(chain, segment.end);
        file->has_unused_end =
            segment.end == SEGMENT_WHOLE || (segment.end == SEGMENT_TORN && segment.size == 0);
        if (segment.end == SEGMENT_TORN) {
            torn = file;
            torn_entry = chain->next;
        } else if (segment.end == SEGMENT_DAMAGED) {
            add_finding(log, LOG_LEVEL_ERROR, file->name, chain->next, "%s", segment.reason);
            log->lost = true;
            chain->broken = true;
        }
    }
    if (torn != NULL) {
        add_finding(log, LOG_LEVEL_INFO, torn->name, torn_entry,
                    "the last write is incomplete after a crash. It was never acknowledged, and is "
                    "dropped");
    }
    return ERROR_NONE;
}

/* An open segment may not say at which entry it begins. If entries are missing, they may be those
 * before it. Its pages would then corrupt the database. So it is used only if its own damage explains
 * the loss, and no closed segment is known to be missing. */
static int read_end(struct chain *chain, struct error *error)
{
    struct engine_log *log = chain->log;
    uint64_t next = chain->next;
    uint64_t last_term = log->last_term;
    size_t first;
    size_t n = files_of(log, ENGINE_OPEN, &first);
    int rv = read_all_open(chain, error);

    if (rv != ERROR_NONE || !is_short(chain) || (chain->broken && chain->closed < next)) {
        return rv;
    }
    for (size_t i = first; i < first + n; i++) {
        log->files[i].n_kept = 0;
    }
    add_finding(log, LOG_LEVEL_ERROR, ENGINE_COMMITTED_FILE, chain->flushed,
                "the log once reached this entry, but %" PRIu64
                " of its entries are missing. A segment or snapshot was deleted or cut short",
                chain->flushed + 1 - chain->next);
    chain->next = next;
    log->last_term = last_term;
    log->lost = true;
    return ERROR_NONE;
}

/* To be called before the files are listed, so that a running engine isn't ahead of the list. */
static int read_flushed(struct chain *chain, struct error *error)
{
    int fd = openat(chain->folder_fd, ENGINE_COMMITTED_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0) {
        return errno == ENOENT
                   ? ERROR_NONE
                   : error_errno(error, ERROR_IO, errno, "Failed opening " ENGINE_COMMITTED_FILE);
    }
    chain->log->floor = engine_read_floor(fd);
    chain->log->flushed_index = engine_read_flushed(fd, ENGINE_FLUSHED_OFFSET);
    /* A single reading of a running engine's folder may miss a file that is being renamed. */
    if (chain->depth != ENGINE_LOG_POSITION) {
        chain->flushed = chain->log->flushed_index;
    }
    chain->closed = engine_read_flushed(fd, ENGINE_CLOSED_OFFSET);
    close(fd);
    return ERROR_NONE;
}

static int read_segments(struct chain *chain, struct error *error)
{
    struct engine_log *log = chain->log;
    uint64_t snapshot_term = log->last_term;
    int rv;

    chain->next = log->snapshot_index + 1;
    rv = read_all_closed(chain, error);
    if (rv == ERROR_NONE && !chain->broken) {
        rv = read_end(chain, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (chain->next <= log->snapshot_index) {
        /* The usable entries end before the snapshot. */
        skip_files(chain, log->n_files, log->snapshot_index + 1);
        log->last_term = snapshot_term;
    }
    log->last_index = chain->next - 1;
    if (!engine_is_below(log->floor, log->last_term, log->last_index)) {
        log->floor = (struct engine_floor){0};
    }
    return ERROR_NONE;
}

/* -- Metadata ----------------------------------------------------------------- */

/* Reads one of the two files with Raft's term and vote. The engine writes them in turn, and the one
 * with the higher version is valid. If a crash interrupted a write, the file is short, and the
 * other one is valid. RET_VERSION is 0 if the file is missing or short. */
static int read_metadata(struct engine_log *log, int folder_fd, const char *name,
                         uint64_t *ret_version, uint64_t *ret_term, struct error *error)
{
    uint64_t words[ENGINE_METADATA_WORDS + 1];
    int fd = openat(folder_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    ssize_t size;

    *ret_version = 0;
    *ret_term = 0;
    if (fd < 0 && errno == ENOENT) {
        return ERROR_NONE;
    }
    size = fd < 0 ? -1 : pread(fd, words, sizeof words, 0);
    if (size < 0) {
        int rv = error_errno(error, ERROR_IO, errno, "Failed reading %s", name);

        if (fd >= 0) {
            close(fd);
        }
        return rv;
    }
    close(fd);
    if (size < (ssize_t)(ENGINE_METADATA_WORDS * sizeof words[0])) {
        return ERROR_NONE;
    }
    if (size == sizeof words || le64toh(words[0]) != ENGINE_FORMAT || words[1] == 0) {
        add_finding(log, LOG_LEVEL_ERROR, name, 0, "the file with Raft's term and vote is damaged");
        return ERROR_NONE;
    }
    *ret_version = le64toh(words[1]);
    *ret_term = le64toh(words[2]);
    return ERROR_NONE;
}

/* True: no file with a later vote is missing. A failed first write leaves metadata2 empty. */
static bool no_metadata_is_lost(int folder_fd, const uint64_t versions[2])
{
    return versions[0] != 0 && faccessat(folder_fd, "metadata2", F_OK, 0) == 0;
}

static int check_metadata(struct engine_log *log, int folder_fd, struct error *error)
{
    uint64_t versions[2];
    uint64_t terms[2];
    bool was_damaged = log->damaged;
    int rv = read_metadata(log, folder_fd, "metadata1", &versions[0], &terms[0], error);

    if (rv == ERROR_NONE) {
        rv = read_metadata(log, folder_fd, "metadata2", &versions[1], &terms[1], error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    log->term = versions[0] > versions[1] ? terms[0] : terms[1];
    if ((versions[0] == 0 && versions[1] > 1) || (versions[1] == 0 && versions[0] > 1)) {
        log->sole_metadata = versions[0] == 0 ? "metadata2" : "metadata1";
    }
    if (log->damaged != was_damaged || log->last_index == 0) {
        return ERROR_NONE;
    }
    if (versions[0] == versions[1]) {
        add_finding(log, LOG_LEVEL_ERROR, "metadata1", 0,
                    versions[0] == 0 ? "Raft's term and vote are missing"
                                     : "metadata1 and metadata2 have the same version");
    } else if (log->term < log->last_term && no_metadata_is_lost(folder_fd, versions)) {
        log->term = log->last_term; /* The engine's start stores it (engine/fixes/term.c). */
    } else if (log->term < log->last_term || log->term - log->last_term > TERMS_WITHOUT_ENTRY_MAX) {
        add_finding(log, LOG_LEVEL_ERROR, versions[0] > versions[1] ? "metadata1" : "metadata2", 0,
                    "Raft's term there is %" PRIu64 ", and that of the last entry %" PRIu64,
                    log->term, log->last_term);
        log->term = log->last_term;
    }
    return ERROR_NONE;
}

/* -- Reading everything ------------------------------------------------------- */

/* The beginning of Raft's configuration in a file. Each member has an id, an address with a NUL, and
 * a byte with its role. */
struct configuration_head {
    uint8_t format;
    uint64_t n_members;
    uint64_t id;
    char address[IDENTITY_ADDRESS_SIZE - 1];
} __attribute__((packed));

/* NULL: no usable file has a configuration. */
static const struct engine_log_file *find_configuration(const struct engine_log *log)
{
    for (size_t i = log->n_files; i > 0; i--) {
        const struct engine_log_file *file = &log->files[i - 1];

        if (file->n_kept > 0 && (file->kind == ENGINE_SNAPSHOT || file->configuration_offset > 0)) {
            return file;
        }
    }
    return NULL;
}

/* Sets n_members and first_member of LOG, whose files were read. */
static int read_members(struct engine_log *log, int folder_fd, struct error *error)
{
    const struct engine_log_file *file = find_configuration(log);
    struct configuration_head head = {0};
    char name[NAME_MAX + 1];
    off_t offset;
    int rv = ERROR_NONE;
    int fd;

    if (file == NULL) {
        return ERROR_NONE;
    }
    snprintf(name, sizeof name, "%s%s", file->name,
             file->kind == ENGINE_SNAPSHOT ? ENGINE_SNAPSHOT_SUFFIX : "");
    offset = file->kind == ENGINE_SNAPSHOT ? ENGINE_SNAPSHOT_CONFIGURATION_OFFSET
                                           : (off_t)file->configuration_offset;
    fd = openat(folder_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || pread(fd, &head, sizeof head, offset) < 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed reading %s", name);
    } else if (head.format == ENGINE_FORMAT) {
        log->n_members = le64toh(head.n_members);
        log->first_member.id = le64toh(head.id);
        memcpy(log->first_member.address, head.address, strnlen(head.address, sizeof head.address));
    }
    if (fd >= 0) {
        close(fd);
    }
    return rv;
}

int engine_log_read(int state_dir_fd, const char *folder, enum engine_log_depth depth,
                    struct engine_log *ret_log, struct error *error)
{
    struct engine_log log = {.files = NULL};
    int rv;
    int fd = openat(state_dir_fd, folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    struct chain chain = {.log = &log, .folder_fd = fd, .depth = depth};

    if (fd < 0 && errno == ENOENT) {
        *ret_log = log;
        return ERROR_NONE;
    }
    if (fd < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed opening the folder %s", folder);
    }
    rv = read_flushed(&chain, error);
    if (rv == ERROR_NONE) {
        rv = list_files(&log, fd, error);
    }
    if (rv == ERROR_NONE) {
        rv = choose_snapshot(&log, fd, depth, error);
    }
    if (rv == ERROR_NONE && depth != ENGINE_LOG_SNAPSHOT) {
        rv = read_segments(&chain, error);
    }
    if (rv == ERROR_NONE && depth != ENGINE_LOG_SNAPSHOT) {
        rv = check_metadata(&log, fd, error);
    }
    if (rv == ERROR_NONE && depth >= ENGINE_LOG_MEMBERS) {
        rv = read_members(&log, fd, error);
    }
    close(fd);
    if (rv != ERROR_NONE) {
        engine_log_close(&log);
        return rv;
    }
    *ret_log = log;
    return ERROR_NONE;
}

void engine_log_close(struct engine_log *log)
{
    free(log->files);
    log->files = NULL;
    log->n_files = 0;
}
