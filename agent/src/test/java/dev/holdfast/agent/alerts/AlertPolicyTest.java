package dev.holdfast.agent.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.history.AlertHistory;
import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.history.SimulatedHistory;
import dev.holdfast.agent.status.AlertStatus;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.Reports;
import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the policies and event logs of the hosts a, b and c on a virtual clock. A script has steps, each with its seconds and its conditions:
 *
 * <ul>
 *   <li>{@code off:a}, {@code cut:a}: the host has no power, or no network;
 *   <li>{@code apart:a}, {@code offline:a}: it reaches only the receiver, or only its peers;
 *   <li>{@code frozen:a}: its agent is suspended, and keeps its state;
 *   <li>{@code deaf:b}: it cannot ask a;
 *   <li>{@code force:a}, {@code takes:a}, {@code notice:a}: an event at the start of the step;
 *   <li>{@code code/subject}: a finding on all hosts, or with {@code @a} on one.
 * </ul>
 */
class AlertPolicyTest {
    private static final String URL = "alerts.url";
    private static final List<String> HOSTS = List.of("a", "b", "c");

    private Moment now = new Moment(0, Instant.EPOCH);
    private final Map<String, SimulatedHistory> histories = new HashMap<>();
    private final Map<String, AlertPolicy> policies = new HashMap<>();
    private final Set<String> failing = new HashSet<>();
    private final List<Message> messages = new ArrayList<>();
    private List<String> conditions = List.of();

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            a quiet day            | 600                                                      |
            an agent restarts      | 10 off:a                                                 |
            a deployment           | 35 services-not-whole/web                                |
            a passing warning      | 90 data-pinned/db                                        |
            a cable                | 25 cut:a takes:b, 200 cut:a node-down/a@b swarm-no-leader/swarm@a, 10 apart:a, 60 node-down/a@b swarm-no-leader/swarm@a | b error a is down; a ok
            a short cut            | 5 cut:a takes:b                                          | a ok
            the switch             | 70 cut:a cut:b cut:c swarm-no-leader/swarm, 10 apart:a apart:b apart:c, 60 swarm-no-leader/swarm | a ok
            a heal                 | 40 off:a off:b swarm-no-leader/swarm, 30 off:a off:b force:c docker-down/c, 300 off:a off:b node-down/a node-down/b, 20 off:b, 90 two-leaders/swarm | c error 2 of 3 hosts are down; c warning c is repairing the Swarm; a ok
            data on a lost host    | 30 off:a, 300 off:a node-down/a services-not-whole/db waits-for-host/db | b error a is down; b error waits-for-host; a ok
            one of two returns     | 60 off:a off:b, 300 off:b                                | c error 2 of 3 hosts are down; a error Partly resolved, but b is down; a ok
            the same host twice    | 60 off:a, 200, 60 off:a                                  | b error a is down; a ok; b error a is down; a ok
            no container           | 600 address-not-served/dns                               | a error address-not-served; a ok
            a flapping error       | 20 no-master/x, 20, 20 no-master/x, 20, 20 no-master/x   | a error no-master; a ok
            a lasting warning      | 600 data-not-pinned/db@c                                 | a warning data-not-pinned; a ok
            a warning and a loss   | 200 data-not-pinned/db, 40 off:a data-not-pinned/db, 300 off:a, 300 data-not-pinned/db | a warning data-not-pinned; b error a is down; a ok; a ok
            the sender restarts    | 60 no-master/x, 5 off:a no-master/x, 300 no-master/x     | a error no-master; a ok
            the sender is offline  | 120 offline:a no-master/x                                | b error no-master; b ok
            a retry is current     | 90 offline:a offline:b offline:c no-master/x, 90 offline:a offline:b offline:c docker-down/c, 300 offline:a offline:b docker-down/c | c error docker-down; c ok
            views that differ      | 900 deaf:b                                               | b error a is down; a ok
            the sender freezes     | 60 notice:a, 40 frozen:a, 600, 600 off:a                 | a info changed; b error a is down; a ok; b error a is down; a ok
            a freeze during a loss | 200 off:c, 40 off:c frozen:a, 600 off:c                  | a error c is down; b error 2 of 3 hosts are down; a error Partly resolved, but c is down; a ok
            a warning after a loss | 60 off:c, 3000 off:c repair-refused/recover@a            | a error c is down; a warning repair-refused; a ok
            a refusal after a loss | 60 off:c, 600 off:c node-down/c repair-refused/recover@a | a error c is down; a warning repair-refused; a ok
            the effects of a loss  | 600 off:c node-down/c no-manager-may-fail/swarm data-pinned/db node-drained/c | a error c is down; a ok
            a notice on every host | 60 notice:a notice:b, 60 notice:c                        | a info changed
            """)
    void sendsOneMessageForEachSettledChange(String name, String script, String expected) {
        play(script);
        assertThat(messages.stream()
                        .map(message -> message.host() + " " + message.level().label()
                                + (message.kind() == Message.Kind.RESOLVED ? "" : " " + message.title()))
                        .collect(Collectors.joining("; ")))
                .isEqualTo(Objects.toString(expected, ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            600 cut:a takes:b no-master/x@a      | Clients waited up to 4 s.
            60 cut:c takes:c                     | Holdfast saw no outage for clients.
            70 cut:a cut:b cut:c                 | a, b and c were cut off
            70 cut:a cut:b cut:c takes:b takes:c | Clients waited up to 1 min 1
            120 address-not-served/dns           | Clients waited up to 2 min
            """)
    void theLastMessageSaysHowLongClientsWaited(String script, String expected) {
        play(script);
        assertThat(messages.getLast().text()).contains(expected);
    }

    @ParameterizedTest
    @CsvSource({"55", "900"})
    void oneMessageNamesTheServicesThatARepairHasNotBroughtBack(int seconds) {
        String lacking = " off:a off:b services-not-whole/db services-not-whole/job";
        play("40 off:a off:b swarm-no-leader/swarm, 30 off:a off:b force:c docker-down/c, 10" + lacking
                + " services-not-whole/web, " + seconds + lacking
                + " node-down/a node-down/b waits-for-host/db, 20 off:a waits-for-host/db, 30 waits-for-host/db");

        assertThat(messages)
                .extracting(Message::title)
                .containsExactly(
                        "2 of 3 hosts are down",
                        "c is repairing the Swarm",
                        "The Swarm is repaired, but db, job are not back",
                        "All is well again");
        assertThat(messages.get(2).text()).contains("waits-for-host", "services-not-whole");
    }

    @Test
    void aForceThatLeftNoLeaderIsNotCalledARepair() {
        play("40 off:a off:b swarm-no-leader/swarm, 300 off:a off:b force:c swarm-no-leader/swarm waits-for-host/db");
        assertThat(messages)
                .extracting(Message::title)
                .contains("waits-for-host")
                .noneMatch(title -> title.contains("is repaired"));
    }

    @Test
    void theNewestNoticeGivesTheTitle() {
        SimulatedHistory history = new SimulatedHistory("a", () -> now);
        history.notice("The policy is now observe");
        history.notice("The policy is now guarded");
        ClusterState cluster =
                new ClusterState(ClusterReport.of(List.of(ClusterReport.Agent.here(report("a"))), now.wall()), false);

        assertThat(new Summary(cluster, history.alertHistory(URL), List.of(), now.wall())
                        .message()
                        .title())
                .isEqualTo("The policy is now guarded");
    }

    @Test
    void theHistoryOmitsWhatAHostSawWhileItWasCutOff() {
        play("120 cut:c takes:c swarm-no-leader/swarm@c");
        assertThat(histories.get("c").events())
                .filteredOn(event -> event.host().equals("c"))
                .extracting(Event::kind)
                .containsExactly(Event.Kind.HOST_LOST, Event.Kind.HOST_BACK);
    }

    @Test
    void theHistoryKeepsWhatTheOnlySurvivorSaw() {
        play("120 off:a off:b takes:c swarm-no-leader/swarm");
        assertThat(histories.get("a").events())
                .extracting(Event::kind)
                .contains(Event.Kind.ADDRESS_MOVED, Event.Kind.ERROR);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            guarded | wait   | hold           | true  | 2 of 3 hosts are down         | Holdfast will repair it in 20 s,
            guarded | wait   | boot-grace     | true  | 2 of 3 hosts are down         | does not repair it for the next 20 s: why.
            observe | wait   | hold           | true  | 2 of 3 hosts are down         | because the policy is observe
            guarded | refuse | witness-silent | false | c is cut off from the network | Check the cable of c
            """)
    void saysWhatHoldfastWillDoAboutALostQuorum(
            String policy, String plan, String reason, boolean witness, String title, String text) {
        ClusterReport report = Reports.cluster(Reports.parse("""
                {"agents": [{"address": "this host", "status": {"node": "c", "swarm": {"enabled": true, "master": true, "state": "NO_LEADER",
                  "policy": "%s", "plan": "%s", "reason": "%s", "explanation": "why", "waitingUntil": "1970-01-01T00:00:19.5Z",
                  "witnesses": [{"answers": %s}]}}}, {"address": "a", "node": "a"}, {"address": "b", "node": "b"}]}""".formatted(policy, plan, reason, witness)), now.wall());
        AlertHistory history = new SimulatedHistory("c", () -> now).alertHistory(URL);

        Message message = new Summary(
                        new ClusterState(report, false),
                        history,
                        report.findings().toList(),
                        now.wall())
                .message();

        assertThat(message.title()).isEqualTo(title);
        assertThat(message.text()).contains(text).containsOnlyOnce("To do");
    }

    @Test
    void theLastHostAsksToEndItsMaintenanceAndPromisesNoRepair() {
        ClusterReport report = Reports.cluster(Reports.parse("""
                {"agents": [{"address": "this host", "status": {"node": "c", "maintenance": true, "swarm": {"enabled": true,
                  "state": "NO_LEADER", "policy": "guarded", "managers": [{"hostname": "a"}, {"hostname": "c"}]}}},
                  {"address": "a", "node": "a"}]}"""), now.wall());
        AlertHistory history = new SimulatedHistory("c", () -> now).alertHistory(URL);

        Message message = new Summary(
                        new ClusterState(report, false),
                        history,
                        report.findings().toList(),
                        now.wall())
                .message();

        assertThat(message.text())
                .contains("no quorum", "sudo holdfast maintenance off")
                .doesNotContain("will repair");
    }

    private void play(String script) {
        HOSTS.forEach(host -> histories.put(host, new SimulatedHistory(host, () -> now)));
        for (String step : ("60, " + script + ", 400").split(", ", -1)) {
            conditions = List.of(step.split(" ", -1));
            hosts("force").forEach(SimulatedHistory::force);
            hosts("takes").forEach(SimulatedHistory::takeOver);
            hosts("notice").forEach(history -> history.notice("changed"));
            for (int second = 0; second < Integer.parseInt(conditions.getFirst()); second += 5) {
                now = now.plus(Duration.ofSeconds(5));
                HOSTS.forEach(this::tick);
            }
        }
    }

    private Stream<SimulatedHistory> hosts(String condition) {
        return HOSTS.stream().filter(host -> is(condition, host)).map(histories::get);
    }

    private boolean is(String condition, String host) {
        return conditions.contains(condition + ":" + host);
    }

    private boolean reaches(String host, String other) {
        return Stream.of("off", "cut", "apart", "frozen").noneMatch(fault -> is(fault, host) || is(fault, other))
                && !(is("deaf", host) && other.equals("a"));
    }

    private void tick(String host) {
        if (is("frozen", host)) {
            return;
        }
        if (is("off", host)) {
            policies.remove(host);
            return;
        }
        SimulatedHistory history = histories.get(host);
        List<String> others =
                HOSTS.stream().filter(other -> !other.equals(host)).toList();
        List<ClusterReport.Agent> agents = new ArrayList<>(List.of(ClusterReport.Agent.here(report(host))));
        for (String other : others) {
            if (reaches(host, other)) {
                history.exchange(histories.get(other));
                agents.add(new ClusterReport.Agent(other, other, false, report(other), 0, "", null, null));
            } else {
                agents.add(ClusterReport.Agent.silent(other, other, "no answer", null, null));
            }
        }
        history.observe(others, findings(host));
        AlertPolicy policy = policies.computeIfAbsent(host, _ -> new AlertPolicy(URL, now));
        Optional<AlertPolicy.Draft> draft = policy.next(
                new ClusterState(ClusterReport.of(agents, now.wall()), false), history.alertHistory(URL), now);
        boolean unreachable = is("cut", host) || is("offline", host);
        if (unreachable && policy.needsProbe()) {
            policy.onFailure(now);
        } else if (unreachable && draft.isPresent()) {
            policy.onFailure(now);
            failing.add(host);
        } else if (draft.isPresent()) {
            failing.remove(host);
            messages.add(draft.get().message());
            policy.onDelivered(draft.get());
            history.delivered(URL, draft.get().receipt());
        }
    }

    private List<Finding> findings(String host) {
        return conditions.stream()
                .map(word -> word.split("[/@]", -1))
                .filter(parts -> parts.length == 2 || (parts.length == 3 && parts[2].equals(host)))
                .map(parts -> new Finding(Code.of(parts[0]), parts[1], parts[0], "").foundHere(host))
                .toList();
    }

    private HostReport report(String host) {
        AlertStatus alerts =
                new AlertStatus(List.of(URL), 0, 0, failing.contains(host) ? Map.of(URL, "down") : Map.of());
        return Reports.read(
                Reports.host(JsonCodec.tree(Map.of("node", host, "problems", findings(host), "alerts", alerts))),
                HostReport.class);
    }
}
