package dev.holdfast.lab.chaos;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Await;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.Link;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.WebPages;
import dev.holdfast.lab.chaos.Step.Verb;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Machines;
import dev.holdfast.lab.shop.Shop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Carries out recipes. Unlike the {@link Checker}, it may read the agents' journals, to time its faults. */
final class Nemesis {

    /** How long to wait for an event that other faults may have ruled out. */
    private static final Duration UNTIL_LIMIT = Duration.ofMinutes(2);

    /** {@code RestartSec} in holdfast.service. */
    private static final Duration RESTART_DELAY = Duration.ofSeconds(1);

    private final ChaosCluster cluster;
    private final Machines machines;
    private final Checker checker;

    /** The steps that end the current faults, oldest fault first. */
    private final List<Step> repairs = new ArrayList<>();

    /** The boots and agent restarts that are under way. */
    private final Map<Dockerd, CompletableFuture<Void>> starts = new HashMap<>();

    private final List<Duration> forceDelays = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    /** When the latest fault that needs a repair was injected. */
    private Instant lastFault = Instant.now();

    Nemesis(ChaosCluster cluster, Checker checker) {
        this.cluster = cluster;
        this.machines = cluster.machines;
        this.checker = checker;
    }

    /** Runs the steps, and repairs what they leave broken. */
    Episode run(List<Step> recipe) {
        Instant begun = Instant.now();
        lastFault = begun;
        forceDelays.clear();
        failures.clear();
        recipe.forEach(this::perform);
        List.copyOf(repairs).reversed().forEach(this::perform);
        Instant lastStep = Instant.now();
        starts.values().forEach(CompletableFuture::join);
        return new Episode(begun, lastStep, List.copyOf(forceDelays), List.copyOf(failures));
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
        Optional.ofNullable(starts.remove(engine)).ifPresent(CompletableFuture::join);
        repairs.remove(new Step(verb, host));
        verb.repair().ifPresent(repair -> {
            repairs.add(new Step(repair, host));
            lastFault = Instant.now();
        });
        Link link = engine.host().link();
        switch (verb) {
            case OFF -> machines.powerOff(List.of(engine));
            case SHUTDOWN -> machines.shutDown(engine);
            case ON -> startInBackground(engine, () -> machines.powerOn(List.of(engine)));
            case CUT -> link.cut();
            case MEND -> link.restore();
            case UNPLUG -> link.unplug();
            case PLUG -> link.plug();
            case PAUSE -> machines.suspend(engine);
            case RESUME -> machines.resume(engine);
            case KILL_DOCKER -> engine.restartDaemon("KILL");
            case RESTART_DOCKER -> engine.restartDaemon("TERM");
            case KILL_AGENT -> {
                machines.toolOf(engine).close();
                startInBackground(engine, () -> {
                    Await.holdsFor("time to pass", RESTART_DELAY, () -> true);
                    machines.startTool(engine);
                });
            }
            case STOP_AGENT -> machines.stopTool(engine);
            case START_AGENT -> machines.startTool(engine);
            default -> throw new IllegalArgumentException(verb + " is not done to a host");
        }
    }

    private void startInBackground(Dockerd engine, Runnable start) {
        starts.put(engine, CompletableFuture.runAsync(start, Thread.ofPlatform().daemon()::start));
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
                UNTIL_LIMIT,
                () -> WebPages.read(cluster.client, AgentCluster.VIP, "/" + Shop.CATALOG)
                        .equals(host));
        cluster.placeCatalog(Optional.empty());
        perform(new Step(Verb.WAIT, "3"));
    }

    private void await(String event, List<String> named) {
        List<String> hosts = named.isEmpty() ? ChaosCluster.HOSTS : named;
        switch (event) {
            case "whole" ->
                await(
                        event,
                        Checker.RECOVERY_LIMIT,
                        () -> checker.findSwarmFaults().isEmpty());
            case "down" -> await(event, UNTIL_LIMIT, () -> isMarkedDown(hosts.getFirst()));
            case "force" -> awaitForce(hosts);
            default -> await(event, UNTIL_LIMIT, () -> findBegin(event, hosts).isPresent());
        }
    }

    private boolean isMarkedDown(String host) {
        return connected(ChaosCluster.MANAGERS)
                .limit(1)
                .flatMap(manager -> Swarm.nodes(manager).stream())
                .anyMatch(node -> node.name().equals(host) && node.state().equals("down"));
    }

    private void awaitForce(List<String> hosts) {
        // Only Holdfast has a journal. Another tool just gets the time to act.
        boolean expected = cluster.tool == FailoverTool.HOLDFAST;
        Duration limit = expected ? Checker.RECOVERY_LIMIT : UNTIL_LIMIT;
        await("force", limit, () -> findBegin("force", hosts).isPresent());
        Optional<Instant> begin = findBegin("force", hosts);
        if (begin.isPresent()) {
            forceDelays.add(lastFault.until(begin.get()));
        } else if (expected) {
            failures.add("no forced recovery began within %d s".formatted(limit.toSeconds()));
        }
    }

    private void await(String what, Duration limit, BooleanSupplier condition) {
        try {
            Await.until(what, limit, condition);
        } catch (LabException e) {
            cluster.note("going on: " + e.getMessage());
        }
    }

    /** Returns when one of these hosts first began the action after the latest fault. */
    private Optional<Instant> findBegin(String action, List<String> hosts) {
        return cluster.operationsSince(lastFault, hosts).stream()
                .filter(entry ->
                        entry.action().equals(action) && !entry.result().equals("cancelled"))
                .map(JournalEntry::begun)
                .min(Instant::compareTo);
    }

    private Stream<Dockerd> connected(List<String> hosts) {
        return hosts.stream()
                .filter(host -> repairs.stream()
                        .noneMatch(repair -> repair.verb() != Verb.START_AGENT
                                && repair.arguments().contains(host)))
                .map(cluster::engine);
    }
}
