package dev.holdfast.agent.whatif;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Predicts a loss step by step: the addresses, the quorum, healing, the services. */
public final class WhatIf {

    private static final ObjectMapper JSON = new ObjectMapper();

    private WhatIf() {}

    /**
     * Makes the forecast.
     *
     * @param lost names or addresses of hosts and witnesses, prefixes or interface names of networks
     * @param cluster the status of all agents
     * @param placements null if this host's engine can't list the services
     * @return {@code lost}, {@code addresses} and {@code notes}; {@code swarm}, {@code healing} and {@code services} where they apply
     * @throws IllegalArgumentException if something in {@code lost} is not known
     */
    public static ObjectNode forecast(List<String> lost, JsonNode cluster, @Nullable Placements placements) {
        List<Manager> managers = SwarmForecast.managers(cluster);
        Loss loss = new Loss(lost, cluster, managers, placements == null ? List.of() : placements.nodes());
        boolean losesQuorum =
                !managers.isEmpty() && !SwarmForecast.of(managers, loss).keepsQuorum();
        List<AddressForecast> addresses = SharedAddresses.of(cluster).stream()
                .map(shared -> AddressForecast.of(shared, loss, losesQuorum))
                .toList();
        Map<String, Object> answer = new LinkedHashMap<>();
        answer.put("lost", lost);
        answer.put("addresses", addresses);
        if (!managers.isEmpty()) {
            SwarmForecast swarm = SwarmForecast.of(managers, loss);
            answer.put("swarm", swarm);
            boolean healed = false;
            if (!swarm.keepsQuorum()) {
                HealingForecast healing = new HealingForecast("", "unknown", "", 0, ""); // TEMPORARY

                answer.put("healing", healing);
                healed = healing.heals();
            }
            if (placements != null) {
                placements.nodes().stream()
                        .filter(node -> swarm.keepsQuorum() && loss.hasNetworkOf(node.address()))
                        .filter(node -> managers.stream()
                                .noneMatch(manager -> manager.id().equals(node.id())))
                        .forEach(node -> loss.addNode(node.id()));
                answer.put("services", ServiceForecast.of(placements, loss, swarm.keepsQuorum(), healed));
            }
        }
        answer.put("notes", notes(cluster, loss, managers, placements));
        return JSON.valueToTree(answer);
    }

    /** {@return the forecast as readable lines} */
    public static String text(JsonNode forecast) {
        String lost = forecast.path("lost").valueStream().map(JsonNode::asText).collect(Collectors.joining(" and "));
        JsonNode services = forecast.path("services");
        return "If you lose " + lost + " now:\n"
                + section("Addresses", forecast.path("addresses").findValuesAsText("text"))
                + section(
                        "Swarm",
                        Stream.of("swarm", "healing")
                                .filter(forecast::has)
                                .map(part -> forecast.path(part).path("text").asText())
                                .toList())
                + section(
                        "Services",
                        services.isArray() && services.isEmpty()
                                ? List.of("No service loses a task.")
                                : services.findValuesAsText("text"))
                + section(
                        "Note",
                        forecast.path("notes")
                                .valueStream()
                                .map(JsonNode::asText)
                                .toList());
    }

    private static String section(String title, List<String> lines) {
        return lines.isEmpty()
                ? ""
                : "\n" + title + "\n" + String.join("\n", lines).indent(2);
    }

    /** What the forecast can't know. */
    private static Set<String> notes(
            JsonNode cluster, Loss loss, List<Manager> managers, @Nullable Placements placements) {
        Set<String> notes = new LinkedHashSet<>();
        Set<String> hosts = new HashSet<>();
        for (JsonNode agent : cluster.path("agents")) {
            String host = SharedAddresses.hostName(agent);
            if (!hosts.add(host)) {
                notes.add("Several hosts are called " + host
                        + ", so this forecast may be wrong. Give each its own holdfast.node.");
            }
            if (!agent.has("status") && !loss.has(host)) {
                notes.add(host + " is not responding, so it does not count as a host that can take an address.");
            }
            if (agent.at("/status/problems").findValuesAsText("code").stream()
                    .anyMatch(Set.of("address-conflict", "adverts-refused")::contains)) {
                notes.add("Some hosts don't hear each other now, so this forecast may be wrong. See: holdfast status");
            }
            if (agent.at("/status/swarm/state").asText().equals("HAS_LEADER")
                    && !agent.path("status").has("healing")) {
                notes.add(
                        host
                                + " has not asked its witnesses yet, so the forecast of healing may be wrong. Try again in ten seconds.");
            }
            if (managers.isEmpty() && !agent.at("/status/swarm/nodeId").asText().isEmpty()) {
                notes.add("No agent sees a leader of the Swarm now. Ask a manager: sudo holdfast heal status");
            }
            if (agent.at("/status/instances").findValuesAsText("kind").stream()
                    .anyMatch(kind -> !kind.equals("interface"))) {
                notes.add("This assumes that tracked scripts and checks keep their results.");
            }
        }
        if (managers.stream().anyMatch(manager -> loss.hasNetworkOf(SwarmForecast.address(manager)))) {
            notes.add("Tasks on different nodes can't reach each other without the Swarm's network.");
        }
        if (placements == null) {
            if (!managers.isEmpty()) {
                notes.add(
                        "This host can't list the services, and healing depends on them and their data. Run this on a manager.");
            }
        } else if (!SwarmForecast.of(managers, loss).keepsQuorum()
                || managers.stream().anyMatch(one -> one.leader() && !SwarmForecast.isReached(one, loss))) {
            placements.services().stream()
                    .map(Placements.Service::spec)
                    .filter(SwarmService::once)
                    .forEach(once -> notes.add(
                            once.name() + " must not run twice, so it may be frozen until there is a leader."));
        }
        return notes;
    }
}
