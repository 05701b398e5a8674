package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.report.ConfigException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedSettingsTest {
    private static SharedSettings received(String keys) throws ConfigException {
        return SharedSettings.parse(
                "holdfast { vrrp.instances.\"A.1\" { interface = e, virtual-router-id = 1, addresses = [10.0.0.70] }\n"
                        + keys.replace("ROUTER", "vrrp.instances.\"A.1\"") + "}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "alerts.command = /evil",
                "swarm.heal.restart-engine = [/evil]",
                "ROUTER.notify.master = [/evil]",
                "vrrp.groups.G { members = [A.1], notify.any = [/evil] }",
                "vrrp.scripts.s.command = /evil, ROUTER.track.scripts = [s]",
                "vrrp.files.f { file = /evil, init-value = 1 }, ROUTER.track.files = [f]",
                "vrrp.notify.fifo = /evil"
            })
    void whatActsAsRootIsShownAndCanBeLeftOut(String keys) throws ConfigException {
        SharedSettings settings = received(keys);

        assertThat(settings.commands()).anyMatch(line -> line.contains("/evil"));
        assertThat(settings.withoutCommands().text()).doesNotContain("/evil");
        assertThat(settings.withoutCommands().load().vrrp().instances()).hasSize(1);
    }

    @Test
    void aMemberCannotChooseThisHostsTokenOrEngine() throws ConfigException {
        assertThat(received("peers.other-secrets = [{ file = /evil }], swarm.docker-host = \"unix:///evil\"")
                        .text())
                .doesNotContain("/evil");
    }
}
