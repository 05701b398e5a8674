package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.Router.Mode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that random host failures have the outcome that {@code holdfast whatif} predicted. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class WhatIfOnHostsTest {
    private static JsonNode whatIf(AgentProcess agent, List<Host> lost) {
        String addresses = lost.stream().map(Host::address).collect(Collectors.joining(","));
        return agent.json("whatif", "--lose", addresses, "--json");
    }

    private static List<Host> some(List<Host> hosts, int count, Random random) {
        List<Host> shuffled = new ArrayList<>(hosts);
        Collections.shuffle(shuffled, random);
        return new ArrayList<>(shuffled.subList(0, count));
    }

    private static void awaitOwners(Lab lab, JsonNode forecast, List<Host> lost) {
        waitFor("the owners of " + forecast)
                .until(
                        () -> lab.ownersOf(Router.VIP).stream()
                                .filter(host -> !lost.contains(host))
                                .map(Host::name)
                                .toList(),
                        equalTo(forecast.at("/addresses/0/holders")
                                .valueStream()
                                .map(JsonNode::asText)
                                .toList()));
    }

    @Test
    void predictsNextOwner(Lab lab) {
        Random random = new Random(1);
        List<Host> hosts = Stream.of("a", "b", "c", "d").map(lab::host).toList();
        List<Host> ranked = some(hosts, hosts.size(), random);
        List<AgentProcess> agents = ranked.stream()
                .map(host -> AgentProcess.start(
                        host,
                        Router.of(Mode.V3_FAST, 200 - 20 * ranked.indexOf(host)).holdfast(host)
                                + AgentCluster.sameSecret(host)))
                .toList();
        for (int round = 0; round < 4; round++) {
            lab.awaitSoleOwner(ranked.getFirst(), Router.VIP, LIMIT);
            waitFor("hosts in view")
                    .until(
                            () -> agents.getFirst()
                                    .json("status", "--all", "--json")
                                    .findValues("status")
                                    .size(),
                            equalTo(hosts.size()));
            List<Host> lost = some(hosts, 1 + random.nextInt(3), random);
            JsonNode forecast = whatIf(agents.getFirst(), lost);

            lost.forEach(host -> host.link().cut());
            awaitOwners(lab, forecast, lost);
            lost.forEach(host -> host.link().restore());
        }
    }

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    void predictsQuorumHealingAndServices(int seed, Lab lab) throws Exception {
        SwarmTrial.run("whatif, seed " + seed, lab, SwarmTrial.Setup.of(3), trial -> {
            Dockerd first = trial.manager(1);
            first.docker("node", "update", "--label-add", "disk=ssd", "m2");
            Swarm.createWebService(first, "pinned", List.of("--constraint", "node.labels.disk==ssd"));
            Swarm.createWebService(first, "free", List.of());
            for (String service : List.of("pinned", "free", "web")) {
                waitFor(service + " to run", SwarmTrial.RAFT).until(() -> runs(service, trial.managers()));
            }
            trial.managers()
                    .forEach(engine -> waitFor("the witnesses to be asked")
                            .until(() -> !trial.agent(engine)
                                    .status()
                                    .at("/swarm/witnesses")
                                    .isEmpty()));
            List<Host> lost =
                    some(SwarmCluster.hosts(trial.managers()), seed % 3 == 0 ? 1 : 2, new Random(seed * 7919L));
            if (seed % 3 == 2) {
                lost.add(trial.cluster().gateway());
            }
            List<Dockerd> left = trial.managers().stream()
                    .filter(engine -> !lost.contains(engine.host()))
                    .toList();
            JsonNode forecast = whatIf(trial.agent(first), lost);
            System.out.println(forecast);

            lost.forEach(host -> host.link().cut());

            awaitOwners(lab, forecast, lost);
            AgentProcess master = trial.agent(left.getFirst());
            String plan = forecast.at("/healing/plan").asText();
            switch (plan) {
                case "force" ->
                    waitFor("the forced recovery", SwarmTrial.REJOIN).until(() -> master.forceCalls() > 0);
                case "refuse" ->
                    master.awaitRefusal(forecast.at("/healing/reason").asText(), SwarmTrial.REJOIN);
                default -> SwarmCluster.awaitLeader(left, SwarmTrial.RAFT);
            }
            Set<String> stopped = forecast.path("services")
                    .valueStream()
                    .filter(service -> service.path("outcome").asText().startsWith("no-"))
                    .map(service -> service.path("name").asText())
                    .collect(Collectors.toSet());
            Supplier<Set<String>> withoutTask = () -> Stream.of("pinned", "free", "web")
                    .filter(name -> !runs(name, left))
                    .collect(Collectors.toSet());
            trial.waitOutDelay();
            waitFor("services without a task", SwarmTrial.REJOIN).until(withoutTask::get, equalTo(stopped));
            trial.assertForces(plan.equals("force") ? 1 : 0);
        });
    }

    private static boolean runs(String service, List<Dockerd> engines) {
        return engines.stream()
                // A recovery restarts Docker, which then lists nothing.
                .flatMap(engine -> engine.get("/containers/json").valueStream())
                .anyMatch(container -> container.at("/Names/0").asText().startsWith("/" + service + "."));
    }
}
