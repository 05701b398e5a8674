package dev.holdfast.swarm.core.force;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests which problem {@link ManualRepair} recognizes from Docker's state and error message, and which repair commands it
 * recommends. Unless a test states otherwise, this node is m1 of three managers, at 10.0.0.1, and Docker's data is in
 * /data.
 */
class ManualRepairTest {

    // These messages contain the original errors of Docker 20.10.24.
    private static final String EXPIRED_CERTIFICATE =
            "Docker reports the state 'error' but no node ID: error while loading TLS certificate in"
                    + " /data/swarm/certificates/swarm-node.crt: certificate (1 - m1) not valid after Thu, 19 Nov 2026"
                    + " 16:53:18 UTC, and it is currently Fri, 18 Dec 2026 16:53:23 UTC: x509: certificate has expired or"
                    + " is not yet valid: ";
    private static final String DAMAGED_LOG =
            "Docker reports the state 'error' but no node ID: manager stopped: can't initialize raft node: irreparable WAL"
                    + " error: walpb: crc mismatch";
    private static final String UNREACHABLE_ADDRESS =
            "Docker reports the state 'error' but no node ID: manager stopped: can't initialize raft node: rpc error: code"
                    + " = Unknown desc = could not connect to prospective new cluster member using its advertised address:"
                    + " rpc error";
    private static final String RAFT_PANIC =
            "not-running: no such file; its log ends with: level=panic msg=\"tocommit(54) is out of range"
                    + " [lastIndex(23)]. Was the raft log corrupted, truncated, or lost?\"";

    /** Builds {@link RepairEvidence} that show no problem until one is added. */
    static final class FactsBuilder {
        private Optional<Manager> self = Optional.empty();
        private List<Manager> otherManagers = List.of();
        private Optional<String> agentWithLeader = Optional.empty();
        private Optional<String> agentWithNewerState = Optional.empty();
        private Optional<LocalFacts.AddressChange> addressChange = Optional.empty();
        private boolean forceFailed;

        FactsBuilder withLeaderAt(String agent) {
            agentWithLeader = Optional.of(agent);
            return this;
        }

        FactsBuilder withNewerStateAt(String agent) {
            agentWithNewerState = Optional.of(agent);
            return this;
        }

        /** Changes the host's address from 10.0.0.1 to 10.0.0.99. */
        FactsBuilder withNewAddress() {
            addressChange = Optional.of(new LocalFacts.AddressChange(FakeCluster.ip(1), FakeCluster.ip(99), "eth0"));
            return this;
        }

        FactsBuilder withFailedForce() {
            forceFailed = true;
            return this;
        }

        RepairEvidence build() {
            return new RepairEvidence(
                    self,
                    otherManagers,
                    agentWithLeader,
                    agentWithNewerState,
                    addressChange,
                    /* missingRaftEntries= */ 0,
                    forceFailed,
                    /* diskFull= */ false,
                    /* liveRestore= */ false,
                    /* dataDirectory= */ "/data");
        }
    }

    private static SwarmSnapshot snapshot(SwarmState state, String nodeId, String detail) {
        return new SnapshotBuilder(state)
                .nodeId(nodeId)
                .detail(detail)
                .dockerFault(DockerFault.fromMessage(detail).orElse(null))
                .build();
    }

    private static SwarmSnapshot broken(String error) {
        return snapshot(SwarmState.BROKEN, /* nodeId= */ null, error);
    }

    private static SwarmSnapshot dockerDown(String error) {
        return snapshot(SwarmState.DOCKER_DOWN, /* nodeId= */ null, error);
    }

    private static SwarmSnapshot leaderless() {
        return snapshot(SwarmState.NO_LEADER, "m1", "no leader");
    }

    private static SwarmSnapshot runningAsWorker(String nodeId) {
        return snapshot(SwarmState.WORKER, nodeId, "a worker");
    }

    private static SwarmSnapshot activeWithoutNodeId() {
        var info = new DockerReplies.SwarmInfo(
                "active",
                /* controlAvailable= */ false,
                /* nodeId= */ Optional.empty(),
                /* nodeAddress= */ Optional.empty(),
                /* error= */ Optional.empty(),
                /* remoteManagers= */ List.of(),
                /* cluster= */ Optional.empty());
        return SwarmClassifier.classify(new DockerReplies(new ApiReply.Ok<>(info), new ApiReply.NotSent<>()), 0);
    }

    private static FactsBuilder unknownRole() {
        return new FactsBuilder();
    }

    private static FactsBuilder onlyManager() {
        FactsBuilder facts = new FactsBuilder();
        facts.self = Optional.of(FakeCluster.follower(1));
        return facts;
    }

    private static FactsBuilder manager() {
        FactsBuilder facts = onlyManager();
        facts.otherManagers = List.of(FakeCluster.follower(2), FakeCluster.follower(3));
        return facts;
    }

    private static FactsBuilder worker() {
        FactsBuilder facts = new FactsBuilder();
        facts.otherManagers = FakeCluster.managers(/* count= */ 3);
        return facts;
    }

    private static ManualRepair diagnose(SwarmSnapshot snapshot, FactsBuilder facts) {
        return ManualRepair.find(snapshot, facts.build()).orElseThrow();
    }

    /** Returns the recommended commands without their comments. */
    private static List<String> commands(SwarmSnapshot snapshot, FactsBuilder facts) {
        return diagnose(snapshot, facts).steps().stream()
                .map(step -> step.replaceAll(" *#.*", ""))
                .toList();
    }

    static Stream<Arguments> problems() {
        return Stream.of(
                argumentSet("expired certificate", broken(EXPIRED_CERTIFICATE), manager(), Reason.CERTIFICATE_EXPIRED),
                argumentSet(
                        "certificate from the future",
                        broken("certificate (1 - m1) not valid before Tue"),
                        manager(),
                        Reason.CLOCK_WRONG),
                argumentSet("active without a node id", activeWithoutNodeId(), manager(), Reason.DOCKER_STUCK),
                argumentSet(
                        "manager stays a worker after a failed force",
                        runningAsWorker("m1"),
                        manager().withFailedForce(),
                        Reason.DOCKER_STUCK),
                argumentSet(
                        "checksum error in the Raft log", broken(DAMAGED_LOG), manager(), Reason.RAFT_STATE_DAMAGED),
                argumentSet(
                        "truncated Raft log",
                        broken("WAL error cannot be repaired: unexpected EOF"),
                        manager(),
                        Reason.RAFT_STATE_DAMAGED),
                argumentSet(
                        "Docker panics on its Raft log", dockerDown(RAFT_PANIC), manager(), Reason.RAFT_STATE_DAMAGED),
                argumentSet(
                        "unreachable after an address change",
                        broken(UNREACHABLE_ADDRESS),
                        manager().withNewAddress(),
                        Reason.ADDRESS_CHANGED),
                argumentSet(
                        "no leader after an address change",
                        leaderless(),
                        manager().withNewAddress(),
                        Reason.ADDRESS_CHANGED),
                argumentSet(
                        "only manager has a new address",
                        snapshot(SwarmState.HAS_LEADER, "m1", "1 manager"),
                        onlyManager().withNewAddress(),
                        Reason.ADDRESS_CHANGED),
                argumentSet(
                        "cannot bind the old address",
                        broken("bind: cannot assign requested address"),
                        manager().withNewAddress(),
                        Reason.ADDRESS_CHANGED));
    }

    @ParameterizedTest
    @MethodSource("problems")
    void recognizesProblemAndRecommendsSteps(SwarmSnapshot snapshot, FactsBuilder facts, Reason expected) {
        ManualRepair diagnosis = diagnose(snapshot, facts);
        assertThat(diagnosis.reason()).isEqualTo(expected);
        assertThat(diagnosis.steps()).isNotEmpty();
    }

    static Stream<Arguments> inconclusiveStates() {
        return Stream.of(
                argumentSet(
                        "unreachable at an unchanged address, as behind a firewall",
                        snapshot(SwarmState.BROKEN, "m1", UNREACHABLE_ADDRESS),
                        manager()),
                argumentSet(
                        "new address, but Docker is stopped",
                        dockerDown("connection refused"),
                        manager().withNewAddress()),
                argumentSet("only the leader is missing", leaderless(), manager()),
                argumentSet(
                        "new address, but still reached by the others, as behind NAT",
                        snapshot(SwarmState.HAS_LEADER, "m1", "3 managers"),
                        manager().withNewAddress()),
                argumentSet(
                        "joined as a new worker after a failed force",
                        runningAsWorker("w1"),
                        worker().withFailedForce()),
                argumentSet("demoted without a force", runningAsWorker("m1"), manager()),
                argumentSet(
                        "manager still runs after a failed force",
                        leaderless(),
                        manager().withFailedForce()),
                argumentSet(
                        "new address, but locked",
                        snapshot(SwarmState.LOCKED, /* nodeId= */ null, "locked"),
                        manager().withNewAddress()),
                argumentSet(
                        "new address, but in no Swarm",
                        snapshot(SwarmState.INACTIVE, /* nodeId= */ null, "in no swarm"),
                        manager().withNewAddress()));
    }

    @ParameterizedTest
    @MethodSource("inconclusiveStates")
    void diagnosesNothingWithoutClearSymptoms(SwarmSnapshot snapshot, FactsBuilder facts) {
        assertThat(ManualRepair.find(snapshot, facts.build())).isEmpty();
    }

    @Test
    void recommendsForceForExpiredCertificateIfNoLeaderExists() {
        assertThat(commands(broken(EXPIRED_CERTIFICATE), manager()))
                .containsSubsequence(
                        "sudo systemctl stop docker.socket docker",
                        "sudo cp -a /data/swarm /data/swarm.before",
                        "sudo rm /data/swarm/docker-state.json",
                        "sudo systemctl start docker",
                        "sudo docker swarm init --force-new-cluster --advertise-addr 10.0.0.1");
    }

    @Test
    void recommendsRejoinInsteadOfForceIfLeaderExists() {
        assertThat(commands(broken(EXPIRED_CERTIFICATE), manager().withLeaderAt("b")))
                .contains("sudo docker swarm leave --force", "sudo docker node demote m1")
                .noneMatch(step -> step.contains("--force-new-cluster"))
                .anyMatch(step -> step.contains("--advertise-addr 10.0.0.1 "));
    }

    @Test
    void recommendsRejoinAtNewAddressIfLeaderExists() {
        assertThat(commands(leaderless(), manager().withLeaderAt("b").withNewAddress()))
                .anyMatch(step -> step.contains("--advertise-addr 10.0.0.99 "));
    }

    /**
     * Forcing a new cluster with the new address would succeed, but the quorum would be lost again when the next
     * manager joins.
     */
    @Test
    void recommendsRestoringOldAddressIfNoLeaderExists() {
        assertThat(commands(leaderless(), manager().withNewAddress()))
                .containsExactly("sudo ip addr add 10.0.0.1/24 dev eth0", "sudo docker node ls");
    }

    @Test
    void recommendsThatWorkerRejoinsAsWorker() {
        assertThat(commands(runningAsWorker("w1"), worker().withLeaderAt("b").withNewAddress()))
                .contains("sudo docker swarm join-token worker", "sudo docker node rm w1")
                .anyMatch(step -> step.contains("--advertise-addr 10.0.0.99 "));
    }

    @Test
    void startsWithAdviceForWorkersIfRoleIsUnknown() {
        assertThat(diagnose(broken(EXPIRED_CERTIFICATE), unknownRole()).steps().getFirst())
                .contains("the node is a worker: skip the other steps", "join-token worker");
    }

    @Test
    void preventsCommandInjectionThroughAgentName() {
        assertThat(diagnose(broken(EXPIRED_CERTIFICATE), manager().withLeaderAt("b\nrm -rf /"))
                        .steps())
                .noneMatch(step -> step.contains("\n"));
    }

    @Test
    void doesNotRecommendForceIfAnotherManagerMayHaveNewerState() {
        assertThat(commands(broken(EXPIRED_CERTIFICATE), manager().withNewerStateAt("b")))
                .containsExactly("sudo ls /data/swarm/raft", "holdfast status");
    }

    @Test
    void doesNotAssumeSingleManagerIfManagersAreUnknown() {
        assertThat(commands(broken(EXPIRED_CERTIFICATE), unknownRole()))
                .containsSubsequence("sudo docker node ls", "sudo systemctl stop docker.socket docker");
    }

    @Test
    void recommendsBackupOnlyToManagerKnownToBeAlone() {
        assertThat(commands(broken(DAMAGED_LOG), unknownRole())).noneMatch(step -> step.contains("BACKUP"));
        assertThat(commands(broken(DAMAGED_LOG), onlyManager())).anyMatch(step -> step.contains("BACKUP"));
    }

    @Test
    void readsLabelsBeforeRemovingOldNode() {
        assertThat(commands(broken(EXPIRED_CERTIFICATE), manager().withLeaderAt("b")))
                .containsSubsequence("sudo docker node inspect --pretty m1", "sudo docker node rm m1");
    }

    @Test
    void recognizesNodeThatKeepsDialingLostManager() {
        String dialError = " = \"transport: Error while dialing dial tcp 10.77.0.11:2377: connect: no route to host\"";
        String message =
                "manager stopped: can't initialize raft node: rpc error: code = Unavailable desc = connection error: desc";

        assertThat(DockerFault.fromMessage(message + dialError)).contains(DockerFault.JOIN_ADDRESS_DEAD);
        assertThat(DockerFault.fromMessage(message + " Error while dialing: connection refused"))
                .isEmpty();
        assertThat(DockerFault.fromMessage(UNREACHABLE_ADDRESS + dialError)).contains(DockerFault.ADDRESS_NOT_REACHED);
    }
}
