package dev.holdfast.swarm.core.reason;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests how {@link LabelledEnum} derives a label from a constant's name. */
class LabelledEnumTest {

    @Test
    void convertsConstantNameToKebabCase() {
        assertThat(Reason.WITNESS_UNREACHABLE.label()).isEqualTo("witness-unreachable");
        assertThat(Reason.HOLD.label()).isEqualTo("hold");
    }
}
