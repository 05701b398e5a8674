package dev.holdfast.agent;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.SwarmSnapshot;
import dev.holdfast.swarm.SwarmState;
import dev.holdfast.swarm.TcpManagerProbe;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.peer.Peers;
import dev.holdfast.swarm.services.Check;
import dev.holdfast.swarm.services.ServiceCheck;
import dev.holdfast.swarm.services.ServiceList;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/** The agent's side of {@code holdfast test}: checks the services and adds the results of the other agents. */
final class TestCommandHandler {
    private TestCommandHandler() {}

    /**
     * Combines this host's checks with the reports of the other agents.
     *
     * @param all {@link ClusterStatusCollector#gather}
     * @param seen the latest snapshot of the Swarm; empty if it is not watched
     * @return {@code whole} (no fault), {@code complete} (nothing left out), and {@code checks}, each with {@code good},
     *     {@code checked}, {@code from} and {@code text}
     */
    static ObjectNode run(ObjectNode all, Optional<SwarmSnapshot> seen, URI dockerHost, Peers peers) {
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ArrayNode checks = answer.putArray("checks");
        // The first agent is this one. It runs fresh checks below.
        all.path("agents").valueStream().skip(1).forEach(agent -> ofAgent(checks, agent));
        boolean known = false;
        if (seen.isPresent()) {
            try (DockerServiceGateway gateway = new DockerServiceGateway(dockerHost);
                    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                List<Check> own = tryAll(gateway, seen.get(), peers, threads);
                if (own != null && !own.stream().allMatch(Check::good)) {
                    // A task may have moved between two requests.
                    own = tryAll(gateway, seen.get(), peers, threads);
                }
                known = own != null;
                if (own == null) {
                    add(checks, false, "this host", whyUnknown(seen.get()));
                } else {
                    own.stream()
                            .filter(check -> !check.good()
                                    || (check.kind() != Check.Kind.CONTAINER && check.kind() != Check.Kind.LOCAL_TASK))
                            .forEach(check -> add(checks, check.good(), "this host", check.text())
                                    .put("checked", check.kind() != Check.Kind.NOT_CHECKED));
                }
            }
        } else {
            add(checks, false, "this host", "the Swarm was not checked yet, or swarm.enabled is false");
        }
        boolean whole =
                checks.valueStream().allMatch(check -> check.path("good").asBoolean());
        boolean complete = known
                && checks.valueStream().allMatch(check -> check.path("checked").asBoolean());
        return answer.put("known", known).put("complete", complete).put("whole", whole);
    }

    private static @Nullable List<Check> tryAll(
            DockerServiceGateway gateway, SwarmSnapshot seen, Peers peers, ExecutorService threads) {
        ServiceList list = seen.state() == SwarmState.WORKER
                ? ServiceList.ask(peers, seen)
                : ServiceList.read(gateway, seen, Instant.now());
        return list == null ? null : ServiceCheck.run(gateway, seen, list, new TcpManagerProbe(), threads);
    }

    private static String whyUnknown(SwarmSnapshot seen) {
        return switch (seen.state()) {
            case HAS_LEADER -> "the engine does not list the services";
            case WORKER ->
                "no manager's agent lists the services for this worker; that needs a leader, the channel between the agents, and at most about 200 tasks";
            default -> "the Swarm is " + seen.state() + ": " + seen.detail();
        };
    }

    private static void ofAgent(ArrayNode checks, JsonNode agent) {
        JsonNode status = agent.path("status");
        if (!status.isObject()) {
            add(
                    checks,
                    false,
                    agent.path("address").asText(),
                    "the agent does not answer: " + agent.path("error").asText());
            return;
        }
        JsonNode services = status.path("swarm").path("services");
        if (services.isObject()) {
            boolean led = services.has("faults");
            add(
                            checks,
                            led && services.path("faults").isEmpty(),
                            status.path("node").asText() + ", at its last check",
                            (led ? "" : "no leader; ") + services.path("text").asText())
                    .put("checked", services.path("notChecked").isEmpty());
        } else {
            add(checks, true, status.path("node").asText(), "not checked: its agent reports nothing about services")
                    .put("checked", false);
        }
    }

    private static ObjectNode add(ArrayNode checks, boolean good, String from, String text) {
        return checks.addObject()
                .put("good", good)
                .put("checked", true)
                .put("from", from)
                .put("text", text);
    }
}
