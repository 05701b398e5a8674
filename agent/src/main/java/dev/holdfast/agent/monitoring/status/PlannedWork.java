package dev.holdfast.agent.monitoring.status;

import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts that are away on purpose. {@link Triage} decides which findings that explains.
 *
 * @param inMaintenance whether this host is in maintenance
 * @param members all entries of the member list, including those of forgotten hosts
 * @param absent the hosts whose agent was stopped or has joined in the last minutes, and is not known to be back
 */
public record PlannedWork(boolean inMaintenance, List<Member> members, Set<String> absent) {

    private static final Duration MAX_ABSENCE = Duration.ofMinutes(5);

    /** Takes the absences from the member list, which outlasts a restart, and from the goodbyes, which need no wall clock. */
    public static PlannedWork of(boolean inMaintenance, MemberList list, KnownPeers peers, Timestamp now) {
        Stream<String> listed = list.members().stream()
                .filter(member -> member.absence()
                        .filter(absence -> Instant.ofEpochMilli(absence.sinceEpochMillis())
                                        .until(now.wall())
                                        .abs()
                                        .compareTo(MAX_ABSENCE)
                                < 0)
                        .isPresent())
                .map(Member::name);
        Stream<String> heard = peers.all().stream()
                .filter(peer -> peer.shutDownAt()
                        .filter(time -> time.isYoungerThan(MAX_ABSENCE, now))
                        .isPresent())
                .map(KnownPeers.Peer::name);
        return new PlannedWork(
                inMaintenance, list.entries(), Stream.concat(listed, heard).collect(Collectors.toSet()));
    }

    boolean hasNeverStarted(String host) {
        return members.stream().anyMatch(member -> member.name().equals(host) && member.hasNeverStarted());
    }

    boolean isInMaintenance(String host) {
        return members.stream()
                .anyMatch(member -> member.maintenance() && member.name().equals(host));
    }
}
