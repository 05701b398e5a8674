package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.InstanceErrorLog;
import dev.holdfast.vrrp.net.IpFamily;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/**
 * Keeps an instance's VIPs on their interfaces while the instance is MASTER, and off them otherwise. It reports and
 * retries failed changes, and renews the {@linkplain VipLifetime lifetimes} of the VIPs.
 */
public final class VipKeeper implements AddressInstaller.Devices {
    /** What a {@link #repair} has changed for the neighbors, to which the VIPs must then be announced. */
    public enum Repair {
        NONE,
        /** The MAC address of a VIP's interface has changed. */
        MAC_CHANGED,
        /** A VIP was missing, and is back. */
        RESTORED
    }

    private static final long RETRY_NANOS = 1_000_000_000;

    private final HostServices services;
    private final IntSupplier defaultIfindex;
    private final InstanceErrorLog errorLog;
    private InstanceSpec spec;
    private List<VipAddress> all;
    private final AddressRepairLimit repairs = new AddressRepairLimit();
    private final AddressRemovalCause removalCause = new AddressRemovalCause(Path.of("/"));
    private long retryAtNanos = Long.MAX_VALUE;
    private final VipLifetime lifetime = new VipLifetime();

    /** Whether the last renewal came after the addresses had expired. */
    private boolean renewedLate;

    /** The MAC addresses of the VIPs' interfaces, as last announced to the neighbors. */
    private List<Long> announcedMacs = List.of();

    /** The interface to which the VIPs were last added. If it is renamed, they must still be removed from it. */
    private int lastIfindex;

    /** Uses {@code defaultIfindex} for addresses that name no other device. */
    public VipKeeper(HostServices services, IntSupplier defaultIfindex, InstanceErrorLog errorLog, InstanceSpec spec) {
        this.services = services;
        this.defaultIfindex = defaultIfindex;
        this.errorLog = errorLog;
        this.spec = spec;
        this.all = allOf(spec);
    }

    private static List<VipAddress> allOf(InstanceSpec spec) {
        return spec.allAddresses().distinct().toList();
    }

    /** Returns the advertised and the excluded VIPs, in the order of the configuration. */
    public List<VipAddress> all() {
        return all;
    }

    /** Returns the VIPs that are currently on their interfaces. */
    public List<VipAddress> held() {
        return all.stream().filter(this::has).toList();
    }

    /** Returns whether an address is on its interface. */
    private boolean has(VipAddress vip) {
        int ifindex = ifindexOf(vip);
        return ifindex != 0 && services.network().has(ifindex, vip.address());
    }

    @Override
    public int ifindexOf(VipAddress vip) {
        if (vip.options().device().isEmpty()) {
            return defaultIfindex.getAsInt();
        }
        Link link = services.network().link(spec.deviceOf(vip));
        return link == null ? 0 : link.index();
    }

    /** Returns when {@link #repair} must run again, or {@link Long#MAX_VALUE} for never. */
    public long retryAtNanos() {
        return retryAtNanos;
    }

    /** Returns when {@link #renew} is due, or {@link Long#MAX_VALUE} for never. */
    public long renewAtNanos() {
        return lifetime.renewAtNanos();
    }

    /** Releases the addresses that the next spec does not have. */
    public void releaseRemoved(long now, InstanceSpec next) {
        List<VipAddress> kept = allOf(next);
        release(now, all.stream().filter(vip -> !kept.contains(vip)).toList());
    }

    /** Applies a new spec. Call {@link #releaseRemoved} first. */
    public void configure(InstanceSpec next) {
        if (!next.promoteSecondaries()) {
            services.promotion().release(this);
        }
        spec = next;
        all = allOf(next);
    }

    /** Adds missing addresses and gives existing ones the configured lifetime. */
    public void acquire(long now) {
        retryAtNanos = Long.MAX_VALUE;
        lastIfindex = defaultIfindex.getAsInt();
        announcedMacs = currentMacs();
        AddressInstaller.Outcome outcome = services.addressInstaller().acquire(this, all, lifetimeSeconds());
        reportFailures(now, outcome);
        if (outcome.added().size() < all.size()) {
            services.addressInstaller().renew(this, all, lifetimeSeconds(), this::renewalFailed);
        }
        lifetime.renewed(now, spec);
    }

    /** Renews the lifetimes. Only a MASTER may call this, because a renewal also adds a missing VIP. */
    public void renew(long now) {
        renewedLate = lifetime.hasExpired(now, spec);
        if (renewedLate) {
            errorLog.report(now, join(all) + " " + describeLoss(now, all) + "; restored");
        }
        services.addressInstaller().renew(this, all, lifetimeSeconds(), this::renewalFailed);
        lifetime.renewed(now, spec);
    }

    private void renewalFailed(AddressInstaller.Failure failure) {
        reportFailure(EngineLoop.now(), failure);
    }

    private int lifetimeSeconds() {
        return (int) spec.vipLifetime().toSeconds();
    }

    /** Removes the addresses from their interfaces. */
    public void release(long now) {
        lifetime.released();
        renewedLate = false;
        retryAtNanos = Long.MAX_VALUE;
        if (!isOwner()) {
            services.addressInstaller().releaseUnknown(this, all);
        }
        release(now, all);
    }

    /** Cancels a pending retry of {@link #repair}. */
    public void suspendRepairs() {
        retryAtNanos = Long.MAX_VALUE;
    }

    /** Restores the settings that the instance changed. */
    public void close() {
        services.promotion().release(this);
    }

    private void release(long now, List<VipAddress> addresses) {
        if (lastIfindex != 0 && lastIfindex != defaultIfindex.getAsInt()) {
            // VIPs that name their own device are skipped here (index 0), and released below.
            AddressInstaller.Devices formerInterface =
                    vip -> vip.options().device().isEmpty() ? lastIfindex : 0;
            reportFailures(now, services.addressInstaller().release(formerInterface, addresses, isOwner()));
        }
        reportFailures(now, services.addressInstaller().release(this, addresses, isOwner()));
    }

    /** Reverts the changes that other programs have made to the VIPs, and retries failed changes. */
    public Repair repair(long now, boolean master) {
        retryAtNanos = Long.MAX_VALUE;
        if (spec.promoteSecondaries()) {
            promoteSecondaries(now);
        }
        if (master) {
            return restoreMissing(now);
        }
        removeUnwanted(now);
        return Repair.NONE;
    }

    /** Adds a MASTER's missing VIPs. */
    private Repair restoreMissing(long now) {
        if (now < repairs.nextAtNanos()) {
            // A program that keeps removing the address must not delay the advertisements.
            retryAtNanos = repairs.nextAtNanos();
            return Repair.NONE;
        }
        int heldBefore = held().size();
        AddressInstaller.Outcome outcome = services.addressInstaller().acquire(this, all, lifetimeSeconds());
        if (!outcome.added().isEmpty()) {
            reportRestored(now, outcome.added());
            repairs.repaired(now);
            // Only the added VIPs have a new lifetime, so the renewal is postponed only if all were added.
            if (outcome.added().size() == all.size()) {
                lifetime.renewed(now, spec);
            }
        }
        reportFailures(now, outcome);
        List<Long> previousMacs = announcedMacs;
        announcedMacs = currentMacs();
        // A VIP does not count as added if a renewal has restored it first.
        if (!outcome.added().isEmpty() || held().size() > heldBefore) {
            return Repair.RESTORED;
        }
        return announcedMacs.equals(previousMacs) ? Repair.NONE : Repair.MAC_CHANGED;
    }

    /** Removes the VIPs that are on this host although the instance is not MASTER. */
    private void removeUnwanted(long now) {
        AddressInstaller.Outcome outcome = services.addressInstaller().release(this, all, isOwner());
        if (!outcome.removed().isEmpty()) {
            errorLog.report(
                    now,
                    join(outcome.removed()) + " was on " + devices(vipsOf(outcome.removed()))
                            + " although this host is not MASTER; removed");
        }
        reportFailures(now, outcome);
    }

    private List<Long> currentMacs() {
        return all.stream()
                .map(vip -> services.network().link(ifindexOf(vip)))
                .map(link -> link == null ? 0 : link.mac())
                .toList();
    }

    private void promoteSecondaries(long now) {
        for (VipAddress vip : all) {
            Link link =
                    vip.address().family() == IpFamily.IPV4 ? services.network().link(ifindexOf(vip)) : null;
            if (link != null) {
                services.promotion().acquire(this, link).ifPresent(failure -> errorLog.report(now, failure));
            }
        }
    }

    private void reportRestored(long now, List<VipAddress> added) {
        int removerPort = services.network().removerOf(added.getFirst().address());
        if (renewedLate && removerPort == 0) {
            // The address has expired, which the late renewal has already reported.
            return;
        }
        String cause = lifetime.hasExpired(now, spec) ? "" : removalCause.describe(removerPort);
        String action =
                repairs.isExceeded() ? "; it keeps disappearing, and is now restored once per second" : "; restored";
        errorLog.report(now, join(added) + " " + describeLoss(now, added) + cause + action);
    }

    private String describeLoss(long now, List<VipAddress> vanished) {
        return lifetime.hasExpired(now, spec)
                ? String.format(
                        Locale.ROOT,
                        "expired on %s while MASTER, because it could not be renewed for %.1f s",
                        devices(vanished),
                        lifetime.ageNanos(now) / 1e9)
                : "disappeared from " + devices(vanished) + " while MASTER";
    }

    private List<VipAddress> vipsOf(List<HostAddress> entries) {
        return all.stream()
                .filter(vip ->
                        entries.stream().anyMatch(entry -> entry.address().equals(vip.address())))
                .toList();
    }

    /** Returns the names of the VIPs' interfaces, separated by commas. */
    private String devices(List<VipAddress> addresses) {
        return addresses.stream().map(spec::deviceOf).distinct().collect(Collectors.joining(", "));
    }

    /** Returns whether one of the VIPs is this host's own address, which stays here regardless of who is MASTER. */
    public boolean includesOwnAddress() {
        return isOwner()
                && all.stream()
                        .flatMap(vip -> services.network().find(defaultIfindex.getAsInt(), vip.address()).stream())
                        .anyMatch(entry -> !entry.isManaged());
    }

    private boolean isOwner() {
        return spec.priority() == RouterSettings.OWNER_PRIORITY;
    }

    private static String join(List<?> addresses) {
        return addresses.stream().map(Object::toString).collect(Collectors.joining(", "));
    }

    private void reportFailures(long now, AddressInstaller.Outcome outcome) {
        for (AddressInstaller.Failure failure : outcome.failed()) {
            reportFailure(now, failure);
        }
        if (!outcome.isComplete()) {
            retryAtNanos = now + RETRY_NANOS;
        }
    }

    private void reportFailure(long now, AddressInstaller.Failure failure) {
        errorLog.report(now, spec.deviceOf(failure.address()) + ": " + failure);
    }
}
