package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.HealMode;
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

/** Reads {@code swarm}: the Docker engine and healing. */
final class SwarmReader {
    static final String WITNESSES_FORM = "a list, each item " + Witness.ACCEPTED + ", and none a virtual address";

    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private final ConfigReport report;
    private final Map<String, String> environment;

    SwarmReader(ConfigReport report, Map<String, String> environment) {
        this.report = report;
        this.environment = environment;
    }

    SwarmConfig swarm(HoconSection swarm, boolean enabled, Set<IpAddress> virtualAddresses) {
        Set<InetAddress> vips =
                virtualAddresses.stream().map(IpAddress::toInetAddress).collect(Collectors.toSet());
        String hostForm = "unix:///PATH, the socket of this host's Docker";
        Optional<URI> configured = swarm.scalar("docker-host", hostForm, SwarmReader::dockerHost);
        URI dockerHost = configured.orElseGet(() -> dockerHostOfEnvironment(swarm, hostForm));

        String notVirtual = "an address of this host itself, never a virtual address";
        Optional<InetAddress> advertise = swarm.scalar(
                "advertise-address",
                notVirtual,
                text -> NameRules.hostAddress(text, notVirtual).toInetAddress());
        advertise
                .filter(vips::contains)
                .ifPresent(address -> report.fault(
                        FaultReason.CONFLICT, swarm.path("advertise-address"), address.getHostAddress(), notVirtual));
        HealConfig heal = heal(swarm.section("heal"), vips, dockerHost.equals(SwarmConfig.DEFAULT_DOCKER_HOST));
        swarm.finish();
        return new SwarmConfig(enabled, dockerHost, advertise.orElse(null), heal, vips);
    }

    private HealConfig heal(HoconSection heal, Set<InetAddress> vips, boolean isDefaultSocket) {
        HealConfig defaults = HealConfig.defaults();
        HealMode policy = heal.choice("policy", List.of(HealMode.values()), defaults.mode());
        Duration hold = heal.duration("hold", Duration.ofMillis(100), HOUR, defaults.hold());
        List<HoconSection.Placed<Witness>> witnesses =
                heal.list("witnesses", WITNESSES_FORM, text -> witness(text, vips));
        HoconSection backoff = heal.section("backoff");
        Duration max = backoff.duration("max", defaults.backoffMin(), HOUR, defaults.backoffMax());
        backoff.finish();
        Duration grace = heal.duration("boot-grace", Duration.ZERO, HOUR, defaults.bootGrace());
        Duration patience = heal.duration("patience", Duration.ZERO, DAY, defaults.patience());
        // An engine on a non-default socket has a different systemd unit, or none. A container can't see the host's.
        boolean hasSystemd = environment.containsKey("HOLDFAST_CONTAINER")
                || Files.isExecutable(Path.of(HealConfig.RESTART_BY_SYSTEMD.getFirst()));
        List<String> defaultRestart = isDefaultSocket && hasSystemd ? HealConfig.RESTART_BY_SYSTEMD : List.of();
        List<String> restart = heal.isEmptyList("restart-engine")
                ? List.of()
                : heal.command("restart-engine").map(Command::argv).orElse(defaultRestart);
        RejoinMode rejoin = heal.choice("rejoin", List.of(RejoinMode.values()), defaults.rejoin());
        heal.finish();
        return new HealConfig(
                policy,
                hold,
                HoconSection.Placed.values(witnesses),
                defaults.backoffMin(),
                max,
                grace,
                patience,
                restart,
                rejoin);
    }

    private URI dockerHostOfEnvironment(HoconSection swarm, String form) {
        String host = SwarmConfig.dockerHostOf(environment);
        try {
            return dockerHost(host);
        } catch (IllegalArgumentException e) {
            if (!swarm.has("docker-host")) {
                report.fault(
                        FaultReason.MALFORMED,
                        swarm.path("docker-host") + " (from the environment's DOCKER_HOST)",
                        host.contains("@") ? ConfigFault.HIDDEN : host,
                        form);
            }
            return SwarmConfig.DEFAULT_DOCKER_HOST;
        }
    }

    private static URI dockerHost(String text) {
        URI uri = URI.create(text);
        boolean unix = "unix".equals(uri.getScheme())
                && uri.getHost() == null
                && uri.getPath() != null
                && uri.getPath().length() > 1;
        if (!unix) {
            throw new IllegalArgumentException(text);
        }
        return uri;
    }

    static Witness witness(String text, Set<InetAddress> vips) {
        Witness witness = Witness.parse(text);
        if (witness == null) {
            throw new IllegalArgumentException(WITNESSES_FORM);
        }
        // A MASTER answers for a virtual address itself, even when it is cut off from the network.
        boolean virtual = switch (witness) {
            case Witness.Gateway() -> false;
            case Witness.Host(InetAddress address) -> vips.contains(address);
            case Witness.Tcp(Endpoint endpoint) ->
                vips.stream().anyMatch(vip -> vip.getHostAddress().equals(endpoint.host()));
        };
        if (virtual) {
            throw new HoconSection.OutOfRangeException(WITNESSES_FORM);
        }
        return witness;
    }
}
