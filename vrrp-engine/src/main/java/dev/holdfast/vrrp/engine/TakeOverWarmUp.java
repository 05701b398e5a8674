package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.advert.AdvertDispatcher;
import dev.holdfast.vrrp.engine.advert.Sockets;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.host.AddressInstaller;
import dev.holdfast.vrrp.engine.host.ArpSettings;
import dev.holdfast.vrrp.engine.host.HostNetwork;
import dev.holdfast.vrrp.engine.host.SecondaryPromotion;
import dev.holdfast.vrrp.engine.loop.DeadlineQueue;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.neighbours.AddressClaimSocket;
import dev.holdfast.vrrp.engine.neighbours.AnnounceRateLimiter;
import dev.holdfast.vrrp.engine.neighbours.ArpSocket;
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
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.AdvertisementWriter;
import dev.holdfast.vrrp.wire.RejectReason;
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
 * Runs dummy take-overs, so that the code for the first real one is loaded, compiled and in memory. It uses a real
 * instance on a link that does not exist. Every system call is made, but the kernel refuses those with an effect: no
 * packet leaves and no address changes. It can run on any thread.
 */
final class TakeOverWarmUp implements AutoCloseable {
    /** No real interface has such a high index. */
    private static final int NOWHERE = Integer.MAX_VALUE;

    /** Where sockets that are to hear nothing are bound to; the first interface of each network namespace. */
    private static final int LOOPBACK = 1;

    private static final int NO_TIMER = -1;

    private static final String LINK = "rehearsal";
    private static final long MAC = 0x02_00_00_00_00_01L;
    private static final int VRID = 1;
    private static final int PRIORITY = 100;
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The routers of one family, with addresses reserved for documentation. */
    private record Scene(VrrpVersion version, IpAddress self, IpAddress other, VipAddress vip) {
        private static final List<Scene> ALL = List.of(
                new Scene(
                        VrrpVersion.V2,
                        IpAddress.parse("192.0.2.1"),
                        IpAddress.parse("192.0.2.2"),
                        VipAddress.parse("192.0.2.3/32")),
                new Scene(
                        VrrpVersion.V3,
                        IpAddress.parse("fe80::1"),
                        IpAddress.parse("fe80::2"),
                        VipAddress.parse("2001:db8::3/128")));

        IpFamily family() {
            return self.family();
        }

        /** Unicast, because joining a group needs a real link. */
        InstanceSpec spec() {
            return InstanceSpec.builder(LINK, LINK, VRID)
                    .version(version)
                    .family(family())
                    .priority(PRIORITY)
                    .advertInterval(INTERVAL)
                    .addresses(List.of(vip))
                    .transport(new Transport.Unicast(Optional.of(self), List.of(other)))
                    .build();
        }
    }

    private final Scene scene;
    private final Arena arena = Arena.ofConfined();
    private final DeadlineQueue deadlines = new DeadlineQueue(0, () -> 0);
    private final MemorySegment timerSetting = arena.allocate(Layouts.ITIMERSPEC);
    private final ByteBuffer higher;
    private final NetlinkClient requests;
    private final SendBatch outbox;
    private final ArpSocket arp;
    private final AdvertDispatcher port;
    private final Instance instance;

    /**
     * With sockets that hear nothing; those are the caller's.
     *
     * @throws SystemCallException if the kernel refuses another socket
     */
    private TakeOverWarmUp(Scene scene, Function<Libc, Sockets> sockets) {
        this.scene = scene;
        this.higher = advertOfTheOther(scene);
        Libc libc = new Libc(arena);
        this.requests = new NetlinkClient(libc, arena);
        try {
            this.arp = new ArpSocket(libc, arena);
        } catch (RuntimeException e) {
            requests.close();
            arena.close();
            throw e;
        }
        this.outbox = new SendBatch(libc, arena);
        HostNetwork network = new HostNetwork();
        EngineServices host = new EngineServices(
                libc,
                deadlines,
                (_, _) -> () -> {},
                sockets.apply(libc),
                outbox,
                network,
                new AddressInstaller(network, new NoAddressStays()),
                new SecondaryPromotion(requests),
                arp,
                new AnnounceRateLimiter(deadlines),
                requests,
                new ArpSettings(requests),
                new SafeListener(new NobodyToTell()),
                (_, _) -> false);
        network.accept(new NetlinkMessage.LinkIs(
                new Link(NOWHERE, LINK, Link.IFF_UP | Link.IFF_RUNNING | Link.IFF_LOWER_UP, MAC)));
        network.accept(new NetlinkMessage.AddressIs(new HostAddress(NOWHERE, scene.self, 128, 0, 0, 0)));
        this.port = new AdvertDispatcher(host, LINK, scene.family());
        this.instance = new Instance(host, port, scene.spec());
        port.attach(instance);
        instance.start();
    }

    /**
     * Runs the given number of take-overs in each family.
     *
     * @return how many succeeded
     * @throws SystemCallException if the kernel refuses a socket
     */
    static int run(int takeOvers) {
        return run(takeOvers, NobodyToHear::new);
    }

    /** Skip a family without sockets: no real take-over can use it either. */
    static int run(int takeOvers, Function<Libc, Sockets> sockets) {
        int came = 0;
        for (Scene scene : Scene.ALL) {
            try (TakeOverWarmUp rehearsal = new TakeOverWarmUp(scene, sockets)) {
                came += rehearsal.play(takeOvers);
            }
        }
        return came;
    }

    private int play(int takeOvers) {
        int came = 0;
        while (came < takeOvers && takeOver()) {
            came++;
            giveBack();
            keepTime();
        }
        return came;
    }

    /** Also warms up the event loop's calls: a method handle is recompiled after many calls, which takes 1 ms. */
    private void keepTime() {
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

    /** Advertises as MASTER, and then hears of a better one. */
    private void giveBack() {
        long now = instance.router().deadlineNanos();
        deadlines.expireDue(now);
        outbox.flush();
        instance.received(
                now,
                now,
                new Datagram(
                        LOOPBACK,
                        scene.other.high(),
                        scene.other.low(),
                        scene.self.high(),
                        scene.self.low(),
                        Advertisement.HOP_LIMIT,
                        higher.rewind()));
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
        port.close();
        requests.close();
        arp.close();
        arena.close();
    }

    private static ByteBuffer advertOfTheOther(Scene scene) {
        Advertisement advert = scene.spec().advertisement(PRIORITY + 1);
        ByteBuffer bytes = ByteBuffer.allocateDirect(AdvertisementWriter.length(advert));
        AdvertisementWriter.encode(advert, scene.other, scene.self, bytes);
        return bytes;
    }

    /** Real sockets, on the loopback: they let nothing in, or are never asked. */
    private record NobodyToHear(Libc libc) implements Sockets {
        @Override
        public RawSocket raw(IpFamily family, int ifindex) {
            return RawSocket.openToSend(libc, family, LOOPBACK);
        }

        @Override
        public RawSocket held(int ifindex, Collection<IpAddress> sources) {
            return Sockets.of(libc).held(LOOPBACK, sources);
        }

        @Override
        public AddressClaimSocket claims(IpFamily family, int ifindex) {
            return Sockets.of(libc).claims(family, LOOPBACK);
        }
    }

    /** The kernel refuses all of it; to the instance it looks as if it had not. */
    private final class NoAddressStays implements AddressInstaller.AddressTable {
        @Override
        public int add(AddressRequest address) {
            requests.addAddress(address);
            return 0;
        }

        @Override
        public void renew(AddressRequest address, IntConsumer result) {
            requests.renewAddress(address);
        }

        @Override
        public int remove(int ifindex, IpAddress address, int prefixLength) {
            requests.removeAddress(ifindex, address, prefixLength);
            return 0;
        }
    }

    private static final class NobodyToTell implements EngineListener {
        @Override
        public void stateChanged(
                InstanceSpec instance, VrrpState from, VrrpState to, TransitionReason reason, String detail) {}

        @Override
        public void groupChanged(String group, VrrpState from, VrrpState to) {}

        @Override
        public void rejected(String instance, RejectReason reason, String detail) {}

        @Override
        public void vipConflict(InstanceSpec instance, VipConflict conflict) {}

        @Override
        public void vipConflictEnded(InstanceSpec instance, VipConflict conflict) {}

        @Override
        public void trouble(String instance, String message) {}
    }
}
