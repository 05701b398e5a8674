package dev.holdfast.agent.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.HoconLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the suggestion of a health check, with a directory that imitates /proc. */
class HostProxyCheckTest {
    private static final String TRACKS_SWARM = "holdfast.vrrp.instances.VI_1.track.swarm = true\n";

    @TempDir
    Path proc;

    @ParameterizedTest
    @CsvSource({
        // table, local address, state, program, suggested
        "tcp, 00000000:0050, 0A, nginx, true",
        "tcp6, 00000000000000000000000000000000:01BB, 0A, caddy, true",
        "tcp, 0100007F:0050, 0A, nginx, false",
        "tcp, 00000000:1F90, 0A, nginx, false",
        "tcp, 00000000:0050, 07, nginx, false",
        "tcp, 00000000:0050, 0A, docker-proxy, false",
        "tcp6, 00000000000000000000000000000000:0050, 0A, dockerd, false"
    })
    void suggestsCheckOnlyForWebServerOutsideDocker(
            String table, String address, String state, String program, boolean suggested) throws Exception {
        listen(table, address, state, program);

        assertThat(HostProxyCheck.run(config(TRACKS_SWARM), proc)).hasSize(suggested ? 1 : 0);
        assertThat(HostProxyCheck.run(config(TRACKS_SWARM.replace("true", "false")), proc))
                .isEmpty();
    }

    @Test
    void endsOnceTheSuggestedLinesAreAdded() throws Exception {
        listen("tcp", "00000000:0050", "0A", "nginx");

        Finding finding = HostProxyCheck.run(config(TRACKS_SWARM), proc).getFirst();
        List<String> lines = finding.remedy().subList(1, finding.remedy().size());

        assertThat(finding.title()).isEqualTo("The VIP does not follow nginx, which listens on port 80 of this host");
        assertThat(lines)
                .containsExactly(
                        "holdfast.vrrp.checks.proxy { tcp = \"127.0.0.1:80\", fall = 3, weight = -50 }",
                        "holdfast.vrrp.instances.VI_1 { track.checks = [proxy], preempt = true }");
        assertThat(HostProxyCheck.run(config(TRACKS_SWARM + String.join("\n", lines)), proc))
                .isEmpty();
    }

    private void listen(String table, String address, String state, String program) throws Exception {
        Files.writeString(
                Files.createDirectory(proc.resolve("net")).resolve(table),
                "   0: %s 00000000:0000 %s 00000000:00000000 00:00000000 00000000     0        0 4711 1 0 100 0 0 10 0\n"
                        .formatted(address, state));
        Files.createSymbolicLink(Files.createDirectories(proc.resolve("12/fd")).resolve("6"), Path.of("socket:[4711]"));
        Files.writeString(proc.resolve("12/comm"), program + "\n");
    }

    private static HoldfastConfig config(String extra) throws Exception {
        String text = """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"], preempt = false
                }
                """;
        return HoconLoader.ofThisHost().forCheck().load("test", text + extra).config();
    }
}
