package dev.holdfast.agent;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.fasterxml.jackson.databind.JsonNode;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.swarm.api.Mutating;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.host.EnumDefaults;
import dev.holdfast.vrrp.engine.ffi.Libc;
import java.io.IOException;
import java.lang.foreign.Linker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that packages depend on each other in one direction, and that each library is used in one place. */
class ArchitectureTest {
    private static final JavaClasses MAIN_CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("dev.holdfast");

    /** The agent's layers, lowest first. A layer may use only the layers before it. */
    private static final List<String> LAYERS =
            List.of("findings", "runtime", "failover", "cluster", "monitoring", "api", "cli");

    @Test
    void layersDependOnlyOnLowerLayers() {
        for (int lower = 0; lower < LAYERS.size(); lower++) {
            for (String higher : LAYERS.subList(lower + 1, LAYERS.size())) {
                assertNoDependency("..agent." + LAYERS.get(lower) + "..", "..agent." + higher + "..");
            }
        }
    }

    @Test
    void configurationDoesNotDependOnItsUsers() {
        assertNoDependency("dev.holdfast.config..", "dev.holdfast.keepalived..");
        assertNoDependency("dev.holdfast.config..", "dev.holdfast.agent..");
        assertNoDependency("dev.holdfast.keepalived..", "dev.holdfast.agent..");
    }

    @Test
    void monitoringStagesDependOnlyOnEarlierStages() {
        List<String> stages = List.of(
                "status.triage",
                "status.host",
                "status.cluster",
                "status.format",
                "problems",
                "history",
                "alerts",
                "views");
        for (int earlier = 0; earlier < stages.size(); earlier++) {
            for (String later : stages.subList(earlier + 1, stages.size())) {
                assertNoDependency("..monitoring." + stages.get(earlier) + "..", "..monitoring." + later + "..");
            }
        }
    }

    @Test
    void layersDoNotDependOnWiring() {
        assertNoDependency("dev.holdfast.agent.*..", "dev.holdfast.agent");
    }

    /** The agent holds its lock while it waits for the components, so one that called it could deadlock. */
    @Test
    void onlySignalLoopUsesAgent() {
        noClasses()
                .that()
                .doNotBelongToAnyOf(Agent.class, AgentSignalLoop.class)
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(Agent.class)
                .check(MAIN_CLASSES);
    }

    @Test
    void onlyMainUsesCommandLine() {
        noClasses()
                .that()
                .resideOutsideOfPackage("..agent.cli..")
                .and()
                .doNotBelongToAnyOf(Main.class)
                .should()
                .dependOnClassesThat()
                .resideInAPackage("..agent.cli..")
                .check(MAIN_CLASSES);
    }

    @Test
    void packagesHaveNoCycles() {
        SlicesRuleDefinition.slices()
                .matching("dev.holdfast.agent.(**)")
                .should()
                .beFreeOfCycles()
                .check(MAIN_CLASSES);
    }

    @Test
    void vrrpAndHealingAreIndependent() {
        assertNoDependency("dev.holdfast.vrrp..", "dev.holdfast.swarm..");
        assertNoDependency("dev.holdfast.swarm..", "dev.holdfast.vrrp..");
    }

    @Test
    void librariesStayInTheirPackages() {
        assertUsedOnlyIn("com.github.dockerjava..", "..swarm.docker..");
        assertUsedOnlyIn("io.netty..", "..vrrp.engine..", "dev.holdfast.peer..", "..api.http..", "..api.control..");
        assertUsedOnlyIn("picocli..", "..agent.cli..");
        assertUsedOnlyIn("org.commonmark..", "..api.http..");
        assertUsedOnlyIn("com.typesafe.config..", "dev.holdfast.config..", "..agent.findings");
        assertUsedOnlyIn("io.micrometer..", "..monitoring.metrics..");
        assertUsedOnlyIn("io.prometheus..", "..monitoring.metrics..");
        assertUsedOnlyIn("ch.qos.logback..", "..runtime.log..");
        assertUsedOnlyIn("java.lang.foreign..", "..vrrp.engine..", "..runtime.script..", "..config.user..");
    }

    @Test
    void onlyLibcLinksNativeFunctions() {
        noClasses()
                .that()
                .doNotBelongToAnyOf(Libc.class)
                .should()
                .callMethod(Linker.class, "nativeLinker")
                .check(MAIN_CLASSES);
    }

    @Test
    void onlyPackagesInAuditGuideCanChangeDockerOrHost() throws IOException {
        String guide = Files.readString(Path.of("../docs/contributing/design.md"));
        String[] listed = Pattern.compile("(?m)^\\| `([a-z.]+)` \\| [\\d,]+ \\|")
                .matcher(guide)
                .results()
                .map(row -> "dev.holdfast." + row.group(1) + "..")
                .toArray(String[]::new);
        Pattern changes = Pattern.compile(String.join(
                "|",
                "com.github.dockerjava.*",
                "java.lang.(ProcessBuilder.|Runtime.exec).*",
                "dev.holdfast.swarm.host.Tool.run.*",
                "java.nio.file.Files.(write|create|delete|move|copy|set|newOutputStream|newBufferedWriter|newByteChannel).*",
                "java.(nio.channels.FileChannel.open|io.(FileOutputStream|FileWriter|RandomAccessFile)).*",
                "dev.holdfast.vrrp.engine.netlink.NetlinkClient.*",
                // Resetting a signal handler and looking up a user or group do not affect the host.
                "dev.holdfast.vrrp.engine.ffi.Libc.(?!resetSignal|getpwnam|getgrnam).*"));
        noClasses()
                .that()
                .resideOutsideOfPackages(listed)
                .should()
                .accessTargetWhere(describe(
                        "changes Docker or the host",
                        access -> access.getTarget().isAnnotatedWith(Mutating.class)
                                || changes.matcher(access.getTarget().getFullName())
                                        .matches()))
                .check(MAIN_CLASSES);
    }

    @Test
    void onlyCodecsUseUntypedJson() {
        noClasses()
                .that()
                .resideInAPackage("dev.holdfast.agent..")
                .and()
                .haveNameNotMatching(".*Codec(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .areAssignableTo(JsonNode.class)
                .check(MAIN_CLASSES);
    }

    @Test
    void comparesWithObservePolicyOnlyInPolicy() {
        noClasses()
                .that()

                // EffectiveSettings and EnumDefaults choose that policy in place of an unknown one.
                .doNotBelongToAnyOf(RecoveryPolicy.class, EffectiveSettings.class, EnumDefaults.class)
                .should()
                .accessField(RecoveryPolicy.class, "OBSERVE")
                .check(MAIN_CLASSES);
    }

    private static void assertNoDependency(String fromPackage, String toPackage) {
        noClasses()
                .that()
                .resideInAPackage(fromPackage)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(toPackage)
                .check(MAIN_CLASSES);
    }

    private static void assertUsedOnlyIn(String library, String... packages) {
        noClasses()
                .that()
                .resideOutsideOfPackages(packages)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library)
                .check(MAIN_CLASSES);
    }
}
