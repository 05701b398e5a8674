package dev.holdfast.agent.cluster.peers;

import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.peer.RefusalLog.RefusalCounters;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes the messages that {@link PeerMessenger} receives from other agents: their requests, and their replies to
 * this agent's requests. Heartbeat reports and announcements of planned outages go into {@link PeerReports}, and member
 * lists and joins into {@link Membership}. Requests that are not about membership are passed to the
 * {@link PeerRequestHandler}.
 *
 * <p>A sender's name comes from its TLS certificate, and a report under any other name is rejected. This class has no
 * state of its own, and is called from many threads at once.
 */
final class PeerInbox {
    private static final PeerReply ACKNOWLEDGED = new PeerReply.Done("");

    private static final Logger LOG = LoggerFactory.getLogger(PeerMessenger.class);

    private final PeerRequestHandler requestHandler;
    private final Membership membership;
    private final PeerReports reports;
    private final LocalMember host;
    private final RefusalCounters counters;
    private final Runnable startNextRound;

    PeerInbox(
            PeerRequestHandler requestHandler,
            Membership membership,
            PeerReports reports,
            LocalMember host,
            RefusalCounters counters,
            Runnable startNextRound) {
        this.requestHandler = requestHandler;
        this.membership = membership;
        this.reports = reports;
        this.host = host;
        this.counters = counters;
        this.startNextRound = startNextRound;
    }

    /** Decodes and handles an incoming request, and encodes the reply. Runs on a thread of the channel. */
    String handleMessage(String from, String text) {
        PeerReply reply;
        try {
            reply = handleRequest(from, PeerCodec.decodeRequest(text));
        } catch (PeerCodec.DecodeException e) {
            recordIfUnreadableReport(from, text);
            reply = refuse(e.refusal(), String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("Peers: a request from {} failed", from, e);
            reply = new PeerReply.Refused("failed", "the request failed with an internal error");
        }
        // NoAnswer represents a local failure and has no wire format.
        if (reply instanceof PeerReply.NoAnswer(String detail)) {
            reply = new PeerReply.Refused("no-answer", detail);
        }
        String encoded = PeerCodec.encode(reply);
        int bytes = encoded.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > PeerLimits.DEFAULT.maxFrameBytes()) {
            return PeerCodec.encode(refuse(PeerRefusal.TOO_LARGE, "the response has " + bytes + " bytes"));
        }
        return encoded;
    }

    private PeerReply handleRequest(String from, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Report(Heartbeat report) -> {
                if (!report.agent().equals(from)) {
                    yield refuse(PeerRefusal.BAD_NAME, "the report names a different agent");
                }
                recordReport(report);
                // The handler replies with this agent's own report.
                yield requestHandler.handle(from, request);
            }
            case PeerRequest.Leaving _ -> {
                reports.recordShutdown(from);
                membership.recordPlannedShutdown(from);
                yield ACKNOWLEDGED;
            }
            case PeerRequest.HandedOver _ -> {
                reports.recordHandover(from);
                yield ACKNOWLEDGED;
            }
            case PeerRequest.BackInService _ -> {
                reports.recordBackInService(from);
                yield ACKNOWLEDGED;
            }
            case PeerRequest.Members remote -> {
                merge(from, remote.members(), remote.tokenIds());
                PeerRequest.Members merged = membership.toSyncRequest();
                yield new PeerReply.Members(merged.members(), merged.tokenIds());
            }
            case PeerRequest.Settings _ -> sharedSettings();
            case PeerRequest.Join join -> {
                PeerReply reply = membership.join(join);
                startNextRound.run();
                yield reply;
            }
            default -> requestHandler.handle(from, request);
        };
    }

    /** Decodes a reply, and stores the report if it is one. An invalid reply becomes a {@link PeerReply.NoAnswer}. */
    PeerReply handleReply(String agent, String body) {
        PeerReply reply;
        try {
            reply = PeerCodec.decodeReply(body);
        } catch (PeerCodec.DecodeException e) {
            recordIfUnreadableReport(agent, body);
            counters.increment(e.refusal());
            return new PeerReply.NoAnswer(e.refusal().text() + ": " + e.getMessage());
        }
        if (reply instanceof PeerReply.Report(Heartbeat report)) {
            if (!report.agent().equals(agent)) {
                counters.increment(PeerRefusal.BAD_NAME);
                return new PeerReply.NoAnswer("the report names a different agent");
            }
            recordReport(report);
        }
        return reply;
    }

    /** Stores a placeholder for a heartbeat that cannot be decoded, which shows that its sender is still running. */
    private void recordIfUnreadableReport(String agent, String text) {
        if (PeerCodec.isReport(text)) {
            recordReport(Heartbeat.notUnderstood(agent));
        }
    }

    private void recordReport(Heartbeat report) {
        boolean addressReportChanged = reports.recordReport(report);
        if (addressReportChanged) {
            host.onPeerAddressReportChanged();
        }
    }

    /**
     * Merges an agent's member list. A change starts the next round immediately, because a new unicast peer must
     * receive advertisements before it times out and becomes MASTER.
     *
     * @param tokenIds hashes of the cluster tokens under which the list was written; see {@link PeerRequest.Members}
     */
    void merge(String from, MemberList remoteList, Set<String> tokenIds) {
        for (ClusterSetting rejected : membership.findUnprovenChanges(from, remoteList)) {
            PeerRefusal reason = PeerRefusal.NO_MANAGER_PROOF;
            counters.increment(reason);
            LOG.warn(
                    "Peers: rejected the {} from {}: {} ({})",
                    rejected.key().label(),
                    from,
                    reason.text(),
                    reason.label());
        }
        MemberList before = membership.list();
        MemberList after = membership.merge(from, remoteList, tokenIds);
        if (!after.equals(before)) {
            startNextRound.run();
        }
    }

    private PeerReply sharedSettings() {
        try {
            return new PeerReply.Settings(
                    host.sharedSettings().toHocon().lines().toList(), membership.list(), membership.runningAgents());
        } catch (ConfigException e) {
            return new PeerReply.Refused(
                    FindingCode.CONFIGURATION_REJECTED.label(),
                    "its configuration file is invalid; run holdfast check on that host");
        }
    }

    private PeerReply refuse(PeerRefusal refusal, String detail) {
        counters.increment(refusal);
        return new PeerReply.Refused(refusal.label(), detail);
    }
}
