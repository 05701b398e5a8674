package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the import of keepalived's gratuitous ARP (garp) settings, from global_defs and from an instance. */
class ImporterGarpTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    private static AnnounceSpec importAnnouncements(String globals, String instance) throws ConfigException {
        return importInstance(globals, instance).announcements();
    }

    private static InstanceSpec importInstance(String globals, String instance) throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("keepalived.conf", """
                global_defs {
                %s
                }
                vrrp_instance VI_1 {
                  interface eth0
                  virtual_router_id 51
                  virtual_ipaddress { 10.0.0.70/24 }
                %s
                }
                """.formatted(globals, instance));
        assertThat(imported.warnings()).isEmpty();
        return LOADER.load("imported.conf", imported.hocon())
                .config()
                .vrrp()
                .specs()
                .getFirst();
    }

    @Test
    void overridesGlobalSettingsKeyByKey() throws ConfigException {
        assertThat(importAnnouncements("vrrp_garp_master_repeat 2\nvrrp_garp_master_delay 3", "garp_master_repeat 9"))
                .returns(9, AnnounceSpec::repeat)
                .returns(Duration.ofSeconds(3), AnnounceSpec::delay)
                .returns(2, AnnounceSpec::lowerPriorityRepeat)
                .returns(Duration.ofSeconds(3), AnnounceSpec::lowerPriorityDelay);
    }

    @Test
    void convertsGlobalAndInstanceKeywords() throws ConfigException {
        AnnounceSpec fromGlobals = importAnnouncements("""
                        vrrp_garp_master_repeat 2
                        vrrp_garp_master_delay 10
                        vrrp_garp_lower_prio_repeat 0
                        vrrp_garp_lower_prio_delay 11
                        vrrp_garp_master_refresh 60
                        vrrp_garp_master_refresh_repeat 3
                        vrrp_garp_interval 0.5
                        vrrp_gna_interval 0.001
                        """, "");
        AnnounceSpec fromInstance = importAnnouncements("""
                        vrrp_garp_interval 0.5
                        vrrp_gna_interval 0.001
                        """, """
                        garp_master_repeat 2
                        garp_master_delay 10
                        garp_lower_prio_repeat 0
                        garp_lower_prio_delay 11
                        garp_master_refresh 60
                        garp_master_refresh_repeat 3
                        """);

        assertThat(fromGlobals)
                .returns(2, AnnounceSpec::repeat)
                .returns(Duration.ofSeconds(10), AnnounceSpec::delay)
                .returns(Duration.ofMillis(100), AnnounceSpec::spacing)
                .returns(0, AnnounceSpec::lowerPriorityRepeat)
                .returns(Duration.ofSeconds(11), AnnounceSpec::lowerPriorityDelay)
                .returns(Duration.ofSeconds(60), AnnounceSpec::refresh)
                .returns(3, AnnounceSpec::refreshRepeat)
                .returns(Duration.ofMillis(500), AnnounceSpec::arpInterval)
                .returns(Duration.ofMillis(1), AnnounceSpec::naInterval);
        assertThat(fromInstance).isEqualTo(fromGlobals);
    }

    @Test
    void announcesOnceWithMinGarpUnlessOverridden() throws ConfigException {
        assertThat(importAnnouncements("vrrp_min_garp", ""))
                .returns(1, AnnounceSpec::repeat)
                .returns(Duration.ZERO, AnnounceSpec::delay)
                .returns(1, AnnounceSpec::lowerPriorityRepeat)
                .returns(Duration.ZERO, AnnounceSpec::refresh);
        assertThat(importAnnouncements("vrrp_min_garp\nvrrp_garp_master_repeat 4", ""))
                .returns(4, AnnounceSpec::repeat);
        assertThat(importAnnouncements("vrrp_min_garp false", "")).isEqualTo(AnnounceSpec.DEFAULT);
    }

    @Test
    void convertsGarpExtraIfToRefresh() throws ConfigException {
        assertThat(importAnnouncements("", "garp_extra_if all 100"))
                .returns(Duration.ofSeconds(100), AnnounceSpec::refresh);
        assertThat(importAnnouncements("vrrp_garp_extra_if 100", ""))
                .returns(Duration.ofSeconds(100), AnnounceSpec::refresh);
        assertThat(importAnnouncements("", "garp_master_refresh 60\ngarp_extra_if 100"))
                .returns(Duration.ofSeconds(60), AnnounceSpec::refresh);
        assertThat(importAnnouncements("", "garp_extra_if 0")).isEqualTo(AnnounceSpec.DEFAULT);
    }

    @Test
    void appliesGarpGroupIntervalsToInstancesOnItsInterface() throws ConfigException {
        // The text is inserted into global_defs, so it closes that block first and leaves its own last block open.
        String groups = """
                }
                garp_group {
                  garp_interval 0.2
                  gna_interval 0.3
                  interface eth0
                }
                garp_group {
                  garp_interval 5
                  interface eth1
                """;
        assertThat(importAnnouncements("vrrp_garp_interval 1\n" + groups, ""))
                .returns(Duration.ofMillis(200), AnnounceSpec::arpInterval)
                .returns(Duration.ofMillis(300), AnnounceSpec::naInterval);
    }
}
