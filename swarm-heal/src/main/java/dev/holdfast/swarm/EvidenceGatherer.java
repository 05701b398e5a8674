package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.condition.Situation.Evidence;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Probes managers, witnesses and the other agents in parallel. Remembers who answered when, so that sightings cover the
 * whole hold. Healer thread only.
 */
final class EvidenceGatherer {

    /** Longer than another agent's own probe takes. */
    static final Duration REACH_WITHIN = Duration.ofSeconds(2);

    /** Longer than the gap from a lost packet, shorter than any real outage. */
    static final Duration MIN_OUTAGE = Duration.ofSeconds(5);

    /**
     * A host that answered in some way counts as alive for this long: over a bad link one answer in a hundred may
     * arrive.
     */
    private static final Duration HIDDEN_EXPIRY = Duration.ofSeconds(30);

    /** The running probes of one manager; {@code asked} holds those by other agents. */
    private record Probe(
            CompletableFuture<ManagerProbe.Outcome> direct, Map<String, CompletableFuture<PeerReply>> asked) {}

    private static final Duration LEARN_EVERY = Duration.ofMinutes(1);

    private record Route(Endpoint manager, LocalAddresses.@Nullable Source source) {}

    /** The probes read it on their own threads. */
    private final Set<Route> workingRoutes = ConcurrentHashMap.newKeySet();

    private @Nullable Long learnedNanos;
    private final HealDependencies dependencies;
    private final Executor executor;
    private final Map<Endpoint, Evidence.Sighting> sightings = new HashMap<>();
    /** Since when each manager has been silent. */
    private final Map<Endpoint, Long> silentSince = new HashMap<>();

    /** Managers whose raft port is silent while their host answers, with the time of the last answer. */
    private final Map<Endpoint, Long> hidden = new HashMap<>();

    private @Nullable Evidence latest;

    /** Since when a witness has not answered on the Swarm's network. */
    private volatile @Nullable Long cutOffNanos;

    EvidenceGatherer(HealDependencies dependencies, Executor executor) {
        this.dependencies = dependencies;
        this.executor = executor;
    }

    @Nullable
    Evidence latest() {
        return latest;
    }

    /** Drops the latest result but keeps the sightings. */
    void expire() {
        latest = null;
    }

    /** {@return whether a witness was silent when it was last asked; may be called from any thread} */
    boolean isCutOff() {
        return cutOffNanos != null;
    }

    /** Drops the results of all probes, but remembers that this host is cut off. */
    void forget() {
        latest = null;
        sightings.clear();
        silentSince.clear();
        hidden.clear();
    }

    /**
     * Runs all probes once, within about two seconds.
     *
     * @param swarmAddress the address by which the Swarm knows this node, null if it is not known
     * @param agents these probe the managers too, as in the SWIM protocol; one success counts as an answer
     * @return whether this host was cut off until now, so that the managers' silence proved nothing
     */
    boolean gather(
            RaftMembership membership,
            List<Witness> witnesses,
            @Nullable InetAddress swarmAddress,
            List<String> agents) {
        long started = dependencies.clock().nanos();
        List<Endpoint> endpoints = membership.others().stream()
                .map(Manager::endpoint)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        Map<Endpoint, Probe> probes = new HashMap<>();
        endpoints.forEach(e -> probes.put(e, probe(e, witnesses.isEmpty() ? null : swarmAddress, agents)));
        List<CompletableFuture<WitnessProbe.Answer>> answers = witnesses.stream()
                .map(w -> start(() -> dependencies.witnesses().ask(w, swarmAddress)))
                .toList();
        sightings.keySet().retainAll(endpoints);
        silentSince.keySet().retainAll(endpoints);
        hidden.keySet().retainAll(endpoints);
        probes.forEach((endpoint, probe) -> recordResult(endpoint, probe, started));
        hidden.values().removeIf(answered -> started - answered >= HIDDEN_EXPIRY.toNanos());
        List<WitnessProbe.Answer> witnessAnswers = answers.stream()
                .map(EvidenceGatherer::await)
                .filter(Objects::nonNull)
                .toList();
        latest = new Evidence(started, sightings, hidden.keySet(), witnessAnswers);
        if (witnesses.isEmpty()) {
            return false;
        }
        Long since = cutOffNanos;
        boolean cutOff = witnessAnswers.stream()
                        .filter(answer -> answer.outcome() == WitnessProbe.Outcome.ANSWERED)
                        .count()
                < witnesses.size();
        cutOffNanos = cutOff ? Objects.requireNonNullElse(since, started) : null;
        return !cutOff && since != null && started - since >= MIN_OUTAGE.toNanos();
    }

    private Probe probe(Endpoint endpoint, @Nullable InetAddress own, List<String> agents) {
        Peers peers = dependencies.peers();
        Map<String, CompletableFuture<PeerReply>> asked = new LinkedHashMap<>();
        agents.forEach(agent ->
                asked.put(agent, start(() -> peers.ask(agent, new PeerRequest.Reach(endpoint), REACH_WITHIN))));
        return new Probe(start(() -> ask(endpoint, own)), asked);
    }

    /** A witness proves only that the Swarm's interface works. Silence on another route, such as a bridge or a VPN, proves nothing. */
    private ManagerProbe.Outcome ask(Endpoint manager, @Nullable InetAddress own) {
        ManagerProbe.Outcome outcome = dependencies.managers().ask(manager);
        return outcome == ManagerProbe.Outcome.SILENT && unprovenRoute(manager, own) != null
                ? ManagerProbe.Outcome.HIDDEN
                : outcome;
    }

    /**
     * While there is a leader, learns which managers answer over a non-Swarm interface.
     */
    void learn(@Nullable SwarmSnapshot snapshot) {
        if (snapshot == null || snapshot.state() != SwarmState.HAS_LEADER) {
            learnedNanos = null;
            return;
        }
        cutOffNanos = null;
        if (learnedNanos != null && snapshot.observedNanos() - learnedNanos < LEARN_EVERY.toNanos()) {
            return;
        }
        learnedNanos = snapshot.observedNanos();
        for (Manager manager : snapshot.reachedManagers()) {
            Endpoint endpoint = manager.endpoint();
            Route route =
                    endpoint == null ? null : unprovenRoute(endpoint, AdvertiseAddress.literal(snapshot.nodeAddress()));
            if (route != null && dependencies.managers().answers(route.manager())) {
                workingRoutes.add(route);
            }
        }
    }

    /** {@return the route to a manager if it leaves the Swarm's interface and has never worked; otherwise null} */
    private @Nullable Route unprovenRoute(Endpoint manager, @Nullable InetAddress own) {
        InetAddress address = AdvertiseAddress.literal(manager.host());
        if (own == null || address == null || !dependencies.addresses().lacksRouteVia(address, own)) {
            return null;
        }
        Route route = new Route(manager, dependencies.addresses().sourceFor(address));
        return workingRoutes.contains(route) ? null : route;
    }

    private void recordResult(Endpoint endpoint, Probe probe, long started) {
        ManagerProbe.Outcome direct = await(probe.direct());
        if (direct == ManagerProbe.Outcome.HIDDEN) {
            hidden.put(endpoint, started);
        }
        if (direct == ManagerProbe.Outcome.ANSWERS) {
            answered(endpoint, started, "");
            return;
        }
        for (var asked : probe.asked().entrySet()) {
            if (await(asked.getValue()) instanceof PeerReply.Reached(boolean answers) && answers) {
                answered(endpoint, started, asked.getKey());
                return;
            }
        }
        silentSince.putIfAbsent(endpoint, started);
        if (direct == null) {
            // The probe itself failed: the manager counts as not asked.
            sightings.remove(endpoint);
        } else {
            sightings.putIfAbsent(endpoint, Evidence.Sighting.NEVER);
        }
    }

    private void answered(Endpoint endpoint, long now, String reporter) {
        hidden.remove(endpoint);
        Long silent = silentSince.remove(endpoint);
        Long back = silent != null && now - silent >= MIN_OUTAGE.toNanos()
                ? Long.valueOf(now)
                : sightings.getOrDefault(endpoint, Evidence.Sighting.NEVER).backNanos();
        sightings.put(endpoint, new Evidence.Sighting(true, now, back, reporter));
    }

    private <T> CompletableFuture<T> start(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, executor);
    }

    private static <T> @Nullable T await(CompletableFuture<T> answer) {
        try {
            return answer.get(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("Swarm: a probe failed: {}", e.toString());
            return null;
        }
    }
}
