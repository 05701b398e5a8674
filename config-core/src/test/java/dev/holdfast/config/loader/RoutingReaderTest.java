package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Routing;
import dev.holdfast.vrrp.engine.spec.VirtualRoute;
import dev.holdfast.vrrp.engine.spec.VirtualRule;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the routes and routing rules of a VRRP instance are read. */
class RoutingReaderTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    private static InstanceSpec load(String text) throws ConfigException {
        return LOADER.load("test.conf", text)
                .config()
                .vrrp()
                .instances()
                .getFirst()
                .spec();
    }

    private static String hocon(String lines) {
        return """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0
                  virtual-router-id = 51
                  addresses = ["10.0.0.70"]
                  %s
                }
                """.formatted(lines);
    }

    @Test
    void readsRoutesAndRulesInOrder() throws ConfigException {
        InstanceSpec spec = load(hocon("""
                routes = ["default via 10.0.0.1 table 100", "blackhole 10.1.0.0/16"]
                rules = ["from 10.0.0.70 table 100", "to 10.2.0.0/16 prohibit"]
                promote-secondaries = no
                """));
        assertThat(spec.routing())
                .isEqualTo(new Routing(
                        List.of(
                                VirtualRoute.parse("default via 10.0.0.1 table 100"),
                                VirtualRoute.parse("blackhole 10.1.0.0/16")),
                        List.of(
                                VirtualRule.parse("from 10.0.0.70 table 100"),
                                VirtualRule.parse("to 10.2.0.0/16 prohibit"))));
        assertThat(spec.promoteSecondaries()).isFalse();
        assertThat(load(hocon("")).routing()).isEqualTo(Routing.NONE);
        assertThat(load(hocon("")).promoteSecondaries()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            routes = ["default"]                  | routes[0] | OUT_OF_RANGE | needs via ADDRESS or dev INTERFACE
            routes = ["10.0.0.1/8 dev eth0"]      | routes[0] | OUT_OF_RANGE | bits set after its prefix
            routes = [{ via = "10.0.0.1" }]       | routes[0] | WRONG_TYPE   | a list of routes
            routes = "default via 10.0.0.1"       | routes    | WRONG_TYPE   | a list of routes
            rules = ["from 10.0.0.70"]            | rules[0]  | OUT_OF_RANGE | needs table TABLE
            rules = [""]                          | rules[0]  | OUT_OF_RANGE | is not a supported option
            """)
    void explainsInvalidRouteOrRule(String line, String key, FaultReason reason, String explanation) {
        ConfigException error = catchThrowableOfType(ConfigException.class, () -> load(hocon(line)));
        assertThat(error.faults()).hasSize(1).first().satisfies(fault -> {
            assertThat(fault.key()).hasValue("holdfast.vrrp.instances.VI_1." + key);
            assertThat(fault.reason()).isEqualTo(reason);
            assertThat(fault.accepted()).contains(explanation);
        });
    }
}
