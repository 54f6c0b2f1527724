# Included by the Makefile.am at the top.
#
# Each test/unit/test_NAME.c is a test without an entry here (autogen.sh). It is linked with
# everything (LDADD), of which the linker takes what it needs. Only what differs is said below.
test_programs += $(unit_tests)
test_unit_test_check_file_LDADD = $(checks_libraries) $(CMOCKA_LIBS)

if ENGINE_CORRECTED
engine_tests = test/unit/test_engine_committed test/unit/test_engine_corrections \
	test/unit/test_engine_disk test/unit/test_engine_node test/unit/test_engine_statements \
	test/unit/test_engine_deletion test/unit/test_engine_writes test/unit/test_engine_errors \
	test/unit/test_engine_raft test/unit/test_engine_delta test/unit/test_engine_damage \
	test/unit/test_engine_zeros
test_programs += $(engine_tests)
bare_engine = libengine-open.a $(ENGINE_LIBS) $(UV_LIBS) $(SQLITE_LIBS) $(base_libraries) \
	$(CMOCKA_LIBS)
open_engine = $(test_libraries) $(bare_engine)
test_unit_test_engine_committed_LDADD = $(open_engine)
test_unit_test_engine_corrections_LDADD = $(open_engine)
test_unit_test_engine_delta_LDADD = $(open_engine)
test_unit_test_engine_deletion_LDADD = $(open_engine)
test_unit_test_engine_deletion_LINK = $(LINK) -Wl,--wrap=uv_sleep
test_unit_test_engine_disk_LDADD = $(open_engine)
test_unit_test_engine_disk_LINK = $(LINK) -Wl,--wrap=sync_file_range
raft_rig = test/unit/raft_rig.c test/unit/raft_rig.h test/unit/raft_rig_types.h \
	test/lib/temp_dir.c
test_unit_test_engine_errors_SOURCES = test/unit/test_engine_errors.c $(raft_rig)
test_unit_test_engine_errors_LDADD = $(bare_engine)
test_unit_test_engine_errors_LINK = $(LINK) -Wl,--wrap=uv_fs_open,--wrap=uv_fs_rename \
	-Wl,--wrap=linkat,--wrap=aligned_alloc,--wrap=unlinkat,--wrap=uv_fs_unlink
test_unit_test_engine_damage_SOURCES = test/unit/test_engine_damage.c $(raft_rig)
test_unit_test_engine_damage_LDADD = $(bare_engine)
test_unit_test_engine_raft_SOURCES = test/unit/test_engine_raft.c $(raft_rig)
test_unit_test_engine_raft_LDADD = $(bare_engine)
test_unit_test_engine_statements_LDADD = $(open_engine)
test_unit_test_engine_writes_LDADD = $(bare_engine)
test_unit_test_engine_zeros_SOURCES = test/unit/test_engine_zeros.c $(raft_rig)
test_unit_test_engine_zeros_LDADD = $(bare_engine)
test_unit_test_engine_zeros_LINK = $(LINK) -Wl,--wrap=pwritev2,--wrap=fstatfs
test_unit_test_engine_node_LINK = $(LINK) -Wl,--wrap=sqlite3_open_v2 \
	-Wl,--wrap=sqlite3_wal_checkpoint_v2,--wrap=uv_timer_start,--wrap=syscall,--wrap=uv_fs_open

# Each build runs these, so they must be quick, and independent of the machine's speed. A build with
# a sanitizer leaves them to `make check`, which sets the sanitizer up.
engine_fit_tests = test/unit/test_engine_raft$(EXEEXT) test/unit/test_engine_errors$(EXEEXT) \
	test/unit/test_engine_damage$(EXEEXT) test/unit/test_engine_writes$(EXEEXT)
all-local: engine-fits
engine-fits: $(engine_fit_tests) $(srcdir)/src/engine/check.sh
	$(AM_V_GEN)test '$(SANITIZERS)' != no || $(SHELL) $(srcdir)/src/engine/check.sh $@ \
		'$(build_triplet)' '$(host_triplet)' $(engine_fit_tests)
CLEANFILES += engine-fits engine-fits.log $(engine_fit_tests)
endif

# What fails on demand, or has a stand-in, is called through the linker's --wrap.
wrap_allocations = -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strdup
wrap_allocations_and_json = $(wrap_allocations) -Wl,--wrap=reallocarray,--wrap=strndup,--wrap=free \
	-Wl,--wrap=json_loadb,--wrap=json_loads
wrap_simulated_clock = -Wl,--wrap=clock_monotonic_us,--wrap=clock_poll_timeout_ms,--wrap=thread_wait

# Other members, engine, store, tunnel and clock are stand-ins: cluster_world.h.
cluster_world_sources = test/unit/cluster_world.c test/unit/cluster_world.h \
	test/unit/cluster_world_engine.c test/unit/cluster_world_members.c \
	test/unit/cluster_world_parts.h test/unit/cluster_world_store.c
cluster_world_link = $(LINK) -Wl,--wrap=clock_monotonic_us,--wrap=clock_gettime,--wrap=fstatvfs \
	-Wl,--wrap=log_write,--wrap=state_file_replace,--wrap=uv_timer_start,--wrap=uv_timer_stop
api_cluster_world_sources = test/unit/api_cluster_world.c test/unit/api_cluster_world.h \
	$(fake_cluster_sources)

test_unit_test_api_cluster_SOURCES = test/unit/test_api_cluster.c $(api_cluster_world_sources)
test_unit_test_api_cluster_changes_SOURCES = test/unit/test_api_cluster_changes.c \
	$(api_cluster_world_sources)
test_unit_test_api_cluster_log_SOURCES = test/unit/test_api_cluster_log.c $(api_cluster_world_sources)
test_unit_test_api_cluster_log_LINK = $(LINK) -Wl,--wrap=engine_log_read
test_unit_test_api_cluster_peers_SOURCES = test/unit/test_api_cluster_peers.c $(api_cluster_world_sources)
test_unit_test_api_cluster_recorded_SOURCES = test/unit/test_api_cluster_recorded.c $(api_cluster_world_sources)
test_unit_test_api_endpoint_LINK = $(LINK) -Wl,--wrap=clock_monotonic_us
test_unit_test_api_event_members_SOURCES = test/unit/test_api_event_members.c $(event_fixture_sources)
test_unit_test_api_failover_SOURCES = test/unit/test_api_failover.c $(api_cluster_sources)
test_unit_test_api_failover_LINK = $(LINK) $(wrap_simulated_clock)
test_unit_test_api_keys_SOURCES = test/unit/test_api_keys.c $(api_cluster_sources)
test_unit_test_api_late_tries_SOURCES = test/unit/test_api_late_tries.c $(api_cluster_sources)
test_unit_test_api_watch_SOURCES = test/unit/test_api_watch.c $(api_cluster_sources)
test_unit_test_api_forward_SOURCES = test/unit/test_api_forward.c $(api_cluster_sources)
test_unit_test_api_forward_memory_SOURCES = test/unit/test_api_forward_memory.c $(api_cluster_sources)
test_unit_test_api_forward_memory_LINK = $(LINK) $(wrap_allocations)
test_unit_test_api_cached_reads_SOURCES = test/unit/test_api_cached_reads.c $(api_cluster_sources)
test_unit_test_api_long_lists_SOURCES = test/unit/test_api_long_lists.c $(api_cluster_sources)
test_unit_test_api_read_revision_SOURCES = test/unit/test_api_read_revision.c $(api_cluster_sources)
test_unit_test_api_sql_SOURCES = test/unit/test_api_sql.c $(api_cluster_sources)
test_unit_test_api_requests_SOURCES = test/unit/test_api_requests.c $(api_cluster_world_sources)
test_unit_test_api_assigner_SOURCES = test/unit/test_api_assigner.c $(api_cluster_sources)
test_unit_test_api_assigner_LINK = $(LINK) -Wl,--wrap=clock_monotonic_us,--wrap=uv_timer_start
test_unit_test_api_trust_SOURCES = test/unit/test_api_trust.c $(api_cluster_sources)
test_unit_test_api_trust_LINK = $(LINK) -Wl,--wrap=clock_wall_s,--wrap=uv_timer_start
test_unit_test_api_user_SOURCES = test/unit/test_api_user.c $(api_cluster_sources)
test_unit_test_api_user_LINK = $(LINK) -Wl,--wrap=getpwuid_r
test_unit_test_client_SOURCES = test/unit/test_client.c src/base/buffer.c src/client/envelope.c \
	src/client/fail.c
test_unit_test_client_LINK = $(LIBTOOL_LINK)
test_unit_test_client_LDADD = $(test_libraries) liblbstate.la $(CMOCKA_LIBS) $(JANSSON_LIBS)
test_unit_test_client_memory_LINK = $(LINK) $(wrap_allocations_and_json)
test_unit_test_client_memory_LDADD = $(test_libraries) $(client_libraries) $(SQLITE_LIBS) $(CMOCKA_LIBS)
test_unit_test_cluster_enter_SOURCES = test/unit/test_cluster_enter.c $(cluster_world_sources)
test_unit_test_cluster_enter_LINK = $(cluster_world_link)
test_unit_test_cluster_heartbeat_SOURCES = test/unit/test_cluster_heartbeat.c $(cluster_world_sources)
test_unit_test_cluster_heartbeat_LINK = $(cluster_world_link)
test_unit_test_cluster_leadership_SOURCES = test/unit/test_cluster_leadership.c \
	src/cluster/leadership.c
test_unit_test_cluster_leadership_LDADD = $(base_libraries) $(CMOCKA_LIBS) $(JANSSON_LIBS) $(UV_LIBS)
test_unit_test_cluster_leave_SOURCES = test/unit/test_cluster_leave.c $(cluster_world_sources)
test_unit_test_cluster_leave_LINK = $(cluster_world_link)
test_unit_test_cluster_moves_SOURCES = test/unit/test_cluster_moves.c $(cluster_world_sources)
test_unit_test_cluster_moves_LINK = $(cluster_world_link)
test_unit_test_cluster_own_SOURCES = test/unit/test_cluster_own.c $(cluster_world_sources)
test_unit_test_cluster_own_LINK = $(cluster_world_link)
test_unit_test_cluster_quorum_SOURCES = test/unit/test_cluster_quorum.c $(cluster_world_sources)
test_unit_test_cluster_quorum_LINK = $(cluster_world_link)
test_unit_test_cluster_records_SOURCES = test/unit/test_cluster_records.c $(cluster_world_sources)
test_unit_test_cluster_records_LINK = $(cluster_world_link)
test_unit_test_cluster_replication_SOURCES = test/unit/test_cluster_replication.c \
	$(cluster_world_sources)
test_unit_test_cluster_replication_LINK = $(cluster_world_link)
test_unit_test_cluster_spread_SOURCES = test/unit/test_cluster_spread.c $(cluster_world_sources)
test_unit_test_cluster_spread_LINK = $(cluster_world_link)
test_unit_test_cluster_versions_SOURCES = test/unit/test_cluster_versions.c $(cluster_world_sources)
nodist_test_unit_test_cluster_versions_SOURCES = test/upgrade/next_schema_sql.c
test_unit_test_cluster_versions_LINK = $(cluster_world_link)
test_unit_test_cluster_votes_SOURCES = test/unit/test_cluster_votes.c $(cluster_world_sources)
test_unit_test_cluster_votes_LINK = $(cluster_world_link)
ctl_fixture = test/unit/ctl/ctl_fixture.c test/unit/ctl/ctl_fixture.h
test_unit_ctl_test_command_line_SOURCES = test/unit/ctl/test_command_line.c $(ctl_fixture)
test_unit_ctl_files_test_import_read_SOURCES = test/unit/ctl/files/test_import_read.c $(ctl_fixture)
test_unit_ctl_commands_test_verbs_SOURCES = test/unit/ctl/commands/test_verbs.c $(ctl_fixture)
test_unit_ctl_test_releases_CPPFLAGS = $(AM_CPPFLAGS) -DTEST_DATA_DIR=\"$(abs_top_srcdir)/test/data\"
EXTRA_DIST += test/data/lbctl
test_unit_ctl_io_test_input_LINK = $(LINK) -Wl,--wrap=poll
test_unit_ctl_test_memory_LINK = $(LINK) $(wrap_allocations_and_json) \
	-Wl,--wrap=ctl_main,--wrap=lbstate_open,--wrap=exit
daemon_settings_sources = test/unit/settings_fixture.c test/unit/settings_fixture.h \
	src/daemon/check.c src/daemon/settings.c src/daemon/settings_warnings.c src/daemon/settings_file.c
test_unit_test_daemon_check_SOURCES = test/unit/test_daemon_check.c $(daemon_settings_sources)
test_unit_test_daemon_port_conflict_SOURCES = test/unit/test_daemon_port_conflict.c src/daemon/port_conflict.c
test_unit_test_daemon_settings_SOURCES = test/unit/test_daemon_settings.c $(daemon_settings_sources)
test_unit_test_db_memory_LINK = $(LINK) $(wrap_allocations)
test_unit_test_directory_LINK = $(LINK) -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
test_unit_test_db_vacuum_LINK = $(LINK) -Wl,--wrap=malloc,--wrap=calloc,--wrap=db_image_page
test_unit_test_engine_files_LINK = $(LINK) -Wl,--wrap=linkat
test_unit_test_entity_SOURCES = test/unit/test_entity.c $(mapper_fixture)
test_unit_test_entity_CPPFLAGS = $(AM_CPPFLAGS) -DSCHEMA_FILE='"$(abs_top_srcdir)/src/schema/schema.sql"'
test_unit_test_former_SOURCES = test/unit/test_former.c src/daemon/former.c
test_unit_test_generate_naming_LDADD = $(generate_libraries) $(CMOCKA_LIBS)
test_unit_test_handover_SOURCES = test/unit/test_handover.c src/node/handover.c
test_unit_test_handover_LDADD = $(base_libraries) $(CMOCKA_LIBS) $(JANSSON_LIBS)
test_unit_test_http_memory_LINK = $(LINK) $(wrap_allocations)
test_unit_test_json_read_LINK = $(LINK) -Wl,--wrap=realloc,--wrap=strdup
test_unit_test_log_LINK = $(LINK) -Wl,--wrap=sd_journal_sendv
mapper_fixture = test/unit/mapper_fixture.c test/unit/mapper_fixture.h
test_unit_test_mapper_SOURCES = test/unit/test_mapper.c $(mapper_fixture)
test_unit_test_mapper_CPPFLAGS = $(AM_CPPFLAGS) -DSCHEMA_FILE='"$(abs_top_srcdir)/src/schema/schema.sql"'
test_unit_test_mapper_memory_SOURCES = test/unit/test_mapper_memory.c \
	test/golden/right/association/expect.mapper.c \
	test/golden/right/create_or_replace/expect.mapper.c \
	test/golden/right/joined_key/expect.mapper.c test/golden/right/names/expect.mapper.c \
	test/golden/right/rows/expect.mapper.c
test_unit_test_mapper_memory_CPPFLAGS = $(AM_CPPFLAGS) -DSCHEMA_FILE='"$(abs_top_srcdir)/src/schema/schema.sql"' -DCASES_DIR='"$(abs_top_srcdir)/test/golden/right"'
test_unit_test_mapper_memory_LINK = $(LINK) -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc
test_unit_test_membership_SOURCES = test/unit/test_membership.c src/daemon/membership.c \
	src/daemon/notice.c src/daemon/notice_checker.c src/daemon/removed.c src/daemon/restored.c \
	src/daemon/resume.c
test_unit_test_membership_LINK = $(LINK) -Wl,--wrap=cluster_suspend,--wrap=cluster_directory \
	-Wl,--wrap=directory_free
test_unit_test_node_LINK = $(LINK) -Wl,--wrap=$(ENGINE_PREFIX)_node_stop
test_unit_test_notice_SOURCES = test/unit/test_notice.c src/daemon/notice.c
# The generator reads the product's headers and gadget.h. It embeds only structs of the same header,
# so it gets a copy with the frontend's struct. The test has its own objects of the files that expand
# the lists of kinds, and its own named queries.
gadget = test/unit/kind/gadget
$(gadget).mapper.c: $(entity_stamp) $(gadget).h $(gadget).sql
	$(AM_V_GEN)$(MKDIR_P) $(gadget).in test/unit/kind/entity && \
	n=`grep -c '^ *LBSTATE_KIND_[A-Z_]* = [0-9]' $(client_header)` && \
	sed -n '/^struct network_frontend {/,/^};/p' $(srcdir)/src/entity/network_frontend.h | \
		cat - $(srcdir)/$(gadget).h | \
		sed "s/=NEXT1/=$$((n + 1))/; s/=NEXT2/=$$((n + 2))/" >$(gadget).in/gadget.h && \
	cat $(srcdir)/src/schema/schema.sql $(srcdir)/$(gadget).sql >$(gadget).in/schema.sql && \
	$(run_generator) --schema $(gadget).in/schema.sql \
		--output-dir $(gadget).in --source-prefix test/unit/kind/ --kinds $(gadget_kinds) \
		$(entity_inputs) $(gadget).in/gadget.h && \
	sed 's,"test/unit/kind/,"entity/,' $(gadget).in/*.queries.c >>$(gadget).in/gadget.mapper.c && \
	mv $(gadget).in/gadget.mapper.h $(gadget).in/gadget.mapper.c test/unit/kind && rm -r $(gadget).in
gadget_kinds = test/unit/kind/entity/kinds.mapper.h
BUILT_SOURCES += $(gadget).mapper.c
CLEANFILES += $(gadget).mapper.c $(gadget).mapper.h $(gadget_kinds)
EXTRA_DIST += test/unit/kind/gadget.sql
test_unit_records_test_kind_SOURCES = test/unit/records/test_kind.c test/unit/kind/gadget.h \
	test/unit/kind/descriptors.h src/records/descriptors.c src/api/routes.c \
	src/api/records/collection.c src/api/records/frontends.c $(api_cluster_sources)
nodist_test_unit_records_test_kind_SOURCES = test/unit/kind/gadget.mapper.c
test_unit_records_test_kind_CPPFLAGS = -Itest/unit/kind $(AM_CPPFLAGS) \
	-include test/unit/kind/descriptors.h -include $(gadget).mapper.h \
	-DGADGET_SQL='"$(abs_top_srcdir)/$(gadget).sql"'
$(test_unit_records_test_kind_OBJECTS): $(gadget).mapper.c
test_unit_test_recover_compare_SOURCES = test/unit/test_recover_compare.c src/daemon/recover_compare.c
test_unit_test_raft_loop_SOURCES = test/unit/test_raft_loop.c src/node/raft.c src/node/raft_worker.c
test_unit_test_raft_loop_LDADD = $(base_libraries) $(CMOCKA_LIBS) $(JANSSON_LIBS) $(UV_LIBS)
test_unit_test_raft_order_SOURCES = test/unit/test_raft_order.c src/node/raft_order.c
test_unit_test_raft_order_LDADD = $(base_libraries) $(CMOCKA_LIBS) $(JANSSON_LIBS)
test_unit_test_raft_threads_SOURCES = test/unit/test_raft_threads.c src/node/raft_asker.c \
	src/node/raft_changer.c src/node/raft_worker.c
test_unit_test_raft_threads_LINK = $(LINK) -Wl,--wrap=clock_monotonic_us,--wrap=thread_wait,--wrap=uv_async_send
test_unit_test_raft_threads_LDADD = $(base_libraries) $(CMOCKA_LIBS) $(JANSSON_LIBS)
test_unit_rules_keys_test_additions_SOURCES = test/unit/rules/keys/test_additions.c test/upgrade/next_additions.c
test_unit_rules_test_memory_LINK = $(LINK) -Wl,--wrap=malloc,--wrap=realloc,--wrap=strdup
test_unit_rules_sql_test_sql_config_CPPFLAGS = $(AM_CPPFLAGS) -DSCHEMA_DIR=\"$(abs_top_srcdir)/src/schema\"
test_unit_test_schema_updates_CPPFLAGS = $(AM_CPPFLAGS) -DSCHEMA_DIR=\"$(abs_top_srcdir)/src/schema\"
test_unit_test_store_answers_LINK = $(LINK) $(wrap_simulated_clock)
test_unit_test_store_hangs_LINK = $(LINK) $(wrap_simulated_clock)
test_unit_test_store_local_CPPFLAGS = $(AM_CPPFLAGS) -DTEST_DATA_DIR=\"$(abs_top_srcdir)/test/data\"
test_unit_test_store_local_LINK = $(LINK) $(wrap_simulated_clock)
test_unit_test_store_memory_LINK = $(LINK) $(wrap_allocations) -Wl,--wrap=executor_main,--wrap=reader_main
test_unit_test_store_pages_LINK = $(LINK) -Wl,--wrap=db_replica_change
test_unit_test_store_schema_CPPFLAGS = $(AM_CPPFLAGS) -DSCHEMA_DIR=\"$(abs_top_srcdir)/src/schema\"
test_unit_test_store_upgrade_SOURCES = test/unit/test_store_upgrade.c
nodist_test_unit_test_store_upgrade_SOURCES = test/upgrade/next_schema_sql.c
test_unit_test_store_upgrade_CPPFLAGS = $(test_unit_test_store_update_CPPFLAGS)
test_unit_test_store_update_CPPFLAGS = $(AM_CPPFLAGS) -DSCHEMA_DIR=\"$(abs_top_srcdir)/src/schema\"
test_unit_test_state_dir_LINK = $(LINK) -Wl,--wrap=fsync,--wrap=write
test_unit_test_tunnel_handshakes_LINK = $(LINK) -Wl,--wrap=SSL_do_handshake
test_unit_test_tunnel_slow_LINK = $(LINK) -Wl,--wrap=SSL_do_handshake
test_unit_test_tunnel_lasting_LINK = $(LINK) -Wl,--wrap=log_write
test_unit_test_tunnel_memory_LINK = $(LINK) $(wrap_allocations)
test_unit_test_tunnel_names_LINK = $(LINK) -Wl,--wrap=getaddrinfo

# So that one test can be built in a fresh folder.
$(test_unit_test_entity_OBJECTS) $(test_unit_test_mapper_OBJECTS) $(test_unit_test_mapper_json_OBJECTS) \
$(test_unit_test_mapper_memory_OBJECTS) $(test_unit_test_store_faults_OBJECTS): $(entity_mappers)


# Tests of src/traffic need few of the other libraries. autogen.sh gives these to each test without an LDADD here.
traffic_test_libraries = $(traffic_libraries) $(CMOCKA_LIBS)
EXTRA_DIST += test/unit/traffic/flow_records.h test/unit/traffic/plan_fixture.h
wire_fixture_sources = test/unit/traffic/wire_fixture.c test/unit/traffic/wire_fixture.h
test_unit_traffic_model_test_switches_SOURCES = test/unit/traffic/model/test_switches.c test/upgrade/next_additions.c
test_unit_traffic_model_test_judge_SOURCES = test/unit/traffic/model/test_judge.c \
	test/unit/traffic/model/client_model.c test/unit/traffic/model/client_model.h
test_unit_traffic_link_test_conflicts_SOURCES = test/unit/traffic/link/test_conflicts.c $(wire_fixture_sources)
test_unit_traffic_link_test_link_SOURCES = test/unit/traffic/link/test_link.c $(wire_fixture_sources)
prober_fixture_sources = test/unit/traffic/probes/prober_fixture.c test/unit/traffic/probes/prober_fixture.h $(wire_fixture_sources)
test_unit_traffic_probes_test_prober_SOURCES = test/unit/traffic/probes/test_prober.c $(prober_fixture_sources)
test_unit_traffic_probes_test_prober_LINK = $(LINK) -Wl,--wrap=SSL_do_handshake
test_unit_traffic_probes_test_prober_silence_SOURCES = test/unit/traffic/probes/test_prober_silence.c \
	$(prober_fixture_sources)
test_unit_traffic_probes_test_prober_sources_SOURCES = test/unit/traffic/probes/test_prober_sources.c \
	$(prober_fixture_sources)
test_unit_traffic_dataplane_test_forwarding_SOURCES = test/unit/traffic/dataplane/test_forwarding.c \
	test/unit/traffic/forwarding_fixture.c test/unit/traffic/forwarding_fixture.h
test_unit_traffic_dataplane_test_ruleset_SOURCES = test/unit/traffic/dataplane/test_ruleset.c \
	test/unit/traffic/forwarding_fixture.c test/unit/traffic/forwarding_fixture.h
test_unit_traffic_dataplane_test_ruleset_LINK = $(LINK) -Wl,--wrap=nft_run_cmd_from_buffer
test_unit_traffic_dataplane_test_flow_reader_SOURCES = test/unit/traffic/dataplane/test_flow_reader.c \
	test/unit/traffic/forwarding_fixture.c test/unit/traffic/forwarding_fixture.h
test_unit_traffic_dataplane_test_firewall_SOURCES = test/unit/traffic/dataplane/test_firewall.c \
	test/unit/traffic/forwarding_fixture.c test/unit/traffic/forwarding_fixture.h
test_unit_traffic_dataplane_test_nfnetlink_SOURCES = test/unit/traffic/dataplane/test_nfnetlink.c \
	test/unit/traffic/forwarding_fixture.c test/unit/traffic/forwarding_fixture.h
test_unit_traffic_probes_test_streams_LINK = $(LINK) -Wl,--wrap=random_bytes,--wrap=uv_now,--wrap=uv_close \
	-Wl,--wrap=uv_timer_init,--wrap=uv_timer_start,--wrap=route_lookup_find_neighbour \
	-Wl,--wrap=wire_open,--wrap=wire_close,--wrap=wire_get_port,--wrap=wire_send
test_unit_traffic_control_test_second_try_LINK = $(LINK) -Wl,--wrap=uv_now,--wrap=waiting_targets_read \
	-Wl,--wrap=nfnetlink_open,--wrap=probe_once_start \
	-Wl,--wrap=probe_once_cancel,--wrap=health_set_verdict,--wrap=health_get_connect_ms
traffic_watch_sources = test/unit/traffic/traffic_watch.c test/unit/traffic/traffic_watch.h \
	test/unit/traffic/traffic_world.c test/unit/traffic/traffic_world_bgp.c test/unit/traffic/traffic_world.h
vips_fixture_sources = test/unit/traffic/vips_fixture.c test/unit/traffic/vips_fixture.h $(traffic_watch_sources)
test_unit_traffic_control_test_vips_SOURCES = test/unit/traffic/control/test_vips.c $(vips_fixture_sources)
test_unit_traffic_control_test_vips_health_SOURCES = test/unit/traffic/control/test_vips_health.c \
	$(vips_fixture_sources)
test_unit_traffic_control_test_vips_takeover_SOURCES = test/unit/traffic/control/test_vips_takeover.c \
	$(vips_fixture_sources)
test_unit_traffic_diagnosis_test_failure_reports_SOURCES = test/unit/traffic/diagnosis/test_failure_reports.c \
	$(vips_fixture_sources)
test_unit_traffic_diagnosis_test_answered_ports_SOURCES = test/unit/traffic/diagnosis/test_answered_ports.c \
	test/lib/temp_dir.c
test_unit_traffic_diagnosis_test_router_reports_SOURCES = test/unit/traffic/diagnosis/test_router_reports.c \
	$(vips_fixture_sources)
test_unit_traffic_control_test_handover_SOURCES = test/unit/traffic/control/test_handover.c $(vips_fixture_sources)
test_unit_traffic_control_test_handover_LINK = $(LINK) -Wl,--wrap=clock_monotonic_us
test_unit_traffic_control_test_floats_SOURCES = test/unit/traffic/control/test_floats.c $(traffic_watch_sources)
test_unit_traffic_control_test_floats_LINK = $(LINK) -Wl,--wrap=clock_monotonic_us
test_unit_traffic_control_test_advertisement_SOURCES = test/unit/traffic/control/test_advertisement.c $(traffic_watch_sources)
test_unit_traffic_control_test_advertisement_LINK = $(LINK) $(wrap_simulated_clock)
test_unit_traffic_control_test_advertisement_LDADD = $(test_libraries) $(traffic_test_libraries)
test_unit_traffic_control_test_memory_SOURCES = test/unit/traffic/control/test_memory.c $(traffic_watch_sources)
test_unit_traffic_control_test_memory_LINK = $(LINK) -Wl,--wrap=malloc,--wrap=calloc,--wrap=strdup \
	-Wl,--wrap=clock_monotonic_us
test_unit_traffic_control_test_reach_SOURCES = test/unit/traffic/control/test_reach.c test/unit/traffic/traffic_world.c \
	test/unit/traffic/traffic_world_bgp.c test/unit/traffic/traffic_world.h
