package dev.holdfast.agent.cluster.peers;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this agent's replica of the {@link MemberList}: the cluster's hosts, shared settings and allowed service VIPs.
 * Operator commands change the replica, the other agents' replicas are merged into it, and each change is saved to the
 * state directory. In a merge, the entry with the higher version wins. A removed ("forgotten") host keeps an entry as a
 * tombstone.
 *
 * <p>Two secrets protect the list. Every member has the <em>cluster token</em>, and {@link TokenHistory} describes how
 * the list is cleaned when that token is rotated. If it is replaced in a single step, see {@link #loadFor}. Only managers
 * have Swarm's <em>manager join token</em>, with which they sign the policy and the witnesses. {@link SettingAuthority}
 * decides which versions of these <em>manager-only</em> settings a host accepts.
 *
 * <p>This object's lock guards all mutable fields. The methods that are not synchronized only read {@link #list} and
 * {@link #peerLists}, which are safe to read without it.
 */
public final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private final MembersFile file;
    private final Supplier<SettingAuthority> authority;

    /** The list that each connected agent sent last. */
    private final Map<String, MemberList> peerLists = new ConcurrentHashMap<>();

    private volatile MemberList list = MemberList.EMPTY;

    /**
     * The newest manager-only settings that were made on this host, or whose signature it has checked. These are the only
     * ones that it signs, for example after a rotation of the join token. They are kept in a list without members, so
     * that they can be merged into {@link #list} like any other replica.
     */
    private MemberList trustedSettings = MemberList.EMPTY;

    private TokenHistory tokens = TokenHistory.EMPTY;

    /** The VIPs of the cluster that the list belongs to. */
    private Set<String> vips = Set.of();

    /** The members that have connected since the channel opened, which proves that they have an accepted token. */
    private final Set<String> verifiedMembers = new HashSet<>();

    private Consumer<Change> listener = _ -> {};
    private boolean loaded;
    private boolean closed;
    private boolean maintenance;

    /**
     * Whether the state file is up to date. If not, the next {@link #store} writes it even if the list is
     * unchanged.
     */
    private boolean fileUpToDate = true;

    /** The view from the latest {@link #updateLocalEntry}. */
    private NetworkView network = new NetworkView("", Set.of(), Set.of(), Set.of());

    /**
     * The other hosts that this agent currently knows about.
     *
     * @param localName this agent's name
     * @param connectedAgents the names of the connected agents
     * @param routers the other hosts that are known to take part in VRRP
     * @param seeds the configured addresses for finding the first member
     */
    record NetworkView(
            String localName, Set<String> connectedAgents, Set<InetAddress> routers, Set<InetAddress> seeds) {}

    /**
     * A change of the member list.
     *
     * @param shouldAnnounce false if users need no notice, for example because this host is only catching up after a restart
     * @param runningAgents this agent's name, followed by the names of the connected agents
     */
    public record Change(MemberList before, MemberList after, boolean shouldAnnounce, List<String> runningAgents) {}

    /**
     * Creates an empty replica. The state directory is opened lazily, because an agent without a token never needs it.
     */
    public Membership(Supplier<StateDirectory> stateDirectory, Supplier<SettingAuthority> authority) {
        this.file = new MembersFile(stateDirectory);
        this.authority = authority;
    }

    /** Returns the current list without taking the lock. */
    public MemberList list() {
        return list;
    }

    /** Sets the listener for changes. It is called under this object's lock, so it must not block. */
    public synchronized void onChange(Consumer<Change> next) {
        listener = next;
    }

    /** Returns why the policy and the witnesses in {@link #list} may not be the cluster's, or may not survive a restart. */
    public Optional<Finding> findSettingsProblem() {
        return file.findProblem();
    }

    /**
     * Returns the part of the list that is valid for this cluster, and loads the list from disk on the first call.
     *
     * <p>If the list was written under none of the cluster tokens, either the token was replaced or this host has
     * moved. After a replacement, the settings must survive, or a cluster whose recovery policy is {@code observe}
     * would fall back to the default and start to act. After a move, the result is empty, so that the host neither
     * imposes its old settings on the other cluster nor discloses the secret alert URL to it.
     */
    public synchronized MemberList loadFor(ClusterIdentity cluster) {
        if (!loaded) {
            MembersFile.Content state = file.load();
            loaded = true;
            tokens = new TokenHistory(state.tokenIds(), /* accepted= */ Set.of(), state.retiredTokenIds());
            vips = state.vips();
            list = state.list();
            trustedSettings = state.trusted();
        }
        return keptIn(cluster, list);
    }

    private MemberList keptIn(ClusterIdentity cluster, MemberList saved) {
        if (tokens.includesTokenOf(cluster)) {
            return saved;
        }
        return isSameCluster(cluster) ? saved.afterTokenReplacement(System.currentTimeMillis()) : MemberList.EMPTY;
    }

    /**
     * Returns whether the saved list belongs to this cluster. Two networks can use the same VIP, so if this host has
     * joined an existing cluster, at least one of its seeds must also be in the list.
     */
    private boolean isSameCluster(ClusterIdentity cluster) {
        return !Collections.disjoint(vips, toText(cluster.vips()))
                && (cluster.seeds().isEmpty() || cluster.seeds().stream().anyMatch(list::containsAddress));
    }

    /** Records the configured VIPs, which a reload can change. They are saved with the next update of the list. */
    synchronized void recordVips(Set<InetAddress> configured) {
        Set<String> next = toText(configured);
        if (!next.equals(vips)) {
            vips = next;
            fileUpToDate = false;
        }
    }

    private static Set<String> toText(Set<InetAddress> addresses) {
        return addresses.stream().map(InetAddress::getHostAddress).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Switches to the cluster's current tokens. Must be called while the peer channel is closed. */
    synchronized void open(ClusterIdentity cluster) {
        MemberList kept = loadFor(cluster);
        trustedSettings = keptIn(cluster, trustedSettings);
        if (!tokens.includesTokenOf(cluster) && !list.equals(MemberList.EMPTY)) {
            if (isSameCluster(cluster)) {
                LOG.warn(
                        "Peers: the cluster token has changed; keeping the cluster settings and rebuilding the member list");
            } else {
                LOG.warn(
                        "Peers: this host now belongs to a different cluster; discarding the previous members and settings");
            }
        }
        list = kept;
        recordVips(cluster.vips());
        tokens = tokens.accepting(cluster);
        fileUpToDate = false;
        peerLists.clear();
        verifiedMembers.clear();
    }

    /**
     * Rebuilds the list from the verified members if a token is no longer accepted. Call this only after the members
     * have had time to reconnect.
     *
     * @return whether the list was rebuilt
     */
    synchronized boolean rebuildIfTokenRetired() {
        if (!tokens.hasTokenToRetire()) {
            return false;
        }
        tokens = tokens.afterRebuild();
        fileUpToDate = false;
        trustedSettings = trustedSettings.afterTokenRotation(Set.of(), System.currentTimeMillis());
        store(list().afterTokenRotation(verifiedMembers, System.currentTimeMillis()));
        LOG.warn(
                "Peers: the old cluster token was removed, so the member list was reset to: {}",
                new TreeSet<>(verifiedMembers));
        return true;
    }

    /**
     * Waits for any save in progress, and ignores all later changes. A peer's request may still be running after the
     * agent has released its lock on the state directory.
     */
    public synchronized void close() {
        closed = true;
    }

    /**
     * Returns the request that sends this replica to another agent. A host that has lost its settings sends an empty
     * list, so that only the hosts that knew it before have its entry; see {@link #restoreSettingsFrom}.
     */
    synchronized PeerRequest.Members toSyncRequest() {
        return new PeerRequest.Members(file.hasLostSettings() ? MemberList.EMPTY : list, tokens.written());
    }

    /** Updates this host's entry, and advances advertisement signing to the next stage if all members are ready. */
    synchronized void updateLocalEntry(NetworkView view, Member.Details localDetails, MemberList.Signing signing) {
        network = view;
        peerLists.keySet().retainAll(view.connectedAgents());
        verifiedMembers.add(view.localName());
        for (String agent : view.connectedAgents()) {
            if (list().hasMember(agent)) {
                verifiedMembers.add(agent);
            }
        }
        store(list().withDetails(view.localName(), localDetails)
                .withMaintenance(view.localName(), maintenance)
                .withAbsence(view.localName(), Optional.empty())
                .advanceSigningTo(signing)
                .finishSigning());
    }

    /** Returns whether the list that an agent sent last equals the current list. */
    boolean isInSyncWith(String agent) {
        return list().equals(peerLists.get(agent));
    }

    /** Returns the changes in an agent's list that {@link #merge} will reject, unless it has sent that list before. */
    List<ClusterSetting> findUnprovenChanges(String from, MemberList remoteList) {
        if (remoteList.equals(peerLists.get(from))) {
            return List.of();
        }
        return remoteList.settings().stream()
                .filter(offered -> list().setting(offered.key())
                        .filter(own -> own.value().equals(offered.value()) || own.generation() > offered.generation())
                        .isEmpty())
                .filter(offered -> !authority.get().accepts(offered))
                .toList();
    }

    /** Merges another agent's replica into this one, and returns the result. */
    synchronized MemberList merge(String from, MemberList remoteList, Set<String> remoteTokenIds) {
        // A host that has restarted (it knows the sender) or is joining (it has seeds) finds old changes in the first
        // list that it receives. The other hosts have already announced those to users.
        boolean isCatchingUp = peerLists.isEmpty()
                && (list().hasMember(from) || !network.seeds().isEmpty());
        peerLists.put(from, remoteList);
        if (!tokens.hasRetiredAnyOf(remoteTokenIds)) {
            store(list().merge(authority.get().filter(from, remoteList)), /* shouldAnnounce= */ !isCatchingUp);
            restoreSettingsFrom(remoteList);
        } else if (!list().hasMember(from)) {
            // The sender's list was written under a retired token, so only the sender's own entry can be trusted.
            Optional<Member> sender = remoteList.entry(from);
            if (sender.isPresent()) {
                store(list().join(from, sender.get().details()));
            }
        }
        return list();
    }

    /** Accepts that the settings are known again, unless the merged replica is from a new or an equally damaged host. */
    private void restoreSettingsFrom(MemberList merged) {
        if (file.hasLostSettings()
                && !closed
                && merged.entry(network.localName()).isPresent()
                && authority.get().hasAllItNeeds(merged, list)
                && file.trySave(toContent(list, /* restoresSettings= */ true))) {
            LOG.info("Peers: the cluster's settings are known again");
            listener.accept(new Change(list, list, /* shouldAnnounce= */ false, runningAgents()));
        }
    }

    /** Adds a host that runs {@code holdfast join}. */
    synchronized PeerReply join(PeerRequest.Join host) {
        // A host that joins again after a reinstallation has run an agent before, so it is not marked as newly joined.
        // If its agent does not come back, it is then reported as missing rather than as not started yet.
        boolean hasRun = list().entry(host.name())
                .filter(Member::isMember)
                .filter(old -> !old.hasNeverStarted())
                .isPresent();
        store(list().join(host.name(), host.details())
                .withAbsence(host.name(), absentFromNow(/* justJoined= */ !hasRun)));
        return list().hasMember(host.name())
                ? new PeerReply.Done("")
                : new PeerReply.Refused(PeerRefusal.TOO_MANY.label(), "the member list is full");
    }

    /**
     * Records that an agent has announced its shutdown, so that agents that start later also know that it was planned.
     */
    synchronized void recordPlannedShutdown(String agent) {
        if (list().entry(agent).flatMap(Member::absence).isEmpty()) {
            store(list().withAbsence(agent, absentFromNow(/* justJoined= */ false)));
        }
    }

    private static Optional<Member.Absence> absentFromNow(boolean justJoined) {
        return Optional.of(new Member.Absence(justJoined, System.currentTimeMillis()));
    }

    /** Returns this agent's name, followed by the names of the connected agents. */
    synchronized List<String> runningAgents() {
        return Stream.concat(Stream.of(network.localName()), network.connectedAgents().stream())
                .toList();
    }

    /**
     * Removes a host that is gone, for {@code holdfast forget}.
     *
     * @param host the host's name or address
     * @param configuredNames the host names in the configured priorities, which can be removed even if they never joined
     * @throws ControlException if the host is unknown, or its agent is still running
     */
    public synchronized void forget(String host, Set<String> configuredNames) throws ControlException {
        Optional<InetAddress> address =
                Endpoint.parse(host, PeersConfig.DEFAULT_PORT).flatMap(Endpoint::address);
        MemberList withHost = withEntryIfNeverJoined(host, address, configuredNames);
        String name = requireEntry(withHost, host, address).name();
        if (runningAgents().contains(name)) {
            throw new ControlException("host-running: Holdfast is still running on " + name
                    + ". Stop it first, and then run sudo holdfast forget " + name + " on another host");
        }
        store(withHost.forget(name));
        requireChanged(!list().hasMember(name));
    }

    /**
     * Returns the list with an entry for a host that is expected but has never joined. That entry can then become a
     * tombstone, so that no member keeps waiting for the host.
     */
    private MemberList withEntryIfNeverJoined(String host, Optional<InetAddress> address, Set<String> configuredNames) {
        MemberList next = list();
        if (address.isPresent() && !next.containsAddress(address.get()) && isRouterOrSeed(address.get())) {
            String literal = address.get().getHostAddress();
            String nameFromAddress = literal.replaceAll("[:%]", "-");
            next = next.join(nameFromAddress, placeholderDetails(List.of(literal)));
        }
        if (configuredNames.contains(host) && next.entry(host).isEmpty()) {
            next = next.join(host, placeholderDetails(List.of()));
        }
        return next;
    }

    /** Returns the entry with this name or address. A current member is preferred to a tombstone. */
    private static Member requireEntry(MemberList members, String host, Optional<InetAddress> address)
            throws ControlException {
        return members.entries().stream()
                .filter(entry -> entry.name().equals(host)
                        || (address.isPresent() && entry.details().hasAddress(address.get())))
                .max(Comparator.comparing(Member::isMember))
                .orElseThrow(() -> new ControlException("unknown-host: " + host
                        + " is not a cluster member. To remove a Swarm node, use sudo docker node rm"));
    }

    private boolean isRouterOrSeed(InetAddress address) {
        return network.routers().contains(address) || network.seeds().contains(address);
    }

    private static Member.Details placeholderDetails(List<String> addresses) {
        return new Member.Details(
                addresses, PeersConfig.DEFAULT_PORT, List.of(), /* priority= */ 0, /* signs= */ false);
    }

    /**
     * Starts signing the advertisements on all members.
     *
     * @throws ControlException if a member is unreachable, or a VRRP router has not joined and may lack the key
     */
    public synchronized void startSigning() throws ControlException {
        List<String> nonMembers = network.routers().stream()
                .filter(router -> !list().containsAddress(router))
                .map(InetAddress::getHostAddress)
                .sorted()
                .toList();
        if (!nonMembers.isEmpty()) {
            throw new ControlException("not-joined: " + String.join(", ", nonMembers)
                    + " takes part in VRRP but is not a cluster member. Join that host to the cluster, or"
                    + " run sudo holdfast forget " + nonMembers.getFirst() + " here if it no longer exists");
        }
        List<String> unreachable = list().members().stream()
                .map(Member::name)
                .filter(name -> !runningAgents().contains(name))
                .toList();
        if (!unreachable.isEmpty()) {
            throw new ControlException("host-unreachable: " + String.join(", ", unreachable)
                    + " is unreachable. Start Holdfast on that host, or run sudo holdfast forget "
                    + unreachable.getFirst() + " here if it no longer exists");
        }
        store(list().advanceSigningTo(MemberList.Signing.STARTED));
    }

    /** Allows services to claim this VIP with the {@code holdfast.address} label, on all members. */
    public synchronized void allow(InetAddress address, int routerId) throws ControlException {
        store(list().allow(address, routerId));
        if (!list().allows(address)) {
            throw new ControlException("too-many: the list of allowed service VIPs is full");
        }
    }

    /** Reverts {@link #allow}. */
    public synchronized void disallow(InetAddress address) throws ControlException {
        if (!list().allows(address)) {
            throw new ControlException("unknown-address: " + address.getHostAddress()
                    + " is not an allowed service VIP; run holdfast status to list the allowed ones");
        }
        store(list().disallow(address));
        requireChanged(!list().allows(address));
    }

    /** Changes a setting on all members. If the new value cannot be saved, nothing changes. */
    public synchronized void set(SettingKey key, String value) throws ControlException {
        authority.get().requireMayChange(key);
        long now = System.currentTimeMillis();
        MemberList trustedBefore = trustedSettings;
        if (key.isManagerOnly()) {
            trustedSettings = trustedSettings.set(key, value, network.localName(), now);
        }
        MemberList next = verifySettings(list().set(key, value, network.localName(), now));
        try {
            if (closed) {
                throw new IOException("the agent is stopping");
            }
            file.save(toContent(next, /* restoresSettings= */ key == SettingKey.POLICY));
        } catch (IOException e) {
            trustedSettings = trustedBefore;
            throw new ControlException("not-saved: the setting was not changed, because " + file.path()
                    + " cannot be written: " + StateDirectory.describeError(e));
        }
        publish(next, /* shouldAnnounce= */ true);
        requireChanged(list().setting(key).orElseThrow().value().equals(value));
    }

    /** Sets a default value. Its timestamp is 0, so every {@link #set} on any host overrides it. */
    synchronized void setIfAbsent(SettingKey key, String value) {
        if (key.isManagerOnly() && file.hasLostSettings()) {
            return;
        }
        if (key.isManagerOnly() && trustedSettings.setting(key).isEmpty()) {
            trustedSettings = trustedSettings.set(key, value, network.localName(), 0);
            fileUpToDate = false;
            // Storing merges the trusted settings into the list, where a newer version takes precedence.
            store(list(), /* shouldAnnounce= */ false);
        } else if (list().setting(key).isEmpty()) {
            store(list().set(key, value, network.localName(), 0), /* shouldAnnounce= */ false);
        }
    }

    /** Records in this host's entry whether it is in maintenance. */
    public synchronized void setMaintenance(boolean on) {
        maintenance = on;
        if (list().hasMember(network.localName())) {
            store(list().withMaintenance(network.localName(), on));
        }
    }

    /** Fails if a change had no effect, which happens when an entry was forged with the maximum version number. */
    private static void requireChanged(boolean changed) throws ControlException {
        if (!changed) {
            throw new ControlException(
                    "forged-entry: the entry cannot be changed, because someone who has your cluster token forged its"
                            + " version number; rotate the token");
        }
    }

    private void store(MemberList next) {
        store(next, /* shouldAnnounce= */ true);
    }

    /** Saves and publishes a list. If saving fails the list is still used, because VRRP advertisements depend on it. */
    private void store(MemberList candidate, boolean shouldAnnounce) {
        MemberList trustedBefore = trustedSettings;
        MemberList next = verifySettings(candidate);
        if (closed || (fileUpToDate && next.equals(list) && trustedSettings.equals(trustedBefore))) {
            return;
        }
        fileUpToDate = file.trySave(toContent(next, /* restoresSettings= */ false));
        publish(next, shouldAnnounce);
    }

    private MembersFile.Content toContent(MemberList next, boolean restoresSettings) {
        Optional<Boolean> incomplete =
                file.hasLostSettings() && !restoresSettings ? Optional.of(true) : Optional.empty();
        return new MembersFile.Content(tokens.written(), tokens.retired(), vips, next, trustedSettings, incomplete);
    }

    private void publish(MemberList next, boolean shouldAnnounce) {
        MemberList before = list;
        logChanges(before, next);
        list = next;
        listener.accept(new Change(before, next, shouldAnnounce, runningAgents()));
    }

    /**
     * Returns the list with only those settings that this host accepts, and brings {@link #trustedSettings} up to date.
     * This runs every few seconds, so a promoted worker drops what it could not check before, and a manager signs its
     * settings again after the join token was rotated.
     */
    private MemberList verifySettings(MemberList candidate) {
        SettingAuthority current = authority.get();
        MemberList signed = trustedSettings.withSettings(
                trustedSettings.settings().stream().map(current::sign).toList());
        MemberList verified = candidate.filterSettings(current::accepts).merge(signed);
        // A host without the join token accepts some settings unchecked, and must never sign those later.
        boolean canCheckSignatures = current.tokens().isPresent();
        trustedSettings = canCheckSignatures
                ? signed.withSettings(verified.settings())
                        .filterSettings(setting -> setting.key().isManagerOnly())
                : signed;
        return verified;
    }

    private static void logChanges(MemberList before, MemberList next) {
        for (Member entry : next.entries()) {
            long previousGeneration =
                    before.entry(entry.name()).map(Member::generation).orElse(0L);
            // The generation increases only when a host joins or is removed.
            if (entry.generation() > previousGeneration) {
                LOG.info(
                        "Peers: {} {}", entry.name(), entry.isMember() ? "has joined" : "was removed from the cluster");
            }
        }
        if (next.signing() != before.signing()) {
            LOG.info(
                    "Peers: signed advertisements are now {}",
                    next.signing() == MemberList.Signing.REQUIRED ? "required" : "sent");
        }
    }
}
