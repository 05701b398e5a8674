package dev.holdfast.agent.status;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.status.SharedAddresses.Member;
import dev.holdfast.swarm.core.finding.Code;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats the cluster as text: who holds which address, who is next, and the state of each host. */
public final class ClusterStatusText {
    /** With more instances, a host's line shows only their number. */
    private static final int MAX_NAMES = 3;

    private ClusterStatusText() {}

    /**
     * Lays out what the agent gathered: {@code agents}, each with an {@code address} and either a {@code status} or an
     * {@code error}.
     *
     * @param clock the current time, and the time zone to show
     * @return lines that end with a newline
     */
    public static String of(JsonNode all, Clock clock) {
        List<JsonNode> agents = all.path("agents").valueStream().toList();
        StringBuilder text = new StringBuilder();
        HostStatusText.table(text, addresses(all, clock));
        text.append('\n');
        HostStatusText.table(text, hosts(agents, clock));
        if (ClusterProblems.hasNoChannel(all)) {
            if (!all.path("problems").findValuesAsText("code").contains(Code.NO_SECRET.label())) {
                text.append(PeersStatus.LACKS + ".\n" + PeersStatus.HOW_TO_JOIN.indent(4));
            }
        } else if (agents.size() < 2) {
            text.append("No other host is known yet. To add one, run there: sudo holdfast join "
                    + address(agents.getFirst()) + "\n");
        }
        HostStatusText.problems(text, all.path("problems"));
        swarm(text, agents, clock.instant());
        return text.toString();
    }

    /**
     * Returns the status of one host.
     *
     * @param host its name or one of its addresses
     * @throws ControlException if there is none, or it did not answer
     */
    public static JsonNode statusOf(JsonNode all, String host) throws ControlException {
        List<JsonNode> agents = all.path("agents").valueStream().toList();
        JsonNode agent = agents.stream()
                .filter(one -> SharedAddresses.hostName(one).equalsIgnoreCase(host)
                        || one.path("address").asText().equals(host)
                        || one.path("status")
                                .path("addresses")
                                .valueStream()
                                .anyMatch(own -> own.asText().equals(host)))
                .findFirst()
                .orElseThrow(() -> new ControlException("no host " + host + " is known here. Known hosts: "
                        + agents.stream().map(SharedAddresses::hostName).collect(Collectors.joining(", "))));
        if (!agent.path("status").isObject()) {
            throw new ControlException(
                    host + " does not answer: " + agent.path("error").asText());
        }
        return agent.path("status");
    }

    private static List<List<String>> addresses(JsonNode all, Clock clock) {
        boolean silent = ClusterProblems.hasNoChannel(all)
                || all.path("agents")
                        .valueStream()
                        .anyMatch(agent -> !agent.path("status").isObject());
        List<List<String>> rows = new ArrayList<>();
        for (SharedAddresses shared : SharedAddresses.of(all)) {
            List<Member> masters = shared.in("MASTER");
            String holder = masters.isEmpty()
                    ? shared.heardMaster().orElse(silent ? "nobody that answers" : "nobody")
                    : names(masters, " and ");
            String since = masters.isEmpty() ? "-" : since(masters.getLast(), clock);
            String next = shared.next().isEmpty() ? "none known" : names(shared.next(), " or ");
            shared.addresses().forEach(address -> rows.add(List.of(address, holder, since, next)));
        }
        rows.sort(Comparator.comparing(List::getFirst, SharedAddresses.BY_ADDRESS));
        rows.addFirst(List.of("ADDRESS", "HOST", "SINCE", "NEXT"));
        return rows;
    }

    private static String names(List<Member> members, String separator) {
        return members.stream().map(Member::host).collect(Collectors.joining(separator));
    }

    /** Converts the time to this host's clock. */
    private static String since(Member member, Clock clock) {
        return HostStatusText.ago(
                member.instance().path("since").asText(),
                member.agent().path("clockSkewSeconds").asLong(),
                clock);
    }

    private static List<List<String>> hosts(List<JsonNode> agents, Clock clock) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("HOST", "ADDRESS", "STATE"));
        agents.stream()
                .sorted(Comparator.comparing(ClusterStatusText::address, SharedAddresses.BY_ADDRESS))
                .forEach(agent ->
                        rows.add(List.of(SharedAddresses.hostName(agent), address(agent), state(agent, clock))));
        return rows;
    }

    /** Where the agent was asked; for this host its address on the interface of the first instance. */
    private static String address(JsonNode agent) {
        String asked = agent.path("address").asText();
        String first = agent.at("/status/instances/0/interface").asText();
        return !asked.equals("this host")
                ? asked
                : agent.at("/status/interfaces")
                        .path(first)
                        .valueStream()
                        .map(address -> address.asText().replaceFirst("/.*", ""))
                        .min(SharedAddresses.BY_ADDRESS)
                        .orElse(asked);
    }

    private static String state(JsonNode agent, Clock clock) {
        if (!agent.path("status").isObject()) {
            return ClusterProblems.notResponding(agent, clock.instant()) + " ("
                    + agent.path("error").asText() + ")";
        }
        Map<String, List<JsonNode>> byState = new LinkedHashMap<>();
        agent.path("status")
                .path("instances")
                .forEach(instance -> byState.computeIfAbsent(
                                instance.path("state").asText(), _ -> new ArrayList<>())
                        .add(instance));
        return byState.entrySet().stream()
                .map(entry -> entry.getKey() + " of " + instances(entry.getValue()))
                .collect(Collectors.joining(", "));
    }

    private static String instances(List<JsonNode> instances) {
        return instances.size() > MAX_NAMES
                ? instances.size() + " instances"
                : instances.stream().map(ClusterStatusText::withFault).collect(Collectors.joining(" and "));
    }

    private static String withFault(JsonNode instance) {
        String faults = HostStatusText.join(instance.path("faults"), "; ");
        return instance.path("name").asText() + (faults.isEmpty() ? "" : " (" + faults + ")");
    }

    /** Prefers the MASTER's view, because the MASTER heals. But a worker knows no leader, and an old view may name the wrong one. */
    private static void swarm(StringBuilder text, List<JsonNode> agents, Instant now) {
        JsonNode viewer = agents.stream()
                .filter(agent -> agent.at("/status/swarm/enabled").asBoolean())
                .min(Comparator.comparing((JsonNode agent) -> swarmState(agent).equals("WORKER")
                                || (agent.at("/status/swarm/leader").isTextual()
                                        && ClusterProblems.hasOldView(agent, now)))
                        .thenComparing(
                                agent -> !agent.at("/status/swarm/master").asBoolean()))
                .orElse(null);
        if (viewer == null) {
            return;
        }
        JsonNode swarm = viewer.at("/status/swarm");
        text.append(
                        swarm.path("leader").isTextual()
                                ? "\nSwarm: leader " + swarm.path("leader").asText()
                                : "\nSwarm, as " + SharedAddresses.hostName(viewer) + " sees it: "
                                        + swarm.path("state").asText("not checked yet"))
                .append('\n');
        if (!swarm.path("plan").asText("nothing-to-do").equals("nothing-to-do")) {
            text.append("  now" + (viewer.equals(agents.getFirst()) ? "" : ", says " + SharedAddresses.hostName(viewer))
                    + ": " + swarm.path("explanation").asText() + "; more: sudo holdfast heal status\n");
        }
        String silent = agents.stream()
                .filter(agent -> agent.has("status") ? swarmState(agent).equals("DOCKER_DOWN") : !agent.has("alive"))
                .filter(agent -> isReachedManager(agent, swarm))
                .map(SharedAddresses::hostName)
                .collect(Collectors.joining(" and "));
        if (silent.isEmpty()) {
            HostStatusText.failureTolerance(
                    text,
                    agents.stream()
                            .map(agent -> agent.at("/status/swarm"))
                            .filter(_ -> swarm.path("leader").isTextual()));
        } else {
            text.append("  this may be out of date: there is no answer from " + silent
                    + ", and Docker needs up to 45 s to notice a lost manager\n");
        }
    }

    private static String swarmState(JsonNode agent) {
        return agent.at("/status/swarm/state").asText();
    }

    private static boolean isReachedManager(JsonNode agent, JsonNode swarm) {
        return swarm.path("leader").isTextual()
                && swarm.path("managers")
                        .valueStream()
                        .filter(manager -> manager.path("reachability").asText().equals("reachable"))
                        .anyMatch(manager -> manager.path("endpoint")
                                        .asText()
                                        .startsWith(agent.path("address").asText() + ":")
                                || manager.path("hostname").asText().equals(SharedAddresses.hostName(agent)));
    }
}
