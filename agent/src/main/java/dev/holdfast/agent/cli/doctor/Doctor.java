package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.cluster.survey.ContainerSetup;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.agent.monitoring.firewall.FirewallProbes;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.HostFindings;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.Capability;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.vrrp.wire.Authentication;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Runs the checks of {@code holdfast doctor}: the configuration file, scripts, capabilities, Docker's socket,
 * network interfaces, other VRRP routers and firewalls. Each problem becomes a {@link Finding} with a command
 * that fixes it. The checks change nothing, but block while they listen for VRRP advertisements.
 *
 * <p>{@link #examine} creates one instance per run, whose checks all write to the same {@link CheckResults}.
 */
public final class Doctor {
    /** The word in {@link Result#firewallCommands} that the user has to replace with the hosts' subnet. */
    public static final String SUBNET_PLACEHOLDER = "NETWORK";

    private static final Set<PosixFilePermission> WORLD_READABLE = Set.of(PosixFilePermission.OTHERS_READ);

    private final HoldfastConfig config;
    private final ConfigFix fix;
    private final CheckResults results = new CheckResults();
    private final HostInspector host = new HostInspector(results::skip);

    private final Consumer<Progress> progress;
    private int finishedChecks;
    private int finishedFindings;

    private Doctor(HoldfastConfig config, ConfigFix fix, Consumer<Progress> progress) {
        this.config = config;
        this.fix = fix;
        this.progress = progress;
    }

    /**
     * The result of all checks, and the output of {@code doctor --json}.
     *
     * @param checks the number of checks that ran
     * @param findings the problems, most severe first
     * @param skippedChecks the checks that were skipped, each with its reason
     * @param untestedTraffic the traffic that could not be tested against firewalls, each with its reason
     * @param firewallCommands commands that open all required ports; empty if all traffic was tested
     */
    public record Result(
            int checks,
            List<Finding> findings,
            List<String> skippedChecks,
            List<String> untestedTraffic,
            List<String> firewallCommands) {
        public Result {
            findings = List.copyOf(findings);
            skippedChecks = List.copyOf(skippedChecks);
            untestedTraffic = List.copyOf(untestedTraffic);
            firewallCommands = List.copyOf(firewallCommands);
        }
    }

    /** The findings of one group of checks, before they are grouped by their root causes. */
    public record Progress(String subject, List<Finding> findings) {}

    /** Returns the result for a host that has no configuration file. */
    public static Result missingConfigResult(Path file) {

        Optional<String> keepalivedFile = Files.exists(DefaultPaths.KEEPALIVED_CONF)
                ? Optional.of(DefaultPaths.KEEPALIVED_CONF.toString())
                : Optional.empty();
        Finding missing =
                Finding.of(FindingCode.CONFIGURATION_MISSING, file.toString()).with("keepalivedFile", keepalivedFile);
        return new Result(/* checks= */ 1, List.of(missing), List.of(), List.of(), List.of());
    }

    /** Returns only the problems that the agents report, for a user who may not read the configuration. */
    public static Result clusterOnlyResult(ClusterReport cluster) {
        return new Result(
                /* checks= */ 1,
                cluster.problems(),
                List.of("this host's setup (the current user cannot read the configuration; use sudo)"),
                List.of("traffic between the hosts (requires sudo)"),
                List.of());
    }

    /**
     * Runs all checks on this host.
     *
     * @param loaded the configuration that the agent uses or will use
     * @param file the path of that configuration
     * @param hocon whether the file is in Holdfast's own format
     * @param cluster the cluster's status; empty if no agent is running
     * @param agent a client of the local agent, which exchanges test packets with the other hosts
     * @param progress receives the result of each group of checks as soon as it is known
     */
    public static Result examine(
            LoadedConfig loaded,
            Path file,
            boolean hocon,
            Optional<ClusterReport> cluster,
            ControlClient agent,
            Consumer<Progress> progress)
            throws InterruptedException {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            AdvertisementScan scan =
                    new AdvertisementScan(loaded.config().vrrp().specs(), cluster.isPresent(), threads);
            return new Doctor(loaded.config(), new ConfigFix(file, hocon), progress)
                    .runChecks(loaded, file, cluster, agent, scan);
        }
    }

    private Result runChecks(
            LoadedConfig loaded,
            Path file,
            Optional<ClusterReport> cluster,
            ControlClient agent,
            AdvertisementScan scan)
            throws InterruptedException {
        checkFilePermissions(file);

        checkConfigWarnings(loaded);
        // The cluster's status comes from the local agent, so it is present only if that agent is running.
        boolean isAgentRunning = cluster.isPresent();
        if (!isAgentRunning) {
            // These checks are skipped for a running agent, which evidently has the privileges that it needs, even if
            // the user of this command does not.
            checkCapabilities();
            ContainerSetup.inspect(config.swarm().dockerHost())
                    .ifPresent(container -> results.addCheck(
                            container.checkAccess(config.node(), config.swarm().enabled())));
        }
        finish("the configuration " + file);
        DockerSocketCheck docker = new DockerSocketCheck(config, results);
        docker.run(isAgentRunning, effectivePolicy(cluster));
        finish("Docker");
        new NetworkChecks(config, fix, host, results).run();
        results.addCheck(HostProxyCheck.run(config));
        finish("the network interfaces");
        List<String> untestedTraffic;
        if (cluster.isPresent()) {
            untestedTraffic = checkFirewalls(agent);
            finish("traffic to and from the other hosts");
        } else {
            untestedTraffic = List.of("traffic between the hosts (the agent is not running)");
            results.skip("the other hosts (the agent on this host is not running)");
        }
        scan.check(fix, results);
        finish("other VRRP routers");
        if (cluster.isPresent()) {
            addClusterFindings(cluster.get());
            finish("the status of the agents");
        }
        return new Result(
                results.checkCount(),
                RootCauses.group(withoutFutileStart(results.findings())),
                results.skippedChecks(),
                Stream.concat(untestedTraffic.stream(), docker.describeEncryptedNetworks().stream())
                        .toList(),
                untestedTraffic.isEmpty() ? List.of() : FirewallAdvice.commandsToOpenAllPorts(config));
    }

    /** Drops the advice to start Docker if the local agent knows that it has crashed, and so has a better remedy. */
    private static List<Finding> withoutFutileStart(List<Finding> findings) {
        boolean hasCrashed = findings.stream()
                .flatMap(Finding::flatten)
                .anyMatch(
                        finding -> !finding.remote() && finding.value("crashed").isPresent());
        return findings.stream()
                .map(finding -> hasCrashed && finding.code() == FindingCode.DOCKER_SOCKET_INACCESSIBLE
                        ? finding.withoutRemedy()
                        : finding)
                .toList();
    }

    /** Passes on the results since the previous call, unless all of those checks were skipped. */
    private void finish(String subject) {
        List<Finding> findings = results.findings();
        if (results.checkCount() > finishedChecks) {
            progress.accept(new Progress(subject, findings.subList(finishedFindings, findings.size())));
        }
        finishedChecks = results.checkCount();
        finishedFindings = findings.size();
    }

    /** Prefers the running agent's policy, because the file does not show one that was set for the whole cluster. */
    private RecoveryPolicy effectivePolicy(Optional<ClusterReport> cluster) {
        return cluster.flatMap(report -> report.agents().getFirst().swarm())
                .map(SwarmReport::policy)
                .orElse(config.swarm().heal().policy());
    }

    private void checkCapabilities() {
        OptionalLong effective = Capability.ofThisProcess();
        if (effective.isPresent()) {
            results.addCheck(SystemSettingsCheck.checkCapabilities(
                    effective.getAsLong(), config.vrrp().realTime()));
        }
    }

    private void addClusterFindings(ClusterReport cluster) {
        // Warnings about this file have already been reported, with more specific fixes.
        boolean sameFile = cluster.configFile().equals(Optional.of(fix.file().toString()));
        results.addCheck(cluster.findings()
                .filter(problem -> !(sameFile && HostFindings.isLocalConfigWarning(problem)))
                .toList());
    }

    /** Has the agent exchange test packets with the other hosts, and returns the traffic that it could not test. */
    private List<String> checkFirewalls(ControlClient agent) {
        try {
            FirewallProbes.Report report = agent.send("probe", FirewallProbes.Report.class);
            // Each firewall tool runs once, however many packets were lost.
            Map<String, String> outputs = new HashMap<>();
            FirewallAdvice advice =
                    new FirewallAdvice(command -> outputs.computeIfAbsent(command, this::commandOutput));
            results.addCheck(report.lost().stream().map(advice::toFinding).toList());
            return report.unmeasured();
        } catch (ControlException e) {
            return List.of("traffic between the hosts (" + e.getMessage() + ")");
        }
    }

    private String commandOutput(String command) {
        try {
            return host.runTool(command.split(" ", -1)).orElse("");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }

    private void checkConfigWarnings(LoadedConfig loaded) {
        List<ConfigWarning> warnings = loaded.warningsOnThisHost().stream()
                // InterfaceCheck reports these, each with a fix.
                .filter(warning -> warning.reason() != ConfigWarning.WarningReason.INTERFACE_MISSING
                        && warning.reason() != ConfigWarning.WarningReason.INTERFACE_IS_PORT)
                .toList();
        List<Finding> problems = warnings.stream()
                .flatMap(warning -> HostFindings.ofWarning(warning, fix.file().toString())
                        .map(finding -> finding.with("host", config.node()).with("message", warning.message()))
                        .stream())
                .toList();
        results.addCheck(problems);
        // The remaining warnings are too minor to be findings, so they are only mentioned.
        if (warnings.size() > problems.size()) {
            results.skip("minor configuration warnings (to list them, run: holdfast check " + fix.file() + ")");
        }
    }

    private void checkFilePermissions(Path file) {
        boolean hasPassword =
                config.vrrp().specs().stream().anyMatch(spec -> spec.authentication() instanceof Authentication.Pass);
        if (hasPassword && HostInspector.hasAnyPermission(file, WORLD_READABLE)) {
            results.addCheck(List.of(Finding.of(FindingCode.PASSWORD_READABLE, file.toString())));
        } else {
            // A check without findings still counts toward the number of checks that ran.
            results.addCheck(List.of());
        }
    }
}
