package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.quarantine.Decision;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.HealEnvironment;
import dev.holdfast.swarm.sense.SignedReports;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Handles {@code holdfast heal keep}, with which an operator chooses the side of a split Swarm whose state is kept. */
public final class KeepRequests {

    /** Signals that the choice cannot be made. The message is for the operator. */
    public static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }

    /**
     * What the choice does.
     *
     * @param kept the hosts whose state is kept
     * @param discarded the other managers, including those that are unreachable
     * @param forces whether the chosen host has no leader, and so has to force a new cluster
     * @param differences the objects that differ, if this host has compared the sides. Unlike the status, this names secrets
     * @param deleted the objects that only a discarded side has, as far as both sides have listed them
     */
    public record Effect(
            List<String> kept,
            List<String> discarded,
            boolean forces,
            List<String> differences,
            List<String> deleted) {}

    private record Choice(Decision decision, Effect effect) {}

    private final HealEnvironment environment;
    private final CurrentWorld world;
    private final QuarantineKeeper keeper;
    private final HealRequests healRequests;
    private final Journal journal;

    /** The last decision for which this host has tried to force a new cluster. Used only by the rounds' thread. */
    private Optional<Decision> forcedFor = Optional.empty();

    KeepRequests(
            HealEnvironment environment,
            CurrentWorld world,
            QuarantineKeeper keeper,
            HealRequests healRequests,
            Journal journal) {
        this.environment = environment;
        this.world = world;
        this.keeper = keeper;
        this.healRequests = healRequests;
        this.journal = journal;
    }

    /**
     * Returns what {@link #keep} would do, and changes nothing.
     *
     * @param host the name of an agent or of a Swarm node; empty for this host
     */
    public Effect preview(Optional<String> host) throws RefusedException {
        return choose(host).effect();
    }

    /** Records the choice. The other managers' agents copy it within seconds, and each one does its part. */
    public Effect keep(Optional<String> host) throws RefusedException {
        Choice choice = choose(host);
        Optional<String> failure = keeper.change(quarantine -> quarantine.withOwnDecision(choice.decision()));
        journal.note(
                "order",
                "an operator has chosen to keep the Swarm state of "
                        + String.join(", ", choice.effect().kept()));
        if (failure.isPresent()) {
            throw new RefusedException("the choice takes effect only once this is fixed: " + failure.get());
        }
        return choice.effect();
    }

    private Choice choose(Optional<String> host) throws RefusedException {
        World current = world.get();
        SignedReports reports = new SignedReports(environment);
        ManagerReport own = reports.own(current);
        if (own.nodeId().isEmpty()
                || own.members().stream().noneMatch(member -> own.isFrom(member.id()))
                || own.hasDiscardedState()) {
            throw new RefusedException("this host is not a Swarm manager; run the command on a manager");
        }
        List<String> agents = current.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .map(Heartbeat::agent)
                .toList();
        List<Optional<ManagerReport>> replies = environment.threads().map(agents, reports::fetch);
        List<ManagerReport> others = replies.stream()
                .flatMap(Optional::stream)
                .filter(report -> !report.nodeId().equals(own.nodeId()))
                .toList();
        // The signed name comes first, because a worker can pose as any agent.
        Optional<ManagerReport> chosen = host.isEmpty()
                ? Optional.of(own)
                : Stream.concat(Stream.of(own), others.stream())
                        .filter(report -> report.host().equalsIgnoreCase(host.get()))
                        .findFirst()
                        .or(() -> host.filter(agents::contains).flatMap(agent -> replies.get(agents.indexOf(agent))));
        ManagerReport kept = chosen.filter(report -> report.nodeId().isPresent() && !report.hasDiscardedState())
                .orElseThrow(
                        () -> new RefusedException(
                                host.orElse("this host")
                                        + " is not a manager whose agent responds and has the Swarm's join token; to see the hosts, run: holdfast status"));
        Decision decision = Decision.toKeep(kept, own, others);
        Set<String> discarded = new TreeSet<>();
        Set<String> keptHosts = new TreeSet<>();
        for (ManagerReport report :
                Stream.concat(Stream.of(own), others.stream()).toList()) {
            if (report.nodeId().filter(decision.winners()::contains).isPresent()) {
                keptHosts.add(report.host());
                report.forks().forEach(fork -> fork.blocked().forEach(manager -> discarded.add(manager.host())));
            } else if (report.nodeId().filter(decision.leavers()::contains).isPresent()) {
                discarded.add(report.host());
            }
        }
        if (kept.equals(own)) {
            current.quarantine().unexplainedBlocks().forEach(block -> discarded.add(block.address()));
        }
        discarded.removeAll(keptHosts);
        if (discarded.isEmpty()) {
            throw new RefusedException("there is nothing to choose: " + kept.host()
                    + " blocks no manager, and no other side of the Swarm responds");
        }
        Optional<String> rival = Stream.concat(Stream.of(own), others.stream())
                .filter(report -> decision.isPreventedBy(report, kept))
                .map(ManagerReport::host)
                .findFirst();
        if (rival.isPresent()) {
            throw new RefusedException(kept.host() + " has no leader, and cannot force a new cluster while "
                    + rival.get()
                    + " counts it as a manager; if its Docker is starting, try again later; otherwise keep "
                    + rival.get()
                    + " instead, or first run this there: sudo docker node demote "
                    + kept.nodeId().orElseThrow());
        }
        List<String> differences =
                current.transientState().quarantine().state().situation().differences();
        List<String> deleted = Stream.concat(Stream.of(own), others.stream())
                .filter(report -> discarded.contains(report.host()))
                .flatMap(report -> report.objectsMissingFrom(kept).stream())
                .distinct()
                .sorted()
                .toList();
        return new Choice(
                decision,
                new Effect(List.copyOf(keptHosts), List.copyOf(discarded), decision.forces(), differences, deleted));
    }

    /** Forces a new cluster, once, if an operator has chosen this node's state while it had no leader. */
    void forceIfChosen(World current) {
        Optional<Decision> decision = current.quarantine().decision();
        if (current.quarantine().isKeptByOperator()
                && decision.orElseThrow().forces()
                && current.docker().is(SwarmState.NO_LEADER)
                && !decision.equals(forcedFor)) {
            forcedFor = decision;
            environment.threads().start(() -> {
                var _ = healRequests.heal();
            });
        }
    }
}
