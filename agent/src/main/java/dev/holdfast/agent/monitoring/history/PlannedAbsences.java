package dev.holdfast.agent.monitoring.history;

import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import java.time.Duration;
import java.util.HashSet;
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
        long clock = log.logicalTime();
        for (Timeline.Item item : log.timeline().itemsAfter(clock - MAX_ABSENCE.toMillis())) {
            Event event = item.event();
            if (event.kind() == Event.Kind.AGENT_STOPPED || event.key().startsWith(JOIN_KEY_PREFIX)) {
                hosts.add(event.description().subject());
            } else if (event.kind() == Event.Kind.AGENT_STARTED
                    && item.source().eventTime() < clock - CONNECT_TIME.toMillis()) {
                hosts.remove(event.host());
            }
        }
        peers.all().stream()
                .filter(peer -> peer.shutDownAt()
                        .filter(time -> time.isYoungerThan(MAX_ABSENCE, now))
                        .isPresent())
                .forEach(peer -> hosts.add(peer.name()));
        return hosts;
    }
}
