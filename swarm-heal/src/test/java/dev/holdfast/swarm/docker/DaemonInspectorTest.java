package dev.holdfast.swarm.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JacksonException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@link DaemonInspector} and its helpers decide whether Docker would start again. */
class DaemonInspectorTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # Docker | daemon.json             | pattern of the expected errors (^$ for none)
            26.1.5   | ''                      | ^$
            20.10.24 | ''                      | not valid JSON
            26.1.5   | {"live-restore": false} | ^$
            26.1.5   | {"live-restore": true}  | live-restore
            29.7.2   | {"firewall-backend": "nftables"} | nftables
            29.7.2   | {"firewall-backend": "nftables", "live-restore": true} | nftables.*live-restore
            29.7.2   | {"firewall-backend": "nftables", "iptables": false} | ^$
            29.7.2   | {"firewall-backend": "nftables", "features": {"swarm-nftables": true}} | ^$
            26.1.5   | {"debug": true,}        | not valid JSON
            26.1.5   | {} {"debug": true}      | not valid JSON
            20.10.24 | {} {"debug": true}      | ^$
            """)
    void detectsSettingsThatPreventDaemonStart(String version, String settings, String errorPattern)
            throws IOException {
        List<String> errors;
        try {
            errors = DaemonInspector.findSwarmConflicts(
                    Path.of("daemon.json"), DaemonInspector.parse(settings.getBytes(UTF_8), version));
        } catch (JacksonException _) {
            errors = List.of("not valid JSON");
        }
        assertThat(String.join("; ", errors)).containsPattern(errorPattern);
    }

    /** PREFIX abbreviates the words with which Docker begins each rejection. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # Status | output                                                            | error
            0        | configuration OK                                                  |
            1        | PREFIX the following directives are unknown: max-size             | the following directives are unknown: max-size
            1        | PREFIX set twice: http-proxy: (from flag: a:secret, from file: b) | set twice: http-proxy
            1        | PREFIX invalid mirror: ftp://user:secret@mirror                   | invalid mirror: ftp://mirror
            1        | PREFIX open /etc/docker/daemon.json: permission denied            |
            125      | Status: unknown flag: --validate                                  |
            127      | chroot: failed to run command dockerd: No such file or directory  |
            """)
    void reportsOnlyDockersOwnRejectionsAndOmitsSecrets(int status, String output, @Nullable String error) {
        String prefix = "unable to configure the Docker daemon with file /etc/docker/daemon.json:";
        assertThat(DaemonValidator.parseError(new HostCommand.Exit(status, output.replace("PREFIX", prefix) + "\r\n")))
                .isEqualTo(Optional.ofNullable(error));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            -H fd://                                    |
            --config-file /a.json -H fd://              | /a.json
            --config-file /a.json --config-file=/b.json | /b.json
            """)
    void findsTheConfigurationFileInTheFlags(String flags, @Nullable String file) {
        assertThat(new DaemonProcess(1, "dockerd", List.of(flags.split(" "))).flag("--config-file"))
                .isEqualTo(Optional.ofNullable(file));
    }
}
