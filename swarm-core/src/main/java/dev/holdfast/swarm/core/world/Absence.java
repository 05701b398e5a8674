package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.ForceNews.Overruled;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The managers that this quorum has lost, and what came of it. A lost manager may be alive and force. When it returns, Docker throws
 * the others out of raft and gives them its copy, without a word.
 *
 * @param ledUntil this quorum had a leader until about then, and no longer
 * @param thrownOut whether this node has turned into a worker right after it had a leader
 * @param noticed when the last force was noticed; it names the changes that were kept until then
 * @param overruled null once all is deployed again or dismissed
 */
public record Absence(
        String clusterId,
        List<Lost> lost,
        Instant ledUntil,
        boolean thrownOut,
        Instant noticed,
        @Nullable Overruled overruled) {
    static final Absence NONE = new Absence("", List.of(), Instant.EPOCH, false, Instant.EPOCH, null);

    /** Time to hear the agent of a manager that is back. */
    private static final Duration HEARD = Duration.ofSeconds(30);
    /** Less than a force waits, so that a quorum that died soon after the loss does not count as living. */
    private static final Duration LED_STEP = Duration.ofSeconds(20);
    /** The last manager was measured to be out 27 s after the return. */
    private static final Duration THROWN_OUT_WITHIN = Duration.ofSeconds(45);
    /** Events tell of changes sooner. */
    private static final Duration QUIET = Duration.ofMinutes(5);

    /** A lost manager, and the highest epoch that was known then. */
    public record Lost(String id, String host, Instant since, long epoch) {}

    private record Force(Lost by, Instant at) {}

    /** {@return the question that keeps and compares the specs} A quorum of one or two can lose nobody. */
    public List<Need> needs(World world) {
        if (!world.hasLeader() || (world.managers().size() < 3 && lost.isEmpty() && noticed.equals(Instant.EPOCH))) {
            return List.of();
        }
        boolean quiet =
                overruled == null && lost.isEmpty() && world.value(question()).isPresent();
        return List.of(new Need(question(), quiet ? QUIET : HEARD));
    }

    public Question.Dropped question() {
        return new Question.Dropped(clusterId, lost.stream().map(Lost::id).toList(), noticed, overruled != null);
    }

    /** {@return what to tell the other agents} */
    public ForceNews news(World world) {
        return new ForceNews(
                ownForce(world)
                        .map(age -> Math.clamp(age.toSeconds(), 0, Integer.MAX_VALUE))
                        .orElse(null),
                overruled);
    }

    private static Optional<Duration> ownForce(World world) {
        Stream<Duration> byAgent = world.history().of(Action.FORCE).stream()
                .filter(entry -> entry.result() != Result.FAILURE)
                .map(entry -> world.now().since(entry.begun()));
        Stream<Duration> byHand = Stream.ofNullable(world.memory().foreignForce())
                .filter(force -> world.managers().stream()
                        .anyMatch(one -> one.id().equals(world.nodeId())
                                && one.hostname().equals(force.host())))
                .map(force -> Duration.between(force.at(), world.now().wall()));
        return Stream.concat(byAgent, byHand).min(Comparator.naturalOrder());
    }

    Absence after(Observation.Answered<?> answer, SwarmSnapshot seen, World world) {
        if (overruled != null
                && world.role().requests().stream()
                        .anyMatch(one -> one.value().request() instanceof PeerRequest.Dismiss)) {
            return with(null);
        }
        if (overruled != null && answer.question().equals(question())) {
            Overruled before = overruled;
            return world.value(question())
                    .map(dropped -> compared(before, dropped))
                    .orElse(this);
        }
        if (!(answer.question() instanceof Question.Poll)) {
            return this;
        }
        if (seen.state() == SwarmState.WORKER
                && !lost.isEmpty()
                && !world.engine().lastLeaderId().isEmpty()
                && world.engine().leaderSeen().isWithin(THROWN_OUT_WITHIN, world.now())) {
            return new Absence(clusterId, lost, ledUntil, true, noticed, overruled);
        }
        return seen.state() == SwarmState.HAS_LEADER && seen.cluster() != null
                ? withLeader(seen.cluster().id(), seen, world)
                : this;
    }

    private Absence with(@Nullable Overruled latest) {
        return new Absence(clusterId, lost, ledUntil, thrownOut, noticed, latest);
    }

    private Absence compared(Overruled before, List<DroppedChange> dropped) {
        boolean over =
                dropped.isEmpty() && (!before.living() || !before.dropped().isEmpty());
        return with(over ? null : new Overruled(before.by(), before.living(), dropped.size(), dropped));
    }

    private Absence withLeader(String cluster, SwarmSnapshot seen, World world) {
        Instant now = world.now().wall();
        List<Lost> back = lost.stream()
                .filter(one -> seen.node(one.id()).filter(SwarmNode::isHealthy).isPresent())
                .toList();
        Force force = lost.isEmpty()
                ? null
                : reportedForce(back, seen, world)
                        .or(() -> shownForce(seen, world))
                        .orElse(null);
        if (force != null) {
            boolean living = thrownOut || force.at().isBefore(ledUntil) || (overruled != null && overruled.living());
            return new Absence(
                    cluster,
                    List.of(),
                    ledUntil,
                    false,
                    now,
                    new Overruled(force.by().host(), living, null, List.of()));
        }
        // One that was demoted meanwhile does not know that, and can still force.
        List<Lost> still = new ArrayList<>(lost);
        still.removeIf(one ->
                seen.node(one.id()).filter(node -> !isBackForGood(node, world)).isEmpty());
        seen.nodes().stream()
                .filter(node -> node.manager() != null
                        && !node.isHealthy()
                        && lost.stream().noneMatch(one -> one.id().equals(node.id())))
                .forEach(node -> still.add(new Lost(node.id(), node.name(), now, highestEpoch(world))));
        // The steps grow, or a manager that stays away would wear the disk.
        Instant led = still.isEmpty() || !back.isEmpty() || (still.equals(lost) && now.isBefore(ledUntil))
                ? ledUntil
                : now.plus(LED_STEP)
                        .plus(Duration.between(still.getLast().since(), now).dividedBy(10));
        return new Absence(cluster, List.copyOf(still), led, false, noticed, overruled);
    }

    /** The timers do not have this poll yet. */
    private static boolean isBackForGood(SwarmNode node, World world) {
        NodeTimers.Seen before = world.timers().nodes().nodes().get(node.id());
        return before != null && before.healthy() && world.timers().nodes().wasHealthyFor(node, HEARD);
    }

    private static long highestEpoch(World world) {
        return world.hosts().all().stream()
                .mapToLong(host -> host.report().lineage().epoch())
                .reduce(world.version().epoch(), Math::max);
    }

    /** {@return the cluster's last force, if one of these made it while it was lost} The epoch tells an agent that started after it. */
    private static Optional<Force> reportedForce(List<Lost> back, SwarmSnapshot seen, World world) {
        AgentReport last = null;
        long seconds = ownForce(world).map(Duration::toSeconds).orElse(Long.MAX_VALUE);
        for (AgentReport report : world.agents(Hosts.PRESENT)) {
            Integer theirs = report.forces().secondsAgo();
            if (theirs != null && theirs < seconds) {
                last = report;
                seconds = theirs;
            }
        }
        for (Lost one : back) {
            // Only under the same leader is this the forced copy.
            if (last != null && one.id().equals(last.nodeId()) && leads(last.leaderId(), seen)) {
                Instant at = world.now().wall().minusSeconds(seconds);
                return at.isAfter(one.since()) || last.lineage().epoch() > one.epoch()
                        ? Optional.of(new Force(one, at))
                        : Optional.empty();
            }
        }
        return Optional.empty();
    }

    /** A force also shows without a report: this node was thrown out of raft, and now a lost manager leads, or the epoch is higher. */
    private Optional<Force> shownForce(SwarmSnapshot seen, World world) {
        return lost.stream()
                .filter(one -> thrownOut && (leads(one.id(), seen) || highestEpoch(world) > one.epoch()))
                .max(Comparator.comparing(one -> leads(one.id(), seen)))
                .map(one -> new Force(one, one.since()));
    }

    private static boolean leads(String nodeId, SwarmSnapshot seen) {
        return seen.leader().map(Manager::id).equals(Optional.of(nodeId));
    }
}
