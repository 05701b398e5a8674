package dev.holdfast.swarm;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.condition.Conditions;
import dev.holdfast.swarm.condition.Situation.PeerEvidence;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.promise.PromiseState.LocalSwarmView;
import dev.holdfast.swarm.promise.PromiseStore;
import dev.holdfast.swarm.services.ReportedServices;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates healing with the other agents: finds who sees a leader, and asks the agent with the newest copy to heal.
 * Healer thread only, except {@link #view} and {@link #canLeaveHealingToOthers}.
 */
final class PeerCoordinator {

    /** An agent heard within this time counts as present. Agents report each second. */
    private static final Duration PRESENCE_WINDOW = Duration.ofSeconds(5);

    /** How long a promise to another agent blocks a force under policies that need no promises. */
    private static final Duration PROMISE_BLOCKS_FOR = Duration.ofSeconds(60);

    private static final Duration HEAL_WITHIN = Duration.ofSeconds(2);

    private static final String START_DOCKER = "start or repair Docker there; holdfast heal now gives its changes up";

    private final HealDependencies dependencies;
    private final EngineWatcher engine;
    private final StateVersionTracker versions;
    private final PromiseStore promises;

    private PeerEvidence latest = PeerEvidence.NONE;
    private ReportedServices services = ReportedServices.NONE;
    private @Nullable String signOfNewerCopy;
    private long signsSince;

    PeerCoordinator(
            HealDependencies dependencies, EngineWatcher engine, StateVersionTracker versions, PromiseStore promises) {
        this.dependencies = dependencies;
        this.engine = engine;
        this.versions = versions;
        this.promises = promises;
    }

    PeerEvidence latest() {
        return latest;
    }

    ReportedServices services() {
        return services;
    }

    /** {@return the names of the agents that are present} */
    List<String> present() {
        return heardWithin(PRESENCE_WINDOW).stream().map(AgentReport::agent).toList();
    }

    private List<AgentReport> heardWithin(Duration age) {
        return dependencies.peers().heardWithin(age, dependencies.clock().nanos());
    }

    /** {@return whether another agent has no leader, and so may soon need this agent's state} */
    boolean isAnyoneLeaderless() {
        return heardWithin(PRESENCE_WINDOW).stream().anyMatch(report -> report.state() == SwarmState.NO_LEADER);
    }

    /**
     * {@return whether this node's copy is newer than that of every MASTER without a leader} Otherwise that MASTER heals, and only one may.
     */
    boolean isNewerThanMasters() {
        return heardWithin(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> report.mayHeal() && report.runsWithoutLeader() && engine.isSameCluster(report))
                .noneMatch(report -> report.lineage().compareTo(versions.stateVersion()) >= 0);
    }

    /**
     * {@return whether the Swarm does not need this host as MASTER} Another agent sees a leader, or is MASTER and can heal. May be
     * called from any thread.
     *
     * @param master whether this host is MASTER; two MASTERs must not both leave it to the other
     * @param observes whether this host would not heal either; then any other MASTER is enough
     */
    boolean canLeaveHealingToOthers(boolean master, boolean observes) {
        SwarmHealer.Poll poll = engine.latest();
        if (poll != null && !poll.everInSwarm()) {
            // It has no Swarm of its own to compare with.
            return heardWithin(PRESENCE_WINDOW).stream().anyMatch(report -> report.state() == SwarmState.HAS_LEADER);
        }
        return anyAgent(report -> report.state() == SwarmState.HAS_LEADER
                || (!master && (observes ? report.master() : report.mayHeal()) && report.runsWithoutLeader()));
    }

    /** {@return whether another agent of this Swarm reports that} May be called from any thread. */
    boolean anyAgent(Predicate<AgentReport> wanted) {
        Predicate<AgentReport> fits = wanted.and(report -> report.clusterId().equals(versions.clusterId()));
        return heardWithin(PRESENCE_WINDOW).stream().anyMatch(fits);
    }

    /** Drops the reports of the other agents. */
    void forget() {
        latest = new PeerEvidence(
                dependencies.peers().configured(), null, "", versions.stateVersion(), List.of(), Set.of());
    }

    /** {@return the known manager that an agent claims to run on, if any} */
    private Optional<Manager> claimedManager(AgentReport report) {
        return engine.membership().others().stream()
                .filter(manager -> manager.id().equals(report.nodeId()))
                .findFirst();
    }

    /** {@return false if the agent claims to run on a manager but does not answer at its address} */
    private boolean isAtClaimedAddress(AgentReport report) {
        Manager manager = claimedManager(report).orElse(null);
        Endpoint endpoint = manager == null ? null : manager.endpoint();
        return manager == null
                || (endpoint != null && dependencies.peers().agentAt(endpoint).equals(report.agent()));
    }

    /**
     * Collects the reports and asks the agent with the newer copy to heal.
     *
     * @param requestHeal false: only finds that agent and does not ask it
     */
    void consult(HealConfig config, boolean requestHeal) {
        List<AgentReport> heard = heardWithin(SwarmSnapshot.MAX_AGE);
        services = ReportedServices.of(
                heard.stream().filter(this::isAtClaimedAddress).toList());
        List<AgentReport> reports = heard.stream().filter(engine::isSameCluster).toList();
        rememberSignOfNewerCopy(reports);
        boolean leaderless = reports.stream().noneMatch(report -> report.state() == SwarmState.HAS_LEADER);
        Plan objection = config.mode() == HealMode.EAGER
                ? null
                : Optional.ofNullable(objectionOfNewestCopy(config, requestHeal && leaderless))
                        .or(() -> stoppedWithNewerCopy(reports))
                        .or(() -> awayWithNewerCopy(config.patience()))
                        .orElse(null);
        latest = new PeerEvidence(
                dependencies.peers().configured(),
                objection,
                promises.promisedTo(PROMISE_BLOCKS_FOR),
                versions.stateVersion(),
                reports,
                services.heard());
    }

    /** {@return what to do about the newest copy, null if nobody's is newer than this node's} This node wins a tie. */
    private @Nullable Plan objectionOfNewestCopy(HealConfig config, boolean requestHeal) {
        long now = dependencies.clock().nanos();
        // An agent that is silent for the hold time counts as gone.
        long goneAfterNanos =
                Math.max(SwarmSnapshot.MAX_AGE.toNanos(), config.hold().toNanos());
        Peers.Heard best = dependencies.peers().heard().stream()
                .filter(heard -> now - heard.atNanos() <= goneAfterNanos && engine.isSameCluster(heard.report()))
                .filter(heard -> isNewer(heard.report(), versions.stateVersion()))
                .max(Comparator.comparing((Peers.Heard heard) -> heard.report().lineage())
                        .thenComparing(heard -> heard.report().agent()))
                .orElse(null);
        if (best == null) {
            return null;
        }
        AgentReport report = best.report();
        long age = now - best.atNanos();
        if (age > SwarmSnapshot.MAX_AGE.toNanos()) {
            return leaveTo(report, "it was last heard " + age / 1_000_000_000L + " s ago");
        }
        return switch (report.state()) {
            case NO_LEADER -> requestHeal ? ask(report) : leaveTo(report, "not asked");
            case DOCKER_DOWN, BROKEN -> leaveTo(report, START_DOCKER);
            case null, default -> leaveTo(report, "its engine is " + report.state());
        };
    }

    private static Plan leaveTo(AgentReport newer, String detail) {
        return new Plan.Refuse(Reason.BETTER_CANDIDATE, newer.agent() + ": " + detail);
    }

    /** Finds a manager that kept working without this node, and whose engine has stopped since. A force here would lose its changes. */
    private Optional<Plan> stoppedWithNewerCopy(List<AgentReport> reports) {
        StateVersion own = versions.stateVersion();
        return reports.stream()
                .filter(report -> SwarmState.isOutOfOrder(report.state()))
                .filter(report -> hasMoreChanges(report, own))
                .findFirst()
                .map(report -> leaveTo(report, START_DOCKER));
    }

    /** Another host may have healed the Swarm and been lost after that. A force here would fork the Swarm, so that host gets time to return. */
    private Optional<Plan> awayWithNewerCopy(Duration patience) {
        long until = engine.waitingSince() + patience.toNanos();
        return Optional.ofNullable(signOfNewerCopy)
                .filter(_ -> until - dependencies.clock().nanos() > 0)
                .map(sign -> new Plan.Wait(Reason.NEWER_COPY_AWAY, sign, until));
    }

    /** A sign counts until this node has a leader again, because the agent that gave it may fall silent. */
    private void rememberSignOfNewerCopy(List<AgentReport> reports) {
        if (signsSince != engine.leaderlessSince()) {
            signsSince = engine.leaderlessSince();
            signOfNewerCopy = null;
        }
        Stream<String> healers = dependencies.peers().heard().stream()
                .filter(this::isOfAnotherCopy)
                .map(Peers.Heard::report)
                .filter(report -> engine.isSameCluster(report)
                        && report.lineage().epoch() > versions.stateVersion().epoch())
                .map(report -> report.agent() + " has healed it");
        Stream<String> followers = reports.stream()
                .filter(this::hasDroppedItsCopy)
                .map(report -> "a newer leader has made " + report.agent() + " drop its copy");
        Stream.concat(healers, followers).findFirst().ifPresent(sign -> signOfNewerCopy = sign);
    }

    /** An agent under the same leader may only have learned the epoch sooner than this one. */
    private boolean isOfAnotherCopy(Peers.Heard heard) {
        String leader = heard.report().leaderId();
        return heard.atNanos() - signsSince > SwarmSnapshot.MAX_AGE.toNanos()
                || (!leader.isEmpty() && !leader.equals(engine.lastLeaderId()));
    }

    /** Only a leader makes a worker of a manager. Such a node has no version until it has a leader again, whatever its state is meanwhile. */
    private boolean hasDroppedItsCopy(AgentReport report) {
        List<List<Manager>> views = engine.membership().views();
        boolean hasNoCopy = report.state() == SwarmState.WORKER
                || (report.state() != SwarmState.HAS_LEADER
                        && !report.clusterId().isEmpty()
                        && report.lineage().equals(StateVersion.NONE));
        // An engine that fails to join again forgets its node id.
        boolean wasManager = report.nodeId().isEmpty()
                ? report.state() == SwarmState.BROKEN
                : !views.isEmpty()
                        && views.stream()
                                .allMatch(view -> view.stream().map(Manager::id).anyMatch(report.nodeId()::equals));
        return hasNoCopy && wasManager;
    }

    private boolean hasMoreChanges(AgentReport stopped, StateVersion own) {
        return stopped.lineage().epoch() >= own.epoch()
                && stopped.lineage().index() > own.index()
                && !engine.mayBeAsNewAs(stopped);
    }

    /**
     * A later epoch always wins, because the result of a force must not be forked. A greater index counts only if that
     * engine runs; otherwise a dead leader could never be replaced.
     */
    private static boolean isNewer(AgentReport report, StateVersion own) {
        return report.lineage().epoch() > own.epoch()
                || (report.runsWithoutLeader() && report.lineage().compareTo(own) > 0);
    }

    private Plan ask(AgentReport newer) {
        PeerReply reply = dependencies.peers().ask(newer.agent(), new PeerRequest.Heal(), HEAL_WITHIN);
        long next = dependencies.clock().nanos() + Conditions.URGENT_POLL.toNanos();
        return reply instanceof PeerReply.Done(String detail)
                ? new Plan.Wait(Reason.BETTER_CANDIDATE, newer.agent() + " says: " + detail, next)
                : leaveTo(newer, reply.objection());
    }

    /** {@return what this agent sees, as the rules for promises need it; may be called from any thread} */
    LocalSwarmView view(String nodeId) {
        SwarmHealer.Poll poll = engine.latest();
        SwarmSnapshot snapshot = poll == null ? null : poll.snapshot();
        SwarmState state =
                snapshot == null || snapshot.isStale(dependencies.clock().nanos()) ? null : snapshot.state();
        return new LocalSwarmView(state, nodeId, versions.clusterId(), versions.stateVersion());
    }
}
