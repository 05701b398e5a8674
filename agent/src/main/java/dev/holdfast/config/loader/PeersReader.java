package dev.holdfast.config.loader;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Reads the {@code holdfast.peers} section, which configures the TLS channel between the agents, for
 * {@link HoconLoader}. Error messages never include a secret.
 */
final class PeersReader {
    // The ACCEPTED_ constants describe valid values in error messages.
    private static final String ACCEPTED_SEEDS =
            "a list of the members' own IP addresses (not VIPs or hostnames), each ADDRESS or ADDRESS:PORT";
    private static final String ACCEPTED_OTHER_SECRETS =
            "a list of at most 3 items, each { file = PATH } or { credential = NAME }";
    private static final int MAX_OTHER_SECRETS = 3;

    /** Replaces an unreadable secret when a configuration is only validated. */
    private static final String PLACEHOLDER_SECRET = "hex:" + "00".repeat(ClusterSecret.MIN_LENGTH);

    private final ConfigReport report;
    private final SecretFileReader secretFiles;

    PeersReader(ConfigReport report, SecretFileReader secretFiles) {
        this.report = report;
        this.secretFiles = secretFiles;
    }

    /** Reads the section. VIPs move between hosts, so they are rejected as seeds. */
    PeersConfig read(HoconSection peers, Set<IpAddress> virtualAddresses) {
        InetSocketAddress listen = peers.read("listen", SocketAddresses.ACCEPTED_LISTEN, SocketAddresses::parse);
        List<ClusterSecret> secrets = readSecrets(peers);
        List<InetSocketAddress> seeds = readSeeds(peers, listen.getPort(), virtualAddresses);
        HoldfastConfig.SignAdvertisements signAdvertisements =
                peers.read("sign-adverts", ValueType.oneOf(HoldfastConfig.SignAdvertisements.class));
        if (!peers.has("secret") && signAdvertisements == HoldfastConfig.SignAdvertisements.ALWAYS) {
            report.addFault(
                    FaultReason.MISSING,
                    peers.path("secret"),
                    "secret { file = PATH }, which is needed to sign advertisements");
        }
        long distinctKeyIds = secrets.stream()
                .map(ClusterSecret::advertisementKeyId)
                .distinct()
                .count();
        if (distinctKeyIds < secrets.size()) {
            report.addFault(
                    FaultReason.CONFLICT,
                    peers.path("other-secrets"),
                    "a different new token, because two of these tokens happen to produce the same key ID for signing"
                            + " advertisements");
        }
        peers.rejectUnknownKeys();
        return new PeersConfig(listen, secrets, seeds, signAdvertisements);
    }

    /** Returns this agent's own secret, followed by the other secrets that it accepts during a rotation. */
    private List<ClusterSecret> readSecrets(HoconSection peers) {
        List<ClusterSecret> secrets = new ArrayList<>();
        boolean hasSecret = peers.has("secret");
        HoconSection ownSecret = peers.secretSection("secret");
        if (hasSecret) {
            readSecret(ownSecret).ifPresent(secrets::add);
        }
        List<HoconSection.ListItem<ClusterSecret>> otherSecrets =
                peers.readSecretList("other-secrets", ACCEPTED_OTHER_SECRETS, this::readSecret);
        if (!hasSecret && peers.has("other-secrets")) {
            report.addFault(
                    FaultReason.MISSING,
                    peers.path("secret"),
                    "secret { file = PATH }, which this agent uses to authenticate itself");
        }
        if (otherSecrets.size() > MAX_OTHER_SECRETS) {
            report.addFault(
                    FaultReason.OUT_OF_RANGE,
                    peers.path("other-secrets"),
                    otherSecrets.size() + " secrets",
                    ACCEPTED_OTHER_SECRETS);
        }
        for (HoconSection.ListItem<ClusterSecret> other : otherSecrets) {
            if (!secrets.contains(other.value())) {
                secrets.add(other.value());
            }
        }
        return secrets;
    }

    /** Reads the seeds: the agents from which this agent fetches the member list. */
    private List<InetSocketAddress> readSeeds(HoconSection peers, int defaultPort, Set<IpAddress> virtualAddresses) {
        List<InetSocketAddress> seeds = new ArrayList<>();
        Set<InetSocketAddress> distinctSeeds = new HashSet<>();
        for (HoconSection.ListItem<InetSocketAddress> item :
                peers.readList("seeds", ACCEPTED_SEEDS, text -> parseSeed(text, defaultPort))) {
            InetSocketAddress seed = item.value();
            if (virtualAddresses.contains(IpAddress.of(seed.getAddress().getAddress()))) {
                report.addFault(
                        FaultReason.CONFLICT, item.path(), seed.getAddress().getHostAddress(), ACCEPTED_SEEDS);
            } else if (!distinctSeeds.add(seed)) {
                report.addFault(
                        FaultReason.DUPLICATE, item.path(), seed.getAddress().getHostAddress(), "each agent only once");
            } else {
                seeds.add(seed);
            }
        }
        return seeds;
    }

    private static InetSocketAddress parseSeed(String text, int defaultPort) {
        InetSocketAddress seed = SocketAddresses.parseWithDefaultPort(text, defaultPort);
        if (!NameRules.isHostAddress(IpAddress.of(seed.getAddress().getAddress()))) {
            throw new OutOfRangeException(ACCEPTED_SEEDS);
        }
        return seed;
    }

    private Optional<ClusterSecret> readSecret(HoconSection section) {
        return secretFiles.readLocation(section).flatMap(this::loadSecret);
    }

    private Optional<ClusterSecret> loadSecret(SecretFileReader.Location location) {

        try {
            return secretFiles.read(location, PLACEHOLDER_SECRET).map(ClusterSecret::parse);
        } catch (IllegalArgumentException e) {
            report.addFault(FaultReason.OUT_OF_RANGE, location.key(), ClusterSecret.FORMAT_DESCRIPTION);
            return Optional.empty();
        }
    }
}
