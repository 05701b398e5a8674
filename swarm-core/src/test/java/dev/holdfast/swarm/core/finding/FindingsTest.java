package dev.holdfast.swarm.core.finding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class FindingsTest {
    /** A finding is {@code CODE/SUBJECT/HOST}. An entry is its key and the number of its effects. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            a lost host        | host-silent/c/ nobody-takes-over/vip/ node-down/c/a node-down/c/b services-not-whole/db/a waits-for-host/db/a no-manager-may-fail/swarm/a | host-silent/c+5
            Docker is down     | node-down/c/a service-unreached/web/a no-manager-may-fail/swarm/b instance-fault/VI/c docker-down/c/c nobody-takes-over/vip/ | docker-down/c+5
            no leader          | host-silent/b/ host-silent/c/ nobody-takes-over/vip/ swarm-no-leader/swarm/a healing-blocked/x/a | swarm-no-leader/swarm+4
            a split            | two-leaders/swarm/ node-down/b/a node-down/c/a node-down/a/b services-not-whole/web/a repair-refused/rejoin/b forced-by-others/a/a | two-leaders/swarm+6
            a force by hand    | forced-by-others/b/a forced-by-others/b/b quorum-overruled/swarm/a no-manager-may-fail/swarm/a | quorum-overruled/swarm+2
            it dropped changes | forced-by-others/b/a changes-dropped/swarm/a | changes-dropped/swarm+1
            a loss after it    | forced-by-others/b/a node-down/c/a no-manager-may-fail/swarm/a | node-down/c+1 forced-by-others/b+0
            one host is cut off | node-down/c/a swarm-no-leader/c/c no-manager-may-fail/swarm/a | swarm-no-leader/c+2
            three tell the same | services-not-whole/web/a services-not-whole/web/b services-not-whole/web/c | services-not-whole/web+0
            each has that hook | hook-failed/VI/a hook-failed/VI/b | hook-failed/VI@a+1
            two faults         | host-silent/b/ docker-down/c/c node-down/c/a | host-silent/b+0 docker-down/c+1
            only an agent is off | host-silent/b/ services-not-whole/web/a | host-silent/b+0 services-not-whole/web+0
            data is never an effect | node-down/b/a data-left-behind/db/a | node-down/b+0 data-left-behind/db+0
            """)
    void oneFaultIsOneEntry(String name, String found, String entries) {
        List<Finding> folded = Causes.fold(Stream.of(found.split(" "))
                .map(one -> one.split("/", -1))
                .map(parts -> new Finding(Code.of(parts[0]), parts[1], name, "").foundHere(parts[2]))
                .toList());
        assertThat(folded)
                .extracting(entry -> entry.key() + "+" + entry.effects().size())
                .containsExactly(entries.split(" "));
        assertThat(Causes.fold(folded)).isEqualTo(folded);
    }

    @Test
    void noFindingIsLostAndNoErrorBecomesAWarning() {
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            List<Finding> found = Stream.of(Code.values())
                    .filter(_ -> random.nextBoolean())
                    .map(code -> new Finding(code, random.nextBoolean() ? "swarm" : "", "", "").foundHere("a"))
                    .toList();
            List<Finding> folded = Causes.fold(found);
            assertThat(folded.stream().flatMap(Finding::withItsEffects)).containsExactlyInAnyOrderElementsOf(found);
            assertThat(folded.stream()
                            .filter(entry -> entry.severity() == Code.Severity.WARNING)
                            .flatMap(Finding::withItsEffects))
                    .noneMatch(each -> each.code().severity() == Code.Severity.ERROR);
        }
    }

    @ParameterizedTest
    @EnumSource(value = Rules.class, names = "FORCE", mode = EnumSource.Mode.EXCLUDE)
    void aRefusalThatLastsIsAFinding(Rules rule) {
        Plan refusal = new Plan.Refuse(Reason.LIMIT_REACHED, "");
        Scene scene = new Scene();
        for (int seconds = 0; seconds < 100; seconds += 25) {
            Round round = Round.of(scene.world(), Gate.ALL).with(rule, refusal);
            assertThat(Findings.of(round, "a"))
                    .filteredOn(found -> found.code() == Code.REPAIR_REFUSED)
                    .hasSize(seconds > 60 ? 1 : 0);
            scene.tell(round.planned()).tick(Duration.ofSeconds(25));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"WORKER", "INACTIVE"})
    void aHostThatManagesNothingHasNoFinding(SwarmState state) {
        assertThat(Findings.of(new Scene().engine(state).master().pass(90).round(), "a"))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"unknown, SERVICES_UNKNOWN", "down, NODE_DOWN"})
    void whatANewLeaderDoesNotKnowYetIsNoError(String state, Code code) {
        SwarmNode other = new SwarmNode(
                "w", "w", "worker", "active", state, "10.0.0.9", 1, Set.of(), null, SwarmNode.Traits.NONE);
        Scene scene = new Scene()
                .leader(Scene.manager(1, true), other)
                .fact(new Question.Services(), new ApiReply.Ok<>(new Workload(List.of(), List.of(), true)));
        assertThat(Findings.of(scene.round(), "a")).extracting(Finding::code).containsExactly(code);
    }
}
