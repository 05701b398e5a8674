package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.ReceiveChecks;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.RivalPolicy;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.VrrpState;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** keepalived's lines about how adverts travel and how others are dealt with. */
class ImporterProtocolTest {
    private static LoadedConfig load(String globals, String lines) throws ConfigException {
        KeepalivedImporter.Imported imported = KeepalivedImporter.importText("k.conf", """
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
        // What was imported is good as it stands.
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "host").load("imported", imported.hocon());
        return new LoadedConfig(loaded.config(), imported.warnings(), loaded.positions());
    }

    private static InstanceSpec spec(LoadedConfig loaded) {
        return loaded.config().vrrp().specs().getFirst();
    }

    private static Transport multicast(String source, String group) {
        return new Transport.Multicast(
                Optional.ofNullable(source).map(IpAddress::parse),
                Optional.ofNullable(group).map(IpAddress::parse));
    }

    @Test
    void multicastHasItsSourceAndGroup() throws ConfigException {
        LoadedConfig own = load("vrrp_mcast_group4 224.0.0.98", "mcast_src_ip 10.0.0.60\nmcast_dst_ip 224.0.0.99");
        LoadedConfig general = load("vrrp_mcast_group4 224.0.0.98\nvrrp_mcast_group6 ff02::98", "");

        assertThat(spec(own).transport()).isEqualTo(multicast("10.0.0.60", "224.0.0.99"));
        assertThat(spec(general).transport()).isEqualTo(multicast(null, "224.0.0.98"));
        assertThat(own.warnings()).isEmpty();
        assertThat(general.warnings()).isEmpty();
    }

    @Test
    void unicastHasTtlsAndRanges() throws ConfigException {
        LoadedConfig loaded = load("", """
                mcast_src_ip 10.0.0.60
                unicast_peer {
                  10.9.0.61 min_ttl 250
                  10.9.0.62 max_ttl 64 min_ttl 60
                  10.9.0.63
                }
                unicast_ttl 64
                """);

        assertThat(spec(loaded).transport())
                .isEqualTo(new Transport.Unicast(
                        Optional.of(IpAddress.parse("10.0.0.60")),
                        List.of(
                                new Transport.Peer(IpAddress.parse("10.9.0.61"), 250, 255),
                                new Transport.Peer(IpAddress.parse("10.9.0.62"), 60, 64),
                                new Transport.Peer(IpAddress.parse("10.9.0.63"), 0, 255)),
                        64,
                        true,
                        false));
        assertThat(loaded.warnings()).isEmpty();
    }

    @Test
    void oneListOfPeersServesAllHosts() throws ConfigException {
        LoadedConfig loaded =
                load("", "unicast_src_ip 10.0.0.60/24\nunicast_peer {\n10.0.0.60\n10.0.0.61\n10.0.0.62\n10.0.0.61\n}");

        assertThat(((Transport.Unicast) spec(loaded).transport()).peers())
                .extracting(peer -> peer.address().toString())
                .containsExactly("10.0.0.61", "10.0.0.62");
        assertThat(loaded.warnings()).isEmpty();
    }

    /** Two hosts that don't list each other would both be MASTER. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                     | ''                    | ''          | false
            vrrp_check_unicast_src | ''                    | ''          | true
            ''                     | check_unicast_src     | ''          | true
            ''                     | ''                    | min_ttl 250 | true
            """)
    void anybodyIsHeardByUnicastUnlessTheSourceIsToBeChecked(
            String globals, String line, String limit, boolean peersOnly) throws ConfigException {
        LoadedConfig loaded = load(globals, line + "\nunicast_peer {\n10.0.0.61 " + limit + "\n}");

        assertThat(((Transport.Unicast) spec(loaded).transport()).peersOnly()).isEqualTo(peersOnly);
        assertThat(loaded.warnings()).isEmpty();
    }

    /** A keepalived up to 2.3.2 drops an advert with one address more than its own: two MASTERs. */
    @Test
    void theFirstAddressOfALineIsHeldAndAdvertisedAlone() throws ConfigException {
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
                        vip -> assertThat(vip).startsWith("nobody holds 10.0.0.72: "),
                        peer -> assertThat(peer).contains("10.0.0.62"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.0.0.71,                           |              | nobody holds 10.0.0.71,,
            vip.example                          |              | nobody holds vip.example,
            fd00::71                             |              | nobody holds fd00::71,
            10.0.0.71 label eth0:0123456789      | 10.0.0.71/32 |
            10.0.0.71 label eth0:0123456789a     |              | nobody holds 10.0.0.71,
            10.0.0.71/33                         | 10.0.0.71/32 | 10.0.0.71/33 means /32
            10.0.0.71/255.255.255.0              | 10.0.0.71/32 | 10.0.0.71/255.255.255.0 means /32
            """)
    void anAddressThatKeepalivedSkipsIsNotHeld(String line, String held, String warning) throws ConfigException {
        LoadedConfig loaded = load("", "virtual_ipaddress {\n" + line + "\n}");

        assertThat(spec(loaded).addresses().stream()
                        .skip(1)
                        .map(VipAddress::toString)
                        .toList())
                .isEqualTo(held == null ? List.of() : List.of(held));
        assertThat(loaded.warnings().stream().map(ConfigWarning::text).toList().toString())
                .startsWith(warning == null ? "[]" : "[" + warning);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            unicast_src_ip 10.0.0.60 | unicast_src_ip | 10.0.0.60
            unicast_ttl 64           | unicast_ttl    |
            """)
    void whatUnicastAloneHasIsNamedWithoutPeers(String line, String keyword, String source) throws ConfigException {
        LoadedConfig loaded = load("", line);

        assertThat(spec(loaded).transport()).isEqualTo(multicast(source, null));
        assertThat(loaded.warnings()).extracting(ConfigWarning::key).containsExactly("vrrp_instance VI_1: " + keyword);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "node2", "fd00::61", "10.0.0.61,"})
    void withoutAUsablePeerAdvertsAreMulticast(String peer) throws ConfigException {
        String lines = "unicast_peer {\n" + peer + "\n}\n";
        LoadedConfig loaded = load("", lines);
        ConfigException refused =
                catchThrowableOfType(ConfigException.class, () -> load("", lines + "unicast_fault_no_peer"));

        assertThat(spec(loaded).transport()).isEqualTo(multicast(null, null));
        assertThat(loaded.warnings()).extracting(ConfigWarning::reason).contains(WarningReason.NO_PEERS);
        assertThat(refused.faults())
                .extracting(ConfigFault::key)
                .containsExactly("vrrp_instance VI_1: unicast_fault_no_peer");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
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
    void conductIsCarriedOver(
            String globals, String line, boolean silent, boolean lastWord, boolean strict, boolean skip)
            throws ConfigException {
        LoadedConfig loaded = load(globals, line);

        assertThat(spec(loaded).rivals()).isEqualTo(new RivalPolicy(silent, lastWord));
        assertThat(spec(loaded).receiveChecks()).isEqualTo(new ReceiveChecks(strict, skip));
        assertThat(loaded.warnings()).isEmpty();
    }

    /** A keepalived with a lower priority would go on as MASTER beside 100. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            state MASTER                 | MASTER | 255 | takes 10.0.0.70 from any other
            state BACKUP                 | BACKUP | 100 |
            state MASTER;priority 90     | MASTER | 90  |
            state master;priority 90     | BACKUP | 90  | master means BACKUP
            state SLAVE                  | BACKUP | 100 | SLAVE means BACKUP
            state MASTER;state BACKUP    | MASTER | 255 | takes 10.0.0.70 from any other
            """)
    void theStateDecidesThePriorityIfNothingElseDoes(String lines, VrrpState state, int priority, String warning)
            throws ConfigException {
        LoadedConfig loaded = load("", lines.replace(";", "\n"));

        assertThat(spec(loaded).initialState()).isEqualTo(state);
        assertThat(spec(loaded).priority()).isEqualTo(priority);
        assertThat(loaded.warnings().stream().map(ConfigWarning::text).toList().toString())
                .contains(warning == null ? "[]" : warning);
    }

    @Test
    void nopreemptIsDroppedBesideTheStateMaster() throws ConfigException {
        LoadedConfig master = load("", "state MASTER\npriority 100\nnopreempt");
        LoadedConfig backup = load("", "state BACKUP\npriority 100\nnopreempt");

        assertThat(spec(master).preempt()).isTrue();
        assertThat(spec(master).initialState()).isEqualTo(VrrpState.MASTER);
        assertThat(master.warnings()).singleElement().satisfies(warning -> {
            assertThat(warning.key()).endsWith("nopreempt");
            assertThat(warning.text()).contains("takes 10.0.0.70 back");
        });
        assertThat(spec(backup).preempt()).isFalse();
        assertThat(backup.warnings()).isEmpty();
    }

    /** As in the sample that keepalived is installed with. */
    @Test
    void whatStrictForbidsIsResetAndNamedAsKeepalivedDoes() throws ConfigException {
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
                .extracting(ConfigWarning::key)
                .containsExactlyInAnyOrder(
                        "vrrp_instance VI_1",
                        "vrrp_instance VI_1: state",
                        "vrrp_instance VI_1: preempt_delay",
                        "vrrp_instance VI_1: authentication");
    }

    /** keepalived 2.2.5 to 2.3.4 run this, and its own sample has vrrp_strict. */
    @Test
    void unicastRunsInStrictMode() throws ConfigException {
        LoadedConfig loaded = load("vrrp_strict", "unicast_peer {\n10.0.0.61\n}");

        assertThat(spec(loaded).receiveChecks().strict()).isTrue();
        assertThat(spec(loaded).transport()).isInstanceOf(Transport.Unicast.class);
        assertThat(loaded.warnings()).isEmpty();
    }

    private static LoadedConfig loadSecond(String globals, String lines) throws ConfigException {
        return load(globals, "}\nvrrp_instance VI_2 {\ninterface eth0\nvirtual_router_id 52\n" + lines);
    }

    @Test
    void version2IsIgnoredBelowAnAddressOfIpv6AndRefusedAboveIt() throws ConfigException {
        String addresses = "virtual_ipaddress { fe80::70/64 }\n";
        LoadedConfig below = loadSecond("", addresses + "version 2");
        LoadedConfig strict = loadSecond("vrrp_strict", "version 2\n" + addresses);
        ConfigException above =
                catchThrowableOfType(ConfigException.class, () -> loadSecond("", "version 2\n" + addresses));

        assertThat(Stream.of(below, strict)
                        .map(loaded -> loaded.config().vrrp().specs().getLast().version()))
                .containsExactly(VrrpVersion.V3, VrrpVersion.V3);
        assertThat(above.getMessage()).contains("Only keepalived speaks version 2 over IPv6");
    }

    @Test
    void ofTwoVersionsTheFirstCounts() throws ConfigException {
        assertThat(spec(load("", "version 3\nversion 2")).version()).isEqualTo(VrrpVersion.V3);
    }

    /** keepalived up to 2.2.8 takes any word behind it for on, and sends no password then. */
    @Test
    void strictOffIsRefusedBesideAPassword() throws ConfigException {
        String password = "authentication {\nauth_type PASS\nauth_pass secret\n}";
        ConfigException refused = catchThrowableOfType(ConfigException.class, () -> load("vrrp_strict off", password));

        assertThat(refused.getMessage()).contains("global_defs: vrrp_strict", "10.0.0.70");
        assertThat(spec(load("vrrp_strict off", "")).receiveChecks().strict()).isFalse();
        assertThat(spec(load("vrrp_strict off", "strict_mode off\n" + password)).authentication())
                .isEqualTo(new Authentication.Pass("secret"));
    }

    @ParameterizedTest
    @CsvSource({"old_unicast_checksum, true", "old_unicast_checksum never, false", "'', false"})
    void theChecksumOfOldPeersIsCarriedOver(String line, boolean old) throws ConfigException {
        LoadedConfig loaded = load("vrrp_version 3", line + "\nunicast_peer {\n10.0.0.61\n}");

        assertThat(((Transport.Unicast) spec(loaded).transport()).oldChecksum()).isEqualTo(old);
        assertThat(loaded.warnings()).isEmpty();
    }

    @Test
    void anAddressWithAndWithoutTheOwnInterfaceIsHeldOnce() throws ConfigException {
        LoadedConfig loaded =
                load("", "virtual_ipaddress_excluded {\n10.0.0.70/24 dev eth0\n10.0.0.71/24\n10.0.0.71/24 dev eth0\n}");

        assertThat(spec(loaded).excludedAddresses())
                .extracting(address -> address.address().toString())
                .containsExactly("10.0.0.71");
    }
}
