package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.HostUptime;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import java.util.random.RandomGenerator;

/** Everything outside of the loop. A simulation replaces these, and nothing else. */
public record Ports(
        SwarmGateway swarm,
        ServiceGateway services,
        SwarmAdministration administration,
        HostGateway host,
        ManagerProbe managers,
        WitnessProbe witnesses,
        LocalAddresses addresses,
        HostUptime uptime,
        Peers peers,
        StateFolder folder,
        HealClock clock,
        RandomGenerator random,
        Threads threads) {}
