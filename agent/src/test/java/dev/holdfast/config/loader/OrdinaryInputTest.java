package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that files and values, as people write and save them, are either read correctly or rejected with the cause. */
class OrdinaryInputTest {
    private static final String TOKEN = "0123456789abcdef".repeat(4);
    private static final String INSTANCE = """
            holdfast.vrrp.instances.VI_1 { interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"] }
            """;

    @TempDir
    private Path directory;

    private LoadedConfig load(String text) throws IOException, ConfigException {
        return load(text, StandardCharsets.UTF_8);
    }

    private LoadedConfig load(String text, Charset encoding) throws IOException, ConfigException {
        Path file = Files.writeString(directory.resolve("holdfast.conf"), text, encoding);
        return new HoconLoader(Map.of(), () -> "a").load(file, ConfigFileReader.read(file));
    }

    private EffectiveSettings settings(String text) throws IOException, ConfigException {
        return EffectiveSettings.of(load(INSTANCE + text).config(), MemberList.EMPTY);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            POLICY    | Manual                      | manual
            POLICY    | ' OBSERVE '                 | observe
            WITNESSES | ' Gateway , 10.0.0.9,'      | 10.0.0.9,gateway
            WITNESSES | TCP://10.0.0.9:445          | tcp:10.0.0.9:445
            ALERTS    | Off                         | off
            ALERTS    | HTTPS://example.com/Secret  | https://example.com/Secret
            """)
    void readsSettingAlikeInFileAndOnCommandLine(SettingKey key, String text, String canonical) throws Exception {
        assertThat(settings("holdfast." + key.path() + " = \"" + text + "\"").value(key))
                .isEqualTo(canonical);
        assertThat(settings("").with(key, text).value(key)).isEqualTo(canonical);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ",", "10.0.9", "9", "10.0.0.070", "tcp:10.0.0.70:80"})
    void rejectsAmbiguousWitnessInFileAndOnCommandLine(String text) {
        assertThatThrownBy(() -> settings("holdfast.swarm.heal.witnesses = \"" + text + "\""))
                .isInstanceOf(ConfigException.class);
        assertThatThrownBy(() -> settings("").with(SettingKey.WITNESSES, text))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"conf.d/*.conf", "conf.d/*", "conf.d/{10,20}.conf", "conf.d/20", "conf.d/local"})
    void readsIncludedFilesInOrderOfTheirNames(String include) throws Exception {
        Path parts = Files.createDirectory(directory.resolve("conf.d"));
        Files.writeString(parts.resolve("10.conf"), "holdfast.swarm.heal.policy = observe");
        Files.writeString(parts.resolve("20.conf"), "holdfast.swarm.heal.policy = manual");
        Files.writeString(parts.resolve("local"), "holdfast.swarm.heal.policy = manual");
        Files.writeString(parts.resolve(".swap.conf"), "}");

        assertThat(settings("include \"" + include + "\"").value(SettingKey.POLICY))
                .isEqualTo("manual");
    }

    @ParameterizedTest
    @ValueSource(strings = {"polcy.conf", "polcy", "*.cnf", "conf.d/*.conf", "*/policy.conf"})
    void rejectsIncludeThatMatchesNoFile(String include) {
        assertThatThrownBy(() -> settings("include \"" + include + "\""))
                .hasMessageContaining("include \"" + include + "\" was not found; no file matches");
    }

    @Test
    void ignoresEncodingOfCommentsButNotOfValues() throws Exception {
        assertThat(load("# caf\u00e9\n" + INSTANCE, StandardCharsets.ISO_8859_1).warnings())
                .isEmpty();
        assertThat(load("\uFEFF" + INSTANCE.replace("\n", "\r\n")).warnings()).isEmpty();
        for (String value : new String[] {"authentication.password = caf\u00e9", "notify.any = [\"/caf\u00e9\"]"}) {
            assertThatThrownBy(
                            () -> load(INSTANCE + "holdfast.vrrp.instances.VI_1." + value, StandardCharsets.ISO_8859_1))
                    .hasMessageContaining("valid UTF-8");
        }
    }

    @Test
    void namesCauseOfUnreadableText() {
        assertThatThrownBy(() -> load("# comment\r" + INSTANCE)).hasMessageContaining("carriage return");
        assertThatThrownBy(() -> load(INSTANCE, StandardCharsets.UTF_16)).hasMessageContaining("UTF-16");
    }

    @ParameterizedTest
    @CsvSource({
        "'\uFEFF%s', UTF-8, byte order mark",
        "%s, UTF-16LE, UTF-8 text",
        "'%s # secret', UTF-8, without quotes or a comment",
        "'\"%s\"', UTF-8, without quotes or a comment",
        "HOLDFAST_TOKEN=%s, UTF-8, without quotes or a comment"
    })
    void rejectsTokenFileWithMoreThanTheToken(String format, Charset encoding, String cause) throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), format.formatted(TOKEN), encoding);
        Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));

        assertThatThrownBy(() -> load("holdfast.peers.secret.file = \"" + secret + "\""))
                .hasMessageContaining(cause)
                .hasMessageNotContaining(TOKEN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0815", "1.50", "1e3", "-0", "00", "true", "1161"})
    void sharesUnquotedValueAsWritten(String value) throws Exception {
        HoldfastConfig own = load(INSTANCE + """
                holdfast.vrrp.instances.VI_1 { authentication.password = %s, notify.any = [["/bin/echo", %s]] }
                """.formatted(value, value)).config();

        String sent =
                SharedSettings.read(directory.resolve("holdfast.conf"), own).toHocon();

        assertThat(SharedSettings.parse(sent).load().vrrp().instances())
                .isEqualTo(own.vrrp().instances());
    }

    @Test
    void rejectsPasswordThatRunsIntoComment() throws Exception {
        String password = INSTANCE + "holdfast.vrrp.instances.VI_1.authentication.password = ";

        assertThatThrownBy(() -> load(password + "s3#cret"))
                .hasMessageContaining(":2: ")
                .hasMessageContaining("a password in double quotes")
                .hasMessageNotContaining("s3#");
        assertThat(load(password + "s3 #comment\n# password = a#b").warnings()).isEmpty();
    }

    @Test
    void namesLeadingZeroInAddress() {
        assertThatThrownBy(() -> load(INSTANCE.replace(".70", ".070"))).hasMessageContaining("leading zeros");
    }

    @Test
    void warnsAboutShortRecoveryDelay() throws Exception {
        assertThat(load(INSTANCE + "holdfast.swarm.heal.hold = 100ms").warnings())
                .extracting(ConfigWarning::reason)
                .containsExactly(WarningReason.RECOVERY_DELAY_SHORT);
        assertThat(load(INSTANCE + "holdfast.swarm.heal.hold = 5s").warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            http.keepalived-metrics = true                   | holdfast_* metrics
            vrrp.notify.fifo = /run/fifo                     | notify.any
            vrrp.files.f.file = /run/f                       | vrrp.scripts
            vrrp.processes.p.process = nginx                 | pidof
            vrrp.instances.VI_1.routes = []                  | ip route
            vrrp.instances."a.b".rules = []                  | ip rule
            vrrp.instances.VI_1.track.files = [f]            | track.scripts
            vrrp.groups.G.track.processes = [p]              | track.scripts
            vrrp.instances.VI_1.notify-priority-changes = on | delete the key
            vrrp.groups.G.notify-priority-changes = on       | delete the key
            """)
    void explainsRemovedKey(String line, String advice) {
        assertThatThrownBy(() -> load(INSTANCE + "holdfast." + line))
                .hasMessageContaining(" was removed; ")
                .hasMessageContaining(advice)
                .hasMessageNotContaining("not a known key");
    }

    @Test
    void explainsTypoAndMissingFileInOneSentence() {
        assertThatThrownBy(() -> load(INSTANCE + "holdfast.vrrp.instances.VI_1.prioritty = 1"))
                .hasMessageEndingWith("VI_1.prioritty is not a known key; did you mean priority?");
        assertThatThrownBy(() -> ConfigFileReader.read(directory.resolve("missing")))
                .hasMessageEndingWith("missing: cannot be read: the file does not exist");
    }

    private static String lines(int count, String template) {
        return IntStream.range(0, count)
                .mapToObj(i -> template.replace("THIS", "x" + i).replace("NEXT", "x" + (i + 1)) + "\n")
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            x0 = ab   | NEXT = ${THIS}${THIS}
            x40 = ab  | THIS = ${?NEXT}${?NEXT}
            x0 = [a]  | NEXT = ${THIS} ${THIS}
            x0 = [a]  | NEXT = [${THIS}, ${THIS}]
            x0 = {}   | NEXT { a = ${THIS}, b = ${THIS} }
            x0.a = ab | NEXT = ${x0} { a = ${THIS.a}${THIS.a} }
            x = ab    | x = ${x}${x}
            x = [a]   | x = ${x} [b] ${x}
            """)
    void rejectsSubstitutionsThatMultiply(String first, String step) throws IOException {
        String text = first + "\n" + lines(40, step);
        Files.writeString(directory.resolve("more.conf"), text);

        assertThatThrownBy(() -> load(text)).hasMessageContaining("expand to too much text");
        assertThatThrownBy(() -> load("holdfast { include \"more.conf\" }"))
                .hasMessageContaining("expand to too much text");
    }

    @Test
    void acceptsManyOrdinarySubstitutions() throws Exception {
        String text = INSTANCE
                + lines(100, "holdfast.http.allowed-hosts += THIS")
                + "holdfast.vrrp.checks.x { tcp = \"localhost:80\", interval = ${holdfast.swarm.heal.hold} }\n"
                + lines(200, "holdfast.vrrp.checks.THIS = ${holdfast.vrrp.checks.x} { fall = 2 }");

        assertThat(load(text).config().http().allowedHosts()).hasSize(100);
    }

    @Test
    void rejectsMoreValuesThanFitInMemory() throws IOException {
        Files.writeString(directory.resolve("part.conf"), "x += [" + "a,".repeat(30_000) + "]");

        assertThatThrownBy(() -> load("include \"part.conf\"\n".repeat(4))).hasMessageContaining("too many keys");
    }

    @Test
    void showsOnlyTheFirstErrors() {
        assertThatThrownBy(() -> load(INSTANCE + lines(1000, "THIS = 1")))
                .hasMessageEndingWith("only the first 50 of 1000 errors are shown")
                .satisfies(e -> assertThat(e.getMessage()).hasLineCount(51));
    }
}
