package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.HttpConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.LocalSettings;
import dev.holdfast.config.LogFormat;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests loading whole HOCON configurations: values, defaults, includes, and errors with their file and line. */
class HoconLoaderTest {
    private static final Path FULL_CONFIG = Path.of("src/test/resources/config/full.conf");
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    /** A minimal configuration with one instance. Tests insert a setting at {@code %s}, which is line 5. */
    private static final String INSTANCE = """
            holdfast.vrrp.instances.VI_1 {
              interface = eth0
              virtual-router-id = 51
              addresses = ["10.0.0.70/24"]
              %s
            }
            """;

    private static LoadedConfig load(String text) throws ConfigException {
        return LOADER.load("test.conf", text);
    }

    private static List<ConfigFault> faults(String text) {
        ConfigException e = catchThrowableOfType(ConfigException.class, () -> load(text));
        assertThat(e).as("faults of %s", text).isNotNull();
        return e.faults();
    }

    private static InstanceSpec spec(String line) throws ConfigException {
        return load(INSTANCE.formatted(line))
                .config()
                .vrrp()
                .instances()
                .getFirst()
                .spec();
    }

    private static HoldfastConfig loadFullConfig() throws ConfigException {
        return loadFile(FULL_CONFIG).config();
    }

    private static LoadedConfig loadFile(Path file) throws ConfigException {
        return LOADER.load(file, ConfigFileReader.read(file));
    }

    @Test
    void readsInstancesOfFullConfig() throws ConfigException {
        InstanceSpec ipv4Instance = InstanceSpec.builder("VI_1", "eth0", 51)
                .priority(150)
                .advertisementInterval(Duration.ofSeconds(2))
                .initialState(VrrpState.MASTER)
                .preemptDelay(Duration.ofSeconds(30))
                .addresses(List.of(VipAddress.parse("10.0.0.70/24"), VipAddress.parse("10.0.0.71/32")))
                .excludedAddresses(List.of(VipAddress.parse("10.0.0.72/24"), VipAddress.parse("fd00::72/64")))
                .transport(new Transport.Unicast(
                        Optional.of(IpAddress.parse("10.0.0.60")),
                        List.of(IpAddress.parse("10.0.0.61"), IpAddress.parse("10.0.0.62"))))
                .authentication(new Authentication.Pass("1161"))
                .vipLifetime(Duration.ofSeconds(10))
                .virtualMac(Optional.of(new VirtualMac("vip", 0x020000000033L, VirtualMac.Transmit.BASE)))
                .build();
        InstanceSpec ipv6Instance = InstanceSpec.builder("six", "eth0", 51)
                .version(VrrpVersion.V3)
                .family(IpFamily.IPV6)
                .advertisementInterval(Duration.ofMillis(100))
                .preempt(false)
                .addresses(List.of(VipAddress.parse("fd00::70/64")))
                .vipLifetime(Duration.ofSeconds(2))
                .build();

        assertThat(loadFullConfig().vrrp().specs()).containsExactly(ipv4Instance, ipv6Instance);
    }

    @Test
    void readsTrackersAndHooksOfFullConfig() throws ConfigException {
        List<InstanceConfig> instances = loadFullConfig().vrrp().instances();

        List<TrackerReference> scripts =
                List.of(new TrackerReference("apiserver", 0, false), new TrackerReference("disk", -20, true));
        List<TrackerReference> interfaces =
                List.of(new TrackerReference("eth1", 0, false), new TrackerReference("eth2", 10, false));
        assertThat(instances)
                .extracting(InstanceConfig::track)
                .containsExactly(ExpectedConfig.track(scripts, interfaces), ExpectedConfig.NO_TRACKERS);

        List<Hook> any = List.of(ExpectedConfig.hook("/etc/holdfast/notify.sh"));
        List<Hook> master = List.of(ExpectedConfig.hook("/usr/bin/logger", "now master"));
        List<Hook> backup = List.of(ExpectedConfig.hook("/usr/bin/logger", "now backup"));
        List<Hook> fault = List.of();
        List<Hook> stop = List.of(ExpectedConfig.hook("/bin/true"), ExpectedConfig.hook("/bin/true", "again"));
        assertThat(instances)
                .extracting(InstanceConfig::hooks)
                .containsExactly(ExpectedConfig.hooks(any, master, backup, fault, stop), NotifyConfig.EMPTY);
    }

    @Test
    void readsScriptsOfFullConfig() throws ConfigException {
        VrrpConfig vrrp = loadFullConfig().vrrp();

        assertThat(vrrp.trackers()).extracting(TrackerConfig::name).containsExactly("apiserver", "disk");
        assertThat(vrrp.scripts().getFirst())
                .returns(Command.of("/usr/bin/curl", "-sfk", "https://localhost:6443/healthz"), ScriptConfig::command)
                .returns(Duration.ofSeconds(5), ScriptConfig::interval)
                .returns(Duration.ofSeconds(2), ScriptConfig::timeout)
                .returns(5, ScriptConfig::rise)
                .returns(2, ScriptConfig::fall)
                .returns(0, ScriptConfig::weight)
                .returns(Optional.of("nobody"), ScriptConfig::user);
        assertThat(vrrp.scripts().getLast())
                .returns(Command.of("/usr/bin/test", "-w", "/var/lib/my data"), ScriptConfig::command)
                .returns(Duration.ofSeconds(1), ScriptConfig::interval)
                .returns(Duration.ofSeconds(1), ScriptConfig::timeout)
                .returns(1, ScriptConfig::rise)
                .returns(1, ScriptConfig::fall)
                .returns(5, ScriptConfig::weight)
                .returns(Optional.empty(), ScriptConfig::user);
        assertThat(vrrp.scripts())
                .allSatisfy(script -> assertThat(script)
                        .returns(false, ScriptConfig::reverse)
                        .returns(ScriptConfig.Init.UNKNOWN, ScriptConfig::init)
                        .returns(UnsafeScriptPath.ScriptWritePolicy.GROUP, ScriptConfig::writers));
    }

    @Test
    void readsSharedVrrpSettingsOfFullConfig() throws ConfigException {
        VrrpConfig vrrp = loadFullConfig().vrrp();

        assertThat(vrrp.groups()).isEmpty();
        assertThat(vrrp.startupDelay()).isZero();
        assertThat(vrrp.realTime()).isFalse();
        assertThat(vrrp.nodes()).isEmpty();
        assertThat(vrrp.scriptsMayForce()).isFalse();
        assertThat(vrrp.linkDelays()).isEmpty();
    }

    @Test
    void readsSwarmSettingsOfFullConfig() throws ConfigException {
        SwarmConfig swarm = loadFullConfig().swarm();

        assertThat(swarm.enabled()).isTrue();
        assertThat(swarm.dockerHost()).isEqualTo(URI.create("unix:///run/other.sock"));
        assertThat(swarm.advertiseAddress()).contains(InetAddress.ofLiteral("10.0.0.60"));
        assertThat(swarm.vips())
                .containsExactlyInAnyOrder(
                        InetAddress.ofLiteral("10.0.0.70"),
                        InetAddress.ofLiteral("10.0.0.71"),
                        InetAddress.ofLiteral("10.0.0.72"),
                        InetAddress.ofLiteral("fd00::72"),
                        InetAddress.ofLiteral("fd00::70"));
        HealConfig heal = swarm.heal();
        assertThat(heal.policy()).isEqualTo(RecoveryPolicy.OBSERVE);
        assertThat(heal.recoveryDelay()).hasSeconds(45);
        assertThat(heal.witnesses())
                .containsExactly(
                        new Witness.Gateway(),
                        new Witness.Host(InetAddress.ofLiteral("10.0.0.1")),
                        new Witness.Tcp(new Endpoint("10.0.0.2", 22)));
        assertThat(heal.backoffMin()).hasSeconds(1);
        assertThat(heal.backoffMax()).hasMinutes(2);
        assertThat(heal.bootGrace()).hasMinutes(3);
        assertThat(heal.patience()).hasMinutes(20);
        assertThat(heal.restartCommand()).containsExactly("/usr/local/bin/restart-docker", "now");
        assertThat(heal.rejoin()).isEqualTo(HealConfig.RejoinMode.AUTO);
    }

    @ParameterizedTest
    @CsvSource({"force, FORCE", "auto, AUTO", "off, OFF"})
    void readsRejoinMode(String text, HealConfig.RejoinMode expected) throws ConfigException {
        HoldfastConfig config = load("holdfast.swarm.heal.rejoin = " + text).config();

        assertThat(config.swarm().heal().rejoin()).isEqualTo(expected);
    }

    @Test
    void readsHostSettingsOfFullConfig() throws ConfigException {
        HoldfastConfig config = loadFullConfig();

        assertThat(config.node()).isEqualTo("cube01");
        assertThat(config.log()).isEqualTo(LogFormat.TEXT);
        assertThat(config.http())
                .returns(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 9652), HttpConfig::listen)
                .returns(List.of(), HttpConfig::allowedHosts);
        assertThat(config.peers())
                .returns(
                        new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), PeersConfig.DEFAULT_PORT),
                        PeersConfig::listen)
                .returns(List.of(), PeersConfig::secrets)
                .returns(List.of(), PeersConfig::seeds)
                .returns(HoldfastConfig.SignAdvertisements.AUTO, PeersConfig::signAdvertisements);
        assertThat(config.alerts()).isEqualTo(AlertsConfig.DISABLED);
        assertThat(config.local())
                .isEqualTo(new LocalSettings(
                        Set.of(SettingKey.POLICY, SettingKey.WITNESSES),
                        /* initialPolicy= */ Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
    }

    @Test
    void loadsFullConfigWithPositionsAndWithoutWarnings() throws ConfigException {
        LoadedConfig loaded = loadFile(FULL_CONFIG);

        assertThat(loaded.warnings()).isEmpty();
        assertThat(loaded.positions().find("holdfast.vrrp.instances.VI_1.priority"))
                .isEqualTo(new Position(FULL_CONFIG.toString(), 13));
    }

    @Test
    void appliesDefaultsToMinimalConfig() throws ConfigException {
        HoldfastConfig config = load(INSTANCE.formatted("")).config();

        assertThat(config.node()).isEqualTo("this-host");
        assertThat(config.http().listen()).isEqualTo(new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), 9651));
        InstanceConfig instance = config.vrrp().instances().getFirst();
        assertThat(instance.track()).isEqualTo(ExpectedConfig.NO_TRACKERS);
        assertThat(instance.hooks()).isEqualTo(NotifyConfig.EMPTY);
        InstanceSpec spec = instance.spec();
        assertThat(spec.version()).isEqualTo(VrrpVersion.V2);
        assertThat(spec.priority()).isEqualTo(100);
        assertThat(spec.advertisementInterval()).isEqualTo(Duration.ofSeconds(1));
        assertThat(spec.initialState()).isEqualTo(VrrpState.BACKUP);
        assertThat(spec.preempt()).isTrue();
        assertThat(spec.preemptDelay()).isZero();
        assertThat(spec.transport()).isEqualTo(new Transport.Multicast(Optional.empty()));
        assertThat(spec.authentication()).isEqualTo(new Authentication.None());
        assertThat(config.swarm().enabled()).isTrue();
        assertThat(config.swarm().dockerHost()).isEqualTo(URI.create("unix:///var/run/docker.sock"));
        assertThat(config.swarm().heal())
                .usingRecursiveComparison()
                .ignoringFields("restartCommand")
                .isEqualTo(HealConfig.defaults());
        assertThat(config.swarm().heal().restartCommand())
                .isEqualTo(
                        Files.isExecutable(Path.of("/usr/bin/systemctl")) ? HealConfig.RESTART_BY_SYSTEMD : List.of());
    }

    @Test
    void allowsSameLinkLocalAddressOnDifferentInterfaces() throws ConfigException {
        String gateways = """
                holdfast.vrrp.instances {
                  VI_1 { interface = eth0, virtual-router-id = 51, addresses = ["fe80::1/64"] }
                  VI_2 { interface = %s, virtual-router-id = 52, addresses = ["fe80::1/64"] }
                }
                """;

        assertThat(load(gateways.formatted("eth1")).config().vrrp().instances()).hasSize(2);
        assertThat(faults(gateways.formatted("eth0")))
                .extracting(ConfigFault::reason)
                .containsExactly(FaultReason.DUPLICATE);
    }

    /** keepalived allows this too, because neither instance receives the other's packets. */
    @ParameterizedTest
    @CsvSource({"10.0.0.62, 10.0.0.63, true", "10.0.0.62, 10.0.0.62, false"})
    void allowsSameRouterIdOnlyWithDisjointUnicastPeers(String peer, String other, boolean accepted) {
        String twoInstances = """
                holdfast.vrrp.instances {
                  a { interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.1"], unicast.peers = ["%s"] }
                  b { interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.2"], unicast.peers = ["%s"] }
                }
                """.formatted(peer, other);

        if (accepted) {
            assertThatCode(() -> load(twoInstances)).doesNotThrowAnyException();
        } else {
            assertThat(faults(twoInstances)).extracting(ConfigFault::reason).containsExactly(FaultReason.DUPLICATE);
        }
    }

    @Test
    void reportsAllMissingRequiredKeys() {
        List<ConfigFault> faults = faults("holdfast.vrrp {\n  instances {\n    VI_1 {\n    }\n  }\n  scripts.a {}\n}");

        assertThat(faults).extracting(ConfigFault::reason).containsOnly(FaultReason.MISSING);
        assertThat(faults)
                .extracting(fault -> fault.key().orElseThrow())
                .containsExactly(
                        "holdfast.vrrp.instances.VI_1.interface",
                        "holdfast.vrrp.instances.VI_1.virtual-router-id",
                        "holdfast.vrrp.instances.VI_1.addresses",
                        "holdfast.vrrp.scripts.a.command");
        assertThat(faults.getFirst().position()).isEqualTo(new Position("test.conf", 3));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            node = "two words"                            | node             | two words | MALFORMED    | letters
            http.listen = "9651"                          | http.listen      | 9651      | MALFORMED    | ADDRESS:PORT
            http.listen = "0.0.0.0:70000"                 | http.listen      | 70000     | OUT_OF_RANGE | 1..65535
            http.listen = "localhost:9651"                | http.listen      | localhost | MALFORMED    | an IP address
            http = 9651                                   | http             | 9651      | WRONG_TYPE   | an object
            http.allowed-networks = "10.1.0.0/16"         | allowed-networks | 10.1.0.0/16 | WRONG_TYPE | write the list in brackets, allowed-networks = [ ... ]
            http.allowed-hosts = swarm.example.com        | allowed-hosts    | example   | WRONG_TYPE   | write the list in brackets, allowed-hosts = [ ... ]
            peers.seeds = "10.0.0.2"                      | seeds            | 10.0.0.2  | WRONG_TYPE   | write the list in brackets, seeds = [ ... ]
            vrrp.version = 4                              | vrrp.version     | 4         | OUT_OF_RANGE | 2..3
            vrrp.instances = []                           | vrrp.instances   | [...]     | WRONG_TYPE   | an object
            swarm.enabled = perhaps                       | swarm.enabled    | perhaps   | MALFORMED    | true or false
            swarm.docker-host = "/var/run/docker.sock"    | docker-host      | docker.sock | MALFORMED  | unix:///PATH
            swarm.docker-host = "http://a:1"              | docker-host      | http://a:1 | MALFORMED   | unix:///PATH
            swarm.docker-host = "tcp://a:1"               | docker-host      | tcp://a:1 | MALFORMED    | unix:///PATH
            swarm.advertise-address = eth0                | advertise-address | eth0     | MALFORMED    | this host's own IP addresses
            swarm.advertise-address = "224.0.0.1"         | advertise-address | 224.0.0.1 | OUT_OF_RANGE | this host's own IP addresses
            swarm.heal.policy = brave                     | heal.policy      | brave     | OUT_OF_RANGE | observe, manual, guarded
            swarm.heal.hold = 30                          | heal.hold        | 30        | MALFORMED    | 100ms..1h
            swarm.heal.hold = 2h                          | heal.hold        | 2h        | OUT_OF_RANGE | 100ms..1h
            swarm.heal.witnesses = [router]               | witnesses[0]     | router    | MALFORMED    | IP address
            swarm.heal.backoff.max = 2d                   | backoff.max      | 2d        | OUT_OF_RANGE | 1s..1h
            swarm.heal.boot-grace = 2h                    | boot-grace       | 2h        | OUT_OF_RANGE | 0s..1h
            swarm.heal.rejoin = never                     | heal.rejoin       | never     | OUT_OF_RANGE | off, auto, force
            vrrp.scripts.a { command = "relative/x" }     | a.command        | relative/x | MALFORMED   | absolute path
            vrrp.scripts.a { command = [] }               | a.command        | ""        | MALFORMED    | absolute path
            vrrp.scripts.a { command = ["/x", [1]] }      | a.command        | [...]     | WRONG_TYPE   | list of words
            vrrp.scripts.a { command = /x, interval = 5 } | a.interval       | 5         | MALFORMED    | 10ms..1d
            vrrp.scripts.a { command = /x, timeout = 1ms } | a.timeout       | 1ms       | OUT_OF_RANGE | 10ms..1d
            vrrp.real-time = maybe                        | vrrp.real-time   | maybe     | MALFORMED    | true or false
            vrrp.scripts.a { command = /x, rise = 0 }     | a.rise           | 0         | OUT_OF_RANGE | 1..1000
            vrrp.scripts.a { command = /x, fall = 1.5 }   | a.fall           | 1.5       | MALFORMED    | 1..1000
            vrrp.scripts.a { command = /x, weight = 254 } | a.weight         | 254       | OUT_OF_RANGE | -253..253
            vrrp.scripts.a { command = /x, user = "a b" } | a.user           | a b       | MALFORMED    | name of a user
            """)
    void reportsInvalidValueWithLineAndAcceptedValues(
            String line, String key, String value, FaultReason reason, String accepted) {
        assertOneFault(faults("holdfast {\n  " + line + "\n}"), 2, key, value, reason, accepted);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            interface = eth0/1                        | interface           | eth0/1   | MALFORMED    | 1..15 characters
            interface = ["eth0"]                      | interface           | [...]    | WRONG_TYPE   | network interface
            interface = abcdefghijklmnop              | interface           | abcdef   | MALFORMED    | 1..15 characters
            virtual-router-id = 0                     | virtual-router-id   | 0        | OUT_OF_RANGE | 1..255
            virtual-router-id = 256                   | virtual-router-id   | 256      | OUT_OF_RANGE | 1..255
            virtual-router-id = "1,"                  | virtual-router-id   | 1,       | MALFORMED    | 1..255
            version = 1                               | version             | 1        | OUT_OF_RANGE | 2..3
            priority = 0                              | priority            | 0        | OUT_OF_RANGE | 1..255
            priority = 256                            | priority            | 256      | OUT_OF_RANGE | 1..255
            priority = high                           | priority            | high     | MALFORMED    | 1..255
            priority = 99999999999999999999           | priority            | 99999    | MALFORMED    | 1..255
            advert-interval = 1                       | advert-interval     | 1        | MALFORMED    | with a unit
            advert-interval = 100ms                   | advert-interval     | 100ms    | OUT_OF_RANGE | whole seconds
            advert-interval = 256s                    | advert-interval     | 256s     | OUT_OF_RANGE | 1s..255s
            version = 3, advert-interval = 15ms       | advert-interval     | 15ms     | OUT_OF_RANGE | 10ms..40.95s in steps of 10ms
            version = 3, advert-interval = 41s        | advert-interval     | 41s      | OUT_OF_RANGE | 10ms..40.95s
            initial-state = fault                     | initial-state       | fault    | OUT_OF_RANGE | backup, master
            preempt = 2                               | preempt             | 2        | MALFORMED    | true or false
            preempt-delay = 1001s                     | preempt-delay       | 1001s    | OUT_OF_RANGE | 0s..1000s
            vip-lifetime = forever                    | vip-lifetime        | forever  | MALFORMED    | auto, off
            vip-lifetime = 0s                         | vip-lifetime        | 0s       | OUT_OF_RANGE | 1s..1h
            vip-lifetime = 1500ms                     | vip-lifetime        | 1500ms   | OUT_OF_RANGE | whole seconds
            vip-lifetime = 2h                         | vip-lifetime        | 2h       | OUT_OF_RANGE | 1s..1h
            addresses = "10.0.0.70/24"                | addresses           | 10.0.0.70/24 | WRONG_TYPE | a list
            version = 3, addresses = []               | addresses           | []       | OUT_OF_RANGE | at least one
            addresses = ["10.0.0.300"]                | addresses[0]        | 10.0.0.300 | MALFORMED  | ADDRESS/PREFIX
            addresses = ["10.0.0.70/33"]              | addresses[0]        | 10.0.0.70/33 | MALFORMED | ADDRESS/PREFIX
            addresses = ["vip.example/24"]            | addresses[0]        | vip.example | MALFORMED | ADDRESS/PREFIX
            addresses = ["224.0.0.18"]                | addresses[0]        | 224.0.0.18 | OUT_OF_RANGE | a host address
            addresses = ["0.0.0.0"]                   | addresses[0]        | 0.0.0.0  | OUT_OF_RANGE | a host address
            addresses = ["10.0.0.70", "fd00::1"]      | addresses[1]        | fd00::1  | CONFLICT     | one family
            version = 2, addresses = ["fd00::1/64"]   | version             | 2        | CONFLICT     | VRRPv3
            addresses = ["10.0.0.7", "10.0.0.7/24"]   | addresses[1]           | 10.0.0.7 | DUPLICATE    | each address only once
            excluded-addresses = ["10.0.0.70"]        | excluded-addresses[0]  | 10.0.0.70 | DUPLICATE   | each address only once
            excluded-addresses = ["x"]                | excluded-addresses[0] | x      | MALFORMED    | ADDRESS/PREFIX
            unicast { source = eth0, peers = ["10.0.0.9"] } | unicast.source | eth0    | MALFORMED    | this host's own IP addresses
            unicast { source = "10.0.0.70", peers = ["10.0.0.9"] } | unicast.source | 10.0.0.70 | CONFLICT | not a VIP
            unicast { source = "fd00::5", peers = ["10.0.0.9"] } | unicast.source | fd00 | CONFLICT | in the same address family
            unicast { peers = "10.0.0.9" }            | unicast.peers       | 10.0.0.9 | WRONG_TYPE   | a list
            unicast { peers = [node2] }               | unicast.peers[0]    | node2    | MALFORMED    | a list
            unicast { peers = ["10.0.0.70"] }         | unicast.peers[0]       | 10.0.0.70 | CONFLICT    | other routers
            unicast { source = "10.0.0.8", peers = ["10.0.0.8"] } | unicast.peers[0] | 10.0.0.8 | CONFLICT | other routers
            unicast { peers = ["10.0.0.8", "10.0.0.8"] } | unicast.peers[1]    | 10.0.0.8 | DUPLICATE    | each peer only once
            virtual-mac = vrrp.51                     | virtual-mac         | vrrp.51  | MALFORMED    | true or false
            virtual-mac = [a]                         | virtual-mac         | [...]    | WRONG_TYPE   | true or false
            virtual-mac { name = "a b" }              | virtual-mac.name    | a b      | MALFORMED    | 1..15 characters
            virtual-mac { address = "02:00:00:00:51" } | virtual-mac.address | 02:00:00:00:51 | MALFORMED | six bytes
            virtual-mac { address = "01:00:5e:00:00:12" } | virtual-mac.address | 01:00:5e:00:00:12 | MALFORMED | a unicast MAC
            virtual-mac { transmit = both }           | virtual-mac.transmit | both    | OUT_OF_RANGE | virtual, base
            virtual-mac { transmit = virtual }, unicast { peers = ["10.0.0.9"] } | virtual-mac.transmit | virtual | CONFLICT | base
            authentication { type = ah }              | authentication.type | ******** | OUT_OF_RANGE | none, pass, hmac
            authentication { type = pass }            | authentication.password |      | MISSING      | a password
            authentication { password = "" }          | authentication.password | ******** | MALFORMED | at least one
            version = 3, authentication { password = a } | authentication.type | pass  | CONFLICT     | version = 2
            track { scripts = [apiserver] }           | track.scripts[0]    | apiserver | DANGLING_REFERENCE | none is defined
            track { scripts = [{ weight = 1 }] }      | track.scripts[0].name |        | MISSING      | a name
            track { interfaces = [{ name = eth1, weight = 300 }] } | track.interfaces[0].weight | 300 | OUT_OF_RANGE | -253..253
            track { interfaces = [eth1, eth1] }       | track.interfaces[1] | eth1     | DUPLICATE    | once
            track { interfaces = ["a b"] }            | track.interfaces[0] | a b      | MALFORMED    | 1..15 characters
            track { swarm = maybe }                   | track.swarm         | maybe    | MALFORMED    | auto, on or off
            notify { any = "/x" }                     | notify.any          | /x       | WRONG_TYPE   | a list of commands
            notify { any = [notify.sh] }              | notify.any[0]       | notify.sh | MALFORMED   | absolute path
            notify { master = ["/x 'y"] }             | notify.master[0]    |          | MALFORMED    | a quote is not closed
            notify { stop = [[{ a = 1 }]] }           | notify.stop[0]      | [...]    | WRONG_TYPE   | a command
            notify = "/x"                             | notify              | /x       | WRONG_TYPE   | an object
            """)
    void reportsInvalidInstanceValueWithLineAndAcceptedValues(
            String line, String key, String value, FaultReason reason, String accepted) {
        List<ConfigFault> faults = faults(INSTANCE.formatted(line));

        assertOneFault(faults, 5, "holdfast.vrrp.instances.VI_1." + key, value, reason, accepted);
    }

    private static void assertOneFault(
            List<ConfigFault> faults, int line, String key, String value, FaultReason reason, String accepted) {
        assertThat(faults).hasSize(1);
        ConfigFault fault = faults.getFirst();
        assertThat(fault.reason()).isEqualTo(reason);
        assertThat(fault.position()).isEqualTo(new Position("test.conf", line));
        assertThat(fault.key().orElseThrow()).endsWith(key);
        if (value == null) {
            assertThat(fault.value()).isEmpty();
        } else {
            assertThat(fault.value().orElseThrow()).contains(value);
        }
        assertThat(fault.accepted()).contains(accepted);
        assertThat(fault.message())
                .startsWith("test.conf:" + line + ": holdfast.")
                .contains(fault.key().orElseThrow(), accepted);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            prioritty = 1                | prioritty           | did you mean priority?
            virtual_router_id = 1        | virtual_router_id   | did you mean virtual-router-id?
            advertisements = 1                  | advertisements             | interface, virtual-router-id
            track { script = [] }        | track.script        | did you mean scripts?
            unicast { peer = [] }        | unicast.peer        | did you mean peers?
            notify { masters = [] }      | notify.masters      | did you mean master?
            """)
    void suggestsAlternativeForUnknownKey(String line, String key, String hint) {
        List<ConfigFault> faults = faults(INSTANCE.formatted(line));

        assertOneFault(faults, 5, "holdfast.vrrp.instances.VI_1." + key, null, FaultReason.UNKNOWN_KEY, hint);
    }

    @Test
    void reportsAllFaultsInFileOrder() {
        List<ConfigFault> faults = faults("""
                holdfast {
                  vrrp.instances {
                    a { interface = eth0, virtual-router-id = 0, addresses = ["10.0.0.1"] }
                    b { virtual-router-id = 7, priority = 300, addresses = ["10.0.0.1"] }
                  }
                  http.listen = x
                  hpp = 1
                }
                holdfest {}
                """);

        assertThat(faults)
                .extracting(fault -> fault.position().line() + " " + fault.reason())
                .containsExactly(
                        "3 OUT_OF_RANGE",
                        "4 MISSING",
                        "4 OUT_OF_RANGE",
                        "4 DUPLICATE",
                        "6 MALFORMED",
                        "7 UNKNOWN_KEY",
                        "9 UNKNOWN_KEY");
    }

    @Test
    void requiresUniqueRouterIdPerInterfaceAndFamily() throws ConfigException {
        String twoInstances = """
                holdfast.vrrp.instances {
                  a { interface = eth0, virtual-router-id = 7, addresses = ["10.0.0.1"] }
                  b { interface = %s, virtual-router-id = 7, addresses = ["%s"] }
                }
                """;

        assertThat(faults(twoInstances.formatted("eth0", "10.0.0.2")))
                .singleElement()
                .satisfies(fault -> {
                    assertThat(fault.reason()).isEqualTo(FaultReason.DUPLICATE);
                    assertThat(fault.key()).hasValue("holdfast.vrrp.instances.b.virtual-router-id");
                    assertThat(fault.position().line()).isEqualTo(3);
                    assertThat(fault.accepted()).contains("eth0", "a already uses it");
                });
        assertThat(load(twoInstances.formatted("eth1", "10.0.0.2"))
                        .config()
                        .vrrp()
                        .instances())
                .hasSize(2);
        assertThat(load(twoInstances.formatted("eth0", "fd00::2"))
                        .config()
                        .vrrp()
                        .instances())
                .hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "swarm.advertise-address = \"10.0.0.70\"",
                "swarm.heal.witnesses = [\"10.0.0.70\"]",
                "swarm.heal.witnesses = [\"tcp:10.0.0.70:22\"]"
            })
    void rejectsVirtualAddressAsAdvertiseAddressOrWitness(String line) {
        List<ConfigFault> faults = faults(INSTANCE.formatted("") + "holdfast." + line);

        assertThat(faults).singleElement().satisfies(fault -> {
            assertThat(fault.reason()).isIn(FaultReason.CONFLICT, FaultReason.OUT_OF_RANGE);
            assertThat(fault.message()).contains("10.0.0.70", "not a VIP");
        });
    }

    @Test
    void hidesPasswordsInAllMessages() throws ConfigException {
        List<String> lines = List.of(
                "authentication = \"s3cr3t-word\"",
                "authentication { type = \"s3cr3t-word\" }",
                "authentication { type = pass, password = [\"s3cr3t-word\"] }",
                "authentication { type = pass, password = { a = \"s3cr3t-word\" } }",
                "authentication { keys { 1 { secret = \"s3cr3t-word\" } } }",
                "authentication { keys { 1 { secret = \"hex:s3cr3t-words3cr3t-words3cr3t-words3cr3t-words3cr3t-word\" } } }",
                "authentication { keys { 1 = \"s3cr3t-word\" } }",
                "authentication { keys { 1 { sekret = \"s3cr3t-word\" } } }",
                "authentication { keys { s3cr3t-word { file = /x } } }",
                "authentication { type = pass, pasword = \"s3cr3t-word\" }",
                "authentication { type = pass, password = \"s3cr3t-word }",
                "authentication { type = pass, password = s3cr3t-word [ }",
                "authentication { type = pass, password = ${s3cr3t-word} }",
                "auth_pass = \"s3cr3t-word\"",
                "auth_pass s3cr3t-word",
                "version = 3, authentication { password = \"s3cr3t-word\" }",
                "priority = 300, authentication { password = \"s3cr3t-word\" }");
        for (String line : lines) {
            assertThat(faults(INSTANCE.formatted(line)))
                    .as(line)
                    .isNotEmpty()
                    .allSatisfy(fault -> assertThat(fault.message()).doesNotContain("s3cr3t"));
        }

        LoadedConfig loaded = load(INSTANCE.formatted("authentication { password = \"s3cr3t-word\" }"));

        assertThat(loaded.warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.reason()).isEqualTo(WarningReason.PASSWORD_TRUNCATED))
                .satisfies(warning -> assertThat(warning.position().line()).isEqualTo(5));
        assertThat(loaded.toString()).doesNotContain("s3cr3t");
        assertThat(loaded.config().vrrp().specs().getFirst().authentication())
                .isEqualTo(new Authentication.Pass("s3cr3t-w"));
    }

    @Test
    void startsAsBackupWhenPreemptionIsOff() throws ConfigException {
        LoadedConfig loaded = load(INSTANCE.formatted("preempt = false, initial-state = master"));

        assertThat(loaded.config().vrrp().specs().getFirst().initialState()).isEqualTo(VrrpState.BACKUP);
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::reason)
                .containsExactly(WarningReason.MASTER_WITHOUT_PREEMPT);
    }

    @Test
    void warnsAboutUnicastWithoutPeers() throws ConfigException {
        LoadedConfig loaded = load(INSTANCE.formatted("unicast { peers = [] }"));

        assertThat(loaded.config().vrrp().specs().getFirst().transport())
                .isEqualTo(new Transport.Unicast(Optional.empty(), List.of()));
        assertThat(loaded.warnings()).extracting(ConfigWarning::reason).containsExactly(WarningReason.NO_PEERS);
    }

    @Test
    void warnsAboutUntrackedScript() throws ConfigException {
        LoadedConfig loaded = load(INSTANCE.formatted("") + "holdfast.vrrp.scripts.a.command = /bin/true");

        assertThat(loaded.warnings()).singleElement().satisfies(warning -> {
            assertThat(warning.reason()).isEqualTo(WarningReason.UNUSED_TRACKER);
            assertThat(warning.position().line()).isEqualTo(7);
        });
    }

    @Test
    void allowsEmptyAddressListOnlyInVersion2() throws ConfigException {
        InstanceSpec spec = spec("addresses = [], excluded-addresses = [\"10.0.0.9\"]");

        assertThat(spec.addresses()).isEmpty();
        assertThat(spec.excludedAddresses()).hasSize(1);
        assertThat(faults(INSTANCE.formatted("version = 3, addresses = [], excluded-addresses = [\"10.0.0.9\"]")))
                .extracting(ConfigFault::reason)
                .containsExactly(FaultReason.OUT_OF_RANGE);
    }

    @Test
    void usesVersion3ForIpv6DespiteGlobalVersion() throws ConfigException {
        LoadedConfig loaded = load("holdfast.vrrp.version = 2\n" + INSTANCE.formatted("addresses = [\"fd00::1/64\"]"));

        assertThat(loaded.config().vrrp().specs().getFirst().version()).isEqualTo(VrrpVersion.V3);
    }

    @ParameterizedTest
    @CsvSource({"1s, 1000", "255s, 255000", "1m, 60000", "2000ms, 2000", "1.0s, 1000"})
    void acceptsWholeSecondsInVersion2(String text, long millis) throws ConfigException {
        assertThat(spec("advert-interval = " + text).advertisementInterval()).isEqualTo(Duration.ofMillis(millis));
    }

    @ParameterizedTest
    @CsvSource({"10ms, 10", "0.01s, 10", "100ms, 100", "40.95s, 40950", "1 s, 1000"})
    void acceptsCentisecondsInVersion3(String text, long millis) throws ConfigException {
        assertThat(spec("version = 3, advert-interval = " + text).advertisementInterval())
                .isEqualTo(Duration.ofMillis(millis));
    }

    @Test
    void acceptsLongDurationUnits() throws ConfigException {
        String instanceKeys = "version = 3, advert-interval = 500 millis, vip-lifetime = 2 minutes, "
                + "notify { timeout = 1 day, any = [/bin/true] }";
        HoldfastConfig config = load(INSTANCE.formatted(instanceKeys) + "holdfast.swarm.heal.hold = 45 seconds")
                .config();

        InstanceConfig instance = config.vrrp().instances().getFirst();
        assertThat(instance.spec().advertisementInterval()).hasMillis(500);
        assertThat(instance.spec().vipLifetime()).hasMinutes(2);
        assertThat(instance.hooks().any().getFirst().timeout()).contains(Duration.ofDays(1));
        assertThat(config.swarm().heal().recoveryDelay()).hasSeconds(45);
    }

    @Test
    void prefersDockerHostFromFileOverEnvironment() throws ConfigException {
        HoconLoader loader = new HoconLoader(Map.of("DOCKER_HOST", "unix:///run/other.sock"), () -> "h");

        assertThat(loader.load("f", "holdfast {}").config().swarm().dockerHost())
                .isEqualTo(URI.create("unix:///run/other.sock"));
        assertThat(loader.load("f", "holdfast.swarm.docker-host = \"unix:///d\"")
                        .config()
                        .swarm()
                        .dockerHost())
                .isEqualTo(URI.create("unix:///d"));

        HoconLoader loaderWithInvalidHost = new HoconLoader(Map.of("DOCKER_HOST", "ssh://me@host"), () -> "h");
        assertThat(loaderWithInvalidHost
                        .load("f", "holdfast.swarm.docker-host = \"unix:///d\"")
                        .warnings())
                .hasSize(1);
        ConfigException e =
                catchThrowableOfType(ConfigException.class, () -> loaderWithInvalidHost.load("f", "holdfast {}"));
        assertThat(e).hasMessageContaining("DOCKER_HOST").hasMessageContaining("unix:///PATH");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"holdfast {", "holdfast { node = }", "holdfast ]", "holdfast.node = ${nowhere}", "a = b = c"})
    void reportsMalformedHoconAsSyntaxFault(String text) {
        assertThat(faults("\n" + text)).singleElement().satisfies(fault -> {
            assertThat(fault.reason()).isEqualTo(FaultReason.SYNTAX);
            assertThat(fault.message()).startsWith("test.conf:2: has a syntax error; accepted: HOCON");
        });
    }

    @Test
    void reportsExcessiveNestingInsteadOfOverflowingStack() {
        assertThat(faults("holdfast " + "{ a ".repeat(200_000))).hasSize(1);
    }

    @Test
    void reportsMissingHoldfastSection() {
        assertThat(faults("vrrp {}"))
                .extracting(ConfigFault::reason)
                .containsExactly(FaultReason.MISSING, FaultReason.UNKNOWN_KEY);
    }

    @Test
    void rejectsInstanceNameWithSpace() {
        assertThat(
                        faults(
                                "holdfast.vrrp.instances.\"a b\" { interface = e, virtual-router-id = 1, addresses = [\"10.0.0.1\"] }"))
                .extracting(ConfigFault::reason)
                .containsExactly(FaultReason.MALFORMED);
    }

    @Test
    void reportsUnreadableFiles(@TempDir Path dir) throws Exception {
        Path missing = dir.resolve("missing.conf");
        Path large = Files.write(dir.resolve("large.conf"), new byte[(1 << 20) + 1]);

        assertThat(catchThrowableOfType(ConfigException.class, () -> loadFile(missing)))
                .hasMessage(missing + ": cannot be read: the file does not exist");
        assertThat(catchThrowableOfType(ConfigException.class, () -> loadFile(dir)))
                .hasMessageContaining("it is a directory");
        // Reading a FIFO without a writer would block forever, and /dev/zero never ends.
        Path fifo = dir.resolve("fifo");
        assertThat(new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor())
                .isZero();
        for (Path special : List.of(fifo, Files.createSymbolicLink(dir.resolve("zero.conf"), Path.of("/dev/zero")))) {
            assertThat(catchThrowableOfType(ConfigException.class, () -> loadFile(special)))
                    .hasMessage(special + ": cannot be read: it is not a regular file");
        }
        assertThat(catchThrowableOfType(ConfigException.class, () -> loadFile(large)))
                .hasMessageContaining("larger than");
    }

    @Test
    void reportsFaultsAtTheirLineInIncludedFile(@TempDir Path dir) throws IOException {
        Path main = Files.writeString(dir.resolve("main.conf"), "holdfast {\n  include \"more.conf\"\n  hpp = 1\n}\n");
        Path included = Files.writeString(dir.resolve("more.conf"), "\n\nnode = \"a b\"\n");

        ConfigException e = catchThrowableOfType(ConfigException.class, () -> loadFile(main));

        assertThat(e.faults())
                .extracting(ConfigFault::position)
                .containsExactlyInAnyOrder(new Position(main.toString(), 3), new Position(included.toString(), 3));
    }

    @Test
    void resolvesIncludesRelativeToIncludingFile(@TempDir Path dir) throws IOException {
        Files.createDirectories(dir.resolve("a/b"));
        Path main = Files.writeString(dir.resolve("main.conf"), "include \"a/one\"\n");
        Files.writeString(dir.resolve("a/one.conf"), "include file(\"b/two.conf\")\n");
        Path innermost = Files.writeString(dir.resolve("a/b/two.conf"), "holdfast {\n  prioritty = 1\n}\n");

        ConfigException e = catchThrowableOfType(ConfigException.class, () -> loadFile(main));

        assertThat(e.faults())
                .singleElement()
                .extracting(ConfigFault::position)
                .isEqualTo(new Position(innermost.toString(), 2));
    }

    @Test
    void reportsSyntaxErrorInIncludedFileWithoutItsPassword(@TempDir Path dir) throws IOException {
        Path main = Files.writeString(dir.resolve("main.conf"), "include \"more\"\nholdfast.node = a\n\n\n");
        Path included = Files.writeString(dir.resolve("more.conf"), "\npassword = s3cret ]\n");

        ConfigException e = catchThrowableOfType(ConfigException.class, () -> loadFile(main));

        assertThat(e.faults())
                .singleElement()
                .extracting(ConfigFault::position)
                .isEqualTo(new Position(included.toString(), 2));
        assertThat(e).hasMessageNotContaining("s3cret");
    }

    @ParameterizedTest
    @CsvSource(quoteCharacter = '`', delimiter = '|', textBlock = """
                    include "main.conf"                            | a file includes itself
                    include "main"\\ninclude "main"                | a file includes itself
                    include required("nowhere")                    | no file matches
                    include required(file("nowhere.conf"))         | no file matches
                    include url("http://127.0.0.1:1/holdfast.conf")| a file name; url(...) cannot be included
                    include classpath("version")                   | a file name; classpath(...) cannot be included
                    include "a\\u0000b"                            | a valid file name
                    """)
    void rejectsInvalidInclude(String line, String expected, @TempDir Path dir) throws IOException {
        Path main = Files.writeString(dir.resolve("main.conf"), line.replace("\\n", "\n") + "\nholdfast {}\n");

        assertThat(catchThrowableOfType(ConfigException.class, () -> loadFile(main)))
                .hasMessageContaining(expected)
                .hasMessageContaining(dir.toString());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            priorities { this-host = 90, cube01 = 100 }            | 90
            priorities { cube01 = 100, cube02 = 90 }               | 100
            priority = 80, priorities { cube01 = 100 }             | 80
            priority = 80, priorities { this-host = 255 }          | 255
            priorities {}                                          | 100
            priorities { "this-host" = 1, "cube01.example" = 7 }   | 1
            """)
    void selectsPriorityOfThisNode(String lines, int expected) throws ConfigException {
        assertThat(spec(lines).priority()).isEqualTo(expected);
    }

    @Test
    void warnsAboutEqualOrMissingNodePriorities() throws ConfigException {
        assertThat(load(INSTANCE.formatted("priorities { this-host = 90, cube01 = 90 }"))
                        .warnings())
                .extracting(ConfigWarning::reason)
                .containsExactly(WarningReason.EQUAL_PRIORITIES);
        assertThat(load(INSTANCE.formatted("priorities { cube01 = 100 }")).warnings())
                .extracting(ConfigWarning::reason)
                .containsExactly(WarningReason.NODE_WITHOUT_PRIORITY);
    }

    @Test
    void validatesPrioritiesOfOtherNodes() {
        assertThat(faults(INSTANCE.formatted("priorities { cube01 = 256, cube02.lan = 90 }")))
                .extracting(ConfigFault::reason)
                .containsExactly(FaultReason.OUT_OF_RANGE, FaultReason.WRONG_TYPE);
    }
}
