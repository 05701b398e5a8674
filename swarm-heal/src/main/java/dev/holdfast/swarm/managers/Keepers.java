package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.ManagersConfig.MaintenanceMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.managers.ManagersStatus.MaintenanceTask;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs each {@link Keeper} in turn and logs changes. At most one acts in a round, so that the next one sees the result.
 */
public final class Keepers implements Maintenance, PeerRequestHandler {

    private final KeeperDependencies ports;
    private final RepairRunner repairs;
    private final Map<MaintenanceTask, Keeper> keepers = new EnumMap<>(MaintenanceTask.class);
    private final EnumMap<MaintenanceTask, Plan> plans = new EnumMap<>(MaintenanceTask.class);
    private final EnumMap<MaintenanceTask, Keeper.Obstacle> obstacles = new EnumMap<>(MaintenanceTask.class);
    private final JoinTokenIssuer tokenIssuer;
    private volatile ManagersConfig config;
    private volatile SwarmConfig swarm;
    private volatile ManagersStatus status;

    /** A plan for the managers that changes nothing. It is kept for a while, because it takes the list of all tasks. */
    private Keeper.@Nullable Obstacle withoutCall;

    /**
     * Creates the keepers. They run only when called.
     *
     * @param journal shared with the healer
     */
    public Keepers(ManagersConfig config, SwarmConfig swarm, KeeperDependencies ports, Journal journal) {
        this.config = config;
        this.swarm = swarm;
        this.ports = ports;
        this.repairs = new RepairRunner(journal, ports.administration(), ports.clock());
        this.tokenIssuer = new JoinTokenIssuer(ports, repairs);
        keepers.put(MaintenanceTask.REJOIN, new RejoinKeeper(ports, repairs, this::advertiseForRejoin));
        keepers.put(MaintenanceTask.MANAGERS, new ManagerCountKeeper(this::countManagers, ports.peers(), repairs));
        keepers.put(
                MaintenanceTask.OLD_ENTRIES, new ManagerCountKeeper(StaleNodePolicy::decide, ports.peers(), repairs));
        this.status = describe(config);
    }

    /** A manager that may be alive is not replaced. A new manager would not know of it, and would let once tasks run. */
    private Plan countManagers(ManagerCountPolicy.Inputs inputs) {
        Plan plan = ManagerCountPolicy.decide(inputs);
        if (!(plan instanceof Plan.Act)) {
            return plan;
        }
        if (ports.mayBeSplit().getAsBoolean()) {
            return new Plan.Refuse(
                    Reason.WITNESS_SILENT,
                    "now, or when a manager went silent; that manager may be alive in a split network");
        }
        if (withoutCall != null && withoutCall.untilNanos() - inputs.nowNanos() > 0) {
            return withoutCall.plan();
        }
        plan = sparingTasks(inputs);
        withoutCall =
                plan instanceof Plan.Act act && !act.dryRun() ? null : repairs.pauseWith(plan, RepairRunner.PAUSE);
        return plan;
    }

    /** Decides again, without the workers whose promotion would stop a task. A demotion may count on a promotion, too. */
    private Plan sparingTasks(ManagerCountPolicy.Inputs inputs) {
        ApiReply<Placements> reply = ports.administration().placements();
        if (!(reply instanceof ApiReply.Ok<Placements>(Placements placements))) {
            return new Plan.Refuse(Reason.CALL_FAILED, "list the tasks; " + reply.text());
        }
        Map<String, String> stopped = placements.stoppedByPromotion();
        Plan plan = ManagerCountPolicy.decide(inputs.passingOver(stopped.keySet()));
        if (!(plan instanceof Plan.Refuse refusal)) {
            return plan;
        }
        String tasks = placements.nodes().stream()
                .filter(node -> stopped.containsKey(node.id()))
                .map(node -> stopped.get(node.id()) + " on " + node.hostname())
                .collect(Collectors.joining(", "));
        return new Plan.Refuse(
                refusal.reason(), refusal.detail() + "; a promotion would stop what needs a worker: " + tasks);
    }

    private AdvertiseAddress advertise(String nodeAddress) {
        SwarmConfig now = swarm;
        return AdvertiseAddress.choose(
                now.advertiseAddress(), nodeAddress, ports.addresses().current(), now.vips());
    }

    /** If the host has lost the address that the Swarm knew, it rejoins with its current address. */
    private AdvertiseAddress advertiseForRejoin(String nodeAddress) {
        AdvertiseAddress known = advertise(nodeAddress);
        if (swarm.advertiseAddress() != null
                || !(known instanceof AdvertiseAddress.Unusable(Reason reason, String address))
                || reason != Reason.ADVERTISE_ADDRESS_NOT_LOCAL) {
            return known;
        }
        LocalAddresses.Source source = ports.addresses().replacementFor(InetAddress.ofLiteral(address), swarm.vips());
        return source == null ? known : advertise(source.address().getHostAddress());
    }

    /** Takes a new configuration from the next round on. */
    public void reconfigure(ManagersConfig changed, SwarmConfig changedSwarm) {
        config = changed;
        swarm = changedSwarm;
    }

    @Override
    public PeerReply answer(String from, PeerRequest request) {
        return tokenIssuer.answer(from, request);
    }

    /** {@return the status after the latest round} */
    public ManagersStatus status() {
        return status;
    }

    @Override
    public void maintain(Round round) {
        ManagersConfig now = config;
        repairs.setObserving(round.observing());
        tokenIssuer.polled(round.snapshot(), now);
        boolean acted = false;
        for (Map.Entry<MaintenanceTask, Keeper> entry : keepers.entrySet()) {
            MaintenanceTask task = entry.getKey();
            Plan plan = plan(task, entry.getValue(), round, now);
            Journal.logChange(task.label(), plans.getOrDefault(task, Plan.allWell()), plan);
            plans.put(task, plan);
            if (plan instanceof Plan.Act act && !act.dryRun() && !acted) {
                status = describe(now);
                obstacles.compute(task, (_, _) -> act(entry.getValue(), act, now));
                acted = true;
            }
        }
        status = describe(now);
    }

    private Plan plan(MaintenanceTask task, Keeper keeper, Round round, ManagersConfig now) {
        Plan plan;
        try {
            plan = keeper.plan(round, now);
        } catch (IOException e) {
            return new Plan.Refuse(Reason.STATE_NOT_SAVED, e.toString());
        }
        if (!(plan instanceof Plan.Act act)) {
            return plan;
        }
        Keeper.Obstacle obstacle = obstacles.get(task);
        // If a join reported a failure but worked, restore the labels without a pause.
        if (act.action() != Action.LABEL && obstacle != null && obstacle.untilNanos() - round.nowNanos() > 0) {
            return obstacle.plan();
        }
        return repairs.isAllowed(act)
                ? act
                : new Plan.Act(act.action(), act.subject(), act.reason(), act.detail(), true);
    }

    private Keeper.@Nullable Obstacle act(Keeper keeper, Plan.Act act, ManagersConfig now) {
        try {
            return keeper.act(act, now);
        } catch (IOException e) {
            return repairs.pauseWith(new Plan.Refuse(Reason.STATE_NOT_SAVED, e.toString()), RepairRunner.PAUSE);
        }
    }

    private ManagersStatus describe(ManagersConfig now) {
        List<ManagersStatus.Task> tasks = new ArrayList<>();
        plans.forEach((task, plan) -> tasks.add(new ManagersStatus.Task(
                task,
                plan.kind(),
                plan.reasonLabel(),
                plan.explanation(),
                plan instanceof Plan.Wait wait ? ports.clock().wall(wait.untilNanos()) : null)));
        return new ManagersStatus(
                now.mode(),
                now.mode() == MaintenanceMode.OFF ? 0 : now.target(),
                tasks,
                repairs.journal().counts());
    }
}
