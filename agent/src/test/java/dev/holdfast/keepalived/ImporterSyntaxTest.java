package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests keepalived's preprocessor syntax: includes, {@code @host} conditions, variables, loops and quoting.
 * Files are written to a temporary directory and imported for the host cube01.
 */
class ImporterSyntaxTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");
    private static final String INSTANCE = """
            vrrp_instance VI_1 {
              interface eth0
              virtual_router_id 51
              virtual_ipaddress { 10.0.0.70/24 }
              %s
            }
            """;

    enum MissingFileOutcome {
        WARNING,
        FAULT
    }

    @TempDir
    private Path directory;

    private Path write(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    private KeepalivedImporter.ImportResult importFile(String text) throws ConfigException, IOException {
        return KeepalivedImporter.importFile(write("keepalived.conf", text), "cube01");
    }

    private VrrpConfig loadVrrp(String text) throws ConfigException, IOException {
        return LOADER.load("imported", importFile(text).hocon()).config().vrrp();
    }

    private ConfigException importExpectingFailure(String text) throws IOException {
        Path file = write("keepalived.conf", text);
        ConfigException e =
                catchThrowableOfType(ConfigException.class, () -> KeepalivedImporter.importFile(file, "cube01"));
        assertThat(e).as("rejection of %s", text).isNotNull();
        return e;
    }

    @Test
    void includesGlobMatchesInOrderRelativeToIncludingFile() throws Exception {
        write("conf.d/20-b.conf", "include ../lib/{b,c}.conf\n");
        write("conf.d/10-a.conf", INSTANCE.replace("VI_1", "A").formatted("priority 10"));
        write("conf.d/.hidden.conf", "not_read\n");
        write("conf.d/notes.txt", "not_read\n");
        write(
                "lib/b.conf",
                INSTANCE.replace("VI_1", "B")
                        .replace("51", "52")
                        .replace("0.70", "0.71")
                        .formatted(""));
        write(
                "lib/c.conf",
                INSTANCE.replace("VI_1", "C")
                        .replace("51", "53")
                        .replace("0.70", "0.72")
                        .formatted(""));

        KeepalivedImporter.ImportResult imported = importFile("include conf.d/*.conf\n");

        assertThat(LOADER.load("imported", imported.hocon()).config().vrrp().specs())
                .extracting(InstanceSpec::name)
                .containsExactly("A", "B", "C");
        assertThat(imported.warnings()).isEmpty();
    }

    @Test
    void includesFileInsideBlock() throws Exception {
        write("vips.conf", "10.0.0.71\n10.0.0.72\n");

        assertThat(loadVrrp(INSTANCE.replace("10.0.0.70/24", "\n include vips.conf\n")
                                .formatted(""))
                        .specs()
                        .getFirst()
                        .addresses())
                .hasSize(2);
    }

    @Test
    void namesIncludedFileInFaultsAndWarnings() throws Exception {
        Path included = write("sub/one.conf", INSTANCE.formatted("unicast_fault_no_peer\n  prioritty 3"));

        ConfigException e = importExpectingFailure("! first\ninclude sub/*.conf\n");

        assertThat(e.faults()).extracting(ConfigFault::position).hasToString("[" + included + ":5]");
        assertThat(e.warnings())
                .extracting(ConfigWarning::message)
                .singleElement()
                .asString()
                .isEqualTo(included
                        + ":6: vrrp_instance VI_1: prioritty: is not a known keyword and is ignored; did you"
                        + " mean priority?");
    }

    @Test
    void keepsTypoWarningWhenImportFails() throws Exception {
        ConfigException e = importExpectingFailure(
                INSTANCE.replace("virtual_router_id", "virtual_routr_id").formatted(""));

        assertThat(e.faults())
                .extracting(fault -> fault.key().orElseThrow())
                .containsExactly("vrrp_instance VI_1: virtual_router_id");
        assertThat(e.warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.text()).endsWith("did you mean virtual_router_id?"));
    }

    @Test
    void reportsIncludeCycleAtLineThatClosesIt() throws Exception {
        Path second = write("b.conf", "\ninclude keepalived.conf\n");

        assertThat(importExpectingFailure("include b.conf\n" + INSTANCE.formatted(""))
                        .faults())
                .singleElement()
                .satisfies(fault -> {
                    assertThat(fault.position()).hasToString(second + ":2");
                    assertThat(fault.reason()).isEqualTo(FaultReason.MALFORMED);
                    assertThat(fault.value().orElseThrow()).endsWith("keepalived.conf");
                });
    }

    @Test
    void limitsIncludeDepth() throws Exception {
        for (int i = 0; i < 20; i++) {
            write("n" + i + ".conf", "include n" + (i + 1) + ".conf\n");
        }
        assertThat(importExpectingFailure("include n0.conf\n" + INSTANCE.formatted(""))
                        .faults())
                .singleElement()
                .satisfies(fault -> assertThat(fault.reason()).isEqualTo(FaultReason.OUT_OF_RANGE));
    }

    @ParameterizedTest
    @CsvSource({
        "include nowhere.conf,   WARNING",
        "includer nowhere.conf,  WARNING",
        "include nowhere*.conf,  WARNING",
        "includem nowhere*.conf, WARNING",
        "includem nowhere.conf,  FAULT",
        "includew nowhere*.conf, FAULT",
        "'includeb {no,where}',  FAULT",
        "includea nowhere*.conf, FAULT"
    })
    void handlesMissingFileAccordingToIncludeKeyword(String line, MissingFileOutcome outcome) throws Exception {
        String text = line + "\n" + INSTANCE.formatted("");
        if (outcome == MissingFileOutcome.FAULT) {
            assertThat(importExpectingFailure(text).faults()).isNotEmpty().allSatisfy(fault -> {
                assertThat(fault.reason()).isEqualTo(FaultReason.UNREADABLE);
                assertThat(fault.position().line()).isEqualTo(1);
            });
        } else {
            assertThat(importFile(text).warnings())
                    .extracting(ConfigWarning::reason)
                    .containsExactly(WarningReason.NOT_INCLUDED);
        }
    }

    @Test
    void skipsLinesForOtherHosts() throws Exception {
        String text = """
                global_defs {
                  @cube02 vrrp_version 3
                }
                """ + INSTANCE.formatted("""
                @cube01 priority 110
                  @cube02 priority 90
                  @^cube01 nopreempt
                  @^cube02 preempt_delay 5
                  unicast_peer {
                    @^cube01 10.0.0.60
                    @^cube02 10.0.0.61
                    @^cube03 10.0.0.62
                  }""");
        Path file = write("keepalived.conf", text);

        InstanceSpec cube01 = loadVrrp(text).specs().getFirst();
        InstanceSpec cube02 = ConfigLoader.loadKeepalived(file, "cube02")
                .config()
                .vrrp()
                .specs()
                .getFirst();
        InstanceSpec cube03 = ConfigLoader.loadKeepalived(file, "cube03")
                .config()
                .vrrp()
                .specs()
                .getFirst();

        assertThat(cube01.priority()).isEqualTo(110);
        assertThat(cube01.preempt()).isTrue();
        assertThat(cube01.preemptDelay()).hasSeconds(5);
        assertThat(cube01.transport().toString())
                .contains("10.0.0.61", "10.0.0.62")
                .doesNotContain("10.0.0.60");
        assertThat(cube02.priority()).isEqualTo(90);
        assertThat(cube02.preempt()).isFalse();
        assertThat(cube02.version().toString()).contains("3");
        assertThat(cube03.priority()).isEqualTo(100);
        assertThat(KeepalivedImporter.importFile(file, "cube01").hocon())
                .contains("# Converted for the host cube01; skipped lines for other hosts: line 2, line 9, line 10");
        assertThat(importFile(text).warnings()).isEmpty();
    }

    @Test
    void usesShortHostNameAsDefaultConfigId() throws Exception {
        Path file = write(
                "keepalived.conf", INSTANCE.formatted("@" + KeepalivedImporter.defaultConfigId() + " priority 7"));

        assertThat(ConfigLoader.loadKeepalived(file, KeepalivedImporter.defaultConfigId())
                        .config()
                        .vrrp()
                        .specs()
                        .getFirst()
                        .priority())
                .isEqualTo(7);
        assertThat(KeepalivedImporter.defaultConfigId()).isNotEmpty().doesNotContain(".");
    }

    static Stream<Arguments> variablesThatYieldPriority120() {
        return Stream.of(
                arguments("$P=120", "priority $P"),
                arguments("$P=120 ! a comment", "priority ${P}"),
                arguments("$A=2", "priority 1${A}0"),
                arguments("$P=${A}0\n$A=12", "priority $P"),
                arguments("$P=1\n$P=120", "priority $P"),
                arguments("@cube01 $P=120\n@x $P=1", "priority $P"),
                arguments("$IF=@cube01", "$IF priority 120"),
                arguments("$LINE=priority 120", "$LINE"),
                arguments("$LINES= \\\npriority 7 \\\npriority 120\n\n", "$LINES"),
                arguments("$LINES= \\\n# why \\\npriority ${N} \\\n \\\n\n$N=120", "$LINES"),
                arguments("$EMPTY=", "${EMPTY}priority ${EMPTY}120"),
                arguments("$NESTED= \\\npriority $X\n\n$OUTER= \\\n$X=120 \\\n$NESTED\n\n", "$OUTER"));
    }

    @ParameterizedTest
    @MethodSource("variablesThatYieldPriority120")
    void expandsVariablesAtPointOfUse(String definitions, String use) throws Exception {
        String text = definitions + "\n" + INSTANCE.formatted(use);

        assertThat(loadVrrp(text).specs().getFirst().priority()).as(text).isEqualTo(120);
    }

    /** If other lines were joined too, the second line and its address would be lost. */
    @Test
    void continuesOnlyVariableDefinitionsAfterBackslash() throws Exception {
        InstanceSpec spec = loadVrrp(INSTANCE.formatted("""
                        priority 90 \\
                        advert_int 3
                        virtual_ipaddress {
                          10.0.0.71 \\
                          10.0.0.72
                        }""")).specs().getFirst();

        assertThat(spec.priority()).isEqualTo(100);
        assertThat(spec.advertisementInterval()).hasSeconds(3);
        assertThat(spec.addresses())
                .extracting(vip -> vip.address().toString())
                .containsExactly("10.0.0.70", "10.0.0.72");
    }

    @Test
    void expandsMultilineVariableIntoSeveralInstances() throws Exception {
        KeepalivedImporter.ImportResult imported = importFile("""
                $INSTANCE= \\
                vrrp_instance VI_${NUM} { \\
                    interface eth0.${NUM} \\
                    virtual_router_id ${NUM} \\
                    @cube01 priority 130 \\
                    @cube02 priority 120 \\
                    virtual_ipaddress { 10.0.${NUM}.254/24 } \\
                    debug 1 \\
                }

                $NUM=1
                $INSTANCE

                $NUM=2
                $INSTANCE
                """);

        assertThat(LOADER.load("imported", imported.hocon()).config().vrrp().specs())
                .extracting(spec -> spec.name() + " " + spec.interfaceName() + " " + spec.priority() + " "
                        + spec.addresses().getFirst())
                .containsExactly("VI_1 eth0.1 130 10.0.1.254/24", "VI_2 eth0.2 130 10.0.2.254/24");
        assertThat(imported.warnings())
                .extracting(warning ->
                        warning.position().line() + " " + warning.key().orElseThrow())
                .containsExactly("8 vrrp_instance VI_1: debug");
    }

    @Test
    void expandsPredefinedVariables() throws Exception {
        InstanceConfig instance =
                loadVrrp("$_SUB=s\n" + INSTANCE.formatted("""
                        authentication {
                          auth_type PASS
                          auth_pass a${_HASH}b${_BANG}c
                        }
                        notify "${_PWD}/notify.sh ${_INSTANCE}"
                        """)).instances().getFirst();

        assertThat(instance.hooks().any())
                .extracting(Hook::command)
                .containsExactly(Command.of(directory.toAbsolutePath().normalize() + "/notify.sh", "cube01"));
        assertThat(instance.spec().authentication().toString()).doesNotContain("a#b!c");
        assertThat(importFile(INSTANCE.formatted("authentication {\nauth_type PASS\nauth_pass a${_HASH}b${_BANG}c\n}"))
                        .hocon())
                .contains("password = \"a#b!c\"");
    }

    @Test
    void leavesUndefinedVariablesUnchanged() throws Exception {
        assertThat(loadVrrp("$X=1\n" + INSTANCE.formatted("notify \"/bin/sh -c 'echo $HOME ${Y}'\""))
                        .instances()
                        .getFirst()
                        .hooks()
                        .any())
                .extracting(Hook::command)
                .containsExactly(Command.of("/bin/sh", "-c", "echo $HOME ${Y}"));
    }

    static Stream<Arguments> recursiveVariables() {
        return Stream.of(
                arguments("$A=$A x", "$A"),
                arguments("$A=${B}\n$B=${A}", "${A}"),
                arguments("$A=${B}${B}\n$B=${A}${A}", "${A}"),
                arguments("$A= \\\n$A \\\n$A\n\n", "$A"));
    }

    @ParameterizedTest
    @MethodSource("recursiveVariables")
    void rejectsRecursiveVariable(String definitions, String use) throws Exception {
        assertThat(importExpectingFailure(definitions + "\n" + INSTANCE.formatted(use))
                        .faults())
                .isNotEmpty()
                .anySatisfy(fault -> assertThat(fault.accepted()).contains("refers to itself"));
    }

    @Test
    void generatesRandomNumberThatIsStablePerHost() throws Exception {
        Path file = write("keepalived.conf", INSTANCE.formatted("priority ${_RANDOM 7 9}"));
        Set<Integer> priorities = new HashSet<>();
        for (int host = 0; host < 20; host++) {
            String hocon = KeepalivedImporter.importFile(file, "node" + host).hocon();
            assertThat(KeepalivedImporter.importFile(file, "node" + host).hocon())
                    .isEqualTo(hocon);
            priorities.add(LOADER.load("imported", hocon)
                    .config()
                    .vrrp()
                    .specs()
                    .getFirst()
                    .priority());
        }
        assertThat(priorities).containsExactlyInAnyOrder(7, 8, 9);
    }

    @Test
    void warnsFirstAboutCheckThatThisHostCannotRun() throws Exception {
        String text = "vrrp_script a {\nscript %s\n}\n" + INSTANCE.formatted("smtp_alert\ntrack_script { a }");

        assertThat(importFile(text.formatted("/bin/true")).warnings()).hasSize(1);
        assertThat(importFile(text.formatted("/no/check")).warnings().getFirst().message())
                .contains("/no/check does not exist", "no host will own");
    }

    @Test
    void capsExcessiveAnnouncementSettings() throws Exception {
        KeepalivedImporter.ImportResult imported = importFile("global_defs {\nvrrp_garp_interval 60\n}\n"
                + INSTANCE.formatted("garp_master_repeat 5000\ngarp_master_delay 999999\ngarp_extra_if 999999"));

        assertThat(imported.warnings())
                .extracting(warning -> warning.text().replace("is lowered to Holdfast's limit of ", ""))
                .containsExactly("10 s", "1000", "86400 s", "86400 s");
    }

    @Test
    void acceptsLoopbackAddressExceptLocalhost() throws Exception {
        String text = INSTANCE.formatted("");

        assertThat(importFile(text.replace("10.0.0.70/24", "127.0.0.2")).hocon())
                .contains("127.0.0.2");
        assertThat(importExpectingFailure(text.replace("10.0.0.70/24", "127.0.0.1")))
                .hasMessageContaining("loopback");
    }

    static Stream<Arguments> missingLines() {
        return Stream.of(
                arguments("interface", "unicast_src_ip 10.0.0.1\nunicast_peer { 10.0.0.2 }"),
                arguments("virtual_ipaddress", "version 3\nno_virtual_ipaddress"));
    }

    @ParameterizedTest
    @MethodSource("missingLines")
    void explainsMissingLineThatWouldCauseTwoMasters(String missing, String lines) throws Exception {
        String text = INSTANCE.replaceFirst(missing + " .*", "").formatted(lines);

        assertThat(importExpectingFailure(text).faults())
                .singleElement()
                .satisfies(fault -> assertThat(fault.accepted()).contains("two hosts"));
    }

    @Test
    void rejectsSeededRandomNumber() throws Exception {
        assertThat(importExpectingFailure(
                                "global_defs {\nrandom_seed 1\n}\n" + INSTANCE.formatted("priority ${_RANDOM 1 5}"))
                        .faults())
                .anySatisfy(fault -> assertThat(fault.key()).hasValue("${_RANDOM}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ~SEQ(N, 71, 73) 10.0.0.${N}                     | 10.0.0.71,10.0.0.72,10.0.0.73
            ~SEQ(N, 3) 10.0.0.${N}                          | 10.0.0.1,10.0.0.2,10.0.0.3
            ~SEQ(N, 9, -4, 1) 10.0.0.${N}                   | 10.0.0.9,10.0.0.5,10.0.0.1
            ~SEQx(N, 0x0f, 17) fe80::${N}                   | fe80::f,fe80::10,fe80::11
            ~LST(N, 5, 7) 10.0.0.$N                         | 10.0.0.5,10.0.0.7
            ~LST({A, B}, {1, 2}, {3, 4}) 10.0.${A}.${B}     | 10.0.1.2,10.0.3.4
            ~SEQ(A, 2) ~LST(B, 7, 8) 10.0.${A}.${B}         | 10.0.1.7,10.0.1.8,10.0.2.7,10.0.2.8
            ~SEQ(A, 8, $MAX) 10.0.0.${A}                    | 10.0.0.8,10.0.0.9
            """)
    void repeatsLineForEachLoopValue(String line, String addresses) throws Exception {
        assertThat(loadVrrp("$MAX=9\n" + INSTANCE.formatted("virtual_ipaddress_excluded {\n" + line + "\n}"))
                        .specs()
                        .getFirst()
                        .excludedAddresses())
                .extracting(vip -> vip.address().toString())
                .containsExactly(addresses.split(","));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "~SEQ(N) x",
                "~SEQ(N, 1, 0, 2) x",
                "~SEQ(N, 1, -1, 2) x",
                "~SEQ(N, 2000000000) x",
                "~SEQ(N, 1",
                "~LST() x",
                "~LST(N) x",
                "~LST({A}, {1, 2}) x",
                "~SEQx(N, -3, -1) x"
            })
    void skipsMalformedLoopWithWarning(String line) throws Exception {
        assertThat(importFile(INSTANCE.formatted("virtual_ipaddress_excluded {\n" + line + "\n}"))
                        .warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.text()).contains("is ignored, as in keepalived"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            notify "/bin/x a b"                 | /bin/x,a,b
            notify '/bin/x a b'                 | /bin/x,a,b
            notify "/bin/x 'a b' c"             | /bin/x,a b,c
            notify "/bin/x \\"a b\\" c"         | /bin/x,a b,c
            notify "/bin/x \\x41\\102"          | /bin/x,AB
            notify /bin/x                       | /bin/x
            notify "/bin/x # no comment"        | /bin/x,#,no,comment
            notify "/bin/x" # a comment         | /bin/x
            notify /bin/x\\#y                   | /bin/x#y
            notify "/bin/x {a}"                 | /bin/x,{a}
            """)
    void splitsQuotedCommandsLikeKeepalived(String line, String words) throws Exception {
        assertThat(loadVrrp(INSTANCE.formatted(line))
                        .instances()
                        .getFirst()
                        .hooks()
                        .any())
                .singleElement()
                .satisfies(hook -> assertThat(hook.command().argv()).containsExactly(words.split(",")));
    }

    @Test
    void keepsSpecialCharactersInPassword() throws Exception {
        for (String password : List.of("a'b", "a\\x41", "$ecret", "p@ss", "~tilde")) {
            assertThat(importFile(INSTANCE.formatted("authentication {\nauth_type PASS\nauth_pass " + password + "\n}"))
                            .hocon())
                    .contains("password = \"" + password.replace("\\", "\\\\") + "\"");
        }
    }

    /** If the password differed from keepalived's, the hosts would ignore each other and both become MASTER. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ab"cd"    | ab
            "ab"cd    | ab
            "a b" c   | a b
            "a\\"b"    | a\\\\
            """)
    void truncatesPasswordAtQuoteLikeKeepalived(String written, String password) throws Exception {
        assertThat(importFile(INSTANCE.formatted("authentication {\nauth_type PASS\nauth_pass " + written + "\n}"))
                        .hocon())
                .contains("password = \"" + password + "\"");
    }

    @Test
    void warnsAboutIncludeInTextWithoutFile() throws Exception {
        assertThat(TextImport.of("-", "include *\n" + INSTANCE.formatted("")).warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.key()).hasValue("include"));
    }
}
