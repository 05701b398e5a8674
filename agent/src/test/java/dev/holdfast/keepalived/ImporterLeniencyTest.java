package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the import of files with mistakes or unusual syntax that keepalived tolerates. The importer must give
 * them the same meaning as keepalived does, and warn about each mistake.
 */
class ImporterLeniencyTest {
    /** A minimal instance without its closing brace, so that tests can append lines. */
    private static final String OPEN_INSTANCE = """
            vrrp_instance VI_1 {
              interface eth0
              virtual_router_id 51
              virtual_ipaddress {
                10.0.0.70/24
              }
            """;

    private static LoadedConfig load(String text) throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", text);
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "host").load("imported", imported.hocon());
        return new LoadedConfig(loaded.config(), imported.warnings(), loaded.positions());
    }

    /** Describes each instance as {@code NAME PRIORITY ADDRESS...}. */
    private static String describeInstances(LoadedConfig loaded) {
        return loaded.config().vrrp().specs().stream()
                .map(spec -> spec.name() + " " + spec.priority() + " "
                        + spec.addresses().stream()
                                .map(vip -> vip.address().toString())
                                .collect(Collectors.joining(" ")))
                .collect(Collectors.joining(", "));
    }

    @Test
    void convertsValidInterfaceDelaysAndWarnsAboutOthers() throws ConfigException {
        LoadedConfig loaded =
                load("interface_up_down_delays {\neth0 1.5 12\neth0.7 2\neth1 256\n}\n" + OPEN_INSTANCE + "}");
        assertThat(loaded.config().vrrp().engineSpec().linkDelays())
                .isEqualTo(Map.of(
                        "eth0", new LinkDelay(Duration.ofMillis(1500), Duration.ofSeconds(12)),
                        "eth0.7", new LinkDelay(Duration.ofSeconds(2), Duration.ofSeconds(2))));
        assertThat(loaded.warnings().toString()).contains("eth1", "0..255 seconds");
    }

    @Test
    void usesFirstOfTwoLowerPriorityHooks() throws ConfigException {
        LoadedConfig loaded =
                load(OPEN_INSTANCE + "notify_master_rx_lower_pri /bin/true\nnotify_master_rx_lower_pri /bin/false\n}");
        assertThat(loaded.config().vrrp().instances().getFirst().hooks().rivalGone())
                .extracting(hook -> hook.command().program())
                .containsExactly(Path.of("/bin/true"));
    }

    static Stream<Arguments> toleratedMistakes() {
        return Stream.of(
                arguments("priority 90", "VI_1 90 10.0.0.70", "has no closing }, so it extends to the end of the file"),
                arguments("priority 90\n}\n}", "VI_1 90 10.0.0.70", "has no matching {"),
                arguments(
                        "unicast_peers {\n10.0.0.2\n}\npriority 90\n}",
                        "VI_1 100 10.0.0.70",
                        "so its } ends vrrp_instance"),
                arguments(
                        "}\nvrrp_instance VI 2 {\nvirtual_ipaddress {\n10.0.0.71\n}\n}",
                        "VI_1 100 10.0.0.70",
                        "needs exactly one name; this host will never own 10.0.0.71"),
                arguments(
                        "mcast_src_ip node2\n}",
                        "VI_1 100 10.0.0.70",
                        "is ignored, as in keepalived: it is not an IP address"),
                arguments(
                        "virtual_ipaddress {\n10.0.0.70\n}\n}",
                        "VI_1 100 10.0.0.70 10.0.0.70",
                        "is listed twice, so it is advertised twice"),
                arguments(
                        "virtual_ipaddress_excluded {\n10.0.0.70\n}\npriority x\n}",
                        "VI_1 100 10.0.0.70",
                        "x means 100"),
                arguments("notify ./n.sh\n}", "VI_1 100 10.0.0.70", "its path does not begin with /"),
                arguments("notify \"/bin/n 'a\"\n}", "VI_1 100 10.0.0.70", "does not run, as in keepalived"),
                arguments(
                        "notify \"/bin/n\npriority 90\n}",
                        "VI_1 90 10.0.0.70",
                        "is ignored, as in keepalived: the quote is not closed"),
                arguments("track_interface\neth1\n}\npriority 90\n}", "VI_1 90 10.0.0.70", "has no {"),
                arguments("authentication }\npriority 90\n}", "VI_1 90 10.0.0.70", "has no {"),
                arguments("priority 99.5\n}", "VI_1 100 10.0.0.70", "99.5 means 100"),
                arguments("garp_master_repeat -1\n}", "VI_1 100 10.0.0.70", "-1 is ignored"),
                arguments("garp_master_delay soon\n}", "VI_1 100 10.0.0.70", "soon means 0"),
                arguments("mcast_dst_ip 10.0.0.5\n}", "VI_1 100 10.0.0.70", "is not a link-local multicast group"),
                arguments(
                        "virtual_ipaddress {\n10.0.0.71 brd +\n}\n}",
                        "VI_1 100 10.0.0.70 10.0.0.71",
                        "brd + needs a prefix"),
                arguments(
                        "strict_mode\ndown_timer_adverts 5\n}",
                        "VI_1 100 10.0.0.70",
                        "strict mode does not allow down_timer_adverts"),
                arguments("priority\u00A090\n}", "VI_1 100 10.0.0.70", "contains a non-breaking space"));
    }

    @ParameterizedTest
    @MethodSource("toleratedMistakes")
    void toleratesMistakeWithWarning(String lines, String expectedInstances, String expectedWarning)
            throws ConfigException {
        LoadedConfig loaded = load(OPEN_INSTANCE + lines);

        assertThat(describeInstances(loaded)).isEqualTo(expectedInstances);
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::message)
                .anyMatch(message -> message.contains(expectedWarning));
    }

    @Test
    void ignoresBlockWithoutKeyword() throws ConfigException {
        assertThat(describeInstances(load("{\n}\n" + OPEN_INSTANCE + "}"))).isEqualTo("VI_1 100 10.0.0.70");
    }

    @Test
    void keepsDuplicateAddress() throws ConfigException {
        assertThat(describeInstances(load(OPEN_INSTANCE.replace("/24\n", "/24\n10.0.0.70/24\n") + "}")))
                .isEqualTo("VI_1 100 10.0.0.70 10.0.0.70");
    }

    @Test
    void excludesAddressesThatDoNotFitIntoOnePacket() throws ConfigException {
        String addresses = IntStream.rangeClosed(1, 100)
                .mapToObj(i -> "fd00::" + Integer.toHexString(i) + "/64\n")
                .collect(Collectors.joining());

        InstanceSpec spec = load(OPEN_INSTANCE.replace("10.0.0.70/24\n", addresses) + "}")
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
    void ignoresWeightedScriptsAtPriority255() throws ConfigException {
        LoadedConfig loaded = load("vrrp_script load {\nscript /bin/true\nweight -20\n}\n" + OPEN_INSTANCE
                + "priority 255\ntrack_script {\nload\n}\n}");

        assertThat(loaded.config().vrrp().instances().getFirst().track().scripts())
                .isEmpty();
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::message)
                .anyMatch(message ->
                        message.contains("load cannot move 10.0.0.70 away from this host, as in keepalived"));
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
    void selectsShellByCommandSyntax(String line, String program) throws ConfigException {
        assertThat(load("vrrp_script c {\nscript \"" + line + "\"\n}\n" + OPEN_INSTANCE + "}")
                        .config()
                        .vrrp()
                        .scripts()
                        .getFirst()
                        .command()
                        .argv())
                .startsWith(program);
    }

    @Test
    void warnsFirstAboutLostStaticAddresses() throws ConfigException {
        assertThat(load("global_defs {\nrouter_id a\n}\n" + OPEN_INSTANCE
                                + "}\nstatic_ipaddress {\n10.0.0.5/24 dev eth0\n}")
                        .warnings()
                        .getFirst()
                        .text())
                .contains("will lose", "10.0.0.5/24 dev eth0");
    }

    @Test
    void letsInstanceOverrideGlobalChecksumOption() throws ConfigException {
        assertThat(load("global_defs {\nv3_checksum_as_v2\n}\n" + OPEN_INSTANCE + "}\n"
                                + OPEN_INSTANCE
                                        .replace("VI_1", "VI_2")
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
    void expandsEnvironmentVariables() {
        ImportContext context = new ImportContext(
                Optional.empty(), "h", Optional.empty(), (_, _) -> Optional.empty(), Map.of("PRIO", "120"));

        ConversionResult conversion = ConversionResult.of(
                "k.conf", OPEN_INSTANCE + "priority ${_ENV PRIO}\nmcast_src_ip 10.0.0.1${_ENV NO}\n}", context);

        assertThat(conversion.hocon()).contains("priority = 120", "10.0.0.1\"");
        assertThat(conversion.warnings())
                .extracting(ConfigWarning::message)
                .singleElement()
                .asString()
                .contains("${_ENV NO}: is not set");
    }

    @Test
    void expandsEnvironmentVariableInKeyFileName() {
        ImportContext context = new ImportContext(
                Optional.empty(), "h", Optional.empty(), (_, _) -> Optional.empty(), Map.of("KEYS", "/run/keys"));

        ConversionResult conversion = ConversionResult.of(
                "k.conf", OPEN_INSTANCE + "auth_hmac {\nkey 1 file:${_ENV KEYS}/one\nactive_key 1\n}\n}", context);

        assertThat(conversion.faults()).isEmpty();
        assertThat(conversion.hocon()).contains("{ file = \"/run/keys/one\" }");
    }

    @Test
    void mergesWarningsWithSameCauseAndListsThemLast() throws ConfigException {
        assertThat(load("global_defs {\nsmtp_server 10.0.0.1\nsmtp_connect_timeout 30\nsmtp_alert\n}\n" + OPEN_INSTANCE
                                + "priority 300\n}")
                        .warnings())
                .extracting(ConfigWarning::message)
                .satisfiesExactly(
                        first -> assertThat(first).contains("300 means 100"),
                        second -> assertThat(second)
                                .startsWith("k.conf:2: global_defs: smtp_server: is ignored: ")
                                .endsWith("; also lines 3, 4"));
    }

    @Test
    void namesIncludedFileInMergedWarning(@TempDir Path directory) throws ConfigException, IOException {
        Path other = Files.writeString(directory.resolve("other.conf"), "smtp_alert\n");
        Path file = Files.writeString(
                directory.resolve("k.conf"),
                "global_defs {\nsmtp_server 10.0.0.1\ninclude " + other + "\n}\n" + OPEN_INSTANCE + "}");
        assertThat(ConfigLoader.loadForCheck(file).warnings())
                .extracting(ConfigWarning::message)
                .anyMatch(message -> message.endsWith("; also line 1 of other.conf"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"! Configuration File\n", "# a comment\n\n  global_defs {\n}\n", "@^other $X=1\n", "", "$X=1\n"})
    void loadsKeepalivedConfRegardlessOfFileName(String head, @TempDir Path directory)
            throws ConfigException, IOException {
        Path file = Files.writeString(directory.resolve("holdfast.conf"), head + OPEN_INSTANCE + "}\n");
        Path including = Files.writeString(directory.resolve("other.conf"), "# as it is\ninclude " + file + "\n");

        assertThat(List.of(ConfigLoader.loadForCheck(file), ConfigLoader.loadForCheck(including)))
                .extracting(ImporterLeniencyTest::describeInstances)
                .containsOnly("VI_1 100 10.0.0.70");
    }
}
