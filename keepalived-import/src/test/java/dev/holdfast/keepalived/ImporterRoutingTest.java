package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Routing;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the import of keepalived's routes and rules, by comparing each result with equivalent hand-written HOCON. */
class ImporterRoutingTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    private static InstanceSpec load(String text) throws ConfigException {
        return LOADER.load("test.conf", text)
                .config()
                .vrrp()
                .instances()
                .getFirst()
                .spec();
    }

    private static String hocon(String lines) {
        return """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0
                  virtual-router-id = 51
                  addresses = ["10.0.0.70"]
                  %s
                }
                """.formatted(lines);
    }

    private static String keepalived(String lines) {
        return """
                vrrp_instance VI_1 {
                  interface eth0
                  virtual_router_id 51
                  virtual_ipaddress { 10.0.0.70 }
                  %s
                }
                """.formatted(lines);
    }

    static Stream<Arguments> equivalentSettings() {
        return Stream.of(
                arguments(
                        "virtual_routes {\n0.0.0.0/0 gw 10.0.0.1 table 100\nblackhole 10.1.0.0/16\n}",
                        "routes = [\"default via 10.0.0.1 table 100\", \"blackhole 10.1.0.0/16\"]"),
                arguments(
                        "virtual_routes {\nsrc 10.0.0.70 to 10.1.0.0/16 via 10.0.0.1 dev eth1\n}",
                        "routes = [\"10.1.0.0/16 via 10.0.0.1 dev eth1 src 10.0.0.70\"]"),
                arguments(
                        "virtual_routes {\ndefault via fe80::1 dev eth0\n}",
                        "routes = [\"default via fe80::1 dev eth0\"]"),
                arguments("virtual_rules {\nfrom 10.0.0.0/24 table 1\n}", "rules = [\"from 10.0.0.0/24 table 1\"]"),
                arguments(
                        "virtual_rules {\nfrom 10.0.0.1 table 1\nfrom 10.0.0.2 table 2\nfrom 10.0.0.3 table 3 priority 5\n}",
                        "rules = [\"from 10.0.0.1 table 1\", \"from 10.0.0.2 table 2 priority 16383\", \"from 10.0.0.3 table 3 priority 5\"]"),
                arguments(
                        "virtual_rules {\nfrom 10.0.0.0/24 to 10.2.0.0/26 table 7 iif p33p1 oif wlan0 fwmark 24/12 preference 39\n}",
                        "rules = [\"from 10.0.0.0/24 to 10.2.0.0/26 fwmark 0x18/0xc iif p33p1 oif wlan0 table 7 priority 39\"]"),
                arguments("promote_secondaries", "promote-secondaries = true"),
                arguments("dont_track_primary", "track-interface = false"),
                arguments("down_timer_adverts 5", "down-timer-adverts = 5"));
    }

    @ParameterizedTest
    @MethodSource("equivalentSettings")
    void convertsRoutesRulesAndInterfaceOptions(String lines, String expected) throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", keepalived(lines));
        assertThat(imported.warnings()).isEmpty();
        assertThat(load(imported.hocon())).isEqualTo(load(hocon(expected)));
    }

    static Stream<Arguments> unsupportedOptions() {
        return Stream.of(
                arguments("virtual_routes {\n10.1.0.0/16 via 10.0.0.1 no_track\n}", "no_track is not supported", 1),
                arguments("virtual_routes {\n10.1.0.0/16 via 10.0.0.1 hoplimit lock 9\n}", "the option hoplimit", 1),
                arguments("virtual_routes {\n10.1.0.0/16 via 10.0.0.1 mtu lock 1400\n}", "lock is not supported", 1),
                arguments("virtual_routes {\n10.1.0.0/16 via 10.0.0.1 append\n}", "append is not supported", 1),
                arguments("virtual_routes {\n10.1.0.0/16 via 10.0.0.2 proto static\n}", "ignored: proto is not", 0),
                arguments(
                        "virtual_routes {\n10.1.0.0/16 via 10.0.0.1 table blue\n}",
                        "ignored: table: expected a number",
                        0),
                arguments(
                        "virtual_rules {\nfrom 10.1.0.0/16 table 1 goto 40\n}",
                        "ignored: goto is not a supported option",
                        0),
                arguments("virtual_rules {\nfrom 10.1.0.0/16 table 1 realms 3/4\n}", "the option realms", 1),
                arguments("virtual_rules {\nfrom 10.1.0.0/16 table 1 no_track\n}", "no_track is not supported", 1));
    }

    @ParameterizedTest
    @MethodSource("unsupportedOptions")
    void warnsAboutUnsupportedOptionWithItsLine(String lines, String explanation, int keptCount)
            throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", keepalived(lines));
        assertThat(imported.warnings())
                .hasSize(1)
                .first()
                .returns(WarningReason.NOT_CARRIED_OVER, ConfigWarning::reason)
                .satisfies(warning -> {
                    assertThat(warning.position().line()).isEqualTo(6);
                    assertThat(warning.text()).contains(explanation);
                });
        Routing routing = load(imported.hocon()).routing();
        assertThat(routing.routes().size() + routing.rules().size()).isEqualTo(keptCount);
    }
}
