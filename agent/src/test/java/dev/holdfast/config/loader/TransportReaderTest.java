package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.ReceiveChecks;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.RivalPolicy;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the multicast, unicast and protocol options of a VRRP instance. Each test adds settings to a
 * configuration with one IPv4 instance (VI_1) and one IPv6 instance (VI_6).
 */
class TransportReaderTest {
    private static final String INSTANCES = """
            holdfast.vrrp.instances.VI_1 { interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"] }
            holdfast.vrrp.instances.VI_6 { interface = eth0, virtual-router-id = 51, addresses = ["fe80::70"] }
            """;

    private static LoadedConfig load(String settings) throws ConfigException {
        return new HoconLoader(Map.of(), () -> "host").load("test.conf", INSTANCES + settings);
    }

    private static InstanceSpec loadIpv4Instance(String settings) throws ConfigException {
        return load("holdfast.vrrp { " + settings + " }")
                .config()
                .vrrp()
                .specs()
                .getFirst();
    }

    @Test
    void defaultsToStandardMulticastGroup() throws ConfigException {
        assertThat(loadIpv4Instance("").transport()).isEqualTo(new Transport.Multicast(Optional.empty()));
        assertThat(((Transport.Multicast) loadIpv4Instance("").transport()).group(IpFamily.IPV4))
                .hasToString("224.0.0.18");
    }

    @Test
    void readsMulticastGroupPerInstance() throws ConfigException {
        List<InstanceSpec> specs = load("""
                        holdfast.vrrp {
                          instances.VI_6.multicast.group = "ff02::98"
                          instances.VI_1.multicast { source = 10.0.0.60, group = 224.0.0.99 }
                        }
                        """).config().vrrp().specs();

        assertThat(specs)
                .extracting(InstanceSpec::transport)
                .containsExactly(
                        new Transport.Multicast(
                                Optional.of(IpAddress.parse("10.0.0.60")), Optional.of(IpAddress.parse("224.0.0.99"))),
                        new Transport.Multicast(Optional.empty(), Optional.of(IpAddress.parse("ff02::98"))));
    }

    @Test
    void readsUnicastPeersWithOptionalTtlRange() throws ConfigException {
        assertThat(loadIpv4Instance("""
                        instances.VI_1.unicast {
                          peers = [10.0.0.61, { address = 10.9.0.62, min-ttl = 250, max-ttl = 254 }
                                   { address = 10.9.0.63, max-ttl = 64 }, { address = 10.0.0.64 }]
                          ttl = 64
                        }
                        """).transport())
                .isEqualTo(new Transport.Unicast(
                        Optional.empty(),
                        List.of(
                                new Transport.Peer(IpAddress.parse("10.0.0.61"), 255, 255),
                                new Transport.Peer(IpAddress.parse("10.9.0.62"), 250, 254),
                                new Transport.Peer(IpAddress.parse("10.9.0.63"), 0, 64),
                                new Transport.Peer(IpAddress.parse("10.0.0.64"), 255, 255)),
                        /* hopLimit= */ 64,
                        /* peersOnly= */ true,
                        /* oldChecksum= */ false));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            instances.VI_1.multicast.group = "ff02::12"                   | OUT_OF_RANGE | instances.VI_1.multicast.group
            instances.VI_6.multicast.group = "ff05::12"                   | OUT_OF_RANGE | instances.VI_6.multicast.group
            instances.VI_1.multicast.group = 10.0.0.1                     | OUT_OF_RANGE | instances.VI_1.multicast.group
            instances.VI_1.multicast.source = 10.0.0.70                   | CONFLICT     | instances.VI_1.multicast.source
            instances.VI_1 { multicast.source = 10.0.0.6, unicast.peers = [10.0.0.5] } | CONFLICT | instances.VI_1.multicast
            instances.VI_1.unicast { peers = [10.0.0.5], ttl = 0 }        | OUT_OF_RANGE | instances.VI_1.unicast.ttl
            instances.VI_1.unicast.peers = [{ min-ttl = 3 }]              | MISSING      | instances.VI_1.unicast.peers[0].address
            instances.VI_1.unicast.peers = [{ address = 10.0.0.5, ttl = 3 }] | UNKNOWN_KEY | instances.VI_1.unicast.peers[0].ttl
            instances.VI_1.unicast.peers = [{ address = 10.0.0.5, min-ttl = 9, max-ttl = 8 }] | CONFLICT | instances.VI_1.unicast.peers[0].max-ttl
            instances.VI_1.unicast.peers = [10.0.0.5, { address = 10.0.0.5 }] | DUPLICATE | instances.VI_1.unicast.peers[1]
            instances.VI_1 { strict = on, authentication.password = x }   | CONFLICT     | instances.VI_1.authentication
            instances.VI_1 { strict = on, preempt-delay = 1s }            | CONFLICT     | instances.VI_1.preempt-delay
            instances.VI_1 { strict = on, initial-state = master }        | CONFLICT     | instances.VI_1.initial-state
            instances.VI_1 { strict = on, higher-prio-send-advert = on }  | CONFLICT     | instances.VI_1.higher-prio-send-advert
            """)
    void reportsInvalidSettingWithItsKey(String settings, FaultReason reason, String key) {
        ConfigException error =
                catchThrowableOfType(ConfigException.class, () -> load("holdfast.vrrp { " + settings + " }"));

        assertThat(error.faults()).singleElement().satisfies(fault -> {
            assertThat(fault.reason()).isEqualTo(reason);
            assertThat(fault.key()).hasValue("holdfast.vrrp." + key);
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                                                                             | false | true  | false | false
            lower-prio-no-advert = on, higher-prio-send-advert = off         | true  | false | false | false
            strict = on                                                      | false | false | true  | false
            strict = on, skip-check-adv-addr = on                            | false | false | true  | true
            skip-check-adv-addr = on                                         | false | true  | false | true
            """)
    void readsProtocolOptions(
            String settings,
            boolean lowerPriorityNoAdvertisement,
            boolean higherPrioritySendAdvertisement,
            boolean strict,
            boolean skipAddressCheck)
            throws ConfigException {
        InstanceSpec spec = loadIpv4Instance(settings == null ? "" : "instances.VI_1 { " + settings + " }");

        assertThat(spec.rivals())
                .isEqualTo(new RivalPolicy(lowerPriorityNoAdvertisement, higherPrioritySendAdvertisement));
        assertThat(spec.receiveChecks()).isEqualTo(new ReceiveChecks(strict, skipAddressCheck));
    }
}
