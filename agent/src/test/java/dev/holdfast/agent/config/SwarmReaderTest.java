package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.ManagersConfig.MaintenanceMode;
import dev.holdfast.swarm.core.config.ManagersConfig.RejoinMode;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys about the managers. */
class SwarmReaderTest {

    private static ManagersConfig load(Map<String, String> environment, String text) throws ConfigException {
        return new HoconLoader(environment, () -> "host")
                .load("f", "holdfast.swarm { " + text + " }")
                .config()
                .managers();
    }

    private static ConfigFault refused(String text) {
        return catchThrowableOfType(ConfigException.class, () -> load(Map.of(), text))
                .faults()
                .getFirst();
    }

    @Test
    void whatIsLeftOutHasItsDefault() throws Exception {
        assertThat(load(Map.of(), "")).isEqualTo(ManagersConfig.defaults());
    }

    @Test
    void allOfItIsRead() throws Exception {
        assertThat(load(Map.of(), "managers { target = 5, mode = observe, dead-after = 90s }, heal.rejoin = force"))
                .isEqualTo(new ManagersConfig(5, MaintenanceMode.OBSERVE, Duration.ofSeconds(90), RejoinMode.FORCE));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 9})
    void theNumberOfManagersIsOddAndAtMostSeven(int target) {
        assertThat(refused("managers.target = " + target).reason()).isEqualTo(FaultReason.OUT_OF_RANGE);
    }
}
