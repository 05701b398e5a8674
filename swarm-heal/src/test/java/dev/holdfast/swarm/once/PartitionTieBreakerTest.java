package dev.holdfast.swarm.once;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** On manager a, which keeps its leader. Manager b is the one that may force. */
class PartitionTieBreakerTest {
    private static final Witness GATEWAY = new Witness.Gateway();
    private static final Witness SWITCH = new Witness.Host(InetAddress.ofLiteral("10.0.0.9"));

    private final FakeClock clock = new FakeClock();
    private final StateFolder folder = new MemoryFiles();
    private final Set<Witness> answering = new HashSet<>(Set.of(GATEWAY, SWITCH));
    private List<Witness> witnesses = List.of(GATEWAY);
    private HealMode mode = HealMode.GUARDED;
    private boolean portOpen = true;
    private boolean hostAnswers;
    private boolean followsLeader = true;
    private boolean engineRuns = true;
    private boolean isManager = true;
    private String cluster = "c1";
    private PartitionTieBreaker tieBreaker = start();

    /** One that never finds a rival. */
    static PartitionTieBreaker idle(StateFolder folder) {
        return new PartitionTieBreaker(
                () -> null,
                (witness, _) -> new Witness.Answer(witness, Witness.Outcome.ANSWERED, ""),
                _ -> true,
                folder,
                new FakeClock());
    }

    private PartitionTieBreaker start() {
        return new PartitionTieBreaker(
                this::view,
                (witness, _) -> new Witness.Answer(
                        witness, answering.contains(witness) ? Witness.Outcome.ANSWERED : Witness.Outcome.SILENT, ""),
                new ManagerProbe() {
                    @Override
                    public boolean answers(Endpoint manager) {
                        return manager.host().equals("c") || (manager.host().equals("b") && portOpen);
                    }

                    @Override
                    public Reach ask(Endpoint manager) {
                        return answers(manager) ? Reach.ANSWERS : hostAnswers ? Reach.HIDDEN : Reach.SILENT;
                    }
                },
                folder,
                clock);
    }

    private PartitionTieBreaker.View view() {
        Duration any = Duration.ofSeconds(30);
        List<Manager> managers = isManager
                ? List.of(manager("a", true), manager("b", followsLeader), manager("c", true))
                : List.of(manager("a", true), manager("c", true));
        return new PartitionTieBreaker.View(
                new HealConfig(mode, any, witnesses, any, any, 3, any, any, any, List.of()),
                !engineRuns
                        ? null
                        : new SwarmSnapshot(
                                SwarmState.HAS_LEADER,
                                "",
                                null,
                                "a",
                                "10.0.0.1",
                                managers,
                                List.of(),
                                new ClusterFacts(cluster, false, 0, null, 0),
                                clock.nanos()));
    }

    private static Manager manager(String name, boolean reached) {
        return new Manager(
                name, name, new Endpoint(name, 2377), reached ? "reachable" : "unreachable", name.equals("c"));
    }

    private boolean hasRivalAfter(int seconds) {
        for (int i = 0; i < seconds; i++) {
            clock.advance(Duration.ofSeconds(1));
            tieBreaker.check();
        }
        return tieBreaker.hasRival();
    }

    private void split() {
        assertThat(hasRivalAfter(1)).isFalse();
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
        tieBreaker = start();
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
        tieBreaker = start();
        assertThat(hasRivalAfter(9)).isTrue();
        tieBreaker = start();
        assertThat(hasRivalAfter(0)).isTrue();
        assertThat(hasRivalAfter(600)).isTrue();
    }
}
