package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.engine.spec.AddressOptions;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how VIPs and their options are read. Each test supplies the items of an address list. */
class AddressReaderTest {
    private static final int SCOPE_LINK = 253;
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    private static String hocon(String addresses) {
        return """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0
                  virtual-router-id = 51
                  addresses = [%s]
                }
                """.formatted(addresses);
    }

    private static List<VipAddress> load(String addresses) throws ConfigException {
        return LOADER.load("test.conf", hocon(addresses))
                .config()
                .vrrp()
                .instances()
                .getFirst()
                .spec()
                .addresses();
    }

    @Test
    void readsAllOptions() throws ConfigException {
        assertThat(load("""
                {
                  address = "10.0.1.70/24"
                  device = eth1
                  track = false
                  label = "eth1:vip"
                  scope = link
                  broadcast = "10.0.1.255"
                  prefix-route = false
                  deprecated = true
                }"""))
                .singleElement()
                .returns(IpAddress.parse("10.0.1.70"), VipAddress::address)
                .returns(24, VipAddress::prefixLength)
                .extracting(VipAddress::options)
                .returns(Optional.of("eth1"), AddressOptions::device)
                .returns(false, AddressOptions::track)
                .returns(Optional.of("eth1:vip"), AddressOptions::label)
                .returns(SCOPE_LINK, AddressOptions::scope)
                .returns(Optional.of(IpAddress.parse("10.0.1.255")), AddressOptions::broadcast)
                .returns(false, AddressOptions::prefixRoute)
                .returns(Optional.of(true), AddressOptions::deprecated);
    }

    @Test
    void treatsObjectWithDefaultOptionsLikePlainString() throws ConfigException {
        assertThat(load("{ address = \"10.0.1.70\", device = eth0, scope = 0 }, \"10.0.1.71/24\""))
                .containsExactly(VipAddress.parse("10.0.1.70/32"), VipAddress.parse("10.0.1.71/24"));
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.1.70/24, +, 10.0.1.255",
        "10.0.1.70/24, -, 10.0.1.0",
        "10.0.1.70/30, +, 10.0.1.71",
        "10.0.1.70/0, +, 255.255.255.255",
        "10.0.1.70/32, 10.9.9.9, 10.9.9.9"
    })
    void resolvesBroadcastAddress(String address, String broadcast, String expected) throws ConfigException {
        assertThat(load("{ address = \"" + address + "\", broadcast = \"" + broadcast + "\" }"))
                .singleElement()
                .satisfies(vip -> assertThat(vip.options().broadcast()).contains(IpAddress.parse(expected)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            { device = eth1 }                                  | address   | MISSING
            { address = "10.0.1" }                             | address   | MALFORMED
            { address = "127.0.0.1" }                          | address   | OUT_OF_RANGE
            { address = "10.0.1.70", device = "eth/1" }        | device    | MALFORMED
            { address = "10.0.1.70", track = perhaps }         | track     | MALFORMED
            { address = "10.0.1.70", label = "0123456789abcdef" } | label  | MALFORMED
            { address = "10.0.1.70", scope = galaxy }          | scope     | MALFORMED
            { address = "10.0.1.70", scope = 256 }             | scope     | MALFORMED
            { address = "10.0.1.70", broadcast = "fe80::1" }   | broadcast | MALFORMED
            { address = "10.0.1.70", broadcast = "+" }         | broadcast | CONFLICT
            { address = "fd00::70", label = vip }              | label     | CONFLICT
            { address = "fd00::70", scope = link }             | scope     | CONFLICT
            { address = "fd00::70", broadcast = "+" }          | broadcast | CONFLICT
            { address = "10.0.1.70", brd = "+" }               | brd       | UNKNOWN_KEY
            { address = ["10.0.1.70"] }                        | address   | WRONG_TYPE
            """)
    void reportsInvalidOptionWithItsKey(String item, String key, FaultReason reason) {
        // Excluded addresses may be of either family, so the IPv6 items cause no second fault.
        String text = hocon("\"10.0.0.70\"") + "holdfast.vrrp.instances.VI_1.excluded-addresses = [" + item + "]";
        ConfigException error = catchThrowableOfType(ConfigException.class, () -> LOADER.load("test.conf", text));
        assertThat(error.faults()).hasSize(1).first().satisfies(fault -> {
            assertThat(fault.key()).hasValue("holdfast.vrrp.instances.VI_1.excluded-addresses[0]." + key);
            assertThat(fault.reason()).isEqualTo(reason);
        });
    }

    @Test
    void rejectsSameAddressOnTwoDevices() {
        ConfigException error = catchThrowableOfType(
                ConfigException.class, () -> load("\"10.0.0.70\", { address = \"10.0.0.70\", device = eth1 }"));
        assertThat(error.faults()).extracting(ConfigFault::reason).containsExactly(FaultReason.DUPLICATE);
    }
}
