package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.engine.advertisement.AdvertisementDispatcher;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.host.AddressInstaller;
import dev.holdfast.vrrp.engine.host.ArpSettings;
import dev.holdfast.vrrp.engine.host.HostNetwork;
import dev.holdfast.vrrp.engine.host.LinkChangeReporter;
import dev.holdfast.vrrp.engine.host.RenewalThread;
import dev.holdfast.vrrp.engine.host.SecondaryPromotion;
import dev.holdfast.vrrp.engine.host.VirtualMacLink;
import dev.holdfast.vrrp.engine.loop.DescriptorWatcher;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.loop.RealTimeScheduling;
import dev.holdfast.vrrp.engine.loop.Timers;
import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter;
import dev.holdfast.vrrp.engine.neighbors.NeighborSendSocket;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.netlink.NetlinkEvents;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.LinkAddress;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.SafeListener;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.wire.RejectReason;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages this host's instances and the sockets that they share. Use it only on the event loop. */
final class InstanceManager {
    private static final Logger LOG = LoggerFactory.getLogger(InstanceManager.class);

    private record DispatcherKey(String interfaceName, IpFamily family) {}

    private static final long RESYNC_RETRY_NANOS = 1_000_000_000;

    private final EngineLoop loop;
    private final Arena arena;
    private final NetlinkClient netlink;
    private final Arena renewalsArena = Arena.ofShared();
    private final NetlinkClient renewalNetlink;
    private final RenewalThread renewals;
    private final NetlinkEvents events;
    private final DescriptorWatcher.Watch eventsWatch;
    private final NeighborSendSocket arp;
    private final HostNetwork network = new HostNetwork();
    private final LinkChangeReporter linkChanges = new LinkChangeReporter();
    private final EngineServices services;
    private final Map<String, Instance> instances = new LinkedHashMap<>();
    private final Map<DispatcherKey, AdvertisementDispatcher> dispatchers = new HashMap<>();
    private final Set<LinkAddress> virtualAddresses = new HashSet<>();
    private final Timers.Timer linkDelayTimer;
    private final Timers.Timer resyncTimer;
    private final SyncGroupManager groups;
    private final StartupDelay startupDelay;

    /** When to retry a failed {@link #resync}, or {@link Long#MAX_VALUE} for never. */
    private long resyncAtNanos = Long.MAX_VALUE;

    private boolean stopped;

    /** Whether the addresses that an earlier run left behind were removed. */
    private boolean leftoversRemoved;

    private InstanceManager(EngineLoop loop, SafeListener listener, Arena arena) {
        this.loop = loop;
        this.arena = arena;
        Libc libc = new Libc(arena);
        // Open this socket first, because it needs CAP_NET_RAW, which is the capability most likely to be missing.
        this.arp = new NeighborSendSocket(libc, arena);
        this.netlink = new NetlinkClient(libc, arena);
        // The renewal thread needs its own client, because the memory of the other one is confined to the loop.
        this.renewalNetlink = new NetlinkClient(new Libc(renewalsArena), renewalsArena);
        this.renewals = new RenewalThread(renewalNetlink::renewAddress);
        this.events = new NetlinkEvents(libc, arena);
        events.ignoreRenewalsBy(renewalNetlink);
        this.linkDelayTimer = loop.create(network.debouncer()::deadlineNanos, this::linkDelayEnded);
        this.resyncTimer = loop.create(() -> resyncAtNanos, this::resync);
        this.eventsWatch = loop.watch(events.fd(), this::handleEvents);
        this.services = new EngineServices(
                libc,
                /* timers= */ loop,
                /* watches= */ loop,
                network,
                new AddressInstaller(network, new KernelAddressTable(loop, netlink, renewals, network)),
                new SecondaryPromotion(netlink),
                arp,
                new AnnounceRateLimiter(loop),
                netlink,
                new ArpSettings(netlink),
                listener,
                this::isVirtual);
        this.groups = new SyncGroupManager(listener);
        this.startupDelay = new StartupDelay(loop, () -> instances.values().forEach(Instance::start));
    }

    /**
     * Opens the shared sockets, and checks the process's capabilities.
     *
     * @throws EngineException if a capability is missing or a socket cannot be opened
     */
    @SuppressWarnings("MustBeClosedChecker") // The manager closes the arena when it stops.
    static InstanceManager open(EngineLoop loop, EngineListener listener) {
        Arena arena = Arena.ofConfined();
        try {
            InstanceManager manager = new InstanceManager(loop, new SafeListener(listener), arena);
            // The AOT cache may be trained in "docker build", which lacks CAP_NET_ADMIN. No instance starts there.
            if (!Boolean.getBoolean("holdfast.training")) {
                manager.requireNetAdmin();
            }
            manager.readLinksAndAddresses();
            return manager;
        } catch (SystemCallException e) {
            throw new EngineException("cannot start VRRP: " + e.getMessage(), e);
        }
    }

    /**
     * Checks for CAP_NET_ADMIN by removing an address from a nonexistent interface. This always fails, but only with
     * EPERM if the capability is missing.
     */
    private void requireNetAdmin() {
        int nonexistentIfindex = Integer.MAX_VALUE;
        IpAddress documentationAddress = IpAddress.parse("192.0.2.1");
        int result = netlink.removeAddress(nonexistentIfindex, documentationAddress, /* prefixLength= */ 32);
        if (Errno.EPERM.is(result)) {
            throw new SystemCallException("cannot change this host's IP addresses", result);
        }
    }

    // ---- Host state

    private void handleEvents() {
        boolean[] networkChanged = {false};
        boolean noEventsLost = events.drain(message -> networkChanged[0] |= network.accept(message));
        if (!noEventsLost) {
            resync(EngineLoop.now());
        } else if (networkChanged[0]) {
            refreshLinks(EngineLoop.now());
            instances.values().forEach(Instance::hostChanged);
        }
    }

    /** Reads all links and addresses from the kernel. If that fails, the cached data is kept. */
    private void readLinksAndAddresses() {
        List<NetlinkMessage> dump = new ArrayList<>();
        int linksResult = netlink.links(link -> dump.add(new NetlinkMessage.NewLink(link)));
        int addressesResult = netlink.addresses(address -> dump.add(new NetlinkMessage.NewAddress(address)));
        int failure = Math.min(linksResult, addressesResult);
        if (failure < 0) {
            throw new SystemCallException("cannot read this host's interfaces and IP addresses", failure);
        }
        network.clear();
        dump.forEach(network::accept);
        refreshLinks(EngineLoop.now());
    }

    private void refreshLinks(long now) {
        network.debounce(now);
        linkDelayTimer.update();
        linkChanges.reportChanges(network, services.listener());
    }

    /** Applies the link changes whose up or down delay has ended. */
    private void linkDelayEnded(long now) {
        refreshLinks(now);
        instances.values().forEach(Instance::hostChanged);
    }

    /** Reads all links and addresses again after netlink events were lost, and retries until that succeeds. */
    private void resync(long now) {
        resyncAtNanos = Long.MAX_VALUE;
        try {
            readLinksAndAddresses();
            instances.values().forEach(Instance::hostChanged);
        } catch (SystemCallException e) {
            resyncAtNanos = now + RESYNC_RETRY_NANOS;
            resyncTimer.update();
            instances.keySet().forEach(name -> services.listener().error(name, String.valueOf(e.getMessage())));
        }
    }

    private boolean isVirtual(String interfaceName, IpAddress address) {
        return virtualAddresses.contains(new LinkAddress(interfaceName, address));
    }

    /**
     * Removes the VIPs that a killed agent with a different configuration has left behind. Nothing else would remove
     * them, and another host may be using them.
     */
    private void removeLeftoverAddresses() {
        for (HostAddress entry : network.addresses().reversed()) {
            Link link = network.link(entry.ifindex());
            // Addresses with a lifetime expire by themselves, unless they belong to another agent on this host.
            if (entry.isManaged()
                    && entry.isPermanent()
                    && link != null
                    && !network.isVirtualMac(link.index())
                    && !isVirtual(link.name(), entry.address())) {
                netlink.removeAddress(entry.ifindex(), entry.address(), entry.prefixLength());
                network.accept(new NetlinkMessage.AddressGone(entry, /* port= */ 0));
                LOG.warn("Removed stale address {} from {}, left over from a previous run", entry, link.name());
            }
        }
    }

    // ---- Configuration and commands

    /** See {@link VrrpEngine#apply}. */
    void apply(EngineSpec config, Set<String> tracked) {
        if (stopped) {
            throw new EngineException("the engine is stopped");
        }
        SpecCheck.check(config);
        network.debouncer().configure(config.effectiveLinkDelays());
        List<InstanceSpec> specs = config.instances();
        Map<RouterId, InstanceSpec> wanted = new LinkedHashMap<>();
        specs.forEach(spec -> wanted.put(spec.id(), spec));
        recordVirtualAddresses(specs);

        // Give up everything that is obsolete first, so that other instances can take over VIPs and interface names.
        if (!leftoversRemoved) {
            leftoversRemoved = true;
            removeLeftoverAddresses();
        }
        removeObsoleteInstances(wanted);
        VirtualMacLink.removeLeftovers(services, specs);
        releaseRemovedVips(wanted);

        List<Instance> created = createOrUpdateInstances(wanted);
        // New instances join their groups before they start, so that none becomes MASTER without the other members.
        groups.form(config.groups(), instances);
        markInDoubtUntilTracked(created, tracked);
        boolean delayEnded = startupDelay.set(config.startupDelay(), EngineLoop.now());
        // During the startup delay, the instances only listen.
        created.forEach(delayEnded ? Instance::start : Instance::hostChanged);
    }

    /** Records the configured VIPs for {@link #isVirtual}. */
    private void recordVirtualAddresses(List<InstanceSpec> specs) {
        virtualAddresses.clear();
        for (InstanceSpec spec : specs) {
            spec.allAddresses()
                    .forEach(vip -> virtualAddresses.add(new LinkAddress(spec.conflictDeviceOf(vip), vip.address())));
        }
    }

    /** Stops and removes the instances that are no longer configured, or that have changed too much to keep running. */
    private void removeObsoleteInstances(Map<RouterId, InstanceSpec> wanted) {
        for (Instance instance : List.copyOf(instances.values())) {
            InstanceSpec next = wanted.get(instance.spec().id());
            if (next == null || !isSameRouter(instance.spec(), next)) {
                stopAndRemove(instance);
            }
        }
    }

    /**
     * Releases the VIPs that the remaining instances lose. This is a separate pass because a VIP may be moving between
     * two instances, and its old instance must not remove it after the new one has added it.
     */
    private void releaseRemovedVips(Map<RouterId, InstanceSpec> wanted) {
        for (Instance instance : List.copyOf(instances.values())) {
            InstanceSpec next = wanted.get(instance.spec().id());
            if (next != null && !instance.spec().equals(next)) {
                instance.releaseRemoved(next);
            }
        }
    }

    /**
     * Rebuilds {@link #instances} with the names and the order of the configuration.
     *
     * @return the new instances, which have not been started
     */
    private List<Instance> createOrUpdateInstances(Map<RouterId, InstanceSpec> wanted) {
        Map<RouterId, Instance> existing = new HashMap<>();
        instances.values().forEach(instance -> existing.put(instance.spec().id(), instance));
        instances.clear();
        List<Instance> created = new ArrayList<>();
        wanted.forEach((id, spec) -> {
            Instance instance = existing.get(id);
            if (instance == null) {
                instance = createInstance(spec);
                created.add(instance);
            } else if (!instance.spec().equals(spec)) {
                instance.reconfigure(spec);
            } else {
                // Every reload ends the suspension that follows a handover, as VrrpEngine.handOver promises. For a
                // changed instance, reconfigure() does that.
                instance.resumePreemption();
            }
            instances.put(spec.name(), instance);
        });
        return created;
    }

    /** Keeps new instances that have trackers from preempting until the first result arrives. */
    private static void markInDoubtUntilTracked(List<Instance> created, Set<String> tracked) {
        for (Instance instance : created) {
            InstanceSpec spec = instance.spec();
            // The address owner has its addresses in any case, so it must become MASTER immediately.
            if (tracked.contains(spec.name()) && spec.priority() != RouterSettings.OWNER_PRIORITY) {
                instance.track(new EffectivePriority(spec.priority(), /* faults= */ List.of(), /* inDoubt= */ true));
            }
        }
    }

    /**
     * Returns whether both specs describe the same virtual router, which can then be reconfigured without a restart.
     */
    private static boolean isSameRouter(InstanceSpec before, InstanceSpec after) {
        return after.id().equals(before.id())
                && after.virtualMac().equals(before.virtualMac())
                && !joinsOtherRouters(before, after);
    }

    /**
     * Returns whether a change puts the instance among different routers, because it replaces all unicast peers or all
     * VIPs (see {@link RejectReason#FOREIGN_ROUTER}). One of those routers may already be MASTER, so the instance must
     * restart and listen first.
     */
    private static boolean joinsOtherRouters(InstanceSpec before, InstanceSpec after) {
        if (after.transport() instanceof Transport.Unicast unicast) {
            // Unicast routers recognize each other by their peer lists, so the VIPs do not matter. After a switch from
            // multicast there is no earlier list to compare, and with an empty list there is nobody to join.
            return before.transport() instanceof Transport.Unicast
                    && !unicast.peers().isEmpty()
                    && !unicast.overlaps(before.transport());
        }
        // Multicast routers recognize each other by a common VIP, and an empty list never counts as foreign.
        if (before.addresses().isEmpty() || after.addresses().isEmpty()) {
            return false;
        }
        List<IpAddress> vipsBefore =
                before.addresses().stream().map(VipAddress::address).toList();
        return after.addresses().stream().map(VipAddress::address).noneMatch(vipsBefore::contains);
    }

    private Instance createInstance(InstanceSpec spec) {
        AdvertisementDispatcher dispatcher = dispatchers.computeIfAbsent(
                keyOf(spec), key -> new AdvertisementDispatcher(services, key.interfaceName(), key.family()));
        Instance instance = new Instance(services, dispatcher, spec);
        dispatcher.attach(instance);
        return instance;
    }

    private void stopAndRemove(Instance instance) {
        instance.disbandGroup();
        instance.stop();
        instances.remove(instance.spec().name());
        DispatcherKey key = keyOf(instance.spec());
        AdvertisementDispatcher dispatcher = dispatchers.get(key);
        if (dispatcher != null && dispatcher.detach(instance)) {
            dispatcher.close();
            dispatchers.remove(key);
        }
    }

    private static DispatcherKey keyOf(InstanceSpec spec) {
        return new DispatcherKey(spec.interfaceName(), spec.family());
    }

    /** See {@link VrrpEngine#realTime}. */
    Optional<String> realTime(boolean wanted) {
        renewals.realTime(wanted);
        return RealTimeScheduling.set(wanted);
    }

    /** See {@link VrrpEngine#limitAnnouncements}. */
    void limitAnnouncements(int framesPerSecond) {
        services.rateLimiter().limit(framesPerSecond);
    }

    void track(String name, EffectivePriority outcome) {
        Instance instance = instances.get(name);
        if (instance != null) {
            instance.track(outcome);
        }
    }

    /** See {@link VrrpEngine#handOver}. */
    CompletableFuture<List<HandoverResult>> handOver(Optional<String> name) {
        if (name.isEmpty()) {
            return allResults(
                    instances.values().stream().filter(Instance::isMaster).map(Instance::handOver));
        }
        Instance instance = instances.get(name.get());
        if (instance == null) {
            throw new IllegalArgumentException("there is no instance " + name.get() + "; configured instances: "
                    + String.join(", ", instances.keySet()));
        }
        return allResults(instance.groupMembers().stream().map(Instance::handOver));
    }

    /** See {@link VrrpEngine#resumePreemption}. */
    void resumePreemption(String name) {
        Instance instance = instances.get(name);
        if (instance != null) {
            instance.groupMembers().forEach(Instance::resumePreemption);
        }
    }

    /** Stops every instance, each MASTER with a handover. Completes when the last one has stopped. */
    CompletableFuture<List<HandoverResult>> leave() {
        return allResults(instances.values().stream().map(Instance::leave));
    }

    private static CompletableFuture<List<HandoverResult>> allResults(
            Stream<CompletableFuture<HandoverResult>> started) {
        List<CompletableFuture<HandoverResult>> results = started.toList();
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(_ -> results.stream().map(CompletableFuture::join).toList());
    }

    // ---- Status

    List<InstanceStatus> status() {
        return instances.values().stream().map(Instance::status).toList();
    }

    EngineStatus engineStatus() {
        return new EngineStatus(groups.status(), startupDelay.endsAt(EngineLoop.now()));
    }

    Map<String, Map<RejectReason, Long>> rejectedByInterface() {
        Map<String, Map<RejectReason, Long>> byInterface = new HashMap<>();
        dispatchers.forEach((key, dispatcher) ->
                byInterface.merge(key.interfaceName(), dispatcher.rejected(), InstanceManager::sum));
        return byInterface;
    }

    private static Map<RejectReason, Long> sum(Map<RejectReason, Long> one, Map<RejectReason, Long> other) {
        Map<RejectReason, Long> both = new HashMap<>(one);
        other.forEach((reason, count) -> both.merge(reason, count, Long::sum));
        return both;
    }

    /** Stops all instances immediately, and closes the shared sockets. */
    void stop() {
        if (stopped) {
            return;
        }
        stopped = true;
        // Disband the groups first, so that an instance that stops does not change the state of the other members.
        groups.disband();
        List.copyOf(instances.values()).forEach(this::stopAndRemove);
        groups.reportAllStopped();

        loop.stopTimers();
        eventsWatch.end();
        events.close();
        netlink.close();
        renewals.close();
        renewalNetlink.close();
        renewalsArena.close();
        arp.close();
        arena.close();
    }
}
