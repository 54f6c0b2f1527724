#include "db/sqlite_value.h"

#include <sqlite3.h>

int sqlite_values_bind(struct sqlite3_stmt *stmt, const struct db_value *params, unsigned n_params)
{
    int rv = SQLITE_OK;

    for (unsigned i = 0; i < n_params && rv == SQLITE_OK; i++) {
        const struct db_value *param = &params[i];
        int at = (int)i + 1;

        switch (param->type) {
        case DB_NULL:
            rv = sqlite3_bind_null(stmt, at);
            break;
        case DB_INTEGER:
            rv = sqlite3_bind_int64(stmt, at, param->integer);
            break;
        case DB_FLOAT:
            rv = sqlite3_bind_double(stmt, at, param->real);
            break;
        case DB_TEXT:
            rv = sqlite3_bind_text64(stmt, at, param->bytes.data, param->bytes.size, SQLITE_STATIC,
                                     SQLITE_UTF8);
            break;
        case DB_BLOB:
            rv = param->bytes.size == 0 ? sqlite3_bind_zeroblob(stmt, at, 0)
                                        : sqlite3_bind_blob64(stmt, at, param->bytes.data,
                                                              param->bytes.size, SQLITE_STATIC);
            break;
        }
    }
    return rv;
}

bool sqlite_value_get(struct sqlite3_stmt *stmt, int column, struct db_value *ret_value)
{
    struct db_value value = {.type = DB_BLOB, .bytes.data = ""};

    switch (sqlite3_column_type(stmt, column)) {
    case SQLITE_INTEGER:
        *ret_value = db_integer(sqlite3_column_int64(stmt, column));
        return true;
    case SQLITE_FLOAT:
        *ret_value = db_float(sqlite3_column_double(stmt, column));
        return true;
    case SQLITE_TEXT:
        value.type = DB_TEXT;
        value.bytes.data = (const char *)sqlite3_column_text(stmt, column);
        value.bytes.size = (size_t)sqlite3_column_bytes(stmt, column);
        break;
    case SQLITE_BLOB:
        value.bytes.size = (size_t)sqlite3_column_bytes(stmt, column);
        if (value.bytes.size > 0) {
            value.bytes.data = sqlite3_column_blob(stmt, column);
        }
        break;
    default:
        *ret_value = db_null();
        return true;
    }
    *ret_value = value;
    return value.bytes.data != NULL;
}
