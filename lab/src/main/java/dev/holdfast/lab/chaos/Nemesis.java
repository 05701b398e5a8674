package dev.holdfast.lab.chaos;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Await;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.Link;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.WebPages;
import dev.holdfast.lab.chaos.Step.Verb;
import dev.holdfast.lab.shop.Machines;
import dev.holdfast.lab.shop.Shop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Carries out recipes. Unlike the {@link Judge}, it may read the agents' journals, to time its faults. */
final class Nemesis {

    /** A moment that does not come within this time is skipped: other faults may have ruled it out. */
    private static final Duration UNTIL_LIMIT = Duration.ofMinutes(2);

    private final ChaosCluster cluster;
    private final Machines machines;
    private final Judge judge;

    /** The steps that end the current faults, oldest fault first. */
    private final List<Step> repairs = new ArrayList<>();

    private final Map<Dockerd, CompletableFuture<Void>> boots = new HashMap<>();

    /** What each journal held at the latest fault. */
    private final Map<String, Set<String>> earlierEntries = new HashMap<>();

    Nemesis(ChaosCluster cluster, Judge judge) {
        this.cluster = cluster;
        this.machines = cluster.machines;
        this.judge = judge;
    }

    /** Runs the steps, repairs what they leave broken, and returns the time of the last step. */
    Instant run(List<Step> recipe) {
        recipe.forEach(this::perform);
        List.copyOf(repairs).reversed().forEach(this::perform);
        Instant end = Instant.now();
        boots.values().forEach(CompletableFuture::join);
        return end;
    }

    private void perform(Step step) {
        cluster.note(step.toString());
        List<String> arguments = step.arguments();
        switch (step.verb()) {
            case WAIT ->
                Await.holdsFor("time to pass", Duration.ofSeconds(Long.parseLong(arguments.getFirst())), () -> true);
            case UNTIL -> await(arguments.getFirst(), arguments.subList(1, arguments.size()));
            case CATALOG -> moveCatalog(arguments.getFirst());
            case DEPLOY -> deploy(arguments.isEmpty() ? ChaosCluster.MANAGERS : arguments);
            default -> arguments.forEach(host -> perform(step.verb(), host));
        }
    }

    private void perform(Verb verb, String host) {
        Dockerd engine = cluster.engine(host);
        Optional.ofNullable(boots.remove(engine)).ifPresent(CompletableFuture::join);
        repairs.remove(new Step(verb, host));
        verb.repair().ifPresent(repair -> {
            repairs.add(new Step(repair, host));
            ChaosCluster.HOSTS.forEach(
                    each -> earlierEntries.put(each, journal(each).collect(Collectors.toSet())));
        });
        Link link = engine.host().link();
        switch (verb) {
            case OFF -> machines.powerOff(List.of(engine));
            case SHUTDOWN -> machines.shutDown(engine);
            case ON ->
                boots.put(
                        engine,
                        CompletableFuture.runAsync(
                                () -> machines.powerOn(List.of(engine)),
                                Thread.ofPlatform().daemon()::start));
            case CUT -> link.cut();
            case MEND -> link.restore();
            case UNPLUG -> link.unplug();
            case PLUG -> link.plug();
            case PAUSE -> machines.suspend(engine);
            case RESUME -> machines.resume(engine);
            case KILL_DOCKER -> engine.restartDaemon("KILL");
            case RESTART_DOCKER -> engine.restartDaemon("TERM");
            case KILL_AGENT -> machines.toolOf(engine).close();
            case STOP_AGENT -> machines.stopTool(engine);
            case START_AGENT -> machines.startTool(engine);
            default -> throw new IllegalArgumentException(verb + " is not done to a host");
        }
    }

    private void deploy(List<String> managers) {
        boolean accepted = connected(managers)
                .filter(manager -> !Swarm.nodes(manager).isEmpty())
                .findFirst()
                .map(cluster::deployNewRelease)
                .orElse(false);
        cluster.note(accepted ? "deployed" : "Docker did not accept the deploy");
    }

    private void moveCatalog(String host) {
        cluster.placeCatalog(Optional.of(host));
        await(
                "the catalog on " + host,
                () -> WebPages.read(cluster.client, AgentCluster.VIP, "/" + Shop.CATALOG)
                        .equals(host));
        cluster.placeCatalog(Optional.empty());
        perform(new Step(Verb.WAIT, "3"));
    }

    private void await(String moment, List<String> hosts) {
        await(moment, () -> switch (moment) {
            case "whole" -> judge.findSwarmFaults().isEmpty();
            case "down" ->
                connected(ChaosCluster.MANAGERS)
                        .limit(1)
                        .flatMap(manager -> Swarm.nodes(manager).stream())
                        .anyMatch(node ->
                                hosts.contains(node.name()) && node.state().equals("down"));
            default -> (hosts.isEmpty() ? ChaosCluster.HOSTS : hosts).stream().anyMatch(host -> hasBegun(moment, host));
        });
    }

    private void await(String what, BooleanSupplier condition) {
        try {
            Await.until(what, UNTIL_LIMIT, condition);
        } catch (LabException e) {
            cluster.note("going on: " + e.getMessage());
        }
    }

    private boolean hasBegun(String action, String host) {
        return journal(host)
                .anyMatch(line -> line.contains("\"action\":\"" + action + "\"")
                        && !earlierEntries.getOrDefault(host, Set.of()).contains(line));
    }

    private Stream<String> journal(String host) {
        return cluster.engine(host).host().read("state/heal-journal.jsonl").lines();
    }

    private Stream<Dockerd> connected(List<String> hosts) {
        return hosts.stream()
                .filter(host -> repairs.stream()
                        .noneMatch(repair -> repair.verb() != Verb.START_AGENT
                                && repair.arguments().contains(host)))
                .map(cluster::engine);
    }
}
