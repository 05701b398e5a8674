package dev.holdfast.agent.runtime.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how {@link HostCommands} rewrites the commands in a message for a host that runs the container. */
class HostCommandsTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            To print it: sudo holdfast token   ; To print it: sudo docker exec -it holdfast holdfast token
            See: holdfast status --verbose     ; See: sudo docker exec -it holdfast holdfast status --verbose
            sudo holdfast join 192.168.1.70    ; sudo docker compose run --rm holdfast join 192.168.1.70
            holdfast init: use holdfast join   ; holdfast init: use sudo docker compose run --rm holdfast join
            sudo systemctl start holdfast      ; sudo docker compose up -d
            sudo systemctl disable holdfast    ; sudo docker compose down
            sudo systemctl restart holdfast    ; sudo docker restart holdfast
            sudo journalctl -u holdfast        ; sudo docker logs holdfast
            journalctl -u holdfast | grep hook ; sudo docker logs holdfast 2>&1 | grep hook
            """)
    void replacesPackageCommandsOnce(String text, String expected) {
        assertThat(HostCommands.adapt(text, Installation.COMPOSE)).isEqualTo(expected);
        assertThat(HostCommands.adapt(expected, Installation.COMPOSE)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "holdfast 1.0.0",
                "holdfast is down",
                "Wrote /etc/holdfast/holdfast.conf.",
                "command = \"/usr/bin/holdfast handover\"",
                "sudo systemctl restart docker"
            })
    void keepsOtherText(String text) {
        assertThat(HostCommands.adapt(text, Installation.COMPOSE)).isEqualTo(text);
    }

    /** Covers all commands except run, completion, help and version, which no message suggests. */
    @Test
    void coversDocumentedCommands() throws IOException {
        assertThat(Pattern.compile("(?m)^## ((?!run|completion|help|version)[a-z]+)")
                        .matcher(Files.readString(Path.of("../docs/reference/commands.md")))
                        .results()
                        .map(heading -> HostCommands.adapt("sudo holdfast " + heading.group(1), Installation.COMPOSE)))
                .hasSizeGreaterThan(20)
                .allMatch(command -> command.startsWith("sudo docker "));
    }

    @Test
    void avoidsComposeCommandsForContainerStartedWithDockerRun() {
        String expected = "sudo docker run -it --network host -v /etc/holdfast:/etc/holdfast --rm holdfast join cube01";

        assertThat(HostCommands.adapt("sudo holdfast join cube01", Installation.DOCKER_RUN))
                .isEqualTo(expected);
        assertThat(HostCommands.adapt(expected, Installation.DOCKER_RUN)).isEqualTo(expected);
    }

    @Test
    void dockerRunCommandMatchesReadme() throws IOException {
        assertThat(Files.readString(Path.of("../README.md"))
                        .replace("\\\n  ", "")
                        .lines())
                .contains(HostCommands.dockerRun(/* hasFile= */ false));
    }
}
