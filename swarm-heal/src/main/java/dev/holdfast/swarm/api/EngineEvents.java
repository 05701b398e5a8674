package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.world.Question;
import java.util.function.Consumer;

/** The engine's stream of events. */
public interface EngineEvents {

    /** Tells of each change until the thread is interrupted. Events may be lost while the stream is broken, so that is a change too. */
    void follow(Consumer<Question.Change> changed);
}
