package dev.holdfast.swarm.managers;

import com.fasterxml.jackson.databind.DeserializationFeature;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmAdministration.Attachment;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.managers.RejoinPolicy.OwnNode;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@link RejoinPolicy}. Before the node leaves, the agent gets a join token, checks that a manager answers,
 * and saves its plan, so that it can continue after a restart.
 */
final class RejoinKeeper implements Keeper {

    /** Time for the engine to leave or join, even if the call timed out. */
    static final Duration LEAVE_OR_JOIN_TIMEOUT = Duration.ofMinutes(2);

    /** For this long a node joins only the copy that it left for. Not forever: that copy may be gone, or a lie. */
    private static final Duration NEWEST_COPY_ONLY_TIME = Duration.ofMinutes(10);

    private static final Duration REPAIR_WINDOW = Duration.ofHours(1);

    /** Somebody else may have changed the node in the same moment. */
    private static final int MAX_LABEL_TRIES = 2;

    private final KeeperDependencies ports;
    private final StateFolder folder;
    private final RepairRunner repairs;
    private final Function<String, AdvertiseAddress> addresses;
    private final LeaderSearch leaderSearch;

    private OwnNode own = OwnNode.FRESH;
    private @Nullable PendingJoin pending;
    private boolean loaded;
    private @Nullable Reason rejoinReason;
    private boolean hasLeader;
    private long reasonSinceNanos;
    private long deadlineNanos;
    private long leftNanos;
    private long demotionExpectedUntil;
    private int lateTries;
    /** Remaining tries to restore the node's labels. */
    private int labelTries = MAX_LABEL_TRIES;

    private @Nullable Obstacle cachedRefusal;

    /** @param addresses chooses the address to join with, given the one that the Swarm knew this node by */
    RejoinKeeper(KeeperDependencies ports, RepairRunner repairs, Function<String, AdvertiseAddress> addresses) {
        this.ports = ports;
        this.folder = repairs.folder();
        this.repairs = repairs;
        this.addresses = addresses;
        this.leaderSearch = new LeaderSearch(ports);
    }

    @Override
    public Plan plan(Maintenance.Round round, ManagersConfig config) throws IOException {
        load(round.nowNanos());
        // Keep the old identity while the node rejoins.
        if (pending == null || round.snapshot().state() == SwarmState.HAS_LEADER) {
            updateOwnNode(round.snapshot());
        }
        return pending != null ? planPendingJoin(pending, round, config) : planLeave(round, config);
    }

    private void load(long nowNanos) throws IOException {
        if (!loaded) {
            own = Objects.requireNonNullElse(
                    folder.load(OwnNode.FILE, OwnNode.class, DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES),
                    OwnNode.FRESH);
            pending = folder.load(PendingJoin.FILE, PendingJoin.class);
            deadlineNanos = nowNanos + LEAVE_OR_JOIN_TIMEOUT.toNanos();
            leftNanos = nowNanos;
            demotionExpectedUntil = nowNanos;
            loaded = true;
        }
    }

    private void updateOwnNode(SwarmSnapshot seen) throws IOException {
        if (seen.state() == SwarmState.HAS_LEADER && seen.cluster() != null) {
            SwarmNode self = seen.self().orElse(null);
            // If the leader does not list this node, keep what is known.
            if (self != null) {
                Manager raft = self.manager();
                Endpoint endpoint = raft == null ? null : raft.endpoint();
                saveOwnNode(new OwnNode(
                        seen.cluster().id(),
                        seen.nodeId(),
                        seen.nodeAddress(),
                        endpoint == null ? own.port() : endpoint.port(),
                        self.isManagerByRole(),
                        ports.stateVersion().get().epoch(),
                        seen.cluster().trustRoot(),
                        self.availability()));
            }
        } else if (!seen.nodeId().isEmpty() && !seen.nodeId().equals(own.nodeId())) {
            saveOwnNode(new OwnNode("", seen.nodeId(), seen.nodeAddress(), Endpoint.SWARM_PORT, false, 0, null, null));
        }
    }

    private void saveOwnNode(OwnNode now) throws IOException {
        if (!now.equals(own)) {
            folder.save(OwnNode.FILE, now);
            own = now;
        }
    }

    /** The node has left, or was about to. */
    private Plan planPendingJoin(PendingJoin join, Maintenance.Round round, ManagersConfig config) throws IOException {
        SwarmSnapshot seen = round.snapshot();
        boolean known = !seen.nodeId().isEmpty();
        boolean sameNode = seen.nodeId().equals(join.formerNodeId());
        if (seen.state() != SwarmState.INACTIVE) {
            boolean late = deadlineNanos - round.nowNanos() <= 0;
            boolean stuck = !sameNode && (seen.state() == SwarmState.BROKEN || seen.state() == SwarmState.STARTING);
            if (stuck && late && config.rejoin() != ManagersConfig.RejoinMode.OFF) {
                // The engine keeps trying to join after it has answered, then gives up permanently.
                return new Plan.Act(Action.LEAVE, "", Reason.REJOINING, "the engine has not joined", false);
            }
            if (known && !sameNode && seen.state() == SwarmState.HAS_LEADER && labelTries > 0) {
                return new Plan.Act(Action.LABEL, seen.nodeId(), Reason.REJOINING, "", false);
            }
            boolean joined = seen.state() == SwarmState.HAS_LEADER || seen.state() == SwarmState.WORKER;
            if (known && !sameNode && joined && !join.attachments().isEmpty()) {
                Attachment next = join.attachments().getFirst();
                String command = "docker network connect " + next.network() + " " + next.container();
                return new Plan.Act(Action.ATTACH, next.container(), Reason.REJOINING, command, false);
            }
            // The labels need a leader, which a new manager may not see at once.
            boolean attached = sameNode || join.attachments().isEmpty();
            if (known && !stuck && attached && (late || (!sameNode && labelTries == 0))) {
                // The node is in a Swarm. Later rounds detect any remaining problem.
                dropPending();
                rejoinReason = null;
                return new Plan.Nothing(Reason.AS_IT_SHOULD_BE, sameNode ? "never left" : "joined again");
            }
            return known
                    ? new Plan.Wait(Reason.REJOINING, "until the engine has left or joined", deadlineNanos)
                    : new Plan.Nothing(Reason.ENGINE_NOT_READY, seen.state().name());
        }
        // A manual join gets the same time limit.
        deadlineNanos = round.nowNanos() + LEAVE_OR_JOIN_TIMEOUT.toNanos();
        if (config.rejoin() == ManagersConfig.RejoinMode.OFF) {
            return new Plan.Refuse(Reason.REJOIN_OFF, "this node has left its swarm in order to rejoin it");
        }
        if (ports.peers().configured() == 0) {
            return new Plan.Refuse(
                    Reason.PEER_CHANNEL_MISSING, "this node has left its swarm and can't ask for a join token");
        }
        return new Plan.Act(Action.JOIN, "", Reason.REJOINING, "", false);
    }

    private Plan planLeave(Maintenance.Round round, ManagersConfig config) throws IOException {
        RejoinPolicy.Survivor survivor = chooseSurvivor(leaderSearch.find(round, own), round, config);
        PeerReply.NodeStatus nodeStatus = survivor == null ? null : survivor.standing();
        if (nodeStatus != null
                && nodeStatus.kind() == PeerReply.NodeStatus.Kind.WORKER
                && round.snapshot().state() == SwarmState.WORKER) {
            saveOwnNode(own.asWorker());
        }
        Reason found = RejoinPolicy.rejoinReason(inputs(round, config, survivor, null));
        boolean leads = round.snapshot().state() == SwarmState.HAS_LEADER;
        // A copy that has just lost its leader may only be without one for a moment.
        if (found == null || found != rejoinReason || leads != hasLeader) {
            rejoinReason = found;
            hasLeader = leads;
            // This node's own token request caused the demotion, so skip the second grace period.
            boolean demotedForRejoin = found == Reason.LIMBO && round.nowNanos() - demotionExpectedUntil < 0;
            reasonSinceNanos = round.nowNanos() - (demotedForRejoin ? RejoinPolicy.GRACE.toNanos() : 0);
        }
        Plan plan = RejoinPolicy.decide(inputs(round, config, survivor, null));
        if (plan instanceof Plan.Act && hasLostAddress() && reachesNoManager(round.snapshot())) {
            // The request for a token may demote this node, so it comes only after this test.
            return new Plan.Refuse(Reason.MANAGERS_OUT_OF_REACH, "is the interface of " + own.address() + " down?");
        }
        boolean needsInventory = plan instanceof Plan.Refuse refuse && refuse.reason() == Reason.INVENTORY_UNKNOWN;
        if (!needsInventory || survivor == null) {
            cachedRefusal = null;
            return plan;
        }
        if (cachedRefusal != null && cachedRefusal.untilNanos() - round.nowNanos() > 0) {
            return cachedRefusal.plan();
        }
        Plan withInventory = RejoinPolicy.decide(inputs(round, config, survivor, objectsLostByLeaving(survivor)));
        // Cache only a refusal: leaving needs a fresh inventory.
        cachedRefusal =
                withInventory instanceof Plan.Refuse ? repairs.pauseWith(withInventory, RepairRunner.PAUSE) : null;
        return withInventory;
    }

    /** A worker or broken node leaves only if every answer gives a reason to. Otherwise the newest copy decides. */
    private RejoinPolicy.@Nullable Survivor chooseSurvivor(
            List<RejoinPolicy.Survivor> all, Maintenance.Round round, ManagersConfig config) throws IOException {
        SwarmState state = round.snapshot().state();
        if (state == SwarmState.WORKER || state == SwarmState.BROKEN) {
            for (RejoinPolicy.Survivor one : all) {
                if (RejoinPolicy.rejoinReason(inputs(round, config, one, null)) == null) {
                    return one;
                }
            }
        }
        return all.isEmpty() ? null : all.getFirst();
    }

    private RejoinPolicy.Inputs inputs(
            Maintenance.Round round,
            ManagersConfig config,
            RejoinPolicy.@Nullable Survivor survivor,
            @Nullable List<SwarmObjects.Item> lost)
            throws IOException {
        return new RejoinPolicy.Inputs(
                config.rejoin(),
                ports.peers().configured() > 0,
                round.snapshot(),
                own,
                ports.stateVersion().get(),
                survivor,
                rejoinReason == null ? null : reasonSinceNanos,
                round.snapshot().state() == SwarmState.NO_LEADER && hasLostAddress(),
                lost,
                rejoinReason == null ? AdvertiseAddress.notNeeded() : addresses.apply(own.address()),
                rejoinReason == null ? 0 : repairs.journal().countCalls(Action.LEAVE, REPAIR_WINDOW),
                round.nowNanos());
    }

    /** Tries the managers that the engine remembers, and the hosts of the agents that see a leader now. */
    private boolean reachesNoManager(SwarmSnapshot seen) {
        List<Endpoint> others = Stream.concat(
                        leaderSearch.members(own.clusterId()).stream()
                                .map(report -> Endpoint.parse(report.nodeAddress(), own.port())),
                        seen.managers().stream()
                                .filter(manager -> !manager.id().equals(seen.nodeId()))
                                .map(Manager::endpoint))
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        return JoinAccess.filterInParallel(others, ports.managers()::answers).isEmpty();
    }

    private boolean hasLostAddress() {
        Endpoint known = Endpoint.parse(own.address(), own.port());
        InetAddress address = known == null ? null : known.address();
        return address != null && ports.addresses().replacementFor(address) != null;
    }

    private @Nullable List<SwarmObjects.Item> objectsLostByLeaving(RejoinPolicy.Survivor survivor) {
        if (!(ports.administration().inventory() instanceof ApiReply.Ok<SwarmObjects>(SwarmObjects here))) {
            return null;
        }
        PeerReply reply =
                ports.peers().ask(survivor.report().agent(), new PeerRequest.Inventory(), LeaderSearch.REQUEST_TIMEOUT);
        if (!(reply instanceof PeerReply.Inventory(String cluster, SwarmObjects there))
                || !cluster.equals(own.clusterId())) {
            return null;
        }
        return rejoinReason == Reason.SECOND_FORK ? here.differencesTo(there) : here.missingFrom(there);
    }

    @Override
    public @Nullable Obstacle act(Plan.Act act, ManagersConfig config) throws IOException {
        PendingJoin join = pending;
        if (join == null) {
            return leave(act);
        }
        return switch (act.action()) {
            case LEAVE -> leaveOrJoin(act, SwarmAdministration::leave);
            case LABEL -> {
                Obstacle failed = repairs.perform(act, swarm -> swarm.inherit(join.formerNodeId(), act.subject()));
                labelTries = failed == null ? 0 : labelTries - 1;
                yield null;
            }
            case ATTACH -> {
                // One try each: the container may be gone by now. The log has the command.
                repairs.perform(act, swarm -> swarm.attach(join.attachments().getFirst()));
                savePending(join.with(join.attachments().stream().skip(1).toList()));
                yield null;
            }
            default ->
                switch (findJoinAccess(join)) {
                    case JoinAccess.Closed(Plan plan) -> repairs.pauseWith(plan, RepairRunner.PAUSE);
                    case JoinAccess.Open access ->
                        leaveOrJoin(act, swarm -> swarm.join(access.request().with(own.availability())));
                };
        };
    }

    private @Nullable Obstacle leave(Plan.Act act) throws IOException {
        if (ports.administration().hasLiveRestore()) {
            return repairs.pauseWith(new Plan.Refuse(Reason.LIVE_RESTORE, ""), RepairRunner.PAUSE);
        }
        if (own.authority() == null) {
            return repairs.pauseWith(new Plan.Refuse(Reason.AUTHORITY_UNKNOWN, ""), RepairRunner.PAUSE);
        }
        long newest = leaderSearch.members(own.clusterId()).stream()
                .mapToLong(report -> report.lineage().epoch())
                .max()
                .orElse(0);
        ApiReply<List<Attachment>> listed = ports.administration().attachments();
        if (!(listed instanceof ApiReply.Ok<List<Attachment>>(List<Attachment> attachments))) {
            return repairs.pauseWith(
                    new Plan.Refuse(Reason.CALL_FAILED, "list the containers; " + listed.text()), RepairRunner.PAUSE);
        }
        PendingJoin next =
                new PendingJoin(own.clusterId(), own.nodeId(), own.address(), own.port(), newest, attachments);
        Plan refusal = switch (findJoinAccess(next)) {
            case JoinAccess.Closed(Plan plan) -> plan;
            case JoinAccess.Open access ->
                isTokenOfOwnCopy(access.request().token()) ? null : new Plan.Refuse(Reason.ANOTHER_TOKEN, "");
        };
        if (refusal != null) {
            if (refusal.reason() == Reason.CHANGE_UNDER_WAY) {
                demotionExpectedUntil = repairs.nanos() + LEAVE_OR_JOIN_TIMEOUT.toNanos();
            }
            return repairs.pauseWith(refusal, RepairRunner.PAUSE);
        }
        savePending(next);
        leftNanos = repairs.nanos();
        lateTries = 0;
        labelTries = MAX_LABEL_TRIES;
        AtomicBoolean sent = new AtomicBoolean();
        Obstacle failed = leaveOrJoin(act, swarm -> {
            sent.set(true);
            return swarm.leave();
        });
        if (!sent.get()) {
            // A saved plan is finished under any policy.
            dropPending();
        }
        return failed;
    }

    private void savePending(PendingJoin join) throws IOException {
        folder.save(PendingJoin.FILE, join);
        pending = join;
    }

    private void dropPending() throws IOException {
        folder.delete(PendingJoin.FILE);
        pending = null;
    }

    /** Makes the call, and starts its time limit. */
    private @Nullable Obstacle leaveOrJoin(Plan.Act act, Function<SwarmAdministration, ApiReply<String>> call) {
        Obstacle failed = repairs.perform(act, call);
        deadlineNanos = repairs.nanos() + LEAVE_OR_JOIN_TIMEOUT.toNanos();
        return failed;
    }

    /**
     * Copies of one cluster have the same tokens. Only a copy with a leader reports them; without one this check
     * passes.
     */
    private boolean isTokenOfOwnCopy(Secret token) {
        return ports.administration().tokens() instanceof ApiReply.Ok<SwarmAdministration.JoinTokens>(var mine)
                ? token.equals(mine.manager()) || token.equals(mine.worker())
                : !hasLeader;
    }

    private JoinAccess findJoinAccess(PendingJoin join) {
        if (!(addresses.apply(join.address()) instanceof AdvertiseAddress.Usable(var address))) {
            return new JoinAccess.Closed(new Plan.Refuse(Reason.ADVERTISE_ADDRESS_UNKNOWN, join.address()));
        }
        boolean late = pending != null && repairs.nanos() - leftNanos > NEWEST_COPY_ONLY_TIME.toNanos();
        List<AgentReport> newEnough = leaderSearch.members(join.clusterId()).stream()
                .filter(report -> report.lineage().epoch() >= join.epoch() || (late && hasSeveralManagers(report)))
                .collect(Collectors.toCollection(ArrayList::new));
        if (late) {
            // Each agent gets its turn, so that one with wrong answers can't keep this node out.
            lateTries++;
            Collections.rotate(newEnough, -lateTries);
        }
        return JoinAccess.find(ports, newEnough, join.formerNodeId(), address, join.port(), own.authority());
    }

    /** Whether several managers share that copy. An old copy with one manager will be discarded, unless a second one joins it. */
    private boolean hasSeveralManagers(AgentReport copy) {
        return copy.lineage().epoch() >= own.epoch() && leaderSearch.hasSeveralManagers(copy);
    }

    /**
     * A node that has left its Swarm, or is about to, in order to join it again; kept in {@code rejoin.json}, so that
     * the agent can continue after a restart.
     *
     * @param clusterId the cluster to join
     * @param formerNodeId the node id that was given up
     * @param address the address to advertise, empty for the configured one
     * @param port the raft port
     * @param epoch of the copy that it left for; an older one is joined only as a last resort
     * @param attachments those still to be connected again
     */
    record PendingJoin(
            String clusterId, String formerNodeId, String address, int port, long epoch, List<Attachment> attachments) {

        static final String FILE = "rejoin.json";

        PendingJoin with(List<Attachment> others) {
            return new PendingJoin(clusterId, formerNodeId, address, port, epoch, others);
        }
    }
}
