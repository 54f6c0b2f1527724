#include "convert/settings.h"

#include "convert/name_list.h"

const char *const convert_losses[LOSS_MAX] = {
    [LOSS_ACL] = "acl",
    [LOSS_BACKUPS] = "backups",
    [LOSS_BALANCE] = "balance",
    [LOSS_CHECK] = "check",
    [LOSS_FORWARDING] = "forwarding",
    [LOSS_INCLUDE] = "include",
    [LOSS_LIMIT] = "limit",
    [LOSS_NOTIFY] = "notify",
    [LOSS_OTHER_PORTS] = "other-ports",
    [LOSS_PASSWORD] = "password",
    [LOSS_QUORUM] = "quorum",
    [LOSS_ROUTES] = "routes",
    [LOSS_SCRIPT] = "script",
    [LOSS_SEND_PROXY] = "send-proxy",
    [LOSS_SERVICE] = "service",
    [LOSS_SYNTAX] = "syntax",
};

/* The arguments are the keywords of each dialect, and the text. */
#define ROW(verdict, loss, keepalived, haproxy, option, text)                                      \
    {                                                                                              \
        verdict, loss, {keepalived, haproxy, option}, text                                         \
    }
#define CARRIED(...)      ROW(CONVERT_CARRIED, LOSS_NONE, __VA_ARGS__)
#define STAYS(...)        ROW(CONVERT_STAYS, LOSS_NONE, __VA_ARGS__)
#define UNSAFE(loss, ...) ROW(CONVERT_UNSAFE, loss, __VA_ARGS__)
#define LOST(...)         ROW(CONVERT_LOST, LOSS_NONE, __VA_ARGS__)
#define NEEDLESS(...)     ROW(CONVERT_NEEDLESS, LOSS_NONE, __VA_ARGS__)

/* The first row that matches counts. */
const struct convert_setting convert_settings[] = {
    CARRIED("vrrp_instance, virtual_ipaddress, virtual_ipaddress_excluded", "", "",
            "a VIP; its `/N` becomes `traffic.prefix_length`"),
    CARRIED("vrrp_sync_group, group", "", "", "`traffic.with`"),
    CARRIED("priority, nopreempt, preempt_delay", "", "",
            "[`traffic.prefer`](#the-files-of-all-nodes)"),
    CARRIED("advert_int", "", "",
            "`traffic.failover_ms`, as three times `advert_int`. If `advert_int` is 0.27 to 1 s, "
            "the key keeps its default."),
    CARRIED(
        "track_script, vrrp_script, script, user, script_user, track_process, "
        "vrrp_track_process, process, param_match, full_command, quorum_max, delay, fork_delay, "
        "terminate_delay, track_interface",
        "", "",
        "[`traffic.local_checks`](#checks), or a health check of the port in `--check-port`"),
    CARRIED("notify, notify_master, notify_backup, notify_fault, notify_stop", "", "",
            "[systemd units that run these programs](#notify-programs)"),
    CARRIED("virtual_server, virtual_server_group, protocol",
            "listen, frontend, backend, defaults, bind, default_backend, mode", "",
            "a load balancer's port"),
    CARRIED("real_server, weight", "server, server-template, default-server, disabled, enabled",
            "weight, disabled, enabled", "a backend; the weight 0 drains it"),
    CARRIED("sorry_server", "option allbackups", "backup",
            "[backup servers](../how-to/backends.md#add-a-backup-server). With one ordinary "
            "server, several backups and no `option allbackups`, the converter also sets "
            "[`traffic.balance=single`](single-target.md)."),
    CARRIED("lb_algo, lvs_sched", "balance", "",
            "`traffic.balance`: `random` for round robin, `least-connections` for `lc` and "
            "`leastconn`, [`single`](single-target.md) for `fo` and `first`. `traffic.affinity` "
            "for source hashes."),
    CARRIED("persistence_timeout", "stick on, stick match, stick store-request, stick-table", "",
            "`traffic.affinity_timeout`; `stick on dst` becomes `traffic.balance=single`"),
    CARRIED("", "", "slowstart", "`traffic.slow_start`"),
    CARRIED("lb_kind, lvs_method, sorry_server_lvs_method", "source", "source",
            "`traffic.source`, or [`traffic.mode=direct`](../how-to/dsr.md)"),
    CARRIED("lvs_timeouts",
            "timeout client, timeout server, timeout tunnel, clitimeout, srvtimeout", "",
            "`traffic.idle_timeout`; `traffic.udp_timeout` for UDP, except DNS"),
    CARRIED("", "acl, tcp-request connection, tcp-request session, tcp-request content", "",
            "`traffic.allow`, for rules about source addresses"),
    CARRIED("TCP_CHECK, connect_port, connect_ip", "", "check, port, addr",
            "`healthcheck`, `healthcheck.port`"),
    CARRIED("delay_loop, delay_before_retry, interval, connect_timeout, timeout", "timeout check",
            "inter, fastinter, downinter",
            "`healthcheck.timeout` and `healthcheck.interval`. A dead server is found about as "
            "early as before."),
    CARRIED("retry, nb_get_retry, fall, rise, alpha", "", "fall, rise, init-state",
            "`healthcheck.failure_count`, `healthcheck.success_count`, `healthcheck.initial`"),
    CARRIED("HTTP_GET, SSL_GET, url, path, status_code, virtualhost, regex",
            "option httpchk, http-check connect, http-check send, http-check expect",
            "check-ssl, check-sni",
            "`healthcheck.http_*`, `healthcheck.expect`; a check of Patroni also gets "
            "`healthcheck.role`"),
    CARRIED("UDP_CHECK, payload, require_reply, SMTP_CHECK",
            "option tcp-check, tcp-check connect, tcp-check send, tcp-check send-binary, tcp-check "
            "expect, option mysql-check, option pgsql-check, option redis-check, option smtpchk, "
            "option ssl-hello-chk",
            "",
            "one `healthcheck.send` and one `healthcheck.expect`; a check of Redis' role also gets "
            "`healthcheck.role`"),
    CARRIED("DNS_CHECK, name", "", "", "`healthcheck.dns_name`"),
    CARRIED("misc_path, misc_timeout", "", "",
            "a health check, if the command is just `nslookup NAME SERVER` or `nc -z SERVER PORT`"),
    CARRIED("", "option redispatch, retries", "",
            "[a retry on another backend](../explanation/health.md#the-second-try), which is "
            "automatic with health checks"),
    CARRIED("inhibit_on_failure", "", "on-marked-down, on-marked-up", "`traffic.close_offline`"),
    CARRIED("", "option tcplog, log-format", "", "[a log by ulogd2](#the-log-of-connections)"),

    STAYS("",
          "use_backend, use-server, filter, dispatch, transparent, option transparent, "
          "tcp-response content, persist",
          "ssl, accept-proxy, accept-netscaler-cip, socks4, namespace", "HAProxy stays."),

    UNSAFE(LOSS_SEND_PROXY, "", "", "send-proxy*, check-send-proxy",
           "Servers get no PROXY header. Switch that protocol off there."),
    UNSAFE(LOSS_NOTIFY, "notify_fifo*, vrrp_notify_fifo*, startup_script, shutdown_script", "", "",
           "The program won't run. Use `lbtrafficd --notify`, or the unit lbtrafficd-holder@VIP."),
    UNSAFE(
        LOSS_NOTIFY, "notify_down, quorum_down", "", "",
        "The program won't run. If it causes a failover, add the other node's server as a backup."),
    UNSAFE(LOSS_SCRIPT, "track_file, track_bfd", "", "",
           "It won't move the VIP. Use `lbctl cluster evacuate`."),
    UNSAFE(LOSS_CHECK, "MISC_CHECK, FILE_CHECK, BFD_CHECK",
           "option external-check, option ldap-check, option spop-check, tcp-check send-*",
           "agent-check, track, check-proto",
           "This test is left out. Choose a `healthcheck.type`, or let a server at "
           "`healthcheck.port` run it."),
    UNSAFE(LOSS_CHECK, "regex_*, digest", "", "",
           "Probes don't compare that. Set `healthcheck.expect` to a text of the page."),
    UNSAFE(LOSS_CHECK, "host", "", "",
           "Probes go to the server's own address. Let it answer there."),
    UNSAFE(LOSS_ROUTES, "virtual_routes, virtual_rules, static_*", "", "",
           "They vanish with keepalived. Add them to the nodes' network configuration, with onlink "
           "if only a VIP has the gateway's subnet."),
    UNSAFE(LOSS_QUORUM, "quorum", "", "",
           "One usable backend keeps a port open. Let the backends' check test the quorum."),
    UNSAFE(LOSS_BALANCE, "ops", "", "",
           "All datagrams from one client port go to one server. Let clients use several ports."),
    UNSAFE(LOSS_BALANCE, "persistence_engine", "stick store-response", "",
           "Nodes don't read the payload. Consider `traffic.affinity`."),
    UNSAFE(LOSS_ACL, "no_accept", "", "interface",
           "All clients reach the VIP. Restrict them in the firewall."),

    LOST("uthreshold", "maxconn, maxconnrate, maxsessrate, rate-limit", "maxconn",
         "Connections aren't limited. Limit them on the servers."),
    LOST("use_vmac*, use_ipvlan", "", "",
         "The VIP has its node's MAC address. Neighbours must accept gratuitous ARP."),
    LOST("smtp_alert, notification_email", "", "",
         "No mail is sent. Only those about a vrrp_instance can be, with --local-files DIR."),
    LOST("notify_*, quorum_up", "email-alert", "",
         "Nobody is notified. Use `lbctl watch`, or the metrics."),
    LOST("", "timeout client-fin, timeout server-fin", "",
         "A half-closed connection has traffic.idle_timeout, or 60 s without that key."),
    LOST("", "option independent-streams", "",
         "A packet in either direction restarts traffic.idle_timeout."),
    LOST("", "hash-balance-factor", "",
         "The hash ignores the servers' load. Review their weights."),
    LOST("", "", "mss",
         "Clients and servers agree on the segment size. Set `advmss` on the servers."),
    LOST("type", "", "",
         "Probes ask for the A record. Check that the servers answer with NOERROR."),
    LOST("min_reply_length, max_reply_length, PING_CHECK", "http-check disable-on-404", "",
         "Probes don't test that. Consider `healthcheck.expect`."),
    LOST("SSL", "", "ca-file, crt",
         "Probes send and verify no certificate. Consider `healthcheck.tls_ca`."),
    LOST("bindto, bind_*", "", "", "Probes come from the node or the VIP. Admit both."),
    LOST("persistence_granularity, sh-port, mh-port", "", "non-stick",
         "Affinity is by client address, for all backends. Review `traffic.affinity`."),
    LOST("net_namespace*, vrf", "", "", "lbtrafficd serves where it runs. Start it there."),
    LOST("", "load-server-state-from-file", "",
         "States and weights that were set at run time aren't read. Set them in the record."),
    LOST("", "option tcpka, option clitcpka, option srvtcpka", "",
         "Nodes send no keepalives. Let the servers send them."),
    LOST("dont_track_primary", "", "", "A VIP leaves a node whose link to its clients is down."),

    NEEDLESS("garp_*, vrrp_garp_*", "", "",
             "The active node announces a VIP at once, and again every 30 s."),
    NEEDLESS("interface", "", "",
             "Each node uses its interface in the VIP's subnet. If it has none, set the network's "
             "`parent`."),
    NEEDLESS("track_src_ip, linkbeat_*, interface_up_down_delays", "", "",
             "A VIP leaves a node that loses the link to its clients or backends."),
    NEEDLESS(
        "state, preempt, virtual_router_id, authentication, auth_*, unicast_*, mcast_*, version, "
        "native_ipv6, vmac_*, accept, strict_mode, promote_secondaries, check_unicast_src, "
        "skip_check_adv_addr, lower_prio_no_advert, higher_prio_send_advert, global_tracking, "
        "sync_group_tracking_weight, vrrp_*, bfd_*, no_virtual_ipaddress, gna_interval, "
        "old_unicast_checksum, v3_checksum_as_v2, kernel_rx_buf_size, log_unknown_vrids, "
        "disable_local_igmp",
        "", "", "The cluster knows its nodes, and needs no VRRP."),
    NEEDLESS(
        "global_defs, router_id, lvs_*, smtp_*, notification_email_from, "
        "enable_script_security, enable_snmp*, enable_traps, enable_dbus, "
        "debug, instance, use_pid_dir, snmp_*, max_auto_priority, checker_*, process_*, "
        "dynamic_interfaces, nftables*, default_interface, nat_mask, net_mask, ha_suspend, omega, "
        "hysteresis, lthreshold, ip_family, sh-fallback, mh-fallback, hashed, "
        "sorry_server_inhibit, startup_script_timeout, shutdown_script_timeout, reload_*, dbus_*, "
        "umask, child_wait_time, min_auto_priority_delay, no_email_faults, no_checker_emails, "
        "rs_init_notifies, include_check, namespace_with_ipsets, fifo_write_vrrp_states_on_reload",
        "", "", "It only concerns keepalived itself."),
    NEEDLESS("warmup, enable_sni, init_fail, log_all_failures, http_protocol, fast_recovery, "
             "tls_compliant, helo_name",
             "external-check, http-check comment, http-check send-state, tcp-check comment",
             "verify*, observe, error-limit, on-error, agent-*",
             "lbstate's probes work without it."),
    NEEDLESS("lvs_sync_daemon*", "peers", "",
             "The nodes copy the affinity and open connections of load balancers by themselves."),
    NEEDLESS("", "stats, option socket-stats, option contstats", "",
             "`lbctl ui` and the metrics have the statistics. A statistics page is named as lost."),
    NEEDLESS(
        "",
        "errorfile*, errorloc*, http-request, http-response, http-after-response, http-error*, "
        "http-reuse, http-send-name-header, option http*, option forward*, option originalto, "
        "option accept-*, option h1-*, option checkcache, option forceclose, option "
        "prefer-last-server, timeout http*, timeout tarpit, compression, cookie, capture, "
        "redirect, monitor*, unique-id-*, retry-on, declare, max-keep-alive-queue, use-fcgi-app, "
        "option disable-h2-upgrade, option idle-close-on-response, req*, rsp*",
        "cookie, redir, pool-*, max-reuse, proto", "It only applies to HTTP mode."),
    NEEDLESS("",
             "timeout connect, timeout queue, contimeout, "
             "backlog, fullconn, option abortonclose, option splice-*, option tcp-smart-*, option "
             "nolinger, tcp-request inspect-delay, tcp-response "
             "inspect-delay, clitcpka-*, srvtcpka-*",
             "backlog, maxqueue, minconn, defer-accept, tfo, tcp-ut, transparent",
             "The nodes pass packets, and have no sockets or queues for them. The client's own "
             "timeout ends its wait for a connection."),
    NEEDLESS("",
             "global, resolvers, userlist, mailers, cache, ring, crt-store, traces, log, "
             "log-format*, log-tag, error-log-format, option log*, option dontlog*, description, "
             "id, guid, bind-process, hash-*, server-state-file-name",
             "id, guid, name, process, thread, shards, nice, v4v6, v6only, resolve*, init-addr, "
             "sni, alpn, npn, crl-file, proxy-v2-options, ciphers*, ssl-*, sslv3, tls*, force-*",
             "It only concerns HAProxy itself."),
    {.verdict = CONVERT_UNJUDGED},
};

const struct convert_setting *convert_setting_find(enum dialect dialect, const char *keyword)
{
    for (const struct convert_setting *row = convert_settings; row->verdict != CONVERT_UNJUDGED;
         row++) {
        if (name_in_list(keyword, row->keywords[dialect])) {
            return row;
        }
    }
    return NULL;
}
