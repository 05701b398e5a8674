package dev.holdfast.agent.cli.doctor;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.vrrp.engine.advertisement.NetworkScan;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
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
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs the {@link Doctor}'s network checks for all VRRP instances. It gathers the interfaces, keepalived's instances
 * and the advertisements on the network, and passes them to the individual checks.
 *
 * @param progress receives the name of each check as it starts
 */
record NetworkChecks(
        HoldfastConfig config, ConfigFix fix, HostInspector host, CheckResults results, Consumer<String> progress) {
    /** The number of advertisement intervals for which to listen for other routers. */
    private static final int LISTEN_INTERVALS = 3;

    private static final Duration MAX_LISTEN_TIME = Duration.ofSeconds(10);

    /** Checks each instance's interface, and looks for conflicting routers on this host and on the network. */
    void run() throws InterruptedException {
        List<InterfaceInfo> interfaces;
        try {
            interfaces = NetworkScan.interfaces();
        } catch (EngineException e) {
            results.skip("network interfaces (" + e.getMessage() + ")");
            return;
        }
        List<InstanceSpec> specs = config.vrrp().specs();
        progress.accept("the network interfaces");
        Set<IpAddress> virtualAddresses = specs.stream()
                .flatMap(InstanceSpec::allAddresses)
                .map(VipAddress::address)
                .collect(Collectors.toSet());
        List<InstanceSpec> runningKeepalived = host.findRunningKeepalivedInstances();
        // A running keepalived is usually enabled too, and should be reported only once.
        List<InstanceSpec> enabledKeepalived =
                runningKeepalived.isEmpty() ? host.findEnabledKeepalivedInstances() : List.of();

        for (InstanceSpec spec : specs) {
            checkInterface(spec, interfaces, virtualAddresses);
            results.addCheck(OtherRoutersCheck.checkRunningKeepalived(spec, runningKeepalived));
            results.addCheck(OtherRoutersCheck.checkEnabledKeepalived(spec, enabledKeepalived));
        }
        interfaces.forEach(nic -> checkNetworkd(nic, specs));
        for (var segment : groupMulticastInstances(specs, interfaces).entrySet()) {
            checkAdvertisements(segment.getKey(), segment.getValue());
        }
    }

    private static List<InterfaceInfo> interfacesOf(InstanceSpec spec, List<InterfaceInfo> interfaces) {
        return interfaces.stream()
                .filter(nic -> nic.name().equals(spec.interfaceName()))
                .toList();
    }

    /**
     * Groups the instances by segment, keeping only those that use multicast on an interface that is up. The
     * advertisements of other routers can be observed only there.
     */
    private static Map<Segment, List<InstanceSpec>> groupMulticastInstances(
            List<InstanceSpec> specs, List<InterfaceInfo> interfaces) {
        Map<Segment, List<InstanceSpec>> segments = new LinkedHashMap<>();
        for (InstanceSpec spec : specs) {
            for (InterfaceInfo nic : interfacesOf(spec, interfaces)) {
                if (nic.up() && spec.transport() instanceof Transport.Multicast) {
                    segments.computeIfAbsent(new Segment(nic.index(), spec.family()), _ -> new ArrayList<>())
                            .add(spec);
                }
            }
        }
        return segments;
    }

    private void checkInterface(InstanceSpec spec, List<InterfaceInfo> interfaces, Set<IpAddress> virtualAddresses) {
        results.addCheck(InterfaceCheck.checkLinkAndPrefix(spec, interfaces, virtualAddresses, fix));
        results.addCheck(InterfaceCheck.checkSideEffects(spec, interfaces, virtualAddresses, fix));
        results.addCheck(InterfaceCheck.checkBridgeOrBondPort(spec, Host.ofThisHost()::masterOf, fix));
        if (Host.isWireless(spec.interfaceName())) {
            results.addCheck(InterfaceCheck.checkWireless(spec, fix));
        }
        results.addCheck(SystemSettingsCheck.checkSysctls(spec, HostInspector::readSysctl));
    }

    /** Checks an interface once for all VIPs that it carries, which may include those of other interfaces' instances. */
    private void checkNetworkd(InterfaceInfo nic, List<InstanceSpec> specs) {
        List<InstanceSpec> carried = specs.stream()
                .filter(spec -> spec.allAddresses().map(spec::deviceOf).anyMatch(nic.name()::equals))
                .toList();
        if (!carried.isEmpty()) {
            host.readNetworkdFiles(nic.index())
                    .ifPresent(files -> results.addCheck(carried.stream()
                            .map(spec -> !spec.vipLifetime().isZero())
                            .flatMap(hasLifetime ->
                                    SystemSettingsCheck.checkNetworkd(
                                            nic.name(), files.link(), files.network(), hasLifetime)
                                            .stream())
                            .distinct()
                            .toList()));
        }
    }

    /** An interface and IP family. One scan covers all instances on it. */
    private record Segment(int ifindex, IpFamily family) {}

    /** Listens for the advertisements on a segment, long enough for its slowest instance, and reports conflicts. */
    private void checkAdvertisements(Segment segment, List<InstanceSpec> specs) throws InterruptedException {
        Set<IpAddress> groups = new HashSet<>();

        for (InstanceSpec spec : specs) {
            if (spec.transport() instanceof Transport.Multicast multicast) {
                groups.add(multicast.group(spec.family()));
            }
        }
        Duration listenTime = listenTimeFor(specs);
        progress.accept("VRRP advertisements on " + specs.getFirst().interfaceName() + " for "
                + Math.max(1, listenTime.toSeconds()) + " s");
        try {
            Set<ObservedAdvertisement> advertisements =
                    NetworkScan.listen(segment.ifindex(), segment.family(), groups, listenTime);
            specs.forEach(spec -> results.addCheck(OtherRoutersCheck.checkAdvertisements(spec, advertisements, fix)));
        } catch (EngineException e) {
            results.skip("VRRP advertisements on " + specs.getFirst().interfaceName() + " (" + e.getMessage() + ")");
        }
    }

    private static Duration listenTimeFor(List<InstanceSpec> specs) {
        Duration longestInterval = Collections.max(
                specs.stream().map(InstanceSpec::advertisementInterval).toList());
        Duration needed = longestInterval.multipliedBy(LISTEN_INTERVALS);
        return needed.compareTo(MAX_LISTEN_TIME) > 0 ? MAX_LISTEN_TIME : needed;
    }
}
