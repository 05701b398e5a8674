package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A real Prometheus on a lab host. By default, it scrapes the agents and evaluates the alert rules every second. */
final class Prometheus {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int PORT = 9090;

    private final Host host;

    private Prometheus(Host host) {
        this.host = host;
    }

    /**
     * Finds a program of Debian's prometheus package on the PATH, where {@code ./dev test} puts it.
     *
     * @throws LabException if it is missing
     */
    static Path program(String name) {
        Stream<Path> directories =
                Stream.of(System.getenv("PATH").split(":", -1)).map(Path::of);
        return directories
                .map(directory -> directory.resolve(name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new LabException(
                        name + " is missing: ./dev test unpacks it, or install the package prometheus"));
    }

    /**
     * Starts Prometheus and waits until it is ready.
     *
     * @param rules the text of a rule file
     * @param agents the hosts whose agents are scraped as the job {@code holdfast}
     */
    static Prometheus start(Host host, String rules, List<Host> agents) {
        return start(host, rules, agents, "scrape_interval: 1s, evaluation_interval: 1s, scrape_timeout: 1s");
    }

    /** Starts Prometheus with the given settings in the {@code global} section. */
    static Prometheus start(Host host, String rules, List<Host> agents, String global) {
        Path ruleFile = host.write("rules.yml", rules);
        Path config = host.write("prometheus.yml", """
                global: { %s }
                rule_files: [ %s ]
                scrape_configs:
                  - job_name: holdfast
                    static_configs: [ { targets: [ %s ] } ]
                """.formatted(
                global,
                ruleFile,
                agents.stream().map(agent -> '"' + agent.address() + ":9651\"").collect(Collectors.joining(", "))));
        host.start(
                "prometheus",
                program("prometheus").toString(),
                "--config.file=" + config,
                "--storage.tsdb.path=" + host.directory().resolve("tsdb"),
                "--web.listen-address=127.0.0.1:" + PORT,
                "--log.level=warn");
        Prometheus prometheus = new Prometheus(host);
        waitFor("Prometheus to be ready").until(() -> prometheus.get("/-/ready").status() == 200);
        return prometheus;
    }

    /** Runs an instant query, and returns its samples, each with {@code metric} and {@code value}. */
    JsonNode query(String expression) {
        Http.Response answer = get("/api/v1/query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        try {
            JsonNode json = JSON.readTree(answer.body());
            if (!json.path("status").asText().equals("success")) {
                throw new LabException("Prometheus rejected " + expression + ": " + answer.body());
            }
            return json.at("/data/result");
        } catch (JsonProcessingException e) {
            throw new LabException("not JSON from Prometheus: " + answer.body(), e);
        }
    }

    /** Returns the names of the alerts that are firing. */
    Set<String> firing() {
        return query("ALERTS{alertstate=\"firing\"}")
                .valueStream()
                .map(alert -> alert.at("/metric/alertname").asText())
                .collect(Collectors.toSet());
    }

    /** Waits until all of these fire. */
    void awaitFiring(Duration limit, String... alerts) {
        waitFor(String.join(", ", alerts) + " to fire", limit).until(() -> firing().containsAll(Set.of(alerts)));
    }

    /** Waits until exactly these alerts are firing. */
    void awaitOnly(Duration limit, String... alerts) {
        waitFor("the firing alerts", limit).until(this::firing, equalTo(Set.of(alerts)));
    }

    private Http.Response get(String path) {
        return host.call(() -> {
            try {
                return Http.getLocal(PORT, path);
            } catch (IOException e) {
                return new Http.Response(0, "");
            }
        });
    }
}
