package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.engine.spec.VirtualMac.Transmit;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the import of keepalived's {@code use_vmac}, which gives a VRRP instance its own MAC address. */
class ImporterVirtualMacTest {

    private static KeepalivedImporter.ImportResult importText(String global, String lines) throws ConfigException {
        return TextImport.of("k.conf", """
                global_defs {
                  %s
                }
                vrrp_instance VI_1 {
                  interface eth0
                  virtual_router_id 51
                  virtual_ipaddress {
                    10.0.0.70/24
                  }
                  %s
                }
                """.formatted(global, lines));
    }

    private static Optional<VirtualMac> macOf(KeepalivedImporter.ImportResult imported) throws ConfigException {
        return new HoconLoader(Map.of(), () -> "host")
                .load("k.conf", imported.hocon())
                .config()
                .vrrp()
                .instances()
                .getFirst()
                .spec()
                .virtualMac();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            use_vmac                                |                   | vrrp.51 | 00:00:5e:00:01:33 | VIRTUAL
            use_vmac vip0                           |                   | vip0    | 00:00:5e:00:01:33 | VIRTUAL
            use_vmac name group                     |                   | group   | 00:00:5e:00:01:33 | VIRTUAL
            use_vmac 02:0:0:0:0:a                   |                   | vrrp.51 | 02:00:00:00:00:0a | VIRTUAL
            use_vmac vip0 02:00:00:00:00            |                   | vip0    | 02:00:00:00:00:33 | VIRTUAL
            use_vmac                                | vmac_xmit_base    | vrrp.51 | 00:00:5e:00:01:33 | BASE
            use_vmac                                | unicast_peer { 10.0.0.9 } | vrrp.51 | 00:00:5e:00:01:33 | BASE
            """)
    void convertsUseVmac(String line, String extraLine, String name, String address, Transmit transmit)
            throws ConfigException {
        KeepalivedImporter.ImportResult loaded = importText(
                "",
                line + "\n"
                        + (extraLine == null
                                ? ""
                                : extraLine.replace(" {", " {\n").replace(" }", "\n}")));

        assertThat(loaded.warnings()).isEmpty();
        assertThat(macOf(loaded)).contains(new VirtualMac(name, VirtualMac.parseAddress(address), transmit));
    }

    @Test
    void truncatesVmacPrefixLikeKeepalived() throws ConfigException {
        assertThat(macOf(importText("vmac_prefix averylongprefixofnames", "use_vmac")))
                .map(VirtualMac::interfaceName)
                .contains("averylongpre.51");
    }

    @Test
    void warnsAboutUnsupportedVmacOptions() throws ConfigException {
        assertThat(importText("", "use_vmac vip0 netlink_notify_msg group 7").warnings())
                .extracting(warning -> warning.position().line() + " " + warning.message())
                .hasSize(2)
                .allMatch(text -> text.startsWith("10 ") && text.contains("use_vmac"))
                .anyMatch(text -> text.contains("netlink_notify_msg"))
                .anyMatch(text -> text.contains("group 7"));
        assertThat(importText("", "vmac_xmit_base").warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.message()).contains("without use_vmac"));
    }
}
