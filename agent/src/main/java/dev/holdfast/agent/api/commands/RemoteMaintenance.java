package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.cluster.Maintenance;
import dev.holdfast.agent.cluster.peers.SettingAuthority;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.World;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code holdfast maintenance on|off HOST}, on the manager that gives the order and on the host that gets it.
 *
 * <p>A manager checks the order's signature, as it does for a change of the policy. A worker has no token to check it
 * with, so it only accepts the agent at an address that its own Docker lists for a manager. Both then call the sender
 * back, because any host with the cluster token can use another's name, but cannot receive connections at its address.
 */
public final class RemoteMaintenance {

    private static final Logger LOG = LoggerFactory.getLogger(RemoteMaintenance.class);

    /** The arguments of the command. The host is named as in the member list. */
    public record Request(String host, Maintenance.Request change) {}

    /** Changes this host's maintenance mode. */
    @FunctionalInterface
    public interface Local {
        Maintenance.Response set(Maintenance.Request request) throws ControlException;
    }

    private final Supplier<String> localName;
    private final Supplier<SettingAuthority> authority;
    private final Predicate<String> isAtManagerAddress;
    private final BiFunction<String, PeerRequest, PeerReply> agents;
    private final Local local;
    private final SecureRandom random = new SecureRandom();

    /** The orders that this host has sent, and not yet confirmed. */
    private final Set<PeerRequest.Maintain> pending = ConcurrentHashMap.newKeySet();

    public RemoteMaintenance(
            Supplier<String> localName,
            Supplier<SettingAuthority> authority,
            Predicate<String> isAtManagerAddress,
            BiFunction<String, PeerRequest, PeerReply> agents,
            Local local) {
        this.localName = localName;
        this.authority = authority;
        this.isAtManagerAddress = isAtManagerAddress;
        this.agents = agents;
        this.local = local;
    }

    /** Returns whether this host connects to the agent at an address that Docker lists for a manager. */
    public static boolean isReachedAtManager(String agent, World world) {
        return Manager.endpoints(world.membership().others())
                .flatMap(manager -> world.peers().agentReachedAt(manager).stream())
                .anyMatch(agent::equals);
    }

    /** Sends the order, and waits until the host has carried it out. */
    Maintenance.Response order(Request request) throws ControlException {
        SettingAuthority own = authority.get();
        String alternative = "Run the command on " + request.host() + " itself";
        if (own.role() == SettingAuthority.Role.WORKER || own.role() == SettingAuthority.Role.NO_SWARM) {
            throw new ControlException(
                    "not-a-manager: only a Swarm manager can change the maintenance mode of another host. "
                            + alternative
                            + own.managers().stream()
                                    .findFirst()
                                    .map(manager -> ", or on " + manager)
                                    .orElse(""));
        }
        JoinTokens tokens = own.tokens()
                .orElseThrow(() -> new ControlException("no-manager-proof: this host cannot prove that it is a manager,"
                        + " because it has not saved the join token, for example because of autolock. " + alternative));
        PeerRequest.Maintain order = tokens.createOrder(
                request.host(), request.change().on(), request.change().force(), random.nextLong());
        pending.add(order);
        try {
            PeerReply reply = agents.apply(request.host(), order);
            if (reply instanceof PeerReply.Maintained(boolean saved)) {
                return new Maintenance.Response(saved);
            }
            throw new ControlException(HostArgument.describeRefusal(request.host(), reply));
        } finally {
            pending.remove(order);
        }
    }

    /** Confirms an order of this host once. */
    public PeerReply confirm(PeerRequest.Confirm request) {
        return pending.remove(request.order())
                ? new PeerReply.Done("")
                : new PeerReply.Refused("unknown-order", Optional.empty());
    }

    /** Carries out another host's order, if that host is a manager. */
    public PeerReply obey(String sender, PeerRequest.Maintain order) {
        boolean isFromManager = authority
                .get()
                .tokens()
                .map(tokens -> tokens.isAuthentic(order))
                .orElseGet(() -> isAtManagerAddress.test(sender));
        if (!isFromManager
                || !order.host().equals(localName.get())
                || !(agents.apply(sender, new PeerRequest.Confirm(order)) instanceof PeerReply.Done)) {
            LOG.warn(
                    "Peers: rejected a change of the maintenance mode, because {} has not proved that it is a manager",
                    sender);
            return new PeerReply.Refused(
                    PeerRefusal.NO_MANAGER_PROOF.label(),
                    "it cannot verify that " + sender + " is a manager of its Swarm. Run the command on "
                            + localName.get() + " itself");
        }
        LOG.info("Changing the maintenance mode at the request of {}", sender);
        try {
            return new PeerReply.Maintained(local.set(new Maintenance.Request(order.on(), order.force()))
                    .saved());
        } catch (ControlException e) {
            return new PeerReply.Refused("failed", String.valueOf(e.getMessage()));
        }
    }
}
