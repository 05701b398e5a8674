package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.report.ConfigException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a joining host can protect itself from malicious settings sent by a cluster member. The instance
 * name {@code A.1} contains a dot, to verify that key paths are quoted.
 */
class SharedSettingsTest {
    private static final String INSTANCE = "vrrp.instances.\"A.1\"";

    private static SharedSettings parseReceived(String keys) throws ConfigException {
        return SharedSettings.parse("holdfast { " + INSTANCE
                + " { interface = e, virtual-router-id = 1, addresses = [10.0.0.70] }\n" + keys + "}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "alerts.command = /evil",
                "swarm.heal.restart-engine = [/evil]",
                INSTANCE + ".notify.master = [/evil]",
                "vrrp.groups.G { members = [A.1], notify.any = [/evil] }",
                "vrrp.scripts.s.command = /evil, " + INSTANCE + ".track.scripts = [s]",
                "vrrp.files.f { file = /evil, init-value = 1 }, " + INSTANCE + ".track.files = [f]",
                "vrrp.notify.fifo = /evil"
            })
    void listsAndRemovesPrivilegedSettings(String keys) throws ConfigException {
        SharedSettings settings = parseReceived(keys);

        assertThat(settings.describePrivilegedSettings()).anyMatch(line -> line.contains("/evil"));
        assertThat(settings.withoutPrivilegedSettings().toHocon()).doesNotContain("/evil");
        assertThat(settings.withoutPrivilegedSettings().load().vrrp().instances())
                .hasSize(1);
    }

    @Test
    void dropsReceivedSecretsAndDockerHost() throws ConfigException {
        assertThat(parseReceived("peers.other-secrets = [{ file = /evil }], swarm.docker-host = \"unix:///evil\"")
                        .toHocon())
                .doesNotContain("/evil");
    }
}
