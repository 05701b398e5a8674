package dev.holdfast.agent.failover.vrrp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when the listener is notified that this host has become, or has stopped being, MASTER of any instance. */
class MasterStateTrackerTest {

    private final List<String> notifications = new ArrayList<>();
    private final MasterStateTracker tracker = new MasterStateTracker();

    private void recordNotification(boolean master) {
        notifications.add(master ? "MASTER" : "not MASTER");
    }

    @Test
    void notifiesOnlyForFirstAndLastMasterInstance() {
        tracker.setListener(this::recordNotification);
        enter("eth0", VrrpState.BACKUP);
        enter("eth0", VrrpState.MASTER);
        enter("eth1", VrrpState.MASTER);
        enter("eth0", VrrpState.FAULT);
        assertThat(notifications).as("eth1 is still MASTER").containsExactly("not MASTER", "MASTER");

        enter("eth1", VrrpState.BACKUP);
        assertThat(notifications).containsExactly("not MASTER", "MASTER", "not MASTER");

        enter("eth0", VrrpState.BACKUP);
        enter("eth0", VrrpState.MASTER);
        enter("eth0", VrrpState.INIT);
        assertThat(notifications).containsExactly("not MASTER", "MASTER", "not MASTER", "MASTER", "not MASTER");
    }

    @Test
    void sendsCurrentStateToNewListener() {
        enter("eth0", VrrpState.MASTER);
        tracker.setListener(this::recordNotification);
        assertThat(notifications).containsExactly("MASTER");
    }

    @Test
    void doesNotNotifyRemovedListener() {
        tracker.setListener(this::recordNotification);
        tracker.removeListener();
        enter("eth0", VrrpState.MASTER);
        assertThat(notifications).containsExactly("not MASTER");
    }

    private void enter(String interfaceName, VrrpState state) {
        tracker.onStateEntered(new RouterId(interfaceName, IpFamily.IPV4, 51, 0), state);
    }
}
