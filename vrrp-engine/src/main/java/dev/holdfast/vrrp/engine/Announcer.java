package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.announce.AnnounceSchedule;
import dev.holdfast.vrrp.engine.announce.AnnounceSchedule.Due;
import dev.holdfast.vrrp.engine.announce.Announcements;
import dev.holdfast.vrrp.engine.netlink.Link;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells the neighbours that an instance's addresses are here. */
final class Announcer implements AnnouncePacer.Voice {
    private final EngineServices host;
    private final Instance instance;
    private final AnnounceSchedule schedule;

    /** The time reserved for the due refresh. */
    private long refreshAtNanos = Long.MAX_VALUE;

    Announcer(EngineServices host, Instance instance) {
        this.host = host;
        this.instance = instance;
        this.schedule = new AnnounceSchedule(instance.spec().announcements());
    }

    /** Applies the instance's new spec. */
    void configure() {
        schedule.configure(instance.spec().announcements());
    }

    /** Starts a burst for newly added addresses. */
    void start(long now) {
        schedule.start(now);
        announceDue(now);
    }

    /**
     * Announces again because another host claimed the addresses. The first call after {@link #cancel} acts as a start.
     * Adds nothing while announcements are queued, so a rival can't make the queue grow without limit.
     */
    void again(long now) {
        if (host.pacer().isBehind(this)) {
            return;
        }
        schedule.again(now);
        announceDue(now);
    }

    /** Stops all announcements, because the addresses are gone. */
    void cancel() {
        schedule.cancel();
        refreshAtNanos = Long.MAX_VALUE;
        host.pacer().forget(this);
    }

    /** When {@link #announceDue} has something to send; {@link Long#MAX_VALUE}: never. */
    long deadlineNanos() {
        return Math.min(schedule.deadlineNanos(), refreshAtNanos);
    }

    /** Announces if it is time and the instance is MASTER; in its turn. */
    void announceDue(long now) {
        if (!instance.isMaster()) {
            cancel();
            return;
        }
        for (Due due = schedule.take(now); due != Due.NOTHING; due = schedule.take(now)) {
            if (due != Due.REFRESH) {
                announce(now, due == Due.NEWS);
            } else if (refreshAtNanos == Long.MAX_VALUE) {
                refreshAtNanos =
                        host.pacer().refreshTurn(now, instance.addresses().size());
            }
        }
        if (refreshAtNanos <= now) {
            refreshAtNanos = Long.MAX_VALUE;
            // During a conflict, a refresh would make the neighbours switch between the two hosts.
            if (!instance.isContested() && !host.pacer().isBehind(this)) {
                announce(now, false);
            }
        }
    }

    private void announce(long now, boolean news) {
        Announcements how = instance.spec().announcements();
        for (VipAddress vip : instance.addresses()) {
            long interval = switch (vip.address().family()) {
                case IPV4 -> how.arpInterval().toNanos();
                case IPV6 -> how.naInterval().toNanos();
            };
            host.pacer()
                    .announce(now, news, instance.spec().deviceOf(vip), new AnnouncePacer.Waiting(this, vip, interval));
        }
    }

    /** The instance first checks that it is still MASTER. */
    @Override
    public int sayInTurn(VipAddress vip) {
        int[] frames = {0};
        instance.turn(() -> frames[0] = instance.isMaster() ? say(vip) : 0);
        return frames[0];
    }

    @Override
    public int say(VipAddress vip) {
        Link link = host.network().link(instance.spec().deviceOf(vip));
        // Never announce an address that this host does not hold.
        if (link == null || link.mac() == 0 || !host.network().has(link.index(), vip.address())) {
            return 0;
        }
        byte[] mac = link.macBytes();
        int failure = switch (vip.address().family()) {
            case IPV4 -> host.arp().announce(link.index(), mac, vip.address());
            case IPV6 -> host.arp().advertise(link.index(), mac, vip.address(), forwards(link.name()));
        };
        if (failure < 0) {
            instance.announceFailed(vip, failure);
        }
        return switch (vip.address().family()) {
            case IPV4 -> 2;
            case IPV6 -> 1;
        };
    }

    /** Without the router flag, neighbours would stop using this host as their router. */
    static boolean forwards(String interfaceName) {
        try {
            return Files.readString(Path.of("/proc/sys/net/ipv6/conf", interfaceName, "forwarding"))
                    .startsWith("1");
        } catch (IOException e) {
            return false;
        }
    }
}
