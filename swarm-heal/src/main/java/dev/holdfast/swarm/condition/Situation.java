package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.AdvertiseAddress;
import dev.holdfast.swarm.ClusterFacts;
import dev.holdfast.swarm.Diagnosis;
import dev.holdfast.swarm.Endpoint;
import dev.holdfast.swarm.Evidence;
import dev.holdfast.swarm.ForceAttempts;
import dev.holdfast.swarm.HealConfig;
import dev.holdfast.swarm.HealPreview;
import dev.holdfast.swarm.Manager;
import dev.holdfast.swarm.Membership;
import dev.holdfast.swarm.Outage;
import dev.holdfast.swarm.PeerEvidence;
import dev.holdfast.swarm.SwarmSnapshot;
import dev.holdfast.swarm.SwarmState;
import org.jspecify.annotations.Nullable;

/**
 * The input of the conditions. All times are on the same monotonic clock.
 *
 * @param enabled whether the Swarm is watched at all
 * @param masterSinceNanos null if this host is not MASTER
 * @param snapshot the latest; null before the first
 * @param diagnosis a known problem of this node, or null
 * @param stateSinceNanos since when every snapshot had its state, without a break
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
        @Nullable Diagnosis diagnosis,
        long stateSinceNanos,
        @Nullable Long graceUntilNanos,
        Membership membership,
        @Nullable ClusterFacts cluster,
        @Nullable Evidence evidence,
        PeerEvidence peers,
        Outage outage,
        AdvertiseAddress advertise,
        ForceAttempts attempts,
        long nowNanos) {

    boolean isStale(long thenNanos) {
        return nowNanos - thenNanos > SwarmSnapshot.MAX_AGE.toNanos();
    }

    /** {@return whether that manager has answered within {@code hold}} */
    public HealPreview.Answer answer(Manager manager) {
        Endpoint endpoint = manager.endpoint();
        Evidence.Sighting sighting = evidence == null || endpoint == null
                ? null
                : evidence.sightings().get(endpoint);
        if (sighting == null) {
            return HealPreview.Answer.NOT_ASKED;
        }
        return sighting.within(nowNanos, config.hold().toNanos())
                ? HealPreview.Answer.ANSWERS
                : HealPreview.Answer.SILENT;
    }

    /** {@return the manager's name, plus the reporting agent if only another agent reached it} */
    String name(Manager manager) {
        Evidence.Sighting sighting =
                evidence == null ? null : evidence.sightings().get(manager.endpoint());
        return sighting == null || sighting.reporter().isEmpty()
                ? manager.displayName()
                : manager.displayName() + " as " + sighting.reporter() + " says";
    }

    boolean answers(Manager manager) {
        return answer(manager) == HealPreview.Answer.ANSWERS;
    }

    boolean hasNoLeader() {
        return snapshot != null && snapshot.state() == SwarmState.NO_LEADER;
    }
}
