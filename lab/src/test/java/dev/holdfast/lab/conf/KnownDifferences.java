package dev.holdfast.lab.conf;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * The intentional differences from keepalived, with their reasons. docs/reference/keepalived.md documents them for
 * users.
 */
final class KnownDifferences {
    private record Known(String kind, BiPredicate<Difference, String> when, String reason) {}

    private static final List<Known> TABLE = List.of(
            new Known(
                    "announce refresh",
                    (d, _) -> d.keepalived().equals("0"),
                    "Holdfast refreshes every second by default"),
            new Known(
                    "announce lower priority repeat",
                    (d, _) -> d.keepalived().equals("0"),
                    "in strict mode, keepalived skips this harmless announcement"),
            new Known("announce lower priority delay", (d, _) -> d.keepalived().equals("0"), "as above"),
            new Known("announce refresh repeat", (d, _) -> d.keepalived().equals("0"), "vrrp_min_garp has no refresh"),
            new Known(
                    "answers higher priority",
                    (d, _) -> d.keepalived().equals("false"),
                    "a last advertisement to a MASTER with a higher priority is harmless"),
            new Known(
                    "tracked interfaces",
                    KnownDifferences::differsOnlyInWeights,
                    "keepalived logs that it ignores such a weight in a sync group, but applies it"),
            new Known(
                    "hook .*",
                    (d, text) -> d.keepalived().isEmpty() && text.contains("enable_script_security"),
                    "without the user keepalived_script, keepalived drops the hook and Holdfast cannot run it"),
            new Known(
                    "hook .*",
                    (d, _) -> d.keepalived().isEmpty() && !d.holdfast().endsWith("0:0"),
                    "keepalived fails to find a hook without a path for users other than root"),
            new Known(
                    "(excluded |)addresses|virtual MAC",
                    (d, text) -> text.contains("use_vmac")
                            && withoutLinks(d.keepalived()).equals(withoutLinks(d.holdfast())),
                    "the link of a virtual MAC has another name over IPv6, and holds excluded addresses of both families"),
            new Known(
                    "(excluded |)addresses",
                    (d, _) -> d.keepalived()
                            .lines()
                            .toList()
                            .equals(d.holdfast().lines().distinct().toList()),
                    "keepalived 2.2 advertises a repeated address twice, and 2.4 only logs a different count"),
            new Known(
                    "interface|(excluded |)addresses",
                    (d, _) -> d.keepalived().replace(",", "").equals(d.holdfast()),
                    "a comma after an interface or a label is dropped with a warning"),
            new Known(
                    "password",
                    (d, _) -> d.keepalived().equals("********") && !d.holdfast().equals("none"),
                    "keepalived 2.4 does not log it"),
            new Known(
                    "command|hook .*",
                    (d, _) -> d.keepalived().matches(".*[|;<>&`*$].*")
                            && d.holdfast().matches("'/usr/bin/(ba)?sh' '-c' .*"),
                    "a shell runs a command with shell operators, and a warning says so"),
            new Known(
                    "promote secondaries",
                    (d, _) -> d.holdfast().equals("enabled"),
                    "removing a VIP must not remove other addresses"),
            new Known(
                    "skips known sender",
                    (_, text) -> text.matches("(?s).*skip_check_adv_addr\\h+(?!true|yes|on)\\w.*"),
                    "keepalived 2.2 treats any argument as true"),
            new Known(
                    ".*",
                    (_, text) -> text.matches("(?s).*\\bvrrp_strict\\h+(?!true|yes|on)\\w.*"),
                    "keepalived only evaluates the argument since version 2.3"));

    /**
     * The errors for files that keepalived accepts but Holdfast rejects, because a VIP would end up with no owner or
     * with two.
     */
    private static final Map<String, String> REFUSED = Map.of(
            "is not closed before the vrrp_instance on line",
            "keepalived mixes two instances, and has the addresses of both on one",
            "Only keepalived supports version 2 over IPv6",
            "two hosts would own them",
            "a value, not a block",
            "an extra { ends the block early, which can lose most of an instance",
            "so two hosts could own it at the same time",
            "two instances have the same address",
            "is not supported; accepted: ",
            "routes, rules, tracked files and processes, and the FIFO need a script instead",
            "auth_type = AH",
            "two hosts would own them",
            "one of this host's own IP addresses (not a VIP), in the same address family as the VIPs",
            "a host cannot send from a VIP that it does not own yet");

    private KnownDifferences() {}

    private static String withoutLinks(String setting) {
        return setting.replaceAll("^vrrp\\S+| dev \\S+", "");
    }

    /** Returns whether both programs track the same interfaces, and only differ where Holdfast applies a weight. */
    private static boolean differsOnlyInWeights(Difference difference, String text) {
        Set<String> theirs = difference.keepalived().lines().collect(Collectors.toSet());
        return (text.contains("vrrp_sync_group") || text.contains("255") || text.contains("MASTER"))
                && difference.holdfast().lines().allMatch(line -> theirs.contains(line) || !line.endsWith(" weight 0"))
                && theirs.stream().allMatch(line -> difference.holdfast().contains(line.replaceFirst(" .*", " ")));
    }

    static boolean covers(Difference difference, String text) {
        if (difference.setting().equals(Difference.REFUSED)) {
            return difference
                    .holdfast()
                    .lines()
                    .allMatch(fault -> REFUSED.keySet().stream().anyMatch(fault::contains));
        }
        return TABLE.stream()
                .anyMatch(known ->
                        difference.kind().matches(known.kind()) && known.when().test(difference, text));
    }
}
