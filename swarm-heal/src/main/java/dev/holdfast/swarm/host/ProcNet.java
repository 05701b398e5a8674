package dev.holdfast.swarm.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads the kernel's text tables in {@code /proc/net}. See proc_net(5). */
public final class ProcNet {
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
        return table.lines().map(line -> line.strip().split("\\s+", -1)).filter(row -> row.length >= columns);
    }

    /** {@return whether a socket of the tables {@code tcp} and {@code tcp6} listens on that port} */
    public static boolean isListening(String sockets, int port) {
        // Columns: number, local address, remote address, state (0A is listening).
        return rows(sockets, 4).anyMatch(c -> c[1].endsWith(":%04X".formatted(port)) && c[3].equals("0A"));
    }

    /** {@return the counters of received ICMP "destination unreachable" messages, of both families} */
    public static String unreachablesReceived() {
        List<String> fields = List.of(read("snmp", "snmp6").split("\\s+", -1));
        // IPv4 has a line of names and a line of values; IPv6 has pairs.
        int ipv4 = fields.indexOf("InDestUnreachs") + fields.lastIndexOf("Icmp:") - fields.indexOf("Icmp:");
        return fields.get(Math.max(0, ipv4)) + " " + fields.get(fields.indexOf("Icmp6InDestUnreachs") + 1);
    }
}
