package dev.holdfast.swarm.simulation;

import java.util.Arrays;
import java.util.List;

/**
 * Tracks which stations can reach each other on each simulated network, given the active {@link Fault}s. The
 * stations are the hosts, numbered from 1, and the {@link #WITNESS}. Sets of stations are {@link Bits} sets.
 */
final class SimulatedNetworks {

    /** The station that agents probe to verify that they are not isolated: the gateway, or a configured device. */
    static final int WITNESS = 0;

    private final int stationCount;

    /** The stations that receive a station's packets, indexed by network and sender. */
    private final int[][] receivers;

    /** The stations with which a station can exchange packets in both directions, indexed by network and station. */
    private final int[][] connections;

    /** The stations that have a carrier, indexed by network. */
    private final int[] carriers;

    SimulatedNetworks(int networks, int hosts) {
        stationCount = hosts + 1;
        receivers = new int[networks + 1][stationCount];
        connections = new int[networks + 1][stationCount];
        carriers = new int[networks + 1];
        applyFaults(List.of());
    }

    /** Recomputes the connectivity for the given active faults. */
    void applyFaults(List<Fault> faults) {
        int allStations = (1 << stationCount) - 1;
        Arrays.fill(carriers, allStations);
        for (int[] network : receivers) {
            Arrays.fill(network, allStations);
        }
        for (Fault fault : faults) {
            if (fault.network() != Scenario.NO_NETWORK) {
                apply(fault);
            }
        }
        updateConnections();
    }

    private void apply(Fault fault) {
        if (fault.kind() == Fault.Kind.LINK_DOWN) {
            carriers[fault.network()] &= ~Bits.of(fault.host());
        } else if (fault.kind() == Fault.Kind.SWITCH) {
            carriers[fault.network()] = Bits.EMPTY;
        }
        for (int from = 0; from < stationCount; from++) {
            for (int to = 0; to < stationCount; to++) {
                if (from != to && dropsPackets(fault, from, to)) {
                    receivers[fault.network()][from] &= ~Bits.of(to);
                }
            }
        }
    }

    private static boolean dropsPackets(Fault fault, int from, int to) {
        int host = fault.host();
        return switch (fault.kind()) {
            case LINK_DOWN -> from == host || to == host;
            case FIREWALL -> (from == host || to == host) && from != WITNESS && to != WITNESS;
            case INBOUND_LOSS -> to == host;
            case OUTBOUND_LOSS -> from == host;
            case TWO_WAY_LOSS -> (from == host && to == fault.other()) || (from == fault.other() && to == host);
            case ONE_WAY_LOSS -> from == host && to == fault.other();
            case PARTITION ->
                Bits.contains(fault.partitionedHosts(), from) != Bits.contains(fault.partitionedHosts(), to);
            case SWITCH -> true;
            default -> false;
        };
    }

    private void updateConnections() {
        for (int network = 1; network < receivers.length; network++) {
            for (int from = 0; from < stationCount; from++) {
                connections[network][from] = Bits.EMPTY;
                for (int to = 0; to < stationCount; to++) {
                    if (delivers(network, from, to) && delivers(network, to, from)) {
                        connections[network][from] |= Bits.of(to);
                    }
                }
            }
        }
    }

    /** Returns whether a packet from one station arrives at the other. */
    boolean delivers(int network, int from, int to) {
        return Bits.contains(receivers[network][from], to);
    }

    /** Returns whether the host's network card has a carrier. Unlike packet loss, a host can detect this. */
    boolean hasCarrier(int network, int host) {
        return Bits.contains(carriers[network], host);
    }

    /** Returns whether packets arrive in both directions. */
    boolean canConnect(int network, int from, int to) {
        return Bits.contains(connections[network][from], to);
    }

    /** Returns the stations to which the host can connect, including the host itself. */
    int reachableFrom(int network, int host) {
        return connections[network][host];
    }
}
