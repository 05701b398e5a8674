package dev.holdfast.swarm.simulation;

/**
 * Decides which hosts of a {@link Simulation} are VRRP MASTERs, without running the real protocol. A host takes over a
 * VIP when it has received no advertisement with a higher priority for a while, and releases the VIP as soon as it
 * receives one. During a partition, each side therefore has its own MASTER.
 */
final class SimulatedVrrp {
    private static final long TAKE_OVER_DELAY_MILLIS = 3000;

    private final Simulation simulation;

    SimulatedVrrp(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Updates the owners of all VIPs, and notifies the agents. Called once per simulated second. */
    void tick() {
        for (int addressIndex = 0;
                addressIndex < simulation.scenario.addresses().size();
                addressIndex++) {
            for (SimulatedHost host : simulation.hosts) {
                takeOrRelease(host, addressIndex);
            }
        }
        for (SimulatedHost host : simulation.hosts) {
            host.setMaster(host.heldAddresses != Bits.EMPTY);
        }
    }

    private void takeOrRelease(SimulatedHost host, int addressIndex) {
        long now = simulation.time.now();
        if (!host.isAgentRunning()) {
            // The takeover timer only runs while the agent does. A paused host keeps its VIPs.
            host.lastAdvertisementAt[addressIndex] = now;
            return;
        }
        Scenario.Address address = simulation.scenario.addresses().get(addressIndex);
        boolean hasCarrier = simulation.networks.hasCarrier(address.network(), host.id);
        boolean timerExpired = now - host.lastAdvertisementAt[addressIndex] >= TAKE_OVER_DELAY_MILLIS;
        boolean startOfRun = now == 0;
        if (!hasCarrier || receivesHigherPriorityAdvertisement(host, addressIndex, address)) {
            host.lastAdvertisementAt[addressIndex] = now;
            host.heldAddresses = Bits.without(host.heldAddresses, addressIndex);
        } else if (timerExpired || startOfRun) {
            host.heldAddresses |= Bits.of(addressIndex);
        }
    }

    private boolean receivesHigherPriorityAdvertisement(
            SimulatedHost host, int addressIndex, Scenario.Address address) {
        for (SimulatedHost other : simulation.hosts) {
            if (Bits.contains(other.heldAddresses, addressIndex)
                    && other.isAgentRunning()
                    && rank(other, address) < rank(host, address)
                    && simulation.networks.delivers(address.network(), other.id, host.id)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the host's position in the order of VRRP priorities, with 0 as the highest priority. */
    private int rank(SimulatedHost host, Scenario.Address address) {
        int hostCount = simulation.hosts.size();
        return (host.id - address.preferredHost() + hostCount) % hostCount;
    }
}
