package dev.holdfast.swarm;

/** Tries whether another manager is alive. Methods throw nothing, and are called from several threads at once. */
@FunctionalInterface
public interface ManagerProbe {

    /** What came of it. */
    enum Outcome {
        /** The port accepts connections. */
        ANSWERS,
        /** Nobody listens there, or there is no such host. */
        SILENT,
        /** The host answers and its port says nothing: something in between drops packets, and the manager may live. */
        HIDDEN
    }

    /**
     * {@return whether a TCP connection to the manager's raft port is accepted within about two seconds}
     *
     * <p>Refused or silent is false.
     */
    boolean answers(Endpoint manager);

    /** {@return the same, and whether a firewall may be what makes it silent} */
    default Outcome ask(Endpoint manager) {
        return answers(manager) ? Outcome.ANSWERS : Outcome.SILENT;
    }

    /**
     * {@return whether it proves within ten seconds to be a manager of that Swarm, other than one's own node}
     *
     * @param ownNodeId see {@link SwarmCa#isProvenBy}
     */
    default boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
        return answers(manager);
    }

    /** {@return whether a program of this host listens on a port} A firewall does not matter, nor by which address others know the host. */
    default boolean listensHere(Endpoint own) {
        return answers(own);
    }
}
