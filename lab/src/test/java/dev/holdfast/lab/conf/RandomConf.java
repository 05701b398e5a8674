package dev.holdfast.lab.conf;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Generates keepalived.conf files like those that people write: mostly correct, often untidy and sometimes wrong. The
 * same seed gives the same file.
 *
 * <p>Everything that a file names must exist in {@link KeepalivedReader}'s namespace, and its commands must be
 * harmless.
 */
final class RandomConf {
    /** Starts an included file. Its name follows, and its text runs up to the next such line. */
    static final String FILE = "#### included: ";

    private static final String TRUE = "/usr/bin/true";

    private final Random random;
    private final List<String> lines = new ArrayList<>();
    private final List<String> scripts = new ArrayList<>();
    private final List<String> instances = new ArrayList<>();
    private final String indent;
    /** The probability that a value is unusual, or that a line is untidy. */
    private final double odd;

    private int depth;
    private boolean ipv6;
    private int lastAddress;

    private RandomConf(long seed) {
        // Scramble the seed, because consecutive seeds would otherwise start with similar values.
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        indent = pick("  ", "    ", "\t", "");
        odd = pick(0.0, 0.01, 0.03, 0.1);
    }

    static String text(long seed) {
        return new RandomConf(seed).write();
    }

    private String write() {
        if (chance(0.1)) {
            line(pick("! Configuration File for keepalived", "# managed by hand", ""));
        }
        if (chance(0.7)) {
            block("global_defs", this::globals);
        }
        int count = pick(1, 1, 1, 2, 2, 3, 4);
        List<Runnable> parts = new ArrayList<>();
        if (chance(0.4)) {
            parts.add(this::script);
        }
        if (chance(0.2)) {
            parts.add(this::script);
        }
        for (int i = 0; i < count; i++) {
            instances.add(pick("VI_%d", "vi_%d", "web-%d", "%d", "VI.%d").formatted(i + 1));
            int number = i;
            parts.add(() -> instance(number));
        }
        if (count > 1 && chance(0.5)) {
            parts.add(chance(0.5) ? 0 : parts.size(), this::group);
        }
        parts.forEach(Runnable::run);
        return String.join(chance(0.05) ? "\r\n" : "\n", withIncludes(untidy())) + "\n";
    }

    /** Moves random ranges of lines into included files. A range can cut a block, or contain an earlier include. */
    private List<String> withIncludes(List<String> main) {
        List<String> included = new ArrayList<>();
        int count = pick(0, 0, 0, 1, 2, 3);
        for (int i = 0; i < count; i++) {
            int from = random.nextInt(main.size());
            List<String> moved = main.subList(from, random.nextInt(from, main.size()) + 1);
            int half = random.nextInt(moved.size() + 1);
            included.add(FILE + "part" + i + "a.inc");
            included.addAll(moved.subList(0, half));
            included.add(FILE + "part" + i + "b.inc");
            included.addAll(moved.subList(half, moved.size()));
            moved.clear();
            String start = "include " + pick("", "./", "${_PWD}/") + "part" + i;
            moved.add(start + pick("*.inc", "?.inc", "[ab].inc", "{a,b}.inc", "a.inc\n" + start + "b.inc"));
        }
        main.addAll(included);
        return main;
    }

    private void globals() {
        maybe(0.6, "router_id", () -> pick("LVS_DEVEL", "node1", "\"my node\""));
        maybe(0.2, "vrrp_version", () -> oddOr(pick("2", "3"), "4", "1", "3,"));
        maybe(0.2, "script_user", () -> pick("root", "nobody", "root root"));
        maybe(0.1, "enable_script_security", () -> "");
        maybe(0.15, "vrrp_strict", () -> "");
        maybe(0.2, "vrrp_skip_check_adv_addr", this::flag);
        maybe(0.05, "vrrp_check_unicast_src", () -> "");
        maybe(0.2, "vrrp_garp_interval", () -> pick("0", "0.1", "1"));
        maybe(0.2, "vrrp_gna_interval", () -> pick("0", "0.1", "1"));
        maybe(0.05, "vrrp_mcast_group4", () -> oddOr("224.0.0.99", "10.0.0.1", "nonsense"));
        maybe(0.05, "vrrp_mcast_group6", () -> oddOr("ff02::99", "fe80::1"));
        maybe(0.05, "vrrp_lower_prio_no_advert", this::flag);
        maybe(0.05, "vrrp_higher_prio_send_advert", this::flag);
        maybe(0.03, "vrrp_down_timer_adverts", () -> oddOr("5", "0", "101"));
        maybe(0.03, "vrrp_min_garp", this::flag);
        garp("vrrp_");
        maybe(0.1, "smtp_server", () -> "127.0.0.1");
        maybe(0.1, "smtp_connect_timeout", () -> "30");
        maybe(0.05, "vrrp_iptables", () -> "");
        maybe(0.1, "notification_email", () -> "{\nadmin@example.com\n}");
        maybe(0.03, "max_auto_priority", () -> "0");
        maybe(0.03, "dynamic_interfaces", () -> "");
        maybe(0.03, "use_symlink_paths", () -> "");
    }

    private void garp(String prefix) {
        maybe(0.04, prefix + "garp_master_delay", () -> oddOr(pick("0", "1", "10"), "-1", "x", "1.5"));
        maybe(0.04, prefix + "garp_master_repeat", () -> oddOr(pick("1", "3", "10"), "0", "-1", "x"));
        maybe(0.04, prefix + "garp_master_refresh", () -> oddOr(pick("10", "60"), "-1", "x"));
        maybe(0.04, prefix + "garp_master_refresh_repeat", () -> oddOr(pick("1", "2"), "0", "x"));
        maybe(0.04, prefix + "garp_lower_prio_delay", () -> oddOr(pick("0", "10"), "-1"));
        maybe(0.04, prefix + "garp_lower_prio_repeat", () -> oddOr(pick("0", "1", "10"), "-1"));
    }

    private void script() {
        String name = pick("chk_%d", "check-%d", "haproxy%d").formatted(scripts.size());
        scripts.add(name);
        block("vrrp_script " + name, () -> {
            maybe(0.98, "script", this::command);
            maybe(0.9, "interval", () -> oddOr(pick("1", "2", "5", "10"), "0", "2s", "1.5", "-1"));
            maybe(
                    0.5,
                    "weight",
                    () -> oddOr(pick("2", "-5", "0", "50", "-20", "10 reverse"), "254", "-200", "300", "x"));
            maybe(0.2, "timeout", () -> oddOr(pick("1", "2", "5"), "0"));
            maybe(0.4, "rise", () -> oddOr(pick("1", "2", "3"), "0", "1000"));
            maybe(0.4, "fall", () -> oddOr(pick("1", "2", "3"), "0", "x"));
            maybe(0.1, "user", () -> pick("root", "nobody"));
            maybe(0.05, "init_fail", () -> "");
        });
    }

    private void group() {
        block("vrrp_sync_group " + pick("G1", "VG_1"), () -> {
            if (chance(0.5)) {
                block("group", () -> instances.forEach(this::line));
            } else {
                line("group { " + String.join(" ", instances) + " }");
            }
            hooks();
            maybe(0.1, "sync_group_tracking_weight", () -> "");
            maybe(0.1, "global_tracking", () -> "");
            tracks(0.15);
        });
    }

    private void instance(int number) {
        ipv6 = chance(0.15);
        block("vrrp_instance " + instances.get(number), () -> {
            maybe(0.9, "state", () -> oddOr(pick("MASTER", "BACKUP"), "SLAVE", "master", "EQUAL"));
            maybe(0.995, "interface", () -> oddOr(pick(KeepalivedReader.INTERFACES.toArray(String[]::new)), "eth0,"));
            maybe(0.995, "virtual_router_id", () -> oddOr(String.valueOf(51 + number), "51", "51,", "0", "300"));
            maybe(
                    0.9,
                    "priority",
                    () -> oddOr(
                            pick("100", "101", "150", "90", "255", "254", "1"),
                            "300",
                            "0",
                            "high",
                            "150,",
                            "-1",
                            "99.5"));
            maybe(
                    0.8,
                    "advert_int",
                    () -> oddOr(pick("1", "1", "2", "5", "0.5", "0.1"), "0", "300", "1s", "0.001", "1.5"));
            maybe(0.1, "version", () -> oddOr(pick("2", "3"), "4", "3a"));
            maybe(0.2, "nopreempt", () -> "");
            maybe(0.03, "preempt", () -> "");
            maybe(0.1, "preempt_delay", () -> oddOr(pick("0", "5", "300"), "300s", "2000", "-1"));
            if (chance(0.6)) {
                authentication();
            }
            if (!chance(0.01)) {
                addresses("virtual_ipaddress");
            }
            if (chance(0.1)) {
                addresses("virtual_ipaddress_excluded");
            }
            if (chance(0.25)) {
                unicast();
            }
            maybe(0.05, "mcast_src_ip", () -> oddOr(host(), "fe80::1", "x"));
            maybe(0.03, "mcast_dst_ip", () -> oddOr(ipv6 ? "ff02::5" : "224.0.0.55", "10.0.0.5"));
            tracks(0.3);
            hooks();
            rare();
            garp("");
        });
    }

    private void rare() {
        maybe(0.03, "dont_track_primary", () -> "");
        maybe(0.03, "lower_prio_no_advert", this::flag);
        maybe(0.03, "higher_prio_send_advert", this::flag);
        maybe(0.03, "skip_check_adv_addr", this::flag);
        maybe(0.03, "strict_mode", this::flag);
        maybe(0.03, "promote_secondaries", () -> "");
        maybe(0.03, "down_timer_adverts", () -> oddOr("5", "0", "x"));
        maybe(0.03, "native_ipv6", () -> "");
        maybe(0.03, "check_unicast_src", () -> "");
        maybe(0.02, "accept", () -> "");
        maybe(0.02, "no_accept", () -> "");
        maybe(0.02, "use_vmac", () -> oddOr(pick("", "vrrp.9"), "a-name-that-is-too-long"));
        maybe(0.05, "smtp_alert", () -> pick("", "true"));
        maybe(0.02, "debug", () -> "2");
        maybe(0.02, "track_src_ip", () -> "");
    }

    private void authentication() {
        block("authentication", () -> {
            maybe(0.99, "auth_type", () -> oddOr("PASS", "pass", "AH", "NONE"));
            maybe(
                    0.99,
                    "auth_pass",
                    () -> oddOr(
                            pick("1111", "secret", "averylongpassword", "\"with blank\"", "a!b", "pa$word"),
                            "two words",
                            "#1",
                            "",
                            "ab\"cd\""));
        });
    }

    private void addresses(String keyword) {
        block(keyword, () -> {
            int count = pick(1, 1, 1, 2, 3);
            for (int i = 0; i < count; i++) {
                String address = address();
                String line = address + pick("", "", "/24", "/32".substring(0, ipv6 ? 0 : 3));
                line += choose(0.2, " dev " + pick("eth0", "eth1"));
                line += ipv6
                        ? ""
                        : choose(0.1, " label eth0:" + i) + choose(0.05, " brd " + pick("10.0.0.255", "+", "-"));
                line += choose(0.05, " scope " + pick("global", "link", "site"));
                line += choose(0.02, " " + pick("noprefixroute", "no_track", "-nodad", "home", "preferred_lft 0"));
                line(oddOr(
                        line,
                        line + ",",
                        address + "/33",
                        "10.0.0.300",
                        "vip.example.com",
                        line + " " + address(),
                        address + " up"));
            }
        });
    }

    private void unicast() {
        maybe(0.7, "unicast_src_ip", () -> oddOr(host(), "x", "fe80::1", host() + "/24"));
        maybe(0.1, "unicast_ttl", () -> oddOr("64", "300"));
        block("unicast_peer", () -> {
            int count = pick(1, 1, 2, 3, chance(odd) ? 0 : 1);
            for (int i = 0; i < count; i++) {
                String peer = (ipv6 ? "fd00::" : "10.0.0.") + (11 + i);
                line(oddOr(peer, "node2", host(), peer + ",", peer + " 10.0.0.99", peer + "/24")
                        + choose(0.05, " min_ttl 250 max_ttl 255"));
            }
        });
    }

    private void tracks(double share) {
        tracks(
                share,
                "track_script",
                scripts,
                pick(" weight 5", " weight -20", " weight 0", " weight 10 reverse", " weight 300"));
        tracks(
                share / 2,
                "track_interface",
                KeepalivedReader.INTERFACES,
                pick(" weight 5", " weight -20", " weight 0"));
    }

    private void tracks(double share, String keyword, List<String> names, String weight) {
        if (names.isEmpty() || !chance(share)) {
            return;
        }
        block(keyword, () -> {
            for (String name : names) {
                if (chance(0.7)) {
                    line(oddOr(name, "nowhere", String.join(" ", names)) + choose(0.2, weight));
                }
            }
        });
    }

    private void hooks() {
        maybe(0.1, "notify_master", this::command);
        maybe(0.1, "notify_backup", this::command);
        maybe(0.05, "notify_fault", this::command);
        maybe(0.05, "notify_stop", this::command);
        maybe(0.1, "notify", this::command);
    }

    private String command() {
        String good = pick(
                "\"" + TRUE + "\"", "\"" + TRUE + " a b\"", TRUE, "\"/usr/bin/test -e /etc/passwd\"", "'" + TRUE + "'");
        return oddOr(
                        good,
                        "/nowhere/check.sh",
                        "./check.sh",
                        TRUE + " a b",
                        "\"" + TRUE,
                        "true",
                        "\"killall -0 haproxy\"",
                        "\u201c" + TRUE + "\u201d",
                        TRUE + ";",
                        TRUE + " > /dev/null")
                + choose(0.03, " nobody");
    }

    private String flag() {
        return oddOr(pick("", "", "true", "on", "yes", "false", "off", "no"), "1", "TRUE");
    }

    private String host() {
        return ipv6 ? "fd00::200" : "10.0.0.200";
    }

    private String address() {
        lastAddress++;
        boolean six = chance(odd) ? !ipv6 : ipv6;
        return six
                ? pick("fe80::%d", "fd00::%d", "fd00:0:0::%d").formatted(lastAddress)
                : "10.0.0." + (70 + lastAddress);
    }

    // --- formatting

    private void line(String text) {
        for (String one : text.split("\n", -1)) {
            lines.add(indent.repeat(depth) + one);
        }
    }

    private void block(String head, Runnable inside) {
        line(head + pick(" {", " {", " {", "{", "\n{"));
        depth++;
        inside.run();
        depth--;
        line("}");
    }

    private void maybe(double chance, String keyword, Supplier<String> value) {
        if (chance(chance)) {
            String text = value.get();
            line(text.isEmpty() ? keyword : keyword + pick(" ", " ", " ", "\t", "   ") + text);
        }
    }

    /** Returns the lines with the random mistakes that accumulate in a file that many people have edited. */
    private List<String> untidy() {
        List<String> result = new ArrayList<>();
        for (String line : lines) {
            if (!chance(odd)) {
                result.add(line);
                continue;
            }
            switch (random.nextInt(14)) {
                case 0 -> result.add(line + pick(" # was 5", " ! was 5", "#x", "!x"));
                case 1 -> result.addAll(List.of(pick("", "# " + line, "! {", "# }", "   "), line));
                case 2 -> result.addAll(List.of(line, line));
                case 3 -> {
                    // Drop the line.
                }
                case 4 -> result.add(line + " }");
                case 5 -> result.add(line + " {");
                case 6 -> result.add(pick("@node1 ", "@^node1 ", "@node2 ", "@^node2 ") + line.strip());
                case 7 -> result.add(line.replaceFirst("_", ""));
                case 8 -> result.add(line + ";");
                case 9 -> result.add(line.replaceFirst(" ([^ {}]+)$", " \"$1\""));
                case 10 -> {
                    String value = line.strip().replaceFirst(".* ", "");
                    result.addAll(
                            value.matches("[{}]?")
                                    ? List.of(line)
                                    : List.of("$X=" + value, line.replaceFirst("\\S+$", "\\$X")));
                }
                case 11 -> result.addAll(List.of("}", line));
                case 12 -> result.add(line + " extra");
                default -> {
                    if (result.isEmpty()) {
                        result.add(line);
                    } else {
                        result.add(result.removeLast() + " " + line.strip());
                    }
                }
            }
        }
        return result;
    }

    private boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    private String choose(double probability, String text) {
        return chance(probability) ? text : "";
    }

    private String oddOr(String usual, String... odds) {
        return chance(odd) ? pick(odds) : usual;
    }

    @SafeVarargs
    private <T> T pick(T... from) {
        return from[random.nextInt(from.length)];
    }
}
