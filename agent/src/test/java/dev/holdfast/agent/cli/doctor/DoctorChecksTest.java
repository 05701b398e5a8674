package dev.holdfast.agent.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.Fixtures;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the individual checks of {@link Doctor} with made-up interfaces, advertisements and system settings. In the
 * tables, the last column is the expected result, usually the labels of the findings.
 */
class DoctorChecksTest {
    private static final String NETWORKD_LINK =
            "ADMIN_STATE=configured\nNETWORK_FILE=/etc/systemd/network/10-lan.network\n";
    private static final int ROUTER_ID = 51;
    /** The priority of other routers. */
    private static final int PRIORITY = 90;

    /** An instance with the VIP 10.0.0.70/24 on eth0 and the virtual router ID 51. */
    private static final InstanceSpec SPEC = Fixtures.spec("VI_1", ROUTER_ID, 100);

    private static final ConfigFix CONFIG_FIX =
            new ConfigFix(Path.of("/etc/holdfast/holdfast.conf"), /* hocon= */ true);

    private static List<String> labels(List<Finding> findings) {
        return findings.stream().map(finding -> finding.code().label()).toList();
    }

    private static ObservedAdvertisement advertisement(String source, int id, int priority, String... addresses) {
        return new ObservedAdvertisement(
                IpAddress.parse(source),
                id,
                priority,
                Set.copyOf(Arrays.stream(addresses).map(IpAddress::parse).toList()),
                ObservedAdvertisement.Settings.DEFAULT);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # interface, up, carrier, its addresses (10.0.0.70 is the VIP), code and title of the finding
            eth1, true,  true,  10.0.0.60/24,              wrong-interface: Interface eth0 does not exist on this host
            eth0, false, false, 10.0.0.60/24,              interface-down: Interface eth0 is down
            eth0, true,  false, 10.0.0.60/24,              interface-down: Interface eth0 has no carrier
            eth0, true,  true,  10.0.1.60/24,              prefix-mismatch: eth0 has no IP address of its own in the subnet of the VIP 10.0.0.70/24
            eth0, true,  true,  10.0.0.70/24,              prefix-mismatch: eth0 has no IP address of its own in the subnet of the VIP 10.0.0.70/24
            eth0, true,  true,  10.0.0.60/16,              prefix-mismatch: The VIP's prefix length does not match the subnet of eth0
            eth0, true,  true,  10.0.0.60/24,              ''
            eth0, true,  true,  10.0.0.60/24 10.0.0.70/24, ''
            """)
    void reportsMissingDownOrMisaddressedInterface(
            String name, boolean up, boolean carrier, String addresses, String expected) {
        InterfaceInfo nic = new InterfaceInfo(
                2,
                name,
                up,
                carrier,
                Stream.of(addresses.split(" ", -1)).map(VipAddress::parse).toList());
        Set<IpAddress> virtual = Set.of(IpAddress.parse("10.0.0.70"));
        assertThat(InterfaceCheck.checkLinkAndPrefix(SPEC, List.of(nic), virtual, CONFIG_FIX).stream()
                        .map(finding -> finding.code().label() + ": " + finding.title())
                        .collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    @Test
    void acceptsHostRouteOutsideInterfaceSubnet() {
        InstanceSpec spec = InstanceSpec.builder("VI_1", "eth0", ROUTER_ID)
                .addresses(List.of(VipAddress.parse("203.0.113.10/32")))
                .build();
        InterfaceInfo nic = new InterfaceInfo(
                /* index= */ 2, "eth0", /* up= */ true, /* carrier= */ true, List.of(VipAddress.parse("10.0.0.60/24")));
        assertThat(InterfaceCheck.checkLinkAndPrefix(spec, List.of(nic), Set.of(), CONFIG_FIX))
                .isEmpty();
    }

    @Test
    void reportsInterfaceThatIsBridgePort() {
        assertThat(InterfaceCheck.checkBridgeOrBondPort(SPEC, _ -> Optional.empty(), CONFIG_FIX))
                .isEmpty();
        List<Finding> findings = InterfaceCheck.checkBridgeOrBondPort(
                SPEC, name -> name.equals("eth0") ? Optional.of("br0") : Optional.empty(), CONFIG_FIX);
        assertThat(labels(findings)).containsExactly("wrong-interface");
        assertThat(findings.getFirst().remedy().getFirst()).contains("change the interface of VI_1 to br0");
    }

    @Test
    void reportsRouterIdUsedForOtherAddresses() {
        ObservedAdvertisement sameIdAndAddress = advertisement("10.0.0.61", ROUTER_ID, PRIORITY, "10.0.0.70");
        ObservedAdvertisement otherIdAndAddress = advertisement("10.0.0.1", /* id= */ 50, PRIORITY, "10.0.0.99");
        assertThat(OtherRoutersCheck.checkAdvertisements(SPEC, List.of(sameIdAndAddress), CONFIG_FIX))
                .isEmpty();
        assertThat(OtherRoutersCheck.checkAdvertisements(SPEC, List.of(otherIdAndAddress), CONFIG_FIX))
                .isEmpty();

        // A foreign router uses the IDs 51 and 52, so the next free ID is 53.
        List<Finding> findings = OtherRoutersCheck.checkAdvertisements(
                SPEC,
                List.of(
                        advertisement("10.0.0.1", ROUTER_ID, PRIORITY, "10.0.0.99"),
                        advertisement("10.0.0.1", /* id= */ 52, PRIORITY, "10.0.0.98")),
                CONFIG_FIX);
        assertThat(labels(findings)).containsExactly("vrid-in-use");
        assertThat(findings.getFirst().text()).contains("10.0.0.1 advertises", "10.0.0.99");
        assertThat(findings.getFirst().remedy().getFirst())
                .startsWith(
                        "printf '\\n%s\\n' 'holdfast.vrrp.instances.VI_1.virtual-router-id = 53' | sudo tee -a /etc/holdfast/holdfast.conf")
                .contains("on all hosts; stop the BACKUPs first");
    }

    @Test
    void reportsTwoMastersUnlessOneIsResigning() {
        ObservedAdvertisement master = advertisement("10.0.0.61", ROUTER_ID, PRIORITY, "10.0.0.70");
        assertThat(labels(OtherRoutersCheck.checkAdvertisements(
                        SPEC,
                        List.of(master, advertisement("10.0.0.62", ROUTER_ID, PRIORITY - 10, "10.0.0.70")),
                        CONFIG_FIX)))
                .containsExactly("two-masters");
        ObservedAdvertisement resigning = advertisement("10.0.0.62", ROUTER_ID, /* priority= */ 0, "10.0.0.70");
        assertThat(OtherRoutersCheck.checkAdvertisements(SPEC, List.of(master, resigning), CONFIG_FIX))
                .isEmpty();
    }

    /** The capability bits are 0x1000 for NET_ADMIN, 0x2000 for NET_RAW and 0x800000 for SYS_NICE. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # capabilities, real-time scheduling configured, findings
            ffffffffffffffff, true,  ''
            803000,           true,  ''
            3000,             true,  real-time-denied
            3000,             false, ''
            2000,             false, capability-missing
            0,                true,  capability-missing capability-missing
            """)
    void reportsMissingCapabilities(String hexBits, boolean realTime, String expected) {
        long effective = Long.parseUnsignedLong(hexBits, 16);
        assertThat(String.join(" ", labels(SystemSettingsCheck.checkCapabilities(effective, realTime))))
                .isEqualTo(expected);
    }

    @Test
    void reportsSysctlThatSuppressesArpReplies() {
        // With arp_ignore = 8 the kernel answers no ARP requests; 1 is harmless.
        Map<String, String> kernel = Map.of("net.ipv4.conf.all.arp_ignore", "8", "net.ipv4.conf.eth0.arp_ignore", "1");
        assertThat(SystemSettingsCheck.checkSysctls(SPEC, key -> Optional.ofNullable(kernel.get(key))))
                .extracting(finding -> String.join("\n", finding.remedy()))
                .containsExactly("sudo sysctl -w net.ipv4.conf.all.arp_ignore=0   # also correct /etc/sysctl.conf"
                        + " or the file in /etc/sysctl.d that sets it, or it returns at the next boot");
        assertThat(SystemSettingsCheck.checkSysctls(SPEC, _ -> Optional.of("1")))
                .isEmpty();
    }

    @Test
    void writesVlanDotAsSlashInSysctlName() {
        InstanceSpec vlan = InstanceSpec.builder("VI_1", "eth0.100", ROUTER_ID)
                .addresses(SPEC.addresses())
                .build();
        assertThat(SystemSettingsCheck.checkSysctls(vlan, _ -> Optional.of("8")))
                .extracting(finding -> String.join("\n", finding.remedy()))
                .contains("sudo sysctl -w net.ipv4.conf.eth0/100.arp_ignore=0   # also correct /etc/sysctl.conf"
                        + " or the file in /etc/sysctl.d that sets it, or it returns at the next boot");
    }

    @ParameterizedTest
    @CsvSource({
        "yes, true, true",
        "' Yes ', false, true",
        "static, true, false",
        "static, false, true",
        "dynamic, true, true",
        "dhcp, false, false",
        "dhcp-on-stop, true, false",
        "no, true, false"
    })
    void reportsNetworkdUnlessItsLastSettingKeepsVip(String value, boolean hasLifetime, boolean keeps) {
        String network = "[Network]\nKeepConfiguration=yes\n KeepConfiguration =" + value + "\n";
        assertThat(SystemSettingsCheck.checkNetworkd("eth0", NETWORKD_LINK, network, hasLifetime))
                .hasSize(keeps ? 0 : 1);
    }

    @Test
    void suggestsDropInForInterfaceThatNetworkdManages() {
        assertThat(SystemSettingsCheck.checkNetworkd(
                        "eth0", NETWORKD_LINK, "[Network]\nDHCP=yes\n# KeepConfiguration=yes\n", true))
                .extracting(finding -> String.join("\n", finding.remedy()))
                .containsExactly("sudo mkdir -p /etc/systemd/network/10-lan.network.d && printf"
                        + " '[Network]\\nKeepConfiguration=yes\\n' | sudo tee"
                        + " /etc/systemd/network/10-lan.network.d/holdfast.conf && sudo networkctl reload");
        assertThat(SystemSettingsCheck.checkNetworkd("eth0", "ADMIN_STATE=unmanaged\n", "", true))
                .isEmpty();
    }

    @Test
    void reportsKeepalivedWithSameRouterId() {
        assertThat(labels(
                        OtherRoutersCheck.checkRunningKeepalived(SPEC, List.of(Fixtures.spec("other", ROUTER_ID, 1)))))
                .containsExactly("keepalived-conflict");
        assertThat(OtherRoutersCheck.checkRunningKeepalived(SPEC, List.of(Fixtures.spec("other", 52, 1))))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            keepalived,                      /etc/keepalived/keepalived.conf
            keepalived -n -f /a.conf,        /a.conf
            keepalived --use-file=/a.conf,   /a.conf
            keepalived --use-file /a.conf,   /a.conf
            """)
    void findsKeepalivedConfigurationInCommandLine(String commandLine, Path expected) {
        assertThat(HostInspector.parseKeepalivedConfigPath(commandLine.replace(' ', '\0')))
                .isEqualTo(expected);
    }
}
