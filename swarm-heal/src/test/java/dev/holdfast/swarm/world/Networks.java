package dev.holdfast.swarm.world;

import java.util.Arrays;
import java.util.List;

/** Who hears whom, on each network. Station 0 is the witness that stands there: the gateway, or whoever is configured. */
final class Networks {

    private final int stations;
    /** {@code heardBy[network][station]}: who hears it, as bits. */
    private final int[][] heardBy;
    /** The hosts that can connect to each other, the same way. */
    private final int[][] linked;

    private final int[] up;

    Networks(int networks, int hosts) {
        stations = hosts + 1;
        heardBy = new int[networks + 1][stations];
        linked = new int[networks + 1][stations];
        up = new int[networks + 1];
        set(List.of());
    }

    /** These faults last, and no other. */
    void set(List<Fault> faults) {
        Arrays.fill(up, -1);
        for (int[] network : heardBy) {
            for (int i = 0; i < stations; i++) {
                network[i] = (1 << stations) - 1;
            }
        }
        for (Fault fault : faults) {
            if (fault.network() == 0) {
                continue;
            }
            int host = fault.host();
            up[fault.network()] &= switch (fault.kind()) {
                case CARD -> ~Bits.of(host);
                case SWITCH -> 0;
                default -> -1;
            };
            for (int from = 0; from < stations; from++) {
                for (int to = 0; to < stations; to++) {
                    boolean cut = switch (fault.kind()) {
                        case CARD -> from == host || to == host;
                        case FIREWALL -> (from == host || to == host) && from != 0 && to != 0;
                        case DEAF -> to == host;
                        case MUTE -> from == host;
                        case PAIR -> (from == host && to == fault.other()) || (from == fault.other() && to == host);
                        case ONE_WAY -> from == host && to == fault.other();
                        case SPLIT -> Bits.has(host, from) != Bits.has(host, to);
                        case SWITCH -> true;
                        default -> false;
                    };
                    if (cut && from != to) {
                        heardBy[fault.network()][from] &= ~Bits.of(to);
                    }
                }
            }
        }
        for (int network = 1; network < heardBy.length; network++) {
            for (int a = 0; a < stations; a++) {
                linked[network][a] = 0;
                for (int b = 0; b < stations; b++) {
                    if (hears(network, a, b) && hears(network, b, a)) {
                        linked[network][a] |= Bits.of(b);
                    }
                }
            }
        }
    }

    /** {@return whether a datagram arrives} */
    boolean hears(int network, int from, int to) {
        return Bits.has(heardBy[network][from], to);
    }

    /** {@return whether the host has a link there: without one it knows that it is alone} */
    boolean up(int network, int host) {
        return Bits.has(up[network], host);
    }

    /** {@return whether a connection can be made} */
    boolean linked(int network, int a, int b) {
        return Bits.has(linked[network][a], b);
    }

    /** {@return whether a connection can be made on any network} */
    boolean linked(int a, int b) {
        for (int network = 1; network < linked.length; network++) {
            if (linked(network, a, b)) {
                return true;
            }
        }
        return false;
    }

    /** {@return everybody to whom this one can connect, itself among them} */
    int linkedTo(int network, int host) {
        return linked[network][host];
    }
}
