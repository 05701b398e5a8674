package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig;
import dev.holdfast.config.TrackerConfig.CheckConfig;
import dev.holdfast.config.TrackerConfig.FileConfig;
import dev.holdfast.config.TrackerConfig.ProcessConfig;
import dev.holdfast.config.TrackerConfig.ProcessConfig.ParamMatch;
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
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
                        URI.create("https://localhost:6443/healthz"), 200, 399, /* tlsVerify= */ true));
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
    void appliesDefaultsToFile() throws ConfigException {
        assertThat((FileConfig) loadTracker("files.load { file = /run/load }"))
                .returns("load", FileConfig::name)
                .returns(Path.of("/run/load"), FileConfig::file)
                .returns(Duration.ofMillis(250), FileConfig::interval)
                .returns(Optional.empty(), FileConfig::initValue)
                .returns(false, FileConfig::overwrite)
                .returns(1, FileConfig::weight)
                .returns(false, FileConfig::reverse);
    }

    @Test
    void appliesDefaultsToProcess() throws ConfigException {
        assertThat((ProcessConfig) loadTracker("processes.lb { process = haproxy }"))
                .returns("lb", ProcessConfig::name)
                .returns(List.of("haproxy"), ProcessConfig::process)
                .returns(false, ProcessConfig::fullCommand)
                .returns(ParamMatch.ANY, ProcessConfig::paramMatch)
                .returns(1, ProcessConfig::quorum)
                .returns(Optional.empty(), ProcessConfig::quorumMax)
                .returns(SECOND, ProcessConfig::interval)
                .returns(Duration.ZERO, ProcessConfig::forkDelay)
                .returns(Duration.ZERO, ProcessConfig::terminateDelay)
                .returns(0, ProcessConfig::weight)
                .returns(false, ProcessConfig::reverse);
    }

    @Test
    void readsAllKeysOfCheck() throws ConfigException {
        CheckConfig check = (CheckConfig)
                loadTracker("checks.c { http = \"http://[::1]:80/\", expect-status = 204..206, tls-verify = false,"
                        + " interval = 2s, timeout = 500ms, rise = 3, fall = 4, weight = -20, reverse = true }");

        assertThat(check.target())
                .isEqualTo(new CheckConfig.Http(URI.create("http://[::1]:80/"), 204, 206, /* tlsVerify= */ false));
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
    void readsAllKeysOfFile() throws ConfigException {
        String text = "files.f { file = /run/f, init-value = -3, overwrite = true, weight = 254, reverse = true }";

        assertThat((FileConfig) loadTracker(text))
                .returns("f", FileConfig::name)
                .returns(Path.of("/run/f"), FileConfig::file)
                .returns(Duration.ofMillis(250), FileConfig::interval)
                .returns(Optional.of(-3), FileConfig::initValue)
                .returns(true, FileConfig::overwrite)
                .returns(254, FileConfig::weight)
                .returns(true, FileConfig::reverse);
    }

    @Test
    void readsAllKeysOfProcess() throws ConfigException {
        String text = "processes.p { process = \"/usr/sbin/haproxy -f '/etc/my file'\", quorum = 2, quorum-max = 3,"
                + " param-match = initial, interval = 500ms, delay = 2s, terminate-delay = 4s, weight = -254,"
                + " reverse = true }";

        assertThat((ProcessConfig) loadTracker(text))
                .returns("p", ProcessConfig::name)
                .returns(List.of("/usr/sbin/haproxy", "-f", "/etc/my file"), ProcessConfig::process)
                .returns(true, ProcessConfig::fullCommand)
                .returns(ParamMatch.INITIAL, ProcessConfig::paramMatch)
                .returns(2, ProcessConfig::quorum)
                .returns(Optional.of(3), ProcessConfig::quorumMax)
                .returns(Duration.ofMillis(500), ProcessConfig::interval)
                .returns(Duration.ofSeconds(2), ProcessConfig::forkDelay)
                .returns(Duration.ofSeconds(4), ProcessConfig::terminateDelay)
                .returns(-254, ProcessConfig::weight)
                .returns(true, ProcessConfig::reverse);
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
            checks.c { tcp = "h" }                                             | checks.c.tcp           | MALFORMED
            checks.c { tcp = "h:0" }                                           | checks.c.tcp           | OUT_OF_RANGE
            checks.c { tcp = "h:65536" }                                       | checks.c.tcp           | OUT_OF_RANGE
            checks.c { tcp = "h:1", interval = 9ms }                           | checks.c.interval      | OUT_OF_RANGE
            checks.c { tcp = "h:1", timeout = 2d }                             | checks.c.timeout       | OUT_OF_RANGE
            checks.c { tcp = "h:1", rise = 0 }                                 | checks.c.rise          | OUT_OF_RANGE
            checks.c { tcp = "h:1", fall = 1001 }                              | checks.c.fall          | OUT_OF_RANGE
            checks.c { tcp = "h:1", weight = 254 }                             | checks.c.weight        | OUT_OF_RANGE
            checks.c { tcp = "h:1", user = nobody }                            | checks.c.user          | UNKNOWN_KEY
            files.f { }                                                        | files.f.file           | MISSING
            files.f { file = relative }                                        | files.f.file           | MALFORMED
            files.f { file = /run/ }                                           | files.f.file           | MALFORMED
            files.f { file = /f, weight = 255 }                                | files.f.weight         | OUT_OF_RANGE
            files.f { file = /f, init-value = 2147483648 }                     | files.f.init-value     | OUT_OF_RANGE
            files.f { file = /f, overwrite = true }                            | files.f.overwrite      | CONFLICT
            processes.p { }                                                    | processes.p.process    | MISSING
            processes.p { process = "" }                                       | processes.p.process    | MALFORMED
            processes.p { process = [] }                                       | processes.p.process    | MALFORMED
            processes.p { process = a, quorum = 65536 }                        | processes.p.quorum     | OUT_OF_RANGE
            processes.p { process = a, quorum = 3, quorum-max = 2 }            | processes.p.quorum-max | CONFLICT
            processes.p { process = a, delay = 2h }                            | processes.p.delay      | OUT_OF_RANGE
            processes.p { process = a, fork-delay = -1s }                      | processes.p.fork-delay | MALFORMED
            processes.p { process = a, param-match = some }                    | processes.p.param-match | OUT_OF_RANGE
            processes.p { process = a, weight = -255 }                         | processes.p.weight     | OUT_OF_RANGE
            scripts.s { command = /bin/true, init = maybe }                    | scripts.s.init         | OUT_OF_RANGE
            scripts.s { command = /bin/true, reverse = 3 }                     | scripts.s.reverse      | MALFORMED
            notify { fifo = events }                                           | notify.fifo            | MALFORMED
            notify { fifo = /run/ }                                            | notify.fifo            | MALFORMED
            notify { fifo = [/run/fifo] }                                      | notify.fifo            | WRONG_TYPE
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
                        "files { a { file = /a, weight = 3, reverse = true }, b { file = /b } }",
                        "files = [a, { name = b, weight = -254, reverse = true }]")
                .config()
                .vrrp()
                .instances()
                .getFirst()
                .track();

        assertThat(track.files())
                .containsExactly(new TrackerReference("a", 3, true), new TrackerReference("b", -254, true));
    }

    @Test
    void readsNotifyFifo() throws ConfigException {
        assertThat(load("notify.fifo = /run/holdfast/fifo", "").config().vrrp().fifo())
                .contains(Path.of("/run/holdfast/fifo"));
        assertThat(load("", "").config().vrrp().fifo()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"checks, check", "files, file", "processes, process", "scripts, script"})
    void rejectsReferenceToUndefinedTracker(String key, String kind) {
        ConfigException e = catchThrowableOfType(ConfigException.class, () -> load("", key + " = [ghost]"));

        assertThat(e.faults()).singleElement().satisfies((ConfigFault fault) -> {
            assertThat(fault.reason()).isEqualTo(FaultReason.DANGLING_REFERENCE);
            assertThat(fault.message()).contains("the name of a " + kind + " under holdfast.vrrp." + key);
        });
    }

    @Test
    void warnsAboutUnusedTracker() throws ConfigException {
        assertThat(load("files.a { file = /a }, checks.c { tcp = \"h:1\" }", "checks = [c]")
                        .warnings())
                .extracting(ConfigWarning::reason)
                .containsExactly(WarningReason.UNUSED_TRACKER);
    }
}
