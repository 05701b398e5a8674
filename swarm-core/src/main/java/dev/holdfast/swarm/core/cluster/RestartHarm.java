package dev.holdfast.swarm.core.cluster;

/**
 * What a restart of the engine could break. The services' data is the gate's matter.
 *
 * @param subject the name of the file, container or service
 */
public record RestartHarm(Kind kind, String subject) {

    /** What would suffer. */
    public enum Victim {
        /** The engine, or a container that no leader brings back. */
        HOST,
        /** A task that needs time to end. */
        STOPPING_TASK,
        /** A task that should not be stopped. */
        TASK
    }

    /** Why. */
    public enum Kind {
        LIVE_RESTORE(Victim.HOST, "the engine would not start again, because live-restore does not work with a Swarm"),
        NFTABLES(
                Victim.HOST,
                "the engine would not start again, because its nftables backend does not work with a Swarm"),
        INVALID_SETTINGS(Victim.HOST, "the engine would not start again, because %s is not valid JSON"),
        AUTOLOCK(Victim.HOST, "the engine would start locked"),
        /** It may take the port or the volume of the service that has replaced it. */
        WAKES_CONTAINER(
                Victim.HOST,
                "it would start the stopped container %1$s; docker update --restart no %1$s prevents that"),
        STOPS_CONTAINER(Victim.HOST, "it would stop the container %s, which may not start again by itself"),
        CONTAINERS_UNKNOWN(Victim.HOST, "the engine does not tell what runs on it"),
        SLOW_STOP(Victim.STOPPING_TASK, "it would kill %s before the end of its stop grace period"),
        SERVICE_UNKNOWN(Victim.STOPPING_TASK, "the engine does not tell how to stop %s"),
        JOB(Victim.TASK, "it would stop %s: it is a job, which would run again"),
        NOT_REPLACED(Victim.TASK, "it would stop %s: its restart policy does not replace every task that ends"),
        LONG_DELAY(Victim.TASK, "it would stop %s: its restart delay is a minute or more"),
        NODE_PAUSED(Victim.TASK, "this node is paused, and would start no new task"),
        /** The cause may also keep those away that the restart stops. */
        TASKS_DO_NOT_START(Victim.TASK, "not all tasks start");

        private final Victim victim;
        private final String text;

        Kind(Victim victim, String text) {
            this.victim = victim;
            this.text = text;
        }

        public RestartHarm of(String subject) {
            return new RestartHarm(this, subject);
        }
    }

    public Victim victim() {
        return kind.victim;
    }

    public String text() {
        return kind.text.formatted(subject);
    }
}
