package dev.holdfast.keepalived;

import dev.holdfast.keepalived.HoconWriter.Item;
import dev.holdfast.keepalived.Statement.Word;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts the {@code use_vmac} and {@code vmac_xmit_base} lines of an instance. */
final class VirtualMacSection {
    private static final String KEY = "virtual-mac";
    private static final int MAX_NAME_LENGTH = 15;

    private final Diagnostics diagnostics;
    private final Optional<String> prefix;
    private @Nullable Source useVmac;
    private @Nullable Source xmitBase;
    private Optional<String> name = Optional.empty();
    private Optional<String> address = Optional.empty();

    /**
     * Creates the section. {@code prefix} is the global {@code vmac_prefix} for interface names, if the file sets one.
     */
    VirtualMacSection(Diagnostics diagnostics, Optional<String> prefix) {
        this.diagnostics = diagnostics;
        this.prefix = prefix;
    }

    /** Reads {@code use_vmac [[name] NAME] [MAC] [netlink_notify_msg] [group GROUP]}. */
    void readUseVmac(Statement statement, Source source) {
        diagnostics.warnIfRepeated(useVmac != null, source);
        useVmac = source;
        List<Word> words = new ArrayList<>(statement.arguments());
        while (!words.isEmpty()) {
            String word = words.removeFirst().text();
            if (word.equals("netlink_notify_msg")) {
                diagnostics.warnNotConverted(source, "the option " + word + " is not needed");
            } else if (word.equals("group") && !words.isEmpty()) {
                diagnostics.warnNotConverted(
                        source, "the option group " + words.removeFirst().text() + " is not supported");
            } else if (word.indexOf(':') >= 0) {
                address = Optional.of(word);
            } else {
                boolean named = word.equals("name") && !words.isEmpty();
                name = Optional.of(named ? words.removeFirst().text() : word);
            }
        }
    }

    void readXmitBase(Source source) {
        diagnostics.warnIfRepeated(xmitBase != null, source);
        xmitBase = source;
    }

    /**
     * Writes the virtual MAC, if the instance has one.
     *
     * @param virtualRouterId the ID as written in the file
     * @param ipv6 whether the instance uses IPv6
     */
    void write(HoconWriter writer, String virtualRouterId, boolean ipv6) {
        Source source = useVmac;
        if (source == null) {
            if (xmitBase != null) {
                diagnostics.warnNotConverted(xmitBase, "has no effect without use_vmac");
            }
            return;
        }
        Optional<String> interfaceName = name.or(() -> prefix.map(start -> prefixedName(start, virtualRouterId, ipv6)));
        if (interfaceName.isEmpty() && address.isEmpty() && xmitBase == null) {
            writer.put(KEY, new Item("true", source));
            return;
        }
        writer.open(KEY, source);
        interfaceName.ifPresent(text -> writer.put("name", new Item(HoconWriter.string(text), source)));
        address.ifPresent(text ->
                writer.put("address", new Item(HoconWriter.quote(completeMac(text, virtualRouterId)), source)));
        if (xmitBase != null) {
            writer.put("transmit", new Item("base", xmitBase));
        }
        writer.close();
    }

    /** Returns the interface name for a prefix. Like keepalived, truncates the prefix if the name would be too long. */
    private static String prefixedName(String prefix, String virtualRouterId, boolean ipv6) {
        String end = (ipv6 ? "6." : ".") + virtualRouterId;
        return prefix.substring(0, Math.max(0, Math.min(prefix.length(), MAX_NAME_LENGTH - end.length()))) + end;
    }

    /** Pads each byte to two digits, and appends the virtual router ID if the address has only five bytes. */
    private static String completeMac(String address, String virtualRouterId) {
        List<String> bytes = new ArrayList<>();
        for (String digits : address.split(":", 0)) {
            bytes.add(digits.length() == 1 ? "0" + digits : digits);
        }
        if (bytes.size() == 5 && virtualRouterId.matches("\\d{1,3}")) {
            bytes.add(String.format("%02x", Integer.parseInt(virtualRouterId)));
        }
        return String.join(":", bytes);
    }
}
