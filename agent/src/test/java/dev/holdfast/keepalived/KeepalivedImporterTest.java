package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the conversion of keepalived.conf files: complete samples from {@code src/test/resources/keepalived},
 * then defaults, values, script users and error reporting.
 */
class KeepalivedImporterTest {
    private static final Path FIXTURES = Path.of("src/test/resources/keepalived");
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    /** A minimal instance. Tests insert lines at {@code %s}, which is line 5. */
    private static final String INSTANCE = """
            vrrp_instance VI_1 {
              interface eth0
              virtual_router_id 51
              virtual_ipaddress { 10.0.0.70/24 }
              %s
            }
            """;

    static List<Path> fixtures() throws IOException {
        try (Stream<Path> files = Files.list(FIXTURES)) {
            return files.filter(file -> file.toString().endsWith(".conf"))
                    .sorted()
                    .toList();
        }
    }

    /**
     * A golden file holds the HOCON followed by the warnings. Run with {@code -Dgolden.update=true} to regenerate
     * it.
     */
    @ParameterizedTest
    @MethodSource("fixtures")
    void convertsSampleToGoldenFile(Path file) throws ConfigException, IOException {
        KeepalivedImporter.ImportResult imported =
                TextImport.of(file.getFileName().toString(), Files.readString(file));

        StringBuilder result = new StringBuilder(imported.hocon()).append("\n# Warnings of the import:\n");
        imported.warnings()
                .forEach(warning -> result.append("# ")
                        .append(warning.reason())
                        .append(' ')
                        .append(warning.message())
                        .append('\n'));
        Path golden =
                FIXTURES.resolve("golden").resolve(file.getFileName().toString().replace(".conf", ".hocon"));
        if (Boolean.getBoolean("golden.update")) {
            Files.writeString(golden, result);
        }
        assertThat(result).hasToString(Files.readString(golden));
    }

    @ParameterizedTest
    @MethodSource("fixtures")
    void loadsSameConfigFromImportAsFromOriginal(Path file) throws ConfigException {
        KeepalivedImporter.ImportResult imported =
                KeepalivedImporter.importFile(file, KeepalivedImporter.defaultConfigId());

        assertThat(LOADER.load("imported", imported.hocon()).config())
                .isEqualTo(LOADER.load(
                                "again",
                                KeepalivedImporter.importFile(file, KeepalivedImporter.defaultConfigId())
                                        .hocon())
                        .config());
        LoadedConfig direct = loadDirectly(file);
        assertThat(direct.config().vrrp())
                .isEqualTo(LOADER.load("imported", imported.hocon()).config().vrrp());
        assertThat(imported.warnings())
                .filteredOn(warning -> !warning.text().contains("the converted file keeps it"))
                .isEqualTo(direct.warnings());
        assertThat(direct.warnings())
                .allSatisfy(warning -> assertThat(warning.position().file()).isEqualTo(file.toString()));
    }

    /** Loads a keepalived.conf directly, as on a host that can run all of its scripts. */
    private static LoadedConfig loadDirectly(Path file) throws ConfigException {
        return KeepalivedImporter.load(
                KeepalivedImporter.convert(file, KeepalivedImporter.defaultConfigId(), (_, _) -> Optional.empty()),
                HoconLoader.ofThisHost());
    }

    private static VrrpConfig loadSample(String fixture) throws ConfigException {
        return loadDirectly(FIXTURES.resolve(fixture)).config().vrrp();
    }

    @Test
    void convertsUnicastPostgresSamples() throws ConfigException {
        InstanceSpec master = loadSample("postgres-master.conf").specs().getFirst();
        InstanceSpec backup = loadSample("postgres-backup.conf").specs().getFirst();

        Optional<IpAddress> source = Optional.of(IpAddress.parse("10.0.1.62"));
        List<Transport.Peer> peersWithAnyTtl = Stream.of("10.0.1.63", "10.0.1.64")
                .map(peer -> new Transport.Peer(IpAddress.parse(peer), 0, 255))
                .toList();
        assertThat(master)
                .isEqualTo(InstanceSpec.builder("Postgres_VIP", "ens18", 51)
                        .priority(255)
                        .initialState(VrrpState.MASTER)
                        .addresses(List.of(VipAddress.parse("10.0.2.100/8")))
                        .transport(new Transport.Unicast(
                                source,
                                peersWithAnyTtl,
                                /* hopLimit= */ 255,
                                /* peersOnly= */ false,
                                /* oldChecksum= */ false))
                        .authentication(new Authentication.Pass("Postgres"))
                        .vipLifetime(Duration.ofSeconds(4))
                        .build());
        assertThat(backup.priority()).isEqualTo(254);
        assertThat(backup.initialState()).isEqualTo(VrrpState.BACKUP);
        assertThat(backup.authentication()).isEqualTo(master.authentication());
        assertThat(((Transport.Unicast) backup.transport()).peers())
                .contains(new Transport.Peer(IpAddress.parse("10.0.1.62"), 0, 255));
    }

    @Test
    void convertsAllScriptSettingsOfApiServerSample() throws ConfigException {
        VrrpConfig vrrp = loadSample("server-center.conf");

        assertThat(vrrp.scripts())
                .singleElement()
                .returns("apiserver", ScriptConfig::name)
                .returns(
                        Command.of("/usr/bin/curl", "-s", "-k", "https://localhost:6443/healthz", "-o", "/dev/null"),
                        ScriptConfig::command)
                .returns(Duration.ofSeconds(5), ScriptConfig::interval)
                .returns(Duration.ofSeconds(2), ScriptConfig::timeout)
                .returns(5, ScriptConfig::rise)
                .returns(2, ScriptConfig::fall)
                .returns(0, ScriptConfig::weight)
                .returns(false, ScriptConfig::reverse)
                .returns(ScriptConfig.Init.UNKNOWN, ScriptConfig::init)
                .returns(Optional.of("root"), ScriptConfig::user)
                .returns(ScriptWritePolicy.GROUP, ScriptConfig::writers);
        assertThat(vrrp.instances().getFirst().track().scripts())
                .containsExactly(new TrackerReference("apiserver", 0, false));
    }

    @Test
    void convertsExcludedAddressAndHooksOfClusterSample() throws ConfigException {
        InstanceConfig cluster = loadSample("cluster.conf").instances().getFirst();

        assertThat(cluster.spec().virtualRouterId()).isEqualTo(1);
        assertThat(cluster.spec().addresses()).isEmpty();
        assertThat(cluster.spec().excludedAddresses()).containsExactly(VipAddress.parse("192.0.2.100/32"));
        assertThat(cluster.track().scripts()).containsExactly(new TrackerReference("check_things", 2, false));
        assertThat(cluster.hooks().any())
                .extracting(Hook::command)
                .containsExactly(Command.of("/usr/local/sbin/keepalived_notify"));
        assertThat(cluster.hooks().stop())
                .extracting(Hook::command)
                .containsExactly(
                        Command.of("/usr/local/sbin/keepalived_notify", "unknown_type", "unknown_name", "STOPPED"));
    }

    private static LoadedConfig load(String keepalivedConf) throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", keepalivedConf);
        LoadedConfig loaded = LOADER.load("imported", imported.hocon());
        return new LoadedConfig(loaded.config(), imported.warnings(), loaded.positions());
    }

    private static InstanceConfig instance(String line) throws ConfigException {
        return load(INSTANCE.formatted(line)).config().vrrp().instances().getFirst();
    }

    private static List<ConfigFault> faults(String keepalivedConf) {
        ConfigException e = catchThrowableOfType(ConfigException.class, () -> TextImport.of("k.conf", keepalivedConf));
        assertThat(e).as("faults of %s", keepalivedConf).isNotNull();
        return e.faults();
    }

    @Test
    void appliesKeepalivedDefaults() throws ConfigException {
        InstanceSpec spec = instance("").spec();

        assertThat(spec.priority()).isEqualTo(100);
        assertThat(spec.advertisementInterval()).isEqualTo(Duration.ofSeconds(1));
        assertThat(spec.initialState()).isEqualTo(VrrpState.BACKUP);
        assertThat(spec.preempt()).isTrue();
    }

    @Test
    void ignoresLayoutAndComments() throws ConfigException {
        VrrpConfig plain =
                load(INSTANCE.formatted("notify \"/bin/x a\"")).config().vrrp();

        assertThat(List.of(
                        "\uFEFFvrrp_instance VI_1\r\n{\r\n\tinterface eth0!c\r\n\tvirtual_router_id 51 # c\r\n"
                                + "\tvirtual_ipaddress\r\n\t{\r\n\t\t10.0.0.70/24\r\n\t}\r\n\tnotify \"/bin/x a\"\r\n}",
                        "vrrp_instance VI_1{interface eth0\nvirtual_router_id 51\nvirtual_ipaddress{10.0.0.70/24}"
                                + "\nnotify \"/bin/x a\" }",
                        """
                        # {
                        ! }
                        vrrp_instance "VI_1"

                        {
                        interface "eth0"
                        virtual_router_id 51
                        virtual_ipaddress {
                        10.0.0.70/24 dev eth0 scope global
                        }
                        notify "/bin/x a" # }
                        }
                        """))
                .allSatisfy(text -> {
                    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
                    LoadedConfig loaded = load(ConfigFileReader.decode(bytes));
                    assertThat(loaded.config().vrrp()).isEqualTo(plain);
                    assertThat(loaded.warnings()).isEmpty();
                });
    }

    @Test
    void warnsOnceAboutEachUnsupportedKeyword() throws ConfigException {
        LoadedConfig loaded = load("""
                global_defs {
                  router_id LVS
                  vrrp_min_garps
                  notification_email { a@b.c }
                }
                include /etc/keepalived/*.conf
                ! for all hosts
                vrrp_sync_group G {
                  group { VI_1 }
                }
                vrrp_instance VI_1 {
                  interface eth0
                  virtual_router_id 51
                  use_vmac_addr
                  garp_master_delays 1
                  prioritty 3
                  virtual_ipaddress {
                    10.0.0.70/24 dev eth1 -nodad home peer 10.0.0.9 no_track
                    10.0.0.71/24 no_track
                    10.0.0.72/24 scope galaxy preferred_lft 30
                  }
                  virtual_routes {
                    # no routes
                  }
                  linkbeat_use_polling
                  notify /x root
                  mcast_src_ip 10.0.0.5
                  unicast_src_ip 10.0.0.5
                }
                virtual_server 10.0.0.1 80 { delay_loop 6 }
                """);

        assertThat(loaded.warnings())
                .extracting(ConfigWarning::reason)
                .containsOnly(WarningReason.NOT_CONVERTED, WarningReason.UNSUPPORTED_KEYWORD);
        assertThat(loaded.warnings())
                .extracting(warning ->
                        warning.position().line() + " " + warning.key().orElseThrow())
                .containsExactly(
                        "2 global_defs: router_id",
                        "3 global_defs: vrrp_min_garps",
                        "6 include",
                        "15 vrrp_instance VI_1: garp_master_delays",
                        "16 vrrp_instance VI_1: prioritty",
                        "18 vrrp_instance VI_1: virtual_ipaddress",
                        "18 vrrp_instance VI_1: virtual_ipaddress",
                        "19 vrrp_instance VI_1: virtual_ipaddress",
                        "20 vrrp_instance VI_1: virtual_ipaddress",
                        "20 vrrp_instance VI_1: virtual_ipaddress",
                        "28 vrrp_instance VI_1: unicast_src_ip",
                        "4 global_defs: notification_email",
                        "14 vrrp_instance VI_1: use_vmac_addr",
                        "22 vrrp_instance VI_1: virtual_routes",
                        "25 vrrp_instance VI_1: linkbeat_use_polling",
                        "30 virtual_server");
        assertThat(loaded.warnings().get(4).message())
                .isEqualTo("k.conf:16: vrrp_instance VI_1: prioritty: is not a known keyword and is ignored;"
                        + " did you mean priority?");
    }

    static Stream<Arguments> adjustedSettings() {
        return Stream.of(
                arguments("mcast_src_ip 10.0.0.5,", WarningReason.TRAILING_COMMA),
                arguments("priority 150,", WarningReason.KEEPALIVED_QUIRK),
                arguments("advert_int 0.4", WarningReason.ROUNDED),
                arguments("priority 1\npriority 2", WarningReason.REPEATED),
                arguments("notify /a\nnotify /b", WarningReason.REPEATED),
                arguments("unicast_peer {\n}", WarningReason.NO_PEERS),
                arguments("notify_master \"/a > /b\"", WarningReason.SHELL_SCRIPT),
                arguments("authentication {\nauth_type PASS\nauth_pass 123456789\n}", WarningReason.PASSWORD_TRUNCATED),
                arguments("authentication {\nauth_type AH\n}", WarningReason.KEEPALIVED_QUIRK),
                arguments("authentication {\nauth_type PASS\n}", WarningReason.KEEPALIVED_QUIRK),
                arguments("authentication {\nauth_pass 12345678\n}", WarningReason.KEEPALIVED_QUIRK),
                arguments("version 3\nauthentication {\nauth_type PASS\nauth_pass 1\n}", WarningReason.NOT_CONVERTED));
    }

    @ParameterizedTest
    @MethodSource("adjustedSettings")
    void warnsAboutAdjustedSetting(String lines, WarningReason reason) throws ConfigException {
        LoadedConfig loaded = load(INSTANCE.formatted(lines));

        assertThat(loaded.warnings()).singleElement().satisfies(warning -> {
            assertThat(warning.reason()).isEqualTo(reason);
            assertThat(warning.position().line()).isBetween(5, 8);
            assertThat(warning.key().orElseThrow()).startsWith("vrrp_instance VI_1: ");
        });
    }

    @Test
    void doesNotUseShellForSemicolonInUrl() throws ConfigException {
        assertThat(load(INSTANCE.formatted("notify_master \"/usr/bin/curl http://127.0.0.1:8404/stats;csv\""))
                        .warnings())
                .isEmpty();
    }

    static Stream<Arguments> advertisementIntervals() {
        return Stream.of(
                arguments("advert_int 2", 2000),
                arguments("advert_int 1.5", 2000),
                arguments("advert_int 0.1", 1000),
                arguments("version 3\nadvert_int 0.1", 100),
                arguments("version 3\nadvert_int 0.014", 10),
                arguments("version 3\nadvert_int 0.001", 1000),
                arguments("version 3\nadvert_int 100", 40950),
                arguments("advert_int 300", 1000),
                arguments("advert_int 2s", 1000),
                arguments("version 3\nadvert_int 40.95", 40950));
    }

    @ParameterizedTest
    @MethodSource("advertisementIntervals")
    void roundsAdvertisementIntervalLikeKeepalived(String lines, long millis) throws ConfigException {
        assertThat(instance(lines).spec().advertisementInterval()).isEqualTo(Duration.ofMillis(millis));
    }

    static Stream<Arguments> invalidNumbers() {
        return Stream.of(
                arguments("priority 300", "priority = 100", "300 means 100"),
                arguments("priority 0", "priority = 100", "0 means 100"),
                arguments("priority high", "priority = 100", "high means 100"),
                arguments("preempt_delay 300s", "preempt-delay = 0s", "300s means 0"),
                arguments("version 4\npriority 7", "priority = 7", "4 is ignored"),
                arguments("track_script {\ns weight 254\n}", "weight = 253", null),
                arguments("track_script {\ns weight 300\n}", "scripts = [s]", "300 is ignored"),
                arguments(
                        "}\n vrrp_script t {\nscript /t\nweight 300\ninterval 0\nrise 0\nfall 2x",
                        "weight = 253",
                        "2x means 2"),
                arguments("}\n vrrp_script t {\nscript /t\ninterval 0", "interval = 1s", "0 means 1"));
    }

    /** keepalived does not reject a file for an invalid number; it usually falls back to the default. */
    @ParameterizedTest
    @MethodSource("invalidNumbers")
    void interpretsInvalidNumberLikeKeepalived(String lines, String hocon, String warning) throws ConfigException {
        KeepalivedImporter.ImportResult imported =
                TextImport.of("k.conf", "vrrp_script s {\nscript /s\n}\n" + INSTANCE.formatted(lines));

        assertThat(imported.hocon()).contains(hocon);
        assertThat(imported.warnings().stream()
                        .map(ConfigWarning::text)
                        .toList()
                        .toString())
                .contains(warning == null ? "" : warning + ", as in keepalived");
    }

    @Test
    void appliesGlobalVersionToInstances() throws ConfigException {
        LoadedConfig loaded = load(INSTANCE.formatted("advert_int 0.25") + "global_defs {\nvrrp_version 3\n}\n");

        InstanceSpec spec = loaded.config().vrrp().specs().getFirst();
        assertThat(spec.version()).isEqualTo(VrrpVersion.V3);
        assertThat(spec.advertisementInterval()).isEqualTo(Duration.ofMillis(250));
    }

    @Test
    void usesVersion3ForIpv6() throws ConfigException {
        LoadedConfig loaded = load("""
                vrrp_instance six {
                  interface eth0
                  virtual_router_id 6
                  advert_int 0.5
                  virtual_ipaddress {
                    fe80::6
                    fd00::6/64
                  }
                }
                """);

        InstanceSpec spec = loaded.config().vrrp().specs().getFirst();
        assertThat(spec.version()).isEqualTo(VrrpVersion.V3);
        assertThat(spec.addresses()).hasSize(2);
        assertThat(spec.addresses().getFirst().prefixLength()).isEqualTo(128);
        assertThat(loaded.warnings()).isEmpty();
    }

    @Test
    void keepsTrackerWeightsAndReverseFlags() throws ConfigException {
        LoadedConfig loaded = load("""
                vrrp_script a {
                  script "/bin/a"
                  weight -20 reverse
                  init_fail
                }
                vrrp_script b {
                  script "killall -0 haproxy"
                  interval 0.5
                }
                """ + INSTANCE.formatted("""
                preempt_delay 2.5
                track_script {
                  a
                  b weight 5
                }
                track_interface {
                  eth1 weight -10
                  eth2
                }"""));

        VrrpConfig vrrp = loaded.config().vrrp();
        TrackConfig track = vrrp.instances().getFirst().track();
        assertThat(track.scripts())
                .containsExactly(new TrackerReference("a", -20, true), new TrackerReference("b", 5, false));
        assertThat(track.interfaces())
                .containsExactly(new TrackerReference("eth1", -10, false), new TrackerReference("eth2", 0, false));
        assertThat(track.checks()).isEmpty();
        assertThat(track.swarm()).contains(TrackConfig.SwarmTracking.AUTO);
        assertThat(vrrp.scripts().getFirst().init()).isEqualTo(ScriptConfig.Init.DOWN);
        assertThat(vrrp.scripts().get(1).command()).isEqualTo(Command.of("/usr/bin/env", "killall", "-0", "haproxy"));
        assertThat(vrrp.scripts().get(1).timeout()).isEqualTo(Duration.ofMillis(500));
        assertThat(vrrp.specs().getFirst().preemptDelay()).isEqualTo(Duration.ofMillis(2500));
        assertThat(loaded.warnings()).isEmpty();
    }

    @Test
    void appliesGlobalScriptUserToHooksWithoutUser() throws ConfigException {
        LoadedConfig loaded = load("""
                global_defs {
                  script_user nobody
                }
                vrrp_sync_group G {
                  group { VI_1 }
                  notify "/bin/g now"
                }
                """ + INSTANCE.formatted("notify /bin/any\nnotify_master \"/bin/master now\" root"));

        NotifyConfig hooks = loaded.config().vrrp().instances().getFirst().hooks();
        assertThat(hooks.any()).extracting(Hook::user).containsExactly(Optional.of("nobody"));
        assertThat(hooks.master()).extracting(Hook::user).containsExactly(Optional.of("root"));
        assertThat(hooks.master()).extracting(Hook::command).containsExactly(Command.of("/bin/master", "now"));
        assertThat(loaded.config().vrrp().groups().getFirst().hooks().any())
                .extracting(Hook::user)
                .containsExactly(Optional.of("nobody"));
        assertThat(loaded.warnings()).isEmpty();
    }

    @Test
    void defaultsToKeepalivedScriptUserIfHostHasIt() {
        String text = "vrrp_script a {\nscript /bin/a\n}\n" + INSTANCE.formatted("notify /bin/n");
        ImportContext host = TextImport.context(Optional.empty(), "h", Optional.of("keepalived_script"));

        assertThat(ConversionResult.of("k.conf", text, host).hocon().lines().filter(line -> line.contains("user = ")))
                .containsExactly("          user = keepalived_script", "        user = keepalived_script");
        assertThat(ConversionResult.of("k.conf", "global_defs {\nscript_user root\n}\n" + text, host)
                        .hocon())
                .doesNotContain("keepalived_script");
    }

    @Test
    void doesNotDefaultToRootWithScriptSecurity() {
        String text = "global_defs {\nenable_script_security\n}\n" + INSTANCE.formatted("notify /bin/n");

        assertThat(ConversionResult.of("k.conf", text, TextImport.context(Optional.empty(), "h", Optional.empty()))
                        .hocon())
                .contains("user = keepalived_script");
    }

    @ParameterizedTest
    @CsvSource({"enable_script_security, ROOT", "vrrp_version 2, GROUP"})
    void derivesWritePolicyFromScriptSecurity(String line, ScriptWritePolicy writers) throws ConfigException {
        VrrpConfig vrrp = load("global_defs {\n" + line + "\n}\nvrrp_script a {\nscript /bin/a\n}\n"
                        + INSTANCE.formatted("track_script {\na\n}\nnotify /bin/n"))
                .config()
                .vrrp();

        assertThat(vrrp.scripts()).extracting(ScriptConfig::writers).containsExactly(writers);
        assertThat(vrrp.instances().getFirst().hooks().any())
                .extracting(Hook::writers)
                .containsExactly(writers);
    }

    @Test
    void appliesGlobalScriptUserToScriptsWithoutUser() throws ConfigException {
        LoadedConfig loaded = load("""
                global_defs {
                  script_user nobody nogroup
                }
                vrrp_script a {
                  script "/bin/a"
                }
                vrrp_script b {
                  script "/bin/b"
                  user root
                }
                """ + INSTANCE.formatted("track_script {\na\nb\n}"));

        assertThat(loaded.config().vrrp().scripts())
                .extracting(ScriptConfig::user)
                .containsExactly(Optional.of("nobody:nogroup"), Optional.of("root"));
    }

    static Stream<Arguments> invalidValues() {
        return Stream.of(
                arguments("priority", 5, "priority", null, FaultReason.MISSING, "a value"),
                arguments(
                        "unicast_peer {10.0.0.2 {\n}\n}",
                        5,
                        "unicast_peer",
                        "{...}",
                        FaultReason.WRONG_TYPE,
                        "not a block"),
                arguments("virtual_router_id 256", 5, "virtual_router_id", "256", FaultReason.OUT_OF_RANGE, "1..255"),
                arguments("interface a/b", 5, "interface", "a/b", FaultReason.MALFORMED, "1..15 characters"),
                arguments(
                        "unicast_src_ip 10.0.0.70\nunicast_peer {\n10.0.0.9\n}",
                        5,
                        "unicast_src_ip",
                        "10.0.0.70",
                        FaultReason.CONFLICT,
                        "this host's own IP addresses"),
                arguments(
                        "authentication {\nauth_type AH\nauth_pass 1\n}",
                        5,
                        "authentication: auth_type",
                        "AH",
                        FaultReason.MALFORMED,
                        "two hosts would own 10.0.0.70"),
                arguments("interface $IF", 5, "interface", "$IF", FaultReason.MALFORMED, "defined above"),
                arguments("notify_fault", 5, "notify_fault", null, FaultReason.MISSING, "a command"));
    }

    @ParameterizedTest
    @MethodSource("invalidValues")
    void reportsInvalidValueWithOriginalKeywordAndLine(
            String lines, int line, String keyword, String value, FaultReason reason, String accepted) {
        assertThat(faults(INSTANCE.formatted(lines))).singleElement().satisfies(fault -> {
            assertThat(fault.reason()).isEqualTo(reason);
            assertThat(fault.position()).hasToString("k.conf:" + line);
            assertThat(fault.key()).hasValue("vrrp_instance VI_1: " + keyword);
            assertThat(fault.value()).isEqualTo(Optional.ofNullable(value));
            assertThat(fault.accepted()).contains(accepted);
        });
    }

    @Test
    void reportsAllFaultsWithOriginalLines() {
        List<ConfigFault> faults = faults("""
                vrrp_script s {
                  script "/bin/s 'a"
                }
                vrrp_instance A {
                  notify ./n
                }
                vrrp_instance A {
                }
                vrrp_instance {
                }
                """);

        assertThat(faults)
                .extracting(fault -> fault.position().line() + " " + fault.reason() + " "
                        + fault.key().orElseThrow())
                .containsExactly(
                        "2 MALFORMED vrrp_script s: script",
                        "4 MISSING vrrp_instance A: interface",
                        "4 MISSING vrrp_instance A: virtual_router_id");
    }

    static Stream<Arguments> unbalancedBraces() {
        return Stream.of(
                arguments("vrrp_instance A {\npriority 1\nvrrp_instance B {\n}", 1),
                arguments("vrrp_script a {\nscript b\nvrrp_instance B {\n}\n}", 1),
                arguments("vrrp_instance A {\npriority {{ priority }}\n}", 2),
                arguments("{% if x %}\nvrrp_instance A {\n}", 1));
    }

    @ParameterizedTest
    @MethodSource("unbalancedBraces")
    void reportsUnbalancedBracesWithLine(String lines, int line) {
        assertThat(faults(lines)).anySatisfy(fault -> {
            assertThat(fault.reason()).isEqualTo(FaultReason.SYNTAX);
            assertThat(fault.position().line()).isEqualTo(line);
        });
    }

    @Test
    void hidesPasswordsInAllMessages() throws ConfigException {
        List<String> lines = List.of(
                "auth_pass s3cr3tword",
                "auth_pass \"s3cr3tword",
                "auth_pass s3cr3tword more",
                "auth_pass more s3cr3tword",
                "auth_pass {\ns3cr3tword\n}",
                "auth_pass\ns3cr3tword",
                "auth_pas s3cr3tword",
                "auth_pass s3cr3tword\nauth_pass s3cr3tword2");
        List<String> messages = new ArrayList<>();
        for (String line : lines) {
            for (String type : List.of("PASS", "AH")) {
                for (String extraLine : List.of("", "\nnotify ./n", "\nversion 3")) {
                    String text =
                            INSTANCE.formatted("authentication {\nauth_type " + type + "\n" + line + "\n}" + extraLine);
                    try {
                        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", text);
                        imported.warnings().stream().map(ConfigWarning::message).forEach(messages::add);
                        messages.add(imported.toString());
                        messages.add(LOADER.load("f", imported.hocon()).toString());
                    } catch (ConfigException e) {
                        messages.add(String.valueOf(e.getMessage()));
                    }
                }
            }
        }
        assertThat(messages)
                .hasSizeGreaterThan(50)
                .allSatisfy(text -> assertThat(text).doesNotContain("s3cr3t"));
    }

    @Test
    void reportsMissingFile() {
        Path missing = Path.of("no-such.conf");

        assertThat(catchThrowableOfType(
                        ConfigException.class,
                        () -> KeepalivedImporter.importFile(missing, KeepalivedImporter.defaultConfigId())))
                .hasMessage("no-such.conf: cannot be read: the file does not exist");
        assertThat(catchThrowableOfType(
                        ConfigException.class,
                        () -> ConfigLoader.loadKeepalived(missing, KeepalivedImporter.defaultConfigId())))
                .hasMessageContaining("no-such.conf");
        assertThat(catchThrowableOfType(ConfigException.class, () -> ConfigLoader.load(missing)))
                .hasMessageContaining("no-such.conf");
    }
}
