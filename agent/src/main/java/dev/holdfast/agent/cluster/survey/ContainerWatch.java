package dev.holdfast.agent.cluster.survey;

import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.docker.OwnContainer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Keeps the findings about the agent's container current, because {@code docker update} changes a running one. */
public final class ContainerWatch {
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    private volatile List<Finding> findings = List.of();

    /** Starts to inspect the container, if there is one. */
    public void start(Scheduler scheduler, Supplier<HoldfastConfig> config, Path stateDir) {
        if (OwnContainer.exists()) {
            scheduler
                    .every("container", () -> INTERVAL, () -> inspect(config.get(), stateDir))
                    .wake();
        }
    }

    private void inspect(HoldfastConfig config, Path stateDir) {
        ContainerSetup.inspect(config.swarm().dockerHost())
                // While Docker does not answer, the last result stands.
                .filter(container -> container.own().isPresent() || container.lacksSocket())
                .ifPresent(container -> findings =
                        container.checkForAgent(config.node(), config.swarm().enabled(), stateDir));
    }

    public List<Finding> findings() {
        return findings;
    }
}
