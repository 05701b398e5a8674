package dev.holdfast.peer;

import java.util.HashMap;
import java.util.Map;

/**
 * Ensures that only one outgoing connection is used for each peer, even if the peer has several addresses. After
 * its handshake, each {@link PeerClient} claims the peer's name here, and keeps its connection only if the claim
 * is granted.
 */
final class ConnectionsByName {
    private final Map<String, Claim> claims = new HashMap<>();

    private record Claim(PeerTrustManager.AuthenticatedPeer peer, PeerClient client) {}

    /** The outcome of {@link #claim}. */
    enum ClaimResult {
        /** The client now holds the name and should keep its connection. */
        GRANTED,
        /** Another client is connected to the same agent, at another address. */
        ALREADY_CONNECTED,
        /** Another client is connected to a different agent that uses the same name. */
        NAME_CONFLICT
    }

    synchronized ClaimResult claim(PeerTrustManager.AuthenticatedPeer peer, PeerClient client) {
        Claim existing = claims.get(peer.name());
        if (existing == null || existing.client() == client) {
            claims.put(peer.name(), new Claim(peer, client));
            return ClaimResult.GRANTED;
        }
        // Each agent process has a random certificate serial number, which distinguishes agents of the same name.
        return existing.peer().serial().equals(peer.serial())
                ? ClaimResult.ALREADY_CONNECTED
                : ClaimResult.NAME_CONFLICT;
    }

    synchronized void release(PeerClient client) {
        claims.values().removeIf(claim -> claim.client() == client);
    }

    synchronized boolean isClaimed(String name) {
        return claims.containsKey(name);
    }
}
