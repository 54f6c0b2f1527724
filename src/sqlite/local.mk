# Included by the Makefile.am at the top.
#
# The library is static, because its interface may still change.
lib_LIBRARIES = liblbstate-mapper.a
liblbstate_mapper_a_SOURCES = src/sqlite/runtime.c \
	src/base/arena.c src/base/buffer.c src/base/error.c src/base/json_read.c src/base/json_writer.c \
	src/base/string_map.c src/base/utf8.c \
	src/db/sql_error.c src/db/sqlite_value.c \
	src/mapper/field.c src/mapper/json_plain.c src/mapper/json_type.c src/mapper/json_type_read.c \
	src/mapper/json_type_write.c src/mapper/mapper.c src/mapper/number.c src/mapper/query.c \
	src/mapper/row.c src/mapper/select.c src/mapper/write.c
pkgconfig_DATA += src/sqlite/lbstate-mapper.pc

# The headers keep their folders, so they include each other as they do here.
runtime_basedir = $(includedir)/lbstate-mapper/base
runtime_base_HEADERS = src/base/arena.h src/base/buffer.h src/base/error.h src/base/json_writer.h \
	src/base/string_map.h
runtime_dbdir = $(includedir)/lbstate-mapper/db
runtime_db_HEADERS = src/db/statement.h src/db/value.h
runtime_mapperdir = $(includedir)/lbstate-mapper/mapper
runtime_mapper_HEADERS = src/mapper/entity.h src/mapper/field.h src/mapper/json_type.h \
	src/mapper/mapper.h src/mapper/query.h src/mapper/row.h
runtime_sqlitedir = $(includedir)/lbstate-mapper/sqlite
runtime_sqlite_HEADERS = src/sqlite/runtime.h

inventorydir = $(pkgdatadir)/inventory
dist_inventory_DATA = contrib/inventory/Makefile contrib/inventory/README.md \
	contrib/inventory/main.c contrib/inventory/part.h contrib/inventory/part.sql \
	contrib/inventory/schema.sql

# Only clang-tidy needs the example's generated headers in this build.
inventory_output = contrib/inventory/part.mapper.c contrib/inventory/part.mapper.h \
	contrib/inventory/part.queries.c contrib/inventory/part.queries.h
CLEANFILES += $(inventory_output)
inventory-headers: src/generate/generate-database$(EXEEXT)
	$(AM_V_GEN)$(MKDIR_P) contrib/inventory && $(EMULATOR) src/generate/generate-database$(EXEEXT) \
		--schema $(srcdir)/contrib/inventory/schema.sql --output-dir contrib/inventory \
		$(srcdir)/contrib/inventory/part.h $(srcdir)/contrib/inventory/part.sql
.PHONY: inventory-headers
