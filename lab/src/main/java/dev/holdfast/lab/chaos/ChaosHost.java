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

    /** Returns whether Docker has ever logged this text on the host. */
    boolean hasDockerLogged(String text);

    /** Returns the kernel's neighbor and forwarding tables of the overlay networks whose ID has this prefix. */
    String readOverlayTables(String networkId);

    /** Returns the script for {@link #readOverlayTables}, given the directory of Docker's network namespaces. */
    static String overlayTablesScript(String directory, String networkId) {
        // Docker names the namespace after a counter and the start of the network's ID.
        return """
                for namespace in %s/*-%.8s*; do
                  echo "== $namespace"
                  nsenter --net="$namespace" sh -c 'ip neighbor; bridge fdb' || true
                done
                """.formatted(directory, networkId);
    }

    /** Runs a {@code holdfast} command, and returns its output whatever its exit status. */
    String holdfast(String arguments);
}
