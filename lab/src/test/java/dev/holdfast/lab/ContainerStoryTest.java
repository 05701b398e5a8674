package dev.holdfast.lab;

import static dev.holdfast.lab.AgentCluster.VIP;
import static dev.holdfast.lab.ContainerImage.on;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Machines;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Takes three hosts through a pulled cable, a reboot and a quorum recovery. The README's container must produce the
 * same notifications and history as the package.
 */
@EndToEnd
@Tag("soak")
@Tag("release")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(value = 40, unit = TimeUnit.MINUTES)
class ContainerStoryTest {
    private static final Duration LONG = Duration.ofMinutes(8);
    private static final String ONE_BACK = "Resolved: a is reachable again";
    private static final String BOTH_BACK = "Resolved: a and b are reachable again";
    private static final String REPAIRED = "c has recovered the Swarm";

    private final List<AlertReceiver.Message> messages = new CopyOnWriteArrayList<>();

    /** The operations that differ between the package and the container: power control and running a command. */
    private record Hosts(
            Consumer<Dockerd> shutDown,
            Consumer<List<Dockerd>> powerOff,
            Consumer<List<Dockerd>> powerOn,
            BiFunction<Dockerd, String, String> holdfast) {}

    @Test
    void asPackage(Lab lab) throws IOException {
        SwarmCluster cluster = startSwarm(lab);
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST, "--alerts", AlertReceiver.URL);

        runScenario(
                cluster,
                new Hosts(
                        machines::shutDown,
                        machines::powerOff,
                        machines::powerOn,
                        (engine, words) -> Machines.holdfast(engine.host(), words)));
    }

    @Test
    void asContainer(Lab lab) throws IOException {
        SwarmCluster cluster = startSwarm(lab);
        cluster.engines().forEach(ContainerImage::load);
        for (Dockerd engine : cluster.engines()) {
            ContainerImage.provideSystemctl(engine);
            engine.host()
                    .start(
                            "run",
                            List.of("sh", "-c", ContainerImage.readmeLine(engine)),
                            List.of("DOCKER_HOST=" + engine.url()));
        }
        Consumer<List<Dockerd>> powerOff = engines -> {
            engines.forEach(engine -> engine.host().link().cut());
            engines.forEach(Dockerd::kill);
            engines.forEach(engine -> engine.host().dropRoutingRules());
        };
        Consumer<List<Dockerd>> powerOn = engines -> {
            engines.forEach(engine -> engine.host().link().restore());
            engines.forEach(engine -> engine.relaunch(lab));
            engines.forEach(ContainerImage::provideSystemctl);
        };

        runScenario(
                cluster,
                new Hosts(
                        engine -> {
                            engine.stop();
                            powerOff.accept(List.of(engine));
                        },
                        powerOff,
                        powerOn,
                        (engine, words) -> on(engine, "docker exec holdfast holdfast " + words + " 2>&1 || true")));
    }

    private SwarmCluster startSwarm(Lab lab) {
        SwarmCluster cluster = SwarmCluster.empty(lab, List.of("a", "b", "c"), List.of());
        AlertReceiver.start(cluster.gateway(), lab, message -> {
            System.out.printf("%s %s %s%n", Instant.now(), lab.id(), message);
            messages.add(message);
        });
        Swarm.createWebService(cluster.managers().getFirst(), "web", Swarm.AT_PORT_80_OF_EACH_HOST);
        return cluster;
    }

    private void runScenario(SwarmCluster cluster, Hosts hosts) throws IOException {
        List<Dockerd> lost = cluster.engines().subList(0, 2);
        Dockerd survivor = cluster.engines().getLast();
        Prometheus prometheus = Prometheus.start(
                cluster.gateway(),
                Files.readString(ContainerImage.ROOT.resolve("deploy/prometheus/holdfast.rules.yml")),
                SwarmCluster.hosts(cluster.engines()),
                "scrape_interval: 1m");
        awaitHealthy(cluster);

        lost.getFirst().host().link().cut();
        awaitMessage("a is down");
        lost.getFirst().host().link().restore();
        awaitMessage(ONE_BACK);

        hosts.shutDown().accept(lost.getLast());
        hosts.powerOn().accept(List.of(lost.getLast()));
        awaitHealthy(cluster);

        // Holdfast only recovers at once if a service is lost together with the hosts.
        Swarm.setAvailability(survivor, "c", "pause");
        Swarm.createWebService(survivor, "app", List.of());
        waitFor("the app", LONG)
                .until(() -> survivor.docker("service", "ps", "--format={{.CurrentState}}", "app")
                        .startsWith("Running"));
        Swarm.setAvailability(survivor, "c", "active");
        awaitHealthy(cluster);
        hosts.powerOff().accept(lost);
        Instant off = Instant.now();
        awaitMessage(REPAIRED);
        hosts.powerOn().accept(lost);
        // The hosts count as lost until their agents have started, which takes much longer on a busy machine.
        waitFor("both hosts to be reachable", LONG)
                .untilAsserted(() -> assertThat(hosts.holdfast().apply(survivor, "status"))
                        .contains("MASTER")
                        .doesNotContain("unreachable"));
        Instant on = Instant.now();
        awaitMessage(BOTH_BACK);
        awaitHealthy(cluster);

        System.out.println(cluster.lab().id() + " " + hosts.holdfast().apply(survivor, "history"));
        prometheus.awaitFiring(LONG, "HoldfastForcedRecovery");
        assertThat(
                        prometheus.query(
                                "count_over_time(ALERTS{severity='critical', alertstate='firing', code!='host-unreachable'}[1h])"))
                .isEmpty();
        // The alert may be sent just before the recovery begins.
        assertThat(titles())
                .map(title -> title.replace("will recover", "is recovering"))
                .containsExactly(
                        "a is down",
                        ONE_BACK,
                        "Holdfast is recovering the Swarm (2 of 3 hosts are down)",
                        REPAIRED,
                        BOTH_BACK);
        checkHistory(
                new ObjectMapper()
                        .readTree(hosts.holdfast().apply(survivor, "history --json"))
                        .path("events"),
                off.until(on));
    }

    private static void checkHistory(JsonNode events, Duration absence) {
        assertThat(events.valueStream()
                        .filter(event -> event.path("kind").asText().matches("host-.*|forced|error|warning|resolved"))
                        .map(event -> event.path("title")
                                .asText()
                                .replaceFirst(" after .*", "")
                                .replace("isolated from the network", "down")))
                .containsExactlyInAnyOrder(
                        "a is down",
                        "a is reachable again",
                        "a is down",
                        "b is down",
                        "c forced a new cluster",
                        "a is reachable again",
                        "b is reachable again");
        // The forced recovery may happen before any poll has noticed the lost quorum.
        List<String> kinds = events.findValuesAsText("kind");
        assertThat(Collections.frequency(kinds, "quorum-back")).isEqualTo(Collections.frequency(kinds, "quorum-lost"));
        Matcher matcher = Pattern.compile("b is reachable again after (\\d+) min(?: (\\d+) s)?")
                .matcher(events.toString());
        assertThat(matcher.find()).isTrue();
        assertThat(Duration.parse(
                        "PT%sM%sS".formatted(matcher.group(1), Objects.requireNonNullElse(matcher.group(2), "0"))))
                .isCloseTo(absence, Duration.ofSeconds(45));
        assertThat(events.toString()).contains("c restarted Docker. Reason:", "c recovered the Swarm in ");
    }

    /** Returns the titles without the join notices, whose number depends on the order in which the agents start. */
    private List<String> titles() {
        return messages.stream()
                .map(AlertReceiver.Message::title)
                .filter(title -> !title.contains("joined"))
                .toList();
    }

    private void awaitMessage(String title) {
        waitFor("the latest message", LONG)
                .until(() -> titles().reversed().stream().findFirst(), equalTo(Optional.of(title)));
    }

    private static void awaitHealthy(SwarmCluster cluster) {
        cluster.awaitAllManagers(LONG);
        for (Dockerd engine : cluster.engines()) {
            waitFor("a healthy cluster, as " + engine.host() + " sees it", LONG)
                    .until(() -> engine.host().call(() -> {
                        try {
                            JsonNode report = new ObjectMapper()
                                    .readTree(Http.getLocal(9651, "/api/v1/cluster")
                                            .body());
                            return report.path("measured").asBoolean()
                                    && report.path("agents").size() == 3
                                    && report.path("problems").isEmpty();
                        } catch (IOException e) {
                            return false;
                        }
                    }));
        }
        assertThat(cluster.lab().ownersOf(VIP)).hasSize(1);
    }
}
