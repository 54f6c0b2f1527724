# Included by the Makefile.am at the top.
test_programs += test/library/test_records test/library/test_watch
test_tools += test/library/follow test/library/requests contrib/haproxy/lbstate-haproxy
EXTRA_DIST += contrib/haproxy/README.md test/library/README.md test/library/abi.c \
	test/library/released/functions test/library/released/lbstate/lbstate.h

library_ldadd = $(test_libraries) $(client_libraries) $(SQLITE_LIBS) $(CMOCKA_LIBS)
test_library_test_records_LINK = $(LINK) $(wrap_allocations_and_json)
test_library_test_records_LDADD = $(library_ldadd)
test_library_test_watch_LINK = $(LINK) $(wrap_allocations_and_json)
test_library_test_watch_LDADD = $(library_ldadd)
test_library_follow_LDADD = $(client_libraries) $(UV_LIBS)
test_library_requests_LDADD = $(client_libraries)
contrib_haproxy_lbstate_haproxy_LDADD = $(client_libraries)

# So that one test can be run in a fresh folder.
$(test_library_test_records_OBJECTS) $(test_library_test_watch_OBJECTS) \
$(test_library_follow_OBJECTS) $(contrib_haproxy_lbstate_haproxy_OBJECTS): $(client_header)
