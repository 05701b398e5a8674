package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.agent.config.NotifyConfig.Hook;
import dev.holdfast.agent.config.TrackConfig.TrackerReference;
import dev.holdfast.agent.config.TrackerConfig.ScriptConfig;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.keepalived.ConversionResult;
import dev.holdfast.keepalived.ImportContext;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.VrrpState;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class KeepalivedImporterTest {
    private static final Path FIXTURES = Path.of("src/test/resources/keepalived");
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    /** A whole instance; %s is its line 5. */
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

    /** The HOCON that was imported, and below it the warnings; {@code -Dgolden.update=true} writes the files anew. */
    @ParameterizedTest
    @MethodSource("fixtures")
    void eachSeedConfigurationBecomesTheRecordedHocon(Path file) throws ConfigException, IOException {
        KeepalivedImporter.Imported imported =
                KeepalivedImporter.importText(file.getFileName().toString(), Files.readString(file));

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
    void whatIsImportedLoadsToTheSameAsTheOriginal(Path file) throws ConfigException {
        KeepalivedImporter.Imported imported =
                KeepalivedImporter.importFile(file, KeepalivedImporter.defaultConfigId());

        assertThat(LOADER.load("imported", imported.hocon()).config())
                .isEqualTo(LOADER.load(
                                "again",
                                KeepalivedImporter.importFile(file, KeepalivedImporter.defaultConfigId())
                                        .hocon())
                        .config());
        LoadedConfig direct = asItRuns(file);
        assertThat(direct.config().vrrp())
                .isEqualTo(LOADER.load("imported", imported.hocon()).config().vrrp());
        assertThat(imported.warnings())
                .filteredOn(warning -> !warning.text().contains("the converted file keeps it"))
                .isEqualTo(direct.warnings());
        assertThat(direct.warnings())
                .allSatisfy(warning -> assertThat(warning.position().file()).isEqualTo(file.toString()));
    }

    /** Loaded for a host that has all the scripts. */
    private static LoadedConfig asItRuns(Path file) throws ConfigException {
        return KeepalivedImporter.load(
                KeepalivedImporter.convert(file, KeepalivedImporter.defaultConfigId(), (_, _) -> Optional.empty()),
                HoconLoader.ofThisHost());
    }

    private static VrrpConfig vrrp(String fixture) throws ConfigException {
        return asItRuns(FIXTURES.resolve(fixture)).config().vrrp();
    }

    @Test
    void theDatabaseHostsSpeakUnicastAndTheFirstOwnsTheAddress() throws ConfigException {
        InstanceSpec master = vrrp("postgres-master.conf").specs().getFirst();
        InstanceSpec backup = vrrp("postgres-backup.conf").specs().getFirst();

        assertThat(master)
                .isEqualTo(InstanceSpec.builder("Postgres_VIP", "ens18", 51)
                        .priority(255)
                        .initialState(VrrpState.MASTER)
                        .addresses(List.of(VipAddress.parse("10.0.2.100/8")))
                        .transport(new Transport.Unicast(
                                Optional.of(IpAddress.parse("10.0.1.62")),
                                Stream.of("10.0.1.63", "10.0.1.64")
                                        .map(peer -> new Transport.Peer(IpAddress.parse(peer), 0, 255))
                                        .toList(),
                                255,
                                false,
                                false))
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
    void theApiServerScriptIsCarriedOverWithAllItsNumbers() throws ConfigException {
        VrrpConfig vrrp = vrrp("server-center.conf");

        assertThat(vrrp.scripts())
                .containsExactly(new ScriptConfig(
                        "apiserver",
                        Command.of("/usr/bin/curl", "-s", "-k", "https://localhost:6443/healthz", "-o", "/dev/null"),
                        Duration.ofSeconds(5),
                        Duration.ofSeconds(2),
                        5,
                        2,
                        0,
                        false,
                        ScriptConfig.Init.UNKNOWN,
                        Optional.of("root"),
                        ScriptWritePolicy.EVERYBODY));
        assertThat(vrrp.instances().getFirst().track().scripts())
                .containsExactly(new TrackerReference("apiserver", 0, false));
    }

    @Test
    void theClusterSampleHasOnlyAnExcludedAddressAndItsHooks() throws ConfigException {
        InstanceConfig cluster = vrrp("cluster.conf").instances().getFirst();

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
        KeepalivedImporter.Imported imported = KeepalivedImporter.importText("k.conf", keepalivedConf);
        LoadedConfig loaded = LOADER.load("imported", imported.hocon());
        return new LoadedConfig(loaded.config(), imported.warnings(), loaded.positions());
    }

    private static InstanceConfig instance(String line) throws ConfigException {
        return load(INSTANCE.formatted(line)).config().vrrp().instances().getFirst();
    }

    private static List<ConfigFault> faults(String keepalivedConf) {
        ConfigException e = catchThrowableOfType(
                ConfigException.class, () -> KeepalivedImporter.importText("k.conf", keepalivedConf));
        assertThat(e).as("faults of %s", keepalivedConf).isNotNull();
        return e.faults();
    }

    @Test
    void whatIsNotThereHasKeepalivedsDefaults() throws ConfigException {
        InstanceSpec spec = instance("").spec();

        assertThat(spec.priority()).isEqualTo(100);
        assertThat(spec.advertInterval()).isEqualTo(Duration.ofSeconds(1));
        assertThat(spec.initialState()).isEqualTo(VrrpState.BACKUP);
        assertThat(spec.preempt()).isTrue();
    }

    @Test
    void formDoesNotMatter() throws ConfigException {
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
    void everyKeywordWithoutACounterpartIsNamedOnceWithItsLine() throws ConfigException {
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
                    10.1.0.0/16 via 10.0.0.1 hoplimit 3
                  }
                  linkbeat_use_polling
                  notify /x root
                  mcast_src_ip 10.0.0.5
                  unicast_src_ip 10.0.0.5
                }
                virtual_server 10.0.0.1 80 { delay_loop 6 }
                """);

        assertThat(loaded.warnings())
                .allSatisfy(warning -> assertThat(warning.reason()).isEqualTo(WarningReason.NOT_CARRIED_OVER));
        assertThat(loaded.warnings())
                .extracting(warning -> warning.position().line() + " " + warning.key())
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
                        "23 vrrp_instance VI_1: virtual_routes",
                        "28 vrrp_instance VI_1: unicast_src_ip",
                        "4 global_defs: notification_email",
                        "14 vrrp_instance VI_1: use_vmac_addr",
                        "25 vrrp_instance VI_1: linkbeat_use_polling",
                        "30 virtual_server");
        assertThat(loaded.warnings().get(4).message())
                .isEqualTo("k.conf:16: vrrp_instance VI_1: prioritty: is not a known keyword and is left out;"
                        + " did you mean priority?");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mcast_src_ip 10.0.0.5,      | TRAILING_COMMA
            priority 150,               | KEEPALIVED_MEANING
            advert_int 0.4              | ROUNDED
            priority 1;priority 2       | REPEATED
            notify /a;notify /b         | REPEATED
            unicast_peer {;}            | NO_PEERS
            notify_master "/a > /b"     | SHELL_SCRIPT
            authentication {;auth_type PASS;auth_pass 123456789;} | PASSWORD_CUT
            authentication {;auth_type AH;}                       | KEEPALIVED_MEANING
            authentication {;auth_type PASS;}                     | KEEPALIVED_MEANING
            authentication {;auth_pass 12345678;}                 | KEEPALIVED_MEANING
            version 3;authentication {;auth_type PASS;auth_pass 1;} | NOT_CARRIED_OVER
            """)
    void whatIsPutRightIsWarnedAbout(String lines, WarningReason reason) throws ConfigException {
        LoadedConfig loaded = load(INSTANCE.formatted(lines.replace(";", "\n")));

        assertThat(loaded.warnings()).singleElement().satisfies(warning -> {
            assertThat(warning.reason()).isEqualTo(reason);
            assertThat(warning.position().line()).isBetween(5, 8);
            assertThat(warning.key()).startsWith("vrrp_instance VI_1: ");
        });
    }

    @Test
    void aSemicolonInTheUrlOfHaproxysStatisticsNeedsNoShell() throws ConfigException {
        assertThat(load(INSTANCE.formatted("notify_master \"/usr/bin/curl http://127.0.0.1:8404/stats;csv\""))
                        .warnings())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "advert_int 2, 2000",
        "advert_int 1.5, 2000",
        "advert_int 0.1, 1000",
        "version 3;advert_int 0.1, 100",
        "version 3;advert_int 0.014, 10",
        "version 3;advert_int 0.001, 1000",
        "version 3;advert_int 100, 40950",
        "advert_int 300, 1000",
        "advert_int 2s, 1000",
        "version 3;advert_int 40.95, 40950"
    })
    void theIntervalIsRoundedAsKeepalivedDoes(String lines, long millis) throws ConfigException {
        assertThat(instance(lines.replace(";", "\n")).spec().advertInterval()).isEqualTo(Duration.ofMillis(millis));
    }

    /** It never takes the nearest limit, and never refuses the file. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            priority 300                        | priority = 100      | 300 means 100
            priority 0                          | priority = 100      | 0 means 100
            priority high                       | priority = 100      | high means 100
            preempt_delay 300s                  | preempt-delay = 0s  | 300s means 0
            version 4;priority 7                | priority = 7        | 4 is ignored
            track_script {;s weight 254;}       | weight = 253        |
            track_script {;s weight 300;}       | scripts = [s]       | 300 is ignored
            }; vrrp_script t {;script /t;weight 300;interval 0;rise 0;fall 2x | weight = 253 | 2x means 2
            }; vrrp_script t {;script /t;interval 0 | interval = 1s   | 0 means 1
            """)
    void aNumberThatKeepalivedDoesNotAcceptMeansWhatItMeansThere(String lines, String hocon, String warning)
            throws ConfigException {
        KeepalivedImporter.Imported imported = KeepalivedImporter.importText(
                "k.conf", "vrrp_script s {\nscript /s\n}\n" + INSTANCE.formatted(lines.replace(";", "\n")));

        assertThat(imported.hocon()).contains(hocon);
        assertThat(imported.warnings().stream()
                        .map(ConfigWarning::text)
                        .toList()
                        .toString())
                .contains(warning == null ? "" : warning + ", as in keepalived");
    }

    @Test
    void theGeneralVersionHoldsForThoseWithoutTheirOwn() throws ConfigException {
        LoadedConfig loaded = load(INSTANCE.formatted("advert_int 0.25") + "global_defs {\nvrrp_version 3\n}\n");

        InstanceSpec spec = loaded.config().vrrp().specs().getFirst();
        assertThat(spec.version()).isEqualTo(VrrpVersion.V3);
        assertThat(spec.advertInterval()).isEqualTo(Duration.ofMillis(250));
    }

    @Test
    void ipv6BecomesVersion3() throws ConfigException {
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
    void trackersKeepTheirWeightsAndDirections() throws ConfigException {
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
        assertThat(vrrp.instances().getFirst().track())
                .isEqualTo(new TrackConfig(
                        List.of(new TrackerReference("a", -20, true), new TrackerReference("b", 5, false)),
                        List.of(new TrackerReference("eth1", -10, false), new TrackerReference("eth2", 0, false)),
                        List.of(),
                        List.of(),
                        List.of(),
                        Optional.of(TrackConfig.SwarmTracking.AUTO)));
        assertThat(vrrp.scripts().getFirst().init()).isEqualTo(ScriptConfig.Init.DOWN);
        assertThat(vrrp.scripts().get(1).command()).isEqualTo(Command.of("/usr/bin/env", "killall", "-0", "haproxy"));
        assertThat(vrrp.scripts().get(1).timeout()).isEqualTo(Duration.ofMillis(500));
        assertThat(vrrp.specs().getFirst().preemptDelay()).isEqualTo(Duration.ofMillis(2500));
        assertThat(loaded.warnings()).isEmpty();
    }

    @Test
    void theUserOfAllScriptsRunsHooksTooUnlessTheyHaveTheirOwn() throws ConfigException {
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
    void whereNobodyIsNamedTheHostsKeepalivedScriptUserRunsThem() {
        String text = "vrrp_script a {\nscript /bin/a\n}\n" + INSTANCE.formatted("notify /bin/n");
        ImportContext host = new ImportContext(Optional.empty(), "h", Optional.of("keepalived_script"));

        assertThat(ConversionResult.of("k.conf", text, host).hocon().lines().filter(line -> line.contains("user = ")))
                .containsExactly("          user = keepalived_script", "        user = keepalived_script");
        assertThat(ConversionResult.of("k.conf", "global_defs {\nscript_user root\n}\n" + text, host)
                        .hocon())
                .doesNotContain("keepalived_script");
    }

    @Test
    void withScriptSecurityNothingRunsAsRootThatDoesNotSaySo() {
        String text = "global_defs {\nenable_script_security\n}\n" + INSTANCE.formatted("notify /bin/n");

        assertThat(ConversionResult.of("k.conf", text, new ImportContext(Optional.empty(), "h", Optional.empty()))
                        .hocon())
                .contains("user = keepalived_script");
    }

    @ParameterizedTest
    @CsvSource({"enable_script_security, ROOT", "vrrp_version 2, EVERYBODY"})
    void whoMayChangeScriptsIsAsInKeepalived(String line, ScriptWritePolicy writers) throws ConfigException {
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
    void theUserOfAllScriptsGoesToThoseWithoutTheirOwn() throws ConfigException {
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

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            priority                      | 5 | priority            |           | MISSING      | a value
            virtual_routes {default {;};}                  | 5 | virtual_routes            | {...}     | WRONG_TYPE   | not a block
            virtual_router_id 256         | 5 | virtual_router_id   | 256       | OUT_OF_RANGE | 1..255
            interface a/b                 | 5 | interface           | a/b       | MALFORMED    | 1..15 characters
            unicast_src_ip 10.0.0.70;unicast_peer {;10.0.0.9;} | 5 | unicast_src_ip | 10.0.0.70 | CONFLICT | address of this host
            authentication {;auth_type AH;auth_pass 1;} | 5 | authentication: auth_type | AH | MALFORMED | two hosts would hold 10.0.0.70
            interface $IF                 | 5 | interface           | $IF       | MALFORMED    | defined above
            notify_fault                  | 5 | notify_fault        |           | MISSING      | a command
            """)
    void aWrongValueIsNamedByKeywordAndLineOfTheOriginal(
            String lines, int line, String keyword, String value, FaultReason reason, String accepted) {
        assertThat(faults(INSTANCE.formatted(lines.replace(";", "\n"))))
                .singleElement()
                .satisfies(fault -> {
                    assertThat(fault.reason()).isEqualTo(reason);
                    assertThat(fault.position()).hasToString("k.conf:" + line);
                    assertThat(fault.key()).isEqualTo("vrrp_instance VI_1: " + keyword);
                    assertThat(fault.value()).isEqualTo(value == null ? "" : value);
                    assertThat(fault.accepted()).contains(accepted);
                });
    }

    @Test
    void allFaultsComeAtOnceWithTheLinesOfTheOriginal() {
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
                .extracting(fault -> fault.position().line() + " " + fault.reason() + " " + fault.key())
                .containsExactly(
                        "2 MALFORMED vrrp_script s: script",
                        "4 MISSING vrrp_instance A: interface",
                        "4 MISSING vrrp_instance A: virtual_router_id");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            vrrp_instance A {;priority 1;vrrp_instance B {;}  | 1
            vrrp_script a {;script b;vrrp_instance B {;};}    | 1
            vrrp_instance A {;priority {{ priority }};}       | 2
            {% if x %};vrrp_instance A {;}                    | 1
            """)
    void bracesThatDontMatchAreNamedByLine(String lines, int line) {
        assertThat(faults(lines.replace(";", "\n"))).anySatisfy(fault -> {
            assertThat(fault.reason()).isEqualTo(FaultReason.SYNTAX);
            assertThat(fault.position().line()).isEqualTo(line);
        });
    }

    @Test
    void noPasswordShowsInAMessage() throws ConfigException {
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
                for (String more : List.of("", "\nnotify ./n", "\nversion 3")) {
                    String text =
                            INSTANCE.formatted("authentication {\nauth_type " + type + "\n" + line + "\n}" + more);
                    try {
                        KeepalivedImporter.Imported imported = KeepalivedImporter.importText("k.conf", text);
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
    void aFileThatIsNotThereIsAFault() {
        Path missing = Path.of("no-such.conf");

        assertThat(catchThrowableOfType(
                        ConfigException.class,
                        () -> KeepalivedImporter.importFile(missing, KeepalivedImporter.defaultConfigId())))
                .hasMessage("no-such.conf: can't be read; accepted: a file that exists");
        assertThat(catchThrowableOfType(
                        ConfigException.class,
                        () -> ConfigLoader.loadKeepalived(missing, KeepalivedImporter.defaultConfigId())))
                .hasMessageContaining("no-such.conf");
        assertThat(catchThrowableOfType(ConfigException.class, () -> ConfigLoader.load(missing)))
                .hasMessageContaining("no-such.conf");
    }
}
