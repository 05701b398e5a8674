package dev.holdfast.agent;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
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
    /** The {@link AgentHttpClient}'s budget where the result is shown: pages and sockets keep several copies of it. */
    private static final int BUDGET_TO_SHOW = 2 << 20;

    /** The budget where the result is read once and dropped. */
    static final int BUDGET_TO_READ = 8 << 20;

    /** With more instances on all other hosts together, their full status would not fit the budget. */
    private static final int MOST_INSTANCES_IN_FULL = 300;

    /** The same for the number of hosts, each with a full timeline. */
    private static final int MOST_HOSTS_IN_FULL = 12;

    private final Duration limit;
    private final int budget;

    /** @param limit how long each agent may take */
    ClusterStatusCollector(Duration limit) {
        this(limit, BUDGET_TO_SHOW);
    }

    ClusterStatusCollector(Duration limit, int budget) {
        this.limit = limit;
        this.budget = budget;
    }

    /**
     * This agent's status and that of the others: {@code agents}, each with its {@code address} and a {@code status} or
     * an {@code error}, and {@code clockSkewSeconds}, how far its clock is ahead of this one's. An agent that answers
     * at several addresses is listed once.
     *
     * @param own this agent's
     * @param port the port of their HTTP
     */
    ObjectNode gather(ObjectNode own, List<InetAddress> others, int port) throws InterruptedException {
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ArrayNode agents = answer.putArray("agents");
        agents.addObject().put("address", "this host").set("status", own);
        Set<String> known = new HashSet<>(Set.of(identity(own)));
        boolean large = others.size() > MOST_HOSTS_IN_FULL
                || others.size() * own.path("instances").size() > MOST_INSTANCES_IN_FULL;
        String prefer = "Prefer: return=" + (large ? "minimal" : "representation");
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            AgentHttpClient client = new AgentHttpClient(limit, budget, others.size());
            Map<InetAddress, Future<AgentHttpClient.Answer>> asked = new LinkedHashMap<>();
            others.forEach(address -> asked.put(address, threads.submit(() -> ask(client, address, port, prefer))));
            try {
                for (Map.Entry<InetAddress, Future<AgentHttpClient.Answer>> entry : asked.entrySet()) {
                    ObjectNode agent =
                            agents.objectNode().put("address", entry.getKey().getHostAddress());
                    try {
                        AgentHttpClient.Answer told = entry.getValue().get();
                        if (known.add(identity(told.body()))) {
                            skew(told).ifPresent(skew -> agent.put("clockSkewSeconds", skew));
                            agents.add(agent.set("status", told.body()));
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
                .limit(ClusterProblems.MOST_OF_A_HOST)
                .toList();
        problems.forEach(problem -> ((ObjectNode) problem).put("remedy", remedy));
        status.putArray("problems").addAll(problems);
        return answer;
    }

    /** How many seconds its clock is ahead of ours; empty if the answer has no valid date. */
    private static Optional<Long> skew(AgentHttpClient.Answer answer) {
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

    /** Two hosts may share a name by mistake, but their states do not change in the same nanosecond. */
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
        String said = thrown.getMessage();
        return said == null || said.isBlank()
                ? thrown.getClass().getSimpleName()
                : Character.toLowerCase(said.charAt(0)) + said.substring(1);
    }
}
