package dev.holdfast.swarm.core.cluster;

import java.util.Optional;

/**
 * A {@link DuplicateAddress} from the point of view of one task that has it.
 *
 * @param rival the name of the service whose task has the same address; empty if the other owner is not a task
 */
public record AddressClash(String taskId, Optional<String> rival) {}
