package dev.holdfast.agent.failover.track;

import dev.holdfast.agent.runtime.script.ScriptResult;
import dev.holdfast.agent.runtime.script.ScriptRunner;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.vrrp.policy.RiseFall;
import java.util.function.Consumer;

/**
 * Runs a health check script, like keepalived's {@code vrrp_script}. At the timeout it reports a failure even if
 * the kernel cannot kill the script, but it never starts a second copy while the first still exists.
 */
record ScriptProbe(ScriptConfig config) implements Probe.Configured {
    @Override
    public RiseFall.State initialState() {
        return switch (config.init()) {
            case UP -> RiseFall.State.UP;
            case DOWN -> RiseFall.State.DOWN;
            case UNKNOWN -> RiseFall.State.UNKNOWN;
        };
    }

    @Override
    public void check(Consumer<ProbeResult> onResult) throws InterruptedException {
        ScriptRunner.run(
                config.command(),
                config.user(),
                config.writers(),
                // Scripts that run --force-new-cluster were already rejected when the configuration was loaded.
                /* mayForce= */ true,
                config.timeout(),
                (ScriptResult result) -> onResult.accept(toProbeResult(result)));
    }

    private static ProbeResult toProbeResult(ScriptResult result) {
        return new ProbeResult(
                result.isSuccess(), /* forbidsPreemption= */ false, result.describe(), result.describeWithStderr());
    }
}
