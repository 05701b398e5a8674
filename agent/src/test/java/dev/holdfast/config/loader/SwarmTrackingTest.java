package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.config.TrackConfig.SwarmTracking;
import dev.holdfast.config.report.ConfigException;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the key {@code track.swarm}, which makes a VRRP instance depend on the health of the local Swarm node. */
class SwarmTrackingTest {
    private static Optional<SwarmTracking> read(String value, String extraConfig) throws ConfigException {
        String config = """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0
                  virtual-router-id = 51
                  addresses = ["10.0.0.70/24"]
                  track.swarm = %s
                }
                %s
                """.formatted(value, extraConfig);
        return new HoconLoader(Map.of(), () -> "host")
                .load("test.conf", config)
                .config()
                .vrrp()
                .instances()
                .getFirst()
                .track()
                .swarm();
    }

    @Test
    void readsOffOnAndAuto() throws ConfigException {
        assertThat(read("off", "")).isEmpty();
        assertThat(read("on", "")).contains(SwarmTracking.ON);
        assertThat(read("auto", "")).contains(SwarmTracking.AUTO);
        assertThat(read("auto", "holdfast.swarm.enabled = false")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"maybe", "{ weight = -5 }"})
    void rejectsInvalidValue(String value) {
        assertThatThrownBy(() -> read(value, ""))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.faults())
                                .anySatisfy(fault ->
                                        assertThat(fault.message()).contains("track.swarm", "auto, on or off")));
    }

    @Test
    void rejectsTrackingWhenSwarmIsDisabled() {
        assertThatThrownBy(() -> read("on", "holdfast.swarm.enabled = false"))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.faults())
                                .singleElement()
                                .satisfies(fault ->
                                        assertThat(fault.message()).contains("swarm.enabled", "tracks the Swarm")));
    }
}
