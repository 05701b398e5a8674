package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.engine.spec.VirtualMac.Transmit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the {@code virtual-mac} key, which gives a VRRP instance a MAC address that moves with its IP addresses.
 */
class VirtualMacReaderTest {
    // These are the standard VRRP MAC addresses for router ID 51 (0x33).
    private static final long IPV4_MAC = 0x00005e000133L;
    private static final long IPV6_MAC = 0x00005e000233L;

    private static List<Optional<VirtualMac>> loadVirtualMacs(String instances) throws ConfigException {
        return new HoconLoader(Map.of(), () -> "host")
                        .load("test.conf", "holdfast.vrrp.instances {\n" + instances + "\n}")
                        .config()
                        .vrrp()
                        .instances()
                        .stream()
                        .map(instance -> instance.spec().virtualMac())
                        .toList();
    }

    private static String instance(String name, String settings) {
        return name + " { interface = eth0, virtual-router-id = 51, " + settings + " }\n";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            virtual-mac = true                                      | vrrp.51 | 00:00:5e:00:01:33 | VIRTUAL
            virtual-mac {}                                          | vrrp.51 | 00:00:5e:00:01:33 | VIRTUAL
            virtual-mac { name = vip0 }                             | vip0    | 00:00:5e:00:01:33 | VIRTUAL
            virtual-mac { address = "02:00:00:00:00:0A" }           | vrrp.51 | 02:00:00:00:00:0a | VIRTUAL
            virtual-mac { transmit = base }                         | vrrp.51 | 00:00:5e:00:01:33 | BASE
            virtual-mac = true, unicast { peers = ["10.0.0.9"] }    | vrrp.51 | 00:00:5e:00:01:33 | BASE
            """)
    void appliesDefaultsToOmittedOptions(String line, String name, String address, Transmit transmit)
            throws ConfigException {
        assertThat(loadVirtualMacs(instance("a", "addresses = [\"10.0.0.70\"], " + line)))
                .containsExactly(Optional.of(new VirtualMac(name, VirtualMac.parseAddress(address), transmit)));
    }

    @Test
    void usesNoVirtualMacByDefault() throws ConfigException {
        assertThat(loadVirtualMacs(instance("a", "addresses = [\"10.0.0.70\"]")
                        + instance("b", "addresses = [\"fd00::70\"], virtual-mac = false")))
                .containsOnly(Optional.empty());
    }

    @Test
    void generatesUniqueInterfaceNamesForSameRouterId() throws ConfigException {
        String second =
                "{ interface = eth1, virtual-router-id = 51, addresses = [\"10.0.1.70\"], virtual-mac = true }\n";
        assertThat(loadVirtualMacs(instance("a", "addresses = [\"10.0.0.70\"], virtual-mac = true")
                        + instance("b", "addresses = [\"fd00::70\"], virtual-mac = true")
                        + "c " + second))
                .containsExactly(
                        Optional.of(new VirtualMac("vrrp.51", IPV4_MAC, Transmit.VIRTUAL)),
                        Optional.of(new VirtualMac("vrrp6.51", IPV6_MAC, Transmit.VIRTUAL)),
                        Optional.of(new VirtualMac("vrrp1.51", IPV4_MAC, Transmit.VIRTUAL)));
    }

    @Test
    void rejectsDuplicateInterfaceName() {
        String sameName = "virtual-mac { name = vip0 }";
        ConfigException error = catchThrowableOfType(
                ConfigException.class,
                () -> loadVirtualMacs(instance("a", "addresses = [\"10.0.0.70\"], " + sameName)
                        + instance("b", "addresses = [\"fd00::70\"], " + sameName)));
        assertThat(error.faults()).singleElement().satisfies(fault -> {
            assertThat(fault.reason()).isEqualTo(FaultReason.DUPLICATE);
            assertThat(fault.key()).hasValue("holdfast.vrrp.instances.b.virtual-mac.name");
            assertThat(fault.accepted()).contains("a already uses it");
        });
    }
}
