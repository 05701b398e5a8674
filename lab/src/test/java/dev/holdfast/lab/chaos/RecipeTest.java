package dev.holdfast.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecipeTest {

    @Test
    void replaysEveryDrawnEpisodeFromItsText() {
        Set<Step.Verb> drawn = EnumSet.noneOf(Step.Verb.class);
        for (long seed = 0; seed < 1000; seed++) {
            List<Step> recipe = Generator.recipe(seed);
            assertThat(Step.parse(Step.format(Generator.recipe(seed)))).isEqualTo(recipe);
            recipe.forEach(step -> drawn.add(step.verb()));
        }
        assertThat(drawn).contains(Step.Verb.values());
    }

    @ParameterizedTest
    @ValueSource(strings = {"cut h5", "wait", "until down", "burn h1"})
    void rejectsMalformedStep(String step) {
        assertThatThrownBy(() -> Step.parse("off h1; " + step)).isInstanceOf(IllegalArgumentException.class);
    }
}
