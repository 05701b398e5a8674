package dev.holdfast.lab.conf;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Prepares a keepalived.conf from another host, whose programs and interfaces this host does not have. */
final class ForeignConf {
    private static final String COMMAND =
            "(\\b(?:script|(?:startup|shutdown|\\w*fifo)_script|notify(?!_fifo|_priority)\\w*)\\h+[\"' ]*)";
    private static final Pattern DEVICE = Pattern.compile("\\b(?:interface|dev)\\h+\"?([\\w.-]+)");
    private static final Pattern TRACKED = Pattern.compile("track_interface\\s*\\{([^}]*)");

    private ForeignConf() {}

    /** Replaces the program of each script and hook with {@code true}, and keeps its quotes and arguments. */
    static String withStubs(String text) {
        return text.replaceAll(COMMAND + "/[^\\s\"';]+", "$1/usr/bin/true")
                .replaceAll(COMMAND + "\\w[\\w.-]*", "$1true")
                // keepalived needs IPVS in the kernel for this keyword.
                .replaceAll("lvs_sync_daemon.*", "");
    }

    /** Returns the interfaces that must exist for keepalived to start. */
    static List<String> interfaces(String text) {
        return Stream.concat(
                        DEVICE.matcher(text).results(), TRACKED.matcher(text).results())
                .flatMap(match -> match.group(1).lines())
                .map(line -> line.strip().replaceFirst("\\s.*", ""))
                .filter(name -> name.matches("(?!lo$|vrrp)\\w[\\w.-]{0,14}"))
                .distinct()
                .toList();
    }
}
