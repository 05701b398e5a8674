package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the defaults in {@code reference.conf}. Modules that do not depend on typesafe-config have constants for some
 * of them, which must be equal. {@link DocumentedValuesTest} compares the defaults with the documentation.
 */
class ReferenceConfTest {
    private static final String MINIMAL_CONFIG = """
            holdfast.vrrp {
              instances.x { interface = eth0, virtual-router-id = 1, addresses = [{ address = "10.0.0.70/24" }] }
              scripts.x.command = /bin/true
              checks.x.http = "http://localhost/"
            }
            """;

    private static HoldfastConfig load(String extraConfig) throws ConfigException {
        return new HoconLoader(Map.of(), () -> "host")
                .load("test.conf", MINIMAL_CONFIG + extraConfig)
                .config();
    }

    @Test
    void matchesDefaultsOfVrrpEngine() throws ConfigException {
        InstanceSpec expected = InstanceSpec.builder("x", "eth0", 1)
                .addresses(List.of(VipAddress.parse("10.0.0.70/24")))
                .build();

        assertThat(load("").vrrp().specs()).containsExactly(expected);
    }

    @Test
    void matchesUnicastDefaultsOfVrrpEngine() throws ConfigException {
        InstanceSpec spec =
                load("holdfast.vrrp.instances.x.unicast {}").vrrp().specs().getFirst();

        assertThat(spec.transport()).isEqualTo(new Transport.Unicast(Optional.empty(), List.of()));
    }

    @Test
    void matchesDefaultsOfHealing() throws ConfigException {
        // The restart command is set explicitly, because its default depends on the host.
        assertThat(load("holdfast.swarm.heal.restart-docker = []").swarm().heal())
                .isEqualTo(HealConfig.defaults());
    }

    @Test
    void matchesConstantsOfConfigRecords() throws ConfigException {
        HoldfastConfig config = load("");

        assertThat(config.peers().listen().getPort()).isEqualTo(PeersConfig.DEFAULT_PORT);
        assertThat(config.vrrp().instances().getFirst().hooks()).isEqualTo(NotifyConfig.EMPTY);
    }

    @Test
    void overridesClusterSettingOnlyIfUserWroteTheKey() throws ConfigException {
        assertThat(load("").local().overridden()).isEmpty();
        assertThat(load("holdfast.swarm.heal.policy = guarded").local().overridden())
                .containsExactly(SettingKey.POLICY);
    }

    @Test
    void substitutesDefaultUnlessUserHasSetTheKey() throws ConfigException {
        String substitution = "holdfast.swarm.heal.boot-grace = ${holdfast.swarm.heal.patience}\n";

        assertThat(load(substitution)).isEqualTo(load("holdfast.swarm.heal.boot-grace = 10m"));
        assertThat(load(substitution + "holdfast.swarm.heal.patience = 7m"))
                .isEqualTo(load("holdfast.swarm.heal { boot-grace = 7m, patience = 7m }"));
    }

    @Test
    void extendsDefaultList() throws ConfigException {
        assertThat(load("holdfast.http.allowed-hosts += example.com"))
                .isEqualTo(load("holdfast.http.allowed-hosts = [example.com]"));
    }

    @Test
    void readsNetworksAndSingleAddresses() throws ConfigException {
        assertThat(load("holdfast.http.allowed-networks = [203.0.113.7, 0.0.0.0/0, \"2001:DB8::/48\"]")
                        .http()
                        .allowedNetworks())
                .map(Object::toString)
                .containsExactly("203.0.113.7/32", "0.0.0.0/0", "2001:db8:0:0:0:0:0:0/48");
        for (String invalid : new String[] {"203.0.113.0/33", "203.0.113.0/", "203.0.113", "example.com"}) {
            assertThatThrownBy(() -> load("holdfast.http.allowed-networks = [" + invalid + "]"))
                    .hasMessageContaining("allowed-networks");
        }
    }

    @Test
    void usesDefaultForExplicitNull() throws ConfigException {
        assertThat(load("holdfast.swarm.heal.policy = null")).isEqualTo(load(""));
    }

    @ParameterizedTest
    @CsvSource({
        "holdfast, holdfast",
        "holdfast-templates.instance, holdfast.vrrp.instances.x",
        "holdfast-templates.interface, holdfast.vrrp.interfaces.x",
        "holdfast-templates.script, holdfast.vrrp.scripts.x",
        "holdfast-templates.check, holdfast.vrrp.checks.x"
    })
    void containsOnlySettingsThatAreValidInUsersFile(String referencePath, String userPath) {
        String defaults = ConfigFactory.parseResources("reference.conf")
                .resolve()
                .getObject(referencePath)
                .render(ConfigRenderOptions.concise());

        assertThatCode(() -> load(userPath + " " + defaults)).doesNotThrowAnyException();
    }
}
