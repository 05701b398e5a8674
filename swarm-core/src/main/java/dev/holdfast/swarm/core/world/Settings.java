package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;

/** The configuration in effect. */
public record Settings(SwarmConfig swarm) {
    public static Settings of(SwarmConfig swarm) {
        return new Settings(swarm);
    }

    public HealConfig heal() {
        return swarm.heal();
    }

    Settings after(Observation seen) {
        return seen instanceof Observation.ConfigReloaded changed ? of(changed.config()) : this;
    }
}
