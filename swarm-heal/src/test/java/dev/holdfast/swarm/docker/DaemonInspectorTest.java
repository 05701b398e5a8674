package dev.holdfast.swarm.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JacksonException;
import dev.holdfast.swarm.host.Tool;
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

    /** Only the files whose names end in "none" are missing. The running daemon uses the storage driver "plugin". */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # Docker | invalid setting    | daemon.json
            29 | bip                      | {"bip": "172.30.0.1"}
            29 | bip                      | {"bip": "172.30.1/24"}
            29 | bip                      | {"bip": "172.30.0.0/16"}
            29 | bip                      | {"bip": "172.30.0.255/24"}
            29 | bip                      | {"bip": "172.30.0.1/33"}
            29 | bip                      | {"bip": "fd00::1/64"}
            29 | bip                      | {"bip": "172.30.0.1/24", "bridge": "docker0"}
            29 |                          | {"bip": "172.30.1.0/16", "fixed-cidr": "172.31.0.0/24", "bridge": ""}
            29 | fixed-cidr               | {"fixed-cidr": "172.30.0.0"}
            29 | default-gateway          | {"bip": "172.30.0.1/24", "default-gateway": "172.31.0.1"}
            29 | bridge                   | {"bridge": "br-none"}
            29 |                          | {"bridge": "none", "iptables": false}
            29 | icc                      | {"icc": false, "iptables": false}
            20 | ipv6                     | {"ipv6": true}
            29 |                          | {"ipv6": true}
            20 | fixed-cidr-v6            | {"ipv6": true, "fixed-cidr-v6": "fd00::"}
            20 | default-address-pools    | {"default-address-pools": [{"base": "172.30.0.0", "size": 24}]}
            29 | default-address-pools    | {"default-address-pools": [{"base": "172.30.0.0/16", "size": 8}]}
            29 | default-address-pools    | {"default-address-pools": [{"base": "172.30.0.0/16"}]}
            29 |                          | {"default-address-pools": [{"Base": "fd00::/48", "Size": 64}]}
            29 | default-runtime          | {"default-runtime": "nvidia"}
            29 |                          | {"default-runtime": "nvidia", "runtimes": {"nvidia": {"path": "n"}}}
            29 |                          | {"default-runtime": "crun"}
            29 |                          | {"default-runtime": "io.containerd.runsc.v1"}
            29 | runtimes                 | {"runtimes": {"runc": {"path": "runc"}}}
            29 | native.cgroupdriver      | {"exec-opts": ["native.cgroupdriver=systemdd"]}
            29 |                          | {"exec-opts": ["native.cgroupdriver=systemd"]}
            29 | storage-driver           | {"storage-driver": "overlay3"}
            29 | storage-driver           | {"storage-driver": "devicemapper"}
            20 |                          | {"storage-driver": "devicemapper"}
            29 |                          | {"storage-driver": "plugin"}
            29 | metrics-addr             | {"metrics-addr": "127.0.0.1"}
            20 | registry-mirrors         | {"registry-mirrors": ["mirror.example"]}
            29 | insecure-registries      | {"insecure-registries": ["hub.example:5000/"]}
            29 |                          | {"insecure-registries": ["http://hub.example:5000", "10.0.0.0/8", "hub"]}
            29 | seccomp-profile          | {"seccomp-profile": "/none"}
            29 |                          | {"seccomp-profile": "builtin", "tlscacert": "/none"}
            20 | tlskey                   | {"tls": true, "tlscert": "/cert", "tlskey": "/none"}
            """)
    void detectsInvalidValues(int version, @Nullable String setting, String settings) throws IOException {
        var daemon = new DaemonSettings.Daemon(
                version,
                Optional.of("--add-runtime crun=/usr/bin/crun"),
                () -> Optional.of(DockerJson.JSON.createObjectNode().put("Driver", "plugin")),
                path -> path.toString().endsWith("none"));

        assertThat(DaemonSettings.findErrors(DockerJson.JSON.readTree(settings), daemon))
                .map(error -> error.split(" ", 2)[0])
                .isEqualTo(setting == null ? List.of() : List.of(setting));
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
        assertThat(DaemonValidator.parseError(new Tool.Exit(status, output.replace("PREFIX", prefix) + "\r\n")))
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
