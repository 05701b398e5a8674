package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.fsm.VrrpState;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The status of the engine as a whole.
 *
 * @param groups in the order of the configuration
 * @param startsAt when the start-up delay ends, while it lasts (wall clock)
 */
public record EngineStatus(List<GroupStatus> groups, Optional<Instant> startsAt) {
    public EngineStatus {
        groups = List.copyOf(groups);
    }

    /**
     * One sync group at one moment.
     *
     * @param name its name
     * @param members the names of its instances
     * @param state the first of FAULT, MASTER, BACKUP and INIT that a member is in
     * @param since when it entered that state (wall clock)
     */
    public record GroupStatus(String name, List<String> members, VrrpState state, Instant since) {
        public GroupStatus {
            members = List.copyOf(members);
        }
    }
}
