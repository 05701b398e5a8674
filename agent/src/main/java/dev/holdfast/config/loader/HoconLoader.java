package dev.holdfast.config.loader;

import com.typesafe.config.ConfigException.Parse;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigResolver;
import com.typesafe.config.ConfigSyntax;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.HttpConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.LocalSettings;
import dev.holdfast.config.LogFormat;
import dev.holdfast.config.TrackerConfig;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.config.script.ScriptAnalysis;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.io.IOException;
import java.net.InetSocketAddress;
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
import org.jspecify.annotations.Nullable;

/**
 * Loads Holdfast's HOCON configuration into a {@link HoldfastConfig}. It parses the text with typesafe-config,
 * passes each section to its reader, and reports all errors together, each with its file and line.
 *
 * <p>Whether the host has the configured interfaces and scripts is checked separately, by
 * {@link ConfigHostChecks}.
 */
public final class HoconLoader {
    private static final Pattern SECRET_LINE = Pattern.compile("(?i)pass|secret|alerts|://|\\bkey");
    private static final Pattern UNQUOTED_URL = Pattern.compile("url\\h*+[=:]\\h*+https?:");

    private static final int MAX_PARSER_MESSAGE_LENGTH = 200;

    // A syntax error is checked for secrets in its own line and in this many neighboring lines.
    private static final int LINES_BEFORE_ERROR = 2;
    private static final int LINES_AFTER_ERROR = 1;

    private final Map<String, String> environment;
    private final Supplier<String> hostName;
    private final boolean secretsOptional;

    /**
     * Creates a loader.
     *
     * @param environment the environment variables, such as DOCKER_HOST and CREDENTIALS_DIRECTORY
     * @param hostName supplies the default of {@code holdfast.node}
     */
    public HoconLoader(Map<String, String> environment, Supplier<String> hostName) {
        this(environment, hostName, /* secretsOptional= */ false);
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
        return new HoconLoader(environment, hostName, /* secretsOptional= */ true);
    }

    /** Returns a loader that uses this process's environment and the local host name. */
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
     * Loads a text that does not come from a file. It cannot include files.
     *
     * @param name the file name to show in messages
     * @throws ConfigException with all faults
     */
    public LoadedConfig load(String name, String text) throws ConfigException {
        return load(name, text, Optional.empty());
    }

    private LoadedConfig load(String name, String text, Optional<Path> directory) throws ConfigException {
        ConfigObject root = parse(name, text, HoconIncluder.of(name, directory), ConfigResolveOptions.defaults());
        ConfigReport report = new ConfigReport(name);
        HoconSection top = HoconSection.root(report, root);
        top.requirePresent("holdfast", "all keys inside holdfast { ... }; run holdfast init to create a configuration");
        HoconSection holdfast = top.section("holdfast");
        HoldfastConfig config = readConfig(holdfast, report);
        top.rejectUnknownKeys();
        report.throwIfFaulty();
        rejectForcingChecks(config, report);
        return new LoadedConfig(config, report.warnings(), report.positions());
    }

    /**
     * Rejects check scripts that run {@code docker swarm init --force-new-cluster}. A notify hook that runs this
     * command is simply skipped at run time, but skipping a check would make an unhealthy host appear healthy.
     */
    private static void rejectForcingChecks(HoldfastConfig config, ConfigReport report) throws ConfigException {
        if (config.scriptsMayForce()) {
            return;
        }
        for (TrackerConfig.ScriptConfig script : config.vrrp().scripts()) {
            if (config.vrrp().isTracked(script)) {
                String key = "holdfast.vrrp.scripts." + HoconSection.quoteKey(script.name()) + ".command";
                Optional<String> forceLocation =
                        ScriptAnalysis.of(script.command()).findForce();
                forceLocation.ifPresent(location -> report.addFault(
                        FaultReason.CHECK_FORCES_SWARM,
                        key,
                        "a check that does not force a new cluster in " + location
                                + ", because Holdfast handles quorum recovery itself; or set"
                                + " holdfast.vrrp.scripts-may-force = true"));
            }
        }
        report.throwIfFaulty();
    }

    /** Parses the text and resolves its substitutions. Syntax errors are reported without revealing secrets. */
    static ConfigObject parse(String name, String text, HoconIncluder includes, ConfigResolveOptions resolving)
            throws ConfigException {
        String accepted;
        Position position;
        try {
            ConfigResolveOptions options = resolving.appendResolver(new DefaultsResolver());
            ConfigObject unresolved = includes.parse(text, ConfigSyntax.CONF);
            if (!unresolved.toConfig().isResolved() && SubstitutionLimit.isExceededBy(unresolved)) {
                throw new ConfigException(List.of(ConfigFault.ofFile(
                        FaultReason.UNREADABLE,
                        Position.of(name),
                        "its ${...} substitutions expand to too much text; check whether they multiply each other")));
            }
            return unresolved.toConfig().resolve(options).root();
        } catch (HoconIncluder.IncludeException e) {
            throw e.configException();
        } catch (com.typesafe.config.ConfigException e) {
            position = KeyPositions.ofOrigin(name, e.origin());
            String faultyText = includes.findText(position.file()).orElse(text);
            accepted = "HOCON";
            if (isSafeToShow(faultyText, position.line(), e)) {
                accepted += " (" + formatParserMessage(name, e) + ")";
            }
            if (UNQUOTED_URL.matcher(faultyText).find()) {
                accepted += ", with each URL in double quotes";
            }
        } catch (StackOverflowError e) {
            position = Position.of(name);
            accepted = "HOCON with fewer levels of nesting";
        }
        throw new ConfigException(List.of(ConfigFault.ofFile(FaultReason.SYNTAX, position, accepted)));
    }

    /**
     * Returns whether the parser's message can be shown. The message quotes the input, which may contain a password.
     */
    private static boolean isSafeToShow(String text, int line, com.typesafe.config.ConfigException e) {
        boolean isLineKnown = line > 0;
        if (String.valueOf(e.getMessage()).contains("://") || (e instanceof Parse && !isLineKnown)) {
            return false;
        }
        Stream<String> quotableLines = text.lines();
        if (isLineKnown) {
            quotableLines = quotableLines
                    .skip(Math.max(0, line - 1 - LINES_BEFORE_ERROR))
                    .limit(LINES_BEFORE_ERROR + 1 + LINES_AFTER_ERROR);
        }
        return quotableLines.noneMatch(SECRET_LINE.asPredicate());
    }

    private static String formatParserMessage(String name, com.typesafe.config.ConfigException e) {
        String message = Optional.ofNullable(e.getMessage()).orElse("no further details");
        String withoutPosition = message.replaceFirst("^" + Pattern.quote(name) + ": (\\d+: )?", "")
                .replaceFirst("^[^ ]+: \\d+: ", "")
                .replaceAll("\\s+", " ");
        if (withoutPosition.length() <= MAX_PARSER_MESSAGE_LENGTH) {
            return withoutPosition;
        }
        return withoutPosition.substring(0, MAX_PARSER_MESSAGE_LENGTH) + "...";
    }

    private HoldfastConfig readConfig(HoconSection holdfast, ConfigReport report) {
        String node = holdfast.readOptional("node", ValueType.NODE).orElseGet(hostName);

        HoconSection log = holdfast.section("log");
        LogFormat logFormat = log.read("format", ValueType.oneOf(LogFormat.class));
        log.rejectUnknownKeys();

        HttpConfig httpConfig = readHttp(holdfast.section("http"));

        SecretFileReader secretFiles = new SecretFileReader(report, environment, secretsOptional);
        HoconSection swarmSection = holdfast.section("swarm");
        boolean swarmEnabled = swarmSection.read("enabled", ValueType.BOOLEAN);
        HoconSection vrrp = holdfast.section("vrrp");
        ScriptWritePolicy writers = vrrp.read("script-writers", ValueType.oneOf(ScriptWritePolicy.class));
        InstanceReader instanceReader = new InstanceReader(
                report,
                node,
                new TrackerReader(vrrp, writers, swarmEnabled, report),
                new AuthenticationReader(report, secretFiles),
                new HookReader(writers));
        VrrpConfig vrrpConfig = instanceReader.read(vrrp);
        vrrp.rejectUnknownKeys();

        SwarmReader swarmReader = new SwarmReader(report, environment);
        SwarmConfig swarm = swarmReader.read(swarmSection, swarmEnabled, instanceReader.virtualAddresses());
        PeersConfig peers =
                new PeersReader(report, secretFiles).read(holdfast.section("peers"), instanceReader.virtualAddresses());
        HoconSection alertsSection = holdfast.secretSection("alerts");
        LocalSettings local = AlertsReader.readLocalSettings(
                alertsSection,
                findOverriddenSettings(swarmSection.section("heal"), alertsSection),
                swarmReader.initialPolicy());
        AlertsConfig alerts = AlertsReader.read(alertsSection, local, writers, report);
        holdfast.rejectUnknownKeys();
        if (!swarm.enabled() && vrrpConfig.tracksSwarm()) {
            report.addFault(
                    FaultReason.CONFLICT,
                    holdfast.path("swarm") + ".enabled",
                    "false",
                    "true, because an instance or a group tracks the Swarm");
        }
        if (vrrpConfig.instances().isEmpty()) {
            report.addWarning(WarningReason.NO_INSTANCES, vrrp.path("instances"), "no virtual router is configured");
        }
        return new HoldfastConfig(node, logFormat, httpConfig, vrrpConfig, swarm, peers, alerts, local);
    }

    private static HttpConfig readHttp(HoconSection http) {
        InetSocketAddress listen = http.read("listen", SocketAddresses.ACCEPTED_LISTEN, SocketAddresses::parse);
        List<String> allowedHosts = HoconSection.ListItem.values(http.readList(
                "allowed-hosts",
                "a DNS name without a port, such as swarm.example.com",
                SocketAddresses::validateDnsName));
        List<Subnet> allowedNetworks = HoconSection.ListItem.values(http.readList(
                "allowed-networks",
                "an IP address or a network, such as \"203.0.113.0/24\" or \"2001:db8::/48\"",
                SocketAddresses::parseNetwork));
        http.rejectUnknownKeys();
        return new HttpConfig(listen, allowedHosts, allowedNetworks);
    }

    /** Returns the cluster-wide settings for which the file has a value of its own. */
    private static Set<SettingKey> findOverriddenSettings(HoconSection heal, HoconSection alerts) {
        return SettingKey.KNOWN.stream()
                .filter(key -> switch (key) {
                    case UNKNOWN -> false;
                    case POLICY -> heal.has("policy");
                    case WITNESSES -> heal.has("witnesses");
                    case ALERTS -> alerts.has("url");
                })
                .collect(Collectors.toSet());
    }

    /** Looks up a substitution in {@code reference.conf} if neither the file nor the environment defines it. */
    private static final class DefaultsResolver implements ConfigResolver {
        @Override
        public @Nullable ConfigValue lookup(String path) {
            if (!HoconSection.REFERENCE.hasPath(path)) {
                return null;
            }
            // The copy has no origin, so that an error message cites the user's file.
            return ConfigValueFactory.fromAnyRef(HoconSection.REFERENCE.getAnyRef(path));
        }

        @Override
        public ConfigResolver withFallback(ConfigResolver fallback) {
            throw new UnsupportedOperationException("the defaults must be the last resolver");
        }
    }
}
