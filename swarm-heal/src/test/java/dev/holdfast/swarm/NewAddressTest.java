package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.LocalAddresses;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hosts that come back with another address than the one by which the Swarm knows them. This one was 10.0.0.1. */
class NewAddressTest {

    @TempDir
    private Path stateDir;

    private Rig rig;

    @BeforeEach
    void theOthersAreLost() {
        rig = new Rig(stateDir);
        rig.runSeconds(30);
        rig.master();
        rig.engine = () -> Swarms.noLeader(2);
    }

    private void moved() {
        rig.local.clear();
        rig.local.addAll(List.of(Swarms.ip("10.0.0.99"), Swarms.ip("10.0.0.70")));
    }

    @Test
    void thisOneIsNotForcedAndGetsItsOldAddressBack() {
        moved();
        rig.runSeconds(3600);
        assertThat(rig.forced).isEmpty();
        HealStatus status = rig.healer.status();
        assertThat(status.plan().reasonLabel()).isEqualTo("address-changed");
        assertThat(status.diagnosis()).isNotNull();
        assertThat(status.diagnosis().steps()).first().asString().startsWith("ip addr add 10.0.0.1/24 dev eth0");
        assertThat(rig.healer.order().isDone()).isFalse();
        rig.runSeconds(10);
        assertThat(rig.forced).as("nor by an order").isEmpty();
        rig.local.add(Swarms.ip("10.0.0.1"));
        rig.runSeconds(60);
        assertThat(rig.forced).hasSize(1);
        assertThat(rig.healer.status().diagnosis()).isNull();
    }

    /** One that is alone leads without any address, and costs the next manager that joins its Swarm. */
    @Test
    void oneThatLeadsAloneIsNamedToo() {
        rig.engine = () -> Swarms.hasLeader(1, 1);
        moved();
        rig.runSeconds(30);
        assertThat(rig.healer.status().diagnosis())
                .extracting(BrokenNodeDiagnosis::reason)
                .isEqualTo(Reason.ADDRESS_CHANGED);
    }

    /** The leader's own address stays, so that they find it and join with their new ones. */
    @Test
    void whereOnlyTheOthersHaveMovedThisOneHeals() {
        rig.runSeconds(60);
        assertThat(rig.forced).hasSize(1);
    }

    /** As by hand, before anybody told: all looks well until the next manager joins. */
    @Test
    void aForceWithTheNewAddressIsFoundAfterwards() {
        moved();
        EngineInfo info = new EngineInfo("active", true, "m1", "10.0.0.99", "", List.of(), Swarms.CLUSTER);
        rig.engine = () ->
                new EngineReplies(new ApiReply.Ok<>(info), new ApiReply.Ok<>(Swarms.nodes(Swarms.managers(1, 1))));
        rig.runSeconds(30);
        HealStatus status = rig.healer.status();
        assertThat(status.plan().reasonLabel()).isEqualTo("has-leader");
        assertThat(status.diagnosis()).extracting(BrokenNodeDiagnosis::reason).isEqualTo(Reason.ADDRESS_CHANGED);
    }

    @Test
    void anAddressThatIsTranslatedOnItsWayWasNeverHere() {
        InetAddress now = Swarms.ip("10.0.0.7");
        LocalAddresses here = new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                return Set.of(now);
            }

            @Override
            public Source sourceFor(InetAddress other) {
                return new Source("eth0", now);
            }
        };
        assertThat(here.replacementFor(now)).isNull();
        assertThat(here.replacementFor(Swarms.ip("203.0.113.7"))).isNull();
        assertThat(here.replacementFor(Swarms.ip("192.168.1.7"))).isEqualTo(new LocalAddresses.Source("eth0", now));
    }
}
