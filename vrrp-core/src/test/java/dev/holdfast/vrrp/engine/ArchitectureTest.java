package dev.holdfast.vrrp.engine;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks the dependencies between the packages of the engine and of the protocol. */
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("dev.holdfast.vrrp");

    @Test
    void packagesHaveNoCycles() {
        slices().matching("dev.holdfast.vrrp.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void onlyFfiPackageLinksNativeCode() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.holdfast.vrrp.engine.ffi")
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.lang.foreign.Linker")
                .check(CLASSES);
    }

    @Test
    void protocolDoesNotDependOnEngine() {
        noClasses()
                .that()
                .resideOutsideOfPackage("dev.holdfast.vrrp.engine..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("dev.holdfast.vrrp.engine..")
                .check(CLASSES);
    }

    @Test
    void lowerPackagesKeepToTheirLayers() {
        noClasses()
                .that()
                .resideInAnyPackage("..engine.ffi", "..engine.raw", "..engine.netlink")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.holdfast.vrrp.engine",
                        "..engine.spec",
                        "..engine.status",
                        "..engine.loop",
                        "..engine.host",
                        "..engine.neighbors",
                        "..engine.advertisement")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("..engine.ffi")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("..engine.raw", "..engine.netlink", "dev.holdfast.vrrp.wire")
                .check(CLASSES);
    }

    @Test
    void onlyEventLoopUsesNetty() {
        noClasses()
                .that()
                .haveNameNotMatching("dev\\.holdfast\\.vrrp\\.engine\\.loop\\.EngineLoop(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.netty..")
                .check(CLASSES);
    }
}
