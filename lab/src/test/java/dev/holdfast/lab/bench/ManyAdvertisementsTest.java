package dev.holdfast.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ManyAdvertisementsTest {
    @Test
    void reportsShortfallFromFullLoad() {
        assertThat(ManyAdvertisements.shortfall(25_400)).isEmpty();
        assertThat(ManyAdvertisements.shortfall(8_954.2))
                .isEqualTo("it sent 8954 of 25500 advertisements/s, so this is not what the full load costs");
    }
}
