package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.cli.CliFixtures;
import dev.holdfast.agent.cli.ExitCode;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.engine.status.HandoverResult.Outcome;
import dev.holdfast.vrrp.net.IpAddress;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code holdfast handover} against a real agent whose {@link FakeVrrpEngine} returns prepared results. */
@Timeout(60)
class HandoverHandlerTest {
    private static final Duration HANDOVER_DURATION = Duration.ofMillis(614);

    @TempDir
    private Path directory;

    private final AtomicReference<FakeVrrpEngine> engine = new AtomicReference<>();
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private Agent agent;

    @BeforeEach
    void start() throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        Path file = Files.writeString(directory.resolve("holdfast.conf"), """
                holdfast.http.listen = "127.0.0.1:%d"
                holdfast.swarm.enabled = false
                holdfast.vrrp.instances {
                  VI_1 { interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"] }
                  VI_2 { interface = eth0, virtual-router-id = 52, addresses = ["10.0.0.71/24"] }
                }
                """.formatted(port));
        agent = Agent.start(
                () -> ConfigLoader.load(file), directory.resolve("run"), directory.resolve("state"), listener -> {
                    FakeVrrpEngine fake = new FakeVrrpEngine(listener);
                    engine.set(fake);
                    return fake;
                });
    }

    @AfterEach
    void stop() {
        agent.stop();
    }

    private ExitCode handOver(String... instance) {
        List<String> arguments = new ArrayList<>(List.of("handover"));
        arguments.addAll(List.of(instance));
        arguments.addAll(List.of("--run-dir", directory.resolve("run").toString()));
        return CliFixtures.nonInteractive(new PrintWriter(out), new PrintWriter(err))
                .run(arguments.toArray(String[]::new));
    }

    private static HandoverResult result(String name, Outcome outcome, VrrpState state) {
        return new HandoverResult(
                name,
                outcome,
                state,
                outcome == Outcome.HANDED_OVER ? Optional.of(IpAddress.parse("10.0.0.61")) : Optional.empty(),
                HANDOVER_DURATION);
    }

    @Test
    void printsSuccessorAndDuration() {
        engine.get().handoverResults = List.of(
                result("VI_1", Outcome.HANDED_OVER, VrrpState.BACKUP),
                result("VI_2", Outcome.HANDED_OVER, VrrpState.BACKUP));

        assertThat(handOver()).isEqualTo(ExitCode.DONE);
        assertThat(out.toString().lines())
                .containsExactly("VI_1: 10.0.0.61 took over after 0.61 s", "VI_2: 10.0.0.61 took over after 0.61 s");
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void handsOverOnlyTheNamedInstance() {
        engine.get().handoverResults = List.of(
                result("VI_1", Outcome.HANDED_OVER, VrrpState.BACKUP),
                result("VI_2", Outcome.HANDED_OVER, VrrpState.BACKUP));

        assertThat(handOver("VI_2")).isEqualTo(ExitCode.DONE);
        assertThat(out.toString().lines()).containsExactly("VI_2: 10.0.0.61 took over after 0.61 s");
    }

    @Test
    void failsIfAnyInstanceHasNoSuccessor() {
        engine.get().handoverResults = List.of(
                result("VI_1", Outcome.NO_SUCCESSOR, VrrpState.MASTER),
                result("VI_2", Outcome.HANDED_OVER, VrrpState.BACKUP));

        assertThat(handOver()).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString().lines())
                .containsExactly("holdfast: VI_1: no other host took over within 0.61 s, so this host remains MASTER");
        assertThat(out.toString().lines()).containsExactly("VI_2: 10.0.0.61 took over after 0.61 s");
    }

    @Test
    void failsIfNamedInstanceIsNotMaster() {
        engine.get().handoverResults = List.of(result("VI_1", Outcome.NOT_MASTER, VrrpState.BACKUP));

        assertThat(handOver("VI_1")).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString())
                .startsWith(
                        "holdfast: VI_1: this host is in state BACKUP, not MASTER, so there is nothing to hand over");
    }

    @Test
    void failsIfNoInstanceIsMaster() {
        assertThat(handOver()).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString()).startsWith("holdfast: this host is not the MASTER of any instance");
    }

    @Test
    void failsForUnknownInstance() {
        assertThat(handOver("VI_9")).isEqualTo(ExitCode.FAILED);
        assertThat(err.toString())
                .startsWith("holdfast: there is no instance VI_9")
                .contains("--to HOST");
    }

    @Test
    void rejectsMoreThanOneInstanceName() {
        assertThat(handOver("VI_1", "VI_2")).isEqualTo(ExitCode.USAGE);
    }
}
