package dev.holdfast.agent.cli.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.TrackConfig.SwarmTracking;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Authentication;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the values that {@link InitDefaults} derives, and that {@link InitConfigFile} renders a loadable file. */
class InitConfigFileTest {
    private static final InterfaceInfo LO = nic("lo", true, "127.0.0.1/8");
    private static final InterfaceInfo ETH0 = nic("eth0", true, "10.0.0.60/22", "fd00::60/64");
    private static final InterfaceInfo ETH1 = nic("eth1", true, "192.168.7.60/24");
    private static final InterfaceInfo DOWN = nic("eth2", false, "172.16.0.1/12");
    private static final HostSurvey HOST = new HostSurvey(
            "cube01",
            List.of(LO, ETH0, ETH1, DOWN),
            Optional.of(new DefaultGateway.DefaultRoute("eth1", InetAddress.ofLiteral("192.168.7.1"))),
            List.of(),
            List.of());

    @TempDir
    private Path directory;

    private static InterfaceInfo nic(String name, boolean up, String... addresses) {
        return new InterfaceInfo(
                1, name, up, up, Stream.of(addresses).map(VipAddress::parse).toList());
    }

    private static ObservedAdvertisement advertisementWithId(int id) {
        return new ObservedAdvertisement(
                IpAddress.parse("10.0.0.9"), id, 100, Set.of(), ObservedAdvertisement.Settings.DEFAULT);
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.3.70,     eth0", // in the interface's subnet
        "fd00::70,      eth0",
        "192.168.7.70,  eth1",
        "203.0.113.7,   eth1", // falls back to the default route
        "172.16.0.70,   eth1", // skips an interface that is down
        "127.0.0.70,    eth1", // skips loopback
    })
    void choosesInterfaceBySubnetOrDefaultRoute(String vip, String expectedInterface) {
        assertThat(InitDefaults.findInterface(IpAddress.parse(vip), HOST).map(InterfaceInfo::name))
                .contains(expectedInterface);
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.3.70, 10.0.3.70/22",
        "10.0.3.70/24, 10.0.3.70/24",
        "10.0.0.255, 10.0.0.255/22",
        "fd00::70, fd00::70/64",
        "203.0.113.7/32, 203.0.113.7/32"
    })
    void infersMissingPrefixLength(String text, String vip) {
        assertThat(InitDefaults.parseVip(text, HOST)).isEqualTo(VipAddress.parse(vip));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            203.0.113.7   | not in any of this host's networks
            2001:db8::7   | (fd00::60/64 on eth0)
            ''            | --vip ADDRESS
            224.0.0.18/24 | multicast
            10.0.3.255    | broadcast address of 10.0.0.0/22
            10.0.3.255/32 | broadcast address of 10.0.0.0/22
            10.0.0.0      | network address of 10.0.0.0/22
            fd00::        | network address of fd00::/64
            10.0.0.070    | leading zero
            10.0.0        | is not an IPv4 or IPv6 address
            10.0.0.7/99   | prefix length 99
            """)
    void rejectsInvalidVip(String text, String expectedMessage) {
        assertThatThrownBy(() -> InitDefaults.parseVip(text, HOST))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(expectedMessage);
    }

    @Test
    void namesThisHostsNetworksForVipOutsideThem() {
        assertThatThrownBy(() -> InitDefaults.parseVip("192.168.1.70", HOST))
                .hasMessage(
                        "192.168.1.70 is not in any of this host's networks (10.0.0.60/22 on eth0, 192.168.7.60/24 on"
                                + " eth1). Choose an unused address in one of them. If you do need a VIP in a different subnet,"
                                + " specify its prefix length");
    }

    @Test
    void choosesUnusedRouterId() {
        assertThat(InitDefaults.findUnusedRouterId(List.of())).isEqualTo(51);
        assertThat(InitDefaults.findUnusedRouterId(
                        List.of(advertisementWithId(51), advertisementWithId(52), advertisementWithId(7))))
                .isEqualTo(53);
        List<ObservedAdvertisement> allIdsExcept3 = IntStream.rangeClosed(1, 255)
                .filter(id -> id != 3)
                .mapToObj(InitConfigFileTest::advertisementWithId)
                .toList();
        assertThat(InitDefaults.findUnusedRouterId(allIdsExcept3)).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a             | a=100
            a,b,c         | a=100 b=90 c=80
            a=200,b,c     | a=200 b=190 c=180
            b,a=50,c      | b=100 a=50 c=40
            """)
    void assignsDescendingPriorities(String nodes, String expected) {
        Map<String, Integer> priorities = InitDefaults.assignPriorities(List.of(nodes.split(",")));
        assertThat(priorities.entrySet().stream().map(Map.Entry::toString).collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 11, 60, 254})
    void assignsDistinctPrioritiesToManyNodes(int count) {
        List<String> nodes = IntStream.range(0, count).mapToObj(i -> "n" + i).toList();
        assertThat(InitDefaults.assignPriorities(nodes).values())
                .hasSize(count)
                .doesNotHaveDuplicates()
                .allSatisfy(priority -> assertThat(priority).isBetween(1, 254));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a,a        | hostnamectl
            a=90,b=90  | two hosts would have the same priority, 90
            a=255      | is not a valid priority
            a=x        | is not a valid priority
            a=5,b      | no priority is left for b
            =5         | is not NAME
            """)
    void rejectsInvalidNodeList(String nodes, String expectedMessage) {
        assertThatThrownBy(() -> InitDefaults.assignPriorities(List.of(nodes.split(","))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(expectedMessage);
    }

    private HoldfastConfig load(InitConfigFile configFile) throws Exception {
        Path file = Files.writeString(directory.resolve("holdfast.conf"), configFile.text());
        return ConfigLoader.loadForCheck(file).config();
    }

    private static InitConfigFile newClusterFile(
            String vip, List<IpAddress> peers, boolean unicast, Optional<InetAddress> gateway) {
        return new InitConfigFile(
                List.of(VipAddress.parse(vip)),
                "eth0.5",
                /* wireless= */ false,
                /* virtualRouterId= */ 51,
                ObservedAdvertisement.Settings.DEFAULT,
                InitDefaults.assignPriorities(List.of("cube01", "cube02.example.org")),
                peers,
                unicast,
                gateway);
    }

    private static InitConfigFile multicastFile(String vip) {
        return newClusterFile(vip, List.of(), /* unicast= */ false, Optional.empty());
    }

    /** Returns the file of a host that joins virtual router 7 with priority 89, by unicast if there are peers. */
    private static InitConfigFile joiningFile(String vip, ObservedAdvertisement.Settings settings, IpAddress... peers) {
        return new InitConfigFile(
                List.of(VipAddress.parse(vip)),
                "eth0",
                /* wireless= */ false,
                /* virtualRouterId= */ 7,
                settings,
                Map.of("cube02", 89),
                List.of(peers),
                /* unicast= */ peers.length > 0,
                /* gateway= */ Optional.empty());
    }

    @Test
    void rendersLoadableConfiguration() throws Exception {
        HoldfastConfig config = load(newClusterFile(
                "10.0.0.70/22", List.of(), /* unicast= */ false, Optional.of(InetAddress.ofLiteral("10.0.0.1"))));
        InstanceSpec spec = config.vrrp().specs().getFirst();
        assertThat(spec.interfaceName()).isEqualTo("eth0.5");
        assertThat(spec.virtualRouterId()).isEqualTo(51);
        assertThat(spec.addresses()).containsExactly(VipAddress.parse("10.0.0.70/22"));
        assertThat(spec.transport()).isInstanceOf(Transport.Multicast.class);
        assertThat(config.swarm().enabled()).isTrue();
        assertThat(config.vrrp().tracksSwarm()).isTrue();
    }

    @Test
    void enablesAutomaticSwarmTracking() throws Exception {
        HoldfastConfig config = load(multicastFile("fd00::70/64"));
        assertThat(config.vrrp().specs().getFirst().addresses()).containsExactly(VipAddress.parse("fd00::70/64"));
        assertThat(config.swarm().enabled()).isTrue();
        assertThat(config.vrrp().instances().getFirst().track().swarm()).contains(SwarmTracking.AUTO);
    }

    @Test
    void disablesPreemption() throws Exception {
        InitConfigFile configFile = multicastFile("10.0.0.70/24");
        assertThat(load(configFile).vrrp().specs().getFirst().preempt()).isFalse();
    }

    @Test
    void commentsOutPeersUnlessUnicastIsRequested() throws Exception {
        List<IpAddress> peers = List.of(IpAddress.parse("10.0.0.60"), IpAddress.parse("10.0.0.61"));
        HoldfastConfig config = load(newClusterFile("10.0.0.70/24", peers, /* unicast= */ true, Optional.empty()));
        assertThat(config.vrrp().specs().getFirst().transport()).isInstanceOf(Transport.Unicast.class);

        InitConfigFile multicast = newClusterFile("10.0.0.70/24", peers, /* unicast= */ false, Optional.empty());
        assertThat(multicast.text()).contains("#unicast.peers = [\"10.0.0.60\", \"10.0.0.61\"]");
        assertThat(load(multicast).vrrp().specs().getFirst().transport()).isInstanceOf(Transport.Multicast.class);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # address | VRRP version | advertisement interval in ms | password
            10.0.0.70/22 | 2 | 1000 | ''
            10.0.0.70/22 | 2 | 5000 | s3"c\\ret
            10.0.0.70/22 | 3 | 100  | ''
            fd00::70/64  | 3 | 250  | ''
            """)
    void copiesSettingsFromExistingMaster(String vip, int version, int millis, String password) throws Exception {
        Authentication authentication =
                password.isEmpty() ? new Authentication.None() : new Authentication.Pass(password);
        ObservedAdvertisement.Settings settings = new ObservedAdvertisement.Settings(
                version, Duration.ofMillis(millis), Optional.of(authentication), false);
        InitConfigFile configFile = joiningFile(vip, settings);

        InstanceSpec spec = load(configFile).vrrp().specs().getFirst();

        assertThat(spec.version().number()).isEqualTo(version);
        assertThat(spec.advertisementInterval()).isEqualTo(settings.interval());
        assertThat(spec.authentication()).isEqualTo(authentication);
        assertThat(spec.virtualRouterId()).isEqualTo(7);
        // A single priority applies regardless of the host name.
        assertThat(spec.priority()).isEqualTo(89);
    }

    /** keepalived sends IPv6 unicast advertisements with a hop limit of 64 instead of 255. */
    @Test
    void acceptsHopLimitOfExistingMaster() throws Exception {
        ObservedAdvertisement.Settings settings = new ObservedAdvertisement.Settings(
                3,
                Duration.ofSeconds(1),
                Optional.of(new Authentication.None()),
                /* unicast= */ true,
                /* hopLimit= */ 64);
        InitConfigFile configFile =
                joiningFile("fd00::70/64", settings, IpAddress.parse("fd00::1"), IpAddress.parse("fd00::2"));

        Transport.Unicast unicast =
                (Transport.Unicast) load(configFile).vrrp().specs().getFirst().transport();

        assertThat(unicast.peers()).extracting(Transport.Peer::minHopLimit).containsExactly(64, 64);
    }

    @Test
    void includesAllAddressesOfExistingMaster() {
        ObservedAdvertisement master = new ObservedAdvertisement(
                IpAddress.parse("10.0.0.9"),
                51,
                100,
                Set.of(IpAddress.parse("10.0.0.70"), IpAddress.parse("10.0.0.71"), IpAddress.parse("203.0.113.7")),
                ObservedAdvertisement.Settings.DEFAULT);
        assertThat(InitDefaults.allVirtualAddresses(VipAddress.parse("10.0.0.70/22"), Optional.of(master), HOST))
                .containsExactly(
                        VipAddress.parse("10.0.0.70/22"),
                        VipAddress.parse("10.0.0.71/22"),
                        VipAddress.parse("203.0.113.7/32"));
    }

    @ParameterizedTest
    @CsvSource({
        // The MASTER's priority, minus 10, minus the last digit of this host's address, but at least 1.
        "100, 10.0.0.61, 89",
        "100, 10.0.0.62, 88",
        "255, 10.0.0.60, 245",
        "12, 10.0.0.65, 1"
    })
    void derivesPriorityBelowMasterFromOwnAddress(int masterPriority, String ownAddress, int expectedPriority) {
        InterfaceInfo nic = nic("eth0", true, "fe80::1/64", ownAddress + "/24");
        assertThat(InitDefaults.priorityBelow(
                        new ObservedAdvertisement(
                                IpAddress.parse("10.0.0.9"),
                                51,
                                masterPriority,
                                Set.of(),
                                ObservedAdvertisement.Settings.DEFAULT),
                        nic))
                .isEqualTo(expectedPriority);
    }
}
