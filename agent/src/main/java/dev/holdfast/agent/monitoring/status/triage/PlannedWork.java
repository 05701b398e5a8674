package dev.holdfast.agent.monitoring.status.triage;

import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts whose absence is planned. {@link Triage} decides which findings are expected as a result.
 *
 * @param inMaintenance whether this host is in maintenance mode
 * @param members all entries of the member list, including those of forgotten hosts
 * @param absent the hosts whose agent was stopped, or that joined, within the last few minutes, and that are not known
 *     to be running
 */
public record PlannedWork(boolean inMaintenance, List<Member> members, Set<String> absent) {

    private static final Duration MAX_ABSENCE = Duration.ofMinutes(5);

    /**
     * Combines two sources of planned absences: the member list, which survives a restart of this agent, and the
     * shutdown announcements that it has received, which do not depend on the wall clock.
     */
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
        Stream<String> announced = peers.all().stream()
                .filter(peer -> peer.shutDownAt()
                        .filter(time -> time.isYoungerThan(MAX_ABSENCE, now))
                        .isPresent())
                .map(KnownPeers.Peer::name);
        return new PlannedWork(
                inMaintenance, list.entries(), Stream.concat(listed, announced).collect(Collectors.toSet()));
    }

    public boolean hasNeverStarted(String host) {
        return members.stream().anyMatch(member -> member.name().equals(host) && member.hasNeverStarted());
    }

    public boolean isInMaintenance(String host) {
        return members.stream()
                .anyMatch(member -> member.maintenance() && member.name().equals(host));
    }
}
