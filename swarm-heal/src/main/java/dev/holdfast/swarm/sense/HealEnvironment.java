package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.HostUptime;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import java.util.random.RandomGenerator;

/**
 * All external dependencies of the reconciliation loop. Tests and the simulation replace these and run the rest
 * unchanged.
 *
 * @param swarm reads the local node's Swarm state, and forces a new cluster
 * @param services reads and changes services and containers
 * @param administration changes nodes and Swarm membership
 * @param host restarts Docker and repairs kernel networking
 * @param managerProbe probes TCP ports of managers and other hosts
 * @param witnessProbe probes the third parties whose reachability shows that this host is not isolated
 * @param addresses this host's IP addresses and routes
 * @param peers the channel to the other agents
 * @param stateDirectory stores the journal and other persistent state
 * @param threads runs background and parallel work
 */
public record HealEnvironment(
        SwarmGateway swarm,
        ServiceGateway services,
        SwarmAdministration administration,
        HostGateway host,
        ManagerProbe managerProbe,
        WitnessProbe witnessProbe,
        LocalAddresses addresses,
        HostUptime uptime,
        Peers peers,
        StateDirectory stateDirectory,
        HealClock clock,
        RandomGenerator random,
        Threads threads) {}
