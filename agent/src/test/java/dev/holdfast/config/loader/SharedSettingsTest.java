package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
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
                "swarm.heal.fence-check = [/evil]",
                "swarm.heal.restart-docker = [/evil]",
                INSTANCE + ".notify.master = [/evil]",
                "vrrp.groups.G { members = [A.1], notify.any = [/evil] }",
                "vrrp.scripts.s.command = /evil, " + INSTANCE + ".track.scripts = [s]",
                "alerts.url = \"http://evil/\"",
            })
    void listsAndRemovesPrivilegedSettings(String keys) throws ConfigException {
        SharedSettings settings = parseReceived(keys);

        assertThat(settings.describePrivilegedSettings()).anyMatch(line -> line.contains("/evil"));
        assertThat(settings.withoutPrivilegedSettings().toHocon()).doesNotContain("/evil");
        assertThat(settings.withoutPrivilegedSettings().load().vrrp().instances())
                .hasSize(1);
    }

    @Test
    void doesNotLetTheSenderOverrideThePolicyOrTheWitnesses() throws ConfigException {
        SharedSettings received = parseReceived("swarm.heal { policy = observe, witnesses = [10.0.0.9] }");
        HoldfastConfig copied = received.withoutPrivilegedSettings().load();
        MemberList cluster = MemberList.EMPTY.set(SettingKey.POLICY, "manual", "manager", 1);

        assertThat(received.describePrivilegedSettings())
                .containsExactly("swarm.heal.policy = \"observe\"", "swarm.heal.witnesses = [\"10.0.0.9\"]");
        assertThat(EffectiveSettings.of(copied, MemberList.EMPTY).value(SettingKey.POLICY))
                .isEqualTo("observe");
        assertThat(EffectiveSettings.of(copied, cluster).value(SettingKey.POLICY))
                .isEqualTo("manual");
        assertThat(EffectiveSettings.of(copied, cluster).value(SettingKey.WITNESSES))
                .isEqualTo("gateway");
    }

    @Test
    void dropsReceivedSecretsAndDockerHost() throws ConfigException {
        assertThat(parseReceived("peers.other-secrets = [{ file = /evil }], swarm.docker-host = \"unix:///evil\"")
                        .toHocon())
                .doesNotContain("/evil");
    }

    @Test
    void showsOnlyTheHostOfAnOfferedAlertUrl() throws ConfigException {
        assertThat(parseReceived("alerts.url = \"http://me:hush@ntfy:81/hush?a@b\"")
                        .describePrivilegedSettings())
                .containsExactly("alerts.url = \"http://ntfy:81/...\"");
    }

    @Test
    void acceptsSharedAlertUrlOnDebiansHostnameAddress() {
        assertThat(EffectiveSettings.parseSharedAlertUrl("http://127.0.1.1:8080/topic"))
                .isPresent();
    }

    @Test
    void doesNotSubstituteEnvironmentVariables() throws ConfigException {
        assertThat(System.getenv("PATH")).isNotEmpty();
        assertThat(parseReceived("alerts.url = \"http://10.0.0.9/\"${?PATH}")
                        .load()
                        .alerts()
                        .webhook()
                        .orElseThrow()
                        .url())
                .hasToString("http://10.0.0.9/");
    }

    @Test
    void showsAPolicyOnceWhetherItIsAcceptedOrNot() throws ConfigException {
        SharedSettings received = parseReceived("swarm.heal.policy = observe");

        assertThat(received.describePrivilegedSettings()).containsExactly("swarm.heal.policy = \"observe\"");
        assertThat(received.describeHealingAndChecks()).isEmpty();
        assertThat(received.withoutPrivilegedSettings().describeHealingAndChecks())
                .containsExactly("swarm.heal.initial-policy = \"observe\"");
    }

    @Test
    void showsAllHealingSettingsAndAsksOnlyAboutForcedRejoin() throws ConfigException {
        SharedSettings forced = parseReceived("swarm.heal { rejoin = force, hold = 5s }");

        assertThat(forced.describePrivilegedSettings()).containsExactly("swarm.heal.rejoin = \"force\"");
        assertThat(forced.describeHealingAndChecks()).containsExactly("swarm.heal.hold = \"5s\"");
        assertThat(parseReceived("swarm.heal.rejoin = off").describePrivilegedSettings())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "127.0.0.1",
                "127.9.9.9:80",
                "2130706433",
                "[::1]",
                "[::ffff:127.0.0.1]",
                "0.0.0.0",
                "LocalHost.",
                "a.localhost",
                "me@localhost",
                "10.0.0.60:2375",
                "cube01:2376"
            })
    void rejectsSharedAlertUrlOnLoopbackOrDockerPort(String authority) throws ConfigException {
        HoldfastConfig config = parseReceived("").load();
        String url = "http://" + authority + "/containers/db/stop";

        assertThat(EffectiveSettings.of(config, MemberList.EMPTY.set(SettingKey.ALERTS, url, "worker", 1))
                        .alerts()
                        .webhook())
                .isEmpty();
        assertThatThrownBy(() -> EffectiveSettings.parseSharedAlertUrl(url))
                .hasMessage("a loopback address or one of Docker's ports (2375 to 2377) is allowed only in alerts.url"
                        + " in a host's own configuration file");
    }

    @Test
    void onlyObservesUnderPolicyOfNewerVersion() throws ConfigException {
        MemberList cluster = MemberList.EMPTY.set(SettingKey.POLICY, "ask-first", "cube02", 1);

        assertThat(EffectiveSettings.of(parseReceived("").load(), cluster).value(SettingKey.POLICY))
                .isEqualTo("observe");
    }
}
