package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.ReceiveChecks;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.RivalPolicy;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the import of keepalived's protocol settings: multicast and unicast, addresses, initial state and strict
 * mode. The importer must reproduce keepalived's quirks, because both programs share a network during a
 * migration.
 */
class ImporterProtocolTest {
    /** Imports a file with the given lines in {@code global_defs} and in an otherwise minimal instance. */
    private static LoadedConfig load(String globals, String lines) throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", """
                global_defs {
                %s
                }
                vrrp_instance VI_1 {
                interface eth0
                virtual_router_id 51
                virtual_ipaddress { 10.0.0.70/24 }
                %s
                }
                """.formatted(globals, lines));
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "host").load("imported", imported.hocon());
        return new LoadedConfig(loaded.config(), imported.warnings(), loaded.positions());
    }

    private static InstanceSpec spec(LoadedConfig loaded) {
        return loaded.config().vrrp().specs().getFirst();
    }

    /** Returns a multicast transport. A null argument, as from an empty table cell, means that the value is not set. */
    private static Transport multicast(String source, String group) {
        return new Transport.Multicast(
                Optional.ofNullable(source).map(IpAddress::parse),
                Optional.ofNullable(group).map(IpAddress::parse));
    }

    @Test
    void convertsMulticastSourceAndGroup() throws ConfigException {
        LoadedConfig perInstance =
                load("vrrp_mcast_group4 224.0.0.98", "mcast_src_ip 10.0.0.60\nmcast_dst_ip 224.0.0.99");
        LoadedConfig global = load("vrrp_mcast_group4 224.0.0.98\nvrrp_mcast_group6 ff02::98", "");

        assertThat(spec(perInstance).transport()).isEqualTo(multicast("10.0.0.60", "224.0.0.99"));
        assertThat(spec(global).transport()).isEqualTo(multicast(null, "224.0.0.98"));
        assertThat(perInstance.warnings()).isEmpty();
        assertThat(global.warnings()).isEmpty();
    }

    @Test
    void convertsUnicastTtlAndPeerTtlRanges() throws ConfigException {
        LoadedConfig loaded = load("", """
                mcast_src_ip 10.0.0.60
                unicast_peer {
                  10.9.0.61 min_ttl 250
                  10.9.0.62 max_ttl 64 min_ttl 60
                  10.9.0.63
                }
                unicast_ttl 64
                """);

        Transport.Unicast unicast = (Transport.Unicast) spec(loaded).transport();
        assertThat(unicast.source()).contains(IpAddress.parse("10.0.0.60"));
        assertThat(unicast.peers())
                .containsExactly(
                        new Transport.Peer(IpAddress.parse("10.9.0.61"), 250, 255),
                        new Transport.Peer(IpAddress.parse("10.9.0.62"), 60, 64),
                        new Transport.Peer(IpAddress.parse("10.9.0.63"), 0, 255));
        assertThat(unicast.hopLimit()).isEqualTo(64);
        assertThat(unicast.peersOnly()).isTrue();
        assertThat(unicast.oldChecksum()).isFalse();
        assertThat(loaded.warnings()).isEmpty();
    }

    @Test
    void removesOwnAddressAndDuplicatesFromPeers() throws ConfigException {
        LoadedConfig loaded =
                load("", "unicast_src_ip 10.0.0.60/24\nunicast_peer {\n10.0.0.60\n10.0.0.61\n10.0.0.62\n10.0.0.61\n}");

        assertThat(((Transport.Unicast) spec(loaded).transport()).peers())
                .extracting(peer -> peer.address().toString())
                .containsExactly("10.0.0.61", "10.0.0.62");
        assertThat(loaded.warnings()).isEmpty();
    }

    /** A stricter default than keepalived's could make two hosts with incomplete peer lists both MASTER. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                     | ''                    | ''          | false
            vrrp_check_unicast_src | ''                    | ''          | true
            ''                     | check_unicast_src     | ''          | true
            ''                     | ''                    | min_ttl 250 | true
            """)
    void acceptsAnyUnicastSenderUnlessSourceCheckIsEnabled(String globals, String line, String limit, boolean peersOnly)
            throws ConfigException {
        LoadedConfig loaded = load(globals, line + "\nunicast_peer {\n10.0.0.61 " + limit + "\n}");

        assertThat(((Transport.Unicast) spec(loaded).transport()).peersOnly()).isEqualTo(peersOnly);
        assertThat(loaded.warnings()).isEmpty();
    }

    /** keepalived up to 2.3.2 drops packets with more addresses than its own, which would cause two MASTERs. */
    @Test
    void usesOnlyFirstAddressOfLine() throws ConfigException {
        LoadedConfig loaded =
                load("", "virtual_ipaddress {\n10.0.0.71 10.0.0.72\n}\nunicast_peer {\n10.0.0.61 10.0.0.62\n}");

        assertThat(spec(loaded).addresses())
                .extracting(vip -> vip.address().toString())
                .containsExactly("10.0.0.70", "10.0.0.71");
        assertThat(((Transport.Unicast) spec(loaded).transport()).peers())
                .extracting(peer -> peer.address().toString())
                .containsExactly("10.0.0.61");
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::text)
                .satisfiesExactly(
                        vip -> assertThat(vip).startsWith("10.0.0.72 is ignored, "),
                        peer -> assertThat(peer).contains("10.0.0.62"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.0.0.71,                           |              | 10.0.0.71, is ignored,
            vip.example                          |              | vip.example is ignored,
            fd00::71                             |              | fd00::71 is ignored,
            10.0.0.71 label eth0:0123456789      | 10.0.0.71/32 |
            10.0.0.71 label eth0:0123456789a     |              | 10.0.0.71 is ignored,
            10.0.0.71/33                         | 10.0.0.71/32 | 10.0.0.71/33 means /32
            10.0.0.71/255.255.255.0              | 10.0.0.71/32 | 10.0.0.71/255.255.255.0 means /32
            """)
    void skipsAddressesThatKeepalivedSkips(String line, String expectedAddress, String warning) throws ConfigException {
        LoadedConfig loaded = load("", "virtual_ipaddress {\n" + line + "\n}");

        assertThat(spec(loaded).addresses().stream()
                        .skip(1)
                        .map(VipAddress::toString)
                        .toList())
                .isEqualTo(expectedAddress == null ? List.of() : List.of(expectedAddress));
        assertThat(loaded.warnings().stream().map(ConfigWarning::text).toList().toString())
                .startsWith(warning == null ? "[]" : "[" + warning);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            unicast_src_ip 10.0.0.60 | unicast_src_ip | 10.0.0.60
            unicast_ttl 64           | unicast_ttl    |
            """)
    void warnsAboutUnicastSettingWithoutPeers(String line, String keyword, String source) throws ConfigException {
        LoadedConfig loaded = load("", line);

        assertThat(spec(loaded).transport()).isEqualTo(multicast(source, null));
        assertThat(loaded.warnings())
                .extracting(warning -> warning.key().orElseThrow())
                .containsExactly("vrrp_instance VI_1: " + keyword);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "node2", "fd00::61", "10.0.0.61,"})
    void fallsBackToMulticastWithoutValidPeer(String peer) throws ConfigException {
        String lines = "unicast_peer {\n" + peer + "\n}\n";
        LoadedConfig loaded = load("", lines);
        ConfigException error =
                catchThrowableOfType(ConfigException.class, () -> load("", lines + "unicast_fault_no_peer"));

        assertThat(spec(loaded).transport()).isEqualTo(multicast(null, null));
        assertThat(loaded.warnings()).extracting(ConfigWarning::reason).contains(WarningReason.NO_PEERS);
        assertThat(error.faults())
                .extracting(fault -> fault.key().orElseThrow())
                .containsExactly("vrrp_instance VI_1: unicast_fault_no_peer");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # global_defs                    | instance                   | expected flags, as in the parameter list
            ''                               | ''                         | false | true  | false | false
            vrrp_lower_prio_no_advert        | ''                         | true  | true  | false | false
            vrrp_lower_prio_no_advert        | lower_prio_no_advert off   | false | true  | false | false
            vrrp_higher_prio_send_advert no  | ''                         | false | false | false | false
            ''                               | higher_prio_send_advert no | false | false | false | false
            vrrp_skip_check_adv_addr         | ''                         | false | true  | false | true
            ''                               | skip_check_adv_addr on     | false | true  | false | true
            vrrp_strict                      | ''                         | true  | false | true  | false
            vrrp_strict                      | strict_mode off            | false | true  | false | false
            ''                               | strict_mode                | true  | false | true  | false
            """)
    void convertsProtocolOptions(
            String globals,
            String line,
            boolean lowerPriorityNoAdvertisement,
            boolean higherPrioritySendAdvertisement,
            boolean strict,
            boolean skipAddressCheck)
            throws ConfigException {
        LoadedConfig loaded = load(globals, line);

        assertThat(spec(loaded).rivals())
                .isEqualTo(new RivalPolicy(lowerPriorityNoAdvertisement, higherPrioritySendAdvertisement));
        assertThat(spec(loaded).receiveChecks()).isEqualTo(new ReceiveChecks(strict, skipAddressCheck));
        assertThat(loaded.warnings()).isEmpty();
    }

    static Stream<Arguments> statesAndPriorities() {
        return Stream.of(
                arguments("state MASTER", VrrpState.MASTER, 255, "takes 10.0.0.70 from any other"),
                arguments("state BACKUP", VrrpState.BACKUP, 100, null),
                arguments("state MASTER\npriority 90", VrrpState.MASTER, 90, null),
                arguments("state master\npriority 90", VrrpState.BACKUP, 90, "master means BACKUP"),
                arguments("state SLAVE", VrrpState.BACKUP, 100, "SLAVE means BACKUP"),
                arguments("state MASTER\nstate BACKUP", VrrpState.MASTER, 255, "takes 10.0.0.70 from any other"));
    }

    /** In keepalived, {@code state MASTER} without a priority means priority 255, not the usual 100. */
    @ParameterizedTest
    @MethodSource("statesAndPriorities")
    void derivesDefaultPriorityFromState(String lines, VrrpState state, int priority, String warning)
            throws ConfigException {
        LoadedConfig loaded = load("", lines);

        assertThat(spec(loaded).initialState()).isEqualTo(state);
        assertThat(spec(loaded).priority()).isEqualTo(priority);
        assertThat(loaded.warnings().stream().map(ConfigWarning::text).toList().toString())
                .contains(warning == null ? "[]" : warning);
    }

    @Test
    void ignoresNopreemptWithStateMaster() throws ConfigException {
        LoadedConfig master = load("", "state MASTER\npriority 100\nnopreempt");
        LoadedConfig backup = load("", "state BACKUP\npriority 100\nnopreempt");

        assertThat(spec(master).preempt()).isTrue();
        assertThat(spec(master).initialState()).isEqualTo(VrrpState.MASTER);
        assertThat(master.warnings()).singleElement().satisfies(warning -> {
            assertThat(warning.key().orElseThrow()).endsWith("nopreempt");
            assertThat(warning.text()).contains("takes 10.0.0.70 back");
        });
        assertThat(spec(backup).preempt()).isFalse();
        assertThat(backup.warnings()).isEmpty();
    }

    /** keepalived's own sample configuration combines strict mode with settings that it forbids. */
    @Test
    void resetsSettingsForbiddenByStrictModeWithWarning() throws ConfigException {
        LoadedConfig loaded = load("vrrp_strict\nvrrp_higher_prio_send_advert", """
                state MASTER
                priority 100
                preempt_delay 5
                authentication {
                  auth_type PASS
                  auth_pass 1111
                }
                """);

        assertThat(spec(loaded).receiveChecks().strict()).isTrue();
        assertThat(spec(loaded).initialState()).isEqualTo(VrrpState.BACKUP);
        assertThat(spec(loaded).preemptDelay()).isEqualTo(Duration.ZERO);
        assertThat(spec(loaded).authentication()).isEqualTo(new Authentication.None());
        assertThat(spec(loaded).rivals()).isEqualTo(new RivalPolicy(true, false));
        assertThat(loaded.warnings())
                .allSatisfy(warning -> assertThat(warning.text()).contains("strict mode"))
                .extracting(warning -> warning.key().orElseThrow())
                .containsExactlyInAnyOrder(
                        "vrrp_instance VI_1",
                        "vrrp_instance VI_1: state",
                        "vrrp_instance VI_1: preempt_delay",
                        "vrrp_instance VI_1: authentication");
    }

    /** keepalived 2.2.5 to 2.3.4 accept this combination. */
    @Test
    void allowsUnicastInStrictMode() throws ConfigException {
        LoadedConfig loaded = load("vrrp_strict", "unicast_peer {\n10.0.0.61\n}");

        assertThat(spec(loaded).receiveChecks().strict()).isTrue();
        assertThat(spec(loaded).transport()).isInstanceOf(Transport.Unicast.class);
        assertThat(loaded.warnings()).isEmpty();
    }

    private static LoadedConfig loadWithSecondInstance(String globals, String lines) throws ConfigException {
        return load(globals, "}\nvrrp_instance VI_2 {\ninterface eth0\nvirtual_router_id 52\n" + lines);
    }

    @Test
    void ignoresVersion2AfterIpv6AddressButRejectsItBefore() throws ConfigException {
        String addresses = "virtual_ipaddress { fe80::70/64 }\n";
        LoadedConfig below = loadWithSecondInstance("", addresses + "version 2");
        LoadedConfig strict = loadWithSecondInstance("vrrp_strict", "version 2\n" + addresses);
        ConfigException above = catchThrowableOfType(
                ConfigException.class, () -> loadWithSecondInstance("", "version 2\n" + addresses));

        assertThat(Stream.of(below, strict)
                        .map(loaded -> loaded.config().vrrp().specs().getLast().version()))
                .containsExactly(VrrpVersion.V3, VrrpVersion.V3);
        assertThat(above.getMessage()).contains("Only keepalived supports version 2 over IPv6");
    }

    @Test
    void usesFirstOfTwoVersions() throws ConfigException {
        assertThat(spec(load("", "version 3\nversion 2")).version()).isEqualTo(VrrpVersion.V3);
    }

    /**
     * The line is ambiguous: keepalived up to 2.2.8 treats {@code vrrp_strict off} as on, and then sends no
     * password.
     */
    @Test
    void rejectsStrictOffCombinedWithPassword() throws ConfigException {
        String password = "authentication {\nauth_type PASS\nauth_pass secret\n}";
        ConfigException error = catchThrowableOfType(ConfigException.class, () -> load("vrrp_strict off", password));

        assertThat(error.getMessage()).contains("global_defs: vrrp_strict", "10.0.0.70");
        assertThat(spec(load("vrrp_strict off", "")).receiveChecks().strict()).isFalse();
        assertThat(spec(load("vrrp_strict off", "strict_mode off\n" + password)).authentication())
                .isEqualTo(new Authentication.Pass("secret"));
    }

    @ParameterizedTest
    @CsvSource({"old_unicast_checksum, true", "old_unicast_checksum never, false", "'', false"})
    void convertsOldUnicastChecksum(String line, boolean oldChecksum) throws ConfigException {
        LoadedConfig loaded = load("vrrp_version 3", line + "\nunicast_peer {\n10.0.0.61\n}");

        assertThat(((Transport.Unicast) spec(loaded).transport()).oldChecksum()).isEqualTo(oldChecksum);
        assertThat(loaded.warnings()).isEmpty();
    }

    @Test
    void deduplicatesAddressWithAndWithoutOwnDevice() throws ConfigException {
        LoadedConfig loaded =
                load("", "virtual_ipaddress_excluded {\n10.0.0.70/24 dev eth0\n10.0.0.71/24\n10.0.0.71/24 dev eth0\n}");

        assertThat(spec(loaded).excludedAddresses())
                .extracting(address -> address.address().toString())
                .containsExactly("10.0.0.71");
    }
}
