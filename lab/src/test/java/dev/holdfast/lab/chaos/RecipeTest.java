package dev.holdfast.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecipeTest {

    @Test
    void replaysEveryDrawnEpisodeFromItsText() {
        EnumSet<Step.Verb> drawn = EnumSet.noneOf(Step.Verb.class);
        for (long seed = 0; seed < 1000; seed++) {
            List<Step> recipe = Generator.recipe(seed, true);
            assertThat(Step.parse(Step.format(Generator.recipe(seed, true)))).isEqualTo(recipe);
            recipe.forEach(step -> drawn.add(step.verb()));
        }
        // Only the nemesis knows which host owned the VIP, so it repairs a broken mesh itself.
        assertThat(EnumSet.complementOf(drawn)).containsExactly(Step.Verb.FIX_MESH);
    }

    @Test
    void drawsTheSameFaultsInNamespacesExceptThoseOfTheMesh() {
        for (long seed = 0; seed < 1000; seed++) {
            List<Step> recipe = Generator.recipe(seed, false);
            assertThat(recipe).noneMatch(step -> step.verb().needsMesh());
            assertThat(Generator.recipe(seed, true).subList(0, recipe.size())).isEqualTo(recipe);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"cut h5", "wait", "until down", "burn h1"})
    void rejectsMalformedStep(String step) {
        assertThatThrownBy(() -> Step.parse("off h1; " + step)).isInstanceOf(IllegalArgumentException.class);
    }
}
