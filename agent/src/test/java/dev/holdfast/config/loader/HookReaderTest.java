package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;

import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the {@code notify} section, which lists the commands to run when a VRRP instance changes state. */
class HookReaderTest {
    private static VrrpConfig load(String notify) throws ConfigException {
        return new HoconLoader(Map.of(), () -> "h")
                .load("test.conf", """
                        holdfast.vrrp {
                          script-writers = root
                          instances.VI_1 {
                            interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"]
                            notify { %s }
                          }
                        }
                        """.formatted(notify))
                .config()
                .vrrp();
    }

    @Test
    void appliesSectionUserAndTimeoutUnlessHookOverridesThem() throws ConfigException {
        NotifyConfig hooks = load("user = nobody, timeout = 1m, wait = 10s, any = [/bin/a, {command = \"/bin/b c\"}],"
                        + " stop = [{command = [/bin/d], user = root, timeout = off}]")
                .instances()
                .getFirst()
                .hooks();

        Optional<String> nobody = Optional.of("nobody");
        Optional<Duration> minute = Optional.of(Duration.ofMinutes(1));
        assertThat(hooks.any())
                .containsExactly(
                        new Hook(Command.of("/bin/a"), nobody, minute, ScriptWritePolicy.ROOT),
                        new Hook(Command.of("/bin/b", "c"), nobody, minute, ScriptWritePolicy.ROOT));
        assertThat(hooks.stop())
                .containsExactly(
                        new Hook(Command.of("/bin/d"), Optional.of("root"), Optional.empty(), ScriptWritePolicy.ROOT));
        assertThat(hooks.all()).hasSize(3);
        assertThat(hooks.maxWait()).hasSeconds(10);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            timeout = 10ms                           | timeout        | OUT_OF_RANGE
            timeout = never                          | timeout        | MALFORMED
            user = "a b"                             | user           | MALFORMED
            any = [{ user = root }]                  | any[0].command | MISSING
            any = [{ command = /bin/a, usr = root }] | any[0].usr     | UNKNOWN_KEY
            any = [{ command = a }]                  | any[0].command | MALFORMED
            """)
    void reportsInvalidHookWithItsKey(String notify, String key, FaultReason reason) {
        ConfigException error = catchThrowableOfType(ConfigException.class, () -> load(notify));

        assertThat(error.faults())
                .extracting(fault -> fault.key().orElseThrow(), ConfigFault::reason)
                .containsExactly(tuple("holdfast.vrrp.instances.VI_1.notify." + key, reason));
    }
}
