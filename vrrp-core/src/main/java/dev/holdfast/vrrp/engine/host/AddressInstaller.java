package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.netlink.AddressRequest;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import dev.holdfast.vrrp.engine.spec.AddressOptions;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Adds, renews and removes addresses in the kernel for a {@link VipKeeper}. Its methods are idempotent, because they
 * compare the desired addresses with the actual ones and only apply the difference.
 *
 * <p>The actual addresses come from the cache in {@link HostNetwork}. This class records each of its changes there at
 * once, because the kernel's event only arrives later, and the next call must not repeat the change.
 */
public final class AddressInstaller {
    /** The operations on the kernel's address table. The result of a change is 0 or -errno. */
    public interface AddressTable {
        int add(AddressRequest address);

        /** Renews asynchronously. A renewal requested before a removal never runs after it. */
        void renew(AddressRequest address, IntConsumer result);

        int remove(int ifindex, IpAddress address, int prefixLength);

        /** Returns the interface's route that matches the destination, if there is one. */
        Optional<NetlinkMessage.Route> route(int ifindex, IpAddress destination);
    }

    /** Maps VIPs to their interfaces. */
    @FunctionalInterface
    interface Devices {
        /** Returns the index of the VIP's interface, or 0 if it does not exist. */
        int ifindexOf(VipAddress vip);
    }

    /** The addresses that an operation has added or removed, and the changes that have failed. */
    record Outcome(List<VipAddress> added, List<HostAddress> removed, List<Failure> failed) {
        boolean isComplete() {
            return failed.isEmpty();
        }
    }

    /**
     * A change that has failed.
     *
     * @param result the negated errno
     */
    record Failure(VipAddress address, Change change, int result) {
        @Override
        public String toString() {
            return address + " could not be " + change.participle + ": " + Errno.describe(result);
        }
    }

    /** An operation on an address. */
    enum Change {
        ADD("added"),
        RENEW("renewed"),
        REMOVE("removed");

        private final String participle;

        Change(String participle) {
            this.participle = participle;
        }
    }

    /** The lifetime of an address that never expires. */
    private static final int UNLIMITED_LIFETIME = 0;

    /** The netlink port ID, or the protocol of an address, if it is not known who made a change. */
    private static final int UNKNOWN_ORIGIN = 0;

    /** A route that expires this soon may be left over from a VIP of another instance or an earlier configuration. */
    private static final int MIN_LEFTOVER_ROUTE_SECONDS = 15;

    private static final Outcome NOTHING = new Outcome(List.of(), List.of(), List.of());

    private final HostNetwork network;
    private final AddressTable table;

    public AddressInstaller(HostNetwork network, AddressTable table) {
        this.network = network;
        this.table = table;
    }

    /**
     * Adds the missing addresses. An existing address is adopted even if its prefix length differs. One that has failed
     * duplicate address detection, because the previous MASTER still had it, is removed and added again.
     */
    Outcome acquire(Devices devices, List<VipAddress> addresses, int lifetimeSeconds) {
        List<VipAddress> missing = addresses.stream()
                .filter(vip -> !network.hasUsable(devices.ifindexOf(vip), vip.address()))
                .toList();
        if (missing.isEmpty()) {
            return NOTHING;
        }
        Outcome outcome = empty();
        for (VipAddress vip : missing) {
            int ifindex = devices.ifindexOf(vip);
            if (ifindex == 0) {
                outcome.failed().add(new Failure(vip, Change.ADD, -Errno.ENODEV.number()));
                continue;
            }
            AddressRequest request = removeUnusableEntry(ifindex, vip)
                    // If the address was the host's own, it is restored as such, and so must not expire.
                    .filter(removed -> !removed.isManaged())
                    .map(own -> AddressRequest.of(withoutDad(own), UNLIMITED_LIFETIME))
                    .orElseGet(() -> request(entryFor(ifindex, vip, lifetimeSeconds), vip, lifetimeSeconds));
            HostAddress entry = request.entry();
            int result = table.add(request);
            if (result == 0) {
                recordAdded(entry);
                outcome.added().add(vip);
            } else if (!Errno.EEXIST.is(result)) {
                outcome.failed().add(new Failure(vip, Change.ADD, result));
            } else if (!network.has(ifindex, vip.address())) {
                // Another program added it first. A kernel event will show who owns it.
                recordAdded(new HostAddress(
                        ifindex, entry.address(), entry.prefixLength(), entry.flags(), entry.scope(), UNKNOWN_ORIGIN));
            }
        }
        return outcome;
    }

    /** Removes and returns the entry of a VIP that has no usable one, which has failed duplicate address detection. */
    private Optional<HostAddress> removeUnusableEntry(int ifindex, VipAddress vip) {
        Optional<HostAddress> unusable =
                network.find(ifindex, vip.address()).stream().findFirst();
        unusable.ifPresent(entry -> {
            table.remove(ifindex, entry.address(), entry.prefixLength());
            recordRemoved(entry);
        });
        return unusable;
    }

    private void recordAdded(HostAddress entry) {
        network.accept(new NetlinkMessage.NewAddress(entry));
    }

    private void recordRemoved(HostAddress entry) {
        network.accept(new NetlinkMessage.AddressGone(entry, UNKNOWN_ORIGIN));
    }

    /**
     * Renews the lifetimes of the addresses that Holdfast has added. Others, such as a DHCP lease, are left alone.
     *
     * @param onFailure receives the failures asynchronously
     */
    void renew(Devices devices, List<VipAddress> addresses, int lifetimeSeconds, Consumer<Failure> onFailure) {
        for (VipAddress vip : addresses) {
            for (HostAddress entry : network.find(devices.ifindexOf(vip), vip.address())) {
                if (!entry.isManaged()) {
                    continue;
                }
                table.renew(request(entry, vip, lifetimeSeconds), result -> {
                    if (result < 0) {
                        onFailure.accept(new Failure(vip, Change.RENEW, result));
                    }
                });
            }
        }
    }

    private static AddressRequest request(HostAddress entry, VipAddress vip, int lifetimeSeconds) {
        AddressOptions options = vip.options();
        return new AddressRequest(entry, options.label(), options.broadcast(), lifetimeSeconds, vip.isDeprecated());
    }

    /**
     * Removes the addresses from their interfaces. An address that Holdfast did not add is kept if the instance is the
     * address owner, or if the host would otherwise have no address on the instance's interface.
     *
     * @param owner whether the instance is the address owner (priority 255)
     */
    Outcome release(Devices devices, List<VipAddress> addresses, boolean owner) {
        List<VipAddress> present = addresses.stream()
                .filter(vip -> network.has(devices.ifindexOf(vip), vip.address()))
                .toList();
        if (present.isEmpty()) {
            return NOTHING;
        }
        Outcome outcome = empty();
        for (VipAddress vip : present) {
            int ifindex = devices.ifindexOf(vip);
            // It is normal for a separate device or a macvlan to have no addresses besides VIPs.
            boolean needsOwnAddress = vip.options().device().isEmpty() && !network.isVirtualMac(ifindex);
            for (HostAddress entry : network.find(ifindex, vip.address())) {
                boolean hostDependsOnIt = owner || (needsOwnAddress && isOnlyHostAddress(entry));
                if (!entry.isManaged() && hostDependsOnIt) {
                    continue;
                }
                int result = table.remove(entry.ifindex(), entry.address(), entry.prefixLength());
                boolean gone = result == 0 || Errno.EADDRNOTAVAIL.is(result) || Errno.ENODEV.is(result);
                if (gone) {
                    recordRemoved(entry);
                } else {
                    outcome.failed().add(new Failure(vip, Change.REMOVE, result));
                }
                if (result == 0) {
                    outcome.removed().add(entry);
                }
            }
        }
        return outcome;
    }

    /**
     * Removes the VIPs that the cache does not list, in case the kernel has them anyway. That happens when a renewal
     * restores an address that was just removed, because renewals cause no event. Call this before {@link #release}.
     */
    void releaseUnknown(Devices devices, List<VipAddress> addresses) {
        for (VipAddress vip : addresses) {
            int ifindex = devices.ifindexOf(vip);
            if (ifindex != 0 && !network.has(ifindex, vip.address())) {
                // The result is ignored, because the address usually does not exist.
                table.remove(ifindex, vip.address(), vip.prefixLength());
            }
        }
    }

    /**
     * Returns the entry to add for a VIP, without a prefix route if the host already has one. For IPv6, the kernel
     * would apply the VIP's lifetime to the existing route, which would then expire. On a macvlan, a second route would
     * divert traffic from the parent interface.
     */
    private HostAddress entryFor(int ifindex, VipAddress vip, int lifetimeSeconds) {
        boolean ipv6 = vip.address().family() == IpFamily.IPV6;
        // Each link has its own link-local prefix.
        int parent = vip.address().isLinkLocal() ? 0 : network.parentOf(ifindex);
        boolean shared = (ipv6 && hasOwnRoute(ifindex, vip, lifetimeSeconds))
                || (parent != 0 && hasOwnRoute(parent, vip, lifetimeSeconds));
        boolean noRoute = shared || !vip.options().prefixRoute();
        int flags = (ipv6 ? HostAddress.IFA_F_NODAD : 0) | (noRoute ? HostAddress.IFA_F_NOPREFIXROUTE : 0);
        return new HostAddress(
                ifindex, vip.address(), vip.prefixLength(), flags, vip.options().scope(), HostAddress.HOLDFAST);
    }

    /** Returns a copy of one of the host's own addresses with duplicate address detection disabled. */
    private static HostAddress withoutDad(HostAddress dadFailed) {
        return new HostAddress(
                dadFailed.ifindex(),
                dadFailed.address(),
                dadFailed.prefixLength(),
                (dadFailed.flags() & HostAddress.IFA_F_NOPREFIXROUTE) | HostAddress.IFA_F_NODAD,
                dadFailed.scope(),
                dadFailed.protocol());
    }

    /**
     * Returns whether the host reaches the VIP's subnet on an interface independently of any VIP. The addresses alone do
     * not show that, because DHCPv6 assigns a /128, and the subnet's route then comes from router advertisements.
     */
    private boolean hasOwnRoute(int ifindex, VipAddress vip, int lifetimeSeconds) {
        List<HostAddress> inSubnet = network.addresses(ifindex, vip.address().family()).stream()
                .filter(other -> other.prefixLength() == vip.prefixLength() && vip.networkContains(other.address()))
                .toList();
        if (inSubnet.stream().anyMatch(other -> !other.isManaged())) {
            return true;
        }
        if (inSubnet.stream().anyMatch(other -> (other.flags() & HostAddress.IFA_F_NOPREFIXROUTE) == 0)) {
            // The route belongs to another VIP, and would go away with it.
            return false;
        }
        // The route of a released VIP can remain until that VIP's lifetime has ended.
        Duration leftover = Duration.ofSeconds(Math.max(lifetimeSeconds, MIN_LEFTOVER_ROUTE_SECONDS));
        return table.route(ifindex, vip.address())
                .filter(route -> route.onLink() && route.prefixLength() == vip.prefixLength())
                .filter(route -> route.expiresIn().stream().allMatch(left -> left.compareTo(leftover) > 0))
                .isPresent();
    }

    private boolean isOnlyHostAddress(HostAddress entry) {
        return network.addresses(entry.ifindex(), entry.address().family()).stream()
                        .filter(each -> !each.isManaged())
                        .count()
                == 1;
    }

    private static Outcome empty() {
        return new Outcome(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }
}
