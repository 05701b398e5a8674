package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.election.VrrpState;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The status of the engine, apart from its instances.
 *
 * @param groups the sync groups, in the order of the configuration
 * @param startsAt when the startup delay ends, or empty if it has ended
 */
public record EngineStatus(List<GroupStatus> groups, Optional<Instant> startsAt) {
    public EngineStatus {
        groups = List.copyOf(groups);
    }

    /**
     * The status of a sync group.
     *
     * @param members the names of its instances
     * @param state the first of FAULT, MASTER, BACKUP and INIT that any member is in
     * @param since when the group entered that state
     */
    public record GroupStatus(String name, List<String> members, VrrpState state, Instant since) {
        public GroupStatus {
            members = List.copyOf(members);
        }
    }
}
