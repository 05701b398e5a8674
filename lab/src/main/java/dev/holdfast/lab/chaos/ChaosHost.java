package dev.holdfast.lab.chaos;

import dev.holdfast.lab.Engine;

/** A host in the chaos test. Except for {@link #perform}, its methods require it to be on and not suspended. */
interface ChaosHost {

    Engine engine();

    /** Injects a fault or repairs one, and returns when that is done. */
    void perform(Step.Verb verb);

    boolean ownsVip();

    /** Returns a file in the agent's state directory, or an empty string if there is no such file. */
    String readStateFile(String name);

    /** Runs a {@code holdfast} command, and returns its output whatever its exit status. */
    String holdfast(String arguments);
}
