package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Whether this manager is outside of its Swarm, by the word of the agents that see a leader.
 *
 * <p><b>A demoted node stays a worker</b>: only a call changes a role, so it was meant. A node that is no longer listed was removed on
 * purpose too, unless the cluster was forced since: the forced copy may never have had it.
 *
 * <p><b>A fork</b> is a copy that a force left behind, so its epoch is lower. One with several managers is a working quorum, and is
 * kept. Two forces in turn give two forks of the same epoch, of which one yields.
 *
 * @param speakers the agents to ask, the newest copy first
 */
record DroppedOut(World world, SwarmSnapshot seen, OwnNode own, Leaders leaders, List<AgentReport> speakers) {

    sealed interface Verdict {}

    record Stays(Plan plan) implements Verdict {}

    /** @param agent the one that says so */
    record Outside(Reason cause, String agent) implements Verdict {
        boolean isFork() {
            return cause == Reason.STALE_FORK || cause == Reason.SECOND_FORK;
        }
    }

    static DroppedOut of(World world, SwarmSnapshot seen) {
        OwnNode own = world.memory().roles().own();
        boolean mayBeOutside = switch (seen.state()) {
            case WORKER, BROKEN -> own.manager();
            case HAS_LEADER, NO_LEADER, ELECTING -> true;
            case DOCKER_DOWN, STARTING, LOCKED, INACTIVE -> false;
        };
        Leaders leaders = mayBeOutside && hearsOfAnotherLeader(world) ? Leaders.of(world, own) : new Leaders(List.of());
        return new DroppedOut(
                world,
                seen,
                own,
                leaders,
                leaders.all().isEmpty()
                        ? List.of()
                        : leaders.speakers(world.engine()
                                .withLeader()
                                .flatMap(SwarmSnapshot::leader)
                                .map(Manager::id)));
    }

    private static boolean hearsOfAnotherLeader(World world) {
        Engine engine = world.engine();
        return world.hosts().all().stream()
                .anyMatch(host -> host.report().seesLeader()
                        && !(engine.is(SwarmState.HAS_LEADER)
                                && !engine.lastLeaderId().isEmpty()
                                && host.report().leaderId().equals(engine.lastLeaderId())));
    }

    Question.Ask question(AgentReport speaker) {
        return new Question.Ask(speaker.agent(), new PeerRequest.Standing(own.id()));
    }

    Verdict verdict() {
        if (speakers.isEmpty() && world.hasLeader()) {
            return new Stays(Plan.allWell());
        }
        if (speakers.stream()
                .anyMatch(speaker -> world.answer(question(speaker)).isEmpty())) {
            return new Stays(new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now()));
        }
        // The word of one that counts this node as its own beats all others.
        List<AgentReport> heeded = speakers.stream()
                .filter(speaker -> standing(speaker).filter(NodeStatus::belongs).isPresent())
                .findFirst()
                .map(List::of)
                .orElse(speakers);
        return switch (seen.state()) {
            case DOCKER_DOWN, STARTING, LOCKED -> notReady();
            case INACTIVE ->
                own.id().isEmpty() ? fine(Reason.NEVER_A_MANAGER, "") : fine(Reason.ON_PURPOSE, "in no swarm");
            // It leaves only if every answer gives a reason to.
            case WORKER, BROKEN ->
                heeded.stream()
                        .map(speaker -> standing(speaker)
                                .map(status -> withoutRaft(speaker, status))
                                .orElseGet(this::unanswered))
                        .min(Comparator.comparing(Outside.class::isInstance))
                        .orElseGet(this::unanswered);
            case ELECTING, NO_LEADER, HAS_LEADER ->
                heeded.stream()
                        .findFirst()
                        .flatMap(speaker -> standing(speaker).map(status -> withCopy(speaker, status)))
                        .orElseGet(() -> world.hasLeader() ? new Stays(Plan.allWell()) : notReady());
        };
    }

    private Optional<NodeStatus> standing(AgentReport speaker) {
        return world.answer(question(speaker)).orElse(null)
                                instanceof PeerReply.Standing(String cluster, NodeStatus status)
                        && cluster.equals(own.clusterId())
                ? Optional.of(status)
                : Optional.empty();
    }

    private Verdict unanswered() {
        if (seen.state() == SwarmState.BROKEN && seen.nodeId().isEmpty()) {
            return refuse(Reason.ZOMBIE, seen.detail());
        }
        return own.manager()
                ? refuse(
                        world.hosts().configured() == 0 ? Reason.PEER_CHANNEL_MISSING : Reason.NO_SURVIVOR,
                        seen.detail())
                : fine(Reason.NEVER_A_MANAGER, "");
    }

    private Verdict withoutRaft(AgentReport speaker, NodeStatus status) {
        boolean error = seen.state() == SwarmState.BROKEN;
        return switch (status.kind()) {
            case REACHABLE -> fine(Reason.LEADER_REACHES_IT, source(speaker));
            case WORKER -> fine(Reason.ON_PURPOSE, source(speaker));
            case LIMBO -> new Outside(error ? Reason.ERROR : Reason.LIMBO, speaker.agent());
            case ABSENT ->
                status.demoted() || speaker.lineage().epoch() <= own.epoch()
                        ? fine(Reason.ON_PURPOSE, "no longer listed, " + source(speaker))
                        : new Outside(Reason.EVICTED, speaker.agent());
            // With an error it can't start its raft. Otherwise it may be about to.
            case UNREACHABLE ->
                error
                        ? new Outside(Reason.ERROR, speaker.agent())
                        : new Stays(new Plan.Wait(Reason.GRACE, "raft still counts this node", world.now()));
        };
    }

    private Verdict withCopy(AgentReport speaker, NodeStatus status) {
        if (status.kind() == NodeStatus.Kind.REACHABLE) {
            return new Stays(Plan.allWell());
        }
        long ownEpoch = world.version().epoch();
        long theirEpoch = speaker.lineage().epoch();
        if (theirEpoch > ownEpoch) {
            // Unreachable managers count too: they may return soon.
            return world.hasLeader()
                            && seen.managers().size() > 1
                            && world.settings().heal().rejoin() != HealConfig.RejoinMode.FORCE
                    ? refuse(
                            Reason.FORK_IS_A_QUORUM,
                            seen.managers().size() + " managers; a newer copy is there, " + source(speaker))
                    : new Outside(Reason.STALE_FORK, speaker.agent());
        }
        if (!world.hasLeader()) {
            // With equal epochs there was no force, and a leader's majority has all that this copy has.
            return theirEpoch == ownEpoch
                            && seen.state() == SwarmState.NO_LEADER
                            && !status.belongs()
                            && Rejoin.newAddress(world, own).isPresent()
                    ? new Outside(Reason.ADDRESS_CHANGED, speaker.agent())
                    : notReady();
        }
        if (theirEpoch < ownEpoch) {
            return fine(Reason.AS_IT_SHOULD_BE, speaker.agent() + " has an older copy");
        }
        return ownEpoch > 0 && yieldsTo(speaker, status)
                ? new Outside(Reason.SECOND_FORK, speaker.agent())
                : refuse(Reason.FORKS_OF_EQUAL_AGE, "the other one is that of " + speaker.agent());
    }

    /**
     * A single manager yields to several, or to a single one with a smaller id. So both never leave. If the other raft still counts
     * this node, the force was only here, and Docker is about to discard the other copy.
     */
    private boolean yieldsTo(AgentReport other, NodeStatus status) {
        return world.engine().leadsAlone()
                && (status.kind() == NodeStatus.Kind.LIMBO
                        || (status.kind() == NodeStatus.Kind.ABSENT && !status.demoted()))
                && (leaders.isShared(other) || other.leaderId().compareTo(seen.nodeId()) < 0);
    }

    private Verdict notReady() {
        return fine(Reason.ENGINE_NOT_READY, seen.state().name());
    }

    private static Verdict fine(Reason reason, String detail) {
        return new Stays(new Plan.Nothing(reason, detail));
    }

    private static Verdict refuse(Reason reason, String detail) {
        return new Stays(new Plan.Refuse(reason, detail));
    }

    /** Names the source, because it may lie. */
    private static String source(AgentReport speaker) {
        return "as " + speaker.agent() + " says";
    }
}
