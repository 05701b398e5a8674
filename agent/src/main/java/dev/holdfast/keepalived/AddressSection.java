package dev.holdfast.keepalived;

import dev.holdfast.config.report.Position;
import dev.holdfast.keepalived.HoconWriter.Item;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts the VIPs of a {@code virtual_ipaddress} or {@code virtual_ipaddress_excluded} block, with their options. */
final class AddressSection {
    private static final Pattern ADDRESS = Pattern.compile("[0-9a-fA-F.:]*[.:][0-9a-fA-F.:]*(/\\d+)?,?");
    private static final int MAX_LABEL_LENGTH = 15;

    private static final Set<String> OPTIONS_WITH_VALUE =
            Set.of("dev", "brd", "broadcast", "label", "scope", "peer", "preferred_lft", "valid_lft", "track_group");
    private static final Set<String> SCOPES = Set.of("global", "site", "link", "host", "nowhere");

    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final boolean oneFamily;
    private final List<Entry> entries = new ArrayList<>();

    /** One line of the block. Its options are already converted to HOCON keys. */
    private record Entry(String address, Map<String, String> options, Source source) {
        boolean isIpv6() {
            return address.indexOf(':') >= 0;
        }

        /** Returns the address and its device, which together identify a duplicate. */
        String addressAndDevice() {
            return address.replaceFirst("/.*", "") + " " + options.getOrDefault("device", "");
        }
    }

    /**
     * Creates an empty list.
     *
     * @param oneFamily whether all addresses must have the same address family as the first one
     */
    AddressSection(Diagnostics diagnostics, ValueParser values, boolean oneFamily) {
        this.oneFamily = oneFamily;
        this.diagnostics = diagnostics;
        this.values = values;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns the addresses without their prefix lengths. */
    Stream<String> addresses() {
        return entries.stream().map(entry -> entry.address().replaceFirst("/.*", ""));
    }

    /** Returns whether the first address is an IPv6 address. */
    boolean isIpv6() {
        return !entries.isEmpty() && entries.getFirst().isIpv6();
    }

    /** Moves the addresses that do not fit into a 1500-byte advertisement to the excluded ones, as keepalived does. */
    void overflowInto(AddressSection excluded) {
        int capacity = isIpv6() ? 89 : 255;
        if (entries.size() > capacity) {
            List<Entry> rest = entries.subList(capacity, entries.size());
            diagnostics.warnQuirk(
                    rest.getFirst().source(),
                    "this address and the following ones are assigned but not advertised, as in keepalived: an"
                            + " advertisement only has room for "
                            + capacity);
            excluded.entries.addAll(0, rest);
            rest.clear();
        }
    }

    /** Removes duplicates, and addresses that are already advertised. */
    void removeDuplicates(AddressSection advertised) {
        Set<String> seen =
                advertised.entries.stream().map(Entry::addressAndDevice).collect(Collectors.toCollection(HashSet::new));
        entries.removeIf(entry -> !seen.add(entry.addressAndDevice()));
    }

    /** Reads a block that has one address on each line. */
    void read(Statement block, String label) {
        for (Statement line : values.entries(block, label)) {
            Source source = new Source(line.at(), label);
            List<String> words = line.words();
            Optional<String> skipReason = whySkipped(line.keyword(), words);
            if (skipReason.isPresent()) {
                diagnostics.warnQuirk(source, line.keyword() + " is ignored, as in keepalived: " + skipReason.get());
                continue;
            }
            Map<String, String> options = new LinkedHashMap<>();
            entries.add(new Entry(normalizePrefix(line.keyword(), source), options, source));
            readOptions(line.at(), label, options, words);
        }
    }

    /**
     * Returns the reason why keepalived skips an address, or empty if it does not. Holdfast must skip the same
     * addresses, because its advertisements would otherwise differ from those of a keepalived peer.
     */
    private Optional<String> whySkipped(String address, List<String> words) {
        IpFamily family;
        try {
            family = IpAddress.parse(address.replaceFirst("/.*", "")).family();
        } catch (IllegalArgumentException e) {
            return Optional.of("it is not an address");
        }
        if (family == IpFamily.IPV4 && address.matches("(.*\\.)?0\\d.*")) {
            return Optional.of("a number in it has a leading zero");
        }
        int broadcast = Math.max(words.indexOf("brd"), words.indexOf("broadcast")) + 1;
        if (broadcast > 0 && broadcast < words.size() && !words.get(broadcast).matches("[+-].*|[\\d.]{7,15}")) {
            return Optional.of("its broadcast address is not valid");
        }
        if (oneFamily && !entries.isEmpty() && isIpv6() != (family == IpFamily.IPV6)) {
            return Optional.of("its address family differs from that of the first address");
        }
        if (family == IpFamily.IPV6 && (words.contains("brd") || words.contains("broadcast"))) {
            return Optional.of("IPv6 has no broadcast address");
        }
        int label = words.indexOf("label") + 1;
        return label > 0 && label < words.size() && words.get(label).length() > MAX_LABEL_LENGTH
                ? Optional.of("a label has at most " + MAX_LABEL_LENGTH + " characters")
                : Optional.empty();
    }

    /** Returns the address with the prefix length that keepalived uses, and warns if that is not the one written. */
    private String normalizePrefix(String address, Source source) {
        int max = address.indexOf(':') >= 0 ? 128 : 32;
        int slash = address.indexOf('/');
        if (slash < 0) {
            return address;
        }
        // keepalived ignores any text after the digits, such as the semicolon in "/24;".
        String digits = address.substring(slash + 1).replaceFirst("\\D.*", "");
        int prefix = digits.matches("\\d{1,3}") ? Math.min(Integer.parseInt(digits), max) : max;
        String normalized = address.substring(0, slash + 1) + prefix;
        if (!normalized.equals(address)) {
            diagnostics.warnQuirk(source, address + " means /" + prefix + ", as in keepalived");
        }
        return normalized;
    }

    private void readOptions(Position at, String label, Map<String, String> options, List<String> words) {
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            if (OPTIONS_WITH_VALUE.contains(word) && i + 1 < words.size()) {
                i++;
                readOption(at, label, options, word, values.withoutComma(words.get(i), at, label));
            } else {
                readFlag(at, label, options, word);
            }
        }
    }

    private void readOption(Position at, String label, Map<String, String> options, String option, String value) {
        switch (option) {
            case "dev" -> options.put("device", value);
            case "label" -> putIpv4Option(at, label, options, "label", value);
            case "brd", "broadcast" -> {
                if (value.matches("[+-]") && !entries.getLast().address().matches(".*/([12]?\\d|30)")) {
                    diagnostics.warnNotConverted(
                            at, label, "brd " + value + " needs a prefix of at most /30, as in keepalived");
                } else {
                    putIpv4Option(at, label, options, "broadcast", value);
                }
            }
            case "scope" -> {
                if (SCOPES.contains(value) || (value.matches("\\d{1,3}") && Integer.parseInt(value) < 256)) {
                    putIpv4Option(at, label, options, "scope", value);
                } else {
                    diagnostics.warnNotConverted(at, label, "scope " + value + " does not exist; the scope is global");
                }
            }
            case "preferred_lft" -> {
                if (value.equals("0") || value.equals("forever")) {
                    options.put("deprecated", String.valueOf(value.equals("0")));
                } else {
                    warnUnsupportedOption(at, label, option + " " + value);
                }
            }
            default -> warnUnsupportedOption(at, label, option + " " + value);
        }
    }

    private void putIpv4Option(Position at, String label, Map<String, String> options, String key, String value) {
        if (entries.getLast().isIpv6()) {
            diagnostics.warnNotConverted(
                    at, label, key + " applies only to IPv4 addresses, and keepalived ignores it too");
        } else {
            options.put(key, value);
        }
    }

    private void readFlag(Position at, String label, Map<String, String> options, String flag) {
        switch (flag) {
            // Duplicate address detection is always off, as in keepalived.
            case "-nodad", "nodad" -> {}
            case "noprefixroute" -> options.put("prefix-route", "false");
            case "no_track" -> options.put("track", "false");
            default -> {
                if (ADDRESS.matcher(flag).matches()) {
                    // A keepalived peer would reject advertisements that list this additional address.
                    diagnostics.warnNotConverted(
                            at,
                            label,
                            flag + " is ignored, as in keepalived: only the first address on a line is used; put it"
                                    + " on its own line");
                } else {
                    warnUnsupportedOption(at, label, flag);
                }
            }
        }
    }

    private void warnUnsupportedOption(Position at, String label, String option) {
        diagnostics.warnNotConverted(at, label, "the option " + option + " is not supported");
    }

    /** Drops each {@code dev} option that names the instance's own interface, which is given in HOCON syntax. */
    void dropOwnDevice(@Nullable String ownInterface) {
        for (Entry entry : entries) {
            entry.options()
                    .computeIfPresent(
                            "device", (_, device) -> HoconWriter.string(device).equals(ownInterface) ? null : device);
        }
    }

    /** Returns the addresses as the items of a HOCON list. */
    List<Item> items() {
        List<Item> items = new ArrayList<>();
        Map<String, String> firstRendering = new HashMap<>();
        for (Entry entry : entries) {
            Map<String, String> options = new LinkedHashMap<>(entry.options());
            options.remove("scope", "global");
            if (!options.containsKey("device") && options.remove("track") != null) {
                diagnostics.warnNotConverted(
                        entry.source(),
                        "no_track without dev is not supported: a VIP that disappears is always restored");
            }
            // A repeated address is advertised again, with the options of its first line.
            String text = render(entry.address(), options);
            items.add(new Item(firstRendering.computeIfAbsent(entry.addressAndDevice(), _ -> text), entry.source()));
        }
        return items;
    }

    private static String render(String address, Map<String, String> options) {
        if (options.isEmpty()) {
            return HoconWriter.quote(address);
        }
        return options.entrySet().stream()
                .map(option -> ", " + option.getKey() + " = " + renderOption(option.getKey(), option.getValue()))
                .collect(Collectors.joining("", "{ address = " + HoconWriter.quote(address), " }"));
    }

    private static String renderOption(String key, String text) {
        return switch (key) {
            case "track", "prefix-route", "deprecated" -> text;
            case "scope" -> ValueParser.number(text).equals(text) ? text : HoconWriter.string(text);
            default -> HoconWriter.string(text);
        };
    }
}
