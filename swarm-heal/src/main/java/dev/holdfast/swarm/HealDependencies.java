package dev.holdfast.swarm;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.HostUptime;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * The healer's external dependencies.
 *
 * @param gateway the engine's Swarm; the healer closes it
 * @param services the engine's services; the healer closes it
 * @param managers probes other managers
 * @param witnesses asks witnesses
 * @param addresses this host's addresses
 * @param clock time
 * @param random jitter
 * @param peers the other agents, over the channel
 * @param uptime the time since this host booted
 * @param commands runs a command from the configuration: the absolute path of a program and its arguments, for two
 *     minutes at most
 */
public record HealDependencies(
        SwarmGateway gateway,
        ServiceGateway services,
        ManagerProbe managers,
        WitnessProbe witnesses,
        LocalAddresses addresses,
        HealClock clock,
        RandomGenerator random,
        Peers peers,
        HostUptime uptime,
        Function<List<String>, ApiReply<String>> commands) {}
