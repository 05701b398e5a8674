package dev.holdfast.agent.vrrp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MasterStateTrackerTest {

    private final List<String> heard = new ArrayList<>();
    private final MasterStateTracker mastership = new MasterStateTracker();

    private void hear(boolean master) {
        heard.add(master ? "MASTER" : "not MASTER");
    }

    @Test
    void masterOfAnyInstanceCountsFromTheFirstToTheLast() {
        mastership.setListener(this::hear);
        enter("eth0", VrrpState.BACKUP);
        enter("eth0", VrrpState.MASTER);
        enter("eth1", VrrpState.MASTER);
        enter("eth0", VrrpState.FAULT);
        enter("eth1", VrrpState.BACKUP);
        enter("eth0", VrrpState.BACKUP);
        enter("eth0", VrrpState.MASTER);
        enter("eth0", VrrpState.INIT);
        assertThat(heard).containsExactly("not MASTER", "MASTER", "not MASTER", "MASTER", "not MASTER");
    }

    @Test
    void aLateFollowerHearsThePresentState() {
        enter("eth0", VrrpState.MASTER);
        mastership.setListener(this::hear);
        assertThat(heard).containsExactly("MASTER");
    }

    @Test
    void whoNoLongerFollowsHearsNothing() {
        mastership.setListener(this::hear);
        mastership.removeListener();
        enter("eth0", VrrpState.MASTER);
        assertThat(heard).containsExactly("not MASTER");
    }

    private void enter(String interfaceName, VrrpState state) {
        mastership.entered(new RouterId(interfaceName, IpFamily.IPV4, 51, 0), state);
    }
}
