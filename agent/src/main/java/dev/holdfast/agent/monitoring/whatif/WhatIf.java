package dev.holdfast.agent.monitoring.whatif;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.holdfast.agent.monitoring.status.cluster.AddressGroup;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * The result of {@code holdfast whatif --lose}: a forecast of how the loss of hosts or networks would affect the VIPs,
 * the Swarm's quorum, its recovery and the services. The component names are the JSON keys.
 *
 * @param lost what the operator has named: hosts and witnesses by name or address, networks by prefix or interface
 * @param swarm the effect on the quorum; empty if the Swarm has no leader now
 * @param healing whether Holdfast would recover the quorum; empty unless the quorum would be lost
 * @param services the services that would lose tasks; absent if this host cannot list the services
 * @param notes the limits of the forecast, and problems to fix before a real loss
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record WhatIf(
        List<String> lost,
        List<AddressForecast> addresses,
        Optional<SwarmForecast> swarm,
        Optional<HealingForecast> healing,
        Optional<List<ServiceForecast>> services,
        List<String> notes) {

    /**
     * Computes the forecast.
     *
     * @param placements the nodes, services and tasks; empty if this host's Docker daemon cannot list them
     * @param agents sends a request to the agent with the given name, which may be the local agent
     * @throws IllegalArgumentException if a name in {@code lost} is unknown
     */
    public static WhatIf forecast(
            List<String> lost,
            ClusterReport cluster,
            Optional<Placements> placements,
            BiFunction<String, PeerRequest, PeerReply> agents) {
        List<Manager> managers = SwarmForecast.findManagers(cluster);
        List<Placements.Node> nodes = placements.map(Placements::nodes).orElse(List.of());
        SimulatedLoss loss = new SimulatedLoss(lost, cluster, managers, nodes);

        Optional<SwarmForecast> swarm =
                managers.isEmpty() ? Optional.empty() : Optional.of(SwarmForecast.of(managers, loss));
        boolean losesQuorum = swarm.isPresent() && !swarm.get().keepsQuorum();
        List<AddressForecast> addresses = AddressGroup.of(cluster.agents()).stream()
                .map(group -> AddressForecast.of(group, loss, losesQuorum))
                .toList();

        Optional<HealingForecast> healing = Optional.empty();
        if (losesQuorum) {
            healing = Optional.of(HealingForecast.of(loss.toLoss(cluster, findMasters(cluster, addresses)), agents));
        } else if (swarm.isPresent()) {
            addDisconnectedWorkers(loss, nodes, managers);
        }

        Optional<List<ServiceForecast>> services = Optional.empty();
        if (swarm.isPresent() && placements.isPresent()) {
            boolean recovered = healing.filter(HealingForecast::heals).isPresent();
            services = Optional.of(ServiceForecast.of(
                    placements.get(),
                    loss,
                    !losesQuorum,
                    recovered,
                    pinsOnHostLoss(cluster, loss),
                    MissingImages.ask(placements.get(), loss, cluster, agents)));
        }
        List<String> notes = List.copyOf(collectNotes(cluster, loss, managers, placements.isPresent()));
        return new WhatIf(lost, addresses, swarm, healing, services, notes);
    }

    /** Returns whether a surviving manager has an agent whose policy lets it pin the services of the lost hosts. */
    private static boolean pinsOnHostLoss(ClusterReport cluster, SimulatedLoss loss) {
        return cluster.agents().stream()
                .filter(agent -> agent.isResponding() && !loss.isLost(agent.name()))
                .flatMap(agent -> agent.swarm().stream())
                .anyMatch(swarm ->
                        swarm.is(SwarmState.HAS_LEADER) && swarm.policy().repairsAutomatically());
    }

    /** Returns the agents that would own a VIP after the loss. */
    private static Set<String> findMasters(ClusterReport cluster, List<AddressForecast> addresses) {
        return cluster.agents().stream()
                .map(ClusterReport.Agent::name)
                .filter(host -> addresses.stream()
                        .anyMatch(forecast -> forecast.holders().contains(host)))
                .collect(Collectors.toSet());
    }

    /** Counts the workers on a lost network as lost, because the leader would mark them Down. */
    private static void addDisconnectedWorkers(
            SimulatedLoss loss, List<Placements.Node> nodes, List<Manager> managers) {
        for (Placements.Node node : nodes) {
            boolean isWorker =
                    managers.stream().noneMatch(manager -> manager.id().equals(node.id()));
            if (isWorker && node.address().filter(loss::isOnLostNetwork).isPresent()) {
                loss.addNode(node.id());
            }
        }
    }

    /** Returns the forecast as text for a terminal. */
    public String text() {
        List<String> addressLines =
                addresses.stream().map(AddressForecast::text).toList();
        List<String> swarmLines = new ArrayList<>();
        swarm.ifPresent(forecast -> swarmLines.add(forecast.text()));
        healing.ifPresent(forecast -> swarmLines.add(forecast.text()));
        List<String> serviceLines = services.map(WhatIf::describeServices).orElse(List.of());
        return "If you lose " + TextFormat.joinWithAnd(lost) + " now:\n"
                + section("Virtual IPs", addressLines)
                + section("Swarm", swarmLines)
                + section("Services", serviceLines)
                + section("Notes", notes);
    }

    private static List<String> describeServices(List<ServiceForecast> forecasts) {
        if (forecasts.isEmpty()) {
            return List.of("No service loses a task.");
        }
        return forecasts.stream().map(ServiceForecast::text).toList();
    }

    private static String section(String title, List<String> lines) {
        if (lines.isEmpty()) {
            return "";
        }
        return "\n" + title + "\n" + String.join("\n", lines).indent(2);
    }

    private static Set<String> collectNotes(
            ClusterReport cluster, SimulatedLoss loss, List<Manager> managers, boolean servicesKnown) {
        Set<String> notes = new LinkedHashSet<>();
        Set<String> hosts = new HashSet<>();
        for (ClusterReport.Agent agent : cluster.agents()) {
            String host = agent.name();
            boolean isFirstOfThatName = hosts.add(host);
            if (!isFirstOfThatName) {
                notes.add("Several hosts are named " + host
                        + ", so this forecast may be wrong. Give each one a unique hostname or holdfast.node setting.");
            }
            if (!agent.isResponding() && !loss.isLost(host)) {
                notes.add(host + " is not responding, so this forecast assumes that it cannot take over a VIP.");
            }
            boolean isInSwarm =
                    agent.swarm().flatMap(swarm -> swarm.membership().nodeId()).isPresent();
            // Managers are listed only while some agent sees a leader.
            if (managers.isEmpty() && isInSwarm) {
                notes.add(
                        "The Swarm is not included, because no agent currently sees a leader. Run holdfast status on a manager to find out why.");
            }
            if (agent.instances().stream()
                    .flatMap(instance -> instance.trackers().stream())
                    .anyMatch(effect -> effect.tracker().kind() != TrackerKind.INTERFACE)) {
                notes.add("This forecast assumes that the results of tracked scripts and health checks do not change.");
            }
        }
        if (managers.stream()
                .flatMap(manager -> SwarmForecast.address(manager).stream())
                .anyMatch(loss::isOnLostNetwork)) {
            notes.add("Tasks on different nodes cannot reach each other while the Swarm's network is down.");
        }
        if (!servicesKnown && !managers.isEmpty()) {
            notes.add(
                    "This host cannot list the services. To include them in the forecast, run this command on a manager.");
        }
        addNotesOnCurrentProblems(cluster, notes);
        return notes;
    }

    private static void addNotesOnCurrentProblems(ClusterReport cluster, Set<String> notes) {
        cluster.findings().forEach(finding -> {
            switch (finding.code()) {
                case TWO_MASTERS, VIP_CONFLICT, ADVERTISEMENTS_REJECTED ->
                    notes.add(
                            "This forecast may be wrong, because a VIP is in conflict or VRRP advertisements are being rejected. Run holdfast status for details.");
                case SERVICE_NOT_PINNED, VOLUME_MISPLACED, RECOVERY_BLOCKED, CONTAINER_LIMITED ->
                    notes.add(finding.text()
                            + (finding.remedy().isEmpty() ? "" : " Fix: " + String.join("; ", finding.remedy())));
                default -> {}
            }
        });
    }
}
