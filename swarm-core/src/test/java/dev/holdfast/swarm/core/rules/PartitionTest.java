package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.ManagerFindings;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Partition;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Settings;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** On manager m1, which keeps its leader. Manager m2 is the one that may force. */
class PartitionTest {
    private static final Witness GATEWAY = new Witness.Gateway();
    private static final Witness SWITCH = new Witness.Host(InetAddress.ofLiteral("10.0.0.9"));

    private final Set<Witness> answering = new HashSet<>(Set.of(GATEWAY, SWITCH));
    private List<Witness> witnesses = List.of(GATEWAY);
    private HealMode mode = HealMode.GUARDED;
    private boolean portOpen = true;
    private boolean hostAnswers;
    private boolean followsLeader = true;
    private boolean engineRuns = true;
    private boolean isManager = true;
    private String cluster = "c1";
    private final Scene scene = Nodes.scene().sensor(question -> switch (question) {
        case Question.AskWitness(Witness witness) ->
            new Witness.Answer(
                    witness, answering.contains(witness) ? Witness.Outcome.ANSWERED : Witness.Outcome.SILENT, "");
        case Question.Port(Endpoint manager) ->
            portOpen || manager.host().equals("10.0.0.3") ? Reach.ANSWERS : hostAnswers ? Reach.HIDDEN : Reach.SILENT;
        default -> null;
    });

    private boolean hasRivalAfter(int seconds) {
        Settings old = scene.world().settings();
        scene.tell(new Observation.Configured(
                Nodes.with(old.swarm(), "heal", Nodes.with(old.heal(), "witnesses", witnesses))
                        .withMode(mode)));
        SwarmSnapshot seen = new Scene()
                .leader(Nodes.of("M1 L3 W4 " + (!isManager ? "w2" : followsLeader ? "M2" : "g2")))
                .world()
                .engine()
                .snapshot();
        scene.engine(
                engineRuns
                        ? Nodes.with(seen, "cluster", Nodes.with(Scene.CLUSTER, "id", cluster))
                        : new SwarmSnapshot(
                                SwarmState.DOCKER_DOWN,
                                "",
                                ConnectionFault.NOT_RUNNING,
                                "",
                                "",
                                List.of(),
                                List.of(),
                                null,
                                0,
                                EngineFault.NONE,
                                SwarmSnapshot.LocalState.OTHER));
        for (int i = 0; i < seconds; i++) {
            scene.tick(Duration.ofSeconds(1)).round();
        }
        return Partition.hasRival(scene.world());
    }

    @Test
    void withARivalTheManagersWarnAndReplaceNobody() {
        split();
        assertThat(ManagerFindings.of(scene.master().world())).isEmpty();
        assertThat(hasRivalAfter(400)).isTrue();
        assertThat(ManagerFindings.of(scene.world()))
                .extracting(Finding::code)
                .containsExactly(Code.CHANGES_MAY_BE_DROPPED);
    }

    private void split() {
        assertThat(hasRivalAfter(2)).isFalse();
        answering.remove(GATEWAY);
        portOpen = false;
        followsLeader = false;
    }

    @Test
    void aManagerThatIsLostWithTheWitnessIsARivalUntilItFollowsTheLeader() {
        split();
        assertThat(hasRivalAfter(8)).isFalse();
        assertThat(hasRivalAfter(1)).isTrue();
        answering.add(GATEWAY);
        portOpen = true;
        assertThat(hasRivalAfter(600)).as("it may lead a copy of its own").isTrue();
        followsLeader = true;
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void aManagerThatStaysSilentAfterTheWitnessIsBackIsOff() {
        split();
        assertThat(hasRivalAfter(600)).isTrue();
        answering.add(GATEWAY);
        assertThat(hasRivalAfter(29)).isTrue();
        assertThat(hasRivalAfter(1)).isFalse();
    }

    /** With 70 % loss each way, few connections succeed. */
    @Test
    void aManagerBehindALossyLinkIsNotTakenForOff() {
        split();
        assertThat(hasRivalAfter(600)).isTrue();
        answering.add(GATEWAY);
        hostAnswers = true;
        assertThat(hasRivalAfter(600)).as("its host answers").isTrue();
        hostAnswers = false;
        assertThat(hasRivalAfter(119)).isTrue();
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void aManagerThatReturnsWithoutTheWitnessIsNoRival() {
        split();
        assertThat(hasRivalAfter(60)).isTrue();
        portOpen = true;
        followsLeader = true;
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void aLostWitnessAloneChangesNothing() {
        split();
        portOpen = true;
        followsLeader = true;
        assertThat(hasRivalAfter(600)).isFalse();
    }

    @Test
    void oneWitnessOnThisSideIsEnough() {
        witnesses = List.of(GATEWAY, SWITCH);
        split();
        assertThat(hasRivalAfter(600)).isFalse();
    }

    @Test
    void aWitnessThatHasNeverAnsweredIsNotMissed() {
        answering.clear();
        split();
        assertThat(hasRivalAfter(600)).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = "GUARDED", mode = EnumSource.Mode.EXCLUDE)
    void anotherPolicyPreventsItButDoesNotEndIt(HealMode other) {
        split();
        mode = other;
        assertThat(hasRivalAfter(60)).isFalse();
        mode = HealMode.GUARDED;
        assertThat(hasRivalAfter(60)).isTrue();
        mode = other;
        assertThat(hasRivalAfter(60)).isTrue();
    }

    @Test
    void aWitnessThatIsAddedDuringTheSplitProvesNothing() {
        split();
        assertThat(hasRivalAfter(60)).isTrue();
        witnesses = List.of(GATEWAY, SWITCH);
        assertThat(hasRivalAfter(600)).isTrue();
        answering.add(GATEWAY);
        assertThat(hasRivalAfter(30)).isFalse();
    }

    /** The probe can't tell then that the witness is on another network than the Swarm. */
    @Test
    void anAnswerBeforeTheNodesAddressIsKnownProvesNothing() {
        engineRuns = false;
        split();
        engineRuns = true;
        assertThat(hasRivalAfter(600)).isFalse();
    }

    @Test
    void aHostThatStartsDuringASplitKnowsItBeforeItsEngineAnswers() {
        split();
        engineRuns = false;
        scene.restart();
        assertThat(hasRivalAfter(1)).isTrue();
    }

    @Test
    void aNodeThatIsNoManagerAnyMoreIsNoRival() {
        split();
        assertThat(hasRivalAfter(60)).isTrue();
        isManager = false;
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void aRivalOfAnotherSwarmIsForgotten() {
        split();
        assertThat(hasRivalAfter(60)).isTrue();
        cluster = "new";
        assertThat(hasRivalAfter(1)).isFalse();
    }

    @Test
    void aRestartForgetsNeitherTheWitnessNorTheRival() {
        split();
        scene.restart();
        assertThat(hasRivalAfter(9)).isTrue();
        scene.restart();
        assertThat(hasRivalAfter(0)).isTrue();
        assertThat(hasRivalAfter(600)).isTrue();
    }
}
