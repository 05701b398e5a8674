package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Map;
import java.util.Optional;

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
        boolean oneShot) {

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

    /** {@return whether two tasks must never run at the same time} */
    public boolean once() {
        return isOn(labels.getOrDefault("holdfast.once", ""));
    }

    /** {@return whether the value of a label means yes} */
    public static boolean isOn(String label) {
        return label.matches("(?i)true|yes|on|1");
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
        return "movable".equals(labels.get("holdfast.data"));
    }
}
