package dev.holdfast.vrrp.engine.host;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.RecordingListener;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.netlink.AddressRequest;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import dev.holdfast.vrrp.engine.status.InstanceErrorLog;
import dev.holdfast.vrrp.engine.status.SafeListener;
import dev.holdfast.vrrp.net.IpAddress;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Uses a fake kernel that accepts every change, and only delivers events when the test sends them. */
class VipKeeperTest {
    private static final long SECOND = 1_000_000_000;

    private final HostNetwork network = new HostNetwork();
    private int addResult;
    private final AddressInstaller installer = new AddressInstaller(network, new AddressInstaller.AddressTable() {
        @Override
        public int add(AddressRequest address) {
            return addResult;
        }

        @Override
        public void renew(AddressRequest address, IntConsumer result) {}

        @Override
        public Optional<NetlinkMessage.Route> route(int ifindex, IpAddress destination) {
            return Optional.empty();
        }

        @Override
        public int remove(int ifindex, IpAddress address, int prefixLength) {
            return 0;
        }
    });

    /** Only these two services are needed. */
    private HostServices services() {
        return (HostServices) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {HostServices.class},
                (_, method, _) -> switch (method.getName()) {
                    case "network" -> network;
                    case "addressInstaller" -> installer;
                    default -> null;
                });
    }

    @Test
    void noticesLossOfAddressThatRenewalHasRestored() {
        VipKeeper keeper = new VipKeeper(
                services(),
                () -> 3,
                new InstanceErrorLog(new SafeListener(new RecordingListener()), () -> "VI_1"),
                spec().build());
        keeper.acquire(0);
        assertThat(keeper.repair(SECOND, true)).isEqualTo(VipKeeper.Repair.NONE);

        network.accept(new NetlinkMessage.AddressGone(network.addresses().getFirst(), 4242));
        addResult = -Errno.EEXIST.number();
        assertThat(keeper.repair(SECOND, true)).isEqualTo(VipKeeper.Repair.RESTORED);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "4242, 2"})
    void reportsExpiryAndLaterRemovalOnceEach(int removerPort, int reports) {
        RecordingListener listener = new RecordingListener();
        VipKeeper keeper = new VipKeeper(
                services(),
                () -> 3,
                new InstanceErrorLog(new SafeListener(listener), () -> "VI_1"),
                spec().vipLifetime(Duration.ofSeconds(1)).build());
        keeper.acquire(0);
        keeper.renew(2 * SECOND);
        network.accept(new NetlinkMessage.AddressGone(network.addresses().getFirst(), removerPort));

        assertThat(keeper.repair(2 * SECOND, true)).isEqualTo(VipKeeper.Repair.RESTORED);
        assertThat(listener.errors).hasSize(reports).first().asString().contains("expired on eth0");
    }
}
