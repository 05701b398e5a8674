package dev.holdfast.agent.cluster.survey;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.swarm.docker.OwnContainer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Periodically checks the options of the agent's container, because {@code docker update} can change them at any time.
 */
public final class ContainerWatch {
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    private volatile List<Finding> findings = List.of();

    /** Starts the periodic check, if the agent runs in a container. */
    public void start(Scheduler scheduler, Supplier<HoldfastConfig> config, Path stateDir) {
        if (OwnContainer.exists()) {
            scheduler
                    .every("container", () -> INTERVAL, () -> inspect(config.get(), stateDir))
                    .wake();
        }
    }

    private void inspect(HoldfastConfig config, Path stateDir) {
        ContainerSetup.inspect(config.swarm().dockerHost())
                // Keep the previous findings while Docker does not respond.
                .filter(container -> container.own().isPresent() || container.lacksSocket())
                .ifPresent(container -> findings =
                        container.checkForAgent(config.node(), config.swarm().enabled(), stateDir));
    }

    public List<Finding> findings() {
        return findings;
    }
}
