# Checks that are particular to lbstate.

# LBSTATE_C23: sets C_STANDARD, the compiler's flag for C23. Debian 12's gcc and clang know that
# standard only by the name of its draft.
AC_DEFUN([LBSTATE_C23], [
  lbstate_saved_cflags="$CFLAGS"
  AC_MSG_CHECKING([for the flag of $CC for C23])
  for C_STANDARD in -std=gnu23 -std=gnu2x none; do
    CFLAGS="$C_STANDARD"
    AS_IF([test "$C_STANDARD" = none], [break])
    AC_COMPILE_IFELSE([AC_LANG_PROGRAM([], [])], [break])
  done
  CFLAGS="$lbstate_saved_cflags"
  AC_MSG_RESULT([$C_STANDARD])
  AS_IF([test "$C_STANDARD" = none],
    [AC_MSG_ERROR([$CC can't compile C23: set CC to GCC 16, or to the gcc of Debian 12 or later])])
  AC_SUBST([C_STANDARD])
])

# AX_LBSTATE_APPEND_FLAGS(FLAGS): adds each warning flag that the compiler takes. It is
# asked for each only if it doesn't take them all.
AC_DEFUN([AX_LBSTATE_APPEND_FLAGS], [
  lbstate_saved_cflags="$CFLAGS"
  CFLAGS="-Werror m4_normalize([$1])"
  AC_MSG_CHECKING([whether $CC takes all warning flags])
  AC_COMPILE_IFELSE([AC_LANG_PROGRAM([], [])],
    [AC_MSG_RESULT([yes])
     LBSTATE_CFLAGS="$LBSTATE_CFLAGS m4_normalize([$1])"],
    [AC_MSG_RESULT([no])
     for lbstate_flag in m4_normalize([$1]); do
       CFLAGS="-Werror $lbstate_flag"
       AC_MSG_CHECKING([whether $CC takes $lbstate_flag])
       AC_COMPILE_IFELSE([AC_LANG_PROGRAM([], [])],
         [AC_MSG_RESULT([yes]); LBSTATE_CFLAGS="$LBSTATE_CFLAGS $lbstate_flag"],
         [AC_MSG_RESULT([no])])
     done])
  CFLAGS="$lbstate_saved_cflags"
])

# LBSTATE_PACKAGE(NAME, PKG-CONFIG SPEC, DEBIAN PACKAGE)
AC_DEFUN([LBSTATE_PACKAGE], [
  PKG_CHECK_MODULES([$1], [$2], [],
    [AC_MSG_ERROR([$2 was not found: install the Debian package $3])])
])

# LBSTATE_EMULATOR: sets EMULATOR, which is empty unless this is a cross build. The build runs
# two of its own programs, generate-database and describe. The second needs most of the product,
# so emulation is much quicker than another build for this machine.
AC_DEFUN([LBSTATE_EMULATOR], [
  AC_ARG_VAR([EMULATOR], [in a cross build, the command that runs a program of the host system])
  AS_IF([test "$cross_compiling" = yes],
    [AS_CASE([$host_cpu], [arm*], [lbstate_qemu=qemu-arm], [lbstate_qemu=qemu-$host_cpu])
     AC_CHECK_PROGS([EMULATOR], [$lbstate_qemu $lbstate_qemu-static])
     AS_IF([test -z "$EMULATOR"],
       [AC_MSG_ERROR([$lbstate_qemu was not found: install the Debian package qemu-user, or set EMULATOR])])])
])

# LBSTATE_WSLAY: libwslay, for which Debian has no file of pkg-config; sets
# WSLAY_LIBS.
AC_DEFUN([LBSTATE_WSLAY], [
  lbstate_saved_libs="$LIBS"
  LIBS=""
  AC_CHECK_HEADER([wslay/wslay.h],
    [AC_SEARCH_LIBS([wslay_event_context_server_init], [wslay], [WSLAY_LIBS="$LIBS"])])
  LIBS="$lbstate_saved_libs"
  AS_IF([test -z "$WSLAY_LIBS"],
    [AC_MSG_ERROR([libwslay was not found: install the Debian package libwslay-dev])])
  AC_SUBST([WSLAY_LIBS])
])

# LBSTATE_CHECKED(PACKAGE, VERSIONS): sets lbstate_checked=no unless PACKAGE has one of VERSIONS.
# Adds what it has found to lbstate_found.
AC_DEFUN([LBSTATE_CHECKED], [
  lbstate_version=`$PKG_CONFIG --modversion $1 2>/dev/null || echo "(missing)"`
  lbstate_found="${lbstate_found:+$lbstate_found, }$1 $lbstate_version"
  AS_CASE([" $2 "], [*" $lbstate_version "*], [], [lbstate_checked=no])
])

# LBSTATE_CHOOSE_ENGINE: sets lbstate_engine to the first engine that --with-engine allows, and that
# has a version of src/engine/versions.
#
# dqlite before 1.18 comes with a Raft that commits entries of old terms by
# counting replicas (forbidden by section 5.4.2 of the Raft paper), so that an
# acknowledged write can be lost: it is taken only when it is asked for by name.
AC_DEFUN([LBSTATE_CHOOSE_ENGINE], [
  AC_ARG_WITH([engine],
    [AS_HELP_STRING([--with-engine=auto|dqlite|cowsql],
      [the replication engine; auto takes dqlite if its version is a checked one, else cowsql])],
    [], [with_engine=auto])
  . "$srcdir/src/engine/versions"
  AC_SUBST([CONFIG_STATUS_DEPENDENCIES], ['$(top_srcdir)/src/engine/versions'])
  lbstate_unsound=""
  AS_CASE([$with_engine],
    [auto], [lbstate_candidates="dqlite cowsql"],
    [dqlite], [lbstate_candidates=dqlite lbstate_unsound=1.11.1],
    [cowsql], [lbstate_candidates=cowsql],
    [AC_MSG_ERROR([--with-engine=$with_engine is unknown: use auto, dqlite or cowsql])])
  lbstate_found=""
  for lbstate_engine in $lbstate_candidates; do
    lbstate_checked=yes
    AS_IF([test "$lbstate_engine" = dqlite],
      [LBSTATE_CHECKED([dqlite], [$checked_dqlite $lbstate_unsound])],
      [LBSTATE_CHECKED([cowsql], [$checked_cowsql])
       LBSTATE_CHECKED([raft], [$checked_raft])])
    test "$lbstate_checked" = no || break
  done
  lbstate_other=""
  test "$with_engine" = auto || lbstate_other="
  - Leave --with-engine=$with_engine out, so that the other engine is tried."
  AS_IF([test "$lbstate_checked" = no],
    [AC_MSG_ERROR([no engine has a checked version. Found: $lbstate_found.
lbstate corrects private functions of its engine, so it needs one of these:
  dqlite: $checked_dqlite (the Debian package libdqlite-dev)
  cowsql: $checked_cowsql, with raft: $checked_raft (libcowsql-dev and libraft-dev)
Do one of these:$lbstate_other
  - Run contrib/setup --demo. It installs such an engine if apt has one.
  - Run contrib/package on Debian 12, for example in a container. Its packages and its tarball
    contain the engine, and also run on newer systems.])])
])

# LBSTATE_ENGINE: chooses dqlite or cowsql, sets ENGINE_CFLAGS and ENGINE_LIBS.
AC_DEFUN([LBSTATE_ENGINE], [
  LBSTATE_CHOOSE_ENGINE
  lbstate_raft="built in"
  PKG_CHECK_MODULES([ENGINE], [$lbstate_engine], [],
    [AC_MSG_ERROR([$lbstate_engine was found but can't be used: $ENGINE_PKG_ERRORS])])
  lbstate_engine_version=`$PKG_CONFIG --modversion $lbstate_engine`
  lbstate_archives="$lbstate_engine raft"
  lbstate_corrected=yes
  AS_IF([test "$lbstate_engine" = cowsql],
    [AC_DEFINE([LBSTATE_ENGINE_COWSQL], [1], [Define to 1 if the engine is cowsql.])
     PKG_CHECK_EXISTS([raft], [lbstate_raft=`$PKG_CONFIG --modversion raft`])],
    [AC_DEFINE([LBSTATE_ENGINE_DQLITE], [1], [Define to 1 if the engine is dqlite.])
     PKG_CHECK_EXISTS([dqlite >= 1.18], [lbstate_archives=dqlite],
       [lbstate_corrected=no
        AC_DEFINE([LBSTATE_ENGINE_UNSOUND_RAFT], [1],
          [Define to 1 if the engine's Raft commits entries of old terms by counting replicas.])
        AC_MSG_WARN([this dqlite ($lbstate_engine_version) commits Raft entries of old terms by counting replicas: an acknowledged write can be lost when leaders change. Use it for tests only.])
        PKG_CHECK_EXISTS([raft], [lbstate_raft=`$PKG_CONFIG --modversion raft`])])])
  AC_DEFINE_UNQUOTED([LBSTATE_ENGINE_NAME], ["$lbstate_engine $lbstate_engine_version"], [The engine and its version.])

  lbstate_saved_libs="$LIBS"
  LIBS="$ENGINE_LIBS $LIBS"
  AS_IF([test "$lbstate_engine" = cowsql],
    [AC_CHECK_FUNCS([cowsql_node_handover cowsql_node_set_auto_recovery])],
    [AC_CHECK_FUNCS([dqlite_node_handover dqlite_node_set_auto_recovery dqlite_node_set_snapshot_compression])])
  LIBS="$lbstate_saved_libs"

  # The engine is linked in with the functions of src/engine: its static libraries, and what they
  # need themselves.
  AC_CHECK_TOOL([NM], [nm])
  AC_CHECK_TOOL([OBJCOPY], [objcopy], [no])
  AS_IF([test "$OBJCOPY" = no], [AC_MSG_ERROR([objcopy was not found: install the Debian package binutils])])
  ENGINE_ARCHIVES=""
  for lbstate_name in $lbstate_archives; do
    lbstate_archive=`$PKG_CONFIG --variable=libdir $lbstate_name`/lib$lbstate_name.a
    AS_IF([test -f "$lbstate_archive"], [],
      [AC_MSG_ERROR([$lbstate_archive was not found: install the Debian package lib$lbstate_name-dev, which has the static library.
If this system has no such package, build lib$lbstate_name with --enable-static and add its pkgconfig folder to
PKG_CONFIG_PATH, or use the tarball that contrib/package builds on Debian 12.])])
    ENGINE_ARCHIVES="$ENGINE_ARCHIVES $lbstate_archive"
  done
  LIBS=""
  AC_SEARCH_LIBS([LZ4F_decompress], [lz4], [],
    [AC_MSG_ERROR([liblz4 was not found: install the Debian package liblz4-dev])])
  ENGINE_LIBS="$LIBS"
  LIBS="$lbstate_saved_libs"
  AS_IF([test "$lbstate_corrected" = yes],
    [AC_DEFINE([LBSTATE_ENGINE_CORRECTED], [1], [Define to 1 if the engine is linked in with corrections.])])
  AC_SUBST([ENGINE_ARCHIVES])
  AC_SUBST([ENGINE_PREFIX], [$lbstate_engine])
  AM_CONDITIONAL([ENGINE_CORRECTED], [test "$lbstate_corrected" = yes])
])

# LBSTATE_LLHTTP: Debian 13 ships libllhttp; Debian 12 ships the same parser as
# C sources in node-llhttp, which are compiled here in strict mode. The static
# library is preferred, because the shared one has another name in each release.
AC_DEFUN([LBSTATE_LLHTTP], [
  AC_ARG_WITH([llhttp-sources],
    [AS_HELP_STRING([--with-llhttp-sources=DIR],
      [where the sources of llhttp lie when there is no libllhttp (default: /usr/share/llhttp)])],
    [], [with_llhttp_sources=/usr/share/llhttp])
  lbstate_llhttp=no
  PKG_CHECK_MODULES([LLHTTP], [libllhttp >= 8.1],
    [lbstate_llhttp=library
     lbstate_archive=`$PKG_CONFIG --variable=libdir libllhttp`/libllhttp.a
     AS_IF([test -f "$lbstate_archive"], [LLHTTP_LIBS="$lbstate_archive"])],
    [AS_IF([test -f "$with_llhttp_sources/llhttp.c" && test -f "$with_llhttp_sources/api.c" && test -f "$with_llhttp_sources/http.c"],
      [lbstate_llhttp=sources
       LLHTTP_SOURCES="$with_llhttp_sources"
       LLHTTP_CFLAGS="-I$with_llhttp_sources/../include/llhttp"
       LLHTTP_LIBS=""
       AC_SUBST([LLHTTP_SOURCES])],
      [AC_MSG_ERROR([llhttp was not found: install the Debian package libllhttp-dev, or node-llhttp where that is missing (Debian 12)])])])
  AM_CONDITIONAL([LLHTTP_FROM_SOURCES], [test "$lbstate_llhttp" = sources])
])
