package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.ServiceFindings;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceFindingsTest {

    private final ForcedHost host = new ForcedHost();

    @ParameterizedTest
    @CsvSource(textBlock = """
            # circumstances, seconds, findings
            none,        20, ''
            lacks,        0, services-not-whole web
            lacks dead,   0, services-not-whole web; network-broken host1
            lacks lost,   0, ''
            unlisted,    50, ''
            unlisted,    60, services-not-whole swarm
            worker dead, 29, ''
            worker dead, 30, network-broken
            worker,      30, ''
            down silent, 20, node-down host3
            down,        20, node-down host3; network-broken host3
            down back,    0, ''
            silent,      20, network-broken host3
            paused,       0, service-unreached web
            """)
    void eachFaultHasItsCodeAndSubject(String circumstances, int seconds, String findings) {
        for (String each : circumstances.split(" ", -1)) {
            switch (each) {
                case "lacks" -> host.web = ForcedHost.web(2, false, false);
                case "dead" -> host.listens = false;
                case "lost" -> host.scene.engine(SwarmState.NO_LEADER);
                case "worker" -> host.scene.engine(SwarmState.WORKER);
                case "unlisted" -> host.scene.fact(new Question.Services(), new ApiReply.Refused<>(500, ""));
                case "down" -> host.managers(2, 3);
                case "back" -> host.run(20).managers(3, 3);
                case "silent" -> host.living = Set.of("m2");
                case "paused" ->
                    host.scene.fact(
                            new Question.Containers(),
                            new ApiReply.Ok<>(List.of(new TaskContainer("c1", "t1", "web", "web", "m1", true))));
                default -> {}
            }
        }
        assertThat(ServiceFindings.of(host.scene.pass(seconds).world()).stream()
                        .map(found -> (found.code().label() + " " + found.subject()).strip())
                        .collect(Collectors.joining("; ")))
                .isEqualTo(findings);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # constraint of db, its port, ingress, MASTER, text
            node.id!=none, 81, false, true,  port 81 of db answers only on host3
            node.id!=none, 81, false, false, ^$
            node.id!=none, 80, false, true,  ^$
            node.id!=none, 81, true,  true,  ^$
            node.id==m3,   81, false, true,  ^$
            """)
    void aHostPortThatCouldBeHereAndIsElsewhereIsNamed(
            String constraint, int port, boolean ingress, boolean master, String text) {
        List<SwarmService> services = Stream.of("web", "db")
                .map(name -> new SwarmService(
                        name,
                        name,
                        1,
                        Map.of(),
                        List.of(new SwarmService.PublishedPort("tcp", name.equals("db") ? port : 80, ingress)),
                        1,
                        false,
                        false,
                        false,
                        SwarmService.Template.of(List.of(constraint))))
                .toList();
        host.tasks.add(new SwarmTask("d", "db", "m3", 1, "running", "running", "", Instant.EPOCH, Map.of()));
        host.scene
                .tell(new Observation.Mastership(master))
                .fact(new Question.Services(), new ApiReply.Ok<>(new Workload(services, host.tasks, true)));
        assertThat(ServiceFindings.of(host.scene.world()).stream()
                        .map(Finding::text)
                        .collect(Collectors.joining()))
                .containsPattern(text);
    }

    @Test
    void afterAChangeOfTheNodesNothingPassesUntilItWasChecked() {
        assertThat(host.managers(2, 2).run(14).health().notChecked())
                .singleElement()
                .asString()
                .contains("ports and networks");
        assertThat(host.run(1).health().notChecked()).isEmpty();
    }
}
