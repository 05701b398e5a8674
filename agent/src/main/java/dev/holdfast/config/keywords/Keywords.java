package dev.holdfast.config.keywords;

import static dev.holdfast.config.keywords.Keywords.Block.AUTHENTICATION;
import static dev.holdfast.config.keywords.Keywords.Block.AUTH_HMAC;
import static dev.holdfast.config.keywords.Keywords.Block.GARP_GROUP;
import static dev.holdfast.config.keywords.Keywords.Block.GLOBAL_DEFS;
import static dev.holdfast.config.keywords.Keywords.Block.TOP;
import static dev.holdfast.config.keywords.Keywords.Block.TRACK_GROUP;
import static dev.holdfast.config.keywords.Keywords.Block.VRRP_INSTANCE;
import static dev.holdfast.config.keywords.Keywords.Block.VRRP_SCRIPT;
import static dev.holdfast.config.keywords.Keywords.Block.VRRP_SYNC_GROUP;

import dev.holdfast.config.report.Suggestions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The table of all VRRP keywords of keepalived 2.4, with the result of importing each. The importer uses it to parse
 * files and to explain omissions, the HOCON loader uses it for hints, and the documentation is generated from it.
 */
public final class Keywords {
    /** The block that contains a keyword. */
    public enum Block {
        /** Outside of all blocks. */
        TOP,
        GLOBAL_DEFS,
        VRRP_INSTANCE,
        AUTHENTICATION,
        AUTH_HMAC,
        VRRP_SCRIPT,
        VRRP_SYNC_GROUP,
        GARP_GROUP,
        TRACK_GROUP;

        /** Returns the keyword that opens the block, or {@code top level}. */
        public String title() {
            return this == TOP ? "top level" : name().toLowerCase(Locale.ROOT);
        }
    }

    /** What the importer does with a keyword. */
    public enum Outcome {
        SUPPORTED,
        PARTIALLY_SUPPORTED,
        IGNORED,
        /** The keyword is an error, because ignoring it would change the failover. Its note names the replacement. */
        REJECTED
    }

    /**
     * One keyword in one block.
     *
     * @param note the equivalent or replacement in Holdfast, or the reason why the keyword is ignored
     */
    public record Keyword(Block block, String name, Outcome outcome, String note) {}

    private static final Set<String> INCLUDES =
            Set.of("include", "includer", "includem", "includew", "includeb", "includea");
    private static final String LVS =
            "Holdfast does not support load balancing (LVS); run keepalived --check to keep using it";
    private static final String EXTRA_IF = "announce.refresh, which announces each VIP on its own interface";
    private static final String SCHEDULING =
            "configure scheduling in the systemd unit (Nice=, CPUAffinity=, LimitRTTIME=)";
    private static final String NO_VMAC_ADDR = "all VIPs of an instance share a single virtual MAC";
    private static final String NO_MAIL = "Holdfast does not send email; use alerts.command to send it";
    private static final String NO_FIREWALL = "Holdfast never creates firewall rules";
    private static final String ONE_PROCESS = "the agent is a single process with a fixed name";
    private static final String NO_SNMP = "SNMP and D-Bus are not supported; use /metrics or /api/v1/status";
    private static final String BUFFERS = "socket buffer sizes are not configurable";
    private static final String DUMPS = "use holdfast status --json to dump the state";
    private static final String RELOAD = "the agent reloads immediately on SIGHUP, and keeps its current"
            + " configuration if the new file is invalid";
    private static final String PEERS_ONLY =
            "unicast.peers-only; without this keyword, advertisements from any sender are accepted";
    private static final String HOOKS = "the hook with the same name (any, for notify), including its user";
    private static final String NO_FIFO = "it only affects the notify FIFO, which is not supported";
    private static final String INSTEAD_OF_FILE = "a vrrp_script that tests the file's content, listed in track_script";
    private static final String INSTEAD_OF_PROCESS =
            "a vrrp_script with script \"/bin/pidof NAME\", listed in track_script";
    private static final String INSTEAD_OF_FIFO =
            "a notify script, which receives the four fields of each FIFO line as its arguments";
    private static final String INSTEAD_OF_ROUTES = "a notify script that runs \"ip route replace\" in the MASTER"
            + " state, and \"ip route del\" in all other states";
    private static final String INSTEAD_OF_RULES = "a notify script that runs \"ip rule add\" in the MASTER state,"
            + " and \"ip rule del\" in all other states";
    private static final String NO_BFD =
            "BFD is not supported; for fast failover, VRRPv3 allows advertisement intervals as short as 10 ms";
    private static final String SECOND_OWNER =
            "advertisements from a second address owner are handled as specified in RFC 9568";
    private static final String NO_STATIC =
            "move static addresses, routes and rules to the host's network configuration";
    private static final String SAME_WITHOUT_PREFIX =
            "same name without the vrrp_ prefix, and with hyphens instead of underscores";
    private static final String SAME = "same name, with hyphens instead of underscores";
    private static final String NAMESPACE = "start the agent in the namespace (ip netns exec, NetworkNamespacePath=)";
    private static final String SEVERAL =
            "to run several agents on one host, give each its own --run-dir and --state-dir";
    private static final String FIXED_TIMERS =
            "Master_Down_Interval is three advertisement intervals plus the skew time, as in RFC 9568";
    private static final String STRICT =
            "strict; settings that strict mode forbids are ignored or reset as in keepalived, but the MASTER still"
                    + " accepts traffic for its VIPs";
    private static final String INTERFACES = "the kernel reports the link state, so no polling is needed";

    private static final Set<String> NESTED_BLOCKS = Set.of(
            "authentication",
            "auth_hmac",
            "virtual_ipaddress",
            "virtual_ipaddress_excluded",
            "virtual_routes",
            "virtual_rules",
            "unicast_peer",
            "track_script",
            "track_interface",
            "track_file",
            "track_process",
            "track_bfd",
            "group",
            "interfaces",
            "notification_email");

    private static final List<Keyword> TABLE = buildTable();
    private static final Map<String, List<Keyword>> BY_NAME =
            TABLE.stream().collect(Collectors.groupingBy(Keyword::name));
    private static final Map<Block, List<String>> NAMES = TABLE.stream()
            .sorted(Comparator.comparing(Keyword::name))
            .collect(Collectors.groupingBy(Keyword::block, Collectors.mapping(Keyword::name, Collectors.toList())));

    private Keywords() {}

    private static List<Keyword> buildTable() {
        List<Keyword> all = new ArrayList<>();
        INCLUDES.stream()
                .sorted()
                .forEach(name -> all.add(new Keyword(
                        TOP,
                        name,
                        Outcome.SUPPORTED,
                        "allowed in any block, and with glob patterns; errors show the included file and line")));
        supported(all, TOP, "see below", "global_defs");
        supported(all, TOP, "an entry in holdfast.vrrp.instances", "vrrp_instance");
        supported(all, TOP, "an entry in holdfast.vrrp.scripts", "vrrp_script");
        supported(all, TOP, "an entry in holdfast.vrrp.groups", "vrrp_sync_group");
        rejected(all, TOP, INSTEAD_OF_FILE, "track_file", "vrrp_track_file");
        rejected(all, TOP, INSTEAD_OF_PROCESS, "vrrp_track_process");
        ignored(all, TOP, NO_BFD, "bfd_instance");
        partiallySupported(all, TOP, "announce settings of the instances on the group's interfaces", "garp_group");
        ignored(all, TOP, NO_STATIC, "static_ipaddress", "static_routes", "static_rules", "track_group");
        ignored(all, TOP, INTERFACES, "linkbeat_use_polling", "linkbeat_interfaces");
        supported(all, TOP, "interfaces, with down-delay and up-delay", "interface_up_down_delays");
        ignored(all, TOP, NAMESPACE, "net_namespace", "net_namespace_ipvs", "namespace_with_ipsets");
        ignored(all, TOP, SEVERAL, "instance", "use_pid_dir");
        ignored(all, TOP, "there is no child process", "child_wait_time");
        ignored(all, TOP, LVS, "virtual_server", "virtual_server_group", "SSL");
        addGlobalKeywords(all);
        addInstanceKeywords(all);
        supported(
                all,
                AUTHENTICATION,
                "type = pass; a file that uses AH is rejected, because two hosts would become MASTER",
                "auth_type");
        supported(all, AUTHENTICATION, "password; only the first eight bytes are used", "auth_pass");
        supported(all, AUTH_HMAC, "keys, with file or secret", "key");
        supported(all, AUTH_HMAC, SAME, "active_key", "time_window", "anti_replay", "mode");
        supported(all, VRRP_SCRIPT, "command; it runs without a shell unless it contains shell syntax", "script");
        supported(all, VRRP_SCRIPT, "same name", "interval", "timeout", "weight", "rise", "fall");
        supported(all, VRRP_SCRIPT, "user", "user");
        supported(all, VRRP_SCRIPT, "init = down", "init_fail");
        addSyncGroupKeywords(all);
        supported(all, GARP_GROUP, "announce.arp-interval, announce.na-interval", "garp_interval", "gna_interval");
        supported(all, GARP_GROUP, "applies to the instances on that interface", "interface");
        partiallySupported(
                all,
                GARP_GROUP,
                "applies to the instances on those interfaces; the intervals apply to each interface separately",
                "interfaces");
        ignored(all, TRACK_GROUP, NO_STATIC, "group");
        return List.copyOf(all);
    }

    private static void addSyncGroupKeywords(List<Keyword> all) {
        supported(all, VRRP_SYNC_GROUP, "members", "group");
        supported(all, VRRP_SYNC_GROUP, "track.scripts, with weight and reverse", "track_script");
        supported(all, VRRP_SYNC_GROUP, "track.interfaces, with weight and reverse", "track_interface");
        supported(
                all, VRRP_SYNC_GROUP, HOOKS, "notify", "notify_master", "notify_backup", "notify_fault", "notify_stop");
        ignored(all, VRRP_SYNC_GROUP, NO_FIFO, "notify_priority_changes");
        supported(
                all,
                VRRP_SYNC_GROUP,
                "without this keyword, the members ignore scripts that have a weight",
                "sync_group_tracking_weight",
                "global_tracking");
        rejected(all, VRRP_SYNC_GROUP, INSTEAD_OF_FILE, "track_file");
        rejected(all, VRRP_SYNC_GROUP, INSTEAD_OF_PROCESS, "track_process");
        ignored(all, VRRP_SYNC_GROUP, NO_BFD, "track_bfd");
        ignored(all, VRRP_SYNC_GROUP, "removing a group runs its stop hook", "notify_deleted");
        ignored(all, VRRP_SYNC_GROUP, NO_MAIL, "smtp_alert");
    }

    private static void addGlobalKeywords(List<Keyword> all) {
        supported(all, GLOBAL_DEFS, "version", "vrrp_version");
        partiallySupported(
                all,
                GLOBAL_DEFS,
                "converted to a comment, because it is often the same on all hosts; set holdfast.node to name a host",
                "router_id");
        supported(
                all,
                GLOBAL_DEFS,
                "user of all scripts and hooks; the default is keepalived_script, if that user exists",
                "script_user");
        addGarpKeywords(all, GLOBAL_DEFS, "vrrp_");
        supported(all, GLOBAL_DEFS, "announce.arp-interval", "vrrp_garp_interval");
        supported(all, GLOBAL_DEFS, "announce.na-interval", "vrrp_gna_interval");
        supported(all, GLOBAL_DEFS, "announce { repeat = 1, delay = 0s, refresh = 0s }", "vrrp_min_garp");
        partiallySupported(all, GLOBAL_DEFS, EXTRA_IF, "vrrp_garp_extra_if", "vrrp_vmac_garp_intvl");
        supported(all, GLOBAL_DEFS, SAME_WITHOUT_PREFIX, "vrrp_lower_prio_no_advert", "vrrp_higher_prio_send_advert");
        supported(all, GLOBAL_DEFS, "multicast.group", "vrrp_mcast_group4", "vrrp_mcast_group6");
        supported(all, GLOBAL_DEFS, SAME_WITHOUT_PREFIX, "vrrp_skip_check_adv_addr");
        supported(all, GLOBAL_DEFS, PEERS_ONLY, "vrrp_check_unicast_src");
        partiallySupported(all, GLOBAL_DEFS, STRICT, "vrrp_strict");
        supported(all, GLOBAL_DEFS, "down-timer-adverts", "vrrp_down_timer_adverts");
        ignored(all, GLOBAL_DEFS, SECOND_OWNER, "vrrp_owner_ignore_adverts");
        supported(all, GLOBAL_DEFS, SAME, "v3_checksum_as_v2");
        ignored(
                all,
                GLOBAL_DEFS,
                NO_FIREWALL,
                "vrrp_iptables",
                "vrrp_ipsets",
                "nftables",
                "nftables_priority",
                "nftables_ifindex",
                "nftables_counters");
        ignored(
                all,
                GLOBAL_DEFS,
                SCHEDULING,
                "vrrp_priority",
                "vrrp_no_swap",
                "vrrp_rt_priority",
                "vrrp_cpu_affinity",
                "vrrp_rlimit_rttime",
                "vrrp_rlimit_rtime",
                "max_auto_priority",
                "min_auto_priority_delay");
        ignored(
                all,
                GLOBAL_DEFS,
                "files that scripts create are private by default; to change that, set UMask= with systemctl edit"
                        + " holdfast",
                "umask");
        ignored(
                all,
                GLOBAL_DEFS,
                "a script always has the supplementary groups of its user",
                "set_supplementary_groups");
        ignored(
                all,
                GLOBAL_DEFS,
                ONE_PROCESS,
                "process_names",
                "process_name",
                "vrrp_process_name",
                "checker_process_name",
                "lvs_process_name",
                "bfd_process_name");
        ignored(
                all,
                GLOBAL_DEFS,
                NO_MAIL,
                "notification_email",
                "notification_email_from",
                "smtp_server",
                "smtp_helo_name",
                "smtp_connect_timeout",
                "smtp_alert",
                "smtp_alert_vrrp",
                "smtp_alert_checker",
                "no_email_faults",
                "no_checker_emails");
        rejected(all, GLOBAL_DEFS, INSTEAD_OF_FIFO, "notify_fifo", "vrrp_notify_fifo");
        ignored(
                all,
                GLOBAL_DEFS,
                NO_FIFO,
                "notify_fifo_script",
                "vrrp_notify_fifo_script",
                "fifo_write_vrrp_states_on_reload");
        ignored(all, GLOBAL_DEFS, LVS, "lvs_notify_fifo", "lvs_notify_fifo_script");
        ignored(
                all,
                GLOBAL_DEFS,
                NO_SNMP,
                "snmp_socket",
                "enable_traps",
                "enable_snmp_vrrp",
                "enable_snmp_keepalived",
                "enable_snmp_rfc",
                "enable_snmp_rfcv2",
                "enable_snmp_rfcv3",
                "enable_snmp_checker",
                "snmp_vs_stats_update_interval",
                "snmp_rs_stats_update_interval",
                "enable_dbus",
                "dbus_service_name",
                "dbus_no_interface_name");
        ignored(
                all,
                GLOBAL_DEFS,
                "run them from the systemd unit (ExecStartPre=, ExecStopPost=)",
                "startup_script",
                "startup_script_timeout",
                "shutdown_script",
                "shutdown_script_timeout");
        ignored(all, GLOBAL_DEFS, "always on: an instance waits in FAULT for its interface", "dynamic_interfaces");
        ignored(all, GLOBAL_DEFS, "each instance must specify its interface", "default_interface");
        supported(all, GLOBAL_DEFS, "the prefix of `virtual-mac.name`", "vmac_prefix");
        ignored(all, GLOBAL_DEFS, NO_VMAC_ADDR, "vmac_addr_prefix");
        ignored(
                all,
                GLOBAL_DEFS,
                "a virtual MAC interface joins no multicast group, so it sends no IGMP",
                "disable_local_igmp");
        supported(all, GLOBAL_DEFS, "script-writers = root", "enable_script_security");
        ignored(all, GLOBAL_DEFS, "paths are always used as written", "use_symlink_paths");
        ignored(
                all,
                GLOBAL_DEFS,
                BUFFERS,
                "vrrp_netlink_cmd_rcv_bufs",
                "vrrp_netlink_cmd_rcv_bufs_force",
                "vrrp_netlink_monitor_rcv_bufs",
                "vrrp_netlink_monitor_rcv_bufs_force",
                "process_monitor_rcv_bufs",
                "process_monitor_rcv_bufs_force",
                "vrrp_rx_bufs_policy",
                "vrrp_rx_bufs_multiplier");
        ignored(all, GLOBAL_DEFS, NO_FIFO, "vrrp_notify_priority_changes");
        supported(all, GLOBAL_DEFS, "startup-delay", "vrrp_startup_delay");
        ignored(all, GLOBAL_DEFS, "startup-delay counts from the agent's start", "vrrp_delay_after_boot");
        ignored(all, GLOBAL_DEFS, "advertisements for other virtual routers are not logged", "log_unknown_vrids");
        ignored(all, GLOBAL_DEFS, "the hostname is used as the seed", "random_seed");
        ignored(all, GLOBAL_DEFS, RELOAD, "reload_check_config", "reload_time_file", "reload_repeat", "reload_file");
        ignored(all, GLOBAL_DEFS, "a missing file is a warning; use includea to make it an error", "include_check");
        ignored(
                all,
                GLOBAL_DEFS,
                DUMPS,
                "config_save_dir",
                "tmp_config_directory",
                "data_use_instance",
                "json_version",
                "state_dump_file",
                "stats_dump_file",
                "json_dump_file");
        ignored(
                all,
                GLOBAL_DEFS,
                "Holdfast does not read iproute2's configuration",
                "iproute_usr_dir",
                "iproute_etc_dir");
        ignored(
                all,
                GLOBAL_DEFS,
                LVS,
                "lvs_timeouts",
                "lvs_flush",
                "lvs_flush_on_stop",
                "lvs_flush_onstop",
                "lvs_sync_daemon",
                "nftables_ipvs",
                "nftables_ipvs_priority",
                "nftables_ipvs_start_fwmark",
                "checker_priority",
                "checker_no_swap",
                "checker_rt_priority",
                "checker_cpu_affinity",
                "checker_rlimit_rttime",
                "checker_rlimit_rtime",
                "checker_log_all_failures",
                "lvs_netlink_cmd_rcv_bufs",
                "lvs_netlink_cmd_rcv_bufs_force",
                "lvs_netlink_monitor_rcv_bufs",
                "lvs_netlink_monitor_rcv_bufs_force",
                "rs_init_notifies");
        ignored(
                all,
                GLOBAL_DEFS,
                NO_BFD,
                "bfd_priority",
                "bfd_no_swap",
                "bfd_rt_priority",
                "bfd_cpu_affinity",
                "bfd_rlimit_rttime",
                "bfd_rlimit_rtime");
    }

    private static void addInstanceKeywords(List<Keyword> all) {
        supported(all, VRRP_INSTANCE, "initial-state", "state");
        supported(all, VRRP_INSTANCE, SAME, "interface", "virtual_router_id", "priority", "version");
        supported(all, VRRP_INSTANCE, "advert-interval, rounded to the resolution of the VRRP version", "advert_int");
        supported(all, VRRP_INSTANCE, "preempt", "preempt", "nopreempt");
        supported(all, VRRP_INSTANCE, "preempt-delay", "preempt_delay");
        partiallySupported(
                all,
                VRRP_INSTANCE,
                "addresses, with dev, label, scope, brd, noprefixroute, preferred_lft 0 or forever, and no_track with dev; "
                        + "-nodad is always on; peer, home, mngtmpaddr and autojoin are not supported",
                "virtual_ipaddress");
        partiallySupported(
                all,
                VRRP_INSTANCE,
                "excluded-addresses, with the same options as virtual_ipaddress",
                "virtual_ipaddress_excluded");
        supported(
                all,
                VRRP_INSTANCE,
                "unicast.source, or multicast.source if there is no unicast_peer",
                "unicast_src_ip");
        supported(
                all,
                VRRP_INSTANCE,
                "unicast.peers, with min-ttl and max-ttl; without them, any TTL is accepted; if no peer is usable,"
                        + " the instance uses multicast",
                "unicast_peer");
        supported(all, VRRP_INSTANCE, "authentication", "authentication");
        supported(all, VRRP_INSTANCE, "track.scripts, with weight and reverse", "track_script");
        supported(all, VRRP_INSTANCE, "track.interfaces, with weight and reverse", "track_interface");
        supported(all, VRRP_INSTANCE, HOOKS, "notify", "notify_master", "notify_backup", "notify_fault", "notify_stop");
        ignored(all, VRRP_INSTANCE, "removing an instance runs its stop hook", "notify_deleted");
        supported(all, VRRP_INSTANCE, SAME, "lower_prio_no_advert", "higher_prio_send_advert", "skip_check_adv_addr");
        supported(
                all,
                VRRP_INSTANCE,
                "notify.rival-gone; it runs once, when the other MASTER has stepped down",
                "notify_master_rx_lower_pri");
        ignored(all, VRRP_INSTANCE, NO_FIFO, "notify_priority_changes");
        ignored(all, VRRP_INSTANCE, NO_MAIL, "smtp_alert");
        supported(all, VRRP_INSTANCE, "authentication with type = hmac", "auth_hmac");
        rejected(all, VRRP_INSTANCE, INSTEAD_OF_FILE, "track_file");
        rejected(all, VRRP_INSTANCE, INSTEAD_OF_PROCESS, "track_process");
        ignored(all, VRRP_INSTANCE, NO_BFD, "track_bfd");
        ignored(
                all,
                VRRP_INSTANCE,
                "always on: an instance is in FAULT while its link is down or its source address is gone",
                "track_src_ip");
        supported(
                all,
                VRRP_INSTANCE,
                "the file is rejected if it has no usable peer, because keepalived would never own the VIPs in"
                        + " that case",
                "unicast_fault_no_peer");
        supported(all, VRRP_INSTANCE, "track-interface = false", "dont_track_primary");
        partiallySupported(
                all,
                VRRP_INSTANCE,
                "`virtual-mac`, with its name and MAC; netlink_notify_msg is not needed, and interface groups are not"
                        + " supported",
                "use_vmac");
        supported(all, VRRP_INSTANCE, "`virtual-mac.transmit = base`", "vmac_xmit_base");
        ignored(all, VRRP_INSTANCE, NO_VMAC_ADDR, "use_vmac_addr");
        ignored(
                all,
                VRRP_INSTANCE,
                "an ipvlan shares its parent's MAC address, so adding the VIP to the parent interface has the"
                        + " same effect",
                "use_ipvlan");
        ignored(all, VRRP_INSTANCE, "specifying the interface is sufficient", "vrf");
        supported(all, VRRP_INSTANCE, "multicast.source", "mcast_src_ip");
        supported(all, VRRP_INSTANCE, "multicast.group", "mcast_dst_ip");
        supported(all, VRRP_INSTANCE, "unicast.ttl", "unicast_ttl");
        supported(all, VRRP_INSTANCE, PEERS_ONLY, "check_unicast_src");
        supported(all, VRRP_INSTANCE, "unicast.old-checksum", "old_unicast_checksum");
        supported(all, VRRP_INSTANCE, SAME, "v3_checksum_as_v2");
        ignored(all, VRRP_INSTANCE, "the first VIP determines the address family", "native_ipv6");
        ignored(
                all,
                VRRP_INSTANCE,
                "VRRPv2 always allows an instance without a VIP, and VRRPv3 always requires one",
                "no_virtual_ipaddress");
        supported(all, VRRP_INSTANCE, "promote-secondaries", "promote_secondaries");
        ignored(all, VRRP_INSTANCE, INTERFACES, "linkbeat_use_polling");
        rejected(all, VRRP_INSTANCE, INSTEAD_OF_ROUTES, "virtual_routes");
        rejected(all, VRRP_INSTANCE, INSTEAD_OF_RULES, "virtual_rules");
        ignored(
                all,
                VRRP_INSTANCE,
                "the MASTER always accepts traffic for its VIPs, and no firewall rules are created",
                "accept",
                "no_accept");
        partiallySupported(all, VRRP_INSTANCE, STRICT, "strict_mode");
        ignored(all, VRRP_INSTANCE, "all instances use the same log level", "debug");
        ignored(all, VRRP_INSTANCE, LVS, "lvs_sync_daemon_interface");
        addGarpKeywords(all, VRRP_INSTANCE, "");
        partiallySupported(all, VRRP_INSTANCE, EXTRA_IF, "garp_extra_if", "vmac_garp_intvl");
        supported(all, VRRP_INSTANCE, "down-timer-adverts", "down_timer_adverts");
        ignored(all, VRRP_INSTANCE, FIXED_TIMERS, "timer_expired_backup", "thread_timer_expired");
        ignored(all, VRRP_INSTANCE, SECOND_OWNER, "owner_ignore_adverts");
        ignored(all, VRRP_INSTANCE, BUFFERS, "kernel_rx_buf_size");
    }

    private static void addGarpKeywords(List<Keyword> all, Block block, String prefix) {
        supported(all, block, "announce.repeat", prefix + "garp_master_repeat");
        supported(all, block, "announce.delay", prefix + "garp_master_delay");
        supported(all, block, "announce.refresh; the default is 1 s", prefix + "garp_master_refresh");
        supported(all, block, "announce.refresh-repeat", prefix + "garp_master_refresh_repeat");
        supported(all, block, "announce.lower-priority-repeat", prefix + "garp_lower_prio_repeat");
        supported(all, block, "announce.lower-priority-delay", prefix + "garp_lower_prio_delay");
    }

    private static void supported(List<Keyword> all, Block block, String note, String... names) {
        add(all, block, Outcome.SUPPORTED, note, names);
    }

    private static void partiallySupported(List<Keyword> all, Block block, String note, String... names) {
        add(all, block, Outcome.PARTIALLY_SUPPORTED, note, names);
    }

    private static void ignored(List<Keyword> all, Block block, String note, String... names) {
        add(all, block, Outcome.IGNORED, note, names);
    }

    private static void rejected(List<Keyword> all, Block block, String replacement, String... names) {
        add(all, block, Outcome.REJECTED, replacement, names);
    }

    private static void add(List<Keyword> all, Block block, Outcome outcome, String note, String... names) {
        for (String name : names) {
            all.add(new Keyword(block, name, outcome, note));
        }
    }

    /** Returns all keywords, ordered by block. */
    public static List<Keyword> all() {
        return TABLE;
    }

    /** Looks up a keyword that is valid in the given block. */
    public static Optional<Keyword> find(Block block, String name) {
        return named(name).filter(keyword -> keyword.block() == block).findFirst();
    }

    private static Stream<Keyword> named(String name) {
        return BY_NAME.getOrDefault(name, List.of()).stream();
    }

    /** Returns the block that a keyword opens, if its inner keywords are in the table. */
    public static Optional<Block> blockOf(String keyword) {
        return Stream.of(Block.values())
                .filter(block -> block != TOP && block.title().equals(keyword))
                .findFirst();
    }

    /** Returns whether a keyword opens a block; {@code outer} is the enclosing keyword, empty at the top level. */
    public static boolean opensBlock(String outer, String keyword) {
        if (outer.isEmpty()) {
            return blockOf(keyword).isPresent();
        }
        return NESTED_BLOCKS.contains(keyword)
                && blockOf(outer).flatMap(block -> find(block, keyword)).isPresent();
    }

    /** Returns whether the keyword's value is a command line, with quotes and escapes as in a shell. */
    public static boolean takesCommand(String keyword) {
        return keyword.equals("script") || keyword.startsWith("notify");
    }

    public static boolean isKnown(String name) {
        return BY_NAME.containsKey(name);
    }

    /** Returns the warning text for a keyword that was not converted. */
    public static String explain(Block block, String name) {
        Optional<Keyword> known = find(block, name);
        if (known.isPresent() && known.get().outcome() == Outcome.IGNORED) {
            return "is ignored: " + known.get().note();
        }
        if (isKnown(name)) {
            return "is not valid here and is ignored; it belongs in "
                    + named(name)
                            .map(Keyword::block)
                            .sorted()
                            .distinct()
                            .map(Block::title)
                            .collect(Collectors.joining(" or "));
        }
        return "is not a known keyword and is ignored"
                + Suggestions.didYouMean(name, NAMES.getOrDefault(block, List.of()));
    }
}
