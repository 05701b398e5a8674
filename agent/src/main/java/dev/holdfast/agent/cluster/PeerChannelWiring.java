package dev.holdfast.agent.cluster;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.InstanceConfig;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.peers.ClusterAdverts;
import dev.holdfast.agent.peers.Membership;
import dev.holdfast.agent.peers.PeerMessenger;
import dev.holdfast.agent.peers.PeerRequestRouter;
import dev.holdfast.agent.peers.SwarmAddresses;
import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.probe.ManagerProbe.TcpManagerProbe;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Connects the channel between agents to this agent's state and configuration. */
public final class PeerChannelWiring implements AutoCloseable {
    private final SwarmAddresses nodes = new SwarmAddresses();
    private final BooleanSupplier master;
    private final Supplier<Optional<Reconciler>> healer;
    private final PeerMessenger messenger;
    private final Membership membership;
    private volatile String node = "";
    private volatile Serving published = Serving.NONE;

    /**
     * Closed until the first {@link #apply}.
     *
     * @param master whether this host is MASTER of anything
     * @param healer empty while the Swarm is not watched
     * @param others answers requests about the Swarm, for the status and for test packets
     * @param host has the member list
     */
    public PeerChannelWiring(
            BooleanSupplier master,
            Supplier<Optional<Reconciler>> healer,
            PeerRequestHandler others,
            ClusterHost host) {
        this.membership = host.membership();
        this.master = master;
        this.healer = healer;

        this.messenger = new PeerMessenger(
                new PeerRequestRouter(
                        this::report, () -> SwarmAddresses.managers(world()), new TcpManagerProbe(), others),
                this::report,
                LocalAddresses.ofThisHost()::current,
                () -> nodes.of(world()),
                membership,
                host);
    }

    /** Applies the configuration to the channel. */
    public void apply(HoldfastConfig config) {
        node = config.node();
        List<InstanceSpec> specs =
                config.vrrp().instances().stream().map(InstanceConfig::spec).toList();
        messenger.apply(config.node(), config.peers(), unicastPeers(specs), ClusterAdverts.virtualAddresses(specs));
    }

    /** The other agents, for healing. */
    public Peers peers() {
        return messenger;
    }

    /** Reports a requested hand-over; see {@link PeerMessenger#announceHandOver}. */
    public void announceHandOver() {
        messenger.announceHandOver();
    }

    /** Reports the end of maintenance. */
    public void announceBackInService() {
        messenger.announceBackInService();
    }

    /** Tells the other agents of a change at once, because clients wait until the address has moved. */
    public void publish(Serving current) {
        if (!current.equals(published)) {
            published = current;
            messenger.reportNow();
        }
    }

    /** Tells the other agents of a change at once; see {@link PeerMessenger#announceMembers}. */
    public void announceMembers() {
        messenger.announceMembers();
    }

    public PeersStatus peersStatus() {
        return messenger.status();
    }

    private Optional<World> world() {
        return healer.get().map(Reconciler::world);
    }

    private AgentReport report() {
        return world().map(world -> OwnReport.of(node, world))
                .orElseGet(() -> OwnReport.withoutSwarm(node, master.getAsBoolean()));
    }

    private static List<InetAddress> unicastPeers(List<InstanceSpec> specs) {
        return specs.stream()
                .map(InstanceSpec::transport)
                .filter(Transport.Unicast.class::isInstance)
                .flatMap(transport -> ((Transport.Unicast) transport).peers().stream())
                .map(Transport.Peer::address)
                .map(IpAddress::toInetAddress)
                .distinct()
                .toList();
    }

    /** The member list, for the commands that change it. */
    public Membership membership() throws ControlException {
        if (messenger.isOff()) {
            throw new ControlException(
                    "no-token: this host shares nothing with others yet; run holdfast token on one host, and holdfast join on the others");
        }
        return membership;
    }

    @Override
    public void close() {
        messenger.close();
    }
}
