package dev.holdfast.swarm.core.finding;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CausesTest {

    @ParameterizedTest
    @CsvSource({
        "NODE_DOWN, m2, WAITS_FOR_HOST, 1",
        "TWO_LEADERS, swarm, WAITS_FOR_HOST, 0",
        "PORTS_SILENT, m1, SERVICE_UNREACHED, 1"
    })
    void effectsKeepTheirRemedyUnlessTheSwarmIsSplit(Code cause, String subject, Code effect, int remedies) {
        List<Finding> folded = Causes.fold(List.of(
                new Finding(effect, "db", "", "do this"),
                new Finding(effect, "web", "", "do this"),
                new Finding(cause, subject, "", "")));
        assertThat(folded).extracting(Finding::code).containsExactly(cause);
        assertThat(folded.getFirst().effects())
                .hasSize(2)
                .allMatch(each -> each.remedy().size() == remedies);
    }
}
