package dev.holdfast.lab;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The built agent on a lab host, started as a user would and asked only by what the contract promises. */
public final class AgentProcess implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int HTTP_PORT = 9651;
    private static final Pattern SAMPLE = Pattern.compile("^([a-z_]+)(?:\\{(.*)\\})? (\\S+)$");
    private static final Pattern LABEL = Pattern.compile("([a-z_]+)=\"((?:[^\"\\\\]|\\\\.)*)\"");

    private final Host host;
    private final Path configFile;
    private final Path runDirectory;
    private final Path stateDirectory;
    private final String configOption;
    private final LaunchOptions options;
    private LabProcess process;
    private int starts;

    /** What init or join has written. */
    private String generatedConfig = "";

    /**
     * What the agent's process finds around it other than usual.
     *
     * @param wrapper a command line that its own is appended to, and which must become the agent (exec)
     * @param environment entries {@code NAME=value}
     */
    public record LaunchOptions(List<String> wrapper, List<String> environment) {
        static final LaunchOptions DEFAULT = new LaunchOptions(List.of(), List.of());
    }

    private AgentProcess(Host host, String configOption, Path configFile, LaunchOptions options) {
        this.host = host;
        this.configOption = configOption;
        this.configFile = configFile;
        this.options = options;
        this.runDirectory = host.directory().resolve("run");
        this.stateDirectory = host.directory().resolve("state");
        this.process = launch();
    }

    /**
     * Starts the agent with a configuration of its own kind and waits until it serves its status.
     *
     * @param config the text of holdfast.conf
     */
    public static AgentProcess start(Host host, String config) {
        return start(host, config, LaunchOptions.DEFAULT);
    }

    /** The same in other surroundings. */
    public static AgentProcess start(Host host, String config, LaunchOptions options) {
        AgentProcess agent = new AgentProcess(host, "-c", host.write("holdfast.conf", config), options);
        agent.awaitUp();
        return agent;
    }

    /** Starts it with what init or join has written, and these keys. A {@link #reload} replaces only the keys. */
    static AgentProcess startWithGeneratedConfig(Host host, String extraConfig) {
        String generatedConfig = host.read("holdfast.conf");
        AgentProcess agent = start(host, generatedConfig + extraConfig);
        agent.generatedConfig = generatedConfig;
        return agent;
    }

    /** The same without waiting, for configurations that it must refuse. */
    public static AgentProcess launch(Host host, String config) {
        return new AgentProcess(host, "-c", host.write("holdfast.conf", config), LaunchOptions.DEFAULT);
    }

    /** Starts the agent with a keepalived.conf and waits until it serves its status. */
    public static AgentProcess startWithKeepalivedConf(Host host, String config) {
        AgentProcess agent =
                new AgentProcess(host, "--keepalived-conf", host.write("keepalived.conf", config), LaunchOptions.DEFAULT);
        agent.awaitUp();
        return agent;
    }

    private LabProcess launch() {
        starts++;
        List<String> command = new ArrayList<>(options.wrapper());
        command.addAll(List.of(
                executable().toString(),
                "run",
                configOption,
                configFile.toString(),
                "--run-dir",
                runDirectory.toString(),
                "--state-dir",
                stateDirectory.toString()));
        return host.start(starts == 1 ? "holdfast" : "holdfast" + starts, command, options.environment());
    }

    /**
     * The built agent's program.
     *
     * @throws LabException if it has not been built
     */
    public static Path executable() {
        Path home = Path.of(System.getProperty("holdfast.home", "../agent/target/holdfast"))
                .toAbsolutePath()
                .normalize();
        Path executable = home.resolve("bin/holdfast");
        if (!Files.isExecutable(executable)) {
            throw new LabException(executable + " is missing: ./dev build makes it");
        }
        return executable;
    }

    /** The version it tells. */
    public static String version() {
        return Command.run(executable().toString(), "version").orThrow().out().strip();
    }

    /** Waits until it serves its status. */
    public void awaitUp() {
        Await.until("the agent of " + host + " to be up", Await.LIMIT, () -> {
            if (!process.isAlive()) {
                throw new LabException("the agent of " + host + " ended: " + process.log());
            }
            return get("/healthz").status() != 0;
        });
    }

    /** Starts it again after its end, with the same files. */
    public void restart() {
        relaunch();
        awaitUp();
    }

    /** The same without waiting. */
    public void relaunch() {
        process.close();
        process = launch();
    }

    /** The process: its log, its signals. */
    public LabProcess process() {
        return process;
    }

    /** The host it runs on. */
    public Host host() {
        return host;
    }

    /** What it has logged so far. */
    public String log() {
        return process.log();
    }

    /** Asks it to leave (SIGTERM) and waits for the end. */
    public int terminate() {
        process.signal("TERM");
        return process.awaitExit(Await.LIMIT);
    }

    /** Replaces its configuration, has it reload (SIGHUP), and waits until it has taken or refused the new one. */
    public void reload(String config) {
        int printed = process.lines().size();
        host.write(configFile.getFileName().toString(), generatedConfig + config);
        process.signal("HUP");
        Await.until(
                "the agent of " + host + " to reload",
                Await.LIMIT,
                () -> process.linesFrom(printed).stream()
                        .map(LabProcess.Line::text)
                        .anyMatch(line -> line.contains("Configuration reloaded")
                                || line.contains("keeping the previous configuration")));
    }

    /** Runs a command of the same program against this agent. */
    public String command(String... arguments) {
        return tryCommand(arguments).orThrow().out();
    }

    /** The same for a command that may take longer than usual. */
    public String command(Duration limit, String... arguments) {
        return tryCommand(limit, arguments).orThrow().out();
    }

    /** The same for a command that may fail. */
    Command.Output tryCommand(String... arguments) {
        return tryCommand(Await.LIMIT, arguments);
    }

    /** The same for one that may also take longer. */
    Command.Output tryCommand(Duration limit, String... arguments) {
        List<String> command = new ArrayList<>(List.of(executable().toString()));
        command.addAll(List.of(arguments));
        command.addAll(List.of("--run-dir", runDirectory.toString()));
        return host.run(limit, command.toArray(String[]::new));
    }

    private Http.Response get(String path) {
        return host.call(() -> {
            try {
                return Http.getLocal(HTTP_PORT, path);
            } catch (java.io.IOException e) {
                return new Http.Response(0, "");
            }
        });
    }

    /** The HTTP status of a path, 0 if nobody answers. */
    public int httpStatus(String path) {
        return get(path).status();
    }

    /** What {@code /api/v1/status} tells. */
    public JsonNode status() {
        return parse(get("/api/v1/status").body());
    }

    /** What the page shows: {@code /api/v1/cluster}. */
    public JsonNode cluster() {
        return parse(get("/api/v1/cluster").body());
    }

    /** The codes of the errors and warnings that the status shows as causes, sorted. */
    public List<String> problems() {
        return cluster()
                .path("problems")
                .valueStream()
                .filter(problem -> !problem.path("severity").asText().equals("note"))
                .map(problem -> problem.path("code").asText())
                .distinct()
                .sorted()
                .toList();
    }

    /** Runs a command that prints JSON. */
    public JsonNode json(String... arguments) {
        return parse(command(arguments));
    }

    /** The text of {@code /metrics}. */
    public String metrics() {
        return get("/metrics").body();
    }

    private JsonNode parse(String body) {
        try {
            return JSON.readTree(body);
        } catch (JsonProcessingException e) {
            throw new LabException("the status of " + host + " is not JSON: " + body, e);
        }
    }

    /** The run-dir's {@code state} file. */
    public String stateFile() {
        return host.read("run/state");
    }

    /** Where the agent's own files lie: {@code run} and {@code state} in the host's folder. */
    public static List<Path> directories(Host host) {
        return List.of(host.directory().resolve("run"), host.directory().resolve("state"));
    }

    /**
     * A metric's samples summed up over all whose labels include the given ones; 0 if there is none.
     *
     * @param labels names and values in turn
     */
    public double metric(String name, String... labels) {
        double sum = 0;
        for (String line : metrics().lines().toList()) {
            Matcher sample = SAMPLE.matcher(line);
            if (sample.matches() && sample.group(1).equals(name) && hasLabels(sample, labels)) {
                sum += Double.parseDouble(sample.group(3));
            }
        }
        return sum;
    }

    private static boolean hasLabels(Matcher sample, String... labels) {
        Map<String, String> found = new java.util.HashMap<>();
        if (sample.group(2) != null) {
            LABEL.matcher(sample.group(2)).results().forEach(label -> found.put(label.group(1), label.group(2)));
        }
        for (int i = 0; i < labels.length; i += 2) {
            if (!labels[i + 1].equals(found.get(labels[i]))) {
                return false;
            }
        }
        return true;
    }

    /** The VRRP state of its instance by the metric: INIT, BACKUP, MASTER or FAULT. */
    public String vrrpState(String instance) {
        return switch ((int) metric("holdfast_vrrp_state", "vrrp_instance", instance)) {
            case 1 -> "BACKUP";
            case 2 -> "MASTER";
            case 3 -> "FAULT";
            default -> "INIT";
        };
    }

    /** Waits until its instance is in that state. */
    public void awaitVrrpState(String instance, String state, Duration limit) {
        Await.until(
                instance + " of " + host + " to be " + state,
                limit,
                () -> vrrpState(instance).equals(state));
    }

    /** Whether it says the Swarm is in that state, for example {@code NO_LEADER}. */
    public boolean swarmStateIs(String state) {
        return metric("holdfast_swarm_state", "state", state) == 1;
    }

    /** Waits until it says that the Swarm is in that state. */
    public void awaitSwarmState(String state, Duration limit) {
        Await.until("the agent of " + host + " to see " + state, limit, () -> swarmStateIs(state));
    }

    /** Waits until it has counted a decision not to force for that reason, for example {@code witness-unreachable}. */
    public void awaitRefusal(String reason, Duration limit) {
        Await.until(
                "the agent of " + host + " to refuse to heal: " + reason,
                limit,
                () -> metric("holdfast_swarm_actions_blocked_total", "reason", reason) > 0);
    }

    /** How many force calls it says it has made, whatever came of them. */
    public long forceCalls() {
        return (long) metric("holdfast_swarm_forced_recoveries_total");
    }

    @Override
    public void close() {
        process.close();
    }
}
