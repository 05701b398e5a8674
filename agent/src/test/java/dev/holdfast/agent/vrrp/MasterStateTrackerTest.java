package dev.holdfast.agent.vrrp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class MasterStateTrackerTest {
    private final AtomicLong clock = new AtomicLong();
    private final List<String> heard = new ArrayList<>();
    private final MasterStateTracker mastership = new MasterStateTracker(clock::get);

    private void hear(OptionalLong since) {
        heard.add(since.isPresent() ? "MASTER since " + since.getAsLong() : "not MASTER");
    }

    @Test
    void masterOfAnyInstanceCountsFromTheFirstToTheLast() {
        mastership.setListener(this::hear);
        enter(10, "eth0", VrrpState.BACKUP);
        enter(20, "eth0", VrrpState.MASTER);
        enter(30, "eth1", VrrpState.MASTER);
        enter(40, "eth0", VrrpState.FAULT);
        enter(50, "eth1", VrrpState.BACKUP);
        enter(60, "eth0", VrrpState.BACKUP);
        enter(70, "eth0", VrrpState.MASTER);
        enter(80, "eth0", VrrpState.INIT);
        assertThat(heard)
                .containsExactly("not MASTER", "MASTER since 20", "not MASTER", "MASTER since 70", "not MASTER");
    }

    @Test
    void aLateFollowerHearsSinceWhen() {
        enter(20, "eth0", VrrpState.MASTER);
        clock.set(500);
        mastership.setListener(this::hear);
        assertThat(heard).containsExactly("MASTER since 20");
    }

    @Test
    void whoNoLongerFollowsHearsNothing() {
        mastership.setListener(this::hear);
        mastership.removeListener();
        enter(20, "eth0", VrrpState.MASTER);
        assertThat(heard).containsExactly("not MASTER");
    }

    private void enter(long now, String interfaceName, VrrpState state) {
        clock.set(now);
        mastership.entered(new RouterId(interfaceName, IpFamily.IPV4, 51), state);
    }
}
