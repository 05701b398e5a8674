package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.keepalived.ConversionResult;
import dev.holdfast.keepalived.ImportContext;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.LinkDelay;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that keepalived runs although something is wrong with them: they mean the same here, and a warning says what. */
class ImporterSlipsTest {
    private static final String BEGIN = """
            vrrp_instance VI_1 {
              interface eth0
              virtual_router_id 51
              virtual_ipaddress {
                10.0.0.70/24
              }
            """;

    private static LoadedConfig load(String text) throws ConfigException {
        KeepalivedImporter.Imported imported = KeepalivedImporter.importText("k.conf", text);
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "host").load("imported", imported.hocon());
        return new LoadedConfig(loaded.config(), imported.warnings(), loaded.positions());
    }

    /** The instances with their priorities and addresses. */
    private static String held(LoadedConfig loaded) {
        return loaded.config().vrrp().specs().stream()
                .map(spec -> spec.name() + " " + spec.priority() + " "
                        + spec.addresses().stream()
                                .map(vip -> vip.address().toString())
                                .collect(Collectors.joining(" ")))
                .collect(Collectors.joining(", "));
    }

    @Test
    void delaysAreCarriedOverExceptWrongOnes() throws ConfigException {
        LoadedConfig loaded = load("interface_up_down_delays {\neth0 1.5 12\neth0.7 2\neth1 256\n}\n" + BEGIN + "}");
        assertThat(loaded.config().vrrp().engineSpec().linkDelays())
                .isEqualTo(Map.of(
                        "eth0", new LinkDelay(Duration.ofMillis(1500), Duration.ofSeconds(12)),
                        "eth0.7", new LinkDelay(Duration.ofSeconds(2), Duration.ofSeconds(2))));
        assertThat(loaded.warnings().toString()).contains("eth1", "0..255 seconds");
    }

    @Test
    void theFirstHookForARivalCounts() throws ConfigException {
        LoadedConfig loaded =
                load(BEGIN + "notify_master_rx_lower_pri /bin/true\nnotify_master_rx_lower_pri /bin/false\n}");
        assertThat(loaded.config().vrrp().instances().getFirst().hooks().rivalGone())
                .extracting(hook -> hook.command().program())
                .containsExactly(Path.of("/bin/true"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            priority 90                                        | VI_1 90 10.0.0.70   | has no } and ends with the file
            priority 90;};}                                    | VI_1 90 10.0.0.70   | is one too many
            unicast_peers {;10.0.0.2;};priority 90;}           | VI_1 100 10.0.0.70  | so its } ends vrrp_instance
            };vrrp_instance VI 2 {;virtual_ipaddress {;10.0.0.71;};} | VI_1 100 10.0.0.70 | needs exactly one name; this host will not hold 10.0.0.71
            mcast_src_ip node2;}                               | VI_1 100 10.0.0.70  | is ignored, as in keepalived: it is not a literal address
            virtual_ipaddress {;10.0.0.70;};}                  | VI_1 100 10.0.0.70 10.0.0.70 | is listed twice, so it is advertised twice
            virtual_ipaddress_excluded {;10.0.0.70;};priority x;} | VI_1 100 10.0.0.70 | x means 100
            notify ./n.sh;}                                    | VI_1 100 10.0.0.70  | its path does not begin with /
            notify "/bin/n 'a";}                               | VI_1 100 10.0.0.70  | does not run, as in keepalived
            notify "/bin/n;priority 90;}                       | VI_1 90 10.0.0.70   | is ignored, as in keepalived: the quote is not closed
            track_interface;eth1;};priority 90;}               | VI_1 90 10.0.0.70   | has no {
            authentication };priority 90;}                     | VI_1 90 10.0.0.70   | has no {
            priority 99.5;}                                    | VI_1 100 10.0.0.70  | 99.5 means 100
            garp_master_repeat -1;}                            | VI_1 100 10.0.0.70  | -1 is ignored
            garp_master_delay soon;}                           | VI_1 100 10.0.0.70  | soon means 0
            mcast_dst_ip 10.0.0.5;}                            | VI_1 100 10.0.0.70  | is not a link-local multicast group
            virtual_ipaddress {;10.0.0.71 brd +;};}            | VI_1 100 10.0.0.70 10.0.0.71 | brd + needs a prefix
            strict_mode;down_timer_adverts 5;}                 | VI_1 100 10.0.0.70  | strict mode allows no down_timer_adverts
            priority\u00A090;}                                 | VI_1 100 10.0.0.70  | has a no-break space
            """)
    void bracesNamesAndHooks(String lines, String held, String told) throws ConfigException {
        LoadedConfig loaded = load(BEGIN + lines.replace(";", "\n").replace("\\u00A0", "\u00A0"));

        assertThat(held(loaded)).isEqualTo(held);
        assertThat(loaded.warnings()).extracting(ConfigWarning::message).anyMatch(message -> message.contains(told));
    }

    @Test
    void aBraceWithoutAKeywordIsIgnored() throws ConfigException {
        assertThat(held(load("{\n}\n" + BEGIN + "}"))).isEqualTo("VI_1 100 10.0.0.70");
    }

    @Test
    void anAddressThatIsThereTwiceIsAdvertisedTwice() throws ConfigException {
        assertThat(held(load(BEGIN.replace("/24\n", "/24\n10.0.0.70/24\n") + "}")))
                .isEqualTo("VI_1 100 10.0.0.70 10.0.0.70");
    }

    @Test
    void whatHasNoRoomInAnAdvertIsHeldAllTheSame() throws ConfigException {
        String many = IntStream.rangeClosed(1, 100)
                .mapToObj(i -> "fd00::" + Integer.toHexString(i) + "/64\n")
                .collect(Collectors.joining());

        InstanceSpec spec = load(BEGIN.replace("10.0.0.70/24\n", many) + "}")
                .config()
                .vrrp()
                .specs()
                .getFirst();

        assertThat(spec.addresses()).hasSize(89);
        assertThat(spec.excludedAddresses())
                .hasSize(11)
                .first()
                .extracting(VipAddress::address)
                .hasToString("fd00::5a");
    }

    @Test
    void anOwnerIgnoresScriptsWithAWeight() throws ConfigException {
        LoadedConfig loaded = load("vrrp_script load {\nscript /bin/true\nweight -20\n}\n" + BEGIN
                + "priority 255\ntrack_script {\nload\n}\n}");

        assertThat(loaded.config().vrrp().instances().getFirst().track().scripts())
                .isEmpty();
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::message)
                .anyMatch(message -> message.contains("load can't take 10.0.0.70 from this host, as in keepalived"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            default via inet6 fd00::1 dev eth0                                        | default via fd00::1 dev eth0 inet6
            10.1.0.0/24 via 10.0.0.1 or 10.0.0.2 dev eth0                             | 10.1.0.0/24 nexthop via 10.0.0.1 dev eth0 nexthop via 10.0.0.2 dev eth0
            10.1.0.0/24 nexthop via 10.0.0.1 weight 1 nexthop via inet 10.0.0.2       | 10.1.0.0/24 nexthop via 10.0.0.1 nexthop via 10.0.0.2
            """)
    void aRouteKeepsAllItsGateways(String line, String route) throws ConfigException {
        assertThat(load(BEGIN + "virtual_routes {\n" + line + "\n}\n}")
                        .config()
                        .vrrp()
                        .specs()
                        .getFirst()
                        .routing()
                        .routes())
                .singleElement()
                .hasToString(route);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '@', quoteCharacter = '"', textBlock = """
            /bin/ps ax|grep -q web          @ /bin/sh
            /bin/a;/bin/b                   @ /bin/sh
            /bin/kill -0 $(cat /run/a.pid)  @ /bin/sh
            /bin/kill -0 `cat /run/a.pid`   @ /bin/sh
            /bin/ls /run/web?.pid           @ /bin/sh
            /bin/pidof web &>/dev/null      @ /bin/bash
            </dev/tcp/127.0.0.1/80          @ /bin/bash
            /bin/curl http://a/?b=1&c=2     @ /bin/curl
            /bin/pgrep -f 'a.*|b'           @ /bin/pgrep
            """)
    void aCommandGetsTheShellThatItsSyntaxNeeds(String line, String program) throws ConfigException {
        assertThat(load("vrrp_script c {\nscript \"" + line + "\"\n}\n" + BEGIN + "}")
                        .config()
                        .vrrp()
                        .scripts()
                        .getFirst()
                        .command()
                        .argv())
                .startsWith(program);
    }

    @Test
    void rulesMayHaveNamedTablesAndHostBits() {
        String rules = "virtual_rules {\nfrom 10.0.0.70/24 table isp\nto fd00:0:0:1::70/48 lookup isp\n}\n}";
        ImportContext host = new ImportContext(Optional.of(_ -> "#7 isp\n200\tisp\n"), "host", Optional.empty());
        assertThat(ConversionResult.of("k.conf", BEGIN + rules, host).hocon())
                .contains("from 10.0.0.0/24 table 200", "to fd00::/48 table 200");
    }

    @Test
    void theFirstWarningNamesStaticAddressesThatTheHostLoses() throws ConfigException {
        assertThat(load("global_defs {\nrouter_id a\n}\n" + BEGIN + "}\nstatic_ipaddress {\n10.0.0.5/24 dev eth0\n}")
                        .warnings()
                        .getFirst()
                        .text())
                .contains("loses", "10.0.0.5/24 dev eth0");
    }

    @Test
    void theChecksumIsAsConfigured() throws ConfigException {
        assertThat(load("global_defs {\nv3_checksum_as_v2\n}\n" + BEGIN + "}\n"
                                + BEGIN.replace("VI_1", "VI_2")
                                        .replace("51", "52")
                                        .replace("0.70", "0.71")
                                + "v3_checksum_as_v2 off\n}")
                        .config()
                        .vrrp()
                        .specs())
                .extracting(InstanceSpec::v3ChecksumAsV2)
                .containsExactly(true, false);
    }

    @Test
    void theEnvironmentIsLookedUp() {
        ImportContext setting = new ImportContext(
                Optional.empty(), "h", Optional.empty(), (_, _) -> Optional.empty(), Map.of("PRIO", "120"));

        ConversionResult conversion = ConversionResult.of(
                "k.conf", BEGIN + "priority ${_ENV PRIO}\nmcast_src_ip 10.0.0.1${_ENV NO}\n}", setting);

        assertThat(conversion.hocon()).contains("priority = 120", "10.0.0.1\"");
        assertThat(conversion.warnings())
                .extracting(ConfigWarning::message)
                .singleElement()
                .asString()
                .contains("${_ENV NO}: is not set here");
    }

    @Test
    void theEnvironmentIsLookedUpInTheFileNameOfAKey() {
        ImportContext host = new ImportContext(
                Optional.empty(), "h", Optional.empty(), (_, _) -> Optional.empty(), Map.of("KEYS", "/run/keys"));

        ConversionResult conversion = ConversionResult.of(
                "k.conf", BEGIN + "auth_hmac {\nkey 1 file:${_ENV KEYS}/one\nactive_key 1\n}\n}", host);

        assertThat(conversion.faults()).isEmpty();
        assertThat(conversion.hocon()).contains("{ file = \"/run/keys/one\" }");
    }

    @Test
    void whatIsLeftOutForOneReasonIsOneLineBehindWhatConcernsAddresses() throws ConfigException {
        assertThat(load("global_defs {\nsmtp_server 10.0.0.1\nsmtp_connect_timeout 30\nsmtp_alert\n}\n" + BEGIN
                                + "priority 300\n}")
                        .warnings())
                .extracting(ConfigWarning::message)
                .satisfiesExactly(
                        first -> assertThat(first).contains("300 means 100"),
                        second -> assertThat(second)
                                .startsWith("k.conf:2: global_defs: smtp_server: is left out: ")
                                .endsWith("; also lines 3, 4"));
    }

    @Test
    void aLineOfAnIncludedFileIsNamedWithItsFile(@TempDir Path folder) throws ConfigException, IOException {
        Path other = Files.writeString(folder.resolve("other.conf"), "smtp_alert\n");
        Path file = Files.writeString(
                folder.resolve("k.conf"),
                "global_defs {\nsmtp_server 10.0.0.1\ninclude " + other + "\n}\n" + BEGIN + "}");
        assertThat(ConfigLoader.loadForCheck(file).warnings())
                .extracting(ConfigWarning::message)
                .anyMatch(message -> message.endsWith("; also line 1 of other.conf"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"! Configuration File\n", "# a comment\n\n  global_defs {\n}\n", "@^other $X=1\n", "", "$X=1\n"})
    void aKeepalivedConfIsRecognised(String head, @TempDir Path folder) throws ConfigException, IOException {
        Path file = Files.writeString(folder.resolve("holdfast.conf"), head + BEGIN + "}\n");
        Path including = Files.writeString(folder.resolve("other.conf"), "# as it is\ninclude " + file + "\n");

        assertThat(List.of(ConfigLoader.loadForCheck(file), ConfigLoader.loadForCheck(including)))
                .extracting(ImporterSlipsTest::held)
                .containsOnly("VI_1 100 10.0.0.70");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "holdfast { }",
                "vrrp { }",
                "include  \"a.conf\"",
                "# x\n// y\nholdfast.vrrp { }",
                "include \"a.conf\"",
                "include file(\"a\")",
                "{",
                ""
            })
    void otherFilesAreHocon(String text) {
        assertThat(ConfigLoader.isKeepalived(text)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "interface_up_down_delays {",
                "linkbeat_use_polling",
                "net_namespace a",
                "SSL{",
                "global_defs {",
                "Configuration File for keepalived\nvrrp_instance A {"
            })
    void aKeepalivedConfIsRecognisedWhateverComesFirst(String text) {
        assertThat(ConfigLoader.isKeepalived(text)).isTrue();
    }
}
