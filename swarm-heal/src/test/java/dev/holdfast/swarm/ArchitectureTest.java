package dev.holdfast.swarm;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

class ArchitectureTest {

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("dev.holdfast.swarm");

    @Test
    void packagesHaveNoCycles() {
        slices().matching("dev.holdfast.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void onlyTheAdapterKnowsDockerJava() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.holdfast.swarm.docker..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("com.github.dockerjava..", "dev.holdfast.swarm.docker..")
                .check(CLASSES);
    }

    @Test
    void onlyTheStateFolderWritesState() {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.(StateFolder|CgroupFreezer)(\\$.*)?")
                .should()
                .callMethodWhere(target(owner(equivalentTo(Files.class)))
                        .and(target(nameMatching("write.*|move|copy|delete.*|create.*|new(Output|BufferedWriter).*"))))
                .check(CLASSES);
    }

    @Test
    void healingKnowsNothingOfVrrp() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("dev.holdfast.vrrp..", "dev.holdfast.agent..", "io.netty..")
                .check(CLASSES);
    }

    @Test
    void theDecisionHasNoClockNoFileAndNoNetwork() {
        classes()
                .that()
                .haveNameMatching(
                        ".*\\.(condition\\.\\w+|SwarmClassifier|RaftMembership|ForceAttempts|AdvertiseAddress)(\\$.*)?")
                .and()
                .haveSimpleNameNotEndingWith("Test")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.holdfast.swarm.api",
                        "dev.holdfast.swarm.core..",
                        "dev.holdfast.swarm.condition",
                        "dev.holdfast.swarm.config",
                        "dev.holdfast.swarm.host",
                        "dev.holdfast.swarm.journal",
                        "dev.holdfast.swarm.plan",
                        "dev.holdfast.swarm.probe",
                        "dev.holdfast.swarm.peer",
                        "java.lang..",
                        "java.util..",
                        "java.time..",
                        "java.net..")
                .andShould()
                .onlyAccessClassesThat()
                .doNotHaveFullyQualifiedName("java.net.Socket")
                .check(CLASSES);
        noClasses()
                .that()
                .haveNameMatching(".*\\.(condition\\.\\w+|SwarmClassifier|RaftMembership|ForceAttempts)(\\$.*)?")
                .should()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(java.time.Instant.class, "now")
                .check(CLASSES);
    }

    @Test
    void whatIsPromisedIsDecidedWithoutClockFileAndNetwork() {
        classes()
                .that()
                .haveNameMatching(".*\\.promise\\.(PromiseState|Ballot|LocalSwarmView)(\\$.*)?")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "dev.holdfast.swarm.core..",
                        "dev.holdfast.swarm.plan",
                        "dev.holdfast.swarm.peer",
                        "dev.holdfast.swarm.promise",
                        "java.lang..",
                        "java.util..",
                        "java.time..")
                .andShould()
                .onlyAccessClassesThat()
                .haveNameNotMatching(".*\\.(HealClock|StateFolder|PromiseStore|Peers)")
                .check(CLASSES);
    }
}
