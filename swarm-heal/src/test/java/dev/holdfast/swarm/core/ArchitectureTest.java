package dev.holdfast.swarm.core;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Enforces that the core stays pure (no I/O, clock, threads or libraries) and keeps its internal structure. */
class ArchitectureTest {

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("dev.holdfast.swarm.core");

    private static final List<String> ALLOWED_TYPES = List.of(
            "dev\\.holdfast\\.swarm\\.core\\..*", "org\\.jspecify\\..*",
            "java\\.(lang|lang\\.ref|math|time|time\\.temporal)\\.[^.]*",
                    "java\\.util(\\.(function|stream|regex))?\\.[^.]*",
            "java\\.net\\.(Inet.*Address|URI)", "\\w+"); // primitives

    @Test
    void dependsOnlyOnJdkValueTypes() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .haveNameMatching("\\[*L?(" + String.join("|", ALLOWED_TYPES) + ");?") // also matches arrays of them
                .check(CLASSES);
    }

    @Test
    void hasNoClockThreadOrCallback() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(System.class, Thread.class, Random.class, BooleanSupplier.class)
                .orShould()
                .callMethod(Instant.class, "now")
                .check(CLASSES);
    }

    @Test
    void comparesWithObservePolicyOnlyInPolicy() {
        noClasses()
                .that()
                .doNotBelongToAnyOf(RecoveryPolicy.class)
                .should()
                .accessFieldWhere(DescribedPredicate.describe(
                        "it is OBSERVE", access -> access.getName().equals("OBSERVE")))
                .check(CLASSES);
    }

    @Test
    void definesAnActionForEveryOperation() {
        assertThat(Stream.of(Action.values()).<Class<?>>map(Action::operationType))
                .containsExactlyInAnyOrder(Operation.class.getPermittedSubclasses());
    }

    @Test
    void readsJournalForRecoveryRulesOnlyInRecovery() {
        noClasses()
                .that()
                .resideInAPackage("..recovery")
                .and()
                // RecoveryProgress only describes a recovery to the operator, and no rule depends on it.
                .doNotBelongToAnyOf(Recovery.class, RecoveryProgress.class)
                .should()
                .accessClassesThat()
                .areAssignableTo(ActionHistory.class)
                .check(CLASSES);
    }
}
