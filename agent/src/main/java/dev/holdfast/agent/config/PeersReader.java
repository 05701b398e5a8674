package dev.holdfast.agent.config;

import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Reads {@code peers}. Messages never show a secret. */
final class PeersReader {
    private static final String AGENT_FORM =
            "a list of members' own addresses, each ADDRESS or ADDRESS:PORT with a literal"
                    + " address, and none a virtual address";
    private static final String OTHERS_FORM = "a list of { file = PATH } or { credential = NAME }, 3 at most";
    private static final int MAX_OTHER_SECRETS = 3;

    private final ConfigReport report;
    private final SecretFileReader secretFiles;

    PeersReader(ConfigReport report, SecretFileReader secretFiles) {
        this.report = report;
        this.secretFiles = secretFiles;
    }

    PeersConfig read(HoconSection peers, Set<IpAddress> virtual) {
        InetSocketAddress listen = peers.scalar("listen", SocketAddresses.LISTEN_FORM, SocketAddresses::listen)
                .orElseGet(() -> SocketAddresses.listen("0.0.0.0:" + PeersConfig.PORT));
        List<ClusterSecret> secrets = new ArrayList<>();
        boolean hasSecret = peers.has("secret");
        HoconSection first = peers.secretSection("secret");
        if (hasSecret) {
            secret(first).ifPresent(secrets::add);
        }
        List<HoconSection.Placed<ClusterSecret>> others = peers.secretList("other-secrets", OTHERS_FORM, this::secret);
        if (!hasSecret && peers.has("other-secrets")) {
            report.fault(
                    FaultReason.MISSING,
                    peers.path("secret"),
                    "",
                    "secret { file = PATH }, which this agent uses to authenticate itself");
        }
        if (others.size() > MAX_OTHER_SECRETS) {
            report.fault(
                    FaultReason.OUT_OF_RANGE, peers.path("other-secrets"), others.size() + " secrets", OTHERS_FORM);
        }
        for (HoconSection.Placed<ClusterSecret> other : others) {
            if (!secrets.contains(other.value())) {
                secrets.add(other.value());
            }
        }
        List<InetSocketAddress> seeds = seeds(peers, listen.getPort(), virtual);
        HoldfastConfig.SignAdverts sign = peers.choice(
                "sign-adverts", List.of(HoldfastConfig.SignAdverts.values()), HoldfastConfig.SignAdverts.AUTO);
        if (!hasSecret && sign == HoldfastConfig.SignAdverts.ALWAYS) {
            report.fault(
                    FaultReason.MISSING, peers.path("secret"), "", "secret { file = PATH }, to sign the adverts with");
        }
        if (secrets.stream().map(ClusterSecret::advertKeyId).distinct().count() < secrets.size()) {
            report.fault(
                    FaultReason.CONFLICT,
                    peers.path("other-secrets"),
                    "",
                    "another new token: by chance, two of these give the adverts' keys the same id");
        }
        peers.finish();
        return new PeersConfig(listen, secrets, seeds, sign);
    }

    private List<InetSocketAddress> seeds(HoconSection peers, int port, Set<IpAddress> virtual) {
        List<InetSocketAddress> agents = new ArrayList<>();
        Set<InetSocketAddress> seen = new HashSet<>();
        for (HoconSection.Placed<InetSocketAddress> placed :
                peers.list("seeds", AGENT_FORM, text -> agent(text, port))) {
            InetSocketAddress agent = placed.value();
            if (virtual.contains(IpAddress.of(agent.getAddress().getAddress()))) {
                report.fault(
                        FaultReason.CONFLICT, placed.path(), agent.getAddress().getHostAddress(), AGENT_FORM);
            } else if (!seen.add(agent)) {
                report.fault(
                        FaultReason.DUPLICATE, placed.path(), agent.getAddress().getHostAddress(), "each agent once");
            } else {
                agents.add(agent);
            }
        }
        return agents;
    }

    private static InetSocketAddress agent(String text, int port) {
        InetSocketAddress agent = SocketAddresses.peer(text, port);
        if (!NameRules.isHostAddress(IpAddress.of(agent.getAddress().getAddress()))) {
            throw new HoconSection.OutOfRangeException(AGENT_FORM);
        }
        return agent;
    }

    private Optional<ClusterSecret> secret(HoconSection section) {
        return secretFiles.locate(section).flatMap(this::secretAt);
    }

    private Optional<ClusterSecret> secretAt(SecretFileReader.Location at) {
        if (at.isFile() && !at.name().startsWith("/")) {
            // Hide the value: it may be the secret itself.
            report.fault(FaultReason.UNREADABLE, at.key(), ConfigFault.HIDDEN, SecretFileReader.FILE_FORM);
            return Optional.empty();
        }
        try {
            return secretFiles
                    .text(at, Optional.of("hex:" + "00".repeat(ClusterSecret.MIN_LENGTH)))
                    .map(ClusterSecret::parse);
        } catch (IllegalArgumentException e) {
            report.fault(FaultReason.OUT_OF_RANGE, at.key(), "", ClusterSecret.ACCEPTED);
            return Optional.empty();
        }
    }
}
