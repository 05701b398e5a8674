package dev.holdfast.agent.failover.track;

import static dev.holdfast.agent.Fixtures.spec;

import dev.holdfast.agent.ConfigFixtures;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.vrrp.policy.EffectivePriority;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Builds VRRP configurations in which one instance, "VI_1" with base priority 100, depends on a single tracker. */
final class TrackerFixtures {
    private static final int ROUTER_ID = 51;
    private static final int BASE_PRIORITY = 100;

    private TrackerFixtures() {}

    /** Creates trackers that see no Swarm, and that store each instance's latest priority in the map. */
    static Trackers trackersPublishingTo(Map<String, EffectivePriority> priorities) {
        CheckListener ignoreChecks = (_, _, _, _) -> {};
        Trackers trackers = new Trackers(new LatestSwarmSnapshot(() -> false, () -> false), ignoreChecks);
        trackers.onPriorityChange(priorities::put);
        return trackers;
    }

    /** Returns a configuration in which a failure of the tracker puts the instance into FAULT. */
    static VrrpConfig instanceTracking(TrackerConfig tracker) {
        return instanceTracking(tracker, /* weight= */ 0, /* reverse= */ false);
    }

    /** Returns a configuration with the given weight; see {@link TrackerReference}. */
    static VrrpConfig instanceTracking(TrackerConfig tracker, int weight, boolean reverse) {
        TrackerReference reference = new TrackerReference(tracker.name(), weight, reverse);
        Function<TrackerKind, List<TrackerReference>> references =
                kind -> kind == tracker.kind() ? List.of(reference) : List.of();
        TrackConfig track = new TrackConfig(
                references.apply(TrackerKind.SCRIPT),
                references.apply(TrackerKind.INTERFACE),
                references.apply(TrackerKind.CHECK),
                /* swarm= */ Optional.empty());
        InstanceConfig instance = new InstanceConfig(spec("VI_1", ROUTER_ID, BASE_PRIORITY), track, NotifyConfig.EMPTY);
        return ConfigFixtures.vrrp(List.of(instance), List.of(tracker));
    }

    /** Returns the effective priority of an instance that has no fault. */
    static EffectivePriority priority(int priority) {
        return new EffectivePriority(priority, List.of());
    }

    /** Returns the effective priority of an instance that the named tracker keeps in FAULT. */
    static EffectivePriority faultFrom(String tracker) {
        return new EffectivePriority(BASE_PRIORITY, List.of(tracker));
    }
}
