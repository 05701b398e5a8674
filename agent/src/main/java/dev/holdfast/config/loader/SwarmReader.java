package dev.holdfast.config.loader;

import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.text.Durations;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads the {@code holdfast.swarm} section for {@link HoconLoader}: how to reach the Docker daemon, and when to recover
 * a Swarm that has lost its quorum. {@link HealConfig} explains the individual settings.
 */
final class SwarmReader {
    /** Describes a valid value in error messages. */
    static final String ACCEPTED_WITNESSES = "a list, each item " + Witness.ACCEPTED + ", but not a VIP";

    private static final Duration MIN_RECOVERY_DELAY = Duration.ofMillis(100);
    /** Below this, a link that is renegotiated or a brief stall of the other managers counts as their loss. */
    private static final Duration SHORT_RECOVERY_DELAY = Duration.ofSeconds(5);

    private static final Duration MIN_BACKOFF = HealConfig.defaults().backoffMin();
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private final ConfigReport report;
    private final Map<String, String> environment;

    private Optional<RecoveryPolicy> initialPolicy = Optional.empty();

    SwarmReader(ConfigReport report, Map<String, String> environment) {
        this.report = report;
        this.environment = environment;
    }

    /** Reads the section. VIPs move between hosts, so they are rejected wherever a fixed address is needed. */
    SwarmConfig read(HoconSection swarm, boolean enabled, Set<IpAddress> virtualAddresses) {
        Set<InetAddress> vips =
                virtualAddresses.stream().map(IpAddress::toInetAddress).collect(Collectors.toSet());
        String acceptedHost = "unix:///PATH, the socket of this host's Docker";
        Optional<URI> configured = swarm.readOptional("docker-host", acceptedHost, SwarmReader::parseDockerHost);
        URI dockerHost = configured.orElseGet(() -> readDockerHostFromEnvironment(swarm, acceptedHost));

        String acceptedAddress = "one of this host's own IP addresses, not a VIP";
        Optional<InetAddress> advertise = swarm.readOptional(
                "advertise-address",
                acceptedAddress,
                text -> NameRules.parseHostAddress(text, acceptedAddress).toInetAddress());
        advertise
                .filter(vips::contains)
                .ifPresent(address -> report.addFault(
                        FaultReason.CONFLICT,
                        swarm.path("advertise-address"),
                        address.getHostAddress(),
                        acceptedAddress));
        HealConfig heal = readHeal(swarm.section("heal"), vips, dockerHost.equals(SwarmConfig.DEFAULT_DOCKER_HOST));
        swarm.rejectUnknownKeys();
        return new SwarmConfig(enabled, dockerHost, advertise, heal, vips);
    }

    /** Returns the value of {@code heal.initial-policy}, once {@link #read} has run. */
    Optional<RecoveryPolicy> initialPolicy() {
        return initialPolicy;
    }

    private HealConfig readHeal(HoconSection heal, Set<InetAddress> vips, boolean isDefaultSocket) {
        RecoveryPolicy ownOrDefault = heal.read("policy", ValueType.oneOf(RecoveryPolicy.class));
        initialPolicy = heal.readOptional("initial-policy", ValueType.oneOf(RecoveryPolicy.class));
        RecoveryPolicy policy = heal.has("policy") ? ownOrDefault : initialPolicy.orElse(ownOrDefault);
        Duration recoveryDelay = heal.read("hold", ValueType.duration(MIN_RECOVERY_DELAY, HOUR));
        if (recoveryDelay.compareTo(SHORT_RECOVERY_DELAY) < 0) {
            report.addWarning(
                    WarningReason.RECOVERY_DELAY_SHORT,
                    heal.path("hold"),
                    "with only " + Durations.format(recoveryDelay) + ", a brief network interruption can cause a forced"
                            + " recovery, which stops the services; use at least "
                            + Durations.format(SHORT_RECOVERY_DELAY)
                            + ", or remove the key for the default of "
                            + Durations.format(HealConfig.defaults().recoveryDelay()));
        }
        List<Witness> witnesses =
                heal.readListOrString("witnesses", ACCEPTED_WITNESSES, text -> parseWitness(text, vips));
        List<String> fenceCheck =
                heal.readCommand("fence-check").map(Command::argv).orElse(List.of());
        HoconSection backoff = heal.section("backoff");
        Duration maxBackoff = backoff.read("max", ValueType.duration(MIN_BACKOFF, HOUR));
        backoff.rejectUnknownKeys();
        Duration bootGrace = heal.read("boot-grace", ValueType.duration(Duration.ZERO, HOUR));
        Duration patience = heal.read("patience", ValueType.duration(Duration.ZERO, DAY));
        List<String> restartCommand = readRestartCommand(heal, isDefaultSocket);
        RejoinMode rejoin = heal.read("rejoin", ValueType.oneOf(RejoinMode.class));
        heal.rejectUnknownKeys();
        return new HealConfig(
                policy,
                recoveryDelay,
                witnesses,
                fenceCheck,
                MIN_BACKOFF,
                maxBackoff,
                bootGrace,
                patience,
                restartCommand,
                rejoin);
    }

    /** Returns the command line that restarts Docker; an empty list forbids restarts. */
    private List<String> readRestartCommand(HoconSection heal, boolean isDefaultSocket) {
        if (heal.isEmptyList("restart-docker")) {
            return List.of();
        }
        // Inside a container, the host's systemctl is not visible, so assume that it exists.
        boolean hasSystemd = environment.containsKey("HOLDFAST_CONTAINER")
                || Files.isExecutable(Path.of(HealConfig.RESTART_BY_SYSTEMD.getFirst()));
        // A Docker daemon on a non-default socket has a different systemd unit, or none.
        List<String> defaultRestart = isDefaultSocket && hasSystemd ? HealConfig.RESTART_BY_SYSTEMD : List.of();
        return heal.readCommand("restart-docker").map(Command::argv).orElse(defaultRestart);
    }

    private URI readDockerHostFromEnvironment(HoconSection swarm, String accepted) {
        String host = SwarmConfig.dockerHostOf(environment);
        try {
            return parseDockerHost(host);
        } catch (IllegalArgumentException e) {
            if (!swarm.has("docker-host")) {
                report.addFault(
                        FaultReason.MALFORMED,
                        swarm.path("docker-host") + " (from the environment's DOCKER_HOST)",
                        host.contains("@") ? ConfigFault.HIDDEN : host,
                        accepted);
            }
            return SwarmConfig.DEFAULT_DOCKER_HOST;
        }
    }

    private static URI parseDockerHost(String text) {
        URI uri = URI.create(text);
        boolean isUnixSocket = "unix".equals(uri.getScheme())
                && uri.getHost() == null
                && uri.getPath() != null
                && uri.getPath().length() > 1;
        if (!isUnixSocket) {
            throw new IllegalArgumentException(text);
        }
        return uri;
    }

    /**
     * Parses a witness: an address that must be reachable before a forced recovery, as proof that this host is not the
     * one that is isolated from the network.
     *
     * @throws IllegalArgumentException if the text is invalid or names one of the VIPs
     */
    static Witness parseWitness(String text, Set<InetAddress> vips) {
        Witness witness = Witness.parse(text).orElseThrow(() -> new IllegalArgumentException(ACCEPTED_WITNESSES));
        // A MASTER owns the VIPs itself, so it can reach them even when it is isolated.
        boolean isVirtual = switch (witness) {
            case Witness.Gateway() -> false;
            case Witness.Host(InetAddress address) -> vips.contains(address);
            case Witness.Tcp(Endpoint endpoint) ->
                endpoint.address().filter(vips::contains).isPresent();
        };
        if (isVirtual) {
            throw new OutOfRangeException(ACCEPTED_WITNESSES);
        }
        return witness;
    }
}
