package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.alerts.ScriptedCluster.Host;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.swarm.core.quarantine.Situation;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a notification describes the state at the moment that it is sent, in incidents that change faster than
 * alerts fire and resolve. The files {@code golden/incident-*} hold the sentences.
 */
class CurrentStateTest {

    private final ScriptedCluster cluster = new ScriptedCluster();
    private final Host cube01 = cluster.hosts().get(0);
    private final Host cube02 = cluster.hosts().get(1);
    private final Host cube03 = cluster.hosts().get(2);
    private final List<Host> majority = List.of(cube01, cube02);
    private final ScriptedSwarm.Service database =
            cluster.swarm().deploy("shop_db", "cube02").withData().pinnedTo("cube02");

    @BeforeEach
    void start() {
        cluster.swarm().deploy("shop_web", "cube01");
        cluster.hosts().forEach(Host::join);
        cluster.hosts().forEach(host -> host.startAgent(false));
        cluster.run(180);
    }

    @Test
    void announcesNoRecoveryThatIsCanceled() throws IOException {
        step("cube01 and cube02 are disconnected", () -> majority.forEach(host -> host.setConnected(false)), 0);
        runUntil(() -> cluster.messageCount() > 0);
        step("they return during the final check", () -> majority.forEach(host -> host.setConnected(true)), 300);

        assertThat(cube03.hasForced()).isFalse();
        assertThat(cluster.transcript()).doesNotContain("is recovering", "is now forcing");
        finish("canceled-recovery");
    }

    @Test
    void namesTheStoppedServicesWhenOnlyTheLostQuorumIsNew() throws IOException {
        step("cube02 loses power", cube02::losePower, 60);
        step("Docker stops on cube01", () -> cube01.setDocker(false), 60);

        assertThat(findAnnouncement("swarm-no-leader/swarm").text()).contains("Not running: ");
        finish("quorum-lost-later");
    }

    @Test
    void resolvesReturnedHostsWithTheRecoveryAlthoughTheyHadFailedBefore() throws IOException {
        List<Host> lost = List.of(cube02, cube03);
        cluster.swarm().deploy("shop_cache", "cube03");
        failAndReturn(cube02);
        step("cube02 and cube03 are disconnected", () -> lost.forEach(host -> host.setConnected(false)), 0);
        runUntil(cube01::hasForced);
        step("both are connected", () -> lost.forEach(host -> host.setConnected(true)), 180);

        assertThat(cluster.transcript()).doesNotContain("Still open");
        assertThat(cluster.messages().getLast().problems()).isEmpty();
        finish("recovery-after-relapse");
    }

    @Test
    void leavesNoHostOverForTheAllClearOfTheNextIncident() throws IOException {
        failAndReturn(cube03);
        step("cube03 loses power again", cube03::losePower, 60);
        step("cube03 boots", cube03::boot, 90);
        step("cube01 loses power", cube01::losePower, 60);
        step("cube01 boots", cube01::boot, 400);

        assertThat(cluster.messages().getLast().resolved()).containsExactly("host-unreachable/cube01");
        finish("next-incident");
    }

    @Test
    void resolvesAServiceAlertOfAnotherSenderInTheSameAllClear() throws IOException {
        step("cube01 loses power", cube01::losePower, 150);
        step("shop_db crashes", () -> database.setCrashing(true), 400);
        step("cube01 boots, and becomes the sender again", cube01::boot, 20);
        step("shop_db works again", () -> database.setCrashing(false), 200);

        assertThat(cluster.messages().getLast().resolved())
                .contains("host-unreachable/cube01", "service-degraded/shop_db");
        finish("one-all-clear");
    }

    @Test
    void mentionsARecoveryThatHasRestartedTheAgentWithTheServicesThatAreDown() throws IOException {
        cluster.swarm().setRestartObstacle(Optional.of("the container's restart policy is not always"));
        step("cube01 and cube02 lose power", () -> majority.forEach(Host::losePower), 0);
        runUntil(cube03::hasForced);
        cluster.swarm().setRestartObstacle(Optional.empty());
        runUntil(cube03::isRestartingDocker);
        step("the agent on cube03 stops with Docker", cube03::stopWithDocker, 90);
        step("it starts again", () -> cube03.startAgent(false), 240);

        assertThat(findAnnouncement("service-degraded/shop_db").title()).contains("recovered the Swarm");
        finish("recovery-in-container");
    }

    @Test
    void sendsNoAllClearForAServiceThatRunsWithoutItsData() throws IOException {
        step("cube02 loses power", cube02::losePower, 300);
        step("a deploy moves shop_db", () -> database.pinnedTo("cube03").moveTo("cube03"), 300);

        assertThat(cluster.transcript()).doesNotContain("Resolved");
        step("shop_db crashes", () -> database.setCrashing(true), 180);
        assertThat(cluster.messages().getLast().firing()).contains("service-degraded/shop_db");
        finish("without-data");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void saysThatAServiceRunsWithoutItsDataOnlyIfItRuns(boolean runs) {
        step("cube02 loses power", cube02::losePower, 300);
        step("a deploy moves shop_db", () -> database.pinnedTo("cube03").moveTo("cube03"), 300);
        step("shop_db crashes", () -> database.setCrashing(true), 180);

        step("the crashes end", runs ? () -> database.setCrashing(false) : database::scaleToZero, 600);

        assertThat(cluster.transcript().contains("shop_db is running, but not with all of its data"))
                .isEqualTo(runs);
        assertThat(cluster.messages().getLast().resolved()).contains("service-degraded/shop_db");
    }

    @Test
    void namesTheDatabaseOfALostHostBeforeSwarmListsItAsDown() {
        cluster.swarm().deploy("wiki_db", "cube01").withData();
        step("the services settle", () -> {}, 600);
        int before = cluster.messageCount();

        cluster.swarm().setListsServices(false);
        step("cube01 loses power", cube01::losePower, 25);

        assertThat(cluster.messages().get(before).text())
                .contains("Do not deploy the services whose data is there: wiki_db");
    }

    @Test
    void saysThatAServiceIsNowPinned() {
        ScriptedSwarm.Service wiki = cluster.swarm().deploy("wiki_db", "cube01").withData();
        step("the services settle", () -> {}, 600);

        step("the operator pins wiki_db", () -> wiki.pinnedTo("cube01"), 300);

        assertThat(cluster.messages().getLast().title()).isEqualTo("Resolved: wiki_db is now pinned to its host");
    }

    @Test
    void keepsADivergedSwarmOpenUntilItsSidesAreMerged() throws IOException {
        step("the sides diverge", () -> cube03.setQuarantine(Situation.Kind.DIVERGED, "cube01", "cube02"), 60);
        step("an operator chooses one", () -> cube03.setQuarantine(Situation.Kind.MERGING, "cube01", "cube02"), 150);

        assertThat(cluster.messageCount()).isOne();
        step("the merge is complete", () -> cube03.setQuarantine(Situation.Kind.NONE), 90);
        finish("diverged");
    }

    private void failAndReturn(Host host) {
        step(host.name() + " loses power", host::losePower, 45);
        step(host.name() + " boots", host::boot, 150);
    }

    private AlertMessage findAnnouncement(String key) {
        return cluster.messages().stream()
                .filter(message -> message.firing().contains(key))
                .findFirst()
                .orElseThrow(() -> new AssertionError(cluster.transcript()));
    }

    private void step(String what, Runnable action, int seconds) {
        cluster.write("--- " + what, "");
        action.run();
        cluster.run(seconds);
    }

    private void runUntil(BooleanSupplier condition) {
        for (int poll = 0; poll < 60 && !condition.getAsBoolean(); poll++) {
            cluster.run(5);
        }
        assertThat(condition.getAsBoolean()).isTrue();
    }

    private void finish(String name) throws IOException {
        new GoldenFile("incident-" + name + ".txt")
                .assertMatches(cluster.transcript().stripTrailing() + "\n");
    }
}
