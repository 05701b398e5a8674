package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.util.List;
import java.util.Map;

/**
 * Builds a {@link SwarmService} for tests. The default is a stateless service with one replica, whose ID is its name.
 */
public final class ServiceBuilder {
    // Special values for the number of replicas, so that a table of test cases can use one column for the mode.
    public static final int GLOBAL = -1;
    public static final int JOB = -2;

    private final String name;
    private String id;
    private int replicas = 1;
    private Map<String, String> labels = Map.of();
    private List<SwarmService.PublishedPort> ports = List.of();
    private List<String> constraints = List.of();
    private boolean localData;
    private boolean oneShot;
    private boolean updating;
    private boolean startFirst;
    private long restartDelayMillis = 5_000;

    public ServiceBuilder(String name) {
        this.name = name;
        this.id = name;
    }

    public ServiceBuilder id(String id) {
        this.id = id;
        return this;
    }

    public ServiceBuilder replicas(int replicas) {
        this.replicas = replicas;
        return this;
    }

    public ServiceBuilder labels(Map<String, String> labels) {
        this.labels = labels;
        return this;
    }

    public ServiceBuilder ports(List<SwarmService.PublishedPort> ports) {
        this.ports = ports;
        return this;
    }

    public ServiceBuilder constraints(String... constraints) {
        this.constraints = List.of(constraints);
        return this;
    }

    /** Gives the service a volume on the local disk of its node. */
    public ServiceBuilder withLocalData() {
        localData = true;
        return this;
    }

    public ServiceBuilder withRestartPolicyNone() {
        oneShot = true;
        return this;
    }

    public ServiceBuilder restartDelaySeconds(int seconds) {
        restartDelayMillis = seconds * 1_000L;
        return this;
    }

    public ServiceBuilder startFirst() {
        startFirst = true;
        return this;
    }

    public ServiceBuilder updating() {
        updating = true;
        return this;
    }

    public SwarmService build() {
        long version = 1;
        return new SwarmService(
                id,
                name,
                mode(replicas),
                labels,
                ports,
                version,
                updating,
                localData,
                oneShot,
                new SwarmService.Template(
                        constraints,
                        List.of(),
                        Placements.Resources.ZERO,
                        /* onePerNode= */ false,
                        /* sharedData= */ false,
                        restartDelayMillis,
                        startFirst));
    }

    public static SwarmService.Mode mode(int replicas) {
        return switch (replicas) {
            case GLOBAL -> new SwarmService.Mode.Global();
            case JOB -> new SwarmService.Mode.Job();
            default -> new SwarmService.Mode.Replicated(replicas);
        };
    }
}
