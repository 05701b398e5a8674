package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the import of keepalived's tracked scripts and interfaces. */
class ImporterTrackersTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "host");

    private static KeepalivedImporter.ImportResult importText(String text) throws ConfigException {
        return TextImport.of("k.conf", text);
    }

    private static VrrpConfig load(KeepalivedImporter.ImportResult imported) throws ConfigException {
        return LOADER.load("f.conf", imported.hocon()).config().vrrp();
    }

    /** If only Holdfast tracked these entries, it could release an address that keepalived would keep. */
    @Test
    void ignoresTrackEntriesThatKeepalivedIgnores() throws ConfigException {
        KeepalivedImporter.ImportResult imported = importText("""
                vrrp_script a {
                    script /bin/a
                }
                vrrp_script b {
                    script /bin/b
                }
                vrrp_instance VI_1 {
                    interface eth0
                    virtual_router_id 51
                    track_script {
                        a b
                        a,
                        below
                        nowhere
                        b weight 5
                        b weight 6
                    }
                    track_interface {
                        eth1 eth2
                    }
                    virtual_ipaddress {
                        10.0.0.70/24
                    }
                }
                vrrp_script below {
                    script /bin/below
                }
                """);

        TrackConfig track = load(imported).instances().getFirst().track();

        assertThat(track.scripts()).containsExactly(new TrackerReference("b", 5, false));
        assertThat(track.interfaces()).isEmpty();
        assertThat(imported.warnings())
                .filteredOn(warning -> warning.reason() == WarningReason.KEEPALIVED_QUIRK)
                .extracting(warning -> warning.position().line() + " "
                        + warning.text().replaceFirst(" cannot move 10.0.0.70 away from this host, .*", ""))
                .containsExactly(
                        "11 a",
                        "12 a,",
                        "13 below",
                        "14 nowhere",
                        "16 b is listed twice, and the first line is used, as in keepalived",
                        "19 eth1");
    }

    /** keepalived ignores such scripts. Tracking them would put all hosts with the same file into FAULT. */
    @Test
    void ignoresScriptsThatThisHostCannotRun(@TempDir Path directory) throws Exception {
        Path good = Files.writeString(directory.resolve("good"), "#!/bin/sh\n");
        Files.setPosixFilePermissions(good, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.writeString(directory.resolve("plain"), "#!/bin/sh\n");
        Path file = Files.writeString(directory.resolve("keepalived.conf"), """
                vrrp_script good {
                  script "%1$s/good 1"
                  user root
                }
                vrrp_script plain {
                  script "%1$s/plain 1"
                  user root
                }
                vrrp_script gone {
                  script "%1$s/gone 1"
                  user root
                }
                vrrp_script noline {
                  user root
                }
                vrrp_script nobody {
                  script "%1$s/good"
                  user no-such-user
                }
                vrrp_script bare {
                  script "true"
                  user nobody
                }
                vrrp_instance VI_1 {
                  interface eth0
                  virtual_router_id 51
                  virtual_ipaddress { 10.0.0.70 }
                  track_script {
                    good
                    plain
                    gone
                    noline
                    nobody
                    bare
                  }
                }
                """.formatted(directory));

        LoadedConfig loaded = ConfigLoader.loadKeepalived(file, KeepalivedImporter.defaultConfigId());

        assertThat(loaded.config().vrrp().instances().getFirst().track().scripts())
                .extracting(TrackerReference::name)
                .containsExactly("good");
        assertThat(loaded.warnings())
                .extracting(ConfigWarning::text)
                .satisfiesExactly(
                        plain -> assertThat(plain)
                                .startsWith("plain cannot move 10.0.0.70 away from this host")
                                .contains("root is not allowed to execute"),
                        gone -> assertThat(gone).endsWith("gone does not exist"),
                        noLine -> assertThat(noLine).endsWith("it has no \"script\" line"),
                        nobody -> assertThat(nobody).endsWith("this host has no user no-such-user"),
                        bare -> assertThat(bare)
                                .endsWith("true has no path; only scripts that run as root may omit it"));
        assertThat(load(KeepalivedImporter.importFile(file, KeepalivedImporter.defaultConfigId()))
                        .scripts())
                .as("importFile keeps the scripts, because its result may be used on another host")
                .extracting(ScriptConfig::name)
                .containsExactlyInAnyOrder("good", "plain", "gone", "nobody", "bare");
    }

    @ParameterizedTest
    @CsvSource({"/bin/a 80 eth0, 1", "\"/bin/a 80 eth0\", 3"})
    void passesScriptArgumentsOnlyIfQuoted(String command, int wordCount) throws ConfigException {
        KeepalivedImporter.ImportResult imported = importText("vrrp_script a {\nscript " + command + "\n}\n");

        assertThat(load(imported).scripts().getFirst().command().argv())
                .isEqualTo(List.of("/bin/a", "80", "eth0").subList(0, wordCount));
        assertThat(imported.warnings().stream().map(ConfigWarning::text))
                .filteredOn(text -> text.startsWith("/bin/a runs without \"80 eth0\""))
                .hasSize(wordCount == 1 ? 1 : 0);
    }
}
