package dev.holdfast.agent.cli.doctor;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.vrrp.engine.advertisement.NetworkScan;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Runs the {@link Doctor}'s network checks for all VRRP instances. It gathers the interfaces and keepalived's
 * instances, and passes them to the individual checks.
 */
record NetworkChecks(HoldfastConfig config, ConfigFix fix, HostInspector host, CheckResults results) {
    /** Checks each instance's interface, and looks for conflicting routers on this host. */
    void run() throws InterruptedException {
        List<InterfaceInfo> interfaces;
        try {
            interfaces = NetworkScan.interfaces();
        } catch (EngineException e) {
            results.skip("network interfaces (" + e.getMessage() + ")");
            return;
        }
        List<InstanceSpec> specs = config.vrrp().specs();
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
}
