package dev.holdfast.swarm.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The worker and manager join tokens of a Swarm. Agents never send them to each other. When a former manager
 * asks to rejoin, both agents prove that they know the manager token with an HMAC, which a worker can neither
 * compute nor use to join. Managers sign the cluster-wide policy and witnesses in the same way.
 */
public record JoinTokens(Secret worker, Secret manager) {
    private static final String ALGORITHM = "HmacSHA256";

    public Secret forRole(boolean asManager) {
        return asManager ? manager : worker;
    }

    /** Creates a signed request to readmit the host that had this node ID. */
    public PeerRequest.Readmit createRequest(String nodeId) {
        return new PeerRequest.Readmit(nodeId, hmac("readmit " + nodeId));
    }

    /** Creates the signed reply that grants a readmission. */
    public PeerReply.Admitted createAdmission(String nodeId, boolean asManager, List<Endpoint> managers) {
        // The HMAC also covers the token for the granted role. A valid reply thus tells the requester that its saved
        // copy of that token is still current, even if it is the worker token.
        return new PeerReply.Admitted(
                asManager,
                managers,
                hmac("admitted " + nodeId + " " + managers + " "
                        + forRole(asManager).reveal()));
    }

    /** Returns whether the request was signed with the same manager token. */
    public boolean isAuthentic(PeerRequest.Readmit request) {
        return constantTimeEquals(createRequest(request.formerNodeId()).proof(), request.proof());
    }

    /** Returns whether the reply was signed for this node ID with the same tokens. */
    public boolean isAuthentic(String nodeId, PeerReply.Admitted reply) {
        return constantTimeEquals(
                createAdmission(nodeId, reply.asManager(), reply.managers()).proof(), reply.proof());
    }

    /** Creates a signed request for another manager's report. */
    public PeerRequest.Attest createAttestRequest(long nonce) {
        return new PeerRequest.Attest(nonce, hmac("attest " + nonce));
    }

    /** Creates the signed reply to a request with this nonce. */
    public PeerReply.Attested attest(long nonce, PeerReply.Document report) {
        return new PeerReply.Attested(report, hmac("attested " + nonce + " " + report.json()));
    }

    /** Returns whether the request was signed with the same manager token. */
    public boolean isAuthentic(PeerRequest.Attest request) {
        return constantTimeEquals(createAttestRequest(request.nonce()).proof(), request.proof());
    }

    /** Returns whether the reply was signed for this nonce with the same manager token. */
    public boolean isAuthentic(long nonce, PeerReply.Attested reply) {
        return constantTimeEquals(attest(nonce, reply.report()).proof(), reply.proof());
    }

    /** Creates a signed order to turn a host's maintenance mode on or off. */
    public PeerRequest.Maintain createOrder(String host, boolean on, boolean force, long nonce) {
        return new PeerRequest.Maintain(
                host, on, force, nonce, hmac("maintain %s %s %s %s".formatted(on, force, nonce, host)));
    }

    /** Returns whether the order was signed with the same manager token. */
    public boolean isAuthentic(PeerRequest.Maintain order) {
        return constantTimeEquals(
                createOrder(order.host(), order.on(), order.force(), order.nonce())
                        .proof(),
                order.proof());
    }

    /** Returns the setting with a proof that covers all its other components. */
    public ClusterSetting sign(ClusterSetting setting) {
        String proof = hmac("setting %s\n%s\n%s\n%s"
                .formatted(setting.key(), setting.generation(), setting.setBy(), setting.value()));
        return new ClusterSetting(
                setting.key(), setting.value(), setting.generation(), setting.setBy(), Optional.of(proof));
    }

    /** Returns whether the setting was signed with the same manager token. */
    public boolean isAuthentic(ClusterSetting setting) {
        return constantTimeEquals(
                sign(setting).proof().orElseThrow(), setting.proof().orElse(""));
    }

    private static boolean constantTimeEquals(String expected, String actual) {
        return MessageDigest.isEqual(expected.getBytes(UTF_8), actual.getBytes(UTF_8));
    }

    private String hmac(String message) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(manager.reveal().getBytes(UTF_8), ALGORITHM));
            return HexFormat.of().formatHex(mac.doFinal(message.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
        }
    }
}
