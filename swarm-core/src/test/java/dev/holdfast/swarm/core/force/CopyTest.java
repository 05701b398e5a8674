package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.finding.ForceFindings;
import dev.holdfast.swarm.core.peer.StateVersion;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** How new a copy is, and forces by somebody else. */
class CopyTest {
    static Stream<Story> stories() {
        return Stream.of(
                new Story("a force raises the epoch, and members learn it", 5, s -> {
                    s.lose(3, 4, 5).heals(1, 35);
                    assertThat(s.a.version().epoch()).isOne();
                    assertThat(s.b.version().epoch()).isZero();
                    assertThat(rejoin(s).b.version()).isEqualTo(new StateVersion(1, 70));
                    assertThat(ForceFindings.of(s.a.world())).isEmpty();
                }),
                new Story("not from an agent at another address", 5, s -> {
                    s.lose(3, 4, 5).heals(1, 35).a.address = "10.0.0.99";
                    assertThat(rejoin(s).b.version().epoch()).isZero();
                }),
                new Story("the version outlasts a stop but not a leave", 2, s -> {
                    s.a.state = INACTIVE;
                    s.pass(50).a.state = DOCKER_DOWN;
                    s.pass(50).a.state = INACTIVE;
                    assertThat(s.pass(50).a.version().index()).isEqualTo(10);
                    assertThat(s.pass(20).a.version()).isEqualTo(StateVersion.NONE);
                }),
                new Story("the only manager takes the index of its backup", 2, s -> {
                    s.a.listed = Site.managers(1, 1);
                    s.a.index = 900;
                    s.pass(2).a.index = 30;
                    assertThat(s.pass(2).a.version().index()).isEqualTo(900);
                    s.a.lastIndex = 40;
                    assertThat(s.pass(2).a.version().index()).isEqualTo(40);
                }),
                new Story("the log's end outlasts a restart, and an order gives it up", 2, s -> {
                    s.a.lastIndex = 900;
                    s.pass(2).a.restart();
                    s.a.lastIndex = 600;
                    s.lose(2).expect(60, "refuse copy-old").a.order();
                    s.heals(1, 1);
                }),
                new Story("a backup that has led since", 2, s -> {
                    s.a.index = 500;
                    s.pass(2).a.index = 290;
                    s.a.lastIndex = 300;
                    s.pass(2).lose(2).heals(1, 31);
                }),
                new Story("a force by hand, also on a host that returns", 3, s -> {
                    s.lose(2, 3).pass(20).a.leadAlone();
                    noticed(s.pass(2).a, 1);
                    s.a.restart();
                    noticed(s.pass(2).a, 1);
                    s.b.agent = true;
                    noticed(rejoin(s).b, 1);
                    assertThat(ForceFindings.of(
                                    s.a.scene.tick(Duration.ofDays(1)).world()))
                            .isEmpty();
                }),
                new Story("with the others demoted at once", 2, s -> {
                    s.a.policy(HealMode.OBSERVE);
                    s.lose(2).pass(40).a.leadAlone();
                    s.a.othersRole = "worker";
                    noticed(s.pass(2).a, 1);
                }),
                new Story("beside a living quorum", 3, s -> {
                    s.a.state = NO_LEADER;
                    s.pass(20).a.leadAlone();
                    noticed(s.pass(2).a, 0);
                }),
                new Story("on a host that is cut off", 3, s -> {
                    s.lose(2, 3).a.witness(Witness.Outcome.SILENT);
                    s.pass(20).a.leadAlone();
                    noticed(s.pass(2).a, 0);
                }),
                new Story("from a backup", 2, s -> {
                    s.a.index = 500;
                    s.pass(2).lose(2).pass(20).a.index = 100;
                    s.a.leadAlone();
                    noticed(s.pass(2).a, 0);
                }),
                new Story("while the agent was stopped", 2, s -> {
                    s.lose(2).a.leadAlone();
                    s.a.restart();
                    noticed(s.pass(2).a, 0);
                }),
                new Story("a demotion is no force", 2, s -> {
                    s.lose(2).pass(3).a.leadAlone();
                    s.a.othersRole = "worker";
                    assertThat(ForceFindings.of(s.pass(2).a.world())).isEmpty();
                }));
    }

    @ParameterizedTest
    @MethodSource("stories")
    void goesAsTold(Story story) {
        story.events().accept(Site.of(story.managers()));
    }

    private static Site rejoin(Site s) {
        s.b.state = HAS_LEADER;
        s.b.listed = Site.managers(2, 1);
        s.b.index = 70;
        return s.pass(3);
    }

    private static void noticed(Site.Node host, long epoch) {
        assertThat(ForceFindings.of(host.world()))
                .extracting(finding -> finding.code().label() + " " + finding.subject())
                .containsExactly("forced-by-others host1");
        assertThat(host.version().epoch()).isEqualTo(epoch);
    }

    @ParameterizedTest
    @CsvSource({"300, 0", "495, 1", "700, 1", "0, 1"})
    void onlyACopyThatLacksMuchIsNotForced(long lastIndex, int forces) {
        Site s = Site.of(2);
        s.a.index = 500;
        s.pass(2).lose(2).a.lastIndex = lastIndex;
        assertThat(s.pass(60).forces()).hasSize(forces);
    }
}
