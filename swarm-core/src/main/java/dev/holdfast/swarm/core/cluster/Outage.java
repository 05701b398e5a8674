package dev.holdfast.swarm.core.cluster;

import java.util.List;

/**
 * What has stopped since the Swarm has no leader, and what a force would stop.
 *
 * @param sinceNanos since when this host has waited for a leader without being cut off, on the healer's clock
 * @param known whether this agent knows what ran where before
 * @param missing services of which no task runs any more, by name
 * @param running how many services still have a running task
 * @param here how many service containers run on this host, or {@link #NOT_KNOWN}: a force stops them for half a minute
 * @param expectedBack silent managers that are temporarily away, with the reason
 * @param unschedulable the missing services that no leader would start: no live node accepts them, or their restart policy is none
 * @param dataRisks the services that could start without their data after a force
 */
public record Outage(
        long sinceNanos,
        boolean known,
        List<String> missing,
        int running,
        int here,
        List<String> expectedBack,
        List<String> unschedulable,
        List<DataRisk> dataRisks) {

    /** The engine did not say. */
    public static final int NOT_KNOWN = -1;

    public Outage {
        missing = List.copyOf(missing);
        expectedBack = List.copyOf(expectedBack);
    }

    /** {@return an outage for which the earlier task placement is unknown} */
    public static Outage unknown(long sinceNanos, int here) {
        return new Outage(sinceNanos, false, List.of(), 0, here, List.of(), List.of(), List.of());
    }

    /** {@return whether a leader could start a service that has stopped} */
    public boolean needsLeader() {
        return missing.size() > unschedulable.size();
    }

    /** {@return what runs, what does not, and what a force would stop} */
    public String text() {
        String services = missing.isEmpty()
                ? running + (running == 1 ? " service ran before, and it runs" : " services ran before, and all run")
                : "without a running task: " + Excerpt.join(", ", missing) + "; other services that run: " + running;
        String containers =
                here == NOT_KNOWN ? "the service containers" : here == 1 ? "1 container" : here + " containers";
        return (known ? services : "not known what ran where")
                + (unschedulable.isEmpty() ? "" : "; a leader could not start " + Excerpt.join(", ", unschedulable))
                + "; a force would stop " + containers + " here for half a minute, and may need a restart of Docker";
    }
}
