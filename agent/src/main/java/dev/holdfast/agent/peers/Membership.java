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
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateFolder;
import java.net.InetAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    /** The ids of the tokens whose holders could have written to the list. */
    private Set<String> tokenIds = Set.of();

    /** The ids of the tokens that the configuration accepts. */
    private Set<String> acceptedIds = Set.of();

    /** The ids of the tokens that it has stopped accepting. */
    private final Set<String> retiredIds = new HashSet<>();

    /** The members that have answered since the channel opened, and so have an accepted token. */
    private final Set<String> verified = new HashSet<>();

    private Consumer<Change> listener = _ -> {};
    private boolean loaded;
    private boolean maintenance;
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

    /**
     * A change of the list.
     *
     * @param news false if this host only catches up with what the others have announced already
     * @param running the agents that answer, this one first
     */
    public record Change(MemberList before, MemberList after, boolean news, List<String> running) {}

    /** @param folder not used by an agent without a secret */
    public Membership(Supplier<StateFolder> folder) {
        this.folder = folder;
    }

    /** {@return the current list} */
    public MemberList list() {
        return list;
    }

    /** Sets the listener for changes. It is called under this object's lock, so it must not block. */
    public synchronized void onChange(Consumer<Change> next) {
        listener = next;
    }

    /** The content of the file. */
    record Saved(Set<String> tokenIds, Set<String> retiredIds, MemberList list) {}

    /** {@return the list, if it belongs to one of these secrets} A host must not carry it into another cluster. */
    public synchronized MemberList listFor(List<ClusterSecret> secrets) {
        if (!loaded) {
            Saved read = Objects.requireNonNullElse(
                    folder.get().loadOrNull(FILE, Saved.class), new Saved(Set.of(), Set.of(), MemberList.EMPTY));
            loaded = true;
            tokenIds = read.tokenIds();
            retiredIds.addAll(read.retiredIds());
            list = read.list();
        }
        return secrets.stream().map(Membership::idOf).anyMatch(tokenIds::contains) ? list : MemberList.EMPTY;
    }

    /** Call it while the channel is closed, before it opens with these secrets. */
    synchronized void open(List<ClusterSecret> secrets) {
        MemberList kept = listFor(secrets);
        if (!kept.equals(list)) {
            LOG.warn("Peers: the token is new, so the members and the cluster's settings start anew");
            tokenIds = Set.of();
        }
        list = kept;
        acceptedIds = secrets.stream().map(Membership::idOf).collect(Collectors.toSet());
        tokenIds = Stream.concat(tokenIds.stream(), acceptedIds.stream()).collect(Collectors.toSet());
        retiredIds.removeAll(acceptedIds);
        saved = false;
        heard.clear();
        verified.clear();
    }

    /**
     * Starts a new list if a token is no longer accepted, because its holder may have planted entries. Call it once the members have had time to reconnect.
     *
     * @return whether it did
     */
    synchronized boolean renewIfTokenRetired() {
        if (tokenIds.equals(acceptedIds)) {
            return false;
        }
        retiredIds.addAll(tokenIds);
        retiredIds.removeAll(acceptedIds);
        tokenIds = acceptedIds;
        saved = false;
        store(list().renewed(verified, System.currentTimeMillis()));
        LOG.warn("Peers: the old token is gone, so the members start anew: {}", new TreeSet<>(verified));
        return true;
    }

    /** {@return the list as it is sent to another agent} */
    synchronized PeerRequest.Members offer() {
        return new PeerRequest.Members(list, tokenIds);
    }

    private static String idOf(ClusterSecret secret) {
        return StateFolder.checksum(HexFormat.of().formatHex(secret.advertKey()));
    }

    /** Updates this host's entry, and takes the steps that have become safe. */
    synchronized void round(Surroundings now, Member.Details own, MemberList.Signing signing) {
        around = now;
        heard.keySet().retainAll(now.connected());
        running().stream()
                .filter(name -> name.equals(now.self()) || list().has(name))
                .forEach(verified::add);
        store(list().describe(now.self(), own)
                .withMaintenance(now.self(), maintenance)
                .atLeast(signing)
                .finishSigning());
    }

    /** {@return whether an agent is known to have the current list} */
    synchronized boolean isKnownTo(String agent) {
        return list().equals(heard.get(agent));
    }

    /** {@return the list after merging another agent's} */
    synchronized MemberList merge(String from, MemberList theirs, Set<String> theirTokenIds) {
        boolean catchesUp =
                heard.isEmpty() && (list().has(from) || !around.seeds().isEmpty());
        heard.put(from, theirs);
        if (Collections.disjoint(theirTokenIds, retiredIds)) {
            store(list().merge(theirs), !catchesUp);
        } else if (!list().has(from)) {
            // That agent has not renewed its list yet, so only its own entry can be trusted.
            theirs.entry(from).ifPresent(own -> store(list().join(from, own.details())));
        }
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
        requireChanged(!list().has(name));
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
        requireChanged(!list().allows(address));
    }

    /** Changes a setting on all members. */
    public synchronized void set(SettingKey key, String value) throws ControlException {
        store(list().set(key, value, around.self(), System.currentTimeMillis()));
        requireChanged(list().setting(key).orElseThrow().value().equals(value));
    }

    /** Gives a setting its first value, which loses against every {@link #set}. */
    synchronized void initialize(SettingKey key, String value) {
        if (list().setting(key).isEmpty()) {
            store(list().set(key, value, around.self(), 0), false);
        }
    }

    /** Records in this host's entry whether it is in maintenance. */
    public synchronized void setMaintenance(boolean on) {
        maintenance = on;
        if (list().has(around.self())) {
            store(list().withMaintenance(around.self(), on));
        }
    }

    private static void requireChanged(boolean changed) throws ControlException {
        if (!changed) {
            throw new ControlException(
                    "forged-entry: somebody with your token has made that entry unchangeable; change the token");
        }
    }

    private void store(MemberList next) {
        store(next, true);
    }

    /** A list that can't be saved is still used, because adverts depend on it. */
    private void store(MemberList next, boolean news) {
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
        saved = folder.get().trySave(FILE, new Saved(tokenIds, retiredIds, next));
        list = next;
        listener.accept(new Change(before, next, news, running()));
    }
}
