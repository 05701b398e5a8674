package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.promise.PromiseStore;
import dev.holdfast.swarm.services.FakeServices;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Healing with other agents: what they see counts, the newest copy is forced, and with policy quorum most must agree. */
class PeersHealTest {

    @TempDir
    Path stateDir;

    /** A cluster whose nodes were last changed at this index of raft. */
    private static EngineReplies hasLeader(int count, int leader, long index) {
        List<SwarmNode> nodes = Swarms.managers(count, leader).stream()
                .map(m -> new SwarmNode(m.id(), m.hostname(), "manager", "active", "ready", "", index, Set.of(), m))
                .toList();
        return new EngineReplies(Swarms.hasLeader(count, leader).info(), new ApiReply.Ok<>(nodes));
    }

    private Agents agents(int count, HealMode mode) {
        Agents agents = new Agents(stateDir, count, mode);
        agents.allShow(Swarms.hasLeader(count, count));
        agents.runSeconds(30);
        agents.rig(1).healer.masterSince(agents.clock.nanos());
        return agents;
    }

    /** No service runs, so patience alone delays no force. */
    private Agents patientAgents() {
        Agents agents = new Agents(stateDir, 3, HealMode.GUARDED);
        for (Rig rig : agents.rigs) {
            rig.services = new FakeServices() {
                @Override
                public ApiReply<List<TaskContainer>> containers() {
                    return new ApiReply.Ok<>(List.of());
                }

                @Override
                public ApiReply<List<SwarmService>> services() {
                    return new ApiReply.Ok<>(List.of());
                }

                @Override
                public ApiReply<List<SwarmTask>> tasks() {
                    return new ApiReply.Ok<>(List.of());
                }
            };
            rig.newHealer(HealMode.GUARDED)
                    .reconfigure(Rig.config(HealMode.GUARDED, Duration.ofMinutes(10), List.of()));
        }
        agents.allShow(Swarms.hasLeader(3, 3));
        agents.runSeconds(30);
        agents.rig(1).healer.masterSince(agents.clock.nanos());
        return agents;
    }

    /** The last manager is gone, with its agent. */
    private static void lose(Agents agents, int... numbers) {
        for (int number : numbers) {
            agents.cutOff.add(agents.rig(number));
            agents.shows(number, Swarms.down());
        }
    }

    @Test
    void aManagerThatAnotherAgentReachesIsAlive() {
        Agents agents = agents(3, HealMode.GUARDED);
        agents.allShow(Swarms.noLeader(3));
        agents.rig(2).answering.add(Swarms.endpoint(3));
        agents.runSeconds(120);
        assertThat(agents.forces()).isZero();
        assertThat(agents.rig(1).healer.status().plan().reasonLabel()).isEqualTo("quorum-still-possible");
        assertThat(agents.rig(1).healer.status().plan().explanation()).contains("host3 (10.0.0.3:2377) as agent2 says");
        agents.rig(2).answering.clear();
        agents.runSeconds(60);
        assertThat(agents.forces()).isEqualTo(1);
    }

    @Test
    void aLeaderThatAnotherAgentSeesIsEnough() {
        for (HealMode mode : List.of(HealMode.GUARDED, HealMode.QUORUM, HealMode.EAGER)) {
            Agents agents = new Agents(stateDir.resolve(mode.label()), 3, mode);
            agents.allShow(Swarms.hasLeader(3, 3));
            agents.runSeconds(30);
            agents.rig(1).healer.masterSince(agents.clock.nanos());
            agents.shows(1, Swarms.noLeader(3));
            agents.runSeconds(120);
            assertThat(agents.forces()).as("%s", mode).isZero();
            assertThat(agents.rig(1).healer.status().plan().reasonLabel()).isEqualTo("peer-sees-leader");
            var order = agents.rig(1).healer.order();
            agents.rig(1).healer.step();
            assertThat(order.join().plan().reasonLabel()).isEqualTo("peer-sees-leader");
        }
    }

    @Test
    void theMasterForcesItselfWhereNobodysCopyIsNewer() {
        Agents agents = agents(3, HealMode.GUARDED);
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        agents.runSeconds(40);
        assertThat(agents.rig(1).forced).hasSize(1);
        assertThat(agents.rig(2).forced).isEmpty();
    }

    @Test
    void theMasterAsksTheAgentWithTheNewerCopy() {
        Agents agents = agents(3, HealMode.GUARDED);
        agents.shows(2, hasLeader(3, 3, 50));
        agents.runSeconds(15);
        assertThat(agents.rig(2).healer.stateVersion()).isEqualTo(new StateVersion(0, 50));
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        agents.rig(2).onForce = request -> {
            agents.shows(2, hasLeader(1, 1, 60));
            return new ApiReply.Ok<>("m2");
        };
        agents.runSeconds(20);
        assertThat(agents.rig(1).healer.status().plan().reasonLabel()).isEqualTo("hold");
        agents.runSeconds(40);
        assertThat(agents.rig(2).forced).hasSize(1);
        assertThat(agents.rig(1).forced).isEmpty();
    }

    /** Two that both force have two leaders that never become one. */
    @Test
    void whoeverIsAskedToHealByALiarLeavesItToTheMaster() {
        Agents agents = new Agents(stateDir, 5, HealMode.GUARDED);
        agents.allShow(Swarms.hasLeader(5, 5));
        agents.runSeconds(30);
        agents.rig(2).healer.masterSince(agents.clock.nanos());
        lose(agents, 3, 4, 5);
        agents.shows(1, Swarms.noLeader(5));
        agents.shows(2, Swarms.noLeader(5));
        for (int second = 0; second < 60; second++) {
            agents.rig(1).healer.answers().answer("liar", new PeerRequest.Heal());
            agents.runSeconds(1);
        }
        assertThat(agents.rig(1).forced).isEmpty();
        assertThat(agents.rig(2).forced).isNotEmpty();
    }

    @Test
    void theNewerCopyIsWaitedForUntilItIsGone() {
        Agents agents = agents(3, HealMode.GUARDED);
        agents.shows(2, hasLeader(3, 3, 50));
        agents.runSeconds(15);
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.electing(3));
        agents.runSeconds(120);
        assertThat(agents.forces()).isZero();
        assertThat(agents.rig(1).healer.status().plan().reasonLabel()).isEqualTo("better-candidate");
        lose(agents, 2);
        agents.runSeconds(25);
        assertThat(agents.forces()).isZero();
        agents.runSeconds(20);
        assertThat(agents.rig(1).forced).hasSize(1);
    }

    /** m3 has healed the Swarm and is lost. m2 dropped its copy to join m3, and may have failed since. */
    @ParameterizedTest
    @CsvSource({"active, true", "error, true", "error, false"})
    void aManagerThatDroppedItsCopyShowsThatTheSwarmWentOn(String state, boolean wasWorker) {
        Agents agents = patientAgents();
        agents.allShow(hasLeader(3, 3, 50));
        agents.runSeconds(15);
        agents.cutOff.add(agents.rig(1));
        agents.rig(1).witness = WitnessProbe.Outcome.SILENT;
        agents.shows(1, Swarms.noLeader(3));
        lose(agents, 3);
        if (wasWorker) {
            agents.shows(2, withoutCopy("active"));
            agents.runSeconds(15);
        }
        agents.shows(2, withoutCopy(state));
        agents.runSeconds(15);
        agents.cutOff.remove(agents.rig(1));
        agents.rig(1).witness = WitnessProbe.Outcome.ANSWERED;
        agents.runSeconds(60);
        lose(agents, 2);
        agents.runSeconds(8 * 60);
        if (wasWorker) {
            assertThat(agents.forces()).isZero();
            assertThat(agents.rig(1).healer.status().plan().reasonLabel()).isEqualTo("newer-copy-away");
            agents.runSeconds(2 * 60);
        }
        assertThat(agents.rig(1).forced).isNotEmpty();
    }

    private static EngineReplies withoutCopy(String state) {
        String error = state.equals("error") ? "manager stopped: can't initialize raft node" : "";
        var info = new EngineReplies.EngineInfo(state, false, error.isEmpty() ? "m1" : "", "", error, List.of(), null);
        return new EngineReplies(new ApiReply.Ok<>(info), new ApiReply.NotAsked<>());
    }

    @Test
    void anAgentThatHealedAndIsLostIsWaitedFor() {
        Agents agents = patientAgents();
        lose(agents, 3);
        agents.allShow(Swarms.noLeader(3));
        agents.rig(1).onForce = _ -> {
            agents.shows(1, hasLeader(1, 1, 60));
            return new ApiReply.Ok<>("m1");
        };
        agents.runSeconds(80);
        assertThat(agents.rig(1).forced).hasSize(1);
        lose(agents, 1);
        agents.rig(2).healer.masterSince(agents.clock.nanos());
        agents.runSeconds(9 * 60);
        assertThat(agents.rig(2).forced).isEmpty();
        assertThat(agents.rig(2).healer.status().plan().explanation()).contains("agent1 has healed");
        agents.runSeconds(2 * 60);
        assertThat(agents.rig(2).forced).isNotEmpty();
    }

    /** m2 leads an older copy with m3. It hears of the newer one until its own leader is gone too. */
    @Test
    void aNewerCopyThatWasKnownBeforeTheLossIsWaitedFor() {
        Agents agents = patientAgents();
        lose(agents, 2, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, hasLeader(3, 3, 50));
        agents.rig(1).onForce = _ -> {
            agents.shows(1, hasLeader(1, 1, 60));
            return new ApiReply.Ok<>("m1");
        };
        agents.runSeconds(80);
        agents.cutOff.remove(agents.rig(2));
        agents.runSeconds(30);
        lose(agents, 1);
        agents.shows(2, Swarms.noLeader(3));
        agents.rig(2).healer.masterSince(agents.clock.nanos());
        agents.runSeconds(9 * 60);
        assertThat(agents.rig(2).forced).isEmpty();
        assertThat(agents.rig(2).healer.status().plan().explanation()).contains("agent1 has healed");
    }

    /** The others went on without this host, and then their engines were stopped, as in an upgrade. */
    @ParameterizedTest
    @CsvSource({"120, false, 0", "120, true, 0", "0, false, 1", "0, true, 1"})
    void aNewerCopyCountsWhileItsEngineIsDownUnlessBothLostTheLeaderTogether(
            int secondsAlone, boolean expired, int forces) {
        Agents agents = agents(3, HealMode.GUARDED);
        agents.shows(2, hasLeader(3, 3, 50));
        agents.runSeconds(11);
        agents.shows(1, Swarms.noLeader(3));
        agents.runSeconds(secondsAlone);
        var broken = new EngineReplies.EngineInfo("error", false, "", "", "not valid after", List.of(), null);
        agents.shows(
                2, expired ? new EngineReplies(new ApiReply.Ok<>(broken), new ApiReply.NotAsked<>()) : Swarms.down());
        agents.shows(3, Swarms.down());
        agents.runSeconds(3600);
        assertThat(agents.rig(1).forced).hasSize(forces);
        if (forces == 0) {
            assertThat(agents.rig(1).healer.status().plan().explanation())
                    .contains("agent2", "start or repair Docker there");
        }
    }

    /** The other host restarts its engine right after its force, before its index shows that force. */
    @ParameterizedTest
    @CsvSource({"0, 1, 0", "1, 2, 0", "1, 1, 1", "0, 0, 1"})
    void aStoppedEngineBlocksAForceIfItsEpochHasRisenSinceTheLastLeader(long before, long now, int forces) {
        Rig rig = new Rig(stateDir);
        rig.agentOnly.add("m2");
        rig.told = _ -> report(SwarmState.HAS_LEADER, before);
        rig.engine = () -> hasLeader(3, 2, 50);
        rig.runSeconds(30);
        rig.engine = () -> Swarms.noLeader(3);
        rig.told = _ -> report(SwarmState.DOCKER_DOWN, now);
        rig.master();
        rig.runSeconds(200);
        assertThat(rig.forced).hasSize(forces);
    }

    private static AgentReport report(SwarmState state, long epoch) {
        return new AgentReport(
                "m2",
                false,
                state,
                0,
                "m2",
                "at",
                "cluster1",
                state == SwarmState.HAS_LEADER ? "m2" : "",
                new StateVersion(epoch, 50),
                false,
                null);
    }

    @Test
    void aHostThatWasNeverInASwarmHearsOfTheOthersLeader() {
        Agents agents = new Agents(stateDir, 3, HealMode.GUARDED);
        agents.allShow(Swarms.hasLeader(3, 3));
        agents.shows(3, Swarms.inactive());
        agents.runSeconds(30);
        assertThat(agents.rig(3).healer.latest().everInSwarm()).isFalse();
        assertThat(agents.rig(3).healer.canLeaveHealingToOthers()).isTrue();
    }

    @Test
    void aHostNeedNotBeMasterWhileAnotherIsOrSeesALeader() {
        Agents agents = agents(5, HealMode.GUARDED);
        BooleanSupplier first = agents.rig(1).healer::canLeaveHealingToOthers;
        BooleanSupplier second = agents.rig(2).healer::canLeaveHealingToOthers;
        agents.shows(1, Swarms.noLeader(5));
        agents.runSeconds(12);
        assertThat(first.getAsBoolean()).as("the others see a leader").isTrue();
        agents.allShow(Swarms.noLeader(5));
        agents.runSeconds(12);
        assertThat(first.getAsBoolean()).as("the only MASTER").isFalse();
        assertThat(second.getAsBoolean()).as("a BACKUP").isTrue();
        agents.rig(1).healer.setPolicy(HealMode.OBSERVE);
        agents.runSeconds(2);
        assertThat(second.getAsBoolean()).as("the MASTER would not heal").isFalse();
        agents.rig(2).healer.setPolicy(HealMode.OBSERVE);
        assertThat(second.getAsBoolean()).as("neither would").isTrue();
        agents.rig(2).master();
        agents.runSeconds(2);
        assertThat(first.getAsBoolean() || second.getAsBoolean())
                .as("two MASTERs")
                .isFalse();
    }

    @Test
    void onlyABackupYieldsToAMasterThatHasALeader() {
        Agents agents = agents(5, HealMode.GUARDED);
        SwarmHealer second = agents.rig(2).healer;
        agents.shows(2, Swarms.noLeader(5));
        agents.runSeconds(12);
        assertThat(second.isInDoubt()).isTrue();
        agents.rig(2).master();
        assertThat(second.isInDoubt()).as("a MASTER keeps its address").isFalse();
        second.notMaster();
        agents.shows(1, Swarms.noLeader(5));
        agents.runSeconds(12);
        assertThat(second.isInDoubt()).as("only BACKUPs have a leader").isFalse();
        agents.rig(2).witness = WitnessProbe.Outcome.SILENT;
        agents.runSeconds(12);
        assertThat(second.isInDoubt()).as("cut off").isTrue();
    }

    /** Only the MASTER hears the adverts that show a one-way cut. */
    @Test
    void aMasterThatSuspectsAHiddenQuorumAsksNobodyToHeal() {
        Agents agents = agents(5, HealMode.GUARDED);
        agents.shows(2, hasLeader(5, 5, 50));
        agents.runSeconds(15);
        lose(agents, 3, 4, 5);
        agents.rig(1).diverted = true;
        agents.shows(1, Swarms.noLeader(5));
        agents.shows(2, Swarms.noLeader(5));
        agents.runSeconds(300);
        assertThat(agents.forces()).isZero();
        agents.rig(1).diverted = false;
        agents.runSeconds(120);
        assertThat(agents.rig(2).forced).hasSize(1);
    }

    /** The change that gave a node the version 50 is entry 51 of the log. */
    @ParameterizedTest
    @CsvSource({"0, 0", "50, 0", "51, 1"})
    void aHostThatHasJustBootedLeavesItToTheNewerCopy(long lastIndex, int forces) {
        Agents agents = agents(3, HealMode.GUARDED);
        agents.shows(1, Swarms.down());
        agents.shows(2, hasLeader(3, 3, 50));
        agents.runSeconds(60);
        agents.shows(2, Swarms.down());
        agents.shows(3, Swarms.down());
        agents.shows(1, Swarms.noLeader(3));
        agents.rig(1).newHealer(HealMode.GUARDED);
        agents.rig(1).master();
        agents.rig(1).lastIndex = lastIndex;
        agents.runSeconds(3600);
        assertThat(agents.forces()).isEqualTo(forces);
    }

    @Test
    void anAgentThatMayNotActDoesNotAgree() {
        Agents agents = agents(3, HealMode.GUARDED);
        agents.shows(2, hasLeader(3, 3, 50));
        agents.runSeconds(15);
        agents.rig(2).healer.reconfigure(Rig.config(HealMode.OBSERVE));
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        agents.runSeconds(120);
        assertThat(agents.forces()).isZero();
        assertThat(agents.rig(1).healer.status().plan().reasonLabel()).isEqualTo("better-candidate");
        assertThat(agents.rig(1).healer.status().plan().explanation()).contains("policy-observe");
    }

    @Test
    void aMandateEndsWithTheMaster() {
        Agents agents = agents(3, HealMode.GUARDED);
        agents.shows(2, hasLeader(3, 3, 50));
        agents.runSeconds(15);
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        agents.runSeconds(10);
        agents.rig(1).healer.notMaster();
        agents.runSeconds(300);
        assertThat(agents.forces()).isZero();
        assertThat(agents.rig(2).healer.status().plan().reasonLabel()).isEqualTo("not-master");
    }

    @Test
    void withPolicyQuorumAMajorityPromisesAndTheEpochIsOnDiskAndInTheCopy() {
        Agents agents = agents(3, HealMode.QUORUM);
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        agents.runSeconds(60);
        assertThat(agents.rig(1).forced).hasSize(1);
        assertThat(agents.rig(1).healer.stateVersion().epoch()).isEqualTo(1);
        assertThat(stateDir.resolve("a1").resolve(PromiseStore.FILE)).exists();
        assertThat(stateDir.resolve("a2").resolve(PromiseStore.FILE)).exists();
    }

    @Test
    void withPolicyQuorumAMinorityNeverForces() {
        Agents agents = agents(3, HealMode.QUORUM);
        lose(agents, 2, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.runSeconds(600);
        assertThat(agents.forces()).isZero();
        assertThat(agents.rig(1).healer.status().plan().reasonLabel()).isEqualTo("no-majority");
    }

    @Test
    void withPolicyQuorumTwoMastersDoNotBothForce() {
        Agents agents = agents(3, HealMode.QUORUM);
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        agents.rig(2).healer.masterSince(agents.clock.nanos());
        agents.runSeconds(600);
        assertThat(agents.forces()).isEqualTo(1);
    }

    @Test
    void withPolicyQuorumAPromiseThatWasNotUsedIsGivenBack() throws IOException {
        Agents agents = agents(3, HealMode.QUORUM);
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        // The journal cannot be written: it stops after the promises are given.
        Path journal = stateDir.resolve("a1").resolve(Journal.FILE);
        Files.delete(journal);
        Files.createDirectories(journal.resolve("in-the-way"));
        agents.runSeconds(60);
        assertThat(agents.forces()).isZero();
        agents.rig(1).healer.notMaster();
        agents.runSeconds(30);
        agents.rig(2).healer.masterSince(agents.clock.nanos());
        agents.runSeconds(60);
        assertThat(agents.rig(2).forced).hasSize(1);
    }

    @Test
    void withPolicyQuorumABookThatCannotBeReadForbidsEveryForce() throws IOException {
        Files.createDirectories(stateDir.resolve("a1"));
        Files.writeString(stateDir.resolve("a1").resolve(PromiseStore.FILE), "nonsense");
        Agents agents = agents(3, HealMode.QUORUM);
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        agents.runSeconds(120);
        assertThat(agents.forces()).isZero();
        assertThat(agents.rig(1).healer.status().plan().reasonLabel()).isEqualTo("promises-unreadable");
    }

    @Test
    void anAgentThatWasForcedIsTheNewestFromThenOn() {
        Agents agents = agents(3, HealMode.GUARDED);
        lose(agents, 3);
        agents.shows(1, Swarms.noLeader(3));
        agents.shows(2, Swarms.noLeader(3));
        agents.runSeconds(40);
        assertThat(agents.rig(1).forced).hasSize(1);
        assertThat(agents.rig(1).healer.stateVersion().epoch()).isEqualTo(1);
        // A member of the new cluster comes from that force; the old one that is MASTER now leaves it to that.
        assertThat(agents.rig(2).healer.stateVersion().epoch()).isZero();
        agents.shows(2, hasLeader(2, 1, 70));
        agents.runSeconds(20);
        assertThat(agents.rig(2).healer.stateVersion()).isEqualTo(new StateVersion(1, 70));
    }
}
