package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.ManagerFindings;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** m1 and m2 have lost m3. */
class OverruledTest {
    private static final List<DroppedChange> KEY =
            List.of(new DroppedChange(DroppedChange.Kind.SECRET, "key", DroppedChange.How.CREATED));

    private List<DroppedChange> dropped = List.of();
    private final Scene scene = new Scene()
            .sensor(question -> question instanceof Question.Dropped ? new ApiReply.Ok<>(dropped) : null)
            .leader(Nodes.of("L1 M2 M3"))
            .pass(60)
            .leader(Nodes.of("L1 M2 g3"));

    private static AgentReport forced(int n, Integer secondsAgo, long epoch) {
        return Nodes.with(Nodes.sees("a" + n, n, "m3", epoch), "forces", new ForceNews(secondsAgo, null));
    }

    private static String told(Scene scene) {
        return ManagerFindings.of(scene.pass(1).world()).stream()
                .map(Finding::text)
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # led | then off | m3 forced ago | epoch | m2 forced ago | dropped
            100 | 0   | 40   | 1 |    | false | A living quorum was overruled: host3 .* No change of theirs is missing.
            100 | 0   | 40   | 1 |    | true  | A living quorum was overruled.* dropped: secret key .created..
            100 | 900 | 940  | 1 |    | false | A living quorum was overruled.*
            # This agent started after the force.
            100 | 0   | 200  | 1 |    | false | A living quorum was overruled.*
            # The quorum was dead by then.
            100 | 900 | 500  | 1 |    | false | ''
            2   | 100 | 65   | 1 |    | false | ''
            100 | 900 | 500  | 1 |    | true  | host3 forced with an older copy.* secret key.*
            # It was only away, or another one has healed.
            100 | 0   |      | 0 |    | false | ''
            100 | 0   | 9000 | 0 |    | false | ''
            100 | 900 | 9000 | 1 | 50 | false | ''
            """)
    void afterTheReturn(int led, int off, Integer ago, long epoch, Integer other, boolean lost, String text) {
        dropped = lost ? KEY : List.of();
        scene.pass(led)
                .tick(Duration.ofSeconds(off))
                .restart()
                .hears(forced(3, ago, epoch))
                .hears(forced(2, other, epoch))
                .leader(Nodes.of("M1 M2 L3"));
        assertThat(told(scene)).matches(text);
        assertThat(told(scene.restart().pass(60))).matches(text);
        assertThat(scene.world().memory().absence().lost()).isEmpty();
        Scene worker = new Scene().engine(SwarmState.WORKER).hears(OwnReport.of("a1", scene.world()));
        assertThat(told(worker)).matches(text);
    }

    @Test
    void aForceWithoutAnAgentShowsTooAndStaysUntilItIsDismissed() {
        scene.pass(100).engine(SwarmState.WORKER).pass(20).restart().leader(Nodes.of("M1 O2 L3"));
        assertThat(told(scene.pass(600))).startsWith("A living quorum was overruled");
        scene.tell(new Observation.Requested("a2", new PeerRequest.Dismiss()));
        assertThat(told(scene)).isEmpty();
        assertThat(told(scene.restart())).isEmpty();
    }

    @Test
    void itEndsWhenAllIsDeployedAgain() {
        dropped = KEY;
        scene.pass(100).leader(Nodes.of("M1 M2 L3")).pass(20).hears(forced(3, 60, 1));
        assertThat(told(scene)).contains("secret key");
        dropped = List.of();
        assertThat(told(scene)).isEmpty();
    }

    @Test
    void onlyTheForcedCopyIsComparedAlsoIfItsMakerIsAwayAgain() {
        scene.pass(100).hears(forced(3, 40, 1)).leader(Nodes.of("L1 M2 M3"));
        assertThat(told(scene)).isEmpty();
        scene.engine(SwarmState.WORKER).silent("a3").pass(20).leader(Nodes.of("M1 L2 g3"));
        assertThat(told(scene)).startsWith("A living quorum was overruled: host3");
    }
}
