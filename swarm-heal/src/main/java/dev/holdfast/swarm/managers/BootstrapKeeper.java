package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.AdvertiseAddress;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.managers.BootstrapPolicy.BootstrapClaim;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes {@link BootstrapPolicy}: asks the others, creates the first Swarm, or joins the existing one. */
final class BootstrapKeeper implements Keeper {

    /** Marker file: the agent saw somebody take this host out of its Swarm. */
    static final String LEFT_FILE = "left-swarm";

    private static final Set<SwarmState> IN_SWARM =
            EnumSet.of(SwarmState.HAS_LEADER, SwarmState.NO_LEADER, SwarmState.ELECTING, SwarmState.WORKER);
    private static final Logger LOG = LoggerFactory.getLogger(Keepers.class);

    private final KeeperDependencies ports;
    private final StateFolder folder;
    private final RepairRunner repairs;
    private final Function<String, AdvertiseAddress> addresses;

    // Guarded by this. Request handlers and the healer's thread share them, so that an agent never both yields and
    // begins.
    private BootstrapClaim claim = BootstrapClaim.NOBODY;
    private boolean enabled;
    private @Nullable SwarmSnapshot latest;
    private boolean fresh;
    private boolean ready;

    // Healer thread only.
    private boolean leftOnPurpose;
    private boolean loaded;
    private @Nullable SwarmState previousState;
    /** When an init or join succeeded; null after the next poll. */
    private @Nullable Long enteredNanos;

    /** After a failed init, this agent yields to others until this time; otherwise null. */
    private @Nullable Long failedUntil;

    /** When the engine refused the only init call of this attempt; otherwise null. */
    private @Nullable Long refusedNanos;

    BootstrapKeeper(KeeperDependencies ports, RepairRunner repairs, Function<String, AdvertiseAddress> addresses) {
        this.ports = ports;
        this.folder = repairs.folder();
        this.repairs = repairs;
        this.addresses = addresses;
    }

    @Override
    public Plan plan(Maintenance.Round round, ManagersConfig now) throws IOException {
        SwarmSnapshot seen = round.snapshot();
        try {
            load();
            detectLeave(seen, now.bootstrap());
            undoRefusedInit(seen);
            boolean rejoining = folder.size(RejoinKeeper.PendingJoin.FILE) > 0;
            Plan plan = BootstrapPolicy.decide(new BootstrapPolicy.Inputs(
                    now.bootstrap(),
                    round.master(),
                    ports.peers().configured(),
                    ports.peers().roster(),
                    ports.heard(),
                    seen,
                    round.everInSwarm(),
                    leftOnPurpose,
                    hasBegun(),
                    rejoining,
                    seen.state() == SwarmState.INACTIVE && now.bootstrap() ? advertise() : AdvertiseAddress.notNeeded(),
                    round.nowNanos()));
            boolean failed = failedUntil != null && failedUntil - round.nowNanos() > 0;
            synchronized (this) {
                enabled = now.bootstrap();
                latest = seen;
                fresh = seen.isCleanlyInactive() && !round.everInSwarm() && !leftOnPurpose && !rejoining;
                ready = plan instanceof Plan.Act act && act.action() == Action.INIT && !failed;
            }
            return plan;
        } catch (IOException e) {
            synchronized (this) {
                fresh = false;
                ready = false;
            }
            throw e;
        }
    }

    private AdvertiseAddress advertise() {
        return addresses.apply(ports.peers().roster().address());
    }

    private void load() throws IOException {
        if (!loaded) {
            BootstrapClaim read = folder.load(BootstrapClaim.FILE, BootstrapClaim.class);
            leftOnPurpose = folder.size(LEFT_FILE) > 0;
            synchronized (this) {
                claim = read == null ? BootstrapClaim.NOBODY : read;
            }
            loaded = true;
        }
    }

    /** Detects that somebody took this host out of its Swarm. */
    private void detectLeave(SwarmSnapshot seen, boolean bootstrap) throws IOException {
        boolean justLeft =
                wasInSwarm(seen) && seen.isCleanlyInactive() && folder.size(RejoinKeeper.PendingJoin.FILE) == 0;
        previousState = seen.state();
        boolean now = bootstrap && (leftOnPurpose || justLeft) && seen.nodeId().isEmpty();
        if (now && !leftOnPurpose) {
            folder.replace(LEFT_FILE, "\n".getBytes(StandardCharsets.UTF_8));
        } else if (leftOnPurpose && !now) {
            folder.delete(LEFT_FILE);
        }
        leftOnPurpose = now;
    }

    private boolean wasInSwarm(SwarmSnapshot seen) {
        if (enteredNanos != null && seen.observedNanos() - enteredNanos > 0) {
            enteredNanos = null;
            return true;
        }
        return previousState != null && IN_SWARM.contains(previousState);
    }

    /** Undoes BEGUN if the engine refused the call and a later poll shows no Swarm. */
    private synchronized void undoRefusedInit(SwarmSnapshot seen) throws IOException {
        if (refusedNanos != null && seen.isCleanlyInactive() && seen.observedNanos() - refusedNanos > 0) {
            saveClaim(claim.takenBack());
            refusedNanos = null;
        }
    }

    private synchronized boolean hasBegun() {
        return claim.kind() == BootstrapClaim.Kind.BEGUN;
    }

    private void saveClaim(BootstrapClaim next) throws IOException {
        if (!next.equals(claim)) {
            folder.save(BootstrapClaim.FILE, next);
            claim = next;
        }
    }

    @Override
    public @Nullable Obstacle act(Plan.Act act, ManagersConfig now) throws IOException {
        if (!(advertise() instanceof AdvertiseAddress.Usable(InetAddress address))) {
            return null;
        }
        Obstacle failed = act.action() == Action.INIT ? init(act, address) : join(act, address);
        if (failed == null) {
            enteredNanos = repairs.nanos();
        }
        return failed;
    }

    private @Nullable Obstacle init(Plan.Act act, InetAddress address) throws IOException {
        String self = ports.peers().roster().self();
        List<String> others = ports.heard().stream().map(AgentReport::agent).toList();
        BootstrapClaim own;
        synchronized (this) {
            own = claim.claimed(self, UUID.randomUUID().toString());
            saveClaim(own);
        }
        PeerRequest.Bootstrap request =
                new PeerRequest.Bootstrap(own.nonce(), names(self, others), own.kind() == BootstrapClaim.Kind.BEGUN);
        if (others.contains(self) || others.size() != ports.peers().configured() - 1) {
            return refuseAndPause(Reason.OTHER_AGENTS, "heard: " + request.agents());
        }
        for (String other : others) {
            PeerReply reply = ports.peers().ask(other, request, LeaderSearch.REQUEST_TIMEOUT);
            if (!(reply instanceof PeerReply.Yielded(String nonce)) || !nonce.equals(own.nonce())) {
                return refuseAndPause(Reason.NOT_PROMISED, other + ": " + reply.objection());
            }
        }
        boolean firstCall;
        synchronized (this) {
            if (!claim.holds(own.nonce())) {
                return refuseAndPause(Reason.NOT_PROMISED, "this agent has yielded to another meanwhile");
            }
            firstCall = claim.kind() == BootstrapClaim.Kind.OWN;
            saveClaim(claim.begun());
        }
        AtomicReference<ApiReply<String>> answer = new AtomicReference<>(new ApiReply.NotAsked<>());
        Obstacle failed = repairs.perform(act, swarm -> {
            ApiReply<String> reply = swarm.init(address, Endpoint.SWARM_PORT);
            answer.set(reply);
            return reply;
        });
        refusedNanos = firstCall && isCertainlyRejected(answer.get()) ? repairs.nanos() : null;
        failedUntil = failed == null ? null : failed.untilNanos();
        return failed;
    }

    private Obstacle refuseAndPause(Reason reason, String detail) {
        return repairs.pauseWith(new Plan.Refuse(reason, detail), JoinAccess.SHORT_PAUSE);
    }

    /** A proxy in front of the engine may answer 502 or 504 while the engine continues. */
    private static boolean isCertainlyRejected(ApiReply<String> reply) {
        return reply instanceof ApiReply.NotAsked<String>
                || (reply instanceof ApiReply.Refused<String>(int status, String _) && status != 502 && status != 504);
    }

    private static List<String> names(String self, List<String> others) {
        return List.copyOf(
                new TreeSet<>(Stream.concat(Stream.of(self), others.stream()).toList()));
    }

    private @Nullable Obstacle join(Plan.Act act, InetAddress address) {
        synchronized (this) {
            // The last poll is now out of date.
            fresh = false;
        }
        List<AgentReport> members = BootstrapPolicy.agentsWithLeader(ports.heard());
        return switch (JoinAccess.find(ports, members, "", address, Endpoint.SWARM_PORT, null)) {
            case JoinAccess.Closed(Plan plan) -> repairs.pauseWith(plan, JoinAccess.SHORT_PAUSE);
            case JoinAccess.Open access -> {
                String detail = act.detail() + ", as " + (access.manager() ? "manager" : "worker");
                yield repairs.perform(
                        new Plan.Act(act.action(), act.subject(), act.reason(), detail, false),
                        swarm -> swarm.join(access.request()));
            }
        };
    }

    /** Answers another agent that wants to make the first Swarm. */
    PeerReply answer(String from, PeerRequest.Bootstrap asked) {
        String self = ports.peers().roster().self();
        List<String> others = ports.heard().stream().map(AgentReport::agent).toList();
        boolean counts = ports.peers().counts(from) && ports.peers().configured() == others.size() + 1;
        synchronized (this) {
            BootstrapClaim known = claim;
            if (latest == null) {
                return PeerReply.refused(Reason.STALE_EVIDENCE, "not polled yet");
            }
            boolean recent = !latest.isStale(ports.clock().nanos());
            BootstrapPolicy.Situation situation = new BootstrapPolicy.Situation(
                    enabled, counts, self, Set.copyOf(names(self, others)), fresh && recent, ready && recent);
            BootstrapPolicy.Answer answer = BootstrapPolicy.answer(known, from, asked, situation);
            try {
                saveClaim(answer.claim());
            } catch (IOException e) {
                LOG.error("Swarm: cannot save who makes the first swarm: {}", e.toString());
                return PeerReply.refused(Reason.STATE_NOT_SAVED, e.toString());
            }
            if (answer.reply() instanceof PeerReply.Yielded && !known.nonce().equals(asked.nonce())) {
                LOG.info("Swarm: agreed that {} makes the first swarm", from);
            }
            return answer.reply();
        }
    }
}
