package dev.holdfast.agent.peers;

import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Builds the report that this agent sends to the others. */
public final class OwnReport {
    private OwnReport() {}

    /**
     * Builds the report.
     *
     * @param node this agent's name
     * @param status empty if it does not watch a Swarm
     * @param poll the latest poll of the engine; empty before the first
     * @param nowNanos on the healer's clock
     */
    public static AgentReport of(
            String node,
            boolean master,
            Optional<HealStatus> status,
            Optional<SwarmHealer.Poll> poll,
            StateVersion stateVersion,
            long nowNanos) {
        if (poll.isEmpty()) {
            return new AgentReport(node, master, null, 0, "", "", "", "", stateVersion, false, null);
        }
        SwarmSnapshot snapshot = poll.get().snapshot();
        long stateAgeNanos = snapshot.observedNanos() - poll.get().stateSinceNanos();
        // Do not report a stale state: the engine may be hanging.
        boolean fresh = nowNanos - snapshot.observedNanos() <= SwarmSnapshot.MAX_AGE.toNanos();
        @Nullable SwarmState state = fresh ? snapshot.state() : null;
        return new AgentReport(
                node,
                master,
                state,
                fresh ? Math.max(0, TimeUnit.NANOSECONDS.toMillis(stateAgeNanos)) : 0,
                snapshot.nodeId(),
                snapshot.nodeAddress(),
                status.map(HealStatus::clusterId).orElse(""),
                fresh ? snapshot.leader().map(Manager::id).orElse("") : "",
                stateVersion,
                status.map(HealStatus::mode).orElse(HealMode.OBSERVE) == HealMode.OBSERVE,
                fresh ? status.map(HealStatus::runningServices).orElse(null) : null);
    }
}
