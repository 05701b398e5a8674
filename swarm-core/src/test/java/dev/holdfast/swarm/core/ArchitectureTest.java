package dev.holdfast.swarm.core;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import java.time.Instant;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ArchitectureTest {

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("dev.holdfast.swarm.core");

    @Test
    void packagesHaveNoCycles() {
        slices().matching("dev.holdfast.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void usesOnlyTheValuesOfTheJdk() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .haveNameMatching(
                        "\\[*L?(dev\\.holdfast\\.swarm\\.core\\..*|org\\.jspecify\\..*|java\\.(lang|time|math|util(\\.(function|stream|regex))?|time\\.temporal)\\.[^.]*|java\\.net\\.(Inet.*Address|URI)|\\w+);?")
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
    void onlyTheGateKnowsObserve() {
        noClasses()
                .that()
                .doNotBelongToAnyOf(Gate.class, HealMode.class)
                .should()
                .accessFieldWhere(DescribedPredicate.describe(
                        "it is OBSERVE", access -> access.getName().equals("OBSERVE")))
                .check(CLASSES);
    }

    @Test
    void everyCallHasItsRowInTheTableOfActions() {
        assertThat(Stream.of(Action.values()).<Class<?>>map(Action::callType))
                .containsExactlyInAnyOrder(Call.class.getPermittedSubclasses());
    }
}
