package dev.holdfast.swarm.core.reason;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests how {@link LabeledEnum} derives a label from a constant's name. */
class LabeledEnumTest {

    @Test
    void convertsConstantNameToKebabCase() {
        assertThat(Reason.WITNESS_UNREACHABLE.label()).isEqualTo("witness-unreachable");
        assertThat(Reason.RECOVERY_DELAY.label()).isEqualTo("recovery-delay");
    }
}
