package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter.Announcement;
import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter.Priority;
import dev.holdfast.vrrp.engine.neighbors.AnnounceSchedule.Due;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Announces an instance's VIPs to the neighbors, at the times that its {@link AnnounceSchedule} determines. */
public final class Announcer implements AnnounceRateLimiter.Sender {
    /** The instance whose addresses are announced. */
    public interface Owner {
        /** Returns the current configuration. */
        InstanceSpec spec();

        /** Returns the instance's VIPs, including the excluded ones. */
        List<VipAddress> addresses();

        /** Returns whether the instance is MASTER and is not handing over. */
        boolean isMaster();

        /** Returns whether another host is known to be using one of the VIPs. */
        boolean hasConflict();

        /** Runs the work as an event of the instance, which first checks whether it is still MASTER. */
        void runEvent(Runnable work);

        /** Reports that an announcement failed with the given negated errno. */
        void announceFailed(VipAddress vip, int failure);
    }

    private final NeighborServices services;
    private final Owner instance;
    private final AnnounceSchedule schedule;

    /** The VIPs that have had their first announcement since the instance became MASTER. */
    private final Set<VipAddress> announced = new HashSet<>();

    /** The time that the rate limiter has assigned to the pending refresh, or {@link Long#MAX_VALUE} for none. */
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
        // The new bursts replace the queued ones, so a VIP that keeps disappearing cannot make the queue grow.
        services.rateLimiter().forgetRoutine(this);
        schedule.start(now);
        announceDue(now);
    }

    /**
     * Announces again because another host claimed the addresses. The first call after {@link #cancel} acts as a start.
     * While announcements are queued, each VIP is only announced once more, so a rival cannot make the queue grow
     * without limit.
     */
    public void reannounce(long now) {
        if (services.rateLimiter().hasQueued(this)) {
            if (instance.isMaster() && instance.spec().announcements().lowerPriorityRepeat() > 0) {
                announce(now, /* initial= */ true);
            }
            return;
        }
        schedule.reannounce(now);
        announceDue(now);
    }

    /** Stops all announcements, because the addresses are gone. */
    public void cancel() {
        schedule.cancel();
        announced.clear();
        refreshAtNanos = Long.MAX_VALUE;
        services.rateLimiter().forget(this);
    }

    /** Returns when {@link #announceDue} has something to send, or {@link Long#MAX_VALUE} for never. */
    public long deadlineNanos() {
        return Math.min(schedule.deadlineNanos(), refreshAtNanos);
    }

    /** Sends the announcements that are due, if the instance is MASTER. Call this within {@link Owner#runEvent}. */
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
                announce(now, /* initial= */ false);
            }
        }
    }

    private void announce(long now, boolean initial) {
        for (VipAddress vip : instance.addresses()) {
            Priority priority = Priority.ROUTINE;
            if (initial) {
                priority = announced.add(vip) ? Priority.FIRST : Priority.URGENT;
            }
            services.rateLimiter()
                    .announce(
                            now, priority, instance.spec().deviceOf(vip), Announcement.of(this, vip, instance.spec()));
        }
    }

    @Override
    public int sendQueued(VipAddress vip) {
        // The array carries the result out of the lambda.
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
            case IPV4 -> 2; // A gratuitous ARP is sent as a request and as a reply.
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
     * Announces the host's own address, so that unicast peers can reach it immediately. A peer that has lost this
     * host's MAC address only repeats its request once per second, and its advertisements are delayed until then. A
     * failure is ignored, because that request has the same effect.
     */
    public void announceSource(IpAddress source) {
        Link link = services.network().link(instance.spec().interfaceName());
        if (link != null && link.mac() != 0 && services.network().has(link.index(), source)) {
            send(link, source);
        }
    }

    /**
     * Returns whether the interface forwards IPv6. If so, announcements must set the router flag, or neighbors would
     * stop using this host as their router.
     */
    static boolean forwards(String interfaceName) {
        try {
            return Files.readString(Path.of("/proc/sys/net/ipv6/conf", interfaceName, "forwarding"))
                    .startsWith("1");
        } catch (IOException e) {
            return false;
        }
    }
}
