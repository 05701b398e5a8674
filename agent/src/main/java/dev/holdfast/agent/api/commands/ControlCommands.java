package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.api.control.ControlServer.Handler;
import dev.holdfast.agent.cluster.ClusterSettings;
import dev.holdfast.agent.cluster.Maintenance;
import dev.holdfast.agent.cluster.PeerChannelWiring;
import dev.holdfast.agent.cluster.heal.SwarmSupervisor;
import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.cluster.survey.ServiceVipAllocator;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.alerts.Alerts;
import dev.holdfast.agent.monitoring.firewall.FirewallProbes;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.views.ClusterMonitor;
import dev.holdfast.agent.monitoring.views.StatusService;
import dev.holdfast.agent.monitoring.whatif.WhatIf;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.ReloadResult;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.ValueType;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Maps each command of the control socket to the agent component that executes it. The nested records are the
 * requests and responses that the command line exchanges with the agent as JSON.
 */
public final class ControlCommands {
    /** The arguments of {@code whatif}: a comma-separated list of the hosts, networks or witnesses assumed to fail. */
    public record WhatIfRequest(String lose) {}

    /** The result of {@code history}: the events of all hosts, oldest first, and the problems that are still open. */
    public record HistoryResponse(List<Event> events, List<Finding> problems) {}

    /** The arguments of {@code address-allow} and {@code address-remove}: a service VIP. */
    public record AddressRequest(String address) {}

    /** The arguments of {@code forget}. */
    public record ForgetRequest(String host) {}

    /** The argument of {@code probe-witness}. */
    public record WitnessRequest(String witness) {}

    /** The result of {@code probe-witness}: why the witness would block a recovery from this host, if it would. */
    public record WitnessResponse(Optional<String> problem) {}

    /** The result of {@code reload}. Unless {@code faults} is empty, the agent has kept its old configuration. */
    public record ReloadResponse(List<String> faults, List<String> warnings) {
        static ReloadResponse of(ReloadResult result) {
            return new ReloadResponse(
                    result.faults(),
                    result.warnings().stream().map(ConfigWarning::message).toList());
        }
    }

    private ControlCommands() {}

    /** Returns the handlers of all commands, by command name. */
    public static Map<String, ControlServer.Handler> handlers(
            StatusService statusService,
            ClusterMonitor monitor,
            HistoryRecorder history,
            Supplier<HoldfastConfig> config,
            VrrpEngineApi engine,
            SwarmSupervisor swarm,
            PeerChannelWiring peers,
            FirewallProbes probes,
            Alerts alerts,
            ClusterSettings settings,
            Maintenance maintenance,
            RemoteMaintenance remoteMaintenance,
            Supplier<ReloadResult> reload) {
        Map<String, ControlServer.Handler> commands = new HashMap<>();
        commands.put(
                "heal-preview",
                _ -> HealNow.Preview.of(swarm.requireReconciler().healRequests().preview()));
        commands.put("heal-now", _ -> HealNow.Outcome.heal(swarm.requireReconciler()));
        commands.put(
                "heal-keep",
                Handler.of(
                        HealKeep.Request.class,
                        request -> HealKeep.handle(
                                request,
                                config.get().node(),
                                swarm.requireReconciler().keepRequests())));
        commands.putAll(new PinHandler(swarm).handlers());
        commands.put("status", _ -> requireStatus(statusService.localReport()));
        commands.put(
                "history",
                _ -> new HistoryResponse(
                        history.events(),
                        monitor.refresh().map(ClusterReport::problems).orElse(List.of())));
        commands.put("status-text", _ -> StatusText.of(requireStatus(monitor.refresh()), /* verbose= */ false));
        commands.put("status-all", _ -> requireStatus(monitor.refresh()));
        // For "holdfast doctor": exchanges test packets with the other hosts, to detect firewalls.
        commands.put("probe", _ -> probes.measure(requireStatus(monitor.refresh()), peers.peers()));
        commands.put(
                "whatif",
                Handler.of(
                        WhatIfRequest.class, request -> whatIf(request.lose(), monitor, config.get(), swarm, peers)));
        HandoverHandler handover = new HandoverHandler(engine::handOver, peers::announceHandover);
        commands.put("handover", Handler.of(HandoverHandler.Request.class, handover::handle));
        commands.put(
                "handover-to",
                Handler.of(
                        TargetedHandover.Request.class,
                        request -> TargetedHandover.run(request, monitor::refresh, peers::ask)));
        commands.put("set", Handler.of(ClusterSettings.Request.class, request -> {
            // An agent that has only just started does not know yet whether its host is a manager.
            swarm.reconciler()
                    .filter(reconciler -> reconciler.world().docker().state().isEmpty())
                    .ifPresent(reconciler -> reconciler.query(new Query.PollDocker()));
            settings.set(request);
            return new ControlServer.Empty();
        }));
        commands.put("get", _ -> settings.values());
        commands.put("probe-witness", Handler.of(WitnessRequest.class, request -> probeWitness(request, swarm)));
        commands.put("maintenance", Handler.of(Maintenance.Request.class, maintenance::set));
        commands.put("maintenance-of", Handler.of(RemoteMaintenance.Request.class, remoteMaintenance::order));
        commands.put("alerts-test", _ -> alerts.sendTestMessage(config.get().node()));
        commands.put("reload", _ -> ReloadResponse.of(reload.get()));
        commands.putAll(membershipHandlers(config, peers));
        return commands;
    }

    /** Returns the handlers that change the member list, which the agents replicate. */
    private static Map<String, Handler> membershipHandlers(Supplier<HoldfastConfig> config, PeerChannelWiring peers) {
        Map<String, Handler> commands = new HashMap<>();
        commands.put("forget", Handler.of(ForgetRequest.class, request -> {
            peers.membership().forget(request.host(), config.get().vrrp().nodes());
            return new ControlServer.Empty();
        }));
        commands.put("sign", _ -> {
            if (config.get().peers().signAdvertisements() == HoldfastConfig.SignAdvertisements.NEVER) {
                throw new ControlException(
                        "signing is disabled, because this host's configuration sets peers.sign-adverts = never");
            }
            peers.membership().startSigning();
            return new ControlServer.Empty();
        });
        commands.put("address-allow", Handler.of(AddressRequest.class, request -> {
            IpAddress address = IpAddress.parse(request.address());
            Membership members = peers.membership();
            members.allow(
                    address.toInetAddress(),
                    ServiceVipAllocator.allocateRouterId(address, config.get(), members.list()));
            return new ControlServer.Empty();
        }));
        commands.put("address-remove", Handler.of(AddressRequest.class, request -> {
            peers.membership().disallow(InetAddress.ofLiteral(request.address()));
            return new ControlServer.Empty();
        }));
        return commands;
    }

    private static WitnessResponse probeWitness(WitnessRequest request, SwarmSupervisor swarm) {
        return new WitnessResponse(Witness.parse(request.witness())
                .flatMap(witness ->
                        swarm.reconciler().map(reconciler -> reconciler.query(new Query.ProbeWitness(witness))))
                .filter(probe -> probe.outcome() != Witness.Outcome.ANSWERED)
                .map(Witness.ProbeResult::detail));
    }

    static <T> T requireStatus(Optional<T> status) throws ControlException {
        return status.orElseThrow(() -> new ControlException("the agent's event loop is not responding"));
    }

    /**
     * Predicts the effects of losing the hosts, networks or witnesses in the comma-separated list {@code lost}. The
     * prediction asks each agent's {@link Reconciler}, the control loop of self-healing, what it would do. This host's
     * is called directly, and the others are reached over the network.
     */
    private static WhatIf whatIf(
            String lost, ClusterMonitor monitor, HoldfastConfig config, SwarmSupervisor swarm, PeerChannelWiring peers)
            throws ControlException, InterruptedException {
        if (!config.peers().isEnabled()) {
            throw new ControlException("a prediction requires the other agents, but this host has"
                    + " no cluster token. For details, run: holdfast status");
        }
        if (ValueType.split(lost).isEmpty()) {
            throw new ControlException("--lose must name at least one host, network or witness");
        }
        Optional<Placements> placements = swarm.reconciler().flatMap(ControlCommands::fetchPlacements);
        ClusterReport cluster = requireStatus(monitor.refresh());
        try {
            return WhatIf.forecast(ValueType.split(lost), cluster, placements, peers::ask);
        } catch (IllegalArgumentException e) {
            throw new ControlException(String.valueOf(e.getMessage()));
        }
    }

    /** Queries where the Swarm's services run. Returns empty if the Swarm has no leader or the query fails. */
    private static Optional<Placements> fetchPlacements(Reconciler reconciler) {
        if (reconciler.world().docker().is(SwarmState.HAS_LEADER)
                && reconciler.query(new Query.ListServices()) instanceof ApiReply.Ok<Workload>(Workload workload)) {
            return reconciler
                    .world()
                    .docker()
                    .snapshotWithLeader()
                    .map(snapshot -> Placements.of(workload, snapshot.nodes()));
        }
        return Optional.empty();
    }
}
