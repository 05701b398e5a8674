package dev.holdfast.agent.cluster;

import dev.holdfast.agent.cluster.heal.CurrentReconciler;
import dev.holdfast.agent.cluster.peers.ClusterAdvertisements;
import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.cluster.peers.PeerMessenger;
import dev.holdfast.agent.cluster.peers.PeerRequestRouter;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.cluster.peers.SwarmAddresses;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.probe.ManagerProbe.TcpManagerProbe;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link PeerMessenger} from the agent's other components, and is the facade through which they reach
 * the other agents.
 */
public final class PeerChannelWiring implements AutoCloseable {
    private final SwarmAddresses swarmAddresses = new SwarmAddresses();
    private final BooleanSupplier isMaster;
    private final CurrentReconciler reconciler;
    private final PeerMessenger messenger;
    private final Membership membership;
    private final Map<Class<?>, PeerRequestHandler> handlers = new ConcurrentHashMap<>();
    private volatile String localName = "";
    /** The report that was built last, with the {@link World} (the reconciler's snapshot) that it was built from. */
    private volatile Map.@Nullable Entry<World, Heartbeat> lastReport;

    /** The argument of the latest {@link #publish}, kept to detect changes. */
    private volatile AddressReport published = AddressReport.EMPTY;

    /**
     * Creates the messenger. Its channel stays closed until the first {@link #apply}.
     *
     * @param isMaster supplies whether this host is MASTER of any VRRP instance
     * @param vrrpBridge provides the member list
     */
    public PeerChannelWiring(BooleanSupplier isMaster, CurrentReconciler reconciler, ClusterVrrpBridge vrrpBridge) {
        this.membership = vrrpBridge.membership();
        this.isMaster = isMaster;
        this.reconciler = reconciler;

        this.messenger = new PeerMessenger(
                new PeerRequestRouter(
                        this::localReport,
                        () -> SwarmAddresses.managerEndpoints(reconciler.world()),
                        new TcpManagerProbe()::isPortOpen,
                        this::handleRequest),
                this::localReport,
                LocalAddresses.ofThisHost()::current,
                () -> swarmAddresses.updateAndGet(reconciler.world()),
                membership,
                vrrpBridge);
    }

    /** Applies the configuration to the channel. */
    public void apply(HoldfastConfig config) {
        localName = config.node();
        List<InstanceSpec> specs = config.vrrp().specs();
        messenger.apply(
                config.node(), config.peers(), unicastPeers(specs), ClusterAdvertisements.virtualAddresses(specs));
    }

    /** Returns the interface for sending requests to the other agents. */
    public Peers peers() {
        return messenger;
    }

    /** Tells the other agents that a handover was planned; see {@link PeerMessenger#announceHandover}. */
    public void announceHandover() {
        messenger.announceHandover();
    }

    /** Tells the other agents that this host has left maintenance mode. */
    public void announceBackInService() {
        messenger.announceBackInService();
    }

    /**
     * Sends this agent's report immediately if its {@link AddressReport} has changed. A VIP may have to move, and its
     * clients get no service until then.
     */
    public void publish(AddressReport current) {
        if (!current.equals(published)) {
            published = current;
            messenger.reportNow();
        }
    }

    /** Sends the member list to the other agents now; see {@link PeerMessenger#announceMembers}. */
    public void announceMembers() {
        messenger.announceMembers();
    }

    public PeersStatus peersStatus() {
        return messenger.status();
    }

    /** Sets the handler for one type of request from other agents. It must be thread-safe. */
    public <R extends PeerRequest> void onRequest(Class<R> type, Function<R, PeerReply> handler) {
        onRequestFrom(type, (_, request) -> handler.apply(request));
    }

    /** Like {@link #onRequest}, for a handler that also takes the name of the sender. */
    public <R extends PeerRequest> void onRequestFrom(Class<R> type, BiFunction<String, R, PeerReply> handler) {
        handlers.put(type, (from, request) -> handler.apply(from, type.cast(request)));
    }

    /** Sends an operator's request to an agent, which may be this one. */
    public PeerReply ask(String agent, PeerRequest request) {
        return agent.equals(localName)
                ? handleRequest(agent, request)
                : messenger.ask(agent, request, PeerLimits.DEFAULT.requestTimeout());
    }

    /** Passes a request to the handler of its type. All other requests are meant for self-healing. */
    private PeerReply handleRequest(String from, PeerRequest request) {
        PeerRequestHandler handler = handlers.get(request.getClass());
        if (handler != null) {
            return handler.handle(from, request);
        }
        return reconciler
                .get()
                .map(running -> running.handlePeerRequest(from, request))
                .orElseGet(() -> PeerReply.refused(Reason.DISABLED));
    }

    private Heartbeat localReport() {
        return reconciler
                .get()
                .map(Reconciler::recentWorld)
                .map(this::reportOf)
                .orElseGet(() -> HeartbeatFactory.withoutSwarm(localName, isMaster.getAsBoolean()));
    }

    /**
     * Returns the report for a {@link World}. The report is cached, so that all peers share one until the world
     * changes.
     */
    @SuppressWarnings("ReferenceEquality")
    private Heartbeat reportOf(World world) {
        Map.Entry<World, Heartbeat> last = lastReport;
        if (last == null || last.getKey() != world || !last.getValue().agent().equals(localName)) {
            last = Map.entry(world, HeartbeatFactory.create(localName, world));
            lastReport = last;
        }
        return last.getValue();
    }

    private static List<InetAddress> unicastPeers(List<InstanceSpec> specs) {
        return specs.stream()
                .flatMap(spec -> spec.transport().peerAddresses().stream())
                .map(IpAddress::toInetAddress)
                .distinct()
                .toList();
    }

    /**
     * Returns the member list for a command that changes it.
     *
     * @throws ControlException if this host has no cluster token
     */
    public Membership membership() throws ControlException {
        if (messenger.isDisabled()) {
            throw new ControlException(
                    "no-token: this host is not part of a cluster yet; run sudo holdfast token on one host, and sudo"
                            + " holdfast join with that host's address on the others");
        }
        return membership;
    }

    @Override
    public void close() {
        messenger.close();
    }
}
