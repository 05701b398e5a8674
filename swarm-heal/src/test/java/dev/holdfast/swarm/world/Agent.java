package dev.holdfast.swarm.world;

import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Question;

/** The software under test, on one host. It is killed without a word: all it must keep is on the host's disk. */
interface Agent {

    /** Starts one on each host, and again after it was killed. */
    @FunctionalInterface
    interface Starter {
        Agent start(AgentProcess process);
    }

    /** One round; {@return nanoseconds until the next} */
    long step();

    /** This host has a virtual address now, or none. */
    void master(boolean is);

    /** An operator sets the policy {@code observe}, or takes that back. */
    void observe(boolean only);

    /** An event of the engine. */
    void changed(Question.Change change);

    /** Each second, whatever the agent is doing: time for what it sends to the others. */
    void second();

    /** {@return whether it acts, or waits to} That only keeps the world going; no verdict rests on it. */
    boolean isBusy();

    /** An operator runs {@code holdfast heal now}. Blocks until the order has ended. */
    void healNow();

    /** {@return whether its status shows a refusal for one of these reasons} */
    boolean refuses(Reason... reasons);

    /** {@return whether its status names the config as a dropped change} */
    boolean namesDroppedConfig();
}
