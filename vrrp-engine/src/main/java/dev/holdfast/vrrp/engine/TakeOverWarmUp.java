package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.advertisement.AdvertisementDispatcher;
import dev.holdfast.vrrp.engine.advertisement.Sockets;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.host.AddressInstaller;
import dev.holdfast.vrrp.engine.host.ArpSettings;
import dev.holdfast.vrrp.engine.host.HostNetwork;
import dev.holdfast.vrrp.engine.host.SecondaryPromotion;
import dev.holdfast.vrrp.engine.loop.DeadlineQueue;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.neighbors.AddressClaimSocket;
import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter;
import dev.holdfast.vrrp.engine.neighbors.NeighborSendSocket;
import dev.holdfast.vrrp.engine.netlink.AddressRequest;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.raw.SendBatch;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.SafeListener;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.AdvertisementWriter;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntConsumer;

/**
 * Runs dummy failovers, so that the code for the first real one is loaded, compiled and in memory. It uses a real
 * instance on a link that does not exist. Every system call is made, but the kernel refuses those with an effect: no
 * packet leaves and no address changes. It can run on any thread.
 */
final class TakeOverWarmUp implements AutoCloseable {
    /** No real interface has such a high index. */
    private static final int MISSING_IFINDEX = Integer.MAX_VALUE;

    /** The loopback, which has index 1 in every network namespace. The dummy sockets bind to it. */
    private static final int LOOPBACK = 1;

    private static final int NO_TIMER = -1;

    private static final String LINK = "rehearsal";
    private static final long MAC = 0x02_00_00_00_00_01L;
    private static final int VRID = 1;
    private static final int PRIORITY = 100;
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The routers of one family, with addresses reserved for documentation. */
    private record Scenario(VrrpVersion version, IpAddress self, IpAddress other, VipAddress vip) {
        private static final List<Scenario> ALL = List.of(
                new Scenario(
                        VrrpVersion.V2,
                        IpAddress.parse("192.0.2.1"),
                        IpAddress.parse("192.0.2.2"),
                        VipAddress.parse("192.0.2.3/32")),
                new Scenario(
                        VrrpVersion.V3,
                        IpAddress.parse("fe80::1"),
                        IpAddress.parse("fe80::2"),
                        VipAddress.parse("2001:db8::3/128")));

        IpFamily family() {
            return self.family();
        }

        InstanceSpec spec() {
            return InstanceSpec.builder(LINK, LINK, VRID)
                    .version(version)
                    .family(family())
                    .priority(PRIORITY)
                    .advertisementInterval(INTERVAL)
                    .addresses(List.of(vip))
                    .transport(new Transport.Unicast(Optional.of(self), List.of(other)))
                    .build();
        }
    }

    private final Scenario scenario;
    private final Arena arena = Arena.ofConfined();
    private final DeadlineQueue deadlines = new DeadlineQueue(0, () -> 0);
    private final MemorySegment timerSetting = arena.allocate(Layouts.ITIMERSPEC);
    private final ByteBuffer higherPriorityAdvertisement;
    private final NetlinkClient netlink;
    private final SendBatch outbox;
    private final NeighborSendSocket arp;
    private final AdvertisementDispatcher dispatcher;
    private final Instance instance;

    /**
     * Uses the caller's sockets, which must receive nothing.
     *
     * @throws SystemCallException if the kernel refuses another socket
     */
    private TakeOverWarmUp(Scenario scenario, Function<Libc, Sockets> sockets) {
        this.scenario = scenario;
        this.higherPriorityAdvertisement = peerAdvertisement(scenario);
        Libc libc = new Libc(arena);
        this.netlink = new NetlinkClient(libc, arena);
        try {
            this.arp = new NeighborSendSocket(libc, arena);
        } catch (RuntimeException e) {
            netlink.close();
            arena.close();
            throw e;
        }
        this.outbox = new SendBatch(libc, arena);
        HostNetwork network = new HostNetwork();
        EngineServices services = new EngineServices(
                libc,
                deadlines,
                (_, _) -> () -> {},
                sockets.apply(libc),
                outbox,
                network,
                new AddressInstaller(network, new DummyAddressTable()),
                new SecondaryPromotion(netlink),
                arp,
                new AnnounceRateLimiter(deadlines),
                netlink,
                new ArpSettings(netlink),
                new SafeListener(new EngineListener() {}),
                (_, _) -> false);
        network.accept(new NetlinkMessage.NewLink(
                new Link(MISSING_IFINDEX, LINK, Link.IFF_UP | Link.IFF_RUNNING | Link.IFF_LOWER_UP, MAC)));
        network.accept(new NetlinkMessage.NewAddress(new HostAddress(MISSING_IFINDEX, scenario.self, 128, 0, 0, 0)));
        this.dispatcher = new AdvertisementDispatcher(services, LINK, scenario.family());
        this.instance = new Instance(services, dispatcher, scenario.spec());
        dispatcher.attach(instance);
        instance.start();
    }

    /**
     * Runs the given number of failovers in each family.
     *
     * @return how many succeeded
     * @throws SystemCallException if the kernel refuses a socket
     */
    static int run(int failovers) {
        return run(failovers, LoopbackSockets::new);
    }

    /** Skips a family without sockets: no real failover can use it either. */
    static int run(int failovers, Function<Libc, Sockets> sockets) {
        int succeeded = 0;
        for (Scenario scenario : Scenario.ALL) {
            try (TakeOverWarmUp warmUp = new TakeOverWarmUp(scenario, sockets)) {
                succeeded += warmUp.runFailovers(failovers);
            }
        }
        return succeeded;
    }

    private int runFailovers(int failovers) {
        int succeeded = 0;
        while (succeeded < failovers && takeOver()) {
            succeeded++;
            returnToBackup();
            warmUpTimerCalls();
        }
        return succeeded;
    }

    /** Also warms up the event loop's calls: a method handle is recompiled after many calls, which takes 1 ms. */
    private void warmUpTimerCalls() {
        EngineLoop.now();
        Libc.timerfdSettime(NO_TIMER, 0, timerSetting);
    }

    /**
     * Becomes MASTER.
     *
     * @return false if it already was MASTER or has no sockets
     */
    private boolean takeOver() {
        if (instance.router().state() != VrrpState.BACKUP) {
            return false;
        }
        deadlines.expireDue(instance.router().deadlineNanos());
        return instance.isMaster();
    }

    /** Advertises as MASTER, then receives an advertisement of a higher priority. */
    private void returnToBackup() {
        long now = instance.router().deadlineNanos();
        deadlines.expireDue(now);
        outbox.flush();
        instance.received(
                now,
                now,
                new Datagram(
                        LOOPBACK,
                        scenario.other.high(),
                        scenario.other.low(),
                        scenario.self.high(),
                        scenario.self.low(),
                        Advertisement.HOP_LIMIT,
                        higherPriorityAdvertisement.rewind()));
    }

    private record Datagram(
            int ifindex,
            long sourceHigh,
            long sourceLow,
            long destinationHigh,
            long destinationLow,
            int hopLimit,
            ByteBuffer datagram)
            implements ReceivedDatagram {}

    @Override
    public void close() {
        instance.stop();
        dispatcher.close();
        netlink.close();
        arp.close();
        arena.close();
    }

    private static ByteBuffer peerAdvertisement(Scenario scenario) {
        Advertisement advertisement = scenario.spec().advertisement(PRIORITY + 1);
        ByteBuffer bytes = ByteBuffer.allocateDirect(AdvertisementWriter.length(advertisement));
        AdvertisementWriter.encode(advertisement, scenario.other, scenario.self, bytes);
        return bytes;
    }

    /** Real sockets on the loopback; they drop everything or are never read. */
    private record LoopbackSockets(Libc libc) implements Sockets {
        @Override
        public RawSocket raw(IpFamily family, int ifindex) {
            return RawSocket.openToSend(libc, family, LOOPBACK);
        }

        @Override
        public RawSocket ownerAdvertisements(int ifindex, Collection<IpAddress> sources) {
            return Sockets.of(libc).ownerAdvertisements(LOOPBACK, sources);
        }

        @Override
        public AddressClaimSocket claims(IpFamily family, int ifindex) {
            return Sockets.of(libc).claims(family, LOOPBACK);
        }
    }

    /** The kernel refuses every change, but the instance sees success. */
    private final class DummyAddressTable implements AddressInstaller.AddressTable {
        @Override
        public int add(AddressRequest address) {
            netlink.addAddress(address);
            return 0;
        }

        @Override
        public void renew(AddressRequest address, IntConsumer result) {
            netlink.renewAddress(address);
        }

        @Override
        public int remove(int ifindex, IpAddress address, int prefixLength) {
            netlink.removeAddress(ifindex, address, prefixLength);
            return 0;
        }
    }
}
