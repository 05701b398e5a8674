package dev.holdfast.config.loader;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The configuration that a cluster member sends to a new host during {@code holdfast join}: the member's own
 * file without its host-specific keys. The new host adds its interface and priority and saves the result as its
 * own file. Instances are immutable.
 */
public final class SharedSettings {
    private static final String SOURCE_NAME = "the cluster's settings";
    private static final String REJOIN = "swarm.heal.rejoin";
    private static final String POLICY = SettingKey.POLICY.path();
    private static final String ALERT_URL = "alerts.url";
    private static final String INSTANCES = "vrrp.instances";
    private static final List<String> HOST_SPECIFIC_KEYS = List.of(
            "node", "swarm.docker-host", "peers.secret", "peers.other-secrets", "peers.seeds", "alerts.initial-url");
    private static final List<String> HOST_SPECIFIC_INSTANCE_KEYS =
            List.of("priority", "initial-state", "unicast.source", "multicast.source");

    /**
     * The keys that make the agent run a program or send data to a URL, that relax such checks, or that override what
     * the managers have set.
     */
    private static final List<String> PRIVILEGED_KEYS = List.of(
            "alerts.command",
            ALERT_URL,
            POLICY,
            SettingKey.WITNESSES.path(),
            "swarm.heal.fence-check",
            "swarm.heal.restart-docker",
            "vrrp.scripts",
            "vrrp.script-writers",
            "vrrp.scripts-may-force");

    /** The privileged keys inside each instance and sync group, including references to privileged trackers. */
    private static final List<String> PRIVILEGED_INSTANCE_KEYS = List.of("notify", "track.scripts");

    private final Config settings;

    private SharedSettings(Config settings) {
        this.settings = settings;
    }

    /** Reads a member's file with its includes, and removes the host-specific keys. */
    public static SharedSettings read(Path file, HoldfastConfig config) throws ConfigException {
        Config shared = parse(
                ConfigFileReader.read(file), Optional.of(file.resolveSibling("")), ConfigResolveOptions.defaults());
        if (config.peers().signAdvertisements() != HoldfastConfig.SignAdvertisements.NEVER) {
            shared = shared.withoutPath("peers.sign-adverts");
        }
        for (InstanceConfig instance : config.vrrp().instances()) {
            for (String key : HOST_SPECIFIC_INSTANCE_KEYS) {
                shared = shared.withoutPath(instancePath(instance.name(), key));
            }
        }
        return new SharedSettings(shared)
                .without(HOST_SPECIFIC_KEYS)
                .withPortableListenAddress("http.listen", config.http().listen())
                .withPortableListenAddress("peers.listen", config.peers().listen());
    }

    /** Replaces a listen address that only this host has with the wildcard address. */
    private SharedSettings withPortableListenAddress(String key, InetSocketAddress listen) {
        if (listen.getAddress().isAnyLocalAddress() || listen.getAddress().isLoopbackAddress()) {
            return this;
        }
        return with(key, "0.0.0.0:" + listen.getPort());
    }

    /**
     * Parses the {@link #toHocon()} received from a member. Includes are rejected and host-specific keys are removed,
     * so the sender cannot choose this host's secrets or Docker socket. Environment variables are not substituted, so
     * the sender cannot read them either.
     */
    public static SharedSettings parse(String text) throws ConfigException {
        return new SharedSettings(parse(text, Optional.empty(), ConfigResolveOptions.noSystem()))
                .without(HOST_SPECIFIC_KEYS);
    }

    /** Returns a {@code KEY = VALUE} line for each setting that would let the sender act as root on this host. */
    public List<String> describePrivilegedSettings() {
        return privilegedPaths().stream().map(this::describe).toList();
    }

    /**
     * Returns a line for each remaining setting that changes how this host recovers the Swarm, or what it connects to.
     */
    public List<String> describeHealingAndChecks() {
        return without(privilegedPaths()).settings.entrySet().stream()
                .map(Map.Entry::getKey)
                .filter(path -> path.startsWith("swarm.") || path.startsWith("vrrp.checks."))
                .sorted()
                .map(this::describe)
                .toList();
    }

    private String describe(String path) {
        String value = settings.getValue(path).render(ConfigRenderOptions.concise());
        // Show only the host and port of the URL, because the rest is a secret.
        return path + " = "
                + (path.equals(ALERT_URL) ? value.replaceFirst("://(?:[^/?#]*@)?([^/?#\"]*).*", "://$1/...\"") : value);
    }

    /**
     * Returns a copy without the settings that {@link #describePrivilegedSettings()} lists. A policy is kept as the
     * initial policy, which the managers can replace, so that dropping it cannot enable automatic recovery.
     */
    public SharedSettings withoutPrivilegedSettings() {
        SharedSettings remaining = without(privilegedPaths());
        return settings.hasPath(POLICY)
                ? remaining.with("swarm.heal.initial-policy", settings.getAnyRef(POLICY))
                : remaining;
    }

    private List<String> privilegedPaths() {
        List<String> candidates = new ArrayList<>(PRIVILEGED_KEYS);
        if (settings.hasPath(REJOIN)
                && "force".equals(ValueType.keyword(settings.getAnyRef(REJOIN).toString()))) {
            candidates.add(REJOIN);
        }
        for (String section : List.of(INSTANCES, "vrrp.groups")) {
            if (settings.hasPath(section) && settings.getValue(section) instanceof ConfigObject entries) {
                for (String name : new TreeSet<>(entries.keySet())) {
                    String prefix = section + "." + ConfigUtil.joinPath(name) + ".";
                    PRIVILEGED_INSTANCE_KEYS.forEach(key -> candidates.add(prefix + key));
                }
            }
        }
        // An empty list is harmless and must be kept: restart-docker = [] forbids restarting Docker.
        return candidates.stream()
                .filter(path -> settings.hasPath(path) && !List.of().equals(settings.getAnyRef(path)))
                .toList();
    }

    private SharedSettings without(List<String> paths) {
        Config remaining = settings;
        for (String path : paths) {
            remaining = remaining.withoutPath(path);
        }
        return new SharedSettings(remaining);
    }

    private static Config parse(String text, Optional<Path> directory, ConfigResolveOptions resolving)
            throws ConfigException {
        ConfigObject root = HoconLoader.parse(SOURCE_NAME, text, HoconIncluder.of(SOURCE_NAME, directory), resolving);
        return verbatim(root).atKey("root").getConfig("root.holdfast");
    }

    /** Turns the numbers that would be rendered differently into strings, so that the password 0815 keeps its zero. */
    private static ConfigValue verbatim(ConfigValue value) {
        if (value instanceof ConfigObject object) {
            Map<String, ConfigValue> entries = new HashMap<>();
            object.forEach((key, child) -> entries.put(key, verbatim(child)));
            return ConfigValueFactory.fromMap(entries);
        }
        if (value instanceof ConfigList list) {
            return ConfigValueFactory.fromIterable(
                    list.stream().map(SharedSettings::verbatim).toList());
        }
        String written = HoconSection.text(value);
        return written.equals(value.render(ConfigRenderOptions.concise()))
                ? value
                : ConfigValueFactory.fromAnyRef(written);
    }

    /** Validates the settings and converts them into a configuration. */
    public HoldfastConfig load() throws ConfigException {
        return HoconLoader.ofThisHost().forCheck().load(SOURCE_NAME, toHocon()).config();
    }

    /** Returns a host's entry in the {@code priorities} map of a VRRP instance, if there is one. */
    public Optional<Integer> priorityOf(String instance, String node) {
        String path = instancePath(instance, "priorities." + ConfigUtil.joinPath(node));
        if (!settings.hasPath(path)) {
            return Optional.empty();
        }
        return Optional.of(PriorityReader.PRIORITY.parse("priority", settings.getString(path)));
    }

    /** Returns a copy in which a VRRP instance has this host's interface, priority and unicast peers. */
    public SharedSettings withInstance(String instance, String interfaceName, int priority, Transport transport) {
        SharedSettings updated = new SharedSettings(settings.withoutPath(instancePath(instance, "priorities")))
                .with(instancePath(instance, "interface"), interfaceName)
                .with(instancePath(instance, "priority"), priority);
        if (transport instanceof Transport.Unicast unicast) {
            List<Object> peers =
                    unicast.peers().stream().map(SharedSettings::toConfigValue).toList();
            return updated.with(instancePath(instance, "unicast.peers"), peers);
        }
        return updated;
    }

    /**
     * Returns a copy in which this host waits longer for an instance's MASTER. The lifetime of the VIPs stays the same,
     * because the other hosts still take over as soon as before.
     */
    public SharedSettings withDownTimer(InstanceSpec instance, int advertisements) {
        Duration lifetime = instance.vipLifetime();
        return with(instancePath(instance.name(), "down-timer-adverts"), advertisements)
                .with(
                        instancePath(instance.name(), "vip-lifetime"),
                        lifetime.isZero() ? "off" : lifetime.toSeconds() + "s");
    }

    /** Returns the HOCON value of a peer: its address, or an object if it has custom TTL limits. */
    private static Object toConfigValue(Transport.Peer peer) {
        String address = peer.address().toString();
        if (peer.equals(new Transport.Peer(peer.address()))) {
            return address;
        }
        return Map.of("address", address, "min-ttl", peer.minHopLimit(), "max-ttl", peer.maxHopLimit());
    }

    private SharedSettings with(String key, Object value) {
        return new SharedSettings(settings.withValue(key, ConfigValueFactory.fromAnyRef(value)));
    }

    private static String instancePath(String instance, String key) {
        return INSTANCES + "." + ConfigUtil.joinPath(instance) + "." + key;
    }

    /** Renders the settings as HOCON. Comments are dropped, because they were written for the sending host. */
    public String toHocon() {
        List<String> emptySections = Stream.of("peers", "alerts")
                .filter(key -> settings.hasPath(key) && Map.of().equals(settings.getAnyRef(key)))
                .toList();
        return without(emptySections)
                .settings
                .atKey("holdfast")
                .root()
                .render(ConfigRenderOptions.concise().setFormatted(true).setJson(false))
                .replaceAll("(?m)^( *[\\w-]+)=", "$1 = ");
    }
}
