package dev.holdfast.agent.cluster.peers;

import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.host.StateDirectory;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The cluster tokens under which the member list was written. Anybody who has a token can forge entries, so replacing a
 * leaked token must also clean the list:
 *
 * <ol>
 *   <li>The operator adds a new token. {@link #accepting} records it next to the old token, and the list is kept.
 *   <li>The operator removes the old token, and the members reconnect with the new one.
 *   <li>{@link Membership#rebuildIfTokenRetired} keeps only the members that have reconnected, and retires the old token.
 *   <li>A host that was down meanwhile may return with the old list. {@link Membership#merge} takes at most that host's
 *       own entry from it.
 * </ol>
 *
 * <p>Each token is represented by an ID, which is a hash that does not reveal it.
 *
 * @param written the tokens whose holders could have changed the list
 * @param accepted the tokens that the configuration accepts
 * @param retired the tokens that the configuration accepted in the past, but no longer does
 */
record TokenHistory(Set<String> written, Set<String> accepted, Set<String> retired) {
    static final TokenHistory EMPTY = new TokenHistory(Set.of(), Set.of(), Set.of());

    /** Returns whether the list was written under one of the cluster's tokens. */
    boolean includesTokenOf(ClusterIdentity cluster) {
        return !Collections.disjoint(written, idsOf(cluster));
    }

    /** Returns whether the list was written under a token that is no longer accepted. */
    boolean hasTokenToRetire() {
        return !written.equals(accepted);
    }

    boolean hasRetiredAnyOf(Set<String> ids) {
        return !Collections.disjoint(retired, ids);
    }

    /** Switches to the cluster's current tokens. If they are all new, the list starts over under them. */
    TokenHistory accepting(ClusterIdentity cluster) {
        Set<String> ids = idsOf(cluster);
        return new TokenHistory(includesTokenOf(cluster) ? union(written, ids) : ids, ids, without(retired, ids));
    }

    /** Retires the tokens that are no longer accepted. */
    TokenHistory afterRebuild() {
        return new TokenHistory(accepted, accepted, without(union(retired, written), accepted));
    }

    private static Set<String> idsOf(ClusterIdentity cluster) {
        return cluster.secrets().stream().map(TokenHistory::idOf).collect(Collectors.toSet());
    }

    private static String idOf(ClusterSecret secret) {
        return StateDirectory.checksum(HexFormat.of().formatHex(secret.advertisementKey()));
    }

    private static Set<String> union(Set<String> first, Set<String> second) {
        Set<String> union = new HashSet<>(first);
        union.addAll(second);
        return union;
    }

    private static Set<String> without(Set<String> first, Set<String> second) {
        return first.stream().filter(id -> !second.contains(id)).collect(Collectors.toSet());
    }
}
