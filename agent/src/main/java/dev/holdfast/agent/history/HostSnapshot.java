package dev.holdfast.agent.history;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What this host sees at one moment.
 *
 * @param members the names of the other hosts
 * @param round empty if the Swarm is not watched
 * @param linkDown whether all interfaces that VRRP uses are down
 */
record HostSnapshot(
        String self,
        Moment now,
        List<String> members,
        Hosts hosts,
        Optional<Round> round,
        List<Finding> findings,
        boolean linkDown) {
    Optional<World> world() {
        return round.map(Round::world);
    }

    /** {@return for how long a host has not been heard; empty if it never was in this run} */
    Optional<Duration> silence(String host) {
        return hosts.named(host).map(one -> now.since(one.heard()));
    }

    /** A host that has joined, but whose agent has never run, is not lost. */
    HostSnapshot withoutNewcomers(Timeline timeline) {
        List<String> known = members.stream()
                .filter(host -> hosts.named(host).isPresent() || timeline.knows(host))
                .toList();
        return new HostSnapshot(self, now, known, hosts, round, findings, linkDown);
    }

    List<String> silent() {
        return members.stream()
                .filter(host -> silence(host)
                        .filter(time -> time.compareTo(Hosts.PRESENT) < 0)
                        .isEmpty())
                .toList();
    }

    boolean anotherReports(SwarmState state) {
        return hosts.heardWithin(Hosts.PRESENT, now).stream().anyMatch(report -> report.state() == state);
    }

    /** {@return whether this host is in a Swarm of which no host sees a leader} Then little is known of nodes and services. */
    boolean isBlind() {
        return world().filter(world -> world.memory().everInSwarm()
                                && !world.hasLeader()
                                && !world.engine().is(SwarmState.INACTIVE))
                        .isPresent()
                && !anotherReports(SwarmState.HAS_LEADER);
    }
}
