package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Configures an engine without trackers. */
final class Engines {
    private Engines() {}

    /** Returns a spec with these instances, without sync groups or a startup delay. */
    static EngineSpec specOf(List<InstanceSpec> instances) {
        return new EngineSpec(instances, List.of(), Duration.ZERO, Map.of());
    }

    static CompletableFuture<Void> apply(VrrpEngine engine, List<InstanceSpec> instances) {
        return engine.apply(specOf(instances), Set.of());
    }
}
