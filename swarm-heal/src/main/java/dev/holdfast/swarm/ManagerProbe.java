package dev.holdfast.swarm;

/** Checks whether another manager is alive. Methods throw nothing, and are called from several threads at once. */
@FunctionalInterface
public interface ManagerProbe {

    enum Outcome {
        /** The port accepts connections. */
        ANSWERS,
        /** Nobody listens there, or there is no such host. */
        SILENT,
        /**
         * A firewall seems to drop or reject the connection, so the manager may be running.
         */
        HIDDEN
    }

    /**
     * {@return whether a TCP connection to the manager's raft port is accepted within about two seconds}
     *
     * <p>Refused or silent is false.
     */
    boolean answers(Endpoint manager);

    /** {@return the outcome, which also shows a possible firewall} */
    default Outcome ask(Endpoint manager) {
        return answers(manager) ? Outcome.ANSWERS : Outcome.SILENT;
    }

    /**
     * {@return whether it proves within ten seconds to be a manager of that Swarm, other than this node}
     *
     * @param ownNodeId see {@link SwarmCa#isProvenBy}
     */
    default boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
        return answers(manager);
    }

    /** {@return whether a program of this host listens on a port} Firewalls and NAT do not affect this. */
    default boolean listensHere(Endpoint own) {
        return answers(own);
    }
}
