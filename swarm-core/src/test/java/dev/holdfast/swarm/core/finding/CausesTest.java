package dev.holdfast.swarm.core.finding;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CausesTest {

    @ParameterizedTest
    @CsvSource({
        "NODE_DOWN, m2, WAITS_FOR_HOST, 1",
        "TWO_LEADERS, swarm, WAITS_FOR_HOST, 0",
        "SERVICE_UNREACHED, web, PORTS_SILENT, 1",
        "HOST_SILENT, m1, DATA_PINNED, 0"
    })
    void effectsKeepTheirRemedyUnlessTheSwarmIsSplitOrHostsAreLost(
            Code cause, String subject, Code effect, int remedies) {
        List<Finding> folded = Causes.fold(List.of(
                new Finding(effect, "db", "", "do this"),
                new Finding(effect, "web", "", "do this"),
                new Finding(cause, subject, "", "")));
        assertThat(folded).extracting(Finding::code).containsExactly(cause);
        assertThat(folded.getFirst().effects())
                .hasSize(2)
                .allMatch(each -> each.remedy().size() == remedies);
    }

    @Test
    void withTwoNodesDownNothingStandsUnderTheWrongOne() {
        List<Finding> folded = Causes.fold(List.of(
                new Finding(Code.NODE_DOWN, "m2", "", ""),
                new Finding(Code.NODE_DOWN, "m1", "", ""),
                new Finding(Code.NODE_DRAINED, "m1", "", ""),
                new Finding(Code.DATA_PINNED, "cache", "", ""),
                new Finding(Code.SERVICES_NOT_WHOLE, "db", "", ""),
                new Finding(Code.WAITS_FOR_HOST, "db", "", "")));
        assertThat(folded)
                .map(fault -> fault.withItsEffects().map(Finding::key).toList())
                .containsExactly(
                        List.of("node-down/m2"),
                        List.of("node-down/m1", "node-drained/m1"),
                        List.of("waits-for-host/db", "services-not-whole/db"),
                        List.of("data-pinned/cache"));
    }
}
