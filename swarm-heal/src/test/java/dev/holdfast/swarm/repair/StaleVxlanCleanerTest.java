package dev.holdfast.swarm.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StaleVxlanCleanerTest implements StaleVxlanCleaner.Links {
    private Map<Integer, String> down = Map.of();
    private int tries;

    @Override
    public Map<Integer, String> down() {
        return down;
    }

    @Override
    public ApiReply<String> remove(int index) {
        tries++;
        return new ApiReply.NotAsked<>();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # name,          seconds until it is made anew, policy,  tries
            vx-001001-k3x9a, 100,                           GUARDED, 1
            vx-001001-k3x9a,   8,                           GUARDED, 0
            vx-001001-k3x9a, 100,                           OBSERVE, 0
            vx-office,       100,                           GUARDED, 0
            """)
    void onlyAnEnginesLinkThatStaysIsRemoved(
            String name, int lifetime, HealMode policy, int expected, @TempDir Path folder) {
        FakeClock clock = new FakeClock();
        var cleaner = new StaleVxlanCleaner(this, new Journal(StateFolder.in(folder), clock), clock, () -> policy);

        for (int second = 0; second < 60; second++) {
            down = Map.of(second / lifetime, name);
            cleaner.run();
            clock.advance(Duration.ofSeconds(1));
        }

        assertThat(tries).isEqualTo(expected);
    }
}
