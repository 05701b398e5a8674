package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;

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

/**
 * The built agent, running on a lab host. It is started as a user would start it, and only observed through its public
 * interfaces: commands, HTTP, logs and files.
 */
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

    /** The configuration that {@code init} or {@code join} generated, or an empty string if neither was used. */
    private String generatedConfig = "";

    /**
     * Changes how the agent's process is launched.
     *
     * @param wrapper a command prefix, which must {@code exec} the agent so that signals reach it
     * @param environment additional environment variables, as {@code NAME=value}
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
     * Starts the agent with a native configuration, and waits until its HTTP server responds.
     *
     * @param config the contents of holdfast.conf
     */
    public static AgentProcess start(Host host, String config) {
        return start(host, config, LaunchOptions.DEFAULT);
    }

    /** Like {@link #start(Host, String)}, with a wrapper command or additional environment variables. */
    public static AgentProcess start(Host host, String config, LaunchOptions options) {
        AgentProcess agent = new AgentProcess(host, "-c", host.write("holdfast.conf", config), options);
        agent.awaitUp();
        return agent;
    }

    /**
     * Starts the agent with the file that {@code init} or {@code join} generated, plus the extra lines. A
     * {@link #reload} replaces only the extra lines.
     */
    static AgentProcess startWithGeneratedConfig(Host host, String extraConfig) {
        String generatedConfig = host.read("holdfast.conf");
        AgentProcess agent = start(host, generatedConfig + extraConfig);
        agent.generatedConfig = generatedConfig;
        return agent;
    }

    /** Starts the agent without waiting for it, for example with a configuration that it should reject. */
    public static AgentProcess launch(Host host, String config) {
        return new AgentProcess(host, "-c", host.write("holdfast.conf", config), LaunchOptions.DEFAULT);
    }

    /** Starts the agent with a keepalived.conf, and waits until its HTTP server responds. */
    public static AgentProcess startWithKeepalivedConf(Host host, String config) {
        AgentProcess agent = new AgentProcess(
                host, "--keepalived-conf", host.write("keepalived.conf", config), LaunchOptions.DEFAULT);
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
     * Returns the path of the built {@code holdfast} command.
     *
     * @throws LabException if it has not been built
     */
    public static Path executable() {
        Path home = Path.of(System.getProperty("holdfast.home", "../agent/target/holdfast"))
                .toAbsolutePath()
                .normalize();
        Path executable = home.resolve("bin/holdfast");
        if (!Files.isExecutable(executable)) {
            throw new LabException(executable + " is missing; run ./dev build");
        }
        return executable;
    }

    /** Returns the output of {@code holdfast version}. */
    public static String version() {
        return Command.run(executable().toString(), "version").orThrow().out().strip();
    }

    /** Does what the package's unit does at boot, before Docker starts. Version 0.9.0 has no such unit. */
    public void restoreQuarantine() {
        Path script = executable().resolveSibling("holdfast-quarantine");
        if (Files.exists(script) && Files.isDirectory(stateDirectory)) {
            host.exec(script.toString(), "restore", stateDirectory.toString());
        }
    }

    /** Returns whether the agent reports that it keeps the old managers away from its Swarm port. */
    public boolean hasQuarantine() {
        return status().at("/swarm/quarantine").isObject();
    }

    /** Waits until the agent's HTTP server responds. */
    public void awaitUp() {
        waitFor("the agent of " + host + " to be up").until(() -> {
            if (!process.isAlive()) {
                throw new LabException("the agent of " + host + " exited: " + process.log());
            }
            return get("/healthz").status() != 0;
        });
    }

    /** Kills the agent if it is still running, starts it again with the same files, and waits until it is up. */
    public void restart() {
        relaunch();
        awaitUp();
    }

    /** Like {@link #restart}, but does not wait. */
    public void relaunch() {
        process.close();
        process = launch();
    }

    /** Returns the current process, to read its log or send it signals. */
    public LabProcess process() {
        return process;
    }

    public Host host() {
        return host;
    }

    /** Returns what the current process has logged so far. */
    public String log() {
        return process.log();
    }

    /** Sends SIGTERM, waits for the agent to exit, and returns its exit status. */
    public int terminate() {
        process.signal("TERM");
        return process.awaitExit(Polling.LIMIT);
    }

    /** Replaces the configuration, sends SIGHUP, and waits until the agent has accepted or rejected the new file. */
    public void reload(String config) {
        int printed = process.lines().size();
        host.write(configFile.getFileName().toString(), generatedConfig + config);
        process.signal("HUP");
        waitFor("the agent of " + host + " to reload")
                .until(() -> process.linesFrom(printed).stream()
                        .map(LabProcess.Line::text)
                        .anyMatch(line -> line.contains("Configuration reloaded")
                                || line.contains("keeping the previous configuration")));
    }

    /** Runs a {@code holdfast} command against this agent, and returns its output. Throws if the command fails. */
    public String command(String... arguments) {
        return tryCommand(arguments).orThrow().out();
    }

    /** Like {@link #command(String...)}, with a custom timeout. */
    public String command(Duration limit, String... arguments) {
        return tryCommand(limit, arguments).orThrow().out();
    }

    /** Like {@link #command(String...)}, for a command that prints its report and then fails if it found a problem. */
    public String report(String... arguments) {
        Command.Output output = tryCommand(arguments);
        return (output.out().isBlank() ? output.orThrow() : output).out();
    }

    /** Like {@link #command(String...)}, but returns a failure instead of throwing it. */
    Command.Output tryCommand(String... arguments) {
        return tryCommand(Polling.LIMIT, arguments);
    }

    /** Like {@link #tryCommand(String...)}, with a custom timeout. */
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

    /** Returns the HTTP status code for a path, or 0 if the agent does not respond. */
    public int httpStatus(String path) {
        return get(path).status();
    }

    /** Returns the response of {@code /api/v1/status}. */
    public JsonNode status() {
        return parse(get("/api/v1/status").body());
    }

    /** Returns the response of {@code /api/v1/cluster}, which is what the status page shows. */
    public JsonNode cluster() {
        return parse(get("/api/v1/cluster").body());
    }

    /** Returns the sorted codes of the errors and warnings that the status shows as root causes. */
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

    /** Returns the response of {@code /metrics}. */
    public String metrics() {
        return get("/metrics").body();
    }

    private JsonNode parse(String body) {
        try {
            return JSON.readTree(body);
        } catch (JsonProcessingException e) {
            throw new LabException("the status of " + host + " is not valid JSON: " + body, e);
        }
    }

    /** Returns the contents of the {@code state} file in the runtime directory. */
    public String stateFile() {
        return host.read("run/state");
    }

    /** Returns the agent's runtime directory and its state directory, in that order. */
    public static List<Path> directories(Host host) {
        return List.of(host.directory().resolve("run"), host.directory().resolve("state"));
    }

    /**
     * Returns the sum of a metric's samples that have the given labels, or 0 if there are none.
     *
     * @param labels alternating label names and values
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

    /** Returns an instance's VRRP state according to the metrics: INIT, BACKUP, MASTER or FAULT. */
    public String vrrpState(String instance) {
        return switch ((int) metric("holdfast_vrrp_state", "vrrp_instance", instance)) {
            case 1 -> "BACKUP";
            case 2 -> "MASTER";
            case 3 -> "FAULT";
            default -> "INIT";
        };
    }

    /** Waits until the instance is in the given state. */
    public void awaitVrrpState(String instance, String state, Duration limit) {
        waitFor(instance + " of " + host + " to be " + state, limit).until(() -> vrrpState(instance), equalTo(state));
    }

    /** Returns whether the agent reports the given Swarm state, such as {@code NO_LEADER}. */
    public boolean swarmStateIs(String state) {
        return metric("holdfast_swarm_state", "state", state) == 1;
    }

    /** Waits until the agent reports the given Swarm state. */
    public void awaitSwarmState(String state, Duration limit) {
        waitFor("the agent of " + host + " to see " + state, limit).until(() -> swarmStateIs(state));
    }

    /** Waits until the agent has blocked an action for the given reason, such as {@code witness-unreachable}. */
    public void awaitRefusal(String reason, Duration limit) {
        waitFor("the agent of " + host + " to block an action: " + reason, limit)
                .until(() -> metric("holdfast_swarm_actions_blocked_total", "reason", reason) > 0);
    }

    /** Returns how many forced recoveries the agent reports having attempted, whatever their result. */
    public long forceCalls() {
        return (long) metric("holdfast_swarm_forced_recoveries_total");
    }

    @Override
    public void close() {
        process.close();
    }
}
