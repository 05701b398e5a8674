package dev.holdfast.swarm.core.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a recovery on this host costs, although no pin can prevent it. Holdfast keeps the anonymous volumes that are
 * affected, but only an operator can put their data back to use.
 *
 * @param services the services with anonymous volumes, whose next tasks get empty ones
 * @param containers the containers that were started with {@code --rm}, which the restart of Docker deletes; absent if
 *     Docker has not listed its containers
 */
public record RecoveryLosses(List<String> services, Optional<List<String>> containers) {

    public static RecoveryLosses of(List<TaskContainer> tasks, Optional<List<StandaloneContainer>> standalone) {
        return new RecoveryLosses(
                tasks.stream()
                        .filter(TaskContainer::hasAnonymousVolume)
                        .map(TaskContainer::service)
                        .distinct()
                        .sorted()
                        .toList(),
                standalone.map(RecoveryLosses::deletedByRestart));
    }

    /** Returns the sorted names of those containers that a restart of Docker deletes. */
    public static List<String> deletedByRestart(List<StandaloneContainer> containers) {
        return containers.stream()
                .filter(StandaloneContainer::isDeletedByRestart)
                .map(StandaloneContainer::name)
                .sorted()
                .toList();
    }

    /** Returns the sentences that warn an operator before the recovery. The list is empty if it costs nothing. */
    public List<String> describe() {
        List<String> sentences = new ArrayList<>();
        if (!services.isEmpty()) {
            sentences.add("These services restart with empty anonymous volumes: " + Excerpt.join(", ", services) + ".");
        }
        if (containers.isEmpty()) {
            sentences.add("Restarting Docker deletes any container that was started with --rm.");
        } else if (!containers.get().isEmpty()) {
            sentences.add("Restarting Docker deletes these containers, because they were started with --rm: "
                    + Excerpt.join(", ", containers.get()) + ".");
        }
        if (!sentences.isEmpty()) {
            sentences.add("Holdfast keeps their old anonymous volumes.");
        }
        return sentences;
    }
}
