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

    /** {@return the tables, one after the other; a missing one is empty} */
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

    /** {@return the columns of each line that has at least that many} */
    public static Stream<String[]> rows(String table, int columns) {
        return table.lines().map(ProcNet::columns).filter(row -> row.length >= columns);
    }

    /** {@return whether the kernel has that table} */
    public static boolean exists(String table) {
        return Files.exists(Path.of("/proc/net", table));
    }

    /** {@return whether the columns of any TCP socket match} Reads line by line: the table of a busy host does not fit in the heap. */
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

    /** {@return how the address of a socket with that port ends} */
    public static String portSuffix(int port) {
        return ":%04X".formatted(port);
    }

    private static String[] columns(String line) {
        return BLANKS.split(line.strip(), -1);
    }

    /** {@return the counters of received ICMP "destination unreachable" messages, of both families} */
    public static String unreachablesReceived() {
        List<String> fields = List.of(read("snmp", "snmp6").split("\\s+", -1));
        // IPv4 has a line of names and a line of values; IPv6 has pairs.
        int ipv4 = fields.indexOf("InDestUnreachs") + fields.lastIndexOf("Icmp:") - fields.indexOf("Icmp:");
        return fields.get(Math.max(0, ipv4)) + " " + fields.get(fields.indexOf("Icmp6InDestUnreachs") + 1);
    }
}
