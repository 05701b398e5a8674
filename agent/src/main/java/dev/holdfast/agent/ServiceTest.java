package dev.holdfast.agent;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.SwarmSnapshot;
import dev.holdfast.swarm.SwarmState;
import dev.holdfast.swarm.TcpManagerProbe;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.services.Check;
import dev.holdfast.swarm.services.ServiceCheck;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The agent's side of {@code holdfast test}: checks the services and adds the results of the other agents. */
final class ServiceTest {
    private ServiceTest() {}

    /**
     * Combines this host's checks with the reports of the other agents.
     *
     * @param all {@link ClusterStatus#gather}
     * @param seen the latest snapshot of the Swarm; empty if it is not watched
     * @return {@code whole}, and {@code checks}, each with {@code good}, {@code from} and {@code text}
     */
    static ObjectNode run(ObjectNode all, Optional<SwarmSnapshot> seen, URI dockerHost) {
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ArrayNode checks = answer.putArray("checks");
        // The first agent is this one. It runs fresh checks below.
        all.path("agents").valueStream().skip(1).forEach(agent -> ofAgent(checks, agent));
        if (seen.isPresent()) {
            try (DockerServiceGateway gateway = new DockerServiceGateway(dockerHost);
                    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                tryAll(gateway, seen.get(), threads).stream()
                        .filter(check -> !check.good()
                                || (check.kind() != Check.Kind.CONTAINER && check.kind() != Check.Kind.LOCAL_TASK))
                        .forEach(check -> add(checks, check.good(), "this host", check.text()));
            }
        } else {
            add(checks, false, "this host", "the Swarm was not checked yet, or swarm.enabled is false");
        }
        boolean whole =
                checks.valueStream().allMatch(check -> check.path("good").asBoolean());
        boolean known =
                seen.filter(look -> look.state() == SwarmState.HAS_LEADER).isPresent();
        return answer.put("known", known).put("whole", whole);
    }

    /** Retries once, because a task may have moved between two requests. */
    private static List<Check> tryAll(DockerServiceGateway gateway, SwarmSnapshot seen, ExecutorService threads) {
        List<Check> checks = ServiceCheck.run(gateway, seen, new TcpManagerProbe(), threads, Instant.now());
        return checks.stream().allMatch(Check::good)
                ? checks
                : ServiceCheck.run(gateway, seen, new TcpManagerProbe(), threads, Instant.now());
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
                    (led ? "" : "no leader; ") + services.path("text").asText());
        }
    }

    private static void add(ArrayNode checks, boolean good, String from, String text) {
        checks.addObject().put("good", good).put("from", from).put("text", text);
    }
}
