package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.neighbors.AnnounceSchedule.Due;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Tells the neighbors that an instance's addresses are here. */
public final class Announcer implements AnnounceRateLimiter.Sender {
    /** The instance whose addresses are announced. */
    public interface Owner {
        /** The current configuration. */
        InstanceSpec spec();

        /** Its virtual addresses, including the excluded ones. */
        List<VipAddress> addresses();

        /** Whether it is MASTER and not handing over. */
        boolean isMaster();

        /** Whether another host is known to hold its addresses too. */
        boolean hasConflict();

        /** Runs work after the instance has updated its state. */
        void runEvent(Runnable work);

        /** Reports -errno of an announcement that could not be sent. */
        void announceFailed(VipAddress vip, int failure);
    }

    private final NeighborServices services;
    private final Owner instance;
    private final AnnounceSchedule schedule;

    /** The time reserved for the due refresh. */
    private long refreshAtNanos = Long.MAX_VALUE;

    /** Creates an announcer with nothing scheduled. */
    public Announcer(NeighborServices services, Owner instance) {
        this.services = services;
        this.instance = instance;
        this.schedule = new AnnounceSchedule(instance.spec().announcements());
    }

    /** Applies the instance's new spec. */
    public void configure() {
        schedule.configure(instance.spec().announcements());
    }

    /** Starts a burst for newly added addresses. */
    public void start(long now) {
        schedule.start(now);
        announceDue(now);
    }

    /**
     * Announces again because another host claimed the addresses. The first call after {@link #cancel} acts as a start.
     * Adds nothing while announcements are queued, so a rival can't make the queue grow without limit.
     */
    public void reannounce(long now) {
        if (services.rateLimiter().hasQueued(this)) {
            return;
        }
        schedule.reannounce(now);
        announceDue(now);
    }

    /** Stops all announcements, because the addresses are gone. */
    public void cancel() {
        schedule.cancel();
        refreshAtNanos = Long.MAX_VALUE;
        services.rateLimiter().forget(this);
    }

    /** When {@link #announceDue} has something to send; {@link Long#MAX_VALUE}: never. */
    public long deadlineNanos() {
        return Math.min(schedule.deadlineNanos(), refreshAtNanos);
    }

    /** Announces if it is time and the instance is MASTER. Call it during a turn of the instance. */
    public void announceDue(long now) {
        if (!instance.isMaster()) {
            cancel();
            return;
        }
        for (Due due = schedule.poll(now); due != Due.NOTHING; due = schedule.poll(now)) {
            if (due != Due.REFRESH) {
                announce(now, due == Due.INITIAL);
            } else if (refreshAtNanos == Long.MAX_VALUE) {
                refreshAtNanos = services.rateLimiter()
                        .reserveRefresh(now, instance.addresses().size());
            }
        }
        if (refreshAtNanos <= now) {
            refreshAtNanos = Long.MAX_VALUE;
            // During a conflict, a refresh would make the neighbors switch between the two hosts.
            if (!instance.hasConflict() && !services.rateLimiter().hasQueued(this)) {
                announce(now, false);
            }
        }
    }

    private void announce(long now, boolean initial) {
        AnnounceSpec settings = instance.spec().announcements();
        for (VipAddress vip : instance.addresses()) {
            long interval = switch (vip.address().family()) {
                case IPV4 -> settings.arpInterval().toNanos();
                case IPV6 -> settings.naInterval().toNanos();
            };
            services.rateLimiter()
                    .announce(
                            now,
                            initial,
                            instance.spec().deviceOf(vip),
                            new AnnounceRateLimiter.Announcement(this, vip, interval));
        }
    }

    /** The instance first checks that it is still MASTER. */
    @Override
    public int sendQueued(VipAddress vip) {
        int[] frames = {0};
        instance.runEvent(() -> frames[0] = instance.isMaster() ? send(vip) : 0);
        return frames[0];
    }

    @Override
    public int send(VipAddress vip) {
        Link link = services.network().link(instance.spec().deviceOf(vip));
        // Never announce an address that this host does not hold.
        if (link == null || link.mac() == 0 || !services.network().has(link.index(), vip.address())) {
            return 0;
        }
        int failure = send(link, vip.address());
        if (failure < 0) {
            instance.announceFailed(vip, failure);
        }
        return switch (vip.address().family()) {
            case IPV4 -> 2;
            case IPV6 -> 1;
        };
    }

    private int send(Link link, IpAddress address) {
        byte[] mac = link.macBytes();
        return switch (address.family()) {
            case IPV4 -> services.neighborSocket().announce(link.index(), mac, address);
            case IPV6 -> services.neighborSocket().advertise(link.index(), mac, address, forwards(link.name()));
        };
    }

    /**
     * Announces the host's own address. A peer that has lost this host's MAC asks only once a second, and its unicast
     * advertisements wait that long. If this fails, the peer's next question has the same effect.
     */
    public void announceSource(IpAddress source) {
        Link link = services.network().link(instance.spec().interfaceName());
        if (link != null && link.mac() != 0 && services.network().has(link.index(), source)) {
            send(link, source);
        }
    }

    /** Without the router flag, neighbors would stop using this host as their router. */
    static boolean forwards(String interfaceName) {
        try {
            return Files.readString(Path.of("/proc/sys/net/ipv6/conf", interfaceName, "forwarding"))
                    .startsWith("1");
        } catch (IOException e) {
            return false;
        }
    }
}
