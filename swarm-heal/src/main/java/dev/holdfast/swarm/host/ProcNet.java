package dev.holdfast.swarm.host;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the kernel's text tables in {@code /proc/net}. See proc_net(5). */
public final class ProcNet {
    private static final Pattern BLANKS = Pattern.compile("\\s+");
    private static final int SOCKET_COLUMNS = 7;

    private ProcNet() {}

    /** Returns the concatenated text of the tables, skipping those that do not exist. */
    public static String read(String... tables) {
        StringBuilder text = new StringBuilder();
        for (String table : tables) {
            try {
                text.append(Files.readString(Path.of("/proc/net", table)));
            } catch (IOException _) {
                // For example, IPv6 is turned off.
            }
        }
        return text.toString();
    }

    /** Splits a table into rows of columns, skipping rows that are too short. */
    public static Stream<String[]> rows(String table, int minColumns) {
        return table.lines().map(ProcNet::columns).filter(row -> row.length >= minColumns);
    }

    /** Returns whether the kernel provides the table. */
    public static boolean exists(String table) {
        return Files.exists(Path.of("/proc/net", table));
    }

    /**
     * Returns whether the row of any TCP socket matches. The tables are streamed, because on a busy host they do not
     * fit in the heap.
     */
    public static boolean anySocket(Predicate<String[]> matches) {
        for (String table : List.of("tcp", "tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of("/proc/net", table))) {
                if (lines.map(ProcNet::columns).anyMatch(row -> row.length >= SOCKET_COLUMNS && matches.test(row))) {
                    return true;
                }
            } catch (IOException | UncheckedIOException _) {
                // For example, IPv6 is turned off.
            }
        }
        return false;
    }

    /** Formats a port as it appears at the end of a socket address in these tables. */
    public static String portSuffix(int port) {
        return ":%04X".formatted(port);
    }

    private static String[] columns(String line) {
        return BLANKS.split(line.strip(), -1);
    }

    /**
     * Returns the IPv4 and IPv6 counters of received ICMP "destination unreachable" messages, as an opaque string to
     * compare with a later reading.
     */
    public static String unreachablesReceived() {
        List<String> fields = List.of(read("snmp", "snmp6").split("\\s+", -1));
        // For IPv4, a line of names and a line of values both start with "Icmp:", so each value is one line's length
        // after its name. For IPv6, each value directly follows its name.
        int namesToValues = fields.lastIndexOf("Icmp:") - fields.indexOf("Icmp:");
        int ipv4Index = fields.indexOf("InDestUnreachs") + namesToValues;
        int ipv6Index = fields.indexOf("Icmp6InDestUnreachs") + 1;
        // A missing counter, for example with IPv6 turned off, yields field 0, which is a name and never changes.
        return fields.get(Math.max(0, ipv4Index)) + " " + fields.get(ipv6Index);
    }
}
