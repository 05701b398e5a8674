package dev.holdfast.swarm.once;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.once.OnceKeeper.Freezer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** On a worker, which can't ask the leader: the agents beside the managers m1 and m2 do it. A third agent says that it is beside m1, too. */
class OnceKeeperTest {
    private static final long START = 1_000_000;

    private final StateFolder folder = new MemoryFiles();
    private final List<String> managers = new ArrayList<>(List.of("m1", "m2"));
    private final List<String> raftMembers = new ArrayList<>(managers);
    private final List<String> left = new ArrayList<>();
    private final List<String> ended = new ArrayList<>();
    private final List<String> thawed = new ArrayList<>();
    private Map<String, Long> followed = Map.of();
    private Map<String, String> services = Map.of("db", "db");
    private List<String> wanted = List.of("task");
    private @Nullable TaskAssignments lie;
    private List<String> guarded = List.of();
    private boolean started = true;
    private boolean containerLabel = true;
    private boolean connected = true;
    private boolean isManager;
    private boolean hasLeader = true;
    private String state = "ready";
    private boolean channelOff;
    private boolean channelOpens;
    private boolean witnessLost;
    private boolean frozen;
    private boolean foreignContainer;
    private int askedOwnEngine;
    private long until;
    private long now = START;
    private OnceKeeper keeper = keeper();

    private OnceKeeper keeper() {
        return new OnceKeeper(
                new Worker(),
                new Worker(),
                () -> new OnceKeeper.View("worker", false),
                new Managers(),
                folder,
                () -> Duration.ofMillis(now),
                new Recorder());
    }

    private void lookAfter(long millis) {
        now += millis;
        keeper.poll();
    }

    private List<String> wanted(Set<String> askedAbout) {
        return services.containsKey("db") || askedAbout.contains("db") ? wanted : List.of();
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aFrozenTaskResumesAlthoughItsServiceHasNoLabel(boolean onManager, boolean onContainer) {
        isManager = onManager;
        containerLabel = onContainer;
        services = Map.of();
        frozen = true;
        for (int i = 0; i < 5; i++) {
            lookAfter(1_000);
        }
        assertThat(ended).isEmpty();
        assertThat(thawed).contains("db");
    }

    @Test
    void getsNoMoreTimeWhileItsEngineCannotSendHeartbeats() {
        lookAfter(0);
        connected = false;
        lookAfter(1_000);
        assertThat(until).isEqualTo(START + 7_000);
        connected = true;
        lookAfter(1_000);
        assertThat(until).as("a short stall costs nothing").isEqualTo(START + 9_000);
    }

    @Test
    void runsOnIfItsHeartbeatsArriveOnAnUnseenConnection() {
        lookAfter(0);
        connected = false;
        lookAfter(31_000);
        assertThat(until).isEqualTo(START + 38_000);
    }

    @Test
    void aConnectionThatWasNeverSeenIsNotMissed() {
        connected = false;
        lookAfter(0);
        assertThat(until).isEqualTo(START + 7_000);
    }

    @Test
    void isFrozenWhenTheManagersFallSilent() {
        lookAfter(0);
        assertThat(guarded).containsExactly("db");
        assertThat(until).isEqualTo(START + 7_000);
        managers.clear();
        lookAfter(1_000);
        assertThat(guarded).containsExactly("db");
        assertThat(until).isEqualTo(START + 7_000);
    }

    @Test
    void oneThatStartsOnAnEmptyHostAfterTheCutIsFrozenWithoutAnotherQuestion() {
        started = false;
        lookAfter(0);
        managers.clear();
        lookAfter(20_000);
        started = true;
        keeper.guardNewContainers();
        assertThat(guarded).containsExactly("db");
        assertThat(until).isEqualTo(START + 7_000);
    }

    @Test
    void oneThatStartsWhileTheLeaderAnswersIsLeftToTheNextPoll() {
        started = false;
        lookAfter(0);
        started = true;
        now += 3_000;
        keeper.guardNewContainers();
        assertThat(guarded).isEmpty();
    }

    @Test
    void oneThatStartsOnANodeThatTheLeaderHasGivenUpIsFrozenAtOnce() {
        started = false;
        state = "down";
        lookAfter(0);
        started = true;
        keeper.guardNewContainers();
        assertThat(guarded).containsExactly("db");
        assertThat(until).isLessThanOrEqualTo(now);
    }

    @Test
    void anEmptyManagerStillGuardsAfterARestartDuringTheCut() {
        isManager = true;
        started = false;
        lookAfter(0);
        hasLeader = false;
        lookAfter(20_000);
        keeper = keeper();
        now += 4_000;
        started = true;
        keeper.guardNewContainers();
        assertThat(guarded).containsExactly("db");
        assertThat(until).isLessThanOrEqualTo(now);
    }

    @Test
    void anAgentThatRestartsAfterACrashWaitsForTheFirstAnswer() {
        lookAfter(0);
        now += 60_000;
        keeper = keeper();
        now += 1_000;
        keeper.guardNewContainers();
        assertThat(until).isGreaterThan(now);
    }

    @Test
    void runsOnWhenItsManagerIsDemotedAndHasNobodyToAsk() {
        isManager = true;
        channelOff = true;
        lookAfter(0);
        assertThat(guarded).containsExactly("db");
        isManager = false;
        lookAfter(1_000);
        assertThat(guarded).isEmpty();
        assertThat(keeper.status())
                .singleElement()
                .satisfies(task -> assertThat(task.state().label()).isEqualTo("not-guarded"));
    }

    @Test
    void runsOnWhenEveryAgentBesideAManagerHasEndedOnPurpose() {
        lookAfter(0);
        managers.remove("m1");
        left.add("m1");
        lookAfter(1_000);
        assertThat(guarded).containsExactly("db");
        managers.clear();
        left.add("m2");
        lookAfter(1_000);
        assertThat(until).isGreaterThan(now);
        lookAfter(60_000);
        assertThat(guarded).isEmpty();
        assertThat(keeper.status()).singleElement().satisfies(task -> {
            assertThat(task.state().label()).isEqualTo("not-guarded");
            assertThat(task.reason().label()).isEqualTo("once-nobody-to-ask");
        });
        keeper.close();
        keeper = keeper();
        lookAfter(1_000);
        assertThat(guarded).as("after a restart").isEmpty();
    }

    @Test
    void doesNotWaitForTheAgentOfAFormerManager() {
        lookAfter(0);
        managers.remove("m1");
        raftMembers.remove("m1");
        lookAfter(1_000);
        managers.clear();
        left.add("m2");
        lookAfter(1_000);
        assertThat(guarded).isEmpty();
    }

    @Test
    void runsOnWhereNoManagerHasAnAgentYet() {
        managers.clear();
        lookAfter(0);
        assertThat(guarded).isEmpty();
    }

    @Test
    void goesOnAfterARestartWhereItEnded() {
        lookAfter(0);
        keeper.close();
        managers.clear();
        keeper = keeper();
        lookAfter(2_000);
        assertThat(guarded).containsExactly("db");
        assertThat(until).as("the channel needs a moment").isEqualTo(START + 7_000);
    }

    @Test
    void hasToEndBeforeSwarmStopsWaitingForIt() {
        followed = Map.of("task", 60_000L);
        lookAfter(0);
        lookAfter(57_000);
        assertThat(ended).isEmpty();
        lookAfter(1_000);
        assertThat(ended).containsExactly("db");
    }

    @Test
    void isLetGoWhenItsServiceLosesTheLabel() {
        containerLabel = false;
        lookAfter(0);
        services = Map.of();
        lookAfter(1_000);
        assertThat(guarded).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void endsAtOnceWhenItsServiceWasMadeAnew(boolean labelled) {
        containerLabel = labelled;
        lookAfter(0);
        services = Map.of();
        wanted = List.of();
        lookAfter(1_000);
        assertThat(ended).as("a removed service may end in order").isEmpty();
        services = Map.of("db2", "db");
        lookAfter(1_000);
        assertThat(ended).containsExactly("db");
    }

    @Test
    void oneThatOnlySaysItIsBesideAManagerStopsNoTask() {
        lie = new TaskAssignments("down", List.of(), List.of("task"), Map.of("task", 0L), services, 5_000);
        lookAfter(0);
        lookAfter(1_000);
        assertThat(ended).isEmpty();
        assertThat(until).isEqualTo(START + 8_000);
    }

    @Test
    void oneThatOnlySaysItIsBesideAManagerLetsNoTaskRunTwice() {
        lookAfter(0);
        lie = new TaskAssignments("ready", wanted, List.of(), Map.of(), Map.of(), 5_000);
        managers.clear();
        lookAfter(1_000);
        assertThat(guarded).containsExactly("db");
        assertThat(until).isEqualTo(START + 7_000);
    }

    @Test
    void aPromotedWorkerGuardsWhateverTheOtherAgentsDo() {
        lookAfter(0);
        isManager = true;
        lookAfter(1_000);
        left.addAll(managers);
        hasLeader = false;
        lookAfter(1_000);
        assertThat(guarded).containsExactly("db");
    }

    @Test
    void runsOnWhenTheChannelIsSwitchedOff() {
        lookAfter(0);
        channelOff = true;
        lookAfter(1_000);
        assertThat(guarded).isEmpty();
    }

    @Test
    void aCutDuringARollingRestartOfTheAgentsFreezes() {
        lookAfter(0);
        left.addAll(managers);
        lookAfter(10_000);
        connected = false;
        lookAfter(120_000);
        assertThat(guarded).containsExactly("db");
        assertThat(until).isEqualTo(START + 13_000);
    }

    @Test
    void aCutRightAfterADemotionFreezes() {
        isManager = true;
        lookAfter(0);
        isManager = false;
        managers.clear();
        lookAfter(1_000);
        assertThat(guarded).containsExactly("db");
        assertThat(until).isEqualTo(START + 7_000);
    }

    @Test
    void aFrozenTaskThatNobodyWillAnswerForIsKilledOnceTheEngineHasItsManagersAgain() {
        isManager = true;
        channelOff = true;
        lookAfter(0);
        frozen = true;
        isManager = false;
        connected = false;
        lookAfter(1_000);
        lookAfter(300_000);
        assertThat(ended).as("no manager would replace it").isEmpty();
        connected = true;
        lookAfter(1_000);
        lookAfter(119_000);
        assertThat(ended).isEmpty();
        lookAfter(1_000);
        assertThat(ended).containsExactly("db");
    }

    @Test
    void aTaskThatIsFrozenByABlockedChannelIsNotKilled() {
        lookAfter(0);
        managers.clear();
        frozen = true;
        lookAfter(10_000);
        lookAfter(10_000);
        lookAfter(300_000);
        assertThat(ended).isEmpty();
    }

    @Test
    void aNewAgentWaitsForItsChannelOnlyWhileTheEngineIsConnected() {
        lookAfter(0);
        keeper.close();
        channelOpens = true;
        now += 30_000;
        keeper = keeper();
        lookAfter(2_000);
        lookAfter(2_000);
        assertThat(until).isEqualTo(now + 3_000);
        connected = false;
        lookAfter(2_000);
        assertThat(until).isEqualTo(now + 1_000);
        connected = true;
        lookAfter(60_000);
        assertThat(guarded).as("the channel is blocked").containsExactly("db");
        assertThat(until).isLessThan(now);
    }

    @Test
    void aNewAgentGetsNoMoreTimeOnceItsChannelIsOpen() {
        lookAfter(0);
        keeper.close();
        managers.clear();
        keeper = keeper();
        lookAfter(6_000);
        assertThat(until).isEqualTo(START + 7_000);
    }

    @Test
    void aWorkerNamesTheLostWitnessOnlyWhileItsManagersDo() {
        lookAfter(0);
        frozen = true;
        witnessLost = true;
        lookAfter(8_000);
        assertThat(keeper.status().getFirst().reason().label()).isEqualTo("once-witness-lost");
        witnessLost = false;
        managers.clear();
        lookAfter(1_000);
        assertThat(keeper.status().getFirst().reason().label()).isEqualTo("once-cut-off");
    }

    @Test
    void aNewAgentKeepsItsFirstSecondsAfterAFailedPoll() {
        isManager = true;
        lookAfter(0);
        keeper.close();
        hasLeader = false;
        now += 30_000;
        keeper = keeper();
        lookAfter(1_000);
        assertThat(until).isEqualTo(now + 2_000);
    }

    @Test
    void isNotFrozenBecauseTheOnlyManagerHasBooted() {
        raftMembers.remove("m2");
        lookAfter(0);
        left.addAll(managers);
        connected = false;
        lookAfter(1_000);
        assertThat(guarded).isEmpty();
        left.clear();
        state = "unknown";
        lookAfter(60_000);
        long granted = until;
        assertThat(granted).isGreaterThan(now + 8_000);
        lookAfter(1_000);
        assertThat(until).isEqualTo(granted);
    }

    @Test
    void aContainerWithTheLabelsOfAnotherNodeDoesNotMakeThisOneLost() {
        isManager = true;
        foreignContainer = true;
        lookAfter(0);
        assertThat(until).isEqualTo(START + 7_000);
    }

    /** The refusal takes a second. */
    @Test
    void aWorkersEngineIsNotAskedAgainUntilItIsPromoted() {
        lookAfter(0);
        lookAfter(1_000);
        assertThat(askedOwnEngine).isOne();
        isManager = true;
        managers.clear();
        lookAfter(1_000);
        assertThat(until).isEqualTo(now + 7_000);
    }

    private final class Worker implements OnceEngine {
        @Override
        public List<TaskContainer> tasks() {
            List<TaskContainer> tasks = new ArrayList<>();
            if (foreignContainer) {
                tasks.add(new TaskContainer("copy", "t", "s", "s", "removed", false, false, false));
            }
            if (started) {
                tasks.add(new TaskContainer("db", "task", "db", "db", "worker", containerLabel, false, false));
            }
            return tasks;
        }

        @Override
        public @Nullable TaskAssignments ask(String nodeId, Set<String> serviceIds) {
            askedOwnEngine++;
            return isManager && hasLeader
                    ? new TaskAssignments(
                            nodeId.equals("worker") ? state : "",
                            wanted(serviceIds),
                            List.of(),
                            followed,
                            services,
                            5_000)
                    : null;
        }

        @Override
        public boolean isConnected(List<Endpoint> managers) {
            return connected;
        }

        @Override
        public List<Endpoint> managers() {
            return isManager
                    ? List.of()
                    : raftMembers.stream()
                            .map(name -> new Endpoint(name.replace("m", "10.0.0."), 2377))
                            .toList();
        }
    }

    private final class Managers implements Peers {
        @Override
        public Hosts hosts() {
            return new Hosts(
                    channelOff,
                    3,
                    channelOff || channelOpens
                            ? List.of()
                            : List.of(host("liar", "m1"), host("m1", "m1"), host("m2", "m2")),
                    Set.of("liar", "m1", "m2"),
                    Map.of(Swarms.ip("10.0.0.1"), "m1", Swarms.ip("10.0.0.2"), "m2"));
        }

        private Hosts.Host host(String name, String node) {
            Moment at = new Moment(0, Instant.EPOCH);
            Hosts.Host host = Hosts.Host.of(
                    new AgentReport(
                            name,
                            false,
                            SwarmState.HAS_LEADER,
                            0,
                            node,
                            "",
                            "",
                            "m1",
                            StateVersion.NONE,
                            false,
                            null,
                            null,
                            Serving.NONE,
                            null,
                            null,
                            null,
                            ForceNews.NONE,
                            0),
                    at);
            return left.contains(name) ? host.leaves(at) : host;
        }

        @Override
        public PeerReply ask(String agent, PeerRequest request, Duration within) {
            if (witnessLost) {
                return PeerReply.refused(Reason.ONCE_WITNESS_LOST, "");
            }
            if (agent.equals("liar") && lie != null) {
                return new PeerReply.Word(lie);
            }
            return managers.contains(agent) && request instanceof PeerRequest.Word word
                    ? new PeerReply.Word(
                            new TaskAssignments(state, wanted(word.serviceIds()), List.of(), followed, services, 5_000))
                    : new PeerReply.NoAnswer("");
        }
    }

    private final class Recorder implements Freezer {
        @Override
        public boolean canFreeze(String container) {
            return true;
        }

        @Override
        public boolean isFrozen(String container) {
            return frozen;
        }

        @Override
        public void freezeAt(long millis, List<String> containers) {
            until = millis;
            guarded = containers;
        }

        @Override
        public void thaw(String container) {
            thawed.add(container);
        }

        @Override
        public void kill(String container) {
            ended.add(container);
        }

        @Override
        public void close() {}
    }
}
