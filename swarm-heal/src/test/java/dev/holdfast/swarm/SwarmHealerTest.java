package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.services.FakeServices;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class SwarmHealerTest {

    @TempDir
    Path stateDir;

    @Test
    void managersBehindARouteIntoAnotherInterfaceAreNotCountedAsLost() throws IOException {
        Rig rig = new Rig(stateDir);
        rig.runSeconds(30);
        rig.master();
        rig.diverted = true;
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("manager-hidden");
        rig.diverted = false;
        rig.runSeconds(60);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void aManagerThatWasAlwaysReachedOverAnotherInterfaceCanBeLost() throws IOException {
        Rig rig = new Rig(stateDir);
        rig.diverted = true;
        rig.answering.add(Swarms.endpoint(2));
        rig.runSeconds(30);
        rig.master();
        rig.answering.clear();
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(120);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void twoManagersThatLoseTheLeaderAreHealedByExactlyOneForce() throws IOException {
        Rig rig = new Rig(stateDir);
        rig.runSeconds(30);
        rig.master();
        rig.engine = () -> Swarms.electing(2);
        rig.runSeconds(10);
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(29);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("hold");
        rig.runSeconds(600);

        assertThat(rig.forced)
                .containsExactly(new SwarmGateway.ForceRequest(Swarms.ip("10.0.0.1"), 2377, Swarms.CLUSTER));
        assertThat(rig.heard)
                .containsExactly(
                        "state HAS_LEADER",
                        "nothing-to-do not-master",
                        "state ELECTING",
                        "refuse election-running",
                        "state NO_LEADER",
                        "wait hold",
                        "force quorum-lost",
                        "state HAS_LEADER",
                        "forced success",
                        "nothing-to-do has-leader");
        HealStatus status = rig.healer.status();
        assertThat(status.state()).isEqualTo(SwarmState.HAS_LEADER);
        assertThat(status.forces()).containsEntry(ForceResult.SUCCESS, 1L).containsEntry(ForceResult.FAILURE, 0L);
        assertThat(status.refusals()).containsEntry(Reason.ELECTION_RUNNING, 1L);
        // What the engine forgets is on disk.
        KnownManagers before = KnownManagers.read(StateFolder.in(stateDir), KnownManagers.FILE_BEFORE_HEAL);
        assertThat(before).isNotNull();
        assertThat(before.managers()).extracting(Manager::hostname).containsExactly("host1", "host2");
        KnownManagers after = KnownManagers.read(StateFolder.in(stateDir), KnownManagers.FILE);
        assertThat(after).isNotNull();
        assertThat(after.managers()).hasSize(1);
        assertThat(Files.readString(stateDir.resolve(Journal.FILE)))
                .contains("\"reason\":\"hold\"")
                .contains("\"event\":\"attempt\"")
                .contains("\"result\":\"success\"");
    }

    @Test
    void threeManagersWithTheLeaderCutOffElectAnotherAndNothingIsForced() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.hasLeader(3, 2);
        rig.answering.add(Swarms.endpoint(3));
        rig.master();
        rig.runSeconds(10);
        rig.engine = () -> Swarms.noLeader(3);
        rig.runSeconds(12);
        rig.engine = () -> Swarms.electing(3);
        rig.runSeconds(20);
        rig.engine = () -> Swarms.hasLeader(3, 3);
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("has-leader");
    }

    @Test
    void twoSurvivorsThatCannotElectAreLeftToPeople() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(3);
        rig.answering.add(Swarms.endpoint(3));
        rig.master();
        rig.runSeconds(3600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("quorum-still-possible");
        assertThat(rig.healer.status().plan().explanation())
                .contains("host3", "10.0.0.3:2377")
                .contains("quorum is 2 of 3");
        assertThat(rig.healer.status().refusals()).containsEntry(Reason.QUORUM_STILL_POSSIBLE, 1L);
    }

    @Test
    void anotherManagerThatAnswersNowAndThenIsNotDead() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> {
            // Every 20 s one probe gets through.
            if (Math.floorMod(rig.clock.now().getEpochSecond(), 20) < 2) {
                rig.answering.add(Swarms.endpoint(2));
            } else {
                rig.answering.clear();
            }
            return Swarms.noLeader(2);
        };
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        rig.engine = () -> {
            rig.answering.clear();
            return Swarms.noLeader(2);
        };
        rig.runSeconds(60);
        assertThat(rig.forced).hasSize(1);
    }

    /** Without a leader the engine's next answer can take 20 s. */
    @Test
    void theStatusKnowsWhoIsMasterBeforeTheEngineAnswers() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(5);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("not-master");
        rig.master();
        assertThat(rig.healer.status().master()).isTrue();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("first-look");
        rig.runSeconds(5);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("hold");
        rig.healer.notMaster();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("not-master");
    }

    @Test
    void losingMasterInTheHoldCancels() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(25);
        rig.healer.notMaster();
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("not-master");
        // And the hold begins anew.
        rig.master();
        rig.runSeconds(29);
        assertThat(rig.forced).isEmpty();
        rig.runSeconds(10);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void losingMasterBetweenTheDecisionAndTheCallCancels() {
        for (int poll = 1; poll <= 40; poll++) {
            Rig rig = new Rig(stateDir.resolve("look" + poll));
            int losesAt = poll;
            int[] polls = {0};
            rig.engine = () -> {
                if (++polls[0] == losesAt) {
                    rig.healer.notMaster();
                }
                return Swarms.noLeader(2);
            };
            rig.master();
            rig.runSeconds(30 + 2);
            int needed = 17; // looks until the hold is over, one more right before the call
            if (poll <= needed) {
                assertThat(rig.forced).as("MASTER lost in look %d", poll).isEmpty();
            }
        }
    }

    @Test
    void aGateThatClosesBetweenTheDecisionAndTheCallStops() {
        Rig rig = new Rig(stateDir);
        List<Integer> polls = new ArrayList<>();
        rig.engine = () -> {
            polls.add(1);
            // The 16th look at 30 s opens the gates, the 17th comes right before the call.
            return polls.size() < 17 ? Swarms.noLeader(2) : Swarms.electing(2);
        };
        rig.master();
        rig.runSeconds(300);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("election-running");
    }

    @Test
    void aForceThatReportsAnErrorAfterItSucceededIsASuccess() {
        Rig rig = new Rig(stateDir);
        rig.onForce = request -> {
            rig.clock.advance(Duration.ofSeconds(5));
            rig.engine = () -> Swarms.hasLeader(1, 1);
            return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "Read timed out");
        };
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).hasSize(1);
        assertThat(rig.healer.status().forces()).containsEntry(ForceResult.SUCCESS, 1L);
    }

    @Test
    void aGatewayThatThrowsInTheForceIsJudgedByTheStateToo() {
        Rig rig = new Rig(stateDir);
        rig.onForce = request -> {
            rig.engine = () -> Swarms.hasLeader(1, 1);
            throw new IllegalStateException("connection reset");
        };
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).hasSize(1);
        assertThat(rig.healer.status().forces()).containsEntry(ForceResult.SUCCESS, 1L);
    }

    @Test
    void theNewLeaderMayTakeAWhileToShow() {
        Rig rig = new Rig(stateDir);
        rig.onForce = request -> {
            long ready = rig.clock.nanos() + Duration.ofSeconds(40).toNanos();
            rig.engine = () -> rig.clock.nanos() - ready < 0 ? Swarms.electing(2) : Swarms.hasLeader(1, 1);
            return new ApiReply.Ok<>("m1");
        };
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).hasSize(1);
        assertThat(rig.healer.status().forces()).containsEntry(ForceResult.SUCCESS, 1L);
    }

    @Test
    void anAnswerOf200WithoutThisNodeAsLeaderIsNoSuccess() {
        Rig rig = new Rig(stateDir);
        rig.onForce = request -> {
            rig.engine = () -> Swarms.hasLeader(2, 2);
            return new ApiReply.Ok<>("m1");
        };
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).hasSize(1);
        assertThat(rig.healer.status().forces()).containsEntry(ForceResult.FAILURE, 1L);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("has-leader");
    }

    @Test
    void failedForcesBackOffThenCoolDown() {
        Rig rig = new Rig(stateDir);
        List<Long> times = new ArrayList<>();
        rig.onForce = request -> {
            times.add(rig.clock.nanos());
            return new ApiReply.Refused<>(500, "no");
        };
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.run(Duration.ofMinutes(8));
        assertThat(times).hasSize(3);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("cooldown");
        assertThat(rig.healer.status().attempts()).isEqualTo(3);
        assertThat(rig.healer.status().waitingUntil()).isAfter(rig.clock.now());
        rig.run(Duration.ofMinutes(40));
        for (int i = 1; i < times.size(); i++) {
            // A minute of verifying, and the hold anew.
            assertThat(Duration.ofNanos(times.get(i) - times.get(i - 1)))
                    .isGreaterThanOrEqualTo(Duration.ofSeconds(i % 3 == 0 ? 600 : 90));
        }
        assertThat(times.size()).isBetween(7, 12);
        assertThat(rig.heard).contains("forced failure", "wait cooldown");
    }

    @Test
    void aFlappingStateBeginsTheHoldAnew() {
        Rig rig = new Rig(stateDir);
        rig.master();
        for (int i = 0; i < 20; i++) {
            rig.engine = () -> Swarms.noLeader(2);
            rig.runSeconds(28);
            rig.engine = () -> Swarms.electing(2);
            rig.runSeconds(2);
        }
        assertThat(rig.forced).isEmpty();
    }

    @Test
    void aGapInWatchingBeginsTheHoldAnew() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(28);
        rig.clock.advance(Duration.ofMinutes(5));
        rig.runSeconds(20);
        assertThat(rig.forced).isEmpty();
        rig.runSeconds(20);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void quorumThatIsLostLaterIsHealedTooWhileMaster() {
        Rig rig = new Rig(stateDir);
        rig.master();
        rig.run(Duration.ofDays(1));
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(40);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void aMasterThatIsItselfCutOffForcesNothing() {
        Rig rig = new Rig(stateDir);
        rig.witness = WitnessProbe.Outcome.SILENT;
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.run(Duration.ofHours(2));
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("witness-silent");
    }

    @ParameterizedTest
    @CsvSource({"SILENT, 2, 1", "SILENT, 60, 0", "ABSENT, 60, 0", "ELSEWHERE, 60, 0"})
    void theHoldBeginsAgainWhenThisHostWasCutOff(WitnessProbe.Outcome witness, int seconds, int forces) {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(20);
        rig.witness = witness;
        rig.runSeconds(seconds);
        rig.witness = WitnessProbe.Outcome.ANSWERED;
        rig.runSeconds(25);
        assertThat(rig.forced).hasSize(forces);
        rig.runSeconds(10);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void aWitnessWhoseProbeFailsCountsAsACut() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(2);
        rig.witness = null;
        rig.master();
        rig.runSeconds(60);
        rig.witness = WitnessProbe.Outcome.ANSWERED;
        rig.runSeconds(25);
        assertThat(rig.forced).isEmpty();
        rig.runSeconds(10);
        assertThat(rig.forced).hasSize(1);
    }

    /** A host without a link is not MASTER, and its engine may start an election when the link returns. */
    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false"})
    void thePatienceBeginsAgainWhenThisHostWasCutOff(boolean masterMeanwhile, boolean election) {
        Rig rig = new Rig(stateDir);
        rig.services = new FakeServices() {
            @Override
            public ApiReply<List<TaskContainer>> containers() {
                return new ApiReply.Ok<>(List.of(new TaskContainer("c", "t", "web", "web", "m1", false, false)));
            }
        };
        rig.newHealer(HealMode.GUARDED).reconfigure(Rig.config(HealMode.GUARDED, Duration.ofMinutes(10), List.of()));
        rig.engine = () -> Swarms.noLeader(2);
        rig.witness = WitnessProbe.Outcome.SILENT;
        if (masterMeanwhile) {
            rig.master();
        }
        rig.runSeconds(3600);
        if (election) {
            rig.engine = () -> Swarms.electing(2);
            rig.runSeconds(3);
            rig.engine = () -> Swarms.noLeader(2);
        }
        rig.witness = WitnessProbe.Outcome.ANSWERED;
        rig.master();
        rig.runSeconds(590);
        assertThat(rig.forced).isEmpty();
        rig.runSeconds(20);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void liveRestoreIsToldAtOnceAndBlocksAForceUntilItIsOff() {
        Rig rig = new Rig(stateDir);
        rig.liveRestore = true;
        rig.runSeconds(10);
        assertThat(rig.healer.status().diagnosis()).as("also with a leader").isNotNull();
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(100);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("live-restore");
        rig.liveRestore = false;
        rig.runSeconds(10);
        assertThat(rig.forced).hasSize(1);
    }

    /** The engine stops its node and its tasks, and then can't start the node again. */
    @Test
    void aFullDiskBlocksAForceUntilThereIsRoom() {
        Rig rig = new Rig(stateDir);
        rig.freeBytes = 1 << 20;
        rig.runSeconds(10);
        assertThat(rig.healer.status().diagnosis()).as("also with a leader").isNotNull();
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(3600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("disk-full");
        rig.freeBytes = 1 << 30;
        rig.runSeconds(10);
        assertThat(rig.forced).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"500, engine-stuck", "0,"})
    void anEngineThatAForceLeftInNoSwarmIsToBeRestartedIfItsCopyIsOnDisk(long lastIndex, String reason) {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(2);
        rig.onForce = _ -> {
            rig.engine = Swarms::inactive;
            rig.lastIndex = lastIndex;
            return new ApiReply.Refused<>(500, "no space left on device");
        };
        rig.master();
        rig.runSeconds(110);
        var diagnosis = rig.healer.status().diagnosis();
        assertThat(diagnosis == null ? null : diagnosis.reason().label()).isEqualTo(reason);
    }

    @Test
    void anAgentThatIsStoppedBeforeTheCallHasMadeNoAttempt() {
        Rig rig = new Rig(stateDir);
        AtomicInteger pollsSinceTheDecision = new AtomicInteger();
        rig.engine = () -> {
            if (Files.exists(stateDir.resolve(KnownManagers.FILE_BEFORE_HEAL))
                    && pollsSinceTheDecision.incrementAndGet() > 1) {
                Thread.currentThread().interrupt();
            }
            return Swarms.noLeader(2);
        };
        rig.master();
        assertThatThrownBy(() -> rig.runSeconds(60)).isInstanceOf(CancellationException.class);
        assertThat(Thread.interrupted()).isTrue();
        rig.engine = () -> Swarms.noLeader(2);
        rig.newHealer(HealMode.GUARDED);
        rig.runSeconds(1);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().attempts()).isZero();
    }

    /** A cut of the Swarm's own network alone: over another one the agents of the living quorum tell of their leader. */
    @Test
    void aLeaderThatAnybodyTellsOfStopsAForceAndALieBringsNoneAbout() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(5);
        rig.answering.add(Swarms.endpoint(2));
        AgentReport leader = new AgentReport(
                "b", false, SwarmState.HAS_LEADER, 0, "m2", "", "cluster1", "m3", StateVersion.NONE, false, null);
        rig.told = _ -> leader;
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("peer-sees-leader");
        // Two of five are left, so a force would be right, were it known what the other one's agent does.
        rig.told = _ ->
                new AgentReport("b", false, SwarmState.NO_LEADER, 0, "m2", "", "", "", StateVersion.NONE, false, null);
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("agent-not-asked");
    }

    /** A firewall resets the raft port, and the agent beside the leader restarts. */
    @ParameterizedTest
    @CsvSource({"true", "false"})
    void aLeaderThatAnotherAgentSawRestartsHoldAndPatience(boolean master) {
        Rig rig = new Rig(stateDir.resolve("seen"));
        rig.services = new FakeServices() {
            @Override
            public ApiReply<List<TaskContainer>> containers() {
                return new ApiReply.Ok<>(List.of(new TaskContainer("c1", "t1", "web", "web", "m1", false, false)));
            }
        };
        rig.newHealer(HealMode.GUARDED);
        rig.healer.reconfigure(Rig.config(HealMode.GUARDED, Duration.ofMinutes(10), List.of()));
        rig.engine = () -> Swarms.hasLeader(3, 2);
        rig.runSeconds(30);
        rig.engine = () -> Swarms.noLeader(3);
        rig.agentOnly.add("m2");
        rig.told = _ -> new AgentReport(
                "b", false, SwarmState.HAS_LEADER, 0, "m2", "", "cluster1", "m2", StateVersion.NONE, false, null);
        if (master) {
            rig.master();
        }
        rig.runSeconds(900);
        rig.agentOnly.clear();
        if (!master) {
            rig.master();
        }
        rig.runSeconds(25);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("hold");
        rig.runSeconds(500);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("services-run");
        rig.runSeconds(600);
        assertThat(rig.forced).hasSize(1);
    }

    /** Ordinary load sharing: both hosts hold an address, both survive, and the three others are dead. */
    @Test
    void ofTwoMastersOneHeals() {
        FakeClock clock = new FakeClock();
        List<Rig> rigs = List.of(
                new Rig(stateDir.resolve("a"), clock, HealMode.GUARDED),
                new Rig(stateDir.resolve("b"), clock, HealMode.GUARDED));
        for (int i = 0; i < 2; i++) {
            Rig rig = rigs.get(i);
            Rig other = rigs.get(1 - i);
            EngineReplies seen = Swarms.at(i + 1, Swarms.noLeader(5));
            rig.local.add(Swarms.ip("10.0.0." + (i + 1)));
            rig.engine = () -> seen;
            rig.answering.add(Swarms.endpoint(2 - i));
            rig.told = manager -> new AgentReport(
                    manager.id(),
                    other.healer.status().master(),
                    other.healer.status().state(),
                    0,
                    manager.id(),
                    "10.0.0.2",
                    "cluster1",
                    "",
                    other.healer.stateVersion(),
                    false,
                    null);
            rig.master();
        }
        for (int second = 0; second < 1200; second++) {
            rigs.forEach(rig -> rig.healer.step());
            clock.advance(Duration.ofSeconds(1));
        }
        assertThat(rigs.get(0).forced.size() + rigs.get(1).forced.size()).isEqualTo(1);
        assertThat(rigs.get(0).forced).hasSize(1);
    }

    @Test
    void aForceThatLeavesTheOverlayNetworkDeadIsFollowedByItsRevival() throws IOException {
        Rig rig = new Rig(stateDir);
        var works = rig.onForce;
        rig.onForce = request -> {
            rig.networkAlive = false;
            return works.apply(request);
        };
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).hasSize(1);
        assertThat(rig.revived).isOne();
        assertThat(rig.healer.journal(100))
                .anySatisfy(line -> assertThat(line).contains("\"event\":\"before\"", "revive-network"))
                .anySatisfy(line -> assertThat(line).contains("\"event\":\"after\"", "this node leads again"));
        assertThat(rig.healer.status().forces()).containsEntry(ForceResult.SUCCESS, 1L);
    }

    /** Services need 40 s after the last force, so a late revival would keep clients waiting for more than a minute. */
    @ParameterizedTest
    @CsvSource({"true, 5", "false, 25"})
    void aDeadNetworkIsRevivedSoonIfTheEngineAcceptedTheForce(boolean accepted, int seconds) {
        Rig rig = withADeadNetwork();
        var works = rig.onForce;
        List<Long> calls = new ArrayList<>();
        rig.onForce = request -> {
            ApiReply<String> answer = works.apply(request);
            calls.add(rig.clock.nanos());
            return accepted ? answer : new ApiReply.Refused<>(500, "context deadline exceeded");
        };
        rig.onRevive = () -> calls.add(rig.clock.nanos());
        rig.runSeconds(600);
        assertThat(calls).hasSize(2);
        assertThat(Duration.ofNanos(calls.getLast() - calls.getFirst())).hasSeconds(seconds);
    }

    /** Forces that leave the network dead, as the engine's race does. */
    private Rig withADeadNetwork() {
        Rig rig = new Rig(stateDir);
        var works = rig.onForce;
        rig.onForce = request -> {
            rig.networkAlive = false;
            return works.apply(request);
        };
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        return rig;
    }

    /** A revival ends the node first: whatever fails then, it must not stay without one. */
    @ParameterizedTest
    @EnumSource(names = {"GUARDED", "OBSERVE"})
    void aNodeThatWasEndedForItsNetworkIsCalledUntilItLeadsAgain(HealMode meanwhile) throws IOException {
        Rig rig = withADeadNetwork();
        rig.lastIndex = 100;
        var works = rig.onForce;
        long start = rig.clock.nanos();
        rig.onRevive = () -> {
            rig.healer.setPolicy(meanwhile);
            rig.engine = Swarms::inactive;
            rig.onForce = request -> {
                if (rig.clock.nanos() - start < Duration.ofMinutes(4).toNanos()) {
                    return new ApiReply.Refused<>(500, "address already in use");
                }
                ApiReply<String> answer = works.apply(request);
                rig.networkAlive = true;
                return answer;
            };
        };
        rig.runSeconds(600);
        assertThat(rig.revived).isOne();
        assertThat(rig.forced).hasSizeBetween(5, 25);
        assertThat(rig.healer.journal(1000))
                .as("each call has its own line")
                .filteredOn(line -> line.contains("\"event\":\"attempt\"") || line.contains("\"event\":\"retry\""))
                .hasSameSizeAs(rig.forced);
        assertThat(rig.healer.status().state()).isEqualTo(SwarmState.HAS_LEADER);
    }

    /** If an operator has made the node leave, a force would make an empty Swarm. */
    @ParameterizedTest
    @CsvSource({"100, 2", "0, 1"})
    void afterACrashInARevivalTheNodeIsStartedOnlyIfItsDataIsStillThere(long indexOnDisk, int forces) {
        Rig rig = withADeadNetwork();
        rig.lastIndex = 100;
        rig.onRevive = () -> {
            rig.engine = Swarms::inactive;
            throw new InternalError("the agent is killed");
        };
        assertThatThrownBy(() -> rig.runSeconds(600)).isInstanceOf(InternalError.class);
        rig.lastIndex = indexOnDisk;
        rig.newHealer(HealMode.GUARDED);
        rig.runSeconds(60);
        assertThat(rig.forced).hasSize(forces);
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 2"})
    void aStoppedNodeIsNotForcedBesideALeaderOfItsOwnSwarm(boolean sameSwarm, int forces) {
        Rig rig = withADeadNetwork();
        rig.lastIndex = 100;
        rig.onRevive = () -> {
            rig.engine = Swarms::inactive;
            Swarms.managers(2, 0).forEach(manager -> rig.answering.add(manager.endpoint()));
            rig.told = manager -> new AgentReport(
                    "other",
                    false,
                    SwarmState.HAS_LEADER,
                    0,
                    sameSwarm ? manager.id() : "x",
                    "",
                    "x",
                    "x",
                    StateVersion.NONE,
                    false,
                    null);
        };
        rig.runSeconds(120);
        assertThat(rig.forced).hasSize(forces);
    }

    /** They may be electing, and their agents may not run. */
    @ParameterizedTest
    @CsvSource({"2, 1", "1, 2"})
    void aStoppedNodeIsNotForcedBesideAQuorumThatHasReturned(int returned, int forces) {
        Rig rig = withADeadNetwork();
        rig.engine = () -> Swarms.noLeader(3);
        rig.lastIndex = 100;
        rig.onRevive = () -> {
            rig.engine = Swarms::inactive;
            for (int other = 2; other < 2 + returned; other++) {
                rig.answering.add(Swarms.endpoint(other));
            }
        };
        rig.runSeconds(120);
        assertThat(rig.revived).isOne();
        assertThat(rig.forced).hasSize(forces);
    }

    /** The engine is behind tcp://, so the agent can't see whether an operator made the node leave meanwhile. */
    @Test
    void withoutTheRaftLogAStoppedNodeIsCalledOnlyForAMinute() {
        Rig rig = withADeadNetwork();
        rig.onRevive = () -> {
            rig.engine = Swarms::inactive;
            rig.onForce = _ -> new ApiReply.Refused<>(500, "address already in use");
        };
        rig.runSeconds(600);
        assertThat(rig.forced).hasSizeBetween(2, 8);
    }

    @Test
    void whoJoinedWhileTheNetworkWasWaitedForIsNotThrownOutForIt() {
        Rig rig = withADeadNetwork();
        var works = rig.onForce;
        rig.onForce = request -> {
            ApiReply<String> answer = works.apply(request);
            long joins = rig.clock.nanos() + Duration.ofSeconds(4).toNanos();
            rig.engine = () -> Swarms.hasLeader(rig.clock.nanos() - joins < 0 ? 1 : 2, 1);
            return answer;
        };
        rig.runSeconds(60);
        assertThat(rig.revived).isZero();
        assertThat(rig.healer.status().forces()).containsEntry(ForceResult.NETWORK_DEAD, 1L);
    }

    @Test
    void anOperatorWhoOnlyWantsToWatchStopsTheRevivalToo() {
        Rig rig = withADeadNetwork();
        var works = rig.onForce;
        rig.onForce = request -> {
            rig.healer.setPolicy(HealMode.OBSERVE);
            return works.apply(request);
        };
        rig.runSeconds(600);
        assertThat(rig.forced).hasSize(1);
        assertThat(rig.revived).isZero();
    }

    @Test
    void aPolicyThatChangesWhileAForceIsDecidedStopsIt() {
        for (int poll = 1; poll <= 17; poll++) {
            Rig rig = new Rig(stateDir.resolve("look" + poll));
            int changesAt = poll;
            int[] polls = {0};
            rig.engine = () -> {
                if (++polls[0] == changesAt) {
                    rig.healer.setPolicy(HealMode.OBSERVE);
                }
                return Swarms.noLeader(2);
            };
            rig.master();
            rig.runSeconds(120);
            assertThat(rig.forced).as("observe in look %d", poll).isEmpty();
            assertThat(rig.healer.status().mode()).isEqualTo(HealMode.OBSERVE);
        }
    }

    /** An SD card can take seconds for a write: nothing that slow may stand between the last look and the call. */
    @Test
    void betweenTheLastLookAndTheCallNothingIsWrittenSlowly() {
        for (long seconds : new long[] {0, 3, 10}) {
            Rig rig = new Rig(stateDir.resolve("disk" + seconds));
            MemoryFiles files = new MemoryFiles();
            FakeServices.seenBefore(files, "m1");
            rig.store = new SlowDisk(files, () -> rig.clock.advance(Duration.ofSeconds(seconds)));
            rig.newHealer(HealMode.GUARDED);
            long[] polledAt = {0};
            rig.engine = () -> {
                polledAt[0] = rig.clock.nanos();
                return Swarms.noLeader(2);
            };
            long[] age = {Long.MAX_VALUE};
            var works = rig.onForce;
            rig.onForce = request -> {
                age[0] = rig.clock.nanos() - polledAt[0];
                return works.apply(request);
            };
            rig.master();
            rig.runSeconds(600);
            assertThat(rig.forced).as("writes of %d s", seconds).hasSize(1);
            assertThat(Duration.ofNanos(age[0])).isLessThanOrEqualTo(HealCycle.FINAL_POLL_MAX_AGE);
        }
    }

    /** On a small host, an engine without a quorum can take seconds for each answer. */
    @Test
    void aSlowEngineIsHealedToo() {
        Rig rig = new Rig(stateDir.resolve("slow"));
        rig.newHealer(HealMode.GUARDED);
        rig.engine = () -> {
            rig.clock.advance(Duration.ofSeconds(7));
            return Swarms.noLeader(2);
        };
        rig.master();
        rig.runSeconds(300);
        assertThat(rig.forced).hasSize(1);
    }

    /** Each step fits between two polls, but not all of them together. */
    @Test
    void slowStepsBeforeTheForceDoNotRestartTheHoldTime() {
        Rig rig = new Rig(stateDir.resolve("steps"));
        rig.services = new FakeServices() {
            @Override
            public ApiReply<List<TaskContainer>> allContainers() {
                rig.clock.advance(Duration.ofSeconds(6));
                return new ApiReply.Ok<>(List.of());
            }
        };
        rig.newHealer(HealMode.GUARDED);
        rig.onAsk = () -> rig.clock.advance(Duration.ofSeconds(4));
        rig.engine = () -> {
            rig.clock.advance(Duration.ofSeconds(6));
            return Swarms.noLeader(2);
        };
        rig.master();
        rig.runSeconds(300);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void anErrorAfterTheEnginesStartDoesNotEndTheTimeForBooting() {
        Rig rig = new Rig(stateDir.resolve("error"));
        rig.newHealer(HealMode.GUARDED);
        rig.master();
        for (String state : List.of("pending", "error")) {
            rig.engine = () -> new EngineReplies(
                    new ApiReply.Ok<>(Swarms.engine(state, true, Swarms.managers(2, 0))),
                    Swarms.noLeader(2).nodes());
            rig.runSeconds(40);
        }
        assertThat(rig.forced).isEmpty();
        rig.runSeconds(600);
        assertThat(rig.forced).hasSize(1);
    }

    private record SlowDisk(StateFolder files, Runnable writes) implements StateFolder {
        @Override
        public byte @Nullable [] read(String name) throws IOException {
            return files.read(name);
        }

        @Override
        public void replace(String name, byte[] content) throws IOException {
            writes.run();
            files.replace(name, content);
        }

        @Override
        public void append(String name, String line) throws IOException {
            writes.run();
            files.append(name, line);
        }

        @Override
        public long size(String name) throws IOException {
            return files.size(name);
        }

        @Override
        public void rename(String from, String to) throws IOException {
            writes.run();
            files.rename(from, to);
        }

        @Override
        public void delete(String name) throws IOException {
            files.delete(name);
        }
    }

    /** Where no look is young enough, each round would force and be stopped: that is one refusal, and little to write. */
    @Test
    void aForceThatTheLastLookStopsIsNeitherAnnouncedNorTriedEachSecond() throws IOException {
        Rig rig = new Rig(stateDir);
        rig.onAsk = () -> rig.clock.advance(Duration.ofSeconds(7));
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("stale-evidence");
        assertThat(rig.heard).doesNotContain("force quorum-lost").hasSizeLessThan(10);
        assertThat(rig.healer.journal(10_000)).hasSizeLessThan(100);
    }

    @Test
    void observeSaysWhatItWouldDoAndDoesNothing() {
        Rig rig = new Rig(stateDir, new FakeClock(), HealMode.OBSERVE);
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.run(Duration.ofHours(2));
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().kind()).isEqualTo("would-force");
        assertThat(rig.healer.status().plan().explanation()).contains("10.0.0.1");
    }

    @Test
    void aNewConfigurationIsTaken() {
        Rig rig = new Rig(stateDir, new FakeClock(), HealMode.OBSERVE);
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.run(Duration.ofMinutes(2));
        rig.healer.reconfigure(Rig.config(HealMode.GUARDED));
        rig.runSeconds(10);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void aRestartBetweenDecisionAndForceLosesNothing() {
        Rig rig = new Rig(stateDir);
        rig.master();
        rig.runSeconds(30);
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(20);
        // The engine forgets the others at its restart; the agent, restarted too, has them on disk.
        rig.newHealer(HealMode.GUARDED);
        rig.engine = () -> Swarms.noLeader(1);
        rig.master();
        rig.runSeconds(29);
        assertThat(rig.forced).isEmpty();
        rig.runSeconds(10);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void aCrashInTheForceCountsAsAnAttemptAndBacksOff() {
        Rig rig = new Rig(stateDir);
        rig.onForce = request -> {
            throw new Crash();
        };
        rig.engine = () -> Swarms.noLeader(2);
        for (int i = 1; i <= 3; i++) {
            rig.master();
            try {
                rig.run(Duration.ofMinutes(3));
            } catch (Crash e) {
                rig.clock.advance(Duration.ofSeconds(1));
            }
            assertThat(rig.forced).hasSize(i);
            rig.newHealer(HealMode.GUARDED);
        }
        rig.master();
        rig.runSeconds(90);
        assertThat(rig.forced).hasSize(3);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("cooldown");
    }

    /** What no handler catches: the process dies. */
    private static final class Crash extends Error {
        private static final long serialVersionUID = 1L;
    }

    @Test
    void theCooldownOutlivesARestart() {
        Rig rig = new Rig(stateDir);
        rig.onForce = request -> new ApiReply.Refused<>(500, "no");
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.run(Duration.ofMinutes(8));
        assertThat(rig.forced).hasSize(3);
        rig.newHealer(HealMode.GUARDED);
        rig.master();
        rig.run(Duration.ofMinutes(4));
        assertThat(rig.forced).hasSize(3);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("cooldown");
    }

    @Test
    void aStateDirectoryThatCannotBeWrittenMeansNoForce() throws IOException {
        Path file = Files.writeString(stateDir.resolve("file"), "in the way");
        Rig rig = new Rig(file.resolve("state"));
        rig.runSeconds(10);
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("state-not-saved");
    }

    @Test
    void aJournalThatCannotBeReadMeansNoForce() throws IOException {
        Files.createDirectories(stateDir.resolve(Journal.FILE));
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("state-not-saved");
    }

    @Test
    void anAutolockedSwarmIsRememberedAfterItLostItsLeader() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> {
            EngineInfo info = new EngineInfo(
                    "active",
                    true,
                    "m1",
                    "10.0.0.1",
                    "",
                    Swarms.managers(2, 0),
                    new ClusterFacts("c", true, 4789, null, 0));
            return new EngineReplies(new ApiReply.Ok<>(info), new ApiReply.Ok<>(Swarms.nodes(Swarms.managers(2, 2))));
        };
        rig.runSeconds(20);
        rig.newHealer(HealMode.GUARDED);
        rig.engine = () -> Swarms.noLeader(2);
        rig.master();
        rig.runSeconds(600);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("autolock");
    }

    @Test
    void aPortOtherThanTheUsualIsKept() {
        Rig rig = new Rig(stateDir);
        List<Manager> two = List.of(
                new Manager("m1", "host1", new Endpoint("10.0.0.1", 4377), "", false),
                new Manager("m2", "host2", new Endpoint("10.0.0.2", 4377), "", false));
        rig.engine = () -> new EngineReplies(
                new ApiReply.Ok<>(Swarms.engine("active", true, two)),
                new ApiReply.Refused<>(500, Swarms.NO_LEADER_MESSAGE));
        rig.master();
        rig.runSeconds(40);
        assertThat(rig.forced).extracting(SwarmGateway.ForceRequest::port).containsExactly(4377);
    }

    @Test
    void anEngineThatComesAndGoesHarmsNothing() {
        Rig rig = new Rig(stateDir);
        rig.master();
        for (ConnectionFault fault : ConnectionFault.values()) {
            rig.engine = () -> new EngineReplies(new ApiReply.Failed<>(fault, "x"), new ApiReply.NotAsked<>());
            rig.runSeconds(60);
            HealStatus status = rig.healer.status();
            assertThat(status.state()).isEqualTo(SwarmState.DOCKER_DOWN);
            assertThat(status.fault()).isEqualTo(fault);
            assertThat(status.plan().reasonLabel())
                    .isEqualTo(fault == ConnectionFault.PERMISSION_DENIED ? "socket-not-permitted" : "engine-down");
        }
        rig.engine = Swarms::inactive;
        rig.runSeconds(60);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("not-in-swarm");
        assertThat(rig.forced).isEmpty();
    }

    @Test
    void anEngineThatHangsIsDownSinceItsFirstTimeOut() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> {
            rig.clock.advance(Duration.ofSeconds(25));
            return new EngineReplies(new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "x"), new ApiReply.NotAsked<>());
        };
        rig.runSeconds(30);
        var since = rig.healer.status().stateSince();
        rig.runSeconds(120);
        assertThat(rig.healer.status().stateSince()).isNotNull().isEqualTo(since);
    }

    @Test
    void aListenerThatFailsStopsNothing() {
        Rig rig = new Rig(stateDir);
        SwarmHealer healer = new SwarmHealer(
                Rig.config(HealMode.GUARDED),
                new HealDependencies(
                        new SwarmGateway() {
                            @Override
                            public EngineReplies observe() {
                                return rig.forced.isEmpty() ? Swarms.noLeader(2) : Swarms.hasLeader(1, 1);
                            }

                            @Override
                            public ApiReply<String> forceNewCluster(ForceRequest request) {
                                rig.forced.add(request);
                                return new ApiReply.Ok<>("m1");
                            }
                        },
                        new FakeServices(),
                        endpoint -> false,
                        (w, _) -> new WitnessProbe.Answer(w, WitnessProbe.Outcome.ANSWERED, "asked"),
                        () -> rig.local,
                        rig.clock,
                        new java.util.Random(1),
                        NoPeers.NONE,
                        () -> Duration.ofDays(1000),
                        _ -> new ApiReply.NotAsked<>()),
                new Journal(StateFolder.in(stateDir), rig.clock),
                new HealListener() {
                    @Override
                    public void decided(Plan plan) {
                        throw new IllegalStateException("listener");
                    }
                },
                _ -> {},
                Executors.newVirtualThreadPerTaskExecutor());
        rig.healer = healer;
        rig.master();
        rig.runSeconds(60);
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void theThreadLooksAtOnceWhenMasterAndStopsWhenClosed() throws Exception {
        Rig rig = new Rig(stateDir);
        var polls = new java.util.concurrent.LinkedBlockingQueue<Boolean>();
        rig.engine = () -> {
            polls.add(true);
            return Swarms.hasLeader(2, 2);
        };
        rig.healer.start();
        assertThat(polls.poll(5, java.util.concurrent.TimeUnit.SECONDS)).isTrue();
        rig.master();
        // Long before the idle poll would come.
        assertThat(polls.poll(5, java.util.concurrent.TimeUnit.SECONDS)).isTrue();
        rig.healer.close();
        assertThat(Thread.getAllStackTraces().keySet())
                .extracting(Thread::getName)
                .doesNotContain("swarm-healer");
    }

    @Test
    void aMissingEngineOrSwarmIsAWarningOnlyOnAHostThatWasInASwarm() throws IOException {
        Thread test = Thread.currentThread();
        ListAppender<ILoggingEvent> warnings = new ListAppender<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (test.equals(Thread.currentThread()) && event.getLevel().equals(Level.WARN)) {
                    super.append(event);
                }
            }
        };
        warnings.start();
        Logger log = (Logger) SwarmHealer.LOG;
        Level before = log.getLevel();
        log.setLevel(Level.WARN);
        log.addAppender(warnings);
        try {
            Rig rig = new Rig(stateDir);
            rig.engine = Swarms::down;
            rig.master();
            rig.runSeconds(10);
            rig.engine = Swarms::inactive;
            rig.runSeconds(10);
            assertThat(warnings.list).isEmpty();

            rig.engine = () -> Swarms.hasLeader(2, 1);
            rig.runSeconds(10);
            rig.engine = Swarms::down;
            rig.runSeconds(10);
            assertThat(warnings.list.toString()).contains("[engine-down]");
        } finally {
            log.detachAppender(warnings);
            log.setLevel(before);
        }
    }
}
