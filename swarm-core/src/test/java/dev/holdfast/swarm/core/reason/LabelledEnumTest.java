package dev.holdfast.swarm.core.reason;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LabelledEnumTest {

    @Test
    void labelsAreDistinctAndLowerCase() {
        assertThat(Reason.WITNESS_SILENT.label()).isEqualTo("witness-silent");
        assertThat(Reason.HOLD.label()).isEqualTo("hold");
    }
}
