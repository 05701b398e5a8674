package dev.holdfast.agent;

import dev.holdfast.agent.cluster.AddressFollower;
import dev.holdfast.agent.cluster.PeerChannelWiring;
import dev.holdfast.agent.cluster.heal.CurrentReconciler;
import dev.holdfast.agent.failover.track.LatestSwarmSnapshot;
import dev.holdfast.agent.monitoring.metrics.AgentTimers;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.nodes.DifferentSwarm;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.loop.HealListener;
import dev.holdfast.swarm.loop.Reconciler;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * Forwards the events of the reconciler, the control loop of self-healing, to the rest of the agent: Swarm snapshots to
 * the trackers, the assessments of the VIPs to VRRP and the other agents, and finished actions to the metrics.
 */
record HealEventDispatcher(
        LatestSwarmSnapshot latestSnapshot,
        AddressFollower addressFollower,
        CurrentReconciler reconciler,
        PeerChannelWiring peers,
        AgentTimers timers)
        implements HealListener {

    @Override
    public void onActionEnded(ActionHistory.Entry entry) {
        timers.recordAction(entry.action(), entry.result(), entry.endedAt().since(entry.startedAt()));
    }

    /**
     * Applies the reconciler's latest assessment of how well this host can serve each VIP. The assessments adjust the
     * VRRP priorities, so that a VIP moves to a host where its service works. This method also tells the reconciler if
     * this host's role for a VIP has changed, and sends the other agents the report by which they compare themselves
     * with this host.
     */
    @Override
    public void onAddressesAssessed(AddressTracking latest) {
        addressFollower
                .update(latest)
                .ifPresent(observation -> reconciler.get().ifPresent(running -> running.submit(observation)));
        peers.publish(latest.report());
    }

    @Override
    public void onRoundCompleted(Round round) {
        Optional<SwarmSnapshot> snapshot = round.world().docker().snapshot();
        // A forced recovery disrupts Docker on purpose, for example by restarting it. Hide that from the trackers, so
        // that this host keeps its VIP.
        if (snapshot.isPresent() && !Recovery.shouldKeepVip(round.world())) {
            latestSnapshot.update(
                    snapshot.get(),
                    round.world().persistentState().everInSwarm(),
                    DifferentSwarm.shouldYieldVips(round.world()));
        }
    }

    /** The reconciler logs its own plans, and the status reads them from the latest round. */
    @Override
    public void onPlanChanged(Rules rule, Plan plan) {}

    @Override
    public void onInternalError(RuntimeException error) {
        LoggerFactory.getLogger(Reconciler.class).error("Swarm: a reconciliation step failed", error);
    }
}
