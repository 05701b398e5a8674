package dev.holdfast.agent.whatif;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.condition.Situation;
import dev.holdfast.swarm.condition.Situation.Evidence;
import dev.holdfast.swarm.condition.Situation.PeerEvidence;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.services.TaskMap;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A simulated quorum loss, as each surviving agent would see it. Time 0 is when Docker reports that there is no leader.
 *
 * @param survivors the status of each agent that still runs
 * @param holders the hosts that hold a virtual address after the loss
 * @param placements null if this host's engine can't list the services
 */
record SimulatedOutage(
        List<JsonNode> survivors,
        Set<String> holders,
        List<Manager> managers,
        @Nullable Placements placements,
        Loss loss) {

    List<JsonNode> masters() {
        return survivors.stream().filter(this::isMaster).toList();
    }

    /** {@return the input for one agent's healing conditions at that time} */
    Situation seenBy(JsonNode status, long nanos) {
        JsonNode healingFacts = status.path("healing");
        String id = nodeId(status);
        List<WitnessProbe.Answer> witnesses = witnesses(healingFacts);
        return new Situation(
                status.at("/swarm/enabled").asBoolean(),
                config(status, witnesses),
                0L,
                new SwarmSnapshot(
                        state(status),
                        "",
                        null,
                        id,
                        healingFacts.path("address").asText(),
                        managers,
                        List.of(),
                        null,
                        nanos),
                diagnosis(status),
                0,
                null,
                RaftMembership.of(id, managers, managers),
                new ClusterFacts("", healingFacts.path("autolock").asBoolean(), 0, null, 0),
                new Evidence(nanos, sightings(status, nanos), Set.of(), witnesses),
                peers(status),
                services(status),
                advertiseAddress(healingFacts),
                // As if the recent forces had just been made, which gives the longest cooldown.
                new ForceAttempts(Collections.nCopies(
                        Math.clamp(status.at("/swarm/attempts").asInt(), 0, 100),
                        new ForceAttempts.Call(0, ForceResult.SUCCESS, 0))),
                nanos);
    }

    /** {@return the refusal if the policy is quorum and too few agents are left to promise} */
    Optional<Plan> missingPromises(JsonNode status) {
        int agents = status.at("/peers/configured").asInt();
        long left = 1
                + status.at("/peers/agents")
                        .valueStream()
                        .filter(peer -> peer.path("counts").asBoolean()
                                && peer.path("connected").asBoolean())
                        .filter(peer -> !loss.has(peer.path("name").asText()))
                        .count();
        return mode(status) == HealMode.QUORUM && left <= agents / 2
                ? Optional.of(new Plan.Refuse(Reason.NO_MAJORITY, "agents left: " + left + " of " + agents))
                : Optional.empty();
    }

    private static HealConfig config(JsonNode status, List<WitnessProbe.Answer> witnesses) {
        HealConfig defaults = HealConfig.defaults();
        JsonNode healingFacts = status.path("healing");
        return new HealConfig(
                mode(status),
                Duration.ofMillis(
                        healingFacts.path("holdMillis").asLong(defaults.hold().toMillis())),
                witnesses.stream().map(WitnessProbe.Answer::witness).toList(),
                defaults.backoffMin(),
                defaults.backoffMax(),
                healingFacts.path("maxAttempts").asInt(defaults.maxAttempts()),
                Duration.ofMillis(healingFacts
                        .path("cooldownMillis")
                        .asLong(defaults.cooldown().toMillis())),
                defaults.bootGrace(),
                Duration.ofMillis(healingFacts
                        .path("patienceMillis")
                        .asLong(defaults.patience().toMillis())),
                List.of());
    }

    private List<WitnessProbe.Answer> witnesses(JsonNode healingFacts) {
        List<WitnessProbe.Answer> answers = new ArrayList<>();
        for (JsonNode reported : healingFacts.path("witnesses")) {
            String name = reported.path("name").asText();
            Witness witness = Objects.requireNonNullElse(Witness.parse(name), new Witness.Gateway());
            WitnessProbe.Outcome now = parseEnum(reported.path("outcome"), WitnessProbe.Outcome.SILENT);
            // A witness that counts is reached over the Swarm's network, and is lost with it.
            boolean lost = loss.has(name)
                    || (now == WitnessProbe.Outcome.ANSWERED
                            && loss.hasNetworkOf(healingFacts.path("address").asText()));
            answers.add(
                    lost
                            ? new WitnessProbe.Answer(witness, WitnessProbe.Outcome.SILENT, name)
                            : new WitnessProbe.Answer(
                                    witness, now, reported.path("detail").asText()));
        }
        return answers;
    }

    private Map<Endpoint, Evidence.Sighting> sightings(JsonNode status, long nanos) {
        Map<Endpoint, Evidence.Sighting> sightings = new HashMap<>();
        for (Manager manager : managers) {
            Endpoint endpoint = manager.endpoint();
            if (endpoint != null) {
                boolean answers = !isCutOff(status) && SwarmForecast.isReached(manager, loss);
                sightings.put(
                        endpoint, answers ? new Evidence.Sighting(true, nanos, null, "") : Evidence.Sighting.NEVER);
            }
        }
        return sightings;
    }

    /** All copies of the Swarm are equally new, because it has a leader until the loss. */
    private PeerEvidence peers(JsonNode status) {
        List<AgentReport> reports = survivors.stream()
                .filter(other -> !nodeId(other).equals(nodeId(status)))
                .map(other -> new AgentReport(
                        other.path("node").asText(),
                        isMaster(other),
                        state(other),
                        0,
                        nodeId(other),
                        "",
                        "",
                        "",
                        StateVersion.NONE,
                        mode(other) == HealMode.OBSERVE,
                        null,
                        null,
                        Serving.NONE,
                        null))
                .toList();
        Set<String> nodes = reports.stream().map(AgentReport::nodeId).collect(Collectors.toSet());
        return new PeerEvidence(status.at("/peers/configured").asInt(), null, "", StateVersion.NONE, reports, nodes);
    }

    private static @Nullable BrokenNodeDiagnosis diagnosis(JsonNode status) {
        Reason reason = LabelledEnum.parse(
                Reason.class, status.at("/swarm/diagnosis/reason").asText());
        return reason == null ? null : new BrokenNodeDiagnosis(reason, "", List.of());
    }

    private Outage services(JsonNode status) {
        if (placements == null) {
            // The manager that decides knows its services. A note says that this host does not.
            return new Outage(0, true, List.of(), 0, Outage.NOT_KNOWN, List.of(), List.of(), List.of());
        }
        String id = nodeId(status);
        List<TaskMap.Placement> places = new ArrayList<>();
        List<TaskContainer> here = new ArrayList<>();
        Set<String> elsewhere = new HashSet<>();
        for (Placements.Service service : placements.services()) {
            SwarmService spec = service.spec();
            places.add(new TaskMap.Placement(
                    spec.id(),
                    spec.name(),
                    Set.copyOf(service.nodeIds()),
                    Set.of(),
                    spec.oneShot(),
                    spec.mayLeaveData()));
            // Without a leader, a task that must not run twice is frozen on every host.
            for (String node : spec.once() ? List.<String>of() : service.nodeIds()) {
                if (node.equals(id)) {
                    here.add(new TaskContainer("", "", spec.id(), spec.name(), id, false, false, false));
                } else if (!loss.has(node)) {
                    elsewhere.add(spec.id());
                }
            }
        }
        Set<String> alive = placements.nodes().stream()
                .filter(node -> node.takesTasks() && !loss.has(node.id()))
                .map(Placements.Node::id)
                .collect(Collectors.toSet());
        return new TaskMap(
                        id,
                        places,
                        Map.of(),
                        Map.of(),
                        placements.eligibleNodes(),
                        alive.contains(id) ? Set.of() : Set.of(id),
                        placements.nodes().stream()
                                .collect(Collectors.toMap(Placements.Node::id, Placements.Node::hostname)),
                        status.at("/swarm/services/unnamedVolumes")
                                .valueStream()
                                .map(JsonNode::asText)
                                .collect(Collectors.toSet()))
                .outage(0, elsewhere, alive, here, List.of());
    }

    private static AdvertiseAddress advertiseAddress(JsonNode healingFacts) {
        InetAddress address =
                AdvertiseAddress.literal(healingFacts.path("address").asText());
        return address == null || healingFacts.has("addressRefused")
                ? new AdvertiseAddress.Unusable(
                        parseEnum(healingFacts.path("addressRefused"), Reason.ADVERTISE_ADDRESS_UNKNOWN), "")
                : new AdvertiseAddress.Usable(address);
    }

    private boolean isCutOff(JsonNode status) {
        return loss.hasNetworkOf(status.at("/healing/address").asText());
    }

    private boolean isMaster(JsonNode status) {
        return holders.contains(status.path("node").asText());
    }

    private static SwarmState state(JsonNode status) {
        SwarmState now = parseEnum(status.at("/swarm/state"), SwarmState.DOCKER_DOWN);
        return now == SwarmState.HAS_LEADER ? SwarmState.NO_LEADER : now;
    }

    private static HealMode mode(JsonNode status) {
        return parseEnum(status.at("/swarm/policy"), HealMode.OBSERVE);
    }

    private static String nodeId(JsonNode status) {
        return status.at("/swarm/nodeId").asText();
    }

    private static <E extends Enum<E>> E parseEnum(JsonNode name, E otherwise) {
        return EnumSet.allOf(otherwise.getDeclaringClass()).stream()
                .filter(constant ->
                        constant.name().equalsIgnoreCase(name.asText().replace('-', '_')))
                .findFirst()
                .orElse(otherwise);
    }
}
