package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.agent.config.NotifyConfig.Hook;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What keepalived.conf can do besides keywords: include files, choose lines by host, define variables, quote. */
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

    @TempDir
    private Path folder;

    private Path write(String name, String text) throws IOException {
        Path file = folder.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    private KeepalivedImporter.Imported imported(String text) throws ConfigException, IOException {
        return KeepalivedImporter.importFile(write("keepalived.conf", text), "cube01");
    }

    private VrrpConfig vrrp(String text) throws ConfigException, IOException {
        return LOADER.load("imported", imported(text).hocon()).config().vrrp();
    }

    private ConfigException refused(String text) throws IOException {
        Path file = write("keepalived.conf", text);
        ConfigException e =
                catchThrowableOfType(ConfigException.class, () -> KeepalivedImporter.importFile(file, "cube01"));
        assertThat(e).as("refusal of %s", text).isNotNull();
        return e;
    }

    @Test
    void filesAreIncludedByPatternInTheirOrderAndRelativeToTheIncludingFile() throws Exception {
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

        KeepalivedImporter.Imported imported = imported("include conf.d/*.conf\n");

        assertThat(LOADER.load("imported", imported.hocon()).config().vrrp().specs())
                .extracting(InstanceSpec::name)
                .containsExactly("A", "B", "C");
        assertThat(imported.warnings()).isEmpty();
    }

    @Test
    void aFileIsIncludedInTheMiddleOfABlock() throws Exception {
        write("vips.conf", "10.0.0.71\n10.0.0.72\n");

        assertThat(vrrp(INSTANCE.replace("10.0.0.70/24", "\n include vips.conf\n")
                                .formatted(""))
                        .specs()
                        .getFirst()
                        .addresses())
                .hasSize(2);
    }

    @Test
    void faultsAndWarningsNameTheIncludedFile() throws Exception {
        Path included = write("sub/one.conf", INSTANCE.formatted("unicast_fault_no_peer\n  prioritty 3"));

        ConfigException e = refused("! first\ninclude sub/*.conf\n");

        assertThat(e.faults()).extracting(ConfigFault::position).hasToString("[" + included + ":5]");
        assertThat(e.warnings())
                .extracting(ConfigWarning::message)
                .singleElement()
                .asString()
                .isEqualTo(
                        included
                                + ":6: vrrp_instance VI_1: prioritty: is not a known keyword and is left out; did you mean priority?");
    }

    @Test
    void aWarningIsShownAlsoWhenTheSlipItNamesMakesTheFileUseless() throws Exception {
        ConfigException e = refused(
                INSTANCE.replace("virtual_router_id", "virtual_routr_id").formatted(""));

        assertThat(e.faults()).extracting(ConfigFault::key).containsExactly("vrrp_instance VI_1: virtual_router_id");
        assertThat(e.warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.text()).endsWith("did you mean virtual_router_id?"));
    }

    @Test
    void filesThatIncludeEachOtherAreAFaultAtTheLineThatClosesTheLoop() throws Exception {
        Path second = write("b.conf", "\ninclude keepalived.conf\n");

        assertThat(refused("include b.conf\n" + INSTANCE.formatted("")).faults())
                .singleElement()
                .satisfies(fault -> {
                    assertThat(fault.position()).hasToString(second + ":2");
                    assertThat(fault.reason()).isEqualTo(FaultReason.MALFORMED);
                    assertThat(fault.value()).endsWith("keepalived.conf");
                });
    }

    @Test
    void filesAreIncludedInsideEachOtherToABoundedDepth() throws Exception {
        for (int i = 0; i < 20; i++) {
            write("n" + i + ".conf", "include n" + (i + 1) + ".conf\n");
        }
        assertThat(refused("include n0.conf\n" + INSTANCE.formatted("")).faults())
                .singleElement()
                .satisfies(fault -> assertThat(fault.reason()).isEqualTo(FaultReason.OUT_OF_RANGE));
    }

    @ParameterizedTest
    @CsvSource({
        "include nowhere.conf,   warning",
        "includer nowhere.conf,  warning",
        "include nowhere*.conf,  nothing",
        "includem nowhere*.conf, nothing",
        "includem nowhere.conf,  fault",
        "includew nowhere*.conf, fault",
        "'includeb {no,where}',  fault",
        "includea nowhere*.conf, fault"
    })
    void whetherAMissingFileMattersDependsOnTheKeyword(String line, String outcome) throws Exception {
        String text = line + "\n" + INSTANCE.formatted("");
        if (outcome.equals("fault")) {
            assertThat(refused(text).faults()).isNotEmpty().allSatisfy(fault -> {
                assertThat(fault.reason()).isEqualTo(FaultReason.UNREADABLE);
                assertThat(fault.position().line()).isEqualTo(1);
            });
        } else {
            assertThat(imported(text).warnings())
                    .extracting(ConfigWarning::reason)
                    .isEqualTo(outcome.equals("warning") ? List.of(WarningReason.NOT_INCLUDED) : List.of());
        }
    }

    @Test
    void linesForOtherHostsArePassedOver() throws Exception {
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

        InstanceSpec first = vrrp(text).specs().getFirst();
        InstanceSpec second = ConfigLoader.loadKeepalived(file, "cube02")
                .config()
                .vrrp()
                .specs()
                .getFirst();
        InstanceSpec third = ConfigLoader.loadKeepalived(file, "cube03")
                .config()
                .vrrp()
                .specs()
                .getFirst();

        assertThat(first.priority()).isEqualTo(110);
        assertThat(first.preempt()).isTrue();
        assertThat(first.preemptDelay()).hasSeconds(5);
        assertThat(first.transport().toString())
                .contains("10.0.0.61", "10.0.0.62")
                .doesNotContain("10.0.0.60");
        assertThat(second.priority()).isEqualTo(90);
        assertThat(second.preempt()).isFalse();
        assertThat(second.version().toString()).contains("3");
        assertThat(third.priority()).isEqualTo(100);
        assertThat(KeepalivedImporter.importFile(file, "cube01").hocon())
                .contains("# Made for the host cube01; skipped lines for other hosts: line 2, line 9, line 10");
        assertThat(imported(text).warnings()).isEmpty();
    }

    @Test
    void theHostsOwnNameIsTheDefaultOfTheCondition() throws Exception {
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

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            $P=120                       | priority $P
            $P=120 ! a comment           | priority ${P}
            $A=2                         | priority 1${A}0
            $P=${A}0;$A=12               | priority $P
            $P=1;$P=120                  | priority $P
            @cube01 $P=120;@x $P=1       | priority $P
            $IF=@cube01                  | $IF priority 120
            $LINE=priority 120           | $LINE
            $LINES= \\;priority 7 \\;priority 120;;     | $LINES
            $LINES= \\;# why \\;priority ${N} \\; \\;;$N=120 | $LINES
            $EMPTY=                      | ${EMPTY}priority ${EMPTY}120
            $NESTED= \\;priority $X;;$OUTER= \\;$X=120 \\;$NESTED;; | $OUTER
            """)
    void variablesAreReplacedWhereTheyAreUsed(String definitions, String use) throws Exception {
        String text = definitions.replace(";", "\n") + "\n" + INSTANCE.formatted(use);

        assertThat(vrrp(text).specs().getFirst().priority()).as(text).isEqualTo(120);
    }

    /** Joined, the second line would be lost, and its address nobody's. */
    @Test
    void onlyDefinitionsGoOnBehindABackslash() throws Exception {
        InstanceSpec spec = vrrp(INSTANCE.formatted("""
                        priority 90 \\
                        advert_int 3
                        virtual_ipaddress {
                          10.0.0.71 \\
                          10.0.0.72
                        }""")).specs().getFirst();

        assertThat(spec.priority()).isEqualTo(100);
        assertThat(spec.advertInterval()).hasSeconds(3);
        assertThat(spec.addresses())
                .extracting(vip -> vip.address().toString())
                .containsExactly("10.0.0.70", "10.0.0.72");
    }

    @Test
    void aDefinitionOfManyLinesMakesManyInstances() throws Exception {
        KeepalivedImporter.Imported imported = imported("""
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
                .extracting(warning -> warning.position().line() + " " + warning.key())
                .containsExactly("8 vrrp_instance VI_1: debug");
    }

    @Test
    void whatIsPredefinedIsKnown() throws Exception {
        InstanceConfig instance =
                vrrp("$_SUB=s\n" + INSTANCE.formatted("""
                        authentication {
                          auth_type PASS
                          auth_pass a${_HASH}b${_BANG}c
                        }
                        notify "${_PWD}/notify.sh ${_INSTANCE}"
                        """)).instances().getFirst();

        assertThat(instance.hooks().any())
                .extracting(Hook::command)
                .containsExactly(Command.of(folder.toAbsolutePath().normalize() + "/notify.sh", "cube01"));
        assertThat(instance.spec().authentication().toString()).doesNotContain("a#b!c");
        assertThat(imported(INSTANCE.formatted("authentication {\nauth_type PASS\nauth_pass a${_HASH}b${_BANG}c\n}"))
                        .hocon())
                .contains("password = \"a#b!c\"");
    }

    @Test
    void whatNobodyDefinedStaysAsItIs() throws Exception {
        assertThat(vrrp("$X=1\n" + INSTANCE.formatted("notify \"/bin/sh -c 'echo $HOME ${Y}'\""))
                        .instances()
                        .getFirst()
                        .hooks()
                        .any())
                .extracting(Hook::command)
                .containsExactly(Command.of("/bin/sh", "-c", "echo $HOME ${Y}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            $A=$A x                           | $A
            $A=${B};$B=${A}                   | ${A}
            $A=${B}${B};$B=${A}${A}           | ${A}
            $A= \\;$A \\;$A;;                 | $A
            """)
    void aVariableThatContainsItselfIsAFaultAndNotTheEndOfTheWorld(String definitions, String use) throws Exception {
        assertThat(refused(definitions.replace(";", "\n") + "\n" + INSTANCE.formatted(use))
                        .faults())
                .isNotEmpty()
                .anySatisfy(fault -> assertThat(fault.accepted()).contains("contain itself"));
    }

    @Test
    void aRandomNumberDiffersBetweenHostsAndSurvivesAReload() throws Exception {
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
    void importWarnsFirstAboutACheckThatThisHostCannotRun() throws Exception {
        String text = "vrrp_script a {\nscript %s\n}\n" + INSTANCE.formatted("smtp_alert\ntrack_script { a }");

        assertThat(imported(text.formatted("/bin/true")).warnings()).hasSize(1);
        assertThat(imported(text.formatted("/no/check")).warnings().getFirst().message())
                .contains("/no/check does not exist", "nobody holds");
    }

    @Test
    void hugeAnnouncementNumbersAreCapped() throws Exception {
        KeepalivedImporter.Imported imported = imported("global_defs {\nvrrp_garp_interval 60\n}\n"
                + INSTANCE.formatted("garp_master_repeat 5000\ngarp_master_delay 999999\ngarp_extra_if 999999"));

        assertThat(imported.warnings())
                .extracting(warning -> warning.text().replace("is lowered to Holdfast's limit of ", ""))
                .containsExactly("10 s", "1000", "86400 s", "86400 s");
    }

    @Test
    void aLoopbackAddressIsAcceptedExceptLocalhost() throws Exception {
        String text = INSTANCE.formatted("");

        assertThat(imported(text.replace("10.0.0.70/24", "127.0.0.2")).hocon()).contains("127.0.0.2");
        assertThat(refused(text.replace("10.0.0.70/24", "127.0.0.1"))).hasMessageContaining("localhost");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            interface         | unicast_src_ip 10.0.0.1;unicast_peer { 10.0.0.2 }
            virtual_ipaddress | version 3;no_virtual_ipaddress
            """)
    void aMissingLineThatWouldMakeTwoMastersSaysSo(String missing, String lines) throws Exception {
        String text = INSTANCE.replaceFirst(missing + " .*", "").formatted(lines.replace(';', '\n'));

        assertThat(refused(text).faults())
                .singleElement()
                .satisfies(fault -> assertThat(fault.accepted()).contains("two hosts"));
    }

    @Test
    void aSeededRandomNumberIsAFault() throws Exception {
        assertThat(refused("global_defs {\nrandom_seed 1\n}\n" + INSTANCE.formatted("priority ${_RANDOM 1 5}"))
                        .faults())
                .anySatisfy(fault -> assertThat(fault.key()).isEqualTo("${_RANDOM}"));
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
    void aLineIsReadOnceForEachValue(String line, String addresses) throws Exception {
        assertThat(vrrp("$MAX=9\n" + INSTANCE.formatted("virtual_ipaddress_excluded {\n" + line + "\n}"))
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
    void aRepetitionThatIsMalformedIsLeftOut(String line) throws Exception {
        assertThat(imported(INSTANCE.formatted("virtual_ipaddress_excluded {\n" + line + "\n}"))
                        .warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.text()).contains("is left out, as in keepalived"));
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
    void commandsAreQuotedAsKeepalivedReadsThem(String line, String words) throws Exception {
        assertThat(vrrp(INSTANCE.formatted(line)).instances().getFirst().hooks().any())
                .singleElement()
                .satisfies(hook -> assertThat(hook.command().argv()).containsExactly(words.split(",")));
    }

    @Test
    void aPasswordIsTakenAsItStandsThere() throws Exception {
        for (String password : List.of("a'b", "a\\x41", "$ecret", "p@ss", "~tilde")) {
            assertThat(imported(INSTANCE.formatted("authentication {\nauth_type PASS\nauth_pass " + password + "\n}"))
                            .hocon())
                    .contains("password = \"" + password.replace("\\", "\\\\") + "\"");
        }
    }

    /** Hosts with other passwords are MASTER both. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ab"cd"    | ab
            "ab"cd    | ab
            "a b" c   | a b
            "a\\"b"    | a\\\\
            """)
    void ofAPasswordWithQuotesInItTheFirstPartCounts(String written, String password) throws Exception {
        assertThat(imported(INSTANCE.formatted("authentication {\nauth_type PASS\nauth_pass " + written + "\n}"))
                        .hocon())
                .contains("password = \"" + password + "\"");
    }

    @Test
    void aTextWithoutAFileIncludesNothingAndSaysSo() throws Exception {
        assertThat(KeepalivedImporter.importText("-", "include *\n" + INSTANCE.formatted(""))
                        .warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning.key()).isEqualTo("include"));
    }
}
