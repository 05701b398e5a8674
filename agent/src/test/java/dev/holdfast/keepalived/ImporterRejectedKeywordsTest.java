package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the keepalived features that Holdfast rejects, because ignoring them would change the failover. */
class ImporterRejectedKeywordsTest {
    /** An instance without its closing brace, which ends on line 4. */
    private static final String OPEN_INSTANCE = """
            vrrp_instance VI_1 {
            interface eth0
            virtual_router_id 51
            virtual_ipaddress { 10.0.0.70/24 }
            """;

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            virtual_routes { default via 10.0.0.1 } }  | vrrp_instance VI_1: virtual_routes | a notify script that runs "ip route replace" in the MASTER state, and "ip route del" in all other states
            virtual_rules { fwmark 1 table 5 } }       | vrrp_instance VI_1: virtual_rules  | a notify script that runs "ip rule add" in the MASTER state, and "ip rule del" in all other states
            track_file { drain } }                     | vrrp_instance VI_1: track_file     | a vrrp_script that tests the file's content, listed in track_script
            track_process { lb } }                     | vrrp_instance VI_1: track_process  | a vrrp_script with script "/bin/pidof NAME", listed in track_script
            } vrrp_sync_group G { group { VI_1 } track_file { drain } } | vrrp_sync_group G: track_file | a vrrp_script that tests the file's content, listed in track_script
            } vrrp_sync_group G { group { VI_1 } track_process { lb } } | vrrp_sync_group G: track_process | a vrrp_script with script "/bin/pidof NAME", listed in track_script
            } track_file drain { file /run/drain }     | track_file                         | a vrrp_script that tests the file's content, listed in track_script
            } vrrp_track_file drain { file /run/drain } | vrrp_track_file                   | a vrrp_script that tests the file's content, listed in track_script
            } vrrp_track_process lb { process haproxy } | vrrp_track_process                | a vrrp_script with script "/bin/pidof NAME", listed in track_script
            } global_defs { notify_fifo /run/f }       | global_defs: notify_fifo           | a notify script, which receives the four fields of each FIFO line as its arguments
            } global_defs { vrrp_notify_fifo /run/f }  | global_defs: vrrp_notify_fifo      | a notify script, which receives the four fields of each FIFO line as its arguments
            """)
    void rejectsKeywordAndNamesItsReplacement(String line, String label, String replacement, @TempDir Path directory)
            throws IOException {
        Path file = Files.writeString(directory.resolve("keepalived.conf"), OPEN_INSTANCE + line);
        String error = file + ":5: " + label + " is not supported; accepted: " + replacement;

        assertThatThrownBy(() -> KeepalivedImporter.importFile(file, "host")).hasMessage(error);
        assertThatThrownBy(() -> ConfigLoader.loadKeepalivedForCheck(file, "host"))
                .hasMessage(error);
        assertThatThrownBy(() -> ConfigLoader.loadKeepalived(file, "host")).hasMessage(error);
        assertThatThrownBy(() -> ConfigLoader.load(file)).hasMessage(error);
    }

    @Test
    void onlyWarnsAboutEmptyBlock() throws ConfigException {
        assertThat(TextImport.of("k.conf", OPEN_INSTANCE + "virtual_routes {\n}\n}")
                        .warnings())
                .extracting(ConfigWarning::message)
                .containsExactly("k.conf:5: vrrp_instance VI_1: virtual_routes: is empty and is ignored");
    }

    @Test
    void acceptsTheDocumentedReplacementForTrackedFile() throws ConfigException {
        String script = "vrrp_script drain {\nscript \"/usr/bin/test ! -e /etc/keepalived/drain\"\n}\n";

        var imported = TextImport.of("k.conf", script + OPEN_INSTANCE + "track_script { drain }\n}");

        assertThat(imported.warnings()).isEmpty();
        assertThat(imported.hocon()).contains("[\"/usr/bin/test\", \"!\", \"-e\", \"/etc/keepalived/drain\"]");
    }
}
