package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.core.plan.Operation;
import java.util.List;
import java.util.function.Consumer;

/** A watchdog that is ready at once, and passes its pins to a test. */
record FakeWatchdog(Consumer<List<Operation.ServicePin>> onArm) implements HostGateway.Watchdog {
    @Override
    public void awaitReady() {}

    @Override
    public void arm(List<Operation.ServicePin> pins) {
        onArm.accept(pins);
    }

    @Override
    public void close() {}
}
