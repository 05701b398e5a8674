package dev.holdfast.swarm.simulation;

import java.util.List;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/**
 * The input of one {@link Simulation}: a cluster, its services, and the faults to inject. Scenarios come from
 * the {@link ScenarioGenerator}, or are written by hand in the {@link ScenarioFormat}. Hosts and networks are numbered
 * from 1, and the managers come before the workers.
 *
 * @param seed the seed for everything that the scenario leaves open, such as election times and packet loss
 * @param managers the number of managers
 * @param workers the number of workers
 * @param networks the number of networks; every host is attached to all of them
 * @param swarmNetwork the network that the Swarm uses
 * @param gatewayNetwork the network of the default gateway
 * @param witnessNetwork the network of the configured witness, the device that an agent probes to verify that its host
 *     is not isolated; {@link #NO_NETWORK} if the gateway serves as the witness
 * @param peerNetwork the network of the channel between the agents; {@link #NO_NETWORK} if the channel is disabled
 * @param addresses the VIPs
 */
public record Scenario(
        long seed,
        int managers,
        int workers,
        int networks,
        int swarmNetwork,
        int gatewayNetwork,
        int witnessNetwork,
        int peerNetwork,
        List<Address> addresses,
        List<Service> services,
        Set<Trait> traits,
        List<Fault> faults) {

    static final int NO_NETWORK = 0;

    /** A property of the environment that applies to all hosts for the whole run. */
    enum Trait {
        /** Agents crash at random, most often in the middle of a repair. */
        CRASHES,
        /** Services publish ingress ports, so forcing a new cluster leaves a stale load balancer. */
        INGRESS,
        /** Forcing a new cluster often breaks the node's overlay network. */
        DEAD_NETWORKS,
        /** A manager that a forced recovery has evicted often stays outside Raft until it rejoins. */
        STUCK_OUTSIDE_RAFT,
        /** No message between agents is lost. Otherwise one in ten is. */
        GOOD_CHANNEL,
        /** TCP connections remain stalled for a while after a network fault has ended. */
        STALLS,
        /**
         * Each host has two standalone containers: one runs on an overlay network, and one with {@code restart=always}
         * is stopped.
         */
        STANDALONE,
        /** The agents are configured with {@code rejoin = off}. */
        NO_REJOIN,
        /** A container that ignores SIGTERM runs for up to a minute, as with a long {@code stop_grace_period}. */
        SLOW_STOPS,
        /** The agents have the policy {@code manual}. */
        MANUAL_POLICY,
        /**
         * A manager that a forced recovery has removed from Raft keeps forwarding requests to the new leader for a
         * while, including its own node's heartbeats. When it stops, the leader briefly marks the node {@code Down}.
         */
        REMOVED_MANAGERS_FORWARD,

        // The following traits occur only in hand-written scenarios.
        /** The agents have a fence check that always reports the true power state. */
        FENCE_CHECK,
        /** The Swarm has autolock enabled, so forcing breaks the node. */
        AUTOLOCK
    }

    /** A Swarm service that starts with one task on each host in the {@link Bits} set {@code hosts}. */
    record Service(int hosts, Kind kind) {
        enum Kind {
            STATELESS,
            /**
             * The restart policy is {@code on-failure}, and a stopped task exits with 0, so Swarm does not replace it.
             */
            ON_FAILURE,
            /** The service has a local volume but no placement constraint. */
            VOLUME,
            /** The service has a local volume and is constrained to its host. */
            CONSTRAINED,
            /** The service is global, has a local volume, and is constrained to its host. */
            GLOBAL
        }

        boolean hasData() {
            return kind == Kind.VOLUME || isConstrained();
        }

        boolean isConstrained() {
            return kind == Kind.CONSTRAINED || kind == Kind.GLOBAL;
        }
    }

    /** A VIP. The VRRP priority is highest on the preferred host and falls with each following host. */
    record Address(int network, int preferredHost) {}

    public Scenario {
        // A witness on the gateway's network behaves like the gateway, so both cases get the same representation.
        witnessNetwork = witnessNetwork == gatewayNetwork ? NO_NETWORK : witnessNetwork;
        addresses = List.copyOf(addresses);
        services = List.copyOf(services);
        faults = List.copyOf(faults);
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }

    boolean hasReplicasWithData() {
        return services.stream().anyMatch(service -> service.hasData() && Bits.count(service.hosts()) > 1);
    }

    int hosts() {
        return managers + workers;
    }

    boolean hasPeerChannel() {
        return peerNetwork != NO_NETWORK;
    }

    boolean hasConfiguredWitness() {
        return witnessNetwork != NO_NETWORK;
    }

    /** Returns the network of the configured witness, or else of the gateway. */
    int effectiveWitnessNetwork() {
        return hasConfiguredWitness() ? witnessNetwork : gatewayNetwork;
    }

    // ---- Modified copies, for generating and shrinking

    Scenario withSeed(long newSeed) {
        return copy(newSeed, peerNetwork, addresses, services, faults);
    }

    Scenario withFaults(List<Fault> newFaults) {
        return copy(seed, peerNetwork, addresses, services, newFaults);
    }

    Scenario withServices(List<Service> newServices) {
        return copy(seed, peerNetwork, addresses, newServices, faults);
    }

    Scenario withAddresses(List<Address> newAddresses) {
        return copy(seed, peerNetwork, newAddresses, services, faults);
    }

    Scenario withTraits(List<Trait> newTraits) {
        return new Scenario(
                seed,
                managers,
                workers,
                networks,
                swarmNetwork,
                gatewayNetwork,
                witnessNetwork,
                peerNetwork,
                addresses,
                services,
                Set.copyOf(newTraits),
                faults);
    }

    /** Returns a copy that has a peer channel, and a witness on the Swarm's network. */
    Scenario withRecommendedSetup() {
        return new Scenario(
                seed,
                managers,
                workers,
                networks,
                swarmNetwork,
                gatewayNetwork,
                swarmNetwork,
                hasPeerChannel() ? peerNetwork : swarmNetwork,
                addresses,
                services,
                traits,
                faults);
    }

    Scenario withPeerChannel() {
        return hasPeerChannel() ? this : copy(seed, swarmNetwork, addresses, services, faults);
    }

    Scenario withoutPeerChannel() {
        return copy(seed, NO_NETWORK, addresses, services, faults);
    }

    private Scenario copy(
            long newSeed,
            int newPeerNetwork,
            List<Address> newAddresses,
            List<Service> newServices,
            List<Fault> newFaults) {
        return new Scenario(
                newSeed,
                managers,
                workers,
                networks,
                swarmNetwork,
                gatewayNetwork,
                witnessNetwork,
                newPeerNetwork,
                newAddresses,
                newServices,
                traits,
                newFaults);
    }

    /** Returns a copy without the host and its faults. The following hosts are renumbered. */
    Scenario withoutHost(int removed) {
        boolean isManager = removed <= managers;
        int lastHost = hosts() - 1;
        List<Address> newAddresses = addresses.stream()
                .map(address ->
                        new Address(address.network(), Math.min(lastHost, renumber(address.preferredHost(), removed))))
                .toList();
        List<Service> newServices = services.stream()
                .map(service -> new Service(withoutBit(service.hosts(), removed), service.kind()))
                .filter(service -> service.hosts() != Bits.EMPTY)
                .toList();
        List<Fault> newFaults = faults.stream()
                .filter(fault ->
                        fault.kind() == Fault.Kind.PARTITION || (fault.host() != removed && fault.other() != removed))
                .map(fault -> renumberHosts(fault, removed))
                .toList();
        return new Scenario(
                seed,
                isManager ? managers - 1 : managers,
                isManager ? workers : workers - 1,
                networks,
                swarmNetwork,
                gatewayNetwork,
                witnessNetwork,
                peerNetwork,
                newAddresses,
                newServices,
                traits,
                newFaults);
    }

    private static Fault renumberHosts(Fault fault, int removed) {
        int host = fault.kind() == Fault.Kind.PARTITION
                ? withoutBit(fault.partitionedHosts(), removed)
                : renumber(fault.host(), removed);
        int other = fault.kind() == Fault.Kind.CLOCK_JUMP ? fault.clockJumpHours() : renumber(fault.other(), removed);
        return fault.withHosts(host, other);
    }

    private static int renumber(int number, int removed) {
        return number > removed ? number - 1 : number;
    }

    /** Removes a host from a bit set, and shifts the higher bits down. */
    private static int withoutBit(int set, int removed) {
        int below = Bits.of(removed) - 1;
        return (set & below) | (set >> 1 & ~below);
    }

    /** Returns a copy in which one network is merged into another. The following networks are renumbered. */
    Scenario mergeNetworks(int removed, int into) {
        IntUnaryOperator merged = network -> renumber(network == removed ? into : network, removed);
        return new Scenario(
                seed,
                managers,
                workers,
                networks - 1,
                merged.applyAsInt(swarmNetwork),
                merged.applyAsInt(gatewayNetwork),
                merged.applyAsInt(witnessNetwork),
                merged.applyAsInt(peerNetwork),
                addresses.stream()
                        .map(address -> new Address(merged.applyAsInt(address.network()), address.preferredHost()))
                        .toList(),
                services,
                traits,
                faults.stream()
                        .map(fault -> fault.withNetwork(merged.applyAsInt(fault.network())))
                        .toList());
    }

    @Override
    public String toString() {
        return ScenarioFormat.format(this);
    }
}
