package dev.holdfast.agent.config;

import com.typesafe.config.ConfigException.Parse;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigSyntax;
import dev.holdfast.agent.config.HoldfastConfig.HttpConfig;
import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.agent.log.LogSetup;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns HOCON into records, or into a list of all errors. {@link ConfigHostChecks} checks separately whether this host has
 * the interfaces and scripts.
 */
public final class HoconLoader {
    private static final Pattern SECRET_LINE = Pattern.compile("(?i)pass|secret|alerts|://|\\bkey");
    private static final Pattern BARE_URL = Pattern.compile("url\\h*+[=:]\\h*+https?:");
    private static final String NODE = "a name of 1..253 letters, digits, dots, - and _";

    private final Map<String, String> environment;
    private final Supplier<String> hostName;
    private final boolean secretsOptional;

    /**
     * @param environment for DOCKER_HOST and CREDENTIALS_DIRECTORY
     * @param hostName the default of {@code node}
     */
    public HoconLoader(Map<String, String> environment, Supplier<String> hostName) {
        this(environment, hostName, false);
    }

    private HoconLoader(Map<String, String> environment, Supplier<String> hostName, boolean secretsOptional) {
        this.environment = Map.copyOf(environment);
        this.hostName = hostName;
        this.secretsOptional = secretsOptional;
    }

    /**
     * Returns a loader for checking a configuration without running it. An unreadable key file or credential is only a
     * warning, and a placeholder replaces the key.
     */
    public HoconLoader forCheck() {
        return new HoconLoader(environment, hostName, true);
    }

    /** A loader for this process and host. */
    public static HoconLoader ofThisHost() {
        return new HoconLoader(System.getenv(), HoconLoader::kernelHostName);
    }

    /** Reads the host name from the kernel, without DNS. */
    public static String kernelHostName() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException e) {
            return "localhost";
        }
    }

    /** Loads the text of a file. Includes are relative to the file's directory. */
    public LoadedConfig load(Path file, String text) throws ConfigException {
        return load(file.toString(), text, Optional.of(file.resolveSibling("")));
    }

    /**
     * Loads a text that does not come from a file. It can't include files.
     *
     * @param name the file name to show in messages
     * @throws ConfigException with all faults
     */
    public LoadedConfig load(String name, String text) throws ConfigException {
        return load(name, text, Optional.empty());
    }

    private LoadedConfig load(String name, String text, Optional<Path> folder) throws ConfigException {
        ConfigObject root = parse(name, text, HoconIncludes.of(name, folder));
        ConfigReport report = new ConfigReport(name);
        HoconSection top = HoconSection.root(report, root);
        top.requirePresent("holdfast", "all keys inside holdfast { ... }; holdfast init writes a first configuration");
        HoconSection holdfast = top.section("holdfast");
        HoldfastConfig config = holdfast(holdfast, report);
        top.finish();
        report.throwIfFaulty();
        refuseForcingChecks(config, report);
        return new LoadedConfig(config, report.warnings(), report.positions());
    }

    /** A hook that forces can be skipped. A check cannot, because a sick host would then look healthy. */
    private static void refuseForcingChecks(HoldfastConfig config, ConfigReport report) throws ConfigException {
        if (config.scriptsMayForce()) {
            return;
        }
        for (TrackerConfig.ScriptConfig script : config.vrrp().scripts()) {
            if (config.vrrp().isTracked(script)) {
                ScriptReview.of(script.command())
                        .force()
                        .ifPresent(
                                place -> report.fault(
                                        FaultReason.CHECK_FORCES_SWARM,
                                        "holdfast.vrrp.scripts." + HoconSection.keyOf(script.name()) + ".command",
                                        "",
                                        "a check without the force in " + place
                                                + ", because Holdfast heals the Swarm itself; or holdfast.vrrp.scripts-may-force = true"));
            }
        }
        report.throwIfFaulty();
    }

    static ConfigObject parse(String name, String text, HoconIncludes includes) throws ConfigException {
        String accepted;
        Position position;
        try {
            return includes.parse(text, ConfigSyntax.CONF).toConfig().resolve().root();
        } catch (HoconIncludes.RefusedException e) {
            throw e.configException();
        } catch (com.typesafe.config.ConfigException e) {
            position = KeyPositions.ofOrigin(name, e.origin());
            String faultyText = includes.text(position.file()).orElse(text);
            accepted = "HOCON" + (mayShow(faultyText, position.line(), e) ? " (" + parserMessage(name, e) + ")" : "")
                    + (BARE_URL.matcher(faultyText).find() ? ", with each URL in double quotes" : "");
        } catch (StackOverflowError e) {
            position = Position.of(name);
            accepted = "HOCON (this is nested too deeply)";
        }
        throw new ConfigException(List.of(new ConfigFault(FaultReason.SYNTAX, position, "", "", accepted)));
    }

    /**
     * Whether the parser's message is safe to show. It quotes the input, which may contain a password, and an unclosed
     * quote can span many lines.
     */
    private static boolean mayShow(String text, int line, com.typesafe.config.ConfigException e) {
        boolean atPassword = text.lines()
                .skip(Math.max(0, line - 3))
                .limit(line == 0 ? Long.MAX_VALUE : 4)
                .anyMatch(candidate -> SECRET_LINE.matcher(candidate).find());
        return !atPassword && !String.valueOf(e.getMessage()).contains("://") && (!(e instanceof Parse) || line > 0);
    }

    private static String parserMessage(String name, com.typesafe.config.ConfigException e) {
        String message = Optional.ofNullable(e.getMessage()).orElse("no further details");
        String withoutPosition = message.replaceFirst("^" + Pattern.quote(name) + ": (\\d+: )?", "")
                .replaceFirst("^[^ ]+: \\d+: ", "")
                .replaceAll("\\s+", " ");
        return withoutPosition.length() <= 200 ? withoutPosition : withoutPosition.substring(0, 200) + "...";
    }

    private HoldfastConfig holdfast(HoconSection holdfast, ConfigReport report) {
        String node = holdfast.scalar("node", NODE, HoconLoader::node).orElseGet(hostName);

        HoconSection log = holdfast.section("log");
        LogSetup.Format logFormat = log.choice("format", List.of(LogSetup.Format.values()), LogSetup.Format.TEXT);
        log.finish();

        HoconSection http = holdfast.section("http");
        HttpConfig httpConfig = new HttpConfig(
                http.scalar("listen", SocketAddresses.LISTEN_FORM, SocketAddresses::listen)
                        .orElseGet(() -> SocketAddresses.listen("0.0.0.0:9651")),
                http
                        .list(
                                "allowed-hosts",
                                "a DNS name without a port, such as swarm.example.com",
                                SocketAddresses::dnsName)
                        .stream()
                        .map(HoconSection.Placed::value)
                        .toList(),
                http.bool("keepalived-metrics", false));
        http.finish();

        SecretFileReader secretFiles = new SecretFileReader(report, environment, secretsOptional);
        HoconSection swarmSection = holdfast.section("swarm");
        boolean swarmWatched = swarmSection.bool("enabled", true);
        HoconSection vrrp = holdfast.section("vrrp");
        ScriptWritePolicy writers =
                vrrp.choice("script-writers", List.of(ScriptWritePolicy.values()), ScriptWritePolicy.GROUP);
        InstanceReader reader = new InstanceReader(
                report,
                node,
                new TrackerReader(vrrp, writers, swarmWatched, report),
                new AuthenticationReader(report, secretFiles),
                new HookReader(writers));
        VrrpConfig vrrpConfig = reader.instances(vrrp);
        vrrp.finish();

        SwarmReader swarmReader = new SwarmReader(report, environment);
        SwarmConfig swarm = swarmReader.swarm(swarmSection, swarmWatched, reader.virtualAddresses());
        PeersConfig peers =
                new PeersReader(report, secretFiles).read(holdfast.section("peers"), reader.virtualAddresses());
        HoconSection alertsSection = holdfast.secretSection("alerts");
        LocalSettings local =
                AlertsReader.localSettings(alertsSection, overridden(swarmSection.section("heal"), alertsSection));
        AlertsConfig alerts = AlertsReader.read(alertsSection, local, writers, report);
        holdfast.finish();
        if (!swarm.enabled() && vrrpConfig.tracksSwarm()) {
            report.fault(
                    FaultReason.CONFLICT,
                    holdfast.path("swarm") + ".enabled",
                    "false",
                    "true where an instance or a group tracks the Swarm");
        }
        if (vrrpConfig.instances().isEmpty()) {
            report.warn(WarningReason.NO_INSTANCES, vrrp.path("instances"), "no virtual router is configured");
        }
        return new HoldfastConfig(node, logFormat, httpConfig, vrrpConfig, swarm, peers, alerts, local);
    }

    private static Set<SettingKey> overridden(HoconSection heal, HoconSection alerts) {
        return Stream.of(SettingKey.values())
                .filter(key -> switch (key) {
                    case POLICY -> heal.has("policy");
                    case WITNESSES -> heal.has("witnesses");
                    case ALERTS -> alerts.has("url");
                })
                .collect(Collectors.toSet());
    }

    private static String node(String text) {
        if (!text.matches("[A-Za-z0-9._-]{1,253}")) {
            throw new IllegalArgumentException(NODE);
        }
        return text;
    }
}
