package dev.holdfast.agent.monitoring.history;

import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Finds the hosts whose silence is expected: their agent was stopped, as in a reboot or an upgrade, or has just joined. */
public final class PlannedAbsences {
    /** The start of the key of a notice that a host has joined. The notice's subject is that host. */
    public static final String JOIN_KEY_PREFIX = "joined/";

    private static final Duration MAX_ABSENCE = Duration.ofMinutes(5);

    /** How long the other agents may need to connect to one that has started. */
    private static final Duration CONNECT_TIME = Duration.ofSeconds(20);

    private PlannedAbsences() {}

    /**
     * Returns their names. Both sources are needed: a stopping agent may not have time to replicate its last event, and
     * its goodbye is forgotten if this agent restarts too.
     */
    static Set<String> find(EventLog log, KnownPeers peers, Timestamp now) {
        Set<String> hosts = new HashSet<>();
        Set<String> running = new HashSet<>();
        long clock = log.logicalTime();
        List<Timeline.Item> items = log.timeline().itemsAfter(clock - MAX_ABSENCE.toMillis());
        for (Timeline.Item item : items) {
            Event event = item.event();
            String host = event.description().subject();
            if (event.kind() == Event.Kind.AGENT_STOPPED) {
                hosts.add(host);
                running.remove(host);
            } else if (event.key().startsWith(JOIN_KEY_PREFIX)) {
                // An agent with the token may also join while it runs, and then no start follows.
                Duration age = Duration.ofMillis(clock - item.source().eventTime());
                boolean heardSince = peers.findByName(host)
                        .filter(peer -> peer.reportedAt().isYoungerThan(age.minus(CONNECT_TIME), now))
                        .isPresent();
                if (!running.contains(host) && (!heardSince || hasStart(host, items))) {
                    hosts.add(host);
                }
            } else if (event.kind() == Event.Kind.AGENT_STARTED
                    && item.source().eventTime() < clock - CONNECT_TIME.toMillis()) {
                hosts.remove(host);
                running.add(host);
            }
        }
        peers.all().stream()
                .filter(peer -> peer.shutDownAt()
                        .filter(time -> time.isYoungerThan(MAX_ABSENCE, now))
                        .isPresent())
                .forEach(peer -> hosts.add(peer.name()));
        return hosts;
    }

    private static boolean hasStart(String host, List<Timeline.Item> items) {
        return items.stream()
                .map(Timeline.Item::event)
                .anyMatch(event ->
                        event.kind() == Event.Kind.AGENT_STARTED && event.host().equals(host));
    }
}
