package dev.holdfast.swarm.services;

import dev.holdfast.swarm.ApiReply;
import java.util.List;

/** What the engine says of services. Methods may block for the engine's time-outs, and throw nothing: a failure is an answer. */
public interface ServiceGateway extends AutoCloseable {

    /** Every service; only a manager with a leader answers. */
    ApiReply<List<SwarmService>> services();

    /** Every task, old ones too; only a manager with a leader answers. */
    ApiReply<List<SwarmTask>> tasks();

    /** The running containers of services on this engine; every engine answers, whatever its Swarm is. */
    ApiReply<List<TaskContainer>> containers();

    /**
     * Runs a shell script inside a running container, with what its image has; {@return what it printed}
     *
     * @param words the script's arguments
     */
    ApiReply<String> runInside(String containerId, String script, List<String> words);

    /** Has the Swarm replace every task of a service, in the way that the service's own update settings say; only a manager with a leader can. */
    ApiReply<String> refresh(String serviceId);

    /** Stops the container of a task on this engine, with the task's own signal and grace period. The Swarm then starts another. */
    ApiReply<String> stop(String containerId);

    /** Why replacing a task of the service could do harm, in words; empty if its settings show no risk. */
    ApiReply<String> restartRisk(String serviceId);

    @Override
    default void close() {}
}
