package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EffectiveSettingsTest {
    private static HoldfastConfig file(String keys) throws ConfigException {
        return HoconLoader.ofThisHost()
                .load(
                        "test",
                        "holdfast { vrrp.instances.A { interface = e, virtual-router-id = 1, addresses = [10.0.0.70] }\n"
                                + keys + "}")
                .config();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            node = a                           | POLICY    | observe          | observe
            swarm.heal.policy = guarded        | POLICY    | observe          | guarded
            node = a                           | POLICY    | eager            | guarded
            node = a                           | WITNESSES | tcp:h:1 10.0.0.1 | 10.0.0.1,tcp:h:1
            node = a                           | WITNESSES | 10.0.0.70        | gateway
            swarm.heal.witnesses = [10.0.0.2]  | WITNESSES | 10.0.0.1         | 10.0.0.2
            alerts.initial-url = "http://old/" | ALERTS    | http://new/      | http://new/
            alerts.initial-url = "http://old/" | ALERTS    | off              | off
            alerts.url = "http://own/"         | ALERTS    | http://new/      | http://own/
            node = a                           | ALERTS    | file:///etc/x    | off
            """)
    void theFileWinsAndInvalidValuesAreIgnored(String keys, SettingKey key, String shared, String used)
            throws ConfigException {
        assertThat(EffectiveSettings.of(file(keys), MemberList.EMPTY.set(key, shared, "b", 1))
                        .value(key))
                .isEqualTo(used);
    }

    @Test
    void theLaterChangeWinsEvenIfItsHostMissedOthers() throws ConfigException {
        MemberList early =
                MemberList.EMPTY.set(SettingKey.POLICY, "observe", "b", 100).set(SettingKey.POLICY, "guarded", "b", 50);
        MemberList late = MemberList.EMPTY.set(SettingKey.POLICY, "observe", "a", 200);

        assertThat(EffectiveSettings.of(file(""), early).value(SettingKey.POLICY))
                .isEqualTo("guarded");
        assertThat(early.merge(late)).isEqualTo(late.merge(early)).isEqualTo(late);
    }
}
