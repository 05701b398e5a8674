package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.cluster.AdvertiseAddress;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.peer.Peers;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides how fresh hosts form one Swarm, and how later hosts join it. Pure.
 *
 * <p>A host joins the Swarm of another agent if there is one. Otherwise the MASTER creates it, but only if it hears
 * every configured agent, no engine was ever in a Swarm, and every other agent yields in this round. An agent saves its
 * yield before it answers.
 *
 * <p><b>Why there are never two Swarms.</b> Each attempt has a unique nonce. An agent that yields ends its own attempt
 * permanently. Right before the call, an agent that still holds its attempt records that it has
 * {@linkplain BootstrapClaim.Kind#BEGUN begun}, and then yields to nobody. Suppose X begins attempt x, and later Y
 * begins y. X yielded to y at some time g, so X claimed x after g, and thus after Y claimed y. Y yielded to x even
 * later, which ended y. So Y cannot begin y.
 *
 * <p>This requires that X and Y ask each other. An agent yields only to one with the same list of agents. So if both
 * ask a common agent, their lists are equal and contain X and Y. The proof needs no clock, no failure detection and no
 * limit on message delay. An agent may yield to B after yielding to A, because B still needs A's own yield.
 *
 * <p><b>Crashes.</b> After an agent has begun, its call may have reached the engine. So after a restart it still yields
 * to nobody, and only it can create the Swarm, under the same conditions. It undoes this only if the engine refused its
 * only call and was then seen in no Swarm. If the host never returns, nobody begins, because an agent is missing. An
 * agent that has seen its Swarm is never fresh again. That stops other MASTERs, and hosts that lost their disk, from
 * creating a second one.
 */
final class BootstrapPolicy {

    private BootstrapPolicy() {}

    /**
     * The policy's input. All times are on the same monotonic clock.
     *
     * @param configured how many agents count, this one included; 0 without a channel
     * @param heard the reports of the others that count and were heard recently
     * @param everInSwarm whether this host was ever seen in a Swarm
     * @param leftOnPurpose whether it was taken out of one while its agent was running
     * @param begun whether this agent has begun to create the Swarm; then no other agent can, not even the MASTER
     * @param rejoining whether it has left a Swarm to join it again, which is not decided here
     */
    record Inputs(
            boolean bootstrap,
            boolean master,
            int configured,
            Peers.Roster roster,
            List<AgentReport> heard,
            SwarmSnapshot snapshot,
            boolean everInSwarm,
            boolean leftOnPurpose,
            boolean begun,
            boolean rejoining,
            AdvertiseAddress advertise,
            long nowNanos) {}

    /**
     * Decides whether to {@link Action#JOIN} the existing Swarm or to {@link Action#INIT} one, or says why not.
     */
    static Plan decide(Inputs in) {
        if (!in.bootstrap()) {
            return new Plan.Nothing(Reason.DISABLED, "swarm.bootstrap is false");
        }
        SwarmSnapshot seen = in.snapshot();
        if (seen.state() != SwarmState.INACTIVE) {
            return new Plan.Nothing(
                    seen.nodeId().isEmpty() ? Reason.ENGINE_NOT_READY : Reason.AS_IT_SHOULD_BE,
                    seen.state().name());
        }
        if (in.rejoining()) {
            return new Plan.Nothing(Reason.REJOINING, "");
        }
        if (!seen.isCleanlyInactive()) {
            return new Plan.Refuse(Reason.ENGINE_NOT_CLEAN, seen.detail());
        }
        if (in.configured() < 2) {
            return new Plan.Refuse(
                    Reason.PEER_CHANNEL_MISSING, "set peers.secret, and name all agents in peers.agents");
        }
        if (in.leftOnPurpose()) {
            return new Plan.Nothing(Reason.ON_PURPOSE, "docker swarm join brings it back");
        }
        List<String> clusters = in.heard().stream()
                .filter(BootstrapPolicy::hasSwarm)
                .map(AgentReport::clusterId)
                .distinct()
                .toList();
        if (clusters.size() > 1) {
            return new Plan.Refuse(Reason.TWO_SWARMS, String.join(", ", clusters));
        }
        if (in.advertise() instanceof AdvertiseAddress.Unusable(var reason, String detail)) {
            return new Plan.Refuse(Reason.ADVERTISE_ADDRESS_UNKNOWN, reason.text() + ": " + detail);
        }
        if (!clusters.isEmpty()) {
            return new Plan.Act(Action.JOIN, "", Reason.SWARM_EXISTS, names(in, BootstrapPolicy::hasSwarm), false);
        }
        if (in.heard().stream().anyMatch(BootstrapPolicy::isInSwarm)) {
            return new Plan.Wait(Reason.WAITING_FOR_LEADER, names(in, BootstrapPolicy::isInSwarm), in.nowNanos());
        }
        return decideInit(in);
    }

    /** No reporting agent is in a Swarm. */
    private static Plan decideInit(Inputs in) {
        if (in.everInSwarm()) {
            return new Plan.Refuse(Reason.NOT_FRESH, "");
        }
        if (in.heard().size() != in.configured() - 1) {
            List<String> silent = in.roster().silent();
            String count = "%d of %d".formatted(in.heard().size() + 1, in.configured());
            String missing = silent.isEmpty() ? "" : ", missing: " + String.join(", ", silent);
            return new Plan.Wait(Reason.WAITING_FOR_AGENTS, count + missing, in.nowNanos());
        }
        String others = in.heard().stream()
                .filter(report -> report.state() != SwarmState.INACTIVE || report.everInSwarm())
                .map(report -> report.agent() + ": "
                        + (report.state() != SwarmState.INACTIVE
                                ? "its engine may be in a swarm"
                                : "was in a swarm before"))
                .collect(Collectors.joining(", "));
        if (!others.isEmpty()) {
            return new Plan.Wait(Reason.WAITING_FOR_HOSTS, others, in.nowNanos());
        }
        return in.master() || in.begun()
                ? new Plan.Act(Action.INIT, "", Reason.FRESH_HOSTS, in.configured() + " hosts", false)
                : new Plan.Wait(Reason.WAITING_FOR_MASTER, "", in.nowNanos());
    }

    private static boolean hasSwarm(AgentReport report) {
        return report.state() == SwarmState.HAS_LEADER && !report.clusterId().isEmpty();
    }

    /** A node id is not enough: an engine has one for a moment while it tries to join. */
    private static boolean isInSwarm(AgentReport report) {
        return !report.nodeId().isEmpty() && report.state() != SwarmState.INACTIVE;
    }

    private static String names(Inputs in, Predicate<AgentReport> wanted) {
        return in.heard().stream().filter(wanted).map(AgentReport::agent).collect(Collectors.joining(", "));
    }

    /**
     * What an agent knows when another one asks it to yield.
     *
     * @param counts whether the asking agent is one of those that count
     * @param agents the names of all that count and were heard recently, this one included
     * @param fresh whether this host's engine was never in a Swarm, and was recently seen inactive without an error
     * @param ready whether this agent would make the Swarm itself now
     */
    record Situation(
            boolean bootstrap, boolean counts, String self, Set<String> agents, boolean fresh, boolean ready) {}

    /** The answer, and what must be on disk before it is given. */
    record Answer(BootstrapClaim claim, PeerReply reply) {}

    /** Answers another agent's request to create the Swarm. */
    static Answer answer(BootstrapClaim current, String from, PeerRequest.Bootstrap asked, Situation here) {
        if (!here.bootstrap()) {
            return refuse(current, Reason.BOOTSTRAP_OFF, "");
        }
        List<String> agents = here.agents().stream().sorted().toList();
        if (!here.counts() || !asked.agents().equals(agents)) {
            return refuse(current, Reason.OTHER_AGENTS, "here: " + String.join(", ", agents));
        }
        if (!here.fresh()) {
            return refuse(current, Reason.NOT_FRESH, "");
        }
        if (current.kind() == BootstrapClaim.Kind.BEGUN) {
            return refuse(current, Reason.INIT_UNDER_WAY, "");
        }
        // Of two MASTERs the smaller name wins, or they could yield to each other forever. An agent that has begun
        // always wins, because no other can continue.
        if (here.ready() && !asked.begun() && here.self().compareTo(from) < 0) {
            return refuse(current, Reason.OTHERS_TURN, "");
        }
        return new Answer(current.yieldedTo(from, asked.nonce()), new PeerReply.Yielded(asked.nonce()));
    }

    private static Answer refuse(BootstrapClaim current, Reason reason, String detail) {
        return new Answer(current, PeerReply.refused(reason, detail));
    }

    /**
     * {@return whether a fresh host joins as a manager}
     *
     * @param target the maximum number of managers
     * @param agents how many agents there are; if even and above two, one host is a worker, because it adds no fault
     *     tolerance
     */
    static boolean needsManager(SwarmSnapshot seen, int target, int agents) {
        int members = seen.managers().size();
        int reached = seen.reachedManagers().size();
        int maxManagers = Math.min(target, agents > 2 && agents % 2 == 0 ? agents - 1 : agents);
        // If a manager is down, the quorum must survive a failure of the new one.
        boolean risky = reached < members && reached < ManagerCountPolicy.quorum(members + 1);
        return members < maxManagers && !risky;
    }

    /** {@return whom to ask for the token, the leader's own agent first} */
    static List<AgentReport> agentsWithLeader(List<AgentReport> heard) {
        return heard.stream()
                .filter(BootstrapPolicy::hasSwarm)
                .sorted(Comparator.comparing(report -> !report.leaderId().equals(report.nodeId())))
                .toList();
    }

    /**
     * This agent's record ({@value #FILE}) of who may create the first Swarm. {@link BootstrapPolicy} has the rules.
     *
     * @param nonce identifies the attempt; empty with {@link Kind#NOBODY}
     * @param holder the agent that holds the claim, for display
     */
    record BootstrapClaim(Kind kind, String nonce, String holder) {

        enum Kind {
            /** Nobody holds the claim. */
            NOBODY,
            /** This agent has yielded to another, and has no attempt of its own. */
            YIELDED,
            /** This agent holds the claim and has not begun. */
            OWN,
            /** This agent holds the claim and has called its engine, or was about to. */
            BEGUN
        }

        static final String FILE = "bootstrap.json";
        static final BootstrapClaim NOBODY = new BootstrapClaim(Kind.NOBODY, "", "");

        /** Keeps this agent's claim, or starts a new attempt. */
        BootstrapClaim claimed(String self, String freshNonce) {
            return kind == Kind.OWN || kind == Kind.BEGUN ? this : new BootstrapClaim(Kind.OWN, freshNonce, self);
        }

        /** Yields to another agent. This permanently ends this agent's attempt. */
        BootstrapClaim yieldedTo(String agent, String attempt) {
            if (kind == Kind.BEGUN) {
                throw new IllegalStateException("cannot yield an attempt that has begun");
            }
            return new BootstrapClaim(Kind.YIELDED, attempt, agent);
        }

        /** {@return whether this agent holds the claim for that attempt} */
        boolean holds(String attempt) {
            return (kind == Kind.OWN || kind == Kind.BEGUN) && nonce.equals(attempt);
        }

        /** The engine is about to be called. */
        BootstrapClaim begun() {
            if (kind != Kind.OWN && kind != Kind.BEGUN) {
                throw new IllegalStateException("cannot begin another agent's attempt");
            }
            return new BootstrapClaim(Kind.BEGUN, nonce, holder);
        }

        /** The only call of this attempt is over and had no effect. */
        BootstrapClaim takenBack() {
            return kind == Kind.BEGUN ? new BootstrapClaim(Kind.OWN, nonce, holder) : this;
        }
    }
}
