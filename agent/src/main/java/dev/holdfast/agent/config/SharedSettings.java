package dev.holdfast.agent.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValueFactory;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.vrrp.engine.spec.Transport;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A configuration on its way from a member to a host that joins. Immutable. */
public final class SharedSettings {
    private static final String NAME = "the cluster's settings";
    private static final String INSTANCES = "vrrp.instances";
    private static final List<String> OF_ONE_HOST = List.of(
            "node", "swarm.docker-host", "peers.secret", "peers.other-secrets", "peers.seeds", "alerts.initial-url");
    private static final List<String> OF_ONE_ROUTER =
            List.of("priority", "initial-state", "unicast.source", "multicast.source");

    /** The keys that make the agent run a program or write a file, or that relax the checks on programs. */
    private static final List<String> PRIVILEGED = List.of(
            "alerts.command",
            "swarm.heal.restart-engine",
            "vrrp.scripts",
            "vrrp.files",
            "vrrp.notify",
            "vrrp.script-writers",
            "vrrp.scripts-may-force");

    /** The same in each instance and sync group, with the references to those keys. */
    private static final List<String> PRIVILEGED_IN_ROUTER = List.of("notify", "track.scripts", "track.files");

    private final Config settings;

    private SharedSettings(Config settings) {
        this.settings = settings;
    }

    /** Reads a member's file with its includes, and leaves out what is true only for that host. */
    public static SharedSettings read(Path file) throws ConfigException {
        HoldfastConfig config = ConfigLoader.loadForCheck(file).config();
        Config shared = parse(ConfigFileReader.read(file), Optional.of(file.resolveSibling("")));
        if (config.peers().signAdverts() != HoldfastConfig.SignAdverts.NEVER) {
            shared = shared.withoutPath("peers.sign-adverts");
        }
        for (InstanceConfig instance : config.vrrp().instances()) {
            for (String key : OF_ONE_ROUTER) {
                shared = shared.withoutPath(path(instance.name(), key));
            }
        }
        return new SharedSettings(shared)
                .without(OF_ONE_HOST)
                .onAnyHost("http.listen", config.http().listen())
                .onAnyHost("peers.listen", config.peers().listen());
    }

    private SharedSettings onAnyHost(String key, InetSocketAddress listen) {
        return listen.getAddress().isAnyLocalAddress() || listen.getAddress().isLoopbackAddress()
                ? this
                : with(key, "0.0.0.0:" + listen.getPort());
    }

    /** Reads a {@link #text()}. It can't include files, or name this host's token or engine. */
    public static SharedSettings parse(String text) throws ConfigException {
        return new SharedSettings(parse(text, Optional.empty())).without(OF_ONE_HOST);
    }

    /** {@return one line for each setting that would give its author root's rights on this host} */
    public List<String> commands() {
        return privilegedPaths().stream()
                .map(path -> path + " = " + settings.getValue(path).render(ConfigRenderOptions.concise()))
                .toList();
    }

    /** {@return the settings without the {@link #commands()}} */
    public SharedSettings withoutCommands() {
        return without(privilegedPaths());
    }

    private List<String> privilegedPaths() {
        Stream<String> inRouters = Stream.of(INSTANCES, "vrrp.groups")
                .filter(section -> settings.hasPath(section) && settings.getValue(section) instanceof ConfigObject)
                .flatMap(section -> settings.getObject(section).keySet().stream()
                        .sorted()
                        .map(name -> section + "." + ConfigUtil.joinPath(name)))
                .flatMap(router -> PRIVILEGED_IN_ROUTER.stream().map(key -> router + "." + key));
        // An empty list runs nothing, and as restart-engine it forbids a restart.
        return Stream.concat(PRIVILEGED.stream(), inRouters)
                .filter(path -> settings.hasPath(path) && !List.of().equals(settings.getAnyRef(path)))
                .toList();
    }

    private SharedSettings without(List<String> paths) {
        Config rest = settings;
        for (String path : paths) {
            rest = rest.withoutPath(path);
        }
        return new SharedSettings(rest);
    }

    private static Config parse(String text, Optional<Path> folder) throws ConfigException {
        return HoconLoader.parse(NAME, text, HoconIncludes.of(NAME, folder))
                .toConfig()
                .getConfig("holdfast");
    }

    /** {@return the settings as records} */
    public HoldfastConfig load() throws ConfigException {
        return HoconLoader.ofThisHost().forCheck().load(NAME, text()).config();
    }

    /** {@return what an instance's {@code priorities} gives a node} */
    public Optional<Integer> priorityOf(String instance, String node) {
        return Optional.of(path(instance, "priorities." + ConfigUtil.joinPath(node)))
                .filter(settings::hasPath)
                .map(settings::getInt);
    }

    /** {@return the settings with this host's part of an instance} */
    public SharedSettings withRouter(String instance, String interfaceName, int priority, Transport transport) {
        SharedSettings next = new SharedSettings(settings.withoutPath(path(instance, "priorities")))
                .with(path(instance, "interface"), interfaceName)
                .with(path(instance, "priority"), priority);
        return transport instanceof Transport.Unicast unicast
                ? next.with(
                        path(instance, "unicast.peers"),
                        unicast.peers().stream().map(SharedSettings::peer).toList())
                : next;
    }

    private static Object peer(Transport.Peer peer) {
        return peer.equals(new Transport.Peer(peer.address()))
                ? peer.address().toString()
                : Map.of(
                        "address",
                        peer.address().toString(),
                        "min-ttl",
                        peer.minHopLimit(),
                        "max-ttl",
                        peer.maxHopLimit());
    }

    private SharedSettings with(String key, Object value) {
        return new SharedSettings(settings.withValue(key, ConfigValueFactory.fromAnyRef(value)));
    }

    private static String path(String instance, String key) {
        return INSTANCES + "." + ConfigUtil.joinPath(instance) + "." + key;
    }

    /** {@return HOCON, without the comments: they speak of the other host} */
    public String text() {
        Config tidy = without(Stream.of("peers", "alerts")
                        .filter(key -> settings.hasPath(key) && Map.of().equals(settings.getAnyRef(key)))
                        .toList())
                .settings;
        return tidy.atKey("holdfast")
                .root()
                .render(ConfigRenderOptions.concise().setFormatted(true).setJson(false))
                .replaceAll("(?m)^( *[\\w-]+)=", "$1 = ");
    }
}
