AC_PREREQ([2.69])
AC_INIT([lbstate], [0.7.0], [], [lbstate])
AC_CONFIG_SRCDIR([src/base/error.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIR([m4])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects no-dist-gzip dist-xz parallel-tests -Wall -Wno-override -Werror])
AM_SILENT_RULES([yes])
AC_PROG_CC
AM_PROG_AR
LT_INIT([disable-static])
PKG_PROG_PKG_CONFIG([0.29])
AS_IF([test -z "$PKG_CONFIG"], [AC_MSG_ERROR([pkg-config is missing: install the Debian package pkg-config])])
# What follows depends on the packages that are there. With --cache-file, another run
# begins here, also after one that failed.
AC_CACHE_SAVE

LBSTATE_C23
# The flags of the user come last, so that they win.
LBSTATE_CFLAGS="$C_STANDARD -pthread -fvisibility=hidden -fno-strict-aliasing"
LBSTATE_LDFLAGS=""
# libuv and the engine have an off_t of 64 bits. Few files include config.h, so a flag must say it.
AC_SYS_LARGEFILE
AS_IF([grep -q 'define _FILE_OFFSET_BITS 64' confdefs.h],
  [LBSTATE_CFLAGS="$LBSTATE_CFLAGS -D_FILE_OFFSET_BITS=64"])
AX_LBSTATE_APPEND_FLAGS([-Wall -Wextra -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes
  -Wpointer-arith -Wvla -Wformat=2 -Wimplicit-fallthrough -Wundef])

AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [treat every warning as an error])])
AS_IF([test "x$enable_werror" = xyes], [LBSTATE_CFLAGS="$LBSTATE_CFLAGS -Werror"])

AC_ARG_ENABLE([debug],
  [AS_HELP_STRING([--enable-debug], [build without optimisation, with full debug information])])
AS_IF([test "x$enable_debug" = xyes], [CFLAGS="$CFLAGS -O0 -g3"])

AC_ARG_ENABLE([coverage],
  [AS_HELP_STRING([--enable-coverage], [build for gcov, which reads what the tests leave beside the objects])])
AS_IF([test "x$enable_coverage" = xyes],
  [LBSTATE_CFLAGS="$LBSTATE_CFLAGS --coverage -O0 -g"
   LBSTATE_LDFLAGS="$LBSTATE_LDFLAGS --coverage"])

AC_ARG_ENABLE([sanitize],
  [AS_HELP_STRING([--enable-sanitize=LIST], [build with -fsanitize=LIST, such as address,undefined or thread])],
  [], [enable_sanitize=no])
AS_CASE([$enable_sanitize],
  [no], [],
  [yes], [AC_MSG_ERROR([--enable-sanitize wants a list, such as --enable-sanitize=address,undefined])],
  [LBSTATE_CFLAGS="$LBSTATE_CFLAGS -fsanitize=$enable_sanitize -fno-sanitize-recover=all -fno-omit-frame-pointer -g"
   LBSTATE_LDFLAGS="$LBSTATE_LDFLAGS -fsanitize=$enable_sanitize"])
AC_SUBST([SANITIZERS], [$enable_sanitize])
AS_CASE([,$enable_sanitize,], [*,thread,*], [lbstate_tsan=yes], [lbstate_tsan=no])
AM_CONDITIONAL([THREAD_SANITIZER], [test "$lbstate_tsan" = yes])

LBSTATE_EMULATOR
LBSTATE_ENGINE
LBSTATE_PACKAGE([UV], [libuv >= 1.44], [libuv1-dev])
LBSTATE_PACKAGE([SQLITE], [sqlite3 >= 3.40], [libsqlite3-dev])
LBSTATE_PACKAGE([JANSSON], [jansson >= 2.14], [libjansson-dev])
LBSTATE_PACKAGE([CRYPTO], [libcrypto >= 3.0], [libssl-dev])
LBSTATE_PACKAGE([SSL], [libssl >= 3.0 libcrypto >= 3.0], [libssl-dev])
LBSTATE_PACKAGE([CURL], [libcurl >= 7.88], [libcurl4-openssl-dev])
LBSTATE_PACKAGE([SYSTEMD], [libsystemd >= 252], [libsystemd-dev])
LBSTATE_PACKAGE([YAML], [yaml-0.1 >= 0.2.5], [libyaml-dev])
LBSTATE_PACKAGE([NFTABLES], [libnftables >= 1.0.6], [libnftables-dev])
LBSTATE_PACKAGE([CONNTRACK], [libnetfilter_conntrack >= 1.0.9], [libnetfilter-conntrack-dev])
LBSTATE_PACKAGE([MNL], [libmnl >= 1.0.4], [libmnl-dev])
LBSTATE_PACKAGE([CMOCKA], [cmocka >= 1.1.5], [libcmocka-dev])
LBSTATE_LLHTTP
LBSTATE_WSLAY

# Where the shells look for completions, whether they are installed or not.
AC_ARG_WITH([bashcompletiondir],
  [AS_HELP_STRING([--with-bashcompletiondir=DIR], [where the completion of bash goes (default: DATADIR/bash-completion/completions)])],
  [], [with_bashcompletiondir='${datadir}/bash-completion/completions'])
AC_SUBST([bashcompletiondir], [$with_bashcompletiondir])
AC_ARG_WITH([zshcompletiondir],
  [AS_HELP_STRING([--with-zshcompletiondir=DIR], [where the completion of zsh goes (default: DATADIR/zsh/vendor-completions)])],
  [], [with_zshcompletiondir='${datadir}/zsh/vendor-completions'])
AC_SUBST([zshcompletiondir], [$with_zshcompletiondir])

# Below the prefix unless something else is said, so that a user can install.
AC_ARG_WITH([systemdsystemunitdir],
  [AS_HELP_STRING([--with-systemdsystemunitdir=DIR|no], [where the systemd unit goes (default: PREFIX/lib/systemd/system); no: no unit, sysusers.d and tmpfiles.d])],
  [], [with_systemdsystemunitdir='${prefix}/lib/systemd/system'])
AS_IF([test "x$with_systemdsystemunitdir" = xyes], [with_systemdsystemunitdir='${prefix}/lib/systemd/system'])
AM_CONDITIONAL([SYSTEMD_UNIT], [test "x$with_systemdsystemunitdir" != xno])
AC_SUBST([systemdsystemunitdir], [$with_systemdsystemunitdir])
AC_SUBST([sysusersdir], ['${prefix}/lib/sysusers.d'])
AC_SUBST([tmpfilesdir], ['${prefix}/lib/tmpfiles.d'])

AC_SUBST([LBSTATE_CFLAGS])
AC_SUBST([LBSTATE_LDFLAGS])
AC_CONFIG_FILES([Makefile src/client/lbstate.pc src/sqlite/lbstate-mapper.pc])
AC_OUTPUT

AC_MSG_NOTICE([engine: $lbstate_engine $lbstate_engine_version, raft: $lbstate_raft])
