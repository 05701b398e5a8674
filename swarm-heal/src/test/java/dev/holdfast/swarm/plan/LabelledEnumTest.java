package dev.holdfast.swarm.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.journal.ForceResult;
import org.junit.jupiter.api.Test;

class LabelledEnumTest {

    @Test
    void labelsAreDistinctAndLowerCase() {
        assertThat(Reason.WITNESS_SILENT.label()).isEqualTo("witness-silent");
        assertThat(ForceResult.SUCCESS.label()).isEqualTo("success");
    }
}
