package dev.holdfast.swarm.core.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The specification of a service.
 *
 * @param id the Swarm's service id
 * @param replicas how many tasks it should have, 0 or more; {@link #GLOBAL} or {@link #JOB}
 * @param labels Holdfast's labels of the service, not of its containers
 * @param ports the published ports
 * @param version grows with each change of the service
 * @param changing whether an update is under way, or has stopped half-way
 * @param localData whether it mounts data that other hosts do not have
 * @param oneShot whether its restart policy is {@code none}, so that no leader replaces a task that has ended
 */
public record SwarmService(
        String id,
        String name,
        int replicas,
        Map<String, String> labels,
        List<PublishedPort> ports,
        long version,
        boolean changing,
        boolean localData,
        boolean oneShot,
        Template template) {

    /** The label that marks a constraint as Holdfast's. Its value is the host's name. */
    public static final String PIN = "holdfast.pin";

    /** The label by which an operator gives up the data on some hosts. Its value is their names, with commas. */
    public static final String ABANDON = "holdfast.abandon";

    public static final String DATA = "holdfast.data";
    public static final String ESSENTIAL = "holdfast.essential";

    /** The replica count that marks a global service. */
    public static final int GLOBAL = -1;

    /** The replica count that marks a job, whose tasks end by themselves. */
    public static final int JOB = -2;
    /** The key in {@link #labels} for the address label of its containers. */
    public static final String CLAIM = "container:" + Claimant.LABEL;

    public SwarmService {
        labels = Map.copyOf(labels);
        ports = List.copyOf(ports);
    }

    /**
     * Where Swarm starts a new task.
     *
     * @param architectures for which its image exists; empty means all
     * @param onePerNode whether a node runs at most one replica, and any replica would mount the same data there
     * @param sharedData whether it has data, and this host sees all of it on shared storage
     */
    public record Template(
            List<String> constraints,
            List<String> architectures,
            Placements.Resources reserved,
            boolean onePerNode,
            boolean sharedData) {

        /** {@return Docker's defaults, with these constraints} */
        public static Template of(List<String> constraints) {
            return new Template(constraints, List.of(), Placements.Resources.NONE, false, false);
        }
    }

    /**
     * A port that clients outside of the Swarm use.
     *
     * @param protocol {@code tcp}, {@code udp} or {@code sctp}
     * @param port on the nodes, 1 to 65535
     * @param ingress whether every node answers there; otherwise those that run a task
     */
    public record PublishedPort(String protocol, int port, boolean ingress) {}

    /** {@return the address label of its containers} */
    public Optional<String> claim() {
        return Optional.ofNullable(labels.get(CLAIM));
    }

    /** {@return whether it should always have running tasks} */
    public boolean wantsTasks() {
        return replicas != 0 && replicas != JOB;
    }

    /** {@return whether Swarm may replace a task on a host without its data, unless a constraint prevents that} */
    public boolean mayLeaveData() {
        return localData && replicas > 0 && !oneShot;
    }

    /** {@return whether these labels allow a task to start without the data of the one before} */
    public static boolean isMovable(Map<String, String> labels) {
        return "movable".equals(labels.get(DATA));
    }

    /** {@return whether its loss is worth a force that stops other services} */
    public boolean isEssential() {
        return !List.of("false", "no", "off", "0")
                .contains(labels.getOrDefault(ESSENTIAL, "").toLowerCase(Locale.ROOT));
    }

    /** {@return the constraint that keeps a service on a host} A name outlasts a rejoin; a node id does not. */
    public static String constraintFor(String host) {
        return "node.hostname==" + host;
    }

    /** {@return whether Holdfast keeps it on one host} */
    public boolean isPinned() {
        String host = labels.get(PIN);
        return host != null && template.constraints().contains(constraintFor(host));
    }

    /** {@return whether an operator has removed the constraint of a pin} A deploy removes the label too. */
    public boolean isReleased() {
        return labels.containsKey(PIN) && !isPinned();
    }

    /** {@return whether an operator has given up its data on that host} */
    public boolean abandons(String host) {
        return !host.isEmpty()
                && List.of(labels.getOrDefault(ABANDON, "").split(",", -1)).contains(host);
    }

    /** {@return a copy with only what is worth remembering for a time without a leader, and with what its tasks have shown} */
    public SwarmService brief(boolean hasLocalData, boolean finished) {
        Map<String, String> kept = new HashMap<>(labels);
        kept.keySet().retainAll(Set.of(PIN, ABANDON, DATA, ESSENTIAL));
        return new SwarmService(
                id, name, replicas, kept, List.of(), 0, changing, hasLocalData, oneShot || finished, template);
    }
}
