package dev.holdfast.agent.monitoring.whatif;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.holdfast.agent.monitoring.status.AddressGroup;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A loss, step by step: the addresses, the quorum, healing, the services. A step is null where it does not apply.
 *
 * @param lost names or addresses of hosts and witnesses, prefixes or interface names of networks
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record WhatIf(
        List<String> lost,
        List<AddressForecast> addresses,
        @Nullable SwarmForecast swarm,
        @Nullable HealingForecast healing,
        @Nullable List<ServiceForecast> services,
        List<String> notes) {

    /**
     * Makes the forecast.
     *
     * @param placements null if this host's engine can't list the services
     * @param agents asks an agent by its name, also this one
     * @throws IllegalArgumentException if something in {@code lost} is not known
     */
    public static WhatIf forecast(
            List<String> lost,
            ClusterReport cluster,
            @Nullable Placements placements,
            BiFunction<String, PeerRequest, PeerReply> agents) {
        List<Manager> managers = SwarmForecast.findManagers(cluster);
        SimulatedLoss loss =
                new SimulatedLoss(lost, cluster, managers, placements == null ? List.of() : placements.nodes());
        SwarmForecast swarm = managers.isEmpty() ? null : SwarmForecast.of(managers, loss);
        boolean losesQuorum = swarm != null && !swarm.keepsQuorum();
        List<AddressForecast> addresses = AddressGroup.of(cluster.agents()).stream()
                .map(shared -> AddressForecast.of(shared, loss, losesQuorum))
                .toList();
        Set<String> masters = cluster.agents().stream()
                .map(ClusterReport.Agent::name)
                .filter(host ->
                        addresses.stream().anyMatch(each -> each.holders().contains(host)))
                .collect(Collectors.toSet());
        HealingForecast healing = losesQuorum ? HealingForecast.of(loss.toLoss(cluster, masters), agents) : null;
        List<ServiceForecast> services = null;
        if (swarm != null && placements != null) {
            placements.nodes().stream()
                    .filter(node -> !losesQuorum && loss.isOnLostNetwork(node.address()))
                    .filter(node ->
                            managers.stream().noneMatch(manager -> manager.id().equals(node.id())))
                    .forEach(node -> loss.addNode(node.id()));
            services = ServiceForecast.of(placements, loss, !losesQuorum, healing != null && healing.heals());
        }
        return new WhatIf(
                lost, addresses, swarm, healing, services, List.copyOf(notesOn(cluster, loss, managers, placements)));
    }

    /** {@return the forecast as readable lines} */
    public String text() {
        List<String> tasks = services == null
                ? List.of()
                : services.isEmpty()
                        ? List.of("No service loses a task.")
                        : services.stream().map(ServiceForecast::text).toList();
        return "If you lose " + String.join(" and ", lost) + " now:\n"
                + section(
                        "Addresses",
                        addresses.stream().map(AddressForecast::text).toList())
                + section(
                        "Swarm",
                        Stream.concat(
                                        Stream.ofNullable(swarm).map(SwarmForecast::text),
                                        Stream.ofNullable(healing).map(HealingForecast::text))
                                .toList())
                + section("Services", tasks) + section("Note", notes);
    }

    private static String section(String title, List<String> lines) {
        return lines.isEmpty()
                ? ""
                : "\n" + title + "\n" + String.join("\n", lines).indent(2);
    }

    /** What the forecast can't know, and what to mend before a loss. */
    private static Set<String> notesOn(
            ClusterReport cluster, SimulatedLoss loss, List<Manager> managers, @Nullable Placements placements) {
        Set<String> notes = new LinkedHashSet<>();
        Set<String> hosts = new HashSet<>();
        for (ClusterReport.Agent agent : cluster.agents()) {
            String host = agent.name();
            if (!hosts.add(host)) {
                notes.add("Several hosts are called " + host
                        + ", so this forecast may be wrong. Give each its own holdfast.node.");
            }
            if (agent.status() == null && !loss.isLost(host)) {
                notes.add(host + " is not responding, so it does not count as a host that can take an address.");
            }
            if (managers.isEmpty()
                    && agent.swarm().filter(it -> !it.nodeId().isEmpty()).isPresent()) {
                notes.add("No agent sees a leader of the Swarm now. Ask a manager: sudo holdfast heal status");
            }
            if (agent.instances().stream()
                    .flatMap(instance -> instance.trackers().stream())
                    .anyMatch(tracker -> tracker.kind() != TrackerKind.INTERFACE)) {
                notes.add("This assumes that tracked scripts and checks keep their results.");
            }
        }
        if (managers.stream().anyMatch(manager -> loss.isOnLostNetwork(SwarmForecast.address(manager)))) {
            notes.add("Tasks on different nodes can't reach each other without the Swarm's network.");
        }
        if (placements == null && !managers.isEmpty()) {
            notes.add("This host can't list the services. To see what becomes of them, run this on a manager.");
        }
        cluster.findings().forEach(finding -> {
            switch (finding.code()) {
                case TWO_MASTERS, ADDRESS_CONFLICT, ADVERTS_REFUSED ->
                    notes.add(
                            "Some hosts don't hear each other now, so this forecast may be wrong. See: holdfast status");
                case DATA_NOT_PINNED -> notes.add(withRemedy(finding.text(), finding));
                case HEALING_BLOCKED ->
                    notes.add(withRemedy(finding.host().orElse("") + ": " + finding.text(), finding));
                default -> {}
            }
        });
        return notes;
    }

    private static String withRemedy(String text, Finding finding) {
        return finding.remedy().isEmpty() ? text : text + " To fix it: " + String.join("; ", finding.remedy());
    }
}
