package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.api.commands.PinHandler;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.api.control.RunDir;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.data.PinCandidate.Status;
import dev.holdfast.swarm.docker.DockerUserPins;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares whole sessions of {@code holdfast pin}, against a control socket with a fixed list of services. */
class PinCommandTest {
    private static final List<PinCandidate> SERVICES = List.of(
            service("grafana", Status.AT_RISK, "cube01"),
            service("home_mqtt", Status.NOT_IN_STACK_FILE, "cube03"),
            service("shop_cache", Status.MOVED, "cube01", "cube02"),
            service("shop_db", Status.AT_RISK, "cube02"),
            service("shop_files", Status.SEVERAL_HOSTS, "cube01", "cube03"),
            service("shop_old", Status.NOT_STARTED),
            service("shop_proxy", Status.ENTRY_POINT, "cube01"),
            service("shop_search", Status.UPDATING, "cube03"),
            service("shop_web", Status.SAFE));

    private static final DockerUserPins.Outcome UNDISTURBED =
            new DockerUserPins.Outcome(/* restarted= */ false, /* unfinished= */ false, /* keepsStopFirst= */ false);

    @TempDir
    private Path directory;

    private final List<String> pinned = new CopyOnWriteArrayList<>();
    private volatile DockerUserPins.Outcome outcomeOfGrafana = UNDISTURBED;

    private static PinCandidate service(String name, Status status, String... hosts) {
        Optional<String> stack =
                Optional.of(name).filter(full -> full.contains("_")).map(full -> full.split("_", 2)[0]);
        Optional<String> pin = hosts.length == 1 ? Optional.of("node.hostname==" + hosts[0]) : Optional.empty();
        return new PinCandidate(
                name,
                name,
                status,
                List.of(hosts),
                status.needsPin()
                        ? List.of("node.role == manager")
                        : pin.stream().toList(),
                pin.filter(_ -> status.needsPin()),
                new PinCandidate.Details(stack, List.of(name + "_data"), /* startFirst= */ name.equals("grafana")));
    }

    private Map<String, ControlServer.Handler> handlers() {
        return Map.of(
                "pin-list",
                _ -> new PinHandler.ListResponse(SERVICES),
                "pin",
                ControlServer.Handler.of(PinHandler.Request.class, this::pin));
    }

    @Test
    void printsSessions() throws IOException {
        try (RunDir runDir = RunDir.acquire(directory);
                ControlServer _ = ControlServer.open(runDir, handlers())) {
            String sessions = Stream.of(
                            "pin --yes",
                            "pin --all --yes",
                            "pin shop_db",
                            "pin shop_search shop_proxy shop_web --yes",
                            "pin shop_db shop_bd --yes",
                            "pin shop_db shop_cache --yes",
                            "pin shop_old",
                            "pin shop_db --all")
                    .map(this::run)
                    .collect(Collectors.joining("\n"));
            new GoldenFile("pin.txt").assertMatches(sessions);
        }
    }

    private DockerUserPins.Outcome pin(PinHandler.Request request) throws ControlException {
        if (request.status() == Status.UPDATING) {
            throw new ControlException("the service has changed in the meantime; run the command again");
        }
        pinned.add(request.serviceId() + " " + request.constraint());
        return request.serviceId().equals("grafana") ? outcomeOfGrafana : UNDISTURBED;
    }

    @ParameterizedTest
    @CsvSource({"false, DONE, 2", "true, FAILED, 1"})
    void pinsTheNextServiceOnlyOnceARestartedOneRunsAgain(boolean unfinished, ExitCode exit, int pins)
            throws IOException {
        outcomeOfGrafana = new DockerUserPins.Outcome(/* restarted= */ true, unfinished, /* keepsStopFirst= */ false);
        try (RunDir runDir = RunDir.acquire(directory);
                ControlServer _ = ControlServer.open(runDir, handlers())) {
            assertThat(run("pin --all --yes"))
                    .containsSubsequence(
                            "Swarm may restart the service",
                            "Pinned grafana to cube01. Swarm has restarted it.",
                            "=> " + exit);
            assertThat(pinned).hasSize(pins);
        }
    }

    private String run(String command) {
        pinned.clear();
        StringWriter text = new StringWriter();
        ExitCode exit = CliFixtures.nonInteractive(new PrintWriter(text), new PrintWriter(text))
                .run((command + " --run-dir " + directory).split(" ", -1));
        return "$ holdfast " + command + "\n" + text + "=> " + exit + ", changed: " + pinned + "\n";
    }
}
