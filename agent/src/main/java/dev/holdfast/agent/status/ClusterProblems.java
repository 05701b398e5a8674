package dev.holdfast.agent.status;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.status.SharedAddresses.Member;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.vrrp.policy.PriorityRange;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the status of all agents and finds what is wrong between them. Pure. */
public final class ClusterProblems {

    /** The kinds that it can find. */
    public static final Set<Code> KINDS = EnumSet.of(
            Code.TWO_MASTERS,
            Code.TWO_LEADERS,
            Code.NO_MASTER,
            Code.NOBODY_TAKES_OVER,
            Code.HOST_SILENT,
            Code.DUPLICATE_PRIORITY,
            Code.CONFIGURATION,
            Code.CLOCK_SKEW,
            Code.WEIGHT_TOO_SMALL,
            Code.HEALING_BLOCKED);

    /** Two hosts may both be MASTER for a moment while one takes over. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(4);

    /** The skew is in whole seconds, and an answer may take two seconds. */
    private static final long TOLERATED_SKEW_SECONDS = 5;

    /** The maximum number of problems shown for one host, and also for all addresses. */
    public static final int MAX_PROBLEMS_PER_HOST = 50;

    private static final int MAX_TEXT_LENGTH = 1_000;
    private static final String DOCTOR = "sudo holdfast doctor   # on each of them";

    private final JsonNode all;
    private final Instant now;
    private final List<Problem> problems = new ArrayList<>();
    private final List<String> silent = new ArrayList<>();

    /** Groups addresses, so that one cause gives one problem even if it affects many addresses. */
    private final Map<Finding, List<String>> addressesByFinding = new LinkedHashMap<>();

    /** A problem whose text is {@code before}, then the addresses, then {@code after}. */
    private record Finding(Code kind, String before, String after, String remedy) {}

    private ClusterProblems(JsonNode all, Instant now) {
        this.all = all;
        this.now = now;
    }

    /**
     * {@return the problems that only a comparison of the agents shows}
     *
     * @param all an object with {@code agents}, each with a {@code status} or an {@code error}
     */
    public static List<Problem> between(JsonNode all, Instant now) {
        return new ClusterProblems(all, now).find(SharedAddresses.of(all));
    }

    /**
     * Adds {@code problems} of all hosts and {@code addresses} to what {@code status --all} has gathered. A problem of one host has its name in
     * {@code host}. An address has its {@code holder} and who is {@code next}, or null.
     *
     * @param all an object with {@code agents}, each with a {@code status} or an {@code error}
     */
    public static ObjectNode addTo(ObjectNode all, Instant now) {
        List<SharedAddresses> shared = SharedAddresses.of(all);
        ArrayNode problems = all.putArray("problems");
        ArrayNode addresses = all.putArray("addresses");
        shared.forEach(each -> write(each, addresses.addObject()));
        Problem.write(new ClusterProblems(all, now).find(shared), problems);
        Optional<String> seesLeader = all.path("agents")
                .valueStream()
                .filter(agent -> agent.at("/status/swarm/leader").isTextual() && !hasOldView(agent, now))
                .map(SharedAddresses::hostName)
                .findFirst();
        for (JsonNode agent : all.path("agents")) {
            boolean isHere = agent.path("address").asText().equals("this host");
            String host = agent.path("status").path("node").asText();
            agent.path("status")
                    .path("problems")
                    .valueStream()
                    .limit(MAX_PROBLEMS_PER_HOST)
                    .forEach(problem -> {
                        ObjectNode entry =
                                problems.addObject().put("host", host).put("remote", !isHere);
                        for (String field : List.of("code", "severity", "subject", "text")) {
                            entry.put(field, problem.path(field).asText());
                        }
                        if (seesLeader.isPresent()
                                && problem.path("code").asText().equals(Code.SWARM_NO_LEADER.label())) {
                            entry.put("subject", host)
                                    .put(
                                            "text",
                                            host + " has no contact with the Swarm's leader, which " + seesLeader.get()
                                                    + " sees");
                        }
                        // Users paste the remedy into a shell, so it must come from this host.
                        entry.put(
                                "remedy",
                                isHere ? problem.path("remedy").asText() : "sudo holdfast doctor   # on " + host);
                    });
        }
        all.putArray("problems").addAll(deduplicateAndSort(problems));
        return all;
    }

    /** Each manager reports the problems of the Swarm. The MASTER's text is the longest, because it adds what healing does. */
    private static List<JsonNode> deduplicateAndSort(ArrayNode problems) {
        Map<Object, JsonNode> unique = new LinkedHashMap<>();
        for (JsonNode problem : problems) {
            unique.merge(
                    problem.path("subject").asText().equals("swarm") ? problem.path("code") : problem,
                    problem,
                    BinaryOperator.maxBy(Comparator.comparingInt(
                            each -> each.path("text").asText().length())));
        }
        return unique.values().stream()
                .sorted(Comparator.comparing(
                        each -> !each.path("severity").asText().equals("error")))
                .toList();
    }

    private List<Problem> find(List<SharedAddresses> shared) {
        for (JsonNode agent : all.path("agents")) {
            if (agent.path("status").isObject()) {
                checkClock(agent);
                checkWitnesses(agent.path("status"));
            } else {
                addSilent(agent);
            }
        }
        checkLeaders();
        for (SharedAddresses each : shared) {
            checkHolders(each);
            checkTransports(each);
            checkPriorities(each);
            checkWeights(each);
        }
        addressesByFinding.forEach((finding, addresses) -> problems.add(new Problem(
                finding.kind(),
                addresses.getFirst(),
                finding.before() + SharedAddresses.summarize(addresses) + finding.after(),
                finding.remedy())));
        return problems;
    }

    private void add(Code kind, String before, SharedAddresses shared, String after, String remedy) {
        Finding finding = new Finding(kind, truncate(before), truncate(after), remedy);
        if (addressesByFinding.size() < MAX_PROBLEMS_PER_HOST || addressesByFinding.containsKey(finding)) {
            addressesByFinding.computeIfAbsent(finding, _ -> new ArrayList<>()).addAll(shared.addresses());
        }
    }

    /** Limits the length, because the text contains input from other hosts. */
    private static String truncate(String text) {
        return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH) + "... ";
    }

    private void addSilent(JsonNode agent) {
        String host = SharedAddresses.hostName(agent);
        String address = agent.path("address").asText();
        // Only a host with a name is in the list that "holdfast forget" changes.
        String forget = agent.has("node") ? "   # if it is gone for good: sudo holdfast forget " + host : "";
        silent.add(host);
        if (agent.path("error").asText().startsWith(PeerRefusal.KEY_CHANGED.label())) {
            problems.add(new Problem(
                    Code.HOST_SILENT,
                    host,
                    host
                            + " and this host do not talk, because one has a new key: it lost its state folder, or two hosts have one name",
                    "sudo holdfast join ANOTHER_HOST   # on the host with the new key"));
            return;
        }
        problems.add(new Problem(
                Code.HOST_SILENT,
                host,
                host + " is " + notResponding(agent, now) + ": " + whySilent(agent),
                address.isEmpty()
                        ? "sudo holdfast doctor   # on that host; if it is gone for good, remove it from priorities"
                        : "ssh " + address + " sudo holdfast doctor" + forget));
    }

    private String whySilent(JsonNode agent) {
        if (agent.has("alive")) {
            return "it reported a moment ago, so Holdfast has just stopped there, or a firewall blocks the agents' port (usually 9652)";
        }
        boolean advertises = all.at("/agents/0/status/instances")
                .valueStream()
                // A host without a link still knows the last MASTER.
                .filter(instance -> !instance.path("state").asText().equals("FAULT"))
                .anyMatch(instance -> instance.at("/master/address").equals(agent.path("address")));
        return advertises
                ? "it is MASTER, but it runs keepalived or has not joined, or a firewall blocks the agents' port (usually 9652)"
                : "it is down, Holdfast does not run there or has not joined, or a firewall blocks the agents' port (usually 9652)";
    }

    /** {@return "not responding", with the time if that is known and a minute or more} */
    static String notResponding(JsonNode agent, Instant now) {
        long minutes = age(agent.path("answeredAt"), now).toMinutes();
        return "not responding" + (minutes < 1 ? "" : " for " + HostStatusText.span(minutes * 60));
    }

    private void checkClock(JsonNode agent) {
        String host = SharedAddresses.hostName(agent);
        long skew = agent.path("clockSkewSeconds").asLong();
        if (Math.abs(skew) > TOLERATED_SKEW_SECONDS) {
            problems.add(new Problem(
                    Code.CLOCK_SKEW,
                    host,
                    "the clock of " + host + " is " + Math.abs(skew) + " s " + (skew > 0 ? "ahead of" : "behind")
                            + " this host's",
                    "sudo timedatectl set-ntp true   # on both hosts"));
        }
    }

    /** Reports an unusable witness before healing needs it. */
    private void checkWitnesses(JsonNode status) {
        if (status.at("/swarm/managers").size() < 2
                || !Set.of("guarded", "quorum")
                        .contains(status.at("/swarm/policy").asText())) {
            return;
        }
        String host = status.path("node").asText();
        status.at("/healing/witnesses")
                .valueStream()
                .filter(witness -> !witness.path("outcome").asText().equals("answered"))
                .findFirst()
                .ifPresent(witness -> problems.add(new Problem(
                        Code.HEALING_BLOCKED,
                        host,
                        host + " could not heal the Swarm, because it has no usable witness: "
                                + witness.path("detail").asText(),
                        editCommand("swarm.heal.witnesses"))));
    }

    /** {@return whether this agent has no secret, and so knows nothing of the others} */
    public static boolean hasNoChannel(JsonNode all) {
        return !all.at("/agents/0/status/peers/enabled").asBoolean(true);
    }

    private void checkLeaders() {
        Map<String, Map<String, String>> leadersByCluster = new TreeMap<>();
        for (JsonNode agent : all.path("agents")) {
            JsonNode swarm = agent.at("/status/swarm");
            String nodeId = swarm.path("nodeId").asText();
            if (!hasOldView(agent, now)
                    && swarm.path("managers")
                            .valueStream()
                            .anyMatch(manager -> manager.path("leader").asBoolean()
                                    && manager.path("id").asText().equals(nodeId))) {
                leadersByCluster
                        .computeIfAbsent(swarm.path("clusterId").asText(), _ -> new LinkedHashMap<>())
                        .put(nodeId, SharedAddresses.hostName(agent));
            }
        }
        for (Map<String, String> leaders : leadersByCluster.values()) {
            if (leaders.size() > 1) {
                problems.add(
                        new Problem(
                                Code.TWO_LEADERS,
                                "swarm",
                                truncate(String.join(" and ", leaders.values()))
                                        + " each say that they lead this Swarm. An old leader stops that within a minute."
                                        + " Otherwise the Swarm is split and its tasks may run twice",
                                "docker node ls   # on each of them; if both still lead, keep one, and let the other leave and join again"));
            }
        }
    }

    /** {@return whether the agent's next poll of Docker is overdue, as when its engine hangs} */
    static boolean hasOldView(JsonNode agent, Instant now) {
        Instant theirNow = now.plusSeconds(agent.path("clockSkewSeconds").asLong());
        return !HealText.ageIfOld(agent.at("/status/swarm"), theirNow).isEmpty();
    }

    private void checkHolders(SharedAddresses shared) {
        List<Member> masters = shared.in("MASTER");
        List<Member> settledMasters = masters.stream().filter(this::isSettled).toList();
        if (settledMasters.size() > 1) {
            add(
                    Code.TWO_MASTERS,
                    hosts(settledMasters) + (settledMasters.size() == 2 ? " both hold " : " all hold "),
                    shared,
                    ", because they don't hear each other" + difference(settledMasters),
                    DOCTOR);
        }
        if (masters.isEmpty()
                && !hasNoChannel(all)
                && shared.heardMaster().isEmpty()
                && shared.members().stream().allMatch(this::isSettled)) {
            add(
                    Code.NO_MASTER,
                    silent.isEmpty() ? "no host holds " : "no host that responds holds ",
                    shared,
                    "",
                    "sudo holdfast doctor");
        }
        if (masters.size() == 1
                && all.path("agents").size() > 1
                && shared.next().isEmpty()
                && all.path("agents").valueStream().noneMatch(agent -> agent.has("alive"))) {
            int absent = shared.members().size() - 1 + silent.size();
            String why = absent == 0
                    ? "only " + hosts(masters) + " is configured for it"
                    : absent + " of " + (absent + 1) + " hosts " + (absent == 1 ? "is" : "are") + " not available"
                            + (silent.isEmpty() ? "" : ", unless keepalived runs there");
            add(
                    Code.NOBODY_TAKES_OVER,
                    "nobody would take over ",
                    shared,
                    ": " + why,
                    "sudo holdfast doctor   # on the other hosts");
        }
    }

    private boolean isSettled(Member member) {
        Instant theirNow =
                now.plusSeconds(member.agent().path("clockSkewSeconds").asLong());
        return age(member.instance().path("since"), theirNow).compareTo(SETTLE_TIME) >= 0;
    }

    private static Duration age(JsonNode instant, Instant now) {
        try {
            return Duration.between(Instant.parse(instant.asText()), now);
        } catch (DateTimeException e) {
            return Duration.ZERO;
        }
    }

    /** The setting that keeps them from hearing each other, if their status shows it. */
    private static String difference(List<Member> members) {
        return Stream.of(
                        Map.entry("vrid", "virtual router ids"),
                        Map.entry("version", "VRRP versions"),
                        Map.entry("transport", "transports"),
                        Map.entry("advertIntervalMillis", "intervals (ms)"))
                .filter(field -> members.stream()
                                .map(m -> m.text(field.getKey()))
                                .distinct()
                                .count()
                        > 1)
                .map(field -> ": their " + field.getValue() + " differ, "
                        + members.stream().map(m -> m.text(field.getKey())).collect(Collectors.joining(" and ")))
                .findFirst()
                .orElse("");
    }

    /** A mix works only where multicast gets through, and that stays hidden until the roles change. */
    private void checkTransports(SharedAddresses shared) {
        Map<Boolean, List<Member>> unicast = shared.members().stream()
                .collect(Collectors.partitioningBy(m -> m.text("transport").equals("unicast")));
        if (shared.in("MASTER").size() < 2 && unicast.values().stream().noneMatch(List::isEmpty)) {
            add(
                    Code.CONFIGURATION,
                    "the hosts of ",
                    shared,
                    " may not hear each other after a take-over: unicast on "
                            + hosts(unicast.getOrDefault(true, List.of())) + ", multicast on "
                            + hosts(unicast.getOrDefault(false, List.of())),
                    editCommand("use unicast on all hosts or on none"));
        }
    }

    private void checkPriorities(SharedAddresses shared) {
        shared.members().stream()
                .collect(Collectors.groupingBy(m -> m.text("priority"), TreeMap::new, Collectors.toList()))
                .forEach((priority, equal) -> {
                    if (equal.size() > 1) {
                        add(
                                Code.DUPLICATE_PRIORITY,
                                hosts(equal) + " have the same priority for ",
                                shared,
                                ", " + priority + ": their addresses decide which of them takes over",
                                editCommand("priority, on one of them"));
                    }
                });
    }

    /** The host with the highest priority must be able to fall below another one, or its checks do nothing. */
    private void checkWeights(SharedAddresses shared) {
        List<Member> ranked = shared.members().stream()
                .sorted(Comparator.comparingInt(m -> -range(m).highest()))
                .toList();
        if (ranked.size() < 2 || !silent.isEmpty()) {
            return;
        }
        Member first = ranked.getFirst();
        Member second = ranked.get(1);
        range(first)
                .neverFallsBelow(
                        first.host(),
                        range(second),
                        second.host(),
                        second.instance().path("preempt").asBoolean(true))
                .ifPresent(why -> add(
                        Code.WEIGHT_TOO_SMALL,
                        "a failed check can never move ",
                        shared,
                        ": " + why,
                        editCommand("weight, on all hosts")));
    }

    private static PriorityRange range(Member member) {
        return new PriorityRange(
                member.instance().path("priority").asInt(),
                member.instance()
                        .path("trackers")
                        .valueStream()
                        .filter(tracker -> !tracker.path("kind").asText().equals("file"))
                        .map(tracker -> tracker.path("weight").asInt())
                        .toList());
    }

    /** The first agent is this host, so its file name is safe in a command. */
    private String editCommand(String what) {
        return "sudoedit " + all.at("/agents/0/status/config/file").asText("/etc/holdfast/holdfast.conf") + "   # "
                + what;
    }

    private static String hosts(List<Member> members) {
        return members.stream().map(Member::host).sorted().collect(Collectors.joining(" and "));
    }

    private static void write(SharedAddresses shared, ObjectNode to) {
        shared.addresses().forEach(to.putArray("addresses")::add);
        to.put(
                "holder",
                shared.in("MASTER").stream().map(Member::host).findFirst().orElse(null));
        to.put("next", shared.next().stream().map(Member::host).findFirst().orElse(null));
    }
}
