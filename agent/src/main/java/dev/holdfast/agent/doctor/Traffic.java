package dev.holdfast.agent.doctor;

import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.wire.IpFamily;
import java.util.List;

/**
 * Packets that must pass in one direction, with the properties that rules can match.
 *
 * @param text the name in messages
 * @param family of the addresses
 * @param inbound whether they come in; or else they leave
 * @param protocol the number of the IP protocol
 * @param port the destination port; 0 if the protocol has none
 * @param interfaceName where they come in or leave; empty if unknown
 * @param sources the networks they may come from; empty if unknown
 * @param destinations the networks or groups they may go to; empty if unknown
 */
record Traffic(
        String text,
        IpFamily family,
        boolean inbound,
        int protocol,
        int port,
        String interfaceName,
        List<VipAddress> sources,
        List<VipAddress> destinations) {
    static final int TCP = 6;
    static final int UDP = 17;
    static final int VRRP = 112;

    Traffic {
        sources = List.copyOf(sources);
        destinations = List.copyOf(destinations);
    }

    /** Whether they go to a group. */
    boolean multicast() {
        return !destinations.isEmpty()
                && destinations.stream().allMatch(each -> each.address().isMulticast());
    }

    /** The match in nft syntax. */
    String nft() {
        return port == 0 ? "meta l4proto " + protocol : protocolName() + " dport " + port;
    }

    /** The match in iptables syntax. */
    String iptables() {
        return port == 0 ? "-p " + protocol : "-p " + protocolName() + " --dport " + port;
    }

    /** The option for firewall-cmd. */
    String firewalld() {
        return port == 0 ? "--add-protocol=vrrp" : "--add-port=" + port + "/" + protocolName();
    }

    private String protocolName() {
        return protocol == TCP ? "tcp" : "udp";
    }

    /** The number of a protocol by its number or name; -1 if it is another one. */
    static int protocol(String name) {
        return switch (name) {
            case "tcp", "6" -> TCP;
            case "udp", "17" -> UDP;
            case "vrrp", "112" -> VRRP;
            default -> -1;
        };
    }
}
