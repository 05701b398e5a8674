package dev.holdfast.vrrp.engine.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.RecordingListener;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import org.junit.jupiter.api.Test;

/** Tests which link changes are reported, and that none is reported twice. */
class LinkChangeReporterTest {
    private static final int UP = Link.IFF_UP | Link.IFF_RUNNING | Link.IFF_LOWER_UP;

    private final HostNetwork network = new HostNetwork();
    private final RecordingListener listener = new RecordingListener();
    private final LinkChangeReporter watch = new LinkChangeReporter();

    private void link(int index, String name, int flags) {
        network.accept(new NetlinkMessage.NewLink(new Link(index, name, flags, 0)));
        watch.reportChanges(network, listener);
    }

    @Test
    void reportsEachStateOnce() {
        link(2, "eth0", Link.IFF_UP);
        link(2, "eth0", UP);
        link(2, "eth0", UP | 0x1000);
        link(2, "eth0", 0);
        network.accept(new NetlinkMessage.LinkGone(2));
        watch.reportChanges(network, listener);
        watch.reportChanges(network, listener);

        assertThat(listener.links).containsExactly("eth0 NO_CARRIER", "eth0 UP", "eth0 DOWN", "eth0 ABSENT");
    }

    @Test
    void followsRecreatedOrRenamedLinkByName() {
        link(2, "eth0", UP);
        network.accept(new NetlinkMessage.LinkGone(2));
        link(3, "eth0", UP);
        assertThat(listener.links).as("the reported state never changed").containsExactly("eth0 UP");

        link(3, "lan0", UP);
        assertThat(listener.links).containsExactlyInAnyOrder("eth0 UP", "eth0 ABSENT", "lan0 UP");
    }
}
