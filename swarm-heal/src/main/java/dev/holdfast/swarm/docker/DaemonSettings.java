package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Subnet;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Finds the values in {@code daemon.json} that {@code dockerd --validate} accepts, in all or in some versions, but on
 * which the daemon fails later in its start. An error keeps a recovery from restarting Docker, so a value is only
 * reported if it is certain to fail. Errors quote no values that may contain a password.
 */
final class DaemonSettings {
    /** Go requires four decimal numbers in an IPv4 address, whereas Java also accepts abbreviations. */
    private static final Pattern CIDR = Pattern.compile("(\\d+(\\.\\d+){3}|.*:.*)/\\d+");

    private static final Pattern REGISTRY = Pattern.compile("(?i)(https?://)?[^/]+|[0-9a-f.:]+/\\d+");

    /** Docker's own storage drivers, and the snapshotters of containerd. */
    private static final Set<String> STORAGE_DRIVERS = Set.of(
            "overlay2",
            "fuse-overlayfs",
            "btrfs",
            "zfs",
            "vfs",
            "overlayfs",
            "native",
            "devmapper",
            "blockfile",
            "erofs",
            "stargz",
            "nydus",
            "soci",
            "overlaybd");

    /** Older storage drivers, each with the version of Docker that no longer has it. */
    private static final Map<String, Integer> REMOVED_DRIVERS = Map.of("aufs", 24, "overlay", 24, "devicemapper", 25);

    /** The version from which Docker chooses an IPv6 subnet for the default bridge by itself. */
    private static final int AUTOMATIC_IPV6_VERSION = 27;

    /**
     * What is known about the running daemon.
     *
     * @param flags its command line, if this process can see it
     * @param info its response to {@code GET /info}, which is only requested for an unusual setting
     * @param isMissing tests whether a path is known not to exist on the host
     */
    record Daemon(
            int majorVersion, Optional<String> flags, Supplier<Optional<JsonNode>> info, Predicate<Path> isMissing) {}

    private final JsonNode settings;
    private final Daemon daemon;
    private final List<String> errors = new ArrayList<>();

    private DaemonSettings(JsonNode settings, Daemon daemon) {
        this.settings = settings;
        this.daemon = daemon;
    }

    /** Describes each invalid setting, beginning with its name. */
    static List<String> findErrors(JsonNode settings, Daemon daemon) {
        DaemonSettings check = new DaemonSettings(settings, daemon);
        check.checkBridge();
        check.checkAddressPools();
        check.checkRuntimes();
        check.checkDrivers();
        check.checkEndpoints();
        check.checkFiles();
        return check.errors.stream().distinct().toList();
    }

    private void checkBridge() {
        String bridge = text(settings, "bridge");
        rejectIf(isSet("bip") && isSet("bridge"), "bip and bridge exclude each other");
        rejectIf(isDisabled("icc") && isDisabled("iptables"), "icc can only be disabled while iptables is enabled");
        if (bridge.equals("none")) {
            return;
        }
        rejectIf(
                bridge.matches("(?!docker0$)[\\w.-]+") && daemon.isMissing().test(Path.of("/sys/class/net", bridge)),
                "bridge names the interface " + bridge + ", which does not exist");
        checkSubnet("fixed-cidr", "172.30.0.0/24");
        checkSubnet("bip", "172.30.0.1/24").ifPresent(this::checkBridgeAddress);
        if (settings.path("ipv6").asBoolean()) {
            checkSubnet("fixed-cidr-v6", "fd00:1::/64");
            checkSubnet("bip6", "fd00:1::1/64");
            rejectIf(
                    daemon.majorVersion() < AUTOMATIC_IPV6_VERSION
                            && !isSet("fixed-cidr-v6")
                            && daemon.flags()
                                    .filter(flags -> !flags.contains("--fixed-cidr-v6"))
                                    .isPresent(),
                    "ipv6 requires fixed-cidr-v6 before Docker " + AUTOMATIC_IPV6_VERSION);
        }
    }

    private Optional<Subnet> checkSubnet(String key, String example) {
        Optional<Subnet> subnet = parseSubnet(text(settings, key));
        rejectIf(isSet(key) && subnet.isEmpty(), key + " must be an address with a prefix length, such as " + example);
        return subnet;
    }

    private void checkBridgeAddress(Subnet bip) {
        int hostBits = Integer.SIZE - bip.prefixLength();
        long hostMask = (1L << hostBits) - 1;
        long host = new BigInteger(bip.address().getAddress()).longValue() & hostMask;
        boolean isNetworkOrBroadcast = hostBits > 1 && (host == 0 || host == hostMask);
        rejectIf(
                !(bip.address() instanceof Inet4Address) || isNetworkOrBroadcast,
                "bip must be the bridge's own IPv4 address, such as 172.30.0.1/24, and not that of its network");
        AdvertiseAddress.parseLiteral(text(settings, "default-gateway"))
                .ifPresent(gateway -> rejectIf(!bip.contains(gateway), "default-gateway is outside the subnet of bip"));
    }

    private void checkAddressPools() {
        for (JsonNode pool : settings.path("default-address-pools")) {
            int size = field(pool, "size").asInt();
            boolean isValid = parseSubnet(field(pool, "base").asText())
                    .filter(base -> size >= base.prefixLength()
                            && size <= Byte.SIZE * base.address().getAddress().length)
                    .isPresent();
            rejectIf(
                    !isValid,
                    "default-address-pools needs a base such as 172.30.0.0/16, and a size of at least its prefix length");
        }
    }

    /** See {@code setupRuntimes} in Moby. A name with a dot refers to a shim of containerd, and needs no definition. */
    private void checkRuntimes() {
        JsonNode runtimes = settings.path("runtimes");
        rejectIf(runtimes.has("runc"), "runtimes must not redefine runc");
        String name = text(settings, "default-runtime");
        if (name.isEmpty() || name.equals("runc") || name.matches("[^./]+\\.[^/]*") || runtimes.has(name)) {
            return;
        }
        boolean isUndefined = daemon.flags()
                .map(flags -> !flags.contains(name + "="))
                .or(() -> daemon.info().get().map(info -> !info.path("Runtimes").has(name)))
                .orElse(false);
        rejectIf(isUndefined, "default-runtime is " + name + ", which is not defined under runtimes");
    }

    private void checkDrivers() {
        for (JsonNode option : settings.path("exec-opts")) {
            rejectIf(
                    option.asText().matches("native\\.cgroupdriver=(?!\\s*(systemd|cgroupfs)?\\s*$).*"),
                    "native.cgroupdriver in exec-opts must be systemd or cgroupfs");
        }
        String driver = text(settings, "storage-driver");
        boolean isKnown = driver.isEmpty()
                || STORAGE_DRIVERS.contains(driver)
                || daemon.majorVersion() < REMOVED_DRIVERS.getOrDefault(driver, 0);
        // A plug-in can have any name, but one that is in use evidently works.
        rejectIf(
                !isKnown
                        && daemon.info()
                                .get()
                                .filter(info -> !text(info, "Driver").equals(driver))
                                .isPresent(),
                "storage-driver is " + driver + ", which this version of Docker does not have");
    }

    private void checkEndpoints() {
        rejectIf(
                isSet("metrics-addr") && !text(settings, "metrics-addr").contains(":"),
                "metrics-addr must include a port, such as 127.0.0.1:9323");
        for (JsonNode mirror : settings.path("registry-mirrors")) {
            rejectIf(
                    !mirror.asText().matches("(?i)https?://.*"),
                    "registry-mirrors must begin with https:// or http://");
        }
        for (JsonNode registry : settings.path("insecure-registries")) {
            rejectIf(
                    !REGISTRY.matcher(registry.asText()).matches(),
                    "insecure-registries must have the form HOST:PORT, without a path");
        }
    }

    private void checkFiles() {
        checkFile("seccomp-profile");
        if (settings.path("tlsverify").asBoolean()) {
            checkFile("tlscacert");
        }
        if (settings.path("tlsverify").asBoolean() || settings.path("tls").asBoolean()) {
            checkFile("tlscert");
            checkFile("tlskey");
        }
    }

    private void checkFile(String key) {
        String file = text(settings, key);
        rejectIf(
                file.matches("/\\p{Print}+") && daemon.isMissing().test(Path.of(file)),
                key + " names the file " + file + ", which does not exist");
    }

    private static Optional<Subnet> parseSubnet(String text) {
        return CIDR.matcher(text).matches() ? Subnet.parse(text) : Optional.empty();
    }

    /** Go ignores the letter case of a JSON field's name. */
    private static JsonNode field(JsonNode object, String name) {
        return object.path(object.propertyStream()
                .map(Map.Entry::getKey)
                .filter(name::equalsIgnoreCase)
                .findFirst()
                .orElse(name));
    }

    private boolean isSet(String key) {
        return !text(settings, key).isEmpty();
    }

    private boolean isDisabled(String key) {
        return !settings.path(key).asBoolean(true);
    }

    private void rejectIf(boolean isInvalid, String error) {
        if (isInvalid) {
            errors.add(error);
        }
    }
}
