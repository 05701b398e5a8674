package dev.holdfast.swarm.simulation;

/**
 * A failure or an operator's intervention that a {@link Scenario} injects into the simulation. Hosts and
 * networks are numbered from 1, and a component that the kind does not use is 0.
 *
 * @param kind what happens
 * @param startSecond when the fault begins, counted from the start of the simulation
 * @param durationSeconds how long the fault lasts, or {@link #PERMANENT}
 * @param host the affected host; for {@link Kind#PARTITION}, the hosts on one side as a {@link Bits} set
 * @param other the second host of {@link Kind#TWO_WAY_LOSS} and {@link Kind#ONE_WAY_LOSS}; for {@link Kind#CLOCK_JUMP},
 *     the jump in hours
 * @param network the affected network
 */
public record Fault(Kind kind, int startSecond, int durationSeconds, int host, int other, int network) {

    /** The duration of a fault that lasts until the simulation ends all faults for its final check. */
    static final int PERMANENT = 99_999;

    private static final int UNUSED = 0;

    /**
     * The kinds of fault. The order matters, because {@link ScenarioGenerator} draws from ranges of these constants.
     */
    public enum Kind {
        /** The host loses power, and boots when the fault ends. */
        POWER_OFF,
        /** The Docker daemon is stopped. */
        DOCKER_DOWN,
        /** The agent is killed, and restarts when the fault ends. */
        AGENT_DOWN,
        /** The host freezes while its monotonic clock keeps running. */
        PAUSE,
        /** The host freezes together with its monotonic clock. */
        SUSPEND,
        /** Each write to disk takes up to several seconds. */
        SLOW_DISK,
        /** Docker takes seconds to respond, and about half a minute to force a new cluster. */
        SLOW_DOCKER,
        /** The wall clock jumps, and jumps back when the fault ends. */
        CLOCK_JUMP,
        /** The host's network card loses its carrier. */
        LINK_DOWN,
        /** The host can send packets but receives none. */
        INBOUND_LOSS,
        /** The host can receive packets, but the packets that it sends are lost. */
        OUTBOUND_LOSS,
        /** Packets between two hosts are lost in both directions. */
        TWO_WAY_LOSS,
        /** Packets from the first host to the second host are lost. */
        ONE_WAY_LOSS,
        /** The network is partitioned. The given hosts are separated from the other hosts and from the gateway. */
        PARTITION,
        /** The network's switch fails, so that every host loses its carrier. */
        SWITCH,
        /** A firewall on the host drops all traffic with other hosts. ARP still works, and the gateway is reachable. */
        FIREWALL,
        /** The disk of the state directory is full. */
        DISK_FULL,
        /** The state directory is read-only. */
        READ_ONLY,
        /** An operator sets the policy to {@code observe}, and restores the policy when the fault ends. */
        OBSERVE,
        /** An operator runs {@code docker swarm init --force-new-cluster} on the host, if the quorum is lost. */
        MANUAL_FORCE,
        /** An operator makes a manager leave and rejoin, if the quorum allows that. The old entry stays in Raft. */
        MANUAL_REJOIN,
        /** An operator creates a Swarm config, a change that no forced recovery may discard. */
        CONFIG,
        /** Docker leaves a stale VXLAN link behind. */
        STALE_LINK,
        /** Docker rejects every change except forcing a new cluster. */
        CHANGES_REJECTED,
        /** An operator drains the node, and leaves it drained until all other faults have ended. */
        DRAIN,
        /** The Docker daemon drops out of the overlay gossip until it is restarted. */
        GOSSIP_LOST,
        /** An operator deploys the unchanged stack, after which Swarm forgets the tasks that wait for a node. */
        DEPLOY,
        /**
         * The daemon lists every gossip peer but itself until it is restarted, as seen after a virtual machine resumed.
         */
        SELF_DROPPED,
        /** A firewall on the host drops all traffic on the gossip port. */
        GOSSIP_PORT_BLOCKED,
        /**
         * The node fails its services' constraints, as when a label is removed and added again, so Swarm evicts their
         * tasks.
         */
        EVICTION,
        /** An operator changes the image of the global services. Swarm's rolling update skips paused nodes. */
        GLOBAL_UPDATE,

        // The following faults occur only in hand-written scenarios.
        /** An operator runs {@code holdfast heal now}. */
        HEAL_NOW,
        /** An operator restores the Raft state from a backup that was taken at the start of the simulation. */
        RESTORED,
        /** Docker has {@code live-restore} enabled, which prevents it from starting a Swarm node. */
        LIVE_RESTORE,
        /** The agent is configured to advertise an address that the host lacks. */
        WRONG_ADDRESS,
        /** The kernel rejects routing rules. */
        NO_ROUTING_RULES,
        /** Every attempt to force a new cluster stops the tasks and then fails. */
        FORCE_FAILS,
        /** Requests to the control plane and new connections time out, while Raft keeps working. */
        OVERLOAD;

        boolean isOnNetwork() {
            return compareTo(LINK_DOWN) >= 0 && compareTo(FIREWALL) <= 0;
        }
    }

    /** Creates a fault that affects a single host and no particular network. */
    static Fault onHost(Kind kind, int startSecond, int durationSeconds, int host) {
        return new Fault(kind, startSecond, durationSeconds, host, UNUSED, UNUSED);
    }

    /** Creates a fault that affects a host's connection to one network. */
    static Fault onNetwork(Kind kind, int startSecond, int durationSeconds, int host, int network) {
        return new Fault(kind, startSecond, durationSeconds, host, UNUSED, network);
    }

    /** Returns how far a {@link Kind#CLOCK_JUMP} moves the wall clock. */
    int clockJumpHours() {
        return other;
    }

    /** Returns the hosts that a {@link Kind#PARTITION} separates from the gateway, as a {@link Bits} set. */
    int partitionedHosts() {
        return host;
    }

    Fault withDuration(int seconds) {
        return new Fault(kind, startSecond, seconds, host, other, network);
    }

    Fault withHosts(int newHost, int newOther) {
        return new Fault(kind, startSecond, durationSeconds, newHost, newOther, network);
    }

    Fault withNetwork(int newNetwork) {
        return new Fault(kind, startSecond, durationSeconds, host, other, newNetwork);
    }

    /** Returns the fault as a line in the {@link ScenarioFormat}. */
    @Override
    public String toString() {
        StringBuilder line = new StringBuilder("%s at=%d lasts=%d".formatted(kind, startSecond, durationSeconds));
        if (host != UNUSED) {
            line.append(kind == Kind.PARTITION ? " hosts=" + ScenarioFormat.formatHosts(host) : " host=" + host);
        }
        if (other != UNUSED) {
            line.append(" other=").append(other);
        }
        if (network != UNUSED) {
            line.append(" network=").append(network);
        }
        return line.toString();
    }
}
