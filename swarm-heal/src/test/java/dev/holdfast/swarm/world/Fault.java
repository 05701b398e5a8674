package dev.holdfast.swarm.world;

/**
 * Something that goes wrong for a while.
 *
 * @param kind what
 * @param at when it begins, seconds
 * @param lasts for how long, seconds
 * @param host whom it happens to, from 1 on; for {@link Kind#SPLIT} the hosts of one side, as bits
 * @param other the other host of a pair
 * @param network on which it happens, from 1 on; 0 where it is about no network
 */
public record Fault(Kind kind, int at, int lasts, int host, int other, int network) {

    /** Longer than any world lasts. */
    static final int FOR_GOOD = 99_999;

    /** What can go wrong. */
    public enum Kind {
        /** The host has no power; afterwards it boots. */
        POWER,
        /** The engine is stopped. */
        ENGINE,
        /** The agent is killed, wherever it is; afterwards it starts anew. */
        AGENT,
        /** The host stands still, and its clock goes on. */
        PAUSE,
        /** The host stands still, and so does its clock. */
        SUSPEND,
        /** Each synced write takes up to some seconds. */
        SLOW_DISK,
        /** The engine takes seconds to answer, and a force half a minute. */
        SLOW_ENGINE,
        /** The wall clock jumps, there and back. */
        CLOCK,
        /** The host has no link on one network. */
        CARD,
        /** The host hears nothing on one network, but is heard. */
        DEAF,
        /** The host is not heard on one network, but hears. */
        MUTE,
        /** Two hosts do not reach each other on one network. */
        PAIR,
        /** The second host does not hear the first one on one network. */
        ONE_WAY,
        /** One network falls into two; the gateway stays with those that are not named. */
        SPLIT,
        /** One network is dead. */
        SWITCH,
        /** A firewall on the host drops all traffic with other hosts. They still answer ARP, and the gateway answers. */
        FIREWALL,
        /** The disk of the state folder is full. */
        DISK_FULL,
        /** The state folder can't be written. */
        READ_ONLY,
        /** An operator sets the policy {@code observe}, and later takes that back. */
        OBSERVE,
        /** An operator forces the host, if the quorum is lost. */
        BY_HAND,
        /** An operator makes a manager leave and join again, if its vote can be spared. Its old entry stays in raft. */
        REJOINED,
        /** An operator creates a config. */
        CONFIG,
        /** The engine has left a VXLAN link behind. */
        STALE_LINK,
        /** Every change but a force fails. */
        REFUSALS,
        /** An operator drains the node for good. */
        DRAIN,
        /** The engine loses its gossip until it is restarted. */
        GOSSIP,

        // Only hand-written worlds have the following faults.
        /** An operator runs {@code holdfast heal now}. */
        HEAL_NOW,
        /** An operator restores the raft data from a backup made before the world began. */
        RESTORED,
        /** The engine has {@code live-restore}, with which it can't start a node. */
        LIVE_RESTORE,
        /** The agent is configured to advertise an address that the host lacks. */
        WRONG_ADDRESS,
        /** Every force stops the tasks and then fails. */
        FORCE_FAILS,
        /** Requests to the control plane and new connections time out, while raft keeps working. */
        OVERLOAD;

        boolean isOnNetwork() {
            return compareTo(CARD) >= 0 && compareTo(FIREWALL) <= 0;
        }
    }

    Fault lasting(int seconds) {
        return new Fault(kind, at, seconds, host, other, network);
    }

    Fault withHosts(int changed, int changedOther) {
        return new Fault(kind, at, lasts, changed, changedOther, network);
    }

    Fault withNetwork(int changed) {
        return new Fault(kind, at, lasts, host, other, changed);
    }

    /** {@return a line of a {@link Scenario}} */
    @Override
    public String toString() {
        return "%s at=%d lasts=%d%s%s%s"
                .formatted(
                        kind,
                        at,
                        lasts,
                        host == 0 ? "" : kind == Kind.SPLIT ? " hosts=" + Scenario.digits(host) : " host=" + host,
                        other == 0 ? "" : " other=" + other,
                        network == 0 ? "" : " network=" + network);
    }
}
