package dev.holdfast.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContainerEventsTest {

    @ParameterizedTest
    @CsvSource({
        "start 1 a shop_redis; start 2 b shop_redis; die 3 a shop_redis, 1",
        "start 1 a shop_redis; die 2 a shop_redis; start 3 b shop_redis, 0",
        "start 1 a shop_redis; connecting; start 2 b shop_redis, 0",
        "start 1 a shop_redis; start 2 b shop_postgres, 0",
        "start 1 a shop_web; start 2 b shop_web, 0"
    })
    void countsStartsBesideAContainerOnTheSameVolume(String events, int overlaps) {
        assertThat(ContainerEvents.findOverlaps(
                        "h1",
                        events.replaceAll("(shop_\\w+)", "$1 service node").replace("; ", "\n")))
                .hasSize(overlaps);
    }
}
