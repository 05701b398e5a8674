package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the import of keepalived's address options, by comparing each result with equivalent hand-written HOCON. */
class ImporterAddressesTest {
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

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            10.0.0.70/24 dev eth0 scope global        | "10.0.0.70/24"
            10.0.0.70/24 dev eth1                     | { address = "10.0.0.70/24", device = eth1 }
            10.0.0.70/24 dev eth1 label eth1:1        | { address = "10.0.0.70/24", device = eth1, label = "eth1:1" }
            10.0.0.70/24 brd 10.0.0.255 scope link    | { address = "10.0.0.70/24", broadcast = "10.0.0.255", scope = link }
            10.0.0.70/24 brd + noprefixroute          | { address = "10.0.0.70/24", broadcast = "+", prefix-route = false }
            10.0.0.70/24 scope 7 -nodad               | { address = "10.0.0.70/24", scope = 7 }
            fd00::70 -nodad preferred_lft forever     | { address = "fd00::70", deprecated = false }
            fd00::70/64 preferred_lft 0               | { address = "fd00::70/64", deprecated = true }
            10.0.0.70 dev eth1 no_track               | { address = "10.0.0.70", device = eth1, track = false }
            """)
    void convertsAddressOptions(String line, String expected) throws ConfigException {
        KeepalivedImporter.ImportResult imported = TextImport.of("k.conf", """
                vrrp_instance VI_1 {
                  virtual_router_id 51
                  virtual_ipaddress {
                    %s
                  }
                  interface eth0
                }
                """.formatted(line));
        assertThat(imported.warnings()).isEmpty();
        assertThat(LOADER.load("import.conf", imported.hocon())
                        .config()
                        .vrrp()
                        .instances()
                        .getFirst()
                        .spec()
                        .addresses())
                .isEqualTo(load(expected));
    }
}
