package dev.holdfast.lab;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Simulates network partitions by dropping frames in the switch, while all links stay up. Each call atomically replaces
 * the previous rules.
 */
public final class SwitchFilter {
    private static final String TABLE = "bridge lab_split";

    private final Lab lab;

    /** Creates a filter for the lab's switch. It initially drops nothing. */
    public SwitchFilter(Lab lab) {
        this.lab = lab;
    }

    /**
     * Partitions the network, so that hosts can only communicate if they are on the same side. A host may be on several
     * sides, like a gateway that both can still reach. A host that is on no side is isolated.
     */
    public void split(List<List<Host>> sides) {
        Set<String> rules = new HashSet<>();
        List<Host> all = lab.hosts();
        for (Host from : all) {
            for (Host to : all) {
                if (!from.equals(to) && sides.stream().noneMatch(side -> side.contains(from) && side.contains(to))) {
                    rules.add(drop(from, to));
                }
            }
        }
        replace(rules);
    }

    /** Drops everything that the host sends, while it still receives everything. */
    public void dropOutgoing(Host host) {
        replace(Set.of("iifname \"%s\" drop".formatted(host.link().port())));
    }

    /** Drops only what the host sends to the given hosts. */
    public void dropOutgoing(Host host, List<Host> towards) {
        replace(towards.stream().map(to -> drop(host, to)).collect(Collectors.toSet()));
    }

    /** Drops everything that is sent to the host, while its own frames are still delivered. */
    public void dropIncoming(Host host) {
        replace(Set.of("oifname \"%s\" drop".formatted(host.link().port())));
    }

    /** Removes all rules. */
    public void restore() {
        replace(Set.of());
    }

    private static String drop(Host from, Host to) {
        return "iifname \"%s\" oifname \"%s\" drop"
                .formatted(from.link().port(), to.link().port());
    }

    private void replace(Set<String> rules) {
        // Add the table before deleting it, because nft fails to delete a table that does not exist.
        StringBuilder script = new StringBuilder("add table %1$s\ndelete table %1$s\n".formatted(TABLE));
        if (!rules.isEmpty()) {
            script.append("table %s {\nchain passing {\ntype filter hook forward priority 0\n".formatted(TABLE));
            rules.forEach(rule -> script.append(rule).append('\n'));
            script.append("}\n}\n");
        }
        Command.run("nsenter", "--net=" + Lab.NAMESPACES.resolve(lab.switchNamespace()), "--", "nft", script.toString())
                .orThrow();
    }
}
