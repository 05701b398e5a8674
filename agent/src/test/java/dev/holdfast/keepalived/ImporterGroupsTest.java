package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.VrrpConfig.GroupConfig;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the import of keepalived's sync groups. Each test appends blocks to a file with two instances and a
 * script.
 */
class ImporterGroupsTest {
    private static final String INSTANCES = """
            vrrp_instance VI_1 {
              interface eth0
              virtual_router_id 51
              virtual_ipaddress { 10.0.0.70/24 }
            }
            vrrp_instance VI_2 {
              interface eth1
              virtual_router_id 52
              virtual_ipaddress { 10.0.1.70/24 }
            }
            vrrp_script disk {
              script /bin/true
            }
            """;

    private static LoadedConfig load(String extraBlocks) throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", INSTANCES + extraBlocks);
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "host").load("imported", imported.hocon());
        return new LoadedConfig(loaded.config(), imported.warnings(), loaded.positions());
    }

    @Test
    void convertsSyncGroup() throws ConfigException {
        LoadedConfig loaded = load("""
                global_defs {
                  vrrp_startup_delay 5.5
                }
                vrrp_sync_group G1 {
                  group {
                    VI_1 VI_2
                  }
                  track_script {
                    disk weight -5
                  }
                  track_interface {
                    eth5
                  }
                  notify /bin/any
                  notify_master "/bin/master G1"
                  sync_group_tracking_weight
                }
                """);

        VrrpConfig vrrp = loaded.config().vrrp();
        assertThat(vrrp.groups()).singleElement().satisfies(group -> {
            assertThat(group.name()).isEqualTo("G1");
            assertThat(group.members()).containsExactly("VI_1", "VI_2");
            assertThat(group.track().scripts()).containsExactly(new TrackerReference("disk", -5, false));
            assertThat(group.track().interfaces()).containsExactly(new TrackerReference("eth5", 0, false));
            assertThat(TrackerKind.values()).flatExtracting(group.track()::of).hasSize(2);
            assertThat(group.hooks().any()).containsExactly(hook("/bin/any"));
            assertThat(group.hooks().master()).containsExactly(hook("/bin/master", "G1"));
            assertThat(group.hooks().all()).hasSize(2);
            assertThat(group.hooks().maxWait()).isEqualTo(NotifyConfig.DEFAULT_WAIT);
        });
        assertThat(vrrp.startupDelay()).isEqualTo(Duration.ofMillis(5500));
        assertThat(loaded.warnings()).isEmpty();
    }

    private static Hook hook(String... argv) {
        return new Hook(Command.of(argv), Optional.empty(), Optional.empty(), ScriptWritePolicy.GROUP);
    }

    @Test
    void usesFirstOfTwoBlocksWithSameName() throws ConfigException {
        LoadedConfig loaded = load("""
                vrrp_instance VI_1 {
                  no_such_keyword
                  priority 7
                  virtual_ipaddress {
                    10.0.0.71
                  }
                }
                vrrp_script disk {
                  script /bin/false
                }
                vrrp_sync_group G1 {
                  group { VI_1 VI_2 }
                }
                vrrp_sync_group G1 {
                  group { VI_1 }
                }
                """);

        VrrpConfig vrrp = loaded.config().vrrp();
        assertThat(vrrp.specs()).extracting(InstanceSpec::priority).containsExactly(100, 100);
        assertThat(vrrp.scripts()).extracting(ScriptConfig::command).containsExactly(Command.of("/bin/true"));
        assertThat(vrrp.groups()).extracting(group -> group.members().size()).containsExactly(2);
        assertThat(loaded.warnings())
                .filteredOn(warning -> warning.reason() == WarningReason.KEEPALIVED_QUIRK)
                .extracting(warning ->
                        warning.key().orElseThrow() + " " + warning.text().replaceFirst(".*this name", ""))
                .containsExactly(
                        "vrrp_instance VI_1 ; this host will never own 10.0.0.71",
                        "vrrp_script disk ",
                        "vrrp_sync_group G1 ");
    }

    @Test
    void dropsUnknownGroupMember() throws ConfigException {
        LoadedConfig loaded = load("vrrp_sync_group G1 {\n  group {\n    VI_1\n    VI_9\n  }\n}\n");

        assertThat(loaded.config().vrrp().groups())
                .singleElement()
                .satisfies(group -> assertThat(group.members()).hasSize(1));
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::message)
                .anyMatch(message -> message.startsWith("k.conf:17: ")
                        && message.contains("VI_9 is not an instance and is ignored"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "group {\nVI_9\n}\n"})
    void ignoresGroupWithoutMembers(String members) throws ConfigException {
        LoadedConfig loaded = load("vrrp_sync_group G1 {\n" + members + "}\n");

        assertThat(loaded.config().vrrp().groups()).isEmpty();
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::message)
                .anyMatch(message -> message.contains("G1: has no members and is ignored")
                        || message.contains("G1 has no members and is ignored"));
    }

    @Test
    void ignoresInvalidBooleanFlag() throws ConfigException {
        LoadedConfig loaded = load("global_defs {\n  vrrp_strict maybe\n}\n");

        assertThat(loaded.config()
                        .vrrp()
                        .instances()
                        .getFirst()
                        .spec()
                        .receiveChecks()
                        .strict())
                .isFalse();
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::message)
                .anyMatch(message -> message.startsWith(
                        "k.conf:15: global_defs: vrrp_strict: maybe is ignored along with its keyword"));
    }

    @Test
    void keepsInterfaceWeightInGroupMember() throws ConfigException {
        LoadedConfig loaded = load("""
                vrrp_instance VI_3 {
                  interface eth0
                  virtual_router_id 53
                  virtual_ipaddress { 10.0.3.70/24 }
                  track_interface {
                    eth7 weight -50
                  }
                }
                vrrp_sync_group G1 {
                  group { VI_1 VI_3 }
                }
                """);

        TrackConfig track = loaded.config().vrrp().instances().getLast().track();
        assertThat(track.interfaces()).containsExactly(new TrackerReference("eth7", -50, false));
    }

    @Test
    void dropsGroupWeightsIfMemberHasPriority255() throws ConfigException {
        LoadedConfig loaded = load("""
                vrrp_instance VI_3 {
                  interface eth0
                  virtual_router_id 53
                  priority 255
                  virtual_ipaddress { 10.0.3.70/24 }
                }
                vrrp_sync_group G1 {
                  sync_group_tracking_weight
                  group { VI_1 VI_3 }
                  track_script {
                    disk weight -5
                  }
                }
                """);

        assertThat(loaded.config().vrrp().groups().getFirst().track().scripts())
                .containsExactly(new TrackerReference("disk", 0, false));
    }

    @Test
    void assignsInstanceOnlyToItsFirstGroup() throws ConfigException {
        LoadedConfig loaded = load("""
                vrrp_sync_group G1 {
                  group { VI_1 }
                }
                vrrp_sync_group G2 {
                  group { VI_1 VI_2 }
                }
                vrrp_sync_group G3 {
                  group { VI_2 }
                }
                """);

        assertThat(loaded.config().vrrp().groups())
                .extracting(GroupConfig::members)
                .containsExactly(List.of("VI_1"), List.of("VI_2"));
    }

    @Test
    void replacesSpacesInNames() throws ConfigException {
        LoadedConfig loaded = load("""
                vrrp_script "is it up" {
                  script /bin/true
                }
                vrrp_instance "web site" {
                  interface eth0
                  virtual_router_id 53
                  virtual_ipaddress { 10.0.3.70/24 }
                  track_script {
                    "is it up"
                  }
                }
                vrrp_sync_group G1 {
                  group {
                    VI_1
                    "web site"
                  }
                }
                """);

        VrrpConfig vrrp = loaded.config().vrrp();
        assertThat(vrrp.groups().getFirst().members()).containsExactly("VI_1", "web_site");
        assertThat(vrrp.instances().getLast().track().scripts())
                .containsExactly(new TrackerReference("is_it_up", 0, false));
    }

    @ParameterizedTest
    @CsvSource({"'', false", "sync_group_tracking_weight, true", "global_tracking, true"})
    void ignoresWeightedScriptOfMemberUnlessGroupAllowsWeights(String keyword, boolean isTracked)
            throws ConfigException {
        LoadedConfig loaded = load("""
                vrrp_script load {
                  script /bin/true
                  weight -20
                }
                vrrp_instance VI_3 {
                  interface eth0
                  virtual_router_id 53
                  virtual_ipaddress {
                    10.0.3.70/24
                  }
                  track_script {
                    load
                    disk
                  }
                }
                vrrp_sync_group G1 {
                  %s
                  group {
                    VI_1
                    VI_3
                  }
                }
                """.formatted(keyword));

        assertThat(loaded.config().vrrp().instances().getLast().track().scripts())
                .hasSize(isTracked ? 2 : 1);
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::message)
                .filteredOn(message -> message.contains("load cannot move"))
                .hasSize(isTracked ? 0 : 1);
    }

    @Test
    void ignoresWeightOfInstancesOwnInterface() throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", """
                vrrp_instance VI_3 {
                  interface eth0
                  virtual_router_id 53
                  virtual_ipaddress {
                    10.0.3.70/24
                  }
                  track_interface {
                    eth0 weight 10
                    eth1 weight 20
                  }
                }
                """);

        assertThat(imported.hocon()).contains("weight = 20").doesNotContain("weight = 10");
        assertThat(imported.warnings())
                .extracting(ConfigWarning::message)
                .singleElement()
                .asString()
                .contains("k.conf:8", "always tracked");
    }
}
