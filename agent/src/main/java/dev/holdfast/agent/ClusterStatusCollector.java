package dev.holdfast.agent;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.log.ErrorText;
import dev.holdfast.agent.status.ClusterProblems;
import java.io.IOException;
import java.net.InetAddress;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** {@code holdfast status --all}: asks the other agents for their status by HTTP, all at once, each with a deadline. */
final class ClusterStatusCollector {
    /** The {@link AgentHttpClient}'s budget for a result that is displayed. It is small, because pages and sockets keep several copies of it. */
    private static final int DISPLAY_BUDGET = 2 << 20;

    /** The budget for a result that is read once and then dropped. */
    static final int HEALING_BUDGET = 8 << 20;

    /** With more instances on all other hosts together, their full status would not fit the budget. */
    private static final int MAX_INSTANCES_FOR_FULL_STATUS = 300;

    /** The same for the number of hosts, each with a full timeline. */
    private static final int MAX_HOSTS_FOR_FULL_STATUS = 12;

    private final Duration timeout;
    private final int budget;

    /** @param timeout how long each agent may take */
    ClusterStatusCollector(Duration timeout) {
        this(timeout, DISPLAY_BUDGET);
    }

    ClusterStatusCollector(Duration timeout, int budget) {
        this.timeout = timeout;
        this.budget = budget;
    }

    /**
     * This agent's status and that of the others: {@code agents}, each with its {@code address} and a {@code status} or
     * an {@code error}, and {@code clockSkewSeconds}, how far its clock is ahead of this one's. An agent that answers
     * at several addresses is listed once.
     *
     * @param own this agent's status
     * @param port their HTTP port
     */
    ObjectNode gather(ObjectNode own, List<InetAddress> others, int port) throws InterruptedException {
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ArrayNode agents = answer.putArray("agents");
        agents.addObject().put("address", "this host").set("status", own);
        Set<String> known = new HashSet<>(Set.of(identity(own)));
        boolean large = others.size() > MAX_HOSTS_FOR_FULL_STATUS
                || others.size() * own.path("instances").size() > MAX_INSTANCES_FOR_FULL_STATUS;
        String prefer = "Prefer: return=" + (large ? "minimal" : "representation");
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            AgentHttpClient client = new AgentHttpClient(timeout, budget, others.size());
            Map<InetAddress, Future<AgentHttpClient.Answer>> pending = new LinkedHashMap<>();
            others.forEach(address -> pending.put(address, threads.submit(() -> ask(client, address, port, prefer))));
            try {
                for (Map.Entry<InetAddress, Future<AgentHttpClient.Answer>> entry : pending.entrySet()) {
                    ObjectNode agent =
                            agents.objectNode().put("address", entry.getKey().getHostAddress());
                    try {
                        AgentHttpClient.Answer reply = entry.getValue().get();
                        if (known.add(identity(reply.body()))) {
                            clockSkewSeconds(reply).ifPresent(skew -> agent.put("clockSkewSeconds", skew));
                            agents.add(agent.set("status", reply.body()));
                        }
                    } catch (ExecutionException e) {
                        agents.add(agent.put("error", describe(Objects.requireNonNullElse(e.getCause(), e))));
                    }
                }
            } finally {
                threads.shutdownNow();
            }
        }
        return answer;
    }

    private static AgentHttpClient.Answer ask(AgentHttpClient client, InetAddress address, int port, String prefer)
            throws IOException {
        AgentHttpClient.Answer answer = client.get(address, port, "/api/v1/status", prefer);
        ObjectNode status = answer.body();
        if (!status.path("instances").isArray()) {
            throw new IOException(AgentHttpClient.NO_AGENT);
        }
        // People paste these commands into a shell, so none may come from another host.
        String remedy = "sudo holdfast doctor   # on " + status.path("node").asText();
        List<JsonNode> problems = status.path("problems")
                .valueStream()
                .filter(JsonNode::isObject)
                .limit(ClusterProblems.MAX_PROBLEMS_PER_HOST)
                .toList();
        problems.forEach(problem -> ((ObjectNode) problem).put("remedy", remedy));
        status.putArray("problems").addAll(problems);
        return answer;
    }

    /** How many seconds its clock is ahead of ours; empty if the answer has no valid date. */
    private static Optional<Long> clockSkewSeconds(AgentHttpClient.Answer answer) {
        String name = "Date: ";
        try {
            return answer.head()
                    .lines()
                    .filter(line -> line.startsWith(name))
                    .findFirst()
                    .map(line ->
                            Instant.from(DateTimeFormatter.RFC_1123_DATE_TIME.parse(line.substring(name.length()))))
                    .map(theirs -> theirs.getEpochSecond() - answer.at().getEpochSecond());
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }

    /** A key that identifies an agent. Two hosts may share a name by mistake, but their states do not change in the same nanosecond. */
    private static String identity(JsonNode status) {
        StringBuilder identity = new StringBuilder(status.path("node").asText());
        status.path("instances")
                .forEach(instance -> identity.append(' ')
                        .append(instance.path("name").asText())
                        .append(' ')
                        .append(instance.path("since").asText()));
        // A forged copy of an agent's status with other Swarm fields must not hide the real status.
        for (String field : List.of("state", "master", "nodeId", "clusterId", "lineage", "policy", "runningServices")) {
            identity.append(' ').append(status.path("swarm").path(field));
        }
        return identity.toString();
    }

    private static String describe(Throwable thrown) {
        String text = ErrorText.of(thrown);
        return thrown.getMessage() == null ? text : Character.toLowerCase(text.charAt(0)) + text.substring(1);
    }
}
