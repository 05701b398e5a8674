package dev.holdfast.swarm.core.force;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.world.LocalFacts;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** What is named, and which steps are told for this very host. */
class DiagnosisTest {

    // As Docker 20.10.24 says it.
    private static final String EXPIRED =
            "the engine says 'error' but has no node id: error while loading TLS certificate in"
                    + " /data/swarm/certificates/swarm-node.crt: certificate (1 - m1) not valid after Thu, 19 Nov 2026"
                    + " 16:53:18 UTC, and it is currently Fri, 18 Dec 2026 16:53:23 UTC: x509: certificate has expired or"
                    + " is not yet valid: ";
    private static final String DAMAGED =
            "the engine says 'error' but has no node id: manager stopped: can't initialize raft node: irreparable WAL"
                    + " error: walpb: crc mismatch";
    private static final String OUT_OF_REACH =
            "the engine says 'error' but has no node id: manager stopped: can't initialize raft node: rpc error: code"
                    + " = Unknown desc = could not connect to prospective new cluster member using its advertised address:"
                    + " rpc error";
    private static final String PANIC =
            "not-running: no such file; its log ends with: level=panic msg=\"tocommit(54) is out of range"
                    + " [lastIndex(23)]. Was the raft log corrupted, truncated, or lost?\"";
    private static final NodeFacts NOTHING =
            new NodeFacts(null, List.of(), "", "", null, 0, false, false, false, "/var/lib/docker");
    private static final InetAddress OLD = Site.ip(1);

    private static SwarmSnapshot seen(SwarmState state, String nodeId, String detail) {
        return new SwarmSnapshot(
                state,
                detail,
                null,
                nodeId,
                "",
                List.of(),
                List.of(),
                null,
                0,
                EngineFault.of(detail),
                SwarmSnapshot.LocalState.OTHER);
    }

    private static NodeFacts known(int managers, String leading, @Nullable InetAddress lost, boolean forced) {
        List<Manager> all = Site.managers(managers, 0);
        return new NodeFacts(
                all.getFirst(),
                all.subList(1, managers),
                leading,
                "",
                lost == null ? null : new LocalFacts.AddressChange(lost, Site.ip(99), "eth0"),
                0,
                forced,
                false,
                false,
                "/data");
    }

    static Stream<Arguments> ailments() {
        NodeFacts alone = known(3, "", null, false);
        NodeFacts moved = known(3, "", OLD, false);
        NodeFacts forced = known(3, "", null, true);
        return Stream.of(
                arguments(seen(SwarmState.BROKEN, "", EXPIRED), alone, "certificate-expired"),
                arguments(
                        seen(SwarmState.BROKEN, "", "certificate (1 - m1) not valid before Tue"), alone, "clock-wrong"),
                arguments(
                        SwarmClassifier.classify(
                                new EngineReplies(
                                        new ApiReply.Ok<>(new EngineReplies.EngineInfo(
                                                "active", false, "", "", "", List.of(), null)),
                                        new ApiReply.NotAsked<>()),
                                0),
                        alone,
                        "engine-stuck"),
                arguments(seen(SwarmState.BROKEN, "", DAMAGED), alone, "copy-damaged"),
                arguments(seen(SwarmState.BROKEN, "", OUT_OF_REACH), moved, "address-changed"),
                // A packet filter can do that, too.
                arguments(seen(SwarmState.BROKEN, "m1", OUT_OF_REACH), alone, "nothing"),
                arguments(seen(SwarmState.DOCKER_DOWN, "", PANIC), alone, "copy-damaged"),
                arguments(seen(SwarmState.DOCKER_DOWN, "", "connection refused"), moved, "nothing"),
                arguments(seen(SwarmState.NO_LEADER, "m1", "no leader"), alone, "nothing"),
                arguments(seen(SwarmState.NO_LEADER, "m1", "no leader"), moved, "address-changed"),
                arguments(seen(SwarmState.HAS_LEADER, "m1", "1 manager"), known(1, "", OLD, false), "address-changed"),
                // Behind NAT.
                arguments(seen(SwarmState.HAS_LEADER, "m1", "3 managers"), moved, "nothing"),
                arguments(
                        seen(SwarmState.BROKEN, "", "bind: cannot assign requested address"), moved, "address-changed"),
                arguments(
                        seen(SwarmState.BROKEN, "", "WAL error cannot be repaired: unexpected EOF"),
                        alone,
                        "copy-damaged"),
                // It has left after the force, and joined as a worker.
                arguments(
                        seen(SwarmState.WORKER, "w1", "a worker"),
                        new NodeFacts(null, Site.managers(3, 0), "", "", null, 0, true, false, false, "/data"),
                        "nothing"),
                arguments(seen(SwarmState.WORKER, "m1", "a worker"), alone, "nothing"),
                arguments(seen(SwarmState.WORKER, "m1", "a worker"), forced, "engine-stuck"),
                arguments(seen(SwarmState.NO_LEADER, "m1", "no leader"), forced, "nothing"),
                arguments(seen(SwarmState.LOCKED, "", "locked"), moved, "nothing"),
                arguments(seen(SwarmState.INACTIVE, "", "in no swarm"), moved, "nothing"));
    }

    @ParameterizedTest
    @MethodSource("ailments")
    void everyAilmentHasItsName(SwarmSnapshot seen, NodeFacts known, String reason) {
        Diagnosis diagnosis = Diagnosis.of(seen, known);
        assertThat(diagnosis == null ? "nothing" : diagnosis.reason().label()).isEqualTo(reason);
        assertThat(diagnosis == null || !diagnosis.steps().isEmpty()).isTrue();
    }

    private static List<String> steps(SwarmSnapshot seen, NodeFacts known) {
        Diagnosis diagnosis = Diagnosis.of(seen, known);
        assertThat(diagnosis).isNotNull();
        return diagnosis.steps().stream()
                .map(step -> step.replaceAll(" *#.*", ""))
                .toList();
    }

    @Test
    void whereNobodyLeadsOneManagerIsForcedWithAllItHas() {
        assertThat(steps(seen(SwarmState.BROKEN, "", EXPIRED), known(3, "", null, false)))
                .containsSubsequence(
                        "systemctl stop docker.socket docker",
                        "cp -a /data/swarm /data/swarm.before",
                        "rm /data/swarm/docker-state.json",
                        "systemctl start docker",
                        "docker swarm init --force-new-cluster --advertise-addr 10.0.0.1");
    }

    @Test
    void whereAnotherManagerLeadsNothingIsForced() {
        SwarmSnapshot expired = seen(SwarmState.BROKEN, "", EXPIRED);
        assertThat(steps(expired, known(3, "b", null, false)))
                .contains("docker swarm leave --force", "docker node demote m1")
                .noneMatch(step -> step.contains("--force-new-cluster"))
                .anyMatch(step -> step.contains("--advertise-addr 10.0.0.1 "));
        SwarmSnapshot moved = seen(SwarmState.NO_LEADER, "m1", "no leader");
        assertThat(steps(moved, known(3, "b", OLD, false)))
                .anyMatch(step -> step.contains("--advertise-addr 10.0.0.99 "));
    }

    /** A force would succeed, and the next manager that joins would cost the quorum. */
    @Test
    void aHostWithANewAddressGetsItsOldOneBack() {
        assertThat(steps(seen(SwarmState.NO_LEADER, "m1", "no leader"), known(3, "", OLD, false)))
                .containsExactly("ip addr add 10.0.0.1/24 dev eth0", "docker node ls");
    }

    @Test
    void aWorkerIsNeitherForcedNorPromoted() {
        NodeFacts worker = new NodeFacts(
                null, Site.managers(3, 0), "b", "", known(3, "", OLD, false).moved(), 0, false, false, false, "/data");
        assertThat(steps(seen(SwarmState.WORKER, "w1", "a worker"), worker))
                .contains("docker swarm join-token worker", "docker node rm w1")
                .anyMatch(step -> step.contains("--advertise-addr 10.0.0.99 "));
        Diagnosis expired = Diagnosis.of(seen(SwarmState.BROKEN, "", EXPIRED), NOTHING);
        assertThat(expired).isNotNull();
        assertThat(expired.steps().getFirst()).contains("this is a worker: skip the other steps", "join-token worker");
    }

    @Test
    void whatOthersCallThemselvesIsNoCommand() {
        SwarmSnapshot expired = seen(SwarmState.BROKEN, "", EXPIRED);
        assertThat(Diagnosis.of(expired, known(3, "b\nrm -rf /", null, false)).steps())
                .noneMatch(step -> step.contains("\n"));
    }

    @Test
    void anExpiredCopyIsNotForcedBesideOneThatRuns() {
        List<Manager> all = Site.managers(3, 0);
        var known = new NodeFacts(all.getFirst(), all.subList(1, 3), "", "b", null, 0, false, false, false, "/data");
        assertThat(steps(seen(SwarmState.BROKEN, "", EXPIRED), known))
                .containsExactly("ls /data/swarm/raft", "holdfast heal status");
    }

    @Test
    void aManagerWhoseOthersAreUnknownIsNotTakenForTheOnlyOne() {
        NodeFacts unknown = NOTHING;
        assertThat(steps(seen(SwarmState.BROKEN, "", EXPIRED), unknown))
                .containsSubsequence("docker node ls", "systemctl stop docker.socket docker");
        assertThat(steps(seen(SwarmState.BROKEN, "", DAMAGED), unknown)).noneMatch(step -> step.contains("BACKUP"));
        assertThat(steps(seen(SwarmState.BROKEN, "", DAMAGED), known(1, "", null, false)))
                .anyMatch(step -> step.contains("BACKUP"));
    }

    @Test
    void theLabelsAreReadBeforeTheOldEntryGoes() {
        assertThat(steps(seen(SwarmState.BROKEN, "", EXPIRED), known(3, "b", null, false)))
                .containsSubsequence("docker node inspect --pretty m1", "docker node rm m1");
    }
}
