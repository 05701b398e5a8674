package dev.holdfast.agent.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.status.Reports;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Host a, beside b and c, looks every five seconds. */
class ObserverTest {
    private Moment now = new Moment(0, Instant.EPOCH);
    private final EventLog log = new EventLog("a", () -> now);
    private final Map<String, Hosts.Host> heard = new TreeMap<>();
    private Observer observer = new Observer(now);
    private World world = Reports.world(SwarmState.HAS_LEADER, null, 0);

    /** Each step has its seconds, and what is wrong meanwhile. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            a quiet day          | 600                                               |
            one that never ran   | 120 b restart                                     |
            a slow start         | 60 b, 60, 40 b restart, 60                        | host-lost host-back
            a closed channel     | 20 b, 60, 20 c, 60, 20 b c, 10 restart closed, 90 b c | host-lost host-back host-lost host-back host-lost
            a force in a crash   | 10 force unsure restart, 10 force                 | forced
            unnamed volumes      | 10 force volumes, 10 restart                      | forced acted
            a hiccup             | 5 b, 60                                           |
            a host               | 60 b, 5                                           | host-lost host-back
            all others           | 60 b c, 10 c, 5                                   | host-lost host-back
            one boots slower     | 60 b c, 40 c, 5                                   | host-lost host-back
            only one returns     | 60 b c, 60 c                                      | host-lost host-lost host-back
            its node is no news  | 120 b node-down, 20 node-down, 60                 | host-lost host-back
            a warning            | 600 data-not-pinned                               | to-do
            left to a person     | 60 restart-pending, 90 leaderless, 60 restart-pending | to-do quorum-lost quorum-back
            a hook               | 60 hook-failed, 60                                | to-do done
            the refusal says it  | 90 leaderless healing-blocked refuses             | quorum-lost refused
            a port left behind   | 60 port-not-at-vip, 60                            | to-do done
            back after a heal    | 20 b, 60, 20 restart leaderless b, 60             | host-lost host-back
            a deployment         | 30 services-not-whole, 60                         |
            an error that flaps  | 10 check-failed, 10, 10 check-failed, 60            | error error-over
            a restart            | 60 b check-failed, 60 b restart, 60 b check-failed  | host-lost error
            mended by a restart  | 60 check-failed, 120 restart                       | error error-over
            an election          | 5 leaderless, 60                                  |
            a refusal            | 90 leaderless swarm-no-leader refuses, 60         | quorum-lost refused quorum-back
            unknown is not over  | 60 waits-for-host, 90 leaderless                  | error quorum-lost
            not running yet      | 60 waits-for-host, 30 services-not-whole          | error
            a force, told once   | 30 leaderless, 5 force, 60 restart                | quorum-lost quorum-back forced
            managers again       | 5 force outside, 60 outside, 30 inside, 60 inside | forced managers-back
            still outside        | 5 force outside, 120 outside                      | forced
            a force by hand      | 60 forced-by-others, 120                          | forced
            """)
    void tellsWhatLasts(String name, String steps, String kinds) {
        look(List.of());
        for (String step : steps.split(", ", -1)) {
            List<String> words = List.of(step.split(" ", -1));
            if (words.contains("restart")) {
                observer = new Observer(now);
                heard.clear();
            }
            for (int i = 0; i < Integer.parseInt(words.getFirst()); i += 5) {
                look(words);
            }
        }
        assertThat(log.timeline().events().stream()
                        .map(event -> event.kind().label())
                        .collect(Collectors.joining(" ")))
                .isEqualTo(Objects.toString(kinds, ""));
    }

    @Test
    void theClientsOfAServiceThatWaitsForItsHostHaveWaitedSinceTheOutageBegan() {
        look(List.of());
        log.write(
                "a",
                List.of(new Fact(
                        Fact.Step.BEGINS, Event.Kind.SERVICES_DOWN, "services", "down", Duration.ofMinutes(10))));
        Collections.nCopies(6, List.of("waits-for-host")).forEach(this::look);
        Collections.nCopies(6, List.<String>of()).forEach(this::look);

        assertThat(log.timeline().events().getLast().text()).contains("clients waited up to 10 min 35 s");
    }

    @Test
    void namesAContainerThatItStartsOrStops() {
        assertThat(linesFor(
                        new Call.RestartEngine(
                                Set.of(), List.of(new StandaloneContainer("d6ec", "solo", true, false, Instant.EPOCH))),
                        new Call.StartContainer("d6ec"),
                        new Call.StopContainer("d6ec")))
                .contains("a starts the container solo", "a stops the container solo");
    }

    @Test
    void tellsEachPinOnceWhetherTheAgentOrItsWatchdogMadeIt() {
        Memory empty = Memory.EMPTY;
        TaskMap tasks = new TaskMap("", Map.of(), List.of(pinned("own"), pinned("db")), Map.of());
        world = World.start(
                now,
                world.settings(),
                new Memory(
                        true,
                        "",
                        empty.known(),
                        empty.copy(),
                        null,
                        empty.cut(),
                        tasks,
                        empty.roles(),
                        empty.announcements(),
                        empty.absence(),
                        empty.partition()));
        List<Call.Tie> ties = List.of(
                new Call.Tie("own", "own", "b"), new Call.Tie("db", "db", "b"), new Call.Tie("never", "never", "b"));

        assertThat(linesFor(
                        new Call.Force(null, "m1", 1, "", Set.of(), Set.of(), ties, false),
                        new Call.Pin(ties.subList(0, 1))))
                .filteredOn(line -> line.startsWith("a pins"))
                .containsExactlyInAnyOrder("a pins own on b", "a pins db on b");
    }

    private static TaskMap.Service pinned(String name) {
        SwarmService spec = new SwarmService(
                name,
                name,
                1,
                Map.of(SwarmService.PIN, "b"),
                List.of(),
                1,
                false,
                true,
                false,
                SwarmService.Template.of(List.of(SwarmService.constraintFor("b"))));
        return new TaskMap.Service(spec, Set.of(), Set.of(), null, null);
    }

    /** Returns the history's lines without their reasons, after two runs of the agent have seen these calls. */
    private List<String> linesFor(Call... calls) {
        for (int id = 0; id < calls.length; id++) {
            world = world.after(new Observation.Recorded(
                    History.Entry.begin(id, new Plan.Act(calls[id], Reason.QUORUM_LOST, ""), now)
                            .end(Result.SUCCESS, "", now)));
        }
        HostSnapshot snapshot = new HostSnapshot(
                "a",
                now,
                List.of(),
                Hosts.NONE,
                Optional.of(new Round(world, Map.of(Rules.FORCE, Plan.allWell()), List.of(), Map.of())),
                List.of(),
                false);
        log.write("a", observer.look(snapshot, log.timeline()));
        log.write("a", new Observer(now).look(snapshot, log.timeline()));
        return log.timeline().events().stream()
                .map(event -> event.text().replaceFirst(":.*", ""))
                .toList();
    }

    private void look(List<String> wrong) {
        world = Reports.polled(
                world, wrong.contains("leaderless") ? SwarmState.NO_LEADER : SwarmState.HAS_LEADER, null, 3);
        if (wrong.contains("outside") || wrong.contains("inside")) {
            world = Reports.withManagers(world, wrong.contains("inside") ? 3 : 1, 3);
        }
        now = world.now();
        if (wrong.contains("force")) {
            Plan.Act force = new Plan.Act(
                    new Call.Force(null, "m1", 1, "", Set.of(), Set.of(), List.of(), wrong.contains("volumes")),
                    Reason.QUORUM_LOST,
                    "");
            world = world.after(new Observation.Recorded(History.Entry.begin(1, force, now)
                    .end(wrong.contains("unsure") ? Result.UNKNOWN : Result.SUCCESS, "", now)));
        }
        List<String> members = wrong.contains("closed") ? List.of() : List.of("b", "c");
        members.stream()
                .filter(host -> !wrong.contains(host))
                .forEach(host -> heard.put(host, Hosts.Host.of(OwnReport.withoutSwarm(host, false), now)));
        Plan plan = wrong.contains("refuses") ? new Plan.Refuse(Reason.DATA_AT_RISK, "") : Plan.allWell();
        HostSnapshot snapshot = new HostSnapshot(
                "a",
                now,
                members,
                new Hosts(false, 3, List.copyOf(heard.values()), Set.of(), Map.of()),
                Optional.of(new Round(world, Map.of(Rules.FORCE, plan), List.of(), Map.of())),
                wrong.stream()
                        .map(word -> new Finding(Code.of(word), "it", "text", "").foundHere("a"))
                        .filter(found -> found.code() != Code.OTHER)
                        .toList(),
                false);
        log.write("a", observer.look(snapshot, log.timeline()));
    }
}
