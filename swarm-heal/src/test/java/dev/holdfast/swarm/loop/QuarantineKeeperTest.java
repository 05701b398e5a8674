package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.force.HealBlockers;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.reason.Reason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the reconciler stores and enforces a quarantine. The two other managers are at 10.0.0.2 and 10.0.0.3. */
class QuarantineKeeperTest {
    private static final Set<String> LOST = Set.of("10.0.0.2", "10.0.0.3");

    private final InMemoryStateDirectory files = new InMemoryStateDirectory();
    private final ReconcilerFixture fixture = new ReconcilerFixture(files);
    private final Set<String> blocked = new HashSet<>();

    @BeforeEach
    void startWithThreeManagers() {
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(/* count= */ 3, /* leader= */ 2);
        fixture.runSeconds(10);
        fixture.stubs.put("block", arguments -> {
            blocked.add(((Quarantine.Block) arguments[0]).address());
            return Optional.empty();
        });
        fixture.stubs.put("unblock", arguments -> {
            blocked.remove(((Quarantine.Block) arguments[0]).address());
            return Optional.empty();
        });
    }

    private ReconcilerFixture loseLeader() {
        fixture.dockerReplies = () -> SwarmFixtures.noLeader(/* count= */ 3);
        return fixture.master(true);
    }

    /** Runs until the force, after which Docker does not respond, so that nothing else ends the quarantine. */
    private void force() {
        fixture.onForce = _ -> {
            assertThat(blocked).isEqualTo(LOST);
            assertThat(files.readText(QuarantineFiles.BLOCKS)).isEqualTo("10.0.0.2 2377\n10.0.0.3 2377\n");
            fixture.dockerReplies = SwarmFixtures::dockerDown;
            return new ApiReply.Ok<>("m1");
        };
        // The fixture would refuse the connections, which after a minute shows that the managers have stopped.
        fixture.swarmPorts = PortOutcome.SILENT;
        assertThat(loseLeader().runSeconds(120).forceRequests).hasSize(1);
    }

    @Test
    void storesAndBlocksOldManagersBeforeForce() {
        force();
        assertThat(blocked).isEqualTo(LOST);
    }

    @Test
    void restoresRulesAfterRestartAndWhenTheyAreDeleted() {
        force();
        blocked.clear();
        fixture.restart().runSeconds(1);
        assertThat(blocked).isEqualTo(LOST);

        blocked.clear();
        fixture.runSeconds(3);
        assertThat(blocked).isEqualTo(LOST);
    }

    @Test
    void keepsBlockIfRecordIsUnreadable() throws IOException {
        force();
        files.replace(QuarantineFiles.RECORD, "{".getBytes(StandardCharsets.UTF_8));
        fixture.swarmPorts = PortOutcome.REFUSED;
        fixture.restart().runSeconds(300).restart().runSeconds(5);

        assertThat(blocked).isEqualTo(LOST);
        assertThat(fixture.reconciler
                        .world()
                        .transientState()
                        .quarantine()
                        .state()
                        .situation()
                        .kind())
                .isEqualTo(Situation.Kind.RECORD_LOST);
    }

    @Test
    void removesRulesWhenOldManagersAreClearedButKeepsThemForTheNextStart() {
        force();
        fixture.swarmPorts = PortOutcome.REFUSED;
        fixture.runSeconds(65);

        assertThat(blocked).isEmpty();
        assertThat(files.readText(QuarantineFiles.BLOCKS)).isEqualTo("10.0.0.2 2377\n10.0.0.3 2377\n");

        fixture.restart().runSeconds(1);
        assertThat(blocked).isEqualTo(LOST);
        fixture.runSeconds(65);
        assertThat(blocked).isEmpty();
    }

    @Test
    void deletesListOfRulesOnceOldManagersHaveRejoined() {
        force();
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(/* count= */ 3, /* leader= */ 1);
        fixture.runSeconds(10);

        assertThat(blocked).isEmpty();
        assertThat(files.read(QuarantineFiles.BLOCKS)).isEmpty();
    }

    @Test
    void doesNotForceIfRuleHasNoEffect() {
        fixture.stubs.put("block", _ -> Optional.of("another routing rule takes precedence"));

        assertThat(loseLeader().runSeconds(120).forceRequests).isEmpty();
        assertThat(files.readText("heal-journal.jsonl")).contains("cannot-quarantine");
    }

    @Test
    void warnsOnHealthyDayIfRulesAreUnsupported() {
        fixture.stubs.put("findBlockingObstacle", _ -> Optional.of("Operation not supported"));
        fixture.restart().runSeconds(10);

        assertThat(HealBlockers.findForRunningManager(fixture.reconciler.world()))
                .extracting(Plan::reason)
                .containsExactly(Reason.CANNOT_QUARANTINE);
    }

    @Test
    void endsBlockIfFinalCheckCancelsForce() {
        fixture.swarmPorts = PortOutcome.SILENT;
        List<Set<String>> blockedDuringPolls = new ArrayList<>();
        fixture.master(true).dockerReplies = () -> {
            if (!blocked.isEmpty()) {
                blockedDuringPolls.add(Set.copyOf(blocked));
            }
            return blockedDuringPolls.isEmpty() ? SwarmFixtures.noLeader(/* count= */ 3) : SwarmFixtures.dockerDown();
        };

        assertThat(fixture.runSeconds(120).forceRequests).isEmpty();
        assertThat(blockedDuringPolls).contains(LOST);
        assertThat(blocked).isEmpty();
    }
}
