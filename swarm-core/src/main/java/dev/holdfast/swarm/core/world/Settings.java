package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.time.Moment;
import org.jspecify.annotations.Nullable;

/**
 * The configuration in effect.
 *
 * @param swarm with the policy in effect
 * @param configuredPolicy the one in the file
 * @param policySet when an operator replaced that; null if nobody has
 */
public record Settings(
        SwarmConfig swarm,
        HealMode configuredPolicy,
        @Nullable Moment policySet) {

    public static Settings of(SwarmConfig swarm) {
        return new Settings(swarm, swarm.heal().mode(), null);
    }

    public HealConfig heal() {
        return swarm.heal();
    }

    Settings after(Observation seen, Moment now) {
        return switch (seen) {
            // An operator's policy stays, unless the one in the file has changed.
            case Observation.Configured file ->
                file.swarm().heal().mode() == configuredPolicy
                        ? new Settings(file.swarm().withMode(heal().mode()), configuredPolicy, policySet)
                        : of(file.swarm());
            case Observation.PolicySet(HealMode policy) ->
                new Settings(swarm.withMode(policy), configuredPolicy, policy == configuredPolicy ? null : now);
            default -> this;
        };
    }
}
