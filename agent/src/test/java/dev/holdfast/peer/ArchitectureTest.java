package dev.holdfast.peer;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks that the peer channel stays independent of the other modules. */
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("dev.holdfast.peer");

    @Test
    void doesNotDependOnOtherModulesOrJackson() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.holdfast.vrrp..",
                        "dev.holdfast.swarm..",
                        "dev.holdfast.agent..",
                        "dev.holdfast.config..",
                        "com.fasterxml..")
                .check(CLASSES);
    }
}
