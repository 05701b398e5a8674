package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The keepers' external dependencies.
 *
 * @param administration the engine's calls
 * @param peers the other agents
 * @param stateVersion how new this node's copy of the cluster is
 * @param managers whether a manager can be reached from here
 * @param addresses this host's addresses
 * @param clock time, on {@link System#nanoTime()} where there are other agents
 * @param mayBeSplit whether a silent manager may be alive on the other side of a split network, with the witness
 */
public record KeeperDependencies(
        SwarmAdministration administration,
        Peers peers,
        Supplier<StateVersion> stateVersion,
        ManagerProbe managers,
        LocalAddresses addresses,
        HealClock clock,
        BooleanSupplier mayBeSplit) {

    /** {@return the reports of the other agents that count and were heard recently} */
    List<AgentReport> heard() {
        return peers.heardWithin(SwarmSnapshot.MAX_AGE, clock.nanos()).stream()
                .filter(report -> peers.counts(report.agent()))
                .toList();
    }
}
