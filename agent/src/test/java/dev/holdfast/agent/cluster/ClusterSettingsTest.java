package dev.holdfast.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import org.junit.jupiter.api.Test;

class ClusterSettingsTest {

    @Test
    void warnsOnlyIfTheInitialPolicyIsNotInEffect() throws ConfigException {
        String text = """
                holdfast.vrrp.instances.A { interface = e, virtual-router-id = 1, addresses = [10.0.0.70] }
                holdfast.swarm.heal.initial-policy = manual
                """;
        HoldfastConfig file = HoconLoader.ofThisHost().load("test", text).config();
        MemberList guarded = MemberList.EMPTY.set(SettingKey.POLICY, "guarded", "b", 100);

        assertThat(ClusterSettings.findPolicyWarning(EffectiveSettings.of(file, MemberList.EMPTY)))
                .isEmpty();
        assertThat(ClusterSettings.findPolicyWarning(EffectiveSettings.of(file, guarded)))
                .contains("The policy in effect is guarded, not this host's initial policy manual"
                        + " (swarm.heal.initial-policy or HOLDFAST_POLICY)."
                        + " To change it on all hosts, run: sudo holdfast set policy manual");
    }
}
