package dev.holdfast.agent.cli.init;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.loader.SharedSettings;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.wire.Authentication;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the name and settings that {@link JoinPlan} chooses for a host that joins a cluster of two: the
 * reachable member "a" with priority 200, and the unreachable member "b" with priority 150.
 */
class JoinPlanTest {
    private static final MemberList MEMBERS = MemberList.EMPTY
            .join("a", memberDetails(200, "10.0.0.1"))
            .join("b", memberDetails(150, "10.9.0.2", "10.0.0.2"));

    private static Member.Details memberDetails(int priority, String... addresses) {
        List<Integer> routerIds = List.of(7);
        return new Member.Details(List.of(addresses), PeersConfig.DEFAULT_PORT, routerIds, priority, /* signs= */ true);
    }

    /** Returns the plan for a joining host whose only interface, enp1s0, has the given address. */
    private static JoinPlan planForHostAt(String address) {
        InterfaceInfo nic = new InterfaceInfo(2, "enp1s0", true, true, List.of(VipAddress.parse(address + "/24")));
        return new JoinPlan(
                MEMBERS, List.of("a"), new HostSurvey("x", List.of(nic), Optional.empty(), List.of(), List.of()));
    }

    @ParameterizedTest
    @CsvSource({
        // The joining host's address, the requested name, whether it came from --node, and the expected name.
        "10.0.0.3, c, false, c", // the name is free
        "10.0.0.3, a, false, a-2",
        "10.0.0.3, b, false, b-2",
        "10.0.0.3, b, true, b", // replaces the unreachable member
        "10.9.0.2, b, false, b" // b itself joins again
    })
    void addsSuffixToTakenNameUnlessChosenExplicitly(
            String address, String requestedName, boolean explicit, String expectedName) throws Exception {
        assertThat(planForHostAt(address).chooseName(requestedName, explicit)).isEqualTo(expectedName);
    }

    /** The file reserves priority 120 for "c.lan". The unlisted host "d" ranks one step below that. */
    @ParameterizedTest
    @CsvSource({"c.lan, 120", "d, 110"})
    void copiesSharedSettingsAndReplacesHostSpecificOnes(String name, int priority, @TempDir Path directory)
            throws Exception {
        Files.writeString(directory.resolve("more.conf"), "holdfast.swarm.heal.policy = observe");
        Path file = Files.writeString(directory.resolve("holdfast.conf"), """
                include "more.conf"
                holdfast {
                  node = a
                  swarm.docker-host = "unix:///only/on/a.sock"
                  peers { listen = "10.0.0.1:9000", secret.file = /only/on/a, sign-adverts = always }
                  vrrp.instances."VI.1" {
                    interface = eth0, virtual-router-id = 7, addresses = ["10.0.0.70/24"], advert-interval = 2s
                    initial-state = master, priorities { a = 200, "c.lan" = 120 }
                    authentication.password = "007=x"
                    unicast { source = 10.0.0.1, peers = [{ address = 10.0.0.9, min-ttl = 250 }] }
                  }
                }
                """);
        // Member "a" shares its file without the values that apply only to itself.
        String sharedText = SharedSettings.read(
                        file, ConfigLoader.loadForCheck(file).config())
                .toHocon();
        assertThat(sharedText).doesNotContain("/only/on", "node", "10.0.0.1");

        // The joining host fills in its own values.
        HoldfastConfig adapted = planForHostAt("10.0.0.3")
                .adaptSettings(SharedSettings.parse(sharedText), name, Optional.empty(), Optional.empty())
                .load();
        InstanceSpec spec = adapted.vrrp().specs().getFirst();
        assertThat(adapted.swarm().heal().policy()).isEqualTo(RecoveryPolicy.OBSERVE);
        assertThat(adapted.peers().listen().getPort()).isEqualTo(9000);
        assertThat(spec.interfaceName()).isEqualTo("enp1s0");
        assertThat(spec.priority()).isEqualTo(priority);
        assertThat(spec.initialState()).isEqualTo(VrrpState.BACKUP);
        assertThat(spec.advertisementInterval()).hasSeconds(2);
        assertThat(spec.authentication()).isEqualTo(new Authentication.Pass("007=x"));
        // The file's peer is kept. Each member is added with its address in this subnet, and the same min-ttl.
        assertThat(((Transport.Unicast) spec.transport()).peers())
                .extracting(peer -> peer.address() + " " + peer.minHopLimit())
                .containsExactly("10.0.0.9 250", "10.0.0.1 250", "10.0.0.2 250");
    }
}
