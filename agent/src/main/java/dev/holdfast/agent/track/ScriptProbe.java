package dev.holdfast.agent.track;

import dev.holdfast.agent.config.TrackerConfig.ScriptConfig;
import dev.holdfast.agent.script.ScriptResult;
import dev.holdfast.agent.script.ScriptRunner;
import dev.holdfast.vrrp.policy.RiseFall;
import java.util.function.Consumer;

/**
 * Runs a script. Reports a result at the timeout even if the kernel can't kill the script, but starts no second copy
 * then.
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
    public void check(Consumer<ProbeResult> outcome) throws InterruptedException {
        ScriptRunner.run(
                config.command(),
                config.user(),
                config.writers(),
                // A check that forces was refused when the configuration was loaded.
                true,
                config.timeout(),
                (ScriptResult result) -> outcome.accept(toProbeResult(result)));
    }

    private static ProbeResult toProbeResult(ScriptResult result) {
        return new ProbeResult(result.success(), 0, result.describe(), result.explain());
    }
}
