package dev.holdfast.swarm;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** Probes a witness. */
@FunctionalInterface
public interface WitnessProbe {

    /**
     * Asks once, within about two seconds. Throws nothing: a failure is an outcome. Called from several threads at once.
     *
     * @param swarmAddress the address by which the Swarm knows this node: a witness proves something only about the network that it is on;
     *     null if it is not known
     */
    Answer ask(Witness witness, @Nullable InetAddress swarmAddress);

    enum Outcome {
        /** It answered. */
        ANSWERED,
        /** It did not. */
        SILENT,
        /** There is nobody to ask: this host has no default gateway. */
        ABSENT,
        /** It is an address of this host, which answers even when the host is cut off. */
        SELF,
        /** It is reached over another interface than the Swarm, whose network may be cut all the same. */
        ELSEWHERE
    }

    /**
     * An answer.
     *
     * @param witness who was asked
     * @param detail which address, and how it answered or failed
     */
    record Answer(Witness witness, Outcome outcome, String detail) {}
}
