package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig;
import dev.holdfast.config.TrackerConfig.CheckConfig;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how trackers (the health checks of VRRP instances) are defined, and how instances refer to them. */
class TrackerReaderTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");
    private static final Duration SECOND = Duration.ofSeconds(1);

    /** Loads the tracker definitions together with one instance that has the given {@code track} section. */
    private static LoadedConfig load(String trackers, String track) throws ConfigException {
        return LOADER.load("test.conf", """
                holdfast.vrrp {
                  %s
                  instances.VI_1 {
                    interface = eth0
                    virtual-router-id = 51
                    addresses = ["10.0.0.70/24"]
                    track { %s }
                  }
                }
                """.formatted(trackers, track));
    }

    private static TrackerConfig loadTracker(String text) throws ConfigException {
        return load(text, "").config().vrrp().trackers().getFirst();
    }

    @Test
    void appliesDefaultsToHttpCheck() throws ConfigException {
        CheckConfig check = (CheckConfig) loadTracker("checks.api { http = \"https://localhost:6443/healthz\" }");

        assertThat(check.target())
                .isEqualTo(new CheckConfig.Http(
                        URI.create("https://localhost:6443/healthz"),
                        200,
                        399,
                        /* tlsVerify= */ true,
                        Optional.empty()));
        assertThat(check)
                .returns("api", CheckConfig::name)
                .returns(SECOND, CheckConfig::interval)
                .returns(SECOND, CheckConfig::timeout)
                .returns(1, CheckConfig::rise)
                .returns(1, CheckConfig::fall)
                .returns(0, CheckConfig::weight)
                .returns(false, CheckConfig::reverse);
    }

    @Test
    void defaultsTimeoutOfTcpCheckToInterval() throws ConfigException {
        CheckConfig check = (CheckConfig) loadTracker("checks.db { tcp = \"127.0.0.1:5432\", interval = 3s }");

        assertThat(check.target())
                .isEqualTo(new CheckConfig.Tcp(InetSocketAddress.createUnresolved("127.0.0.1", 5432)));
        assertThat(check)
                .returns("db", CheckConfig::name)
                .returns(Duration.ofSeconds(3), CheckConfig::interval)
                .returns(Duration.ofSeconds(3), CheckConfig::timeout)
                .returns(1, CheckConfig::rise)
                .returns(1, CheckConfig::fall)
                .returns(0, CheckConfig::weight)
                .returns(false, CheckConfig::reverse);
    }

    @Test
    void readsAllKeysOfCheck() throws ConfigException {
        CheckConfig check = (CheckConfig) loadTracker(
                "checks.c { http = \"http://[::1]:80/\", expect-status = 204..206, tls-verify = false, host = shop.example.com,"
                        + " interval = 2s, timeout = 500ms, rise = 3, fall = 4, weight = -20, reverse = true }");

        assertThat(check.target())
                .isEqualTo(new CheckConfig.Http(
                        URI.create("http://[::1]:80/"),
                        204,
                        206,
                        /* tlsVerify= */ false,
                        Optional.of("shop.example.com")));
        assertThat(check)
                .returns("c", CheckConfig::name)
                .returns(Duration.ofSeconds(2), CheckConfig::interval)
                .returns(Duration.ofMillis(500), CheckConfig::timeout)
                .returns(3, CheckConfig::rise)
                .returns(4, CheckConfig::fall)
                .returns(-20, CheckConfig::weight)
                .returns(true, CheckConfig::reverse);
    }

    @Test
    void readsScriptAndAppliesDefaults() throws ConfigException {
        assertThat((ScriptConfig) loadTracker("scripts.s { command = /bin/true, reverse = true, init = down }"))
                .returns("s", ScriptConfig::name)
                .returns(Command.of("/bin/true"), ScriptConfig::command)
                .returns(SECOND, ScriptConfig::interval)
                .returns(SECOND, ScriptConfig::timeout)
                .returns(1, ScriptConfig::rise)
                .returns(1, ScriptConfig::fall)
                .returns(0, ScriptConfig::weight)
                .returns(true, ScriptConfig::reverse)
                .returns(ScriptConfig.Init.DOWN, ScriptConfig::init)
                .returns(Optional.empty(), ScriptConfig::user)
                .returns(UnsafeScriptPath.ScriptWritePolicy.GROUP, ScriptConfig::writers);
    }

    @ParameterizedTest
    @CsvSource({"pi.hole, 127.0.0.1, 53", "pi.hole.@[::1], ::1, 53", "pi.hole@ns:5353, ns, 5353"})
    void readsOptionalServerOfDnsCheck(String text, String server, int port) throws ConfigException {
        assertThat(((CheckConfig) loadTracker("checks.c.dns = \"" + text + "\"")).target())
                .isEqualTo(new CheckConfig.Dns(InetSocketAddress.createUnresolved(server, port), "pi.hole"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            checks.c { }                                                       | checks.c.http          | MISSING
            checks.c { http = "http://h/", tcp = "h:1" }                       | checks.c.tcp           | CONFLICT
            checks.c { dns = a, tcp = "h:1" }                                  | checks.c.dns           | CONFLICT
            checks.c { dns = "a..b" }                                          | checks.c.dns           | MALFORMED
            checks.c { dns = "127.0.0.1:53" }                                  | checks.c.dns           | MALFORMED
            checks.c { http = "ftp://h/" }                                     | checks.c.http          | MALFORMED
            checks.c { http = "http://root:s3cret@h/" }                        | checks.c.http          | MALFORMED
            checks.c { http = "http://h:70000/" }                              | checks.c.http          | MALFORMED
            checks.c { http = "/healthz" }                                     | checks.c.http          | MALFORMED
            checks.c { http = ["http://h/"] }                                  | checks.c.http          | WRONG_TYPE
            checks.c { http = "http://h/", expect-status = ok }                | checks.c.expect-status | MALFORMED
            checks.c { http = "http://h/", expect-status = 99 }                | checks.c.expect-status | MALFORMED
            checks.c { http = "http://h/", expect-status = 600 }               | checks.c.expect-status | OUT_OF_RANGE
            checks.c { http = "http://h/", expect-status = 300..200 }          | checks.c.expect-status | OUT_OF_RANGE
            checks.c { http = "http://h/", tls-verify = maybe }                | checks.c.tls-verify    | MALFORMED
            checks.c { tcp = "h:1", tls-verify = true }                        | checks.c.tls-verify    | UNKNOWN_KEY
            checks.c { http = "http://h/", host = "https://shop" }             | checks.c.host          | MALFORMED
            checks.c { tcp = "h:1", host = shop }                              | checks.c.host          | UNKNOWN_KEY
            checks.c { tcp = "h" }                                             | checks.c.tcp           | MALFORMED
            checks.c { tcp = "h:0" }                                           | checks.c.tcp           | OUT_OF_RANGE
            checks.c { tcp = "h:65536" }                                       | checks.c.tcp           | OUT_OF_RANGE
            checks.c { tcp = "h:1", interval = 9ms }                           | checks.c.interval      | OUT_OF_RANGE
            checks.c { tcp = "h:1", timeout = 2d }                             | checks.c.timeout       | OUT_OF_RANGE
            checks.c { tcp = "h:1", rise = 0 }                                 | checks.c.rise          | OUT_OF_RANGE
            checks.c { tcp = "h:1", fall = 1001 }                              | checks.c.fall          | OUT_OF_RANGE
            checks.c { tcp = "h:1", weight = 254 }                             | checks.c.weight        | OUT_OF_RANGE
            checks.c { tcp = "h:1", user = nobody }                            | checks.c.user          | UNKNOWN_KEY
            scripts.s { command = /bin/true, init = maybe }                    | scripts.s.init         | OUT_OF_RANGE
            scripts.s { command = /bin/true, reverse = 3 }                     | scripts.s.reverse      | MALFORMED
            """)
    void reportsInvalidValueWithoutRevealingPassword(String text, String key, FaultReason reason) {
        ConfigException e = catchThrowableOfType(ConfigException.class, () -> load(text, ""));

        assertThat(e).as(text).isNotNull();
        assertThat(e.faults()).singleElement().satisfies(fault -> {
            assertThat(fault.key()).hasValue("holdfast.vrrp." + key);
            assertThat(fault.reason()).isEqualTo(reason);
            assertThat(fault.message()).doesNotContain("s3cret");
        });
    }

    @Test
    void letsReferenceOverrideWeightAndReverse() throws ConfigException {
        TrackConfig track = load(
                        "scripts { a { command = /a, weight = 3, reverse = true }, b { command = /b } }",
                        "scripts = [a, { name = b, weight = -253, reverse = true }]")
                .config()
                .vrrp()
                .instances()
                .getFirst()
                .track();

        assertThat(track.scripts())
                .containsExactly(new TrackerReference("a", 3, true), new TrackerReference("b", -253, true));
    }

    @ParameterizedTest
    @CsvSource({"checks, check", "scripts, script"})
    void rejectsReferenceToUndefinedTracker(String key, String kind) {
        ConfigException e = catchThrowableOfType(ConfigException.class, () -> load("", key + " = [ghost]"));

        assertThat(e.faults()).singleElement().satisfies((ConfigFault fault) -> {
            assertThat(fault.reason()).isEqualTo(FaultReason.DANGLING_REFERENCE);
            assertThat(fault.message()).contains("the name of a " + kind + " under holdfast.vrrp." + key);
        });
    }

    @Test
    void warnsAboutUnusedTracker() throws ConfigException {
        assertThat(load("checks.a { tcp = \"h:2\" }, checks.c { tcp = \"h:1\" }", "checks = [c]")
                        .warnings())
                .extracting(ConfigWarning::reason)
                .containsExactly(WarningReason.UNUSED_TRACKER);
    }
}
