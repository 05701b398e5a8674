package dev.holdfast.agent.cluster;

import dev.holdfast.agent.cluster.heal.SwarmSupervisor;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.address.AddressPolicy;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code holdfast maintenance on|off}. A host in maintenance mode hands over its VIPs and keeps its VRRP
 * instances in FAULT. A marker file in the state directory preserves the mode across a reboot.
 */
public final class Maintenance {
    private static final Logger LOG = LoggerFactory.getLogger(Maintenance.class);
    static final String MARKER_FILE = "maintenance";

    private final Path stateDir;
    private final ClusterVrrpBridge vrrpBridge;
    private final VrrpEngineApi engine;
    private final PeerChannelWiring peers;
    private final SwarmSupervisor swarm;
    private final Consumer<Boolean> listener;
    private volatile boolean on;

    /**
     * The arguments of {@code holdfast maintenance}.
     *
     * @param on whether to enter or to leave maintenance mode
     * @param force whether to release the VIPs even if no other host takes them over
     */
    public record Request(boolean on, boolean force) {}

    /**
     * The result of {@code holdfast maintenance}.
     *
     * @param saved whether the mode will survive a restart of the agent
     */
    public record Response(boolean saved) {}

    /**
     * Restores the saved state. Call it before the routers start.
     *
     * @param listener receives the new value of {@link #isOn} whenever an operator changes it
     */
    public Maintenance(
            Path stateDir,
            ClusterVrrpBridge vrrpBridge,
            VrrpEngineApi engine,
            PeerChannelWiring peers,
            SwarmSupervisor swarm,
            Consumer<Boolean> listener) {
        this.stateDir = stateDir;
        this.vrrpBridge = vrrpBridge;
        this.engine = engine;
        this.peers = peers;
        this.swarm = swarm;
        this.listener = listener;
        if (Files.exists(stateDir.resolve(MARKER_FILE))) {
            apply(true);
        }
    }

    public boolean isOn() {
        return on;
    }

    /**
     * Enters or leaves maintenance mode. The other hosts are notified before this returns, because a shutdown may
     * follow.
     */
    public synchronized Response set(Request request) throws ControlException {
        if (request.on()) {
            handOver(request.force());
        } else {
            peers.announceBackInService();
        }
        boolean saved = trySave(request.on());
        if (request.on() != on) {
            listener.accept(request.on());
        }
        apply(request.on());
        peers.announceMembers();
        return new Response(saved);
    }

    /**
     * Saves the mode, and returns whether that worked. A failure does not abort the command, because a broken disk is a
     * common reason for maintenance.
     */
    private boolean trySave(boolean enabled) {
        try {
            if (enabled) {
                StateDirectory.in(stateDir).replace(MARKER_FILE, new byte[0]);
            } else {
                StateDirectory.in(stateDir).delete(MARKER_FILE);
            }
        } catch (IOException e) {
            LOG.warn("Cannot save the maintenance mode setting in {}: {}", stateDir, StateDirectory.describeError(e));
        }
        return Files.exists(stateDir.resolve(MARKER_FILE)) == enabled;
    }

    /**
     * Hands all VIPs over to other hosts. Unless {@code force} is set, this fails if a VIP would become unreachable,
     * because only this host runs its service or because no other host takes it over.
     */
    private void handOver(boolean force) throws ControlException {
        List<String> servedOnlyHere = swarm.reconciler()
                .map(Reconciler::world)
                .map(AddressPolicy::servedOnlyHere)
                .orElse(List.of());
        if (!servedOnlyHere.isEmpty() && !force) {
            throw new ControlException(
                    "no-failover-target: only this host runs the service at " + TextFormat.joinWithAnd(servedOnlyHere)
                            + ", so maintenance mode was not enabled. Drain this node first if the service can run"
                            + " elsewhere, or use --force, which makes the VIP unreachable");
        }
        List<String> stillMaster = engine.handOver(Optional.empty()).join().stream()
                .filter(result -> result.state() == VrrpState.MASTER)
                .map(HandoverResult::instance)
                .toList();
        if (!stillMaster.isEmpty() && !force) {
            throw new ControlException(
                    "no-failover-target: no other host took over " + TextFormat.joinWithAnd(stillMaster)
                            + ", so maintenance mode was not enabled. Use --force to enable it anyway, which makes"
                            + " the VIP unreachable");
        }
        peers.announceHandover();
    }

    private void apply(boolean enabled) {
        on = enabled;
        LOG.info("Maintenance mode is {}", enabled ? "on" : "off");
        vrrpBridge.setMaintenance(enabled);
    }
}
