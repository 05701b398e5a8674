package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.time.Instant;

/**
 * The cable between a host and the switch. {@link #cut} simulates a failure elsewhere in the network, where the host
 * keeps its carrier. {@link #unplug} simulates a pulled cable, which the host notices.
 */
public final class Link {
    private static final String DISABLED = "0";
    private static final String FORWARDING = "3";

    private final String switchNamespace;
    private final String port;

    Link(String switchNamespace, String port) {
        this.switchNamespace = switchNamespace;
        this.port = port;
    }

    /**
     * Silently drops all frames in both directions.
     *
     * @return a time just after the cut took effect
     */
    public Instant cut() {
        Command.run(setState(DISABLED)).orThrow();
        return Instant.now();
    }

    /**
     * Undoes {@link #cut()}.
     *
     * @return a time just before frames could pass again
     */
    public Instant restore() {
        Instant before = Instant.now();
        Command.run(setState(FORWARDING)).orThrow();
        return before;
    }

    /**
     * Takes the link down, so that the host loses its carrier.
     *
     * @return a time just after the link went down
     */
    public Instant unplug() {
        Command.run("ip", "-n", switchNamespace, "link", "set", port, "down").orThrow();
        return Instant.now();
    }

    /**
     * Undoes {@link #unplug()}.
     *
     * @return a time just before the link came up
     */
    public Instant plug() {
        Instant before = Instant.now();
        Command.run("ip", "-n", switchNamespace, "link", "set", port, "up").orThrow();
        // The kernel may take up to a second to notify the bridge that the carrier is back.
        waitFor("port " + port + " to forward").until(this::isForwarding);
        return before;
    }

    /** Deletes the veth pair, which also removes the host's interface. */
    public void remove() {
        Command.run("ip", "-n", switchNamespace, "link", "del", port).orThrow();
    }

    /** Stops the switch from learning MAC addresses on this port, as if its MAC table were full. */
    void stopLearning() {
        Command.run("bridge", "-n", switchNamespace, "link", "set", "dev", port, "learning", "off")
                .orThrow();
    }

    /** Returns the name of the interface at the switch's end of the cable. */
    String port() {
        return port;
    }

    /** Returns the command that {@link #cut()} runs, for display. */
    public String cutCommand() {
        return String.join(" ", setState(DISABLED));
    }

    /** Returns the command that {@link #restore()} runs, for display. */
    public String restoreCommand() {
        return String.join(" ", setState(FORWARDING));
    }

    private boolean isForwarding() {
        return Command.run("bridge", "-n", switchNamespace, "link", "show", "dev", port)
                .orThrow()
                .out()
                .contains("state forwarding");
    }

    private String[] setState(String state) {
        return new String[] {"bridge", "-n", switchNamespace, "link", "set", "dev", port, "state", state};
    }
}
