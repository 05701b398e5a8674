package dev.holdfast.swarm;

import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.properties.CanBeAnnotated.Predicates.annotatedWith;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.fasterxml.jackson.databind.JsonNode;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.holdfast.swarm.api.Mutating;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.host.EnumDefaults;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

/** Enforces the structure of swarm-heal: which classes may use docker-java, write files and change Docker. */
class ArchitectureTest {

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("dev.holdfast.swarm");

    @Test
    void hasNoPackageCycles() {
        slices().matching("dev.holdfast.swarm.(*)..").should().beFreeOfCycles().check(CLASSES);
        // The world counts as one package, because each of its components is updated from the whole.
        slices().matching("dev.holdfast.swarm.core.(*)..")
                .should()
                .beFreeOfCycles()
                .check(CLASSES);
    }

    @Test
    void usesDockerJavaOnlyInDockerPackage() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.holdfast.swarm.docker..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("com.github.dockerjava..", "dev.holdfast.swarm.docker..")
                .check(CLASSES);
    }

    @Test
    void writesFilesOnlyThroughStateDirectoryAndAtomicFile() {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.(StateDirectory|AtomicFile)(\\$.*)?")
                .should()
                .callMethodWhere(target(owner(equivalentTo(Files.class)))
                        .and(target(nameMatching("write.*|move|copy|delete.*|create.*|new(Output|BufferedWriter).*"))))
                .check(CLASSES);
    }

    @Test
    void doesNotDependOnVrrpAgentOrNetty() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("dev.holdfast.vrrp..", "dev.holdfast.agent..", "io.netty..")
                .check(CLASSES);
    }

    @Test
    void changesHostOnlyFromExecutorWatchdogAndQuarantine() {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.loop\\.(Executor|DataWatchdog|QuarantineKeeper)")
                .should()
                .accessTargetWhere(target(annotatedWith(Mutating.class)))
                .check(CLASSES);
    }

    @Test
    void flushesRaftLogOnlyFromRaftFlusher() {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.sense\\.RaftFlusher")
                .should()
                .callMethod(SwarmAdministration.class, "flushRaftLog")
                .check(CLASSES);
    }

    @Test
    void usesUntypedJsonOnlyInDockerPackageAndCodecs() {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.docker\\..*|.*Codec")
                .should()
                .dependOnClassesThat()
                .areAssignableTo(JsonNode.class)
                .check(CLASSES);
    }

    @Test
    void checksObservePolicyOnlyInSwarmCore() {
        noClasses()
                .that()
                .resideOutsideOfPackage("..core..")
                .and()
                .doNotBelongToAnyOf(EnumDefaults.class)
                .should()
                .accessField(RecoveryPolicy.class, "OBSERVE")
                .check(CLASSES);
    }

    @Test
    void keepsOnlyEntryPointInRootPackage() {
        classes()
                .that()
                .resideInAPackage("dev.holdfast.swarm")
                .should()
                .haveNameMatching(".*\\.(SwarmHealer|package-info)")
                .check(CLASSES);
    }
}
