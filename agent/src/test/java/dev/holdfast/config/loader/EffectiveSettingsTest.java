package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a host's own file is combined with the cluster-wide settings, which the member list replicates. */
class EffectiveSettingsTest {
    private static HoldfastConfig loadFile(String keys) throws ConfigException {
        return HoconLoader.ofThisHost()
                .load(
                        "test",
                        "holdfast { vrrp.instances.A { interface = e, virtual-router-id = 1, addresses = [10.0.0.70] }\n"
                                + keys + "}")
                .config();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # line in the host's file          | setting   | cluster's value  | effective value
            node = a                           | POLICY    | observe          | observe
            swarm.heal.policy = guarded        | POLICY    | observe          | guarded
            node = a                           | POLICY    | eager            | observe
            node = a                           | POLICY    | manual           | manual
            swarm.heal.policy = manual         | POLICY    | guarded          | manual
            swarm.heal.initial-policy = manual | POLICY    | guarded          | guarded
            node = a                           | WITNESSES | tcp:h:1 10.0.0.1 | 10.0.0.1,tcp:h:1
            node = a                           | WITNESSES | 10.0.0.70        | gateway
            swarm.heal.witnesses = [10.0.0.2]  | WITNESSES | 10.0.0.1         | 10.0.0.2
            alerts.initial-url = "http://old/" | ALERTS    | http://new/      | http://new/
            alerts.initial-url = "http://old/" | ALERTS    | off              | off
            alerts.url = "http://own/"         | ALERTS    | http://new/      | http://own/
            node = a                           | ALERTS    | file:///etc/x    | off
            """)
    void prefersLocalFileAndIgnoresInvalidClusterValues(
            String keys, SettingKey key, String clusterValue, String expected) throws ConfigException {
        assertThat(EffectiveSettings.of(loadFile(keys), MemberList.EMPTY.set(key, clusterValue, "b", 1))
                        .value(key))
                .isEqualTo(expected);
    }

    @Test
    void usesAndPublishesInitialPolicyUntilClusterHasOne() throws ConfigException {
        HoldfastConfig file = loadFile("swarm.heal.initial-policy = manual");

        assertThat(EffectiveSettings.of(file, MemberList.EMPTY).value(SettingKey.POLICY))
                .isEqualTo("manual");
        assertThat(file.local().initialValues()).isEqualTo(Map.of(SettingKey.POLICY, "manual"));
    }

    @Test
    void prefersLatestChangeEvenIfItsHostMissedEarlierOnes() throws ConfigException {
        // The last two arguments are the host and its clock. Host b's clock jumps back between its two changes.
        MemberList changedOnB =
                MemberList.EMPTY.set(SettingKey.POLICY, "observe", "b", 100).set(SettingKey.POLICY, "guarded", "b", 50);
        MemberList changedLaterOnA = MemberList.EMPTY.set(SettingKey.POLICY, "observe", "a", 200);

        assertThat(EffectiveSettings.of(loadFile(""), changedOnB).value(SettingKey.POLICY))
                .isEqualTo("guarded");
        assertThat(changedOnB.merge(changedLaterOnA))
                .isEqualTo(changedLaterOnA.merge(changedOnB))
                .isEqualTo(changedLaterOnA);
    }

    @ParameterizedTest
    @CsvSource({"'', observe", "guarded, manual", "manual, manual", "observe, observe"})
    void neverForcesWithUnreliableSettings(String stored, String expected) throws ConfigException {
        HoldfastConfig file = HoconLoader.ofThisHost()
                .load(
                        "test",
                        "holdfast.vrrp.instances.A { interface = e, virtual-router-id = 1, addresses = [10.0.0.70] }")
                .config();
        MemberList list = stored.isEmpty() ? MemberList.EMPTY : MemberList.EMPTY.set(SettingKey.POLICY, stored, "b", 1);

        assertThat(EffectiveSettings.ofUnreliable(file, list).value(SettingKey.POLICY))
                .isEqualTo(expected);
    }
}
