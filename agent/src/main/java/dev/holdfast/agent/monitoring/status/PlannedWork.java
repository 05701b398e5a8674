package dev.holdfast.agent.monitoring.status;

import dev.holdfast.swarm.core.peer.Member;
import java.util.List;
import java.util.Set;

/**
 * The hosts that are away on purpose. {@link Triage} decides which findings that explains.
 *
 * @param inMaintenance whether this host is in maintenance
 * @param members all entries of the member list, including those of forgotten hosts
 * @param absent the hosts whose agent was stopped or has joined in the last minutes, and is not known to be back
 */
public record PlannedWork(boolean inMaintenance, List<Member> members, Set<String> absent) {

    boolean isInMaintenance(String host) {
        return members.stream()
                .anyMatch(member -> member.maintenance() && member.name().equals(host));
    }
}
