package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Optional;

/**
 * A mount that was meant to hold a service's data, but misses the directory that the image declares as a
 * {@code VOLUME}. Docker gives that directory an anonymous volume, and deletes it with the task.
 *
 * @param volume the name of the mounted volume; empty for a bind mount
 * @param target where it is mounted
 * @param dataPaths the directories in or around it that are anonymous volumes
 */
public record MisplacedMount(Optional<String> volume, String target, List<String> dataPaths) {}
