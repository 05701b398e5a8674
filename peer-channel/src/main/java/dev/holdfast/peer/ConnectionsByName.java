package dev.holdfast.peer;

import java.util.HashMap;
import java.util.Map;

/** Chooses one connection for each peer, even if it has several addresses. */
final class ConnectionsByName {
    private final Map<String, Claim> claims = new HashMap<>();

    private record Claim(PeerTrustManager.AuthenticatedPeer peer, PeerClient holder) {}

    enum ClaimResult {
        /** The connection to use. */
        FIRST,
        /** Leads to a peer that is connected already. */
        ALIAS,
        /** Another agent with the name of a connected one. */
        TAKEN
    }

    synchronized ClaimResult claim(PeerTrustManager.AuthenticatedPeer peer, PeerClient holder) {
        Claim present = claims.get(peer.name());
        if (present == null || present.holder() == holder) {
            claims.put(peer.name(), new Claim(peer, holder));
            return ClaimResult.FIRST;
        }
        return present.peer().serial().equals(peer.serial()) ? ClaimResult.ALIAS : ClaimResult.TAKEN;
    }

    synchronized void release(PeerClient holder) {
        claims.values().removeIf(claim -> claim.holder() == holder);
    }

    synchronized boolean isHeld(String name) {
        return claims.containsKey(name);
    }
}
