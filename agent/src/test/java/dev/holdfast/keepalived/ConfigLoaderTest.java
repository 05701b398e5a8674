package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.config.loader.ConfigHostChecks;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a file's format is detected, and that messages about a keepalived.conf use its lines and keywords. */
class ConfigLoaderTest {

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
    void detectsHocon(String text) {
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
    void detectsKeepalivedSyntax(String text) {
        assertThat(ConfigLoader.isKeepalived(text)).isTrue();
    }

    @Test
    void namesKeepalivedKeywordsInHostWarnings(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("k.conf"), """
                vrrp_instance VI_1 {
                  interface nosuch0
                  virtual_router_id 51
                  virtual_ipaddress { 10.0.0.70/24 }
                }
                """);

        assertThat(ConfigHostChecks.run(ConfigLoader.loadForCheck(file), Host.ofThisHost()))
                .extracting(warning -> warning.key().orElseThrow())
                .containsExactly("vrrp_instance VI_1: interface");
        assertThat(ConfigLoader.isKeepalived(file)).isTrue();
    }

    @Test
    void importKeepsSafeDefaultAndPrintsChmodForWorldWritableHook(@TempDir Path directory) throws Exception {
        Path hooks = Files.createDirectory(directory.resolve("hooks"));
        Path hook = Files.writeString(hooks.resolve("up.sh"), "#!/bin/sh\n");
        Files.setPosixFilePermissions(hooks, PosixFilePermissions.fromString("rwxrwxrwx"));
        Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwxrwxrwx"));
        Path file = Files.writeString(directory.resolve("keepalived.conf"), """
                vrrp_instance A {
                  interface lo
                  virtual_router_id 1
                  virtual_ipaddress { 10.0.0.1 }
                  notify_master %s root
                }
                """.formatted(hook));

        KeepalivedImporter.ImportResult imported = KeepalivedImporter.importFile(file, "a");

        assertThat(imported.hocon()).doesNotContain("script-writers");
        assertThat(imported.warnings())
                .singleElement()
                .asString()
                .contains("is not run as root", "sudo chmod o-w " + hooks + "; sudo chmod o-w " + hook);
    }

    @Test
    void rejectsForcingCheckInKeepalivedConf(@TempDir Path directory) throws IOException {
        Path script =
                Files.writeString(directory.resolve("heal.sh"), "#!/bin/sh\ndocker swarm init --force-new-cluster");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        Path file = Files.writeString(directory.resolve("keepalived.conf"), """
                vrrp_script s {
                  script %s
                }
                vrrp_instance A {
                  interface lo
                  virtual_router_id 1
                  virtual_ipaddress { 10.0.0.1 }
                  track_script { s }
                }
                """.formatted(script));

        assertThatThrownBy(() -> ConfigLoader.load(file)).hasMessageContainingAll("keepalived.conf:2", "heal.sh:2");
    }
}
