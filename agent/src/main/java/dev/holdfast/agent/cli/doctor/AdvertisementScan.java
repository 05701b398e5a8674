package dev.holdfast.agent.cli.doctor;

import dev.holdfast.vrrp.engine.advertisement.NetworkScan;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;

/**
 * Listens for other VRRP routers in the background, while the {@link Doctor} runs its other checks. Advertisements can
 * only be observed for instances that use multicast.
 */
final class AdvertisementScan {
    private static final Duration MAX_LISTEN_TIME = Duration.ofSeconds(10);
    private static final Duration JITTER = Duration.ofMillis(100);

    /** An interface and IP family. One scan covers all instances on it. */
    private record Segment(int ifindex, IpFamily family) {}

    private record Listener(List<InstanceSpec> specs, Future<Set<ObservedAdvertisement>> advertisements) {}

    private final List<Listener> listeners = new ArrayList<>();

    /**
     * Starts to listen. A running agent reports the routers that disturb it by itself, so one advertisement interval is
     * enough then. Otherwise, the scan lasts for three.
     */
    AdvertisementScan(List<InstanceSpec> specs, boolean isAgentRunning, ExecutorService threads) {
        groupBySegment(specs).forEach((segment, members) -> {
            Duration time = listenTimeFor(members, isAgentRunning ? 1 : 3);
            listeners.add(new Listener(
                    members,
                    threads.submit(
                            () -> NetworkScan.listen(segment.ifindex(), segment.family(), groupsOf(members), time))));
        });
    }

    /** Waits for the end of the scan, and reports conflicts. */
    void check(ConfigFix fix, CheckResults results) throws InterruptedException {
        for (Listener listener : listeners) {
            try {
                Set<ObservedAdvertisement> heard = listener.advertisements().get();
                listener.specs()
                        .forEach(spec -> results.addCheck(OtherRoutersCheck.checkAdvertisements(spec, heard, fix)));
            } catch (ExecutionException e) {
                String reason = Objects.requireNonNullElse(e.getCause(), e).getMessage();
                results.skip(
                        "VRRP advertisements on " + listener.specs().getFirst().interfaceName() + " (" + reason + ")");
            }
        }
    }

    private static Map<Segment, List<InstanceSpec>> groupBySegment(List<InstanceSpec> specs) {
        Map<Segment, List<InstanceSpec>> segments = new LinkedHashMap<>();
        try {
            for (InterfaceInfo nic : NetworkScan.interfaces()) {
                for (InstanceSpec spec : specs) {
                    if (nic.up()
                            && nic.name().equals(spec.interfaceName())
                            && spec.transport() instanceof Transport.Multicast) {
                        segments.computeIfAbsent(new Segment(nic.index(), spec.family()), _ -> new ArrayList<>())
                                .add(spec);
                    }
                }
            }
        } catch (EngineException _) {
            // NetworkChecks reports that the interfaces cannot be listed.
        }
        return segments;
    }

    private static Set<IpAddress> groupsOf(List<InstanceSpec> specs) {
        Set<IpAddress> groups = new HashSet<>();
        for (InstanceSpec spec : specs) {
            if (spec.transport() instanceof Transport.Multicast multicast) {
                groups.add(multicast.group(spec.family()));
            }
        }
        return groups;
    }

    private static Duration listenTimeFor(List<InstanceSpec> specs, int intervals) {
        Duration longestInterval = Collections.max(
                specs.stream().map(InstanceSpec::advertisementInterval).toList());
        Duration needed = longestInterval.multipliedBy(intervals).plus(JITTER);
        return needed.compareTo(MAX_LISTEN_TIME) > 0 ? MAX_LISTEN_TIME : needed;
    }
}
