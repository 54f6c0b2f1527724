#include "db/image_file.h"

#include <pthread.h>
#include <string.h>

#define NAME "lbstate-image"

struct file {
    sqlite3_file base;
    const struct db_image *image; /* NULL while the connection is opened: an empty file. */
    struct image_check *check;    /* NULL: pages aren't checked. */
};

/* SQLite asks for a page again and again, so a transaction checks each one about once. */
static const char *get_page(const struct file *file, size_t number)
{
    const char *page = db_image_page(file->image, number);
    struct image_check *check = file->check;

    if (check != NULL && page != NULL && check->checked[number % IMAGE_CHECK_SLOTS] != number) {
        check->checked[number % IMAGE_CHECK_SLOTS] = (uint32_t)number;
        check->is_damaged = check->is_damaged || !db_image_has_page(file->image, number, page);
    }
    return page;
}

static int close_file(sqlite3_file *base)
{
    (void)base;
    return SQLITE_OK;
}

/* SQLite reads from one page at a time, except for the header of a file with smaller pages. */
static int read_file(sqlite3_file *base, void *buffer, int size, sqlite3_int64 offset)
{
    const struct db_image *image = ((struct file *)base)->image;
    size_t page_size = image == NULL ? 1 : db_image_page_size(image);
    size_t start = (size_t)offset % page_size;
    const char *page;

    if (image == NULL || (size_t)offset + (size_t)size > db_image_size(image)) {
        memset(buffer, 0, (size_t)size);
        return SQLITE_IOERR_SHORT_READ;
    }
    if (start + (size_t)size > page_size) {
        return SQLITE_IOERR_READ;
    }
    page = get_page((struct file *)base, (size_t)offset / page_size + 1);
    if (page == NULL) {
        memset(buffer, 0, (size_t)size);
    } else {
        memcpy(buffer, page + start, (size_t)size);
    }
    return SQLITE_OK;
}

static int write_file(sqlite3_file *base, const void *data, int size, sqlite3_int64 offset)
{
    (void)base;
    (void)data;
    (void)size;
    (void)offset;
    return SQLITE_READONLY;
}

static int truncate_file(sqlite3_file *base, sqlite3_int64 size)
{
    (void)base;
    (void)size;
    return SQLITE_READONLY;
}

static int sync_file(sqlite3_file *base, int flags)
{
    (void)base;
    (void)flags;
    return SQLITE_OK;
}

static int get_size(sqlite3_file *base, sqlite3_int64 *ret_size)
{
    const struct db_image *image = ((struct file *)base)->image;

    *ret_size = image == NULL ? 0 : (sqlite3_int64)db_image_size(image);
    return SQLITE_OK;
}

/* Locks do nothing, because an image never changes. */
static int lock_file(sqlite3_file *base, int lock)
{
    (void)base;
    (void)lock;
    return SQLITE_OK;
}

static int is_reserved(sqlite3_file *base, int *ret_reserved)
{
    (void)base;
    *ret_reserved = 0;
    return SQLITE_OK;
}

static int control(sqlite3_file *base, int what, void *arg)
{
    (void)base;
    (void)what;
    (void)arg;
    return SQLITE_NOTFOUND;
}

static int get_sector_size(sqlite3_file *base)
{
    (void)base;
    return 0; /* SQLite uses its default. */
}

static int get_characteristics(sqlite3_file *base)
{
    (void)base;
    return 0;
}

/* Returns a page in place. NULL: SQLite must call read_file(). */
static int fetch(sqlite3_file *base, sqlite3_int64 offset, int size, void **ret_data)
{
    const struct db_image *image = ((struct file *)base)->image;
    size_t page_size = image == NULL ? 0 : db_image_page_size(image);

    *ret_data = NULL;
    if ((size_t)size == page_size && (size_t)offset % page_size == 0 &&
        (size_t)offset + page_size <= db_image_size(image)) {
        /* SQLite doesn't write to pages that it reads in place. */
        *ret_data =
            (void *)(uintptr_t)get_page((struct file *)base, (size_t)offset / page_size + 1);
    }
    return SQLITE_OK;
}

static int give_back(sqlite3_file *base, sqlite3_int64 offset, void *data)
{
    (void)base;
    (void)offset;
    (void)data;
    return SQLITE_OK;
}

static const sqlite3_io_methods methods = {
    .iVersion = 3,
    .xClose = close_file,
    .xRead = read_file,
    .xWrite = write_file,
    .xTruncate = truncate_file,
    .xSync = sync_file,
    .xFileSize = get_size,
    .xLock = lock_file,
    .xUnlock = lock_file,
    .xCheckReservedLock = is_reserved,
    .xFileControl = control,
    .xSectorSize = get_sector_size,
    .xDeviceCharacteristics = get_characteristics,
    .xFetch = fetch,
    .xUnfetch = give_back,
};

/* Opens only the database: journals and temporary files are kept in memory. */
static int open_file(sqlite3_vfs *vfs, const char *name, sqlite3_file *base, int flags,
                     int *ret_flags)
{
    struct file *file = (struct file *)base;

    (void)vfs;
    (void)name;
    base->pMethods = NULL;
    if ((flags & SQLITE_OPEN_MAIN_DB) == 0) {
        return SQLITE_CANTOPEN;
    }
    *file = (struct file){.base = {.pMethods = &methods}};
    if (ret_flags != NULL) {
        *ret_flags = flags;
    }
    return SQLITE_OK;
}

static int delete_file(sqlite3_vfs *vfs, const char *name, int sync)
{
    (void)vfs;
    (void)name;
    (void)sync;
    return SQLITE_OK;
}

/* Finds no file: there is no journal of an earlier process. */
static int find_file(sqlite3_vfs *vfs, const char *name, int flags, int *ret_found)
{
    (void)vfs;
    (void)name;
    (void)flags;
    *ret_found = 0;
    return SQLITE_OK;
}

static int get_path(sqlite3_vfs *vfs, const char *name, int size, char *path)
{
    (void)vfs;
    sqlite3_snprintf(size, path, "%s", name);
    return SQLITE_OK;
}

/* The other functions are those of the system's VFS. */
static int get_random(sqlite3_vfs *vfs, int size, char *data)
{
    sqlite3_vfs *system = vfs->pAppData;

    return system->xRandomness(system, size, data);
}

static int pause_thread(sqlite3_vfs *vfs, int us)
{
    sqlite3_vfs *system = vfs->pAppData;

    return system->xSleep(system, us);
}

static int get_time(sqlite3_vfs *vfs, double *ret_days)
{
    sqlite3_vfs *system = vfs->pAppData;

    return system->xCurrentTime(system, ret_days);
}

static int get_time_ms(sqlite3_vfs *vfs, sqlite3_int64 *ret_ms)
{
    sqlite3_vfs *system = vfs->pAppData;

    return system->xCurrentTimeInt64(system, ret_ms);
}

static sqlite3_vfs vfs = {
    .iVersion = 2,
    .szOsFile = sizeof(struct file),
    .mxPathname = 64,
    .zName = NAME,
    .xOpen = open_file,
    .xDelete = delete_file,
    .xAccess = find_file,
    .xFullPathname = get_path,
    .xRandomness = get_random,
    .xSleep = pause_thread,
    .xCurrentTime = get_time,
    .xCurrentTimeInt64 = get_time_ms,
};

static int register_vfs(void)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static bool is_registered;
    int rv = SQLITE_OK;

    pthread_mutex_lock(&mutex);
    if (!is_registered) {
        vfs.pAppData = sqlite3_vfs_find(NULL);
        rv = vfs.pAppData == NULL ? SQLITE_NOMEM : sqlite3_vfs_register(&vfs, 0);
        is_registered = rv == SQLITE_OK;
    }
    pthread_mutex_unlock(&mutex);
    return rv;
}

static struct file *file_of(sqlite3 *db)
{
    struct file *file = NULL;

    sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    return file;
}

void image_file_set(sqlite3 *db, const struct db_image *image)
{
    struct file *file = file_of(db);

    file->image = image;
    if (file->check != NULL && image != NULL) {
        /* SQLite itself drops its copies of pages only if the image is another one. */
        if (db_image_number(image) == file->check->image_number) {
            sqlite3_db_release_memory(db);
        }
        *file->check = (struct image_check){.image_number = db_image_number(image)};
    }
}

void image_file_check(sqlite3 *db, struct image_check *check)
{
    struct file *file = file_of(db);

    check->image_number = db_image_number(file->image);
    file->check = check;
    image_file_set(db, file->image);
}

int image_file_open(const struct db_image *image, sqlite3 **ret_db)
{
    int rv = register_vfs();

    *ret_db = NULL;
    if (rv == SQLITE_OK) {
        rv = sqlite3_open_v2("image", ret_db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NAME);
    }
    if (rv == SQLITE_OK) {
        image_file_set(*ret_db, image);
        sqlite3_extended_result_codes(*ret_db, 1);
        /* With mmap_size above 0, SQLite reads pages in place. */
        rv = sqlite3_exec(*ret_db,
                          "PRAGMA mmap_size = 1; PRAGMA temp_store = MEMORY;"
                          "PRAGMA journal_mode = MEMORY; PRAGMA cache_spill = OFF",
                          NULL, NULL, NULL);
    }
    return rv;
}
