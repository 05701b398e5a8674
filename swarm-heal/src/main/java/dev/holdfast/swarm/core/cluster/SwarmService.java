package dev.holdfast.swarm.core.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The parts of a Swarm service's spec that self-healing uses.
 *
 * <p>A <em>pin</em> is a placement constraint that Holdfast adds to keep a service on the host that has its
 * data. Without a pin, Swarm would restart the service on another host with an empty volume.
 *
 * @param id the Swarm service ID
 * @param labels the service's {@code holdfast.*} labels, and the {@link #CLAIM_KEY}, {@link #DATA_KEY} and {@link #IMAGE_KEY} entries
 * @param ports the published ports
 * @param version the Raft index of the service's last change
 * @param updating whether an update is in progress or paused
 * @param localData whether the service mounts data that exists on only one host
 * @param oneShot whether the restart policy is {@code none}, so that Swarm does not replace an ended task
 */
@RecordBuilder
public record SwarmService(
        String id,
        String name,
        Mode mode,
        Map<String, String> labels,
        List<PublishedPort> ports,
        long version,
        boolean updating,
        boolean localData,
        boolean oneShot,
        Template template)
        implements SwarmServiceBuilder.With {

    /** The label that marks a pin. Its value is the host name in the constraint. */
    public static final String PIN_LABEL = "holdfast.pin";

    /**
     * The label with which an operator abandons the service's data on some hosts. Its value is a comma-separated
     * list of host names.
     */
    public static final String ABANDON_LABEL = "holdfast.abandon";

    /**
     * The label with which {@code holdfast pin} marks a service whose stack file does not contain the pin yet. Its
     * value is the added constraint.
     */
    public static final String UNSAVED_LABEL = "holdfast.add-to-stack-file";

    /**
     * The label with which an operator accepts that the service runs on new volumes. Its value lists their creation
     * times, so that a later loss is reported again.
     */
    public static final String ACCEPT_LABEL = "holdfast.accept-volume";

    /** A constraint that every node meets. Holdfast adds it for some seconds, so that Swarm replaces pending tasks. */
    public static final String REQUEUE_CONSTRAINT = "node.id!=holdfast-requeue";

    /** The label that {@link #isMovable} reads. */
    public static final String DATA_LABEL = "holdfast.data";
    /** The label that {@link #isEssential} reads. */
    public static final String ESSENTIAL_LABEL = "holdfast.essential";

    /** The key under which {@link #labels} stores the containers' {@value Claimant#LABEL} label. */
    public static final String CLAIM_KEY = "container:" + Claimant.LABEL;

    /** The key under which {@link #labels} stores the comma-separated {@link #dataKey}s of the service's mounts. */
    public static final String DATA_KEY = "mounts:data";

    /** The key under which {@link #labels} stores the {@link #unresolvedImage}. */
    public static final String IMAGE_KEY = "container:image";

    public SwarmService {
        labels = Map.copyOf(labels);
        ports = List.copyOf(ports);
    }

    /** How Swarm decides on the number of tasks. */
    public sealed interface Mode {
        /** A fixed number of tasks, on any nodes. */
        record Replicated(int replicas) implements Mode {}

        /** One task on each node. */
        record Global() implements Mode {}

        /** Tasks that end by themselves. */
        record Job() implements Mode {}
    }

    /**
     * The parts of the task template that decide where a new task can start.
     *
     * @param architectures the CPU architectures that the image supports; empty means all
     * @param onePerNode whether a node runs at most one replica, and all replicas would mount the same data on a given
     *     node
     * @param sharedData whether the service has data, and all of it is on shared storage as seen from this host
     * @param restartDelayMillis how long Swarm waits before it starts the replacement of a task that has ended
     * @param startFirst whether the operator has set the update order to {@code start-first}, so that an update starts
     *     the new task before it stops the old one
     */
    public record Template(
            List<String> constraints,
            List<String> architectures,
            Placements.Resources reserved,
            boolean onePerNode,
            boolean sharedData,
            long restartDelayMillis,
            boolean startFirst) {
        /**
         * The shortest restart delay that indicates a periodic job. It is long enough that a database with a restart
         * delay of a minute or two is not mistaken for one.
         */
        private static final Duration MIN_JOB_PERIOD = Duration.ofMinutes(5);

        /** Returns whether the restart delay is so long that the service must be a periodic job. */
        public boolean periodic() {
            return restartDelayMillis >= MIN_JOB_PERIOD.toMillis();
        }
    }

    /** Returns whether the service's tasks are meant to end, rather than to run all the time. */
    public boolean runsAsJob() {
        return mode instanceof Mode.Job || oneShot || template.periodic();
    }

    /** Returns whether the service publishes the TCP port in host mode, whatever its target. */
    public boolean publishesInHostMode(int tcpPort) {
        return ports.stream().anyMatch(port -> port.isHostModeTcp() && port.port() == tcpPort);
    }

    /**
     * A port that is published to clients outside the Swarm.
     *
     * @param protocol {@code tcp}, {@code udp} or {@code sctp}
     * @param port the port on the nodes, 1 to 65535
     * @param target the port in the container
     * @param ingress whether every node serves the port through the routing mesh; otherwise only nodes with a task
     *     do
     */
    public record PublishedPort(String protocol, int port, int target, boolean ingress) {
        /** Creates a port that has the same number in the container. */
        public PublishedPort(String protocol, int port, boolean ingress) {
            this(protocol, port, port, ingress);
        }

        public boolean isHostModeTcp() {
            return !ingress && protocol.equals("tcp");
        }
    }

    /** Returns the value of the label with which the service's containers claim VIPs. */
    public Optional<String> addressLabel() {
        return Optional.ofNullable(labels.get(CLAIM_KEY));
    }

    /**
     * Returns the image's name and tag if the spec has no digest for it. Docker adds one whenever it finds the image in
     * a registry, so such an image may exist only on the host where it was built.
     */
    public Optional<String> unresolvedImage() {
        return Optional.ofNullable(labels.get(IMAGE_KEY));
    }

    /** Returns a short hash of a volume's name or a host path, with which agents compare the data that they use. */
    public static String dataKey(String source) {
        // Docker removes a trailing slash from the path of a container's mount, but not from a service's.
        return Integer.toHexString(source.replaceFirst("/+$", "").hashCode());
    }

    /** Returns whether the service mounts any of the data with these {@link #dataKey}s. */
    public boolean mountsAnyOf(Set<String> dataKeys) {
        return List.of(labels.getOrDefault(DATA_KEY, "").split(",", -1)).stream()
                .anyMatch(dataKeys::contains);
    }

    /** Returns the desired number of replicas. A global service or a job has none. */
    public int replicas() {
        return mode instanceof Mode.Replicated(int replicas) ? replicas : 0;
    }

    /** Returns whether the service should always have running tasks. */
    public boolean wantsTasks() {
        return replicas() > 0 || mode instanceof Mode.Global;
    }

    /** Returns whether Swarm could reschedule a task to a host without its data, unless a constraint prevents that. */
    public boolean canMoveAwayFromData() {
        return localData && replicas() > 0 && !oneShot;
    }

    /** Returns whether the labels allow a task to start without its predecessor's data. */
    public static boolean isMovable(Map<String, String> labels) {
        return labels.getOrDefault(DATA_LABEL, "").strip().equalsIgnoreCase("movable");
    }

    /**
     * Returns whether an outage of this service justifies forcing a new cluster, which interrupts other services.
     * The default is true.
     */
    public boolean isEssential() {
        return isEssential(labels);
    }

    /** Returns whether the labels of a service or a standalone container mark it as essential, as is the default. */
    public static boolean isEssential(Map<String, String> labels) {
        return !List.of("false", "no", "off", "0")
                .contains(labels.getOrDefault(ESSENTIAL_LABEL, "").strip().toLowerCase(Locale.ROOT));
    }

    /**
     * Returns the constraint that pins a service to a host. It uses the host name, because the node ID changes when a
     * node rejoins.
     */
    public static String constraintFor(String host) {
        return "node.hostname==" + host;
    }

    /** Returns whether the service has both the label and the constraint of a pin. */
    public boolean isPinned() {
        String host = labels.get(PIN_LABEL);
        return host != null && template.constraints().contains(constraintFor(host));
    }

    /**
     * Returns whether an operator has removed a pin's constraint but left its label. This distinguishes a deliberate
     * release from {@code docker stack deploy}, which removes both.
     */
    public boolean isPinReleased() {
        return labels.containsKey(PIN_LABEL) && !isPinned();
    }

    /** Returns whether {@code holdfast pin} has added a constraint since the service's stack was last deployed. */
    public boolean hasUnsavedConstraint() {
        return template.constraints().contains(labels.getOrDefault(UNSAVED_LABEL, ""));
    }

    /** Returns whether an operator has abandoned the service's data on the host. */
    public boolean isDataAbandonedOn(String host) {
        return labelLists(ABANDON_LABEL, host);
    }

    /** Returns whether an operator has accepted the {@link LocalVolume} that was created at this time. */
    public boolean acceptsVolumeCreatedAt(long epochSecond) {
        return labelLists(ACCEPT_LABEL, Long.toString(epochSecond));
    }

    private boolean labelLists(String label, String item) {
        String items = labels.get(label);
        return items != null
                && Stream.of(items.split(",", -1)).map(String::strip).anyMatch(item::equals);
    }

    /**
     * Returns a reduced copy to persist for use while the Swarm has no leader.
     *
     * @param hasLocalData the new value of {@link #localData}
     * @param finished whether the tasks have ended permanently, which marks the copy as {@link #oneShot}
     */
    public SwarmService toPersistentForm(boolean hasLocalData, boolean finished) {
        Map<String, String> kept = new HashMap<>(labels);
        kept.keySet().retainAll(Set.of(PIN_LABEL, UNSAVED_LABEL, ABANDON_LABEL, DATA_LABEL, ESSENTIAL_LABEL));
        return with().labels(kept)
                .ports(List.of())
                .version(0)
                .localData(hasLocalData)
                .oneShot(oneShot || finished)
                .build();
    }
}
