package dev.holdfast.agent.peers;

import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.host.StateFolder;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps this agent's copy of the {@link MemberList}, in memory and on disk. Thread-safe. */
public final class Membership {
    private static final String FILE = "members";
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private final Supplier<StateFolder> folder;

    /** The list that each connected agent sent last. */
    private final Map<String, MemberList> heard = new HashMap<>();

    private volatile MemberList list = MemberList.EMPTY;
    private @Nullable String cluster;
    private boolean saved = true;
    private Surroundings around = new Surroundings("", Set.of(), Set.of(), Set.of());

    /**
     * What the agent sees now.
     *
     * @param self its name
     * @param connected the agents that it can ask
     * @param routers the other hosts that take part in VRRP, as far as it knows
     * @param seeds where the configuration says that members are
     */
    record Surroundings(String self, Set<String> connected, Set<InetAddress> routers, Set<InetAddress> seeds) {}

    /** @param folder not used by an agent without a secret */
    public Membership(Supplier<StateFolder> folder) {
        this.folder = folder;
    }

    /** {@return the current list} */
    public MemberList list() {
        return list;
    }

    /** @param cluster identifies the secret that the list belongs to */
    record Saved(String cluster, MemberList list) {}

    /** {@return the list, if it belongs to one of these secrets} A host must not carry it into another cluster. */
    public synchronized MemberList listFor(List<ClusterSecret> secrets) {
        if (cluster == null) {
            Saved read = Objects.requireNonNullElse(
                    folder.get().loadOrNull(FILE, Saved.class), new Saved("", MemberList.EMPTY));
            cluster = read.cluster();
            list = read.list();
        }
        return secrets.stream().map(Membership::clusterOf).anyMatch(cluster::equals) ? list : MemberList.EMPTY;
    }

    /** Call it while the channel is closed, before it opens with these secrets. */
    synchronized void open(List<ClusterSecret> secrets) {
        MemberList kept = listFor(secrets);
        if (!kept.equals(list)) {
            LOG.warn("Peers: the secret is new, so the list of members starts anew");
        }
        list = kept;
        cluster = clusterOf(secrets.getFirst());
        saved = false;
        heard.clear();
    }

    private static String clusterOf(ClusterSecret secret) {
        return StateFolder.checksum(HexFormat.of().formatHex(secret.advertKey()));
    }

    /** Updates this host's entry, and takes the steps that have become safe. */
    synchronized void round(Surroundings now, Member.Details own, MemberList.Signing signing) {
        around = now;
        heard.keySet().retainAll(now.connected());
        store(list().describe(now.self(), own).atLeast(signing).finishSigning());
    }

    /** {@return whether an agent is known to have the current list} */
    synchronized boolean isKnownTo(String agent) {
        return list().equals(heard.get(agent));
    }

    /** {@return the list after merging another agent's} */
    synchronized MemberList merge(String from, MemberList theirs) {
        heard.put(from, theirs);
        store(list().merge(theirs));
        return list();
    }

    synchronized PeerReply join(PeerRequest.Join host) {
        store(list().join(host.name(), host.details()));
        return list().has(host.name())
                ? new PeerReply.Done("")
                : new PeerReply.Refused(PeerRefusal.TOO_MANY.label(), "the list of members is full");
    }

    /** {@return the agents that answer now, with this one} */
    synchronized List<String> running() {
        return Stream.concat(Stream.of(around.self()), around.connected().stream())
                .toList();
    }

    /**
     * Removes a host that is gone.
     *
     * @param host its name or address
     * @param named the hosts that the priorities name
     * @throws ControlException if it is unknown, or still runs
     */
    public synchronized void forget(String host, Set<String> named) throws ControlException {
        Endpoint endpoint = Endpoint.parse(host, PeersConfig.PORT);
        InetAddress address = endpoint == null ? null : endpoint.address();
        MemberList next = list();
        if (address != null
                && !next.knows(address)
                && (around.routers().contains(address) || around.seeds().contains(address))) {
            // It never had an agent here. The entry tells all members not to wait for one.
            String text = address.getHostAddress();
            next = next.join(
                    text.replaceAll("[:%]", "-"),
                    new Member.Details(List.of(text), PeersConfig.PORT, List.of(), 0, false));
        }
        if (named.contains(host) && next.entry(host).isEmpty()) {
            next = next.join(host, new Member.Details(List.of(), PeersConfig.PORT, List.of(), 0, false));
        }
        String name = next.entries().stream()
                .filter(entry -> entry.name().equals(host)
                        || (address != null && entry.details().has(address)))
                .max(Comparator.comparing(Member::present))
                .orElseThrow(() -> new ControlException(
                        "unknown-host: " + host + " is not a member. If it is a node of the Swarm: docker node rm"))
                .name();
        if (running().contains(name)) {
            throw new ControlException("host-runs: stop Holdfast on " + name + " first, and forget it on another host");
        }
        store(next.forget(name));
    }

    /**
     * Starts signing the adverts on all members.
     *
     * @throws ControlException if a host is known that might not understand them
     */
    public synchronized void sign() throws ControlException {
        List<String> strangers = around.routers().stream()
                .filter(router -> !list().knows(router))
                .map(InetAddress::getHostAddress)
                .sorted()
                .toList();
        if (!strangers.isEmpty()) {
            throw new ControlException(
                    "not-joined: " + String.join(", ", strangers)
                            + " takes part in VRRP and is no member. Run holdfast join there, or holdfast forget here if it is gone");
        }
        List<String> silent = list().members().stream()
                .map(Member::name)
                .filter(name -> !running().contains(name))
                .toList();
        if (!silent.isEmpty()) {
            throw new ControlException("host-silent: " + String.join(", ", silent)
                    + " does not answer. Start Holdfast there, or run holdfast forget here if it is gone");
        }
        store(list().atLeast(MemberList.Signing.STARTED));
    }

    /** Lets labels name an address, on all members. */
    public synchronized void allow(InetAddress address, int routerId) throws ControlException {
        store(list().allow(address, routerId));
        if (!list().allows(address)) {
            throw new ControlException("too-many: the list of addresses is full");
        }
    }

    /** Takes that back. */
    public synchronized void disallow(InetAddress address) throws ControlException {
        if (!list().allows(address)) {
            throw new ControlException("unknown-address: " + address.getHostAddress()
                    + " is not allowed; holdfast status lists those that are");
        }
        store(list().disallow(address));
    }

    /** A list that can't be saved is still used, because adverts depend on it. */
    private void store(MemberList next) {
        MemberList before = list();
        if (saved && next.equals(before)) {
            return;
        }
        for (Member entry : next.entries()) {
            if (entry.generation()
                    > before.entry(entry.name()).map(Member::generation).orElse(0L)) {
                LOG.info("Peers: {} {}", entry.name(), entry.present() ? "has joined" : "is forgotten");
            }
        }
        if (next.signing() != before.signing()) {
            LOG.info(
                    "Peers: signed adverts are {}",
                    next.signing() == MemberList.Signing.REQUIRED ? "required" : "sent");
        }
        saved = folder.get().trySave(FILE, new Saved(Objects.requireNonNullElse(cluster, ""), next));
        list = next;
    }
}
