package dev.holdfast.agent.cli.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.cli.init.EnvironmentSettings.Variable;
import dev.holdfast.vrrp.net.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EnvironmentSettingsTest {
    private static final String TOKEN = "a secret of more than thirty-two bytes";

    private static EnvironmentSettings read(String... namesAndValues) {
        Map<String, String> environment = new HashMap<>(Map.of(
                "HOLDFAST_VIP",
                "192.168.1.70",
                "HOLDFAST_TOKEN",
                TOKEN,
                "HOLDFAST_CONTAINER",
                "1",
                "HOSTNAME",
                "cube01"));
        for (int i = 0; i < namesAndValues.length; i += 2) {
            environment.put(namesAndValues[i], namesAndValues[i + 1]);
        }
        return EnvironmentSettings.read(environment);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                                       | is not set
            secret                                   | is too easy to guess
            aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa | is too easy to guess
            changemechangemechangemechangemechangeme | is too easy to guess
            """)
    void rejectsWeakToken(String token, String fault) {
        assertThatThrownBy(() -> read("HOLDFAST_TOKEN", token))
                .hasMessage(
                        "HOLDFAST_TOKEN " + fault
                                + ". All hosts need the same token, with at least 32 random characters. To generate one, run: openssl rand -hex 32");
    }

    @ParameterizedTest
    @CsvSource({
        "HOLDFAST_ALERT,HOLDFAST_ALERT",
        "HOLDFST_ALERTS,HOLDFST_ALERTS",
        "holdfast_vip,holdfast_vip",
        "HOLDFAST_TOKEN:secret,HOLDFAST_TOKEN..."
    })
    void rejectsMistypedVariable(String name, String shown) {
        assertThatThrownBy(() -> read(name, "x"))
                .hasMessage(
                        "unknown variable " + shown
                                + "; supported variables (each also with the suffix _FILE): HOLDFAST_VIP, HOLDFAST_TOKEN,"
                                + " HOLDFAST_INTERFACE, HOLDFAST_ALERTS, HOLDFAST_POLICY, HOLDFAST_PRIORITY, HOLDFAST_VIRTUAL_ROUTER_ID");
    }

    @Test
    void readsSameTokenFromFileAndFromQuotes(@TempDir Path directory) throws IOException {
        String file =
                Files.writeString(directory.resolve("token"), TOKEN + "\n").toString();

        assertThat(read("HOLDFAST_TOKEN", "", "HOLDFAST_TOKEN_FILE", file).values())
                .containsEntry(Variable.TOKEN, TOKEN);
        assertThat(read("HOLDFAST_TOKEN", '"' + TOKEN + '"').checksum()).isEqualTo(read().checksum());
        assertThat(read("HOLDFAST_TOKEN", TOKEN + "!").checksum()).isNotEqualTo(read().checksum());
        assertThatThrownBy(() -> read("HOLDFAST_TOKEN_FILE", file))
                .hasMessage("set only one of HOLDFAST_TOKEN and HOLDFAST_TOKEN_FILE");
        assertThatThrownBy(() -> read("HOLDFAST_TOKEN", "", "HOLDFAST_TOKEN_FILE", TOKEN))
                .hasMessage("cannot read the file named by HOLDFAST_TOKEN_FILE; mount it into the container with -v");
    }

    @Test
    void givesHostsOfOneSubnetDistinctPriorities() {
        assertThat(IntStream.rangeClosed(2, 254)
                        .map(last -> InitDefaults.priorityOf(IpAddress.parse("192.168.1." + last))))
                .doesNotHaveDuplicates()
                .allMatch(priority -> priority >= 1 && priority <= 254);
    }

    @ParameterizedTest
    @CsvSource({"HOLDFAST_TOKEN", "HOLDFAST_POLICY", "HOLDFAST_ALERTS_FILE"})
    void namesCommentOrCarriageReturnInValue(String name) {
        assertThatThrownBy(() -> read(name, TOKEN + " # secret"))
                .hasMessageStartingWith(name + " ends with a comment")
                .hasMessageNotContaining(TOKEN);
        assertThatThrownBy(() -> read(name, TOKEN + "\rHOLDFAST_PRIORITY=1"))
                .hasMessageStartingWith(name + " contains a carriage return")
                .hasMessageNotContaining(TOKEN);
    }

    @Test
    void ignoresByteOrderMarkAndCrlf(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "\uFEFF" + TOKEN + "\r\n");

        assertThat(read("HOLDFAST_TOKEN", "\r", "HOLDFAST_TOKEN_FILE", file + "\r")
                        .values())
                .containsEntry(Variable.TOKEN, TOKEN);
    }
}
