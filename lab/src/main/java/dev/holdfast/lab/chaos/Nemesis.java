package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.WebPages;
import dev.holdfast.lab.chaos.Step.Verb;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Shop;
import dev.holdfast.swarm.core.reason.Reason;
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
import org.awaitility.core.ConditionTimeoutException;

/**
 * Injects the faults of the chaos test, by running a recipe (a list of {@link Step}s). The name comes from Jepsen.
 * Unlike the {@link Checker}, it may read the agents' journals, to time its faults.
 */
final class Nemesis {

    /** How long to wait for an event that other faults may have ruled out. */
    private static final Duration UNTIL_LIMIT = Duration.ofMinutes(2);

    /** A failover only takes a few seconds. The rest is a margin for a busy machine. */
    private static final Duration FAILOVER_LIMIT = Duration.ofSeconds(30);

    /** How long a host waits after three consecutive forced recoveries before it begins another. */
    private static final Duration COOLDOWN = Duration.ofMinutes(10);

    private final ChaosCluster cluster;
    private final Checker checker;

    /** The steps that end the current faults, oldest fault first. */
    private final List<Step> repairs = new ArrayList<>();

    /** The boots and agent restarts that are under way. */
    private final Map<String, CompletableFuture<Void>> starts = new HashMap<>();

    private final List<Duration> forceDelays = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    /** When the latest fault that needs a repair was injected. */
    private Instant lastFault = Instant.now();

    private ChaosCluster.Disturbance lastPartition = new ChaosCluster.Disturbance(lastFault, new Step(Verb.PARTITION));

    Nemesis(ChaosCluster cluster, Checker checker) {
        this.cluster = cluster;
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
        // Docker does not restart the standalone container after its daemon was killed, so do that as an operator
        // would.
        if (recipe.stream()
                .anyMatch(step ->
                        step.verb() == Verb.KILL_DOCKER && step.arguments().contains(ChaosCluster.STANDALONE_HOST))) {
            await(
                    "the standalone container to start",
                    Checker.RECOVERY_LIMIT,
                    cluster::startStandaloneContainerAfterCrash);
        }
        return new Episode(begun, lastStep, List.copyOf(forceDelays), List.copyOf(failures));
    }

    private void perform(Step step) {
        cluster.note(step.toString());
        List<String> arguments = step.arguments();
        switch (step.verb()) {
            case WAIT -> holdsFor("time to pass", Duration.ofSeconds(Long.parseLong(arguments.getFirst())), () -> true);
            case UNTIL -> await(arguments.getFirst(), arguments.subList(1, arguments.size()));
            case CATALOG -> moveCatalog(arguments.getFirst());
            case PARTITION -> partition(step);
            case REUNITE -> reunite(step);
            case KEEP -> keep(arguments.getFirst());
            case DEPLOY -> deploy(arguments.isEmpty() ? ChaosCluster.MANAGERS : arguments);
            default -> (arguments.isEmpty() ? vipOwners() : arguments).forEach(host -> perform(step.verb(), host));
        }
    }

    /** Injects or repairs a fault on one host, and keeps track of the repairs that are still due. */
    private void perform(Verb verb, String host) {
        // First wait for any boot or agent restart on this host to finish.
        Optional.ofNullable(starts.remove(host)).ifPresent(CompletableFuture::join);
        cluster.disturbances.add(new ChaosCluster.Disturbance(Instant.now(), new Step(verb, host)));
        repairs.remove(new Step(verb, host));
        verb.repair().ifPresent(repair -> {
            repairs.add(new Step(repair, host));
            lastFault = Instant.now();
        });
        Runnable action = () -> cluster.host(host).perform(verb);
        // Starts run in the background, so that the following steps can hit the cluster while they are under way.
        if (verb == Verb.ON || verb == Verb.KILL_AGENT) {
            starts.put(
                    host, CompletableFuture.runAsync(action, Thread.ofPlatform().daemon()::start));
        } else {
            action.run();
        }
    }

    private void partition(Step step) {
        lastFault = Instant.now();
        lastPartition = new ChaosCluster.Disturbance(lastFault, step);
        cluster.disturbances.add(lastPartition);
        repairs.add(new Step(Verb.REUNITE));
        cluster.partition(step.arguments());
    }

    private void reunite(Step step) {
        // Every host returns to the other side, and either side may be the one that remains.
        cluster.disturbances.add(
                new ChaosCluster.Disturbance(Instant.now(), new Step(Verb.REUNITE, ChaosCluster.HOSTS)));
        repairs.remove(step);
        cluster.reunite();
    }

    /** Resolves a conflict in favor of this host, which gives up what the other side changed during the partition. */
    private void keep(String kept) {
        ChaosHost host = cluster.host(kept);
        if (!await("the conflict", UNTIL_LIMIT, () -> host.holdfast("status").contains("[swarm-diverged"))) {
            return;
        }
        cluster.note(host.holdfast("heal keep " + kept + " --yes"));
        List<String> minority = lastPartition.step().arguments();
        cluster.changes.removeIf(change ->
                change.at().isAfter(lastPartition.at()) && minority.contains(change.host()) != minority.contains(kept));
    }

    /** Deploys a new release through the first of these managers that is intact and has a leader. */
    private void deploy(List<String> managers) {
        Optional<Engine> available = intact(managers).stream()
                .map(cluster::engine)
                .filter(manager -> !Swarm.nodes(manager).isEmpty())
                .findFirst();
        Instant begun = Instant.now();
        boolean accepted = available.map(cluster::deployNewRelease).orElse(false);
        // A deploy that Docker rejected must not explain a violation.
        if (accepted) {
            cluster.disturbances.add(new ChaosCluster.Disturbance(begun, new Step(Verb.DEPLOY)));
        }
        cluster.note(accepted ? "deployed" : "Docker did not accept the deploy");
    }

    /** Moves the catalog service to the host with a temporary constraint, so that Swarm can reschedule it later. */
    private void moveCatalog(String host) {
        cluster.disturbances.add(new ChaosCluster.Disturbance(Instant.now(), new Step(Verb.CATALOG, host)));
        cluster.placeCatalog(Optional.of(host));
        await(
                "the catalog on " + host,
                UNTIL_LIMIT,
                () -> WebPages.read(cluster.client, AgentCluster.VIP, "/" + Shop.CATALOG)
                        .equals(host));
        cluster.placeCatalog(Optional.empty());
        perform(new Step(Verb.WAIT, "3"));
    }

    /** Waits for one of the events that {@link Verb#UNTIL} describes, on the named hosts or else on any host. */
    private void await(String event, List<String> named) {
        List<String> hosts = named.isEmpty() ? ChaosCluster.HOSTS : named;
        switch (event) {
            case "whole" ->
                await(
                        event,
                        Checker.RECOVERY_LIMIT,
                        () -> checker.findSwarmFaults().isEmpty());
            case "healthy" -> await(event, Checker.RECOVERY_LIMIT, this::isHealthy);
            case "failover" -> awaitFailover();
            case "down" -> await(event, UNTIL_LIMIT, () -> isMarkedDown(hosts.getFirst()));
            case "force" -> awaitForce(hosts);
            default -> await(event, UNTIL_LIMIT, () -> findBegin(event, hosts).isPresent());
        }
    }

    private boolean isHealthy() {
        return running(ChaosCluster.HOSTS).equals(ChaosCluster.HOSTS)
                && checker.findFaults().isEmpty();
    }

    private void awaitFailover() {
        boolean served = await(
                "failover",
                FAILOVER_LIMIT,
                () -> !intact(vipOwners()).isEmpty()
                        && !WebPages.read(cluster.client, AgentCluster.VIP, WebPages.NAME)
                                .isEmpty());
        if (!served) {
            failures.add("no intact host served the VIP within %d s".formatted(FAILOVER_LIMIT.toSeconds()));
        }
    }

    private List<String> vipOwners() {
        return running(ChaosCluster.HOSTS).stream()
                .filter(host -> cluster.host(host).ownsVip())
                .toList();
    }

    private boolean isMarkedDown(String host) {
        return intact(ChaosCluster.MANAGERS).stream()
                .map(cluster::engine)
                .limit(1)
                .flatMap(manager -> Swarm.nodes(manager).stream())
                .anyMatch(node -> node.name().equals(host) && node.state().equals("down"));
    }

    private void awaitForce(List<String> hosts) {
        // Only Holdfast has a journal that shows the forced recovery. For other tools, this just waits for a while.
        boolean expected = cluster.testbed.tool() == FailoverTool.HOLDFAST;
        Duration limit = expected ? Checker.RECOVERY_LIMIT : UNTIL_LIMIT;
        BooleanSupplier hasBegun = () -> findBegin("force", hosts).isPresent();
        // Episodes follow each other so closely that they can trigger the cooldown. The recovery must then begin when
        // the cooldown ends.
        if (!await("force", limit, hasBegun) && expected && hasEnteredCooldown(hosts)) {
            await("force after the cooldown", COOLDOWN, hasBegun);
            limit = limit.plus(COOLDOWN);
        }
        Optional<Instant> begin = findBegin("force", hosts);
        if (begin.isPresent()) {
            forceDelays.add(lastFault.until(begin.get()));
        } else if (expected) {
            failures.add("no forced recovery began within %d s".formatted(limit.toSeconds()));
        }
    }

    private boolean hasEnteredCooldown(List<String> hosts) {
        return running(hosts).stream()
                .map(cluster::readJournal)
                .anyMatch(journal -> JournalEntry.hasDecision(journal, Reason.COOLDOWN.label(), lastFault));
    }

    /** Returns whether the condition came true in time. */
    private boolean await(String what, Duration limit, BooleanSupplier condition) {
        try {
            waitFor(what, limit).until(condition::getAsBoolean);
            return true;
        } catch (LabException | ConditionTimeoutException e) {
            cluster.note("continuing: " + e.getMessage());
            return false;
        }
    }

    /** Returns when one of these hosts first began the action after the latest fault. */
    private Optional<Instant> findBegin(String action, List<String> hosts) {
        return cluster.operationsSince(lastFault, running(hosts)).stream()
                .filter(entry ->
                        entry.action().equals(action) && !entry.result().equals("canceled"))
                .map(JournalEntry::begun)
                .min(Instant::compareTo);
    }

    /** Returns the hosts that have no fault, except perhaps a stopped agent. */
    private List<String> intact(List<String> hosts) {
        return hosts.stream()
                .filter(host -> dueRepairs(host).allMatch(Verb.START_AGENT::equals))
                .toList();
    }

    /** Returns the hosts that are neither off, booting nor suspended. */
    private List<String> running(List<String> hosts) {
        return hosts.stream()
                .filter(host -> dueRepairs(host).noneMatch(repair -> repair == Verb.ON || repair == Verb.RESUME))
                .filter(host -> Optional.ofNullable(starts.get(host))
                        .map(CompletableFuture::isDone)
                        .orElse(true))
                .toList();
    }

    private Stream<Verb> dueRepairs(String host) {
        return repairs.stream()
                .filter(repair -> repair.arguments().contains(host))
                .map(Step::verb);
    }
}
