package dev.holdfast.swarm.sense;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.OwnManagerReport;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * Exchanges {@link ManagerReport}s with other agents. A worker has the cluster token and can pose as any host, so both
 * the request and the report are signed with the manager join token, and the report itself names its node.
 */
public record SignedReports(HealEnvironment environment) {

    /** Returns the agent's report, or empty if it does not reply or its signature is invalid. */
    public Optional<ManagerReport> fetch(String agent) {
        for (JoinTokens tokens : SavedJoinTokens.loadForQuarantine(environment.stateDirectory())) {
            long nonce = environment.random().nextLong();
            PeerReply reply = environment.peers().ask(agent, tokens.createAttestRequest(nonce), Sensors.PEER_TIMEOUT);
            if (reply instanceof PeerReply.Attested attested && tokens.isAuthentic(nonce, attested)) {
                return parse(attested.report().json());
            }
        }
        return Optional.empty();
    }

    private static Optional<ManagerReport> parse(String json) {
        try {
            return Optional.of(StateDirectory.JSON
                    .readerFor(ManagerReport.class)
                    .with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                    .readValue(json));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    /** Returns this agent's current report. The log is read now, because an old reading could hide a newer entry. */
    public ManagerReport own(World world) {
        return OwnManagerReport.of(
                world, environment.swarm().readLogEnd(world.persistentState().dataFolder()));
    }

    /** Replies to a request, unless it was signed with another token. */
    public PeerReply answer(PeerRequest.Attest request, World world) {
        for (JoinTokens tokens : SavedJoinTokens.loadForQuarantine(environment.stateDirectory())) {
            if (tokens.isAuthentic(request)) {
                try {
                    return tokens.attest(
                            request.nonce(),
                            new PeerReply.Document(StateDirectory.JSON.writeValueAsString(own(world))));
                } catch (JsonProcessingException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
        return PeerReply.refused(Reason.JOIN_TOKEN_MISSING);
    }
}
