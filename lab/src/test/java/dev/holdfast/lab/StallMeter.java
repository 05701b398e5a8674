package dev.holdfast.lab;

/**
 * Measures when the machine itself stalls, for example because a hypervisor takes a core away. It wakes a thread on each
 * core at the highest real-time priority, so it does not wait for the agent's threads.
 */
final class StallMeter {
    private final LabProcess cyclictest;

    StallMeter(Host host) {
        cyclictest = host.start(
                "cyclictest",
                "cyclictest",
                "--quiet",
                "--smp",
                "--priority=99",
                "--interval=2000",
                "--default-system",
                // Use the wall clock, as the packet captures do.
                "--clock=1",
                "--spike=5000",
                "--spike-nodes=20000");
    }

    /** Ends the measurement, and returns the stalls of more than 5 ms. */
    Stalls stop() {
        cyclictest.signal("TERM");
        if (cyclictest.awaitExit(Polling.LIMIT) != 0) {
            throw new LabException("cyclictest failed: " + cyclictest.log());
        }
        return Stalls.parse(cyclictest.log());
    }
}
