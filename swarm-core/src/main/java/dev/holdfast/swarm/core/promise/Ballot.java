package dev.holdfast.swarm.core.promise;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One round of voting, after this agent has granted its own request. Pure.
 *
 * @param request what every agent was asked
 * @param members the managers of the copy that would be forced
 */
public record Ballot(PeerRequest.Promise request, RaftMembership members) {

    /** The order in which refusal reasons are reported. */
    private static final List<Reason> ORDER = List.of(
            Reason.PEER_SEES_LEADER,
            Reason.STALE_COPY,
            Reason.PROMISE_OUTSTANDING,
            Reason.PEERS_DIFFER,
            Reason.PEER_NOT_SURE,
            Reason.EPOCH_PASSED,
            Reason.PROMISES_UNREADABLE,
            Reason.STATE_NOT_SAVED);

    /** One such refusal overrides a majority. This is a precaution that the proof does not need. */
    private static final Set<Reason> VETO = EnumSet.of(Reason.PEER_SEES_LEADER, Reason.STALE_COPY);

    private Quorum agents(int promises) {
        return new Quorum(request.agents(), promises);
    }

    /**
     * Counts the promises.
     *
     * @param replies by the agent's name, so that each counts once
     * @param counts whether an agent is one of those that the configuration names
     * @return null if a majority has promised, or else why it has not
     */
    public Plan.@Nullable Refuse count(Map<String, PeerReply> replies, Predicate<String> counts) {
        List<PeerReply.Promised> promised = new ArrayList<>();
        List<String> why = new ArrayList<>();
        Set<Reason> reasons = EnumSet.noneOf(Reason.class);
        replies.forEach((agent, reply) -> {
            if (reply instanceof PeerReply.Promised promise
                    && promise.epoch() == request.epoch()
                    && counts.test(agent)) {
                promised.add(promise);
                return;
            }
            why.add(agent + ": " + reply.objection());
            Reason reason = reply instanceof PeerReply.NotPromised notPromised
                    ? LabelledEnum.parse(Reason.class, notPromised.reason())
                    : null;
            if (reason != null) {
                reasons.add(reason);
            }
        });
        Reason first = ORDER.stream().filter(reasons::contains).findFirst().orElse(Reason.NO_MAJORITY);
        Quorum votes = agents(promised.size() + 1);
        if (votes.holds() && !VETO.contains(first)) {
            String bystanders = bystanders(promised);
            return bystanders.isEmpty() ? null : new Plan.Refuse(Reason.BYSTANDERS, bystanders);
        }
        String detail = "%d of %d agents promised, %d needed%s"
                .formatted(
                        votes.votes(),
                        votes.members(),
                        votes.needed(),
                        why.isEmpty() ? "" : "; " + String.join("; ", why));
        return new Plan.Refuse(first, detail);
    }

    /**
     * After a force, most agents may be on hosts that have not rejoined yet. Their promises prevent another force, but
     * do not rule out a quorum among the managers that did not promise. If such a quorum is possible, only agents on
     * this copy's managers and on workers count.
     *
     * @return what is wrong, empty if nothing is
     */
    private String bystanders(List<PeerReply.Promised> promised) {
        for (List<Manager> others : members.views()) {
            Set<String> known = others.stream().map(Manager::id).collect(Collectors.toSet());
            Set<String> heard = promised.stream()
                    .map(PeerReply.Promised::nodeId)
                    .filter(known::contains)
                    .collect(Collectors.toSet());
            int managers = known.size() + 1;
            int silent = known.size() - heard.size();
            // A manager that was demoted after this copy lost its leader counts only once.
            long workers = promised.stream()
                    .filter(promise -> promise.worker() && !known.contains(promise.nodeId()))
                    .count();
            int clusterPromises = 1 + heard.size() + (int) workers;
            if (new Quorum(managers, silent).holds() && !agents(clusterPromises).holds()) {
                return "%d of %d agents promised, %d of them in this cluster, and %d of its %d managers did not"
                        .formatted(promised.size() + 1, request.agents(), clusterPromises, silent, managers);
            }
        }
        return "";
    }
}
