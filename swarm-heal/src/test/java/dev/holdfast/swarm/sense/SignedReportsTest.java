package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SignedReportsTest {

    private static final JoinTokens TOKENS = new JoinTokens(new Secret("worker"), new Secret("manager"));

    /** All that a worker can know. */
    private static final JoinTokens OF_WORKER = new JoinTokens(new Secret("worker"), new Secret("worker"));

    private final ReconcilerFixture asking = new ReconcilerFixture(new InMemoryStateDirectory());
    private final ReconcilerFixture asked = new ReconcilerFixture(new InMemoryStateDirectory());

    @BeforeEach
    void saveTokens() throws IOException {
        asking.stateDirectory.save(SavedJoinTokens.FILE, TOKENS);
        asked.stateDirectory.save(SavedJoinTokens.FILE, TOKENS);
    }

    private PeerReply answer(PeerRequest.Attest request) {
        return asked.reconciler.handlePeerRequest("a1", request);
    }

    private Optional<ManagerReport> fetch(Function<PeerRequest.Attest, PeerReply> peer) {
        Peers peers = new Peers() {
            @Override
            public KnownPeers hosts() {
                return KnownPeers.DISABLED;
            }

            @Override
            public Optional<Heartbeat> report(String agent, Duration timeout) {
                return Optional.empty();
            }

            @Override
            public PeerReply ask(String agent, PeerRequest request, Duration timeout) {
                return peer.apply((PeerRequest.Attest) request);
            }
        };
        return new SignedReports(asking.environment(_ -> false, peers)).fetch("a2");
    }

    @Test
    void acceptsReportOfManager() {
        assertThat(fetch(this::answer).flatMap(ManagerReport::side).map(ManagerReport.Side::leaderId))
                .contains("m2");
    }

    @Test
    void acceptsReportWithoutForcerEndpoint() throws IOException {
        var report = new PeerReply.Document(
                Files.readAllLines(Path.of("src/test/resources/golden/manager-report-without-forcer-endpoint.json"))
                        .getFirst());

        assertThat(fetch(request -> TOKENS.attest(request.nonce(), report))
                        .orElseThrow()
                        .forks())
                .singleElement()
                .satisfies(fork -> assertThat(fork.forcerEndpoint()).isEmpty());
    }

    @Test
    void rejectsForgedAlteredAndReplayedReports() {
        PeerReply.Attested old = (PeerReply.Attested) answer(TOKENS.createAttestRequest(1));

        assertThat(fetch(request -> OF_WORKER.attest(request.nonce(), old.report())))
                .isEmpty();
        assertThat(fetch(_ -> old)).isEmpty();
        assertThat(fetch(request -> new PeerReply.Attested(
                        new PeerReply.Document(old.report().json().replace("m2", "m3")),
                        ((PeerReply.Attested) answer(request)).proof())))
                .isEmpty();
    }

    @Test
    void revealsNothingToWorker() {
        assertThat(answer(OF_WORKER.createAttestRequest(1))).isInstanceOf(PeerReply.Refused.class);
    }

    @Test
    void usesTokensFromBeforeForceUntilQuarantineEnds() throws IOException {
        SavedJoinTokens.keepForQuarantine(asking.stateDirectory, true);
        asking.stateDirectory.save(SavedJoinTokens.FILE, new JoinTokens(new Secret("worker"), new Secret("rotated")));
        SavedJoinTokens.keepForQuarantine(asking.stateDirectory, true);
        assertThat(fetch(this::answer)).isPresent();

        SavedJoinTokens.keepForQuarantine(asking.stateDirectory, false);
        assertThat(fetch(this::answer)).isEmpty();
    }
}
