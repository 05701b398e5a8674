package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.wire.HmacKey;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the import of keepalived's {@code auth_hmac} block, which holds the keys that sign VRRP packets. */
class ImporterHmacTest {
    private static final String SECRET = "0123456789abcdef0123456789abcdef";

    @TempDir
    private Path directory;

    private Path writeFile(String name, String text, String permissions) throws IOException {
        Path file = Files.writeString(directory.resolve(name), text);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    }

    @Test
    void convertsAuthHmacBlockAndDropsPassword() throws Exception {
        Path key = writeFile("key", "hex:" + "07".repeat(64), "rw-------");
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", """
                vrrp_instance VI_1 {
                    interface eth0
                    virtual_router_id 51
                    virtual_ipaddress {
                      10.0.0.70/24
                    }
                    authentication {
                      auth_type PASS
                      auth_pass 12345678
                    }
                    auth_hmac {
                        key 1 %s
                        key 2 file:%s
                        active_key 2
                        anti_replay time
                        time_window 20
                        mode permissive
                        color %s
                    }
                }
                """.formatted(SECRET, key, SECRET));

        HmacSettings hmac = new HoconLoader(Map.of(), () -> "host")
                .load("f.conf", imported.hocon())
                .config()
                .vrrp()
                .specs()
                .getFirst()
                .hmac()
                .orElseThrow();

        assertThat(hmac)
                .isEqualTo(new HmacSettings(
                        List.of(HmacKey.parse(1, SECRET), HmacKey.parse(2, "hex:" + "07".repeat(64))),
                        2,
                        HmacMode.PERMISSIVE,
                        20));
        assertThat(imported.warnings())
                .hasSize(2)
                .allSatisfy(warning -> assertThat(warning.reason()).isEqualTo(WarningReason.NOT_CONVERTED))
                .extracting(ConfigWarning::message)
                .noneMatch(message -> message.contains(SECRET))
                .anyMatch(message -> message.contains("is overridden by auth_hmac"));
    }
}
