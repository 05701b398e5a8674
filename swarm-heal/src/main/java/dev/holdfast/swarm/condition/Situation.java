package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The input of the conditions. All times are on the same monotonic clock.
 *
 * @param enabled whether the Swarm is watched at all
 * @param masterSinceNanos null if this host is neither MASTER nor was asked to heal by one
 * @param snapshot the latest; null before the first
 * @param diagnosis a known problem of this node, or null
 * @param stateSinceNanos since when every snapshot has had this state, without a gap
 * @param graceUntilNanos until when the others may still be booting; null without a recent start
 * @param membership who the managers are
 * @param cluster what the last leader said of the Swarm; null if there never was one
 * @param evidence null if nobody was asked
 * @param peers what the other agents say
 * @param outage what the services have lost so far
 * @param advertise the address a force would use
 * @param attempts force calls so far
 */
public record Situation(
        boolean enabled,
        HealConfig config,
        @Nullable Long masterSinceNanos,
        @Nullable SwarmSnapshot snapshot,
        @Nullable BrokenNodeDiagnosis diagnosis,
        long stateSinceNanos,
        @Nullable Long graceUntilNanos,
        RaftMembership membership,
        @Nullable ClusterFacts cluster,
        @Nullable Evidence evidence,
        PeerEvidence peers,
        Outage outage,
        AdvertiseAddress advertise,
        ForceAttempts attempts,
        long nowNanos) {

    /** Whether another manager is alive, as far as can be seen from here. */
    public enum Answer implements LabelledEnum {
        /** Its raft port accepted a connection within {@code hold}. */
        ANSWERS,
        SILENT,
        /** Its address is unknown, or there is no probe result. */
        NOT_ASKED
    }

    boolean isStale(long thenNanos) {
        return nowNanos - thenNanos > SwarmSnapshot.MAX_AGE.toNanos();
    }

    /** {@return whether that manager has answered within {@code hold}} */
    public Answer answer(Manager manager) {
        Endpoint endpoint = manager.endpoint();
        Evidence.Sighting sighting = evidence == null || endpoint == null
                ? null
                : evidence.sightings().get(endpoint);
        if (sighting == null) {
            return Answer.NOT_ASKED;
        }
        return sighting.within(nowNanos, config.hold().toNanos()) ? Answer.ANSWERS : Answer.SILENT;
    }

    /** {@return the manager's name, plus the reporting agent if only another agent reached it} */
    String name(Manager manager) {
        Evidence.Sighting sighting = evidence == null || manager.endpoint() == null
                ? null
                : evidence.sightings().get(manager.endpoint());
        return sighting == null || sighting.reporter().isEmpty()
                ? manager.displayName()
                : manager.displayName() + " as " + sighting.reporter() + " says";
    }

    boolean answers(Manager manager) {
        return answer(manager) == Answer.ANSWERS;
    }

    boolean hasNoLeader() {
        return snapshot != null && snapshot.state() == SwarmState.NO_LEADER;
    }

    /**
     * What the other agents say, as far as a force depends on it.
     *
     * @param configured how many agents are configured, this one included; 0 without a channel
     * @param newerCopyObjection what to do because another agent's copy should be forced; null if this node's should
     * @param promisedTo another agent to which this one has promised not to force, recently; empty if none
     * @param own how new this node's copy is
     * @param reports the other agents of this cluster that were heard recently
     * @param nodes the nodes whose own agents were heard, by id: also workers, which know of no cluster
     */
    public record PeerEvidence(
            int configured,
            @Nullable Plan newerCopyObjection,
            String promisedTo,
            StateVersion own,
            List<AgentReport> reports,
            Set<String> nodes) {

        /** No other agents. */
        public static final PeerEvidence NONE = new PeerEvidence(0, null, "", StateVersion.NONE, List.of(), Set.of());

        public PeerEvidence {
            reports = List.copyOf(reports);
            nodes = Set.copyOf(nodes);
        }
    }

    /**
     * The results of probing managers and witnesses.
     *
     * @param gatheredNanos when the latest probes were started, on the healer's clock
     * @param sightings each probed manager, with the time it last answered
     * @param hidden managers whose port is silent while their host answers, see {@link ManagerProbe.Outcome#HIDDEN}
     * @param witnesses the answer of every witness
     */
    public record Evidence(
            long gatheredNanos,
            Map<Endpoint, Sighting> sightings,
            Set<Endpoint> hidden,
            List<WitnessProbe.Answer> witnesses) {

        /**
         * The probes of one manager.
         *
         * @param everAnswered whether it answered at all since this node began to ask
         * @param lastAnsweredNanos meaningless unless {@code everAnswered}
         * @param backNanos when it answered again after a silence too long for a lost packet; otherwise null
         * @param reporter the agent that reported the last answer; empty if this host has reached it
         */
        public record Sighting(
                boolean everAnswered,
                long lastAnsweredNanos,
                @Nullable Long backNanos,
                String reporter) {

            /** It never answered. */
            public static final Sighting NEVER = new Sighting(false, 0, null, "");

            /** {@return whether it answered within the last {@code windowNanos}} */
            public boolean within(long nowNanos, long windowNanos) {
                return everAnswered && nowNanos - lastAnsweredNanos < windowNanos;
            }
        }

        public Evidence {
            sightings = Map.copyOf(sightings);
            hidden = Set.copyOf(hidden);
            witnesses = List.copyOf(witnesses);
        }
    }
}
