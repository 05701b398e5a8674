package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.alerts.ScriptedCluster.Host;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.plan.Action;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the notifications and the history of a cluster that has long-standing problems, or whose incidents do not end
 * cleanly.
 */
class IncidentNotificationsTest {
    private final ScriptedCluster cluster = new ScriptedCluster();
    private final Host cube01 = cluster.hosts().get(0);
    private final Host cube02 = cluster.hosts().get(1);
    private final Host cube03 = cluster.hosts().get(2);

    @BeforeEach
    void start() {
        cluster.swarm().deploy("shop_web", "cube01");
        cluster.hosts().forEach(Host::join);
        cluster.hosts().forEach(host -> host.startAgent(false));
        cluster.run(180);
    }

    /** A host that has just failed only seems slow, because its last heartbeat is still recent. */
    @Test
    void keepsAHostAlertOpenIfTheHostFailsAgainJustBeforeItIsResolved() {
        cube03.losePower();
        cluster.run(60);
        cube03.boot();
        cluster.run(55);
        cube03.setSlow(true);
        cluster.run(15);
        cube03.losePower();
        cluster.run(60);

        assertThat(titles()).containsExactly("cube03 is down");
    }

    @Test
    void keepsAHostAlertOpenIfTheHostIsRebootedRightAfterItsReturn() {
        cube03.losePower();
        cluster.run(60);
        cube03.boot();
        cluster.run(40);
        cube03.shutDown();
        cluster.run(90);
        assertThat(titles()).containsExactly("cube03 is down");

        cube03.boot();
        cluster.run(400);
        assertThat(titles()).containsExactly("cube03 is down", "Resolved: cube03 is reachable again");
    }

    @Test
    void sendsAWarningAlthoughUnrelatedAlertsKeepComing() {
        cluster.swarm().deploy("db", "cube01").withData();
        for (int i = 0; i < 5; i++) {
            cluster.swarm().deploy("broken" + i, "cube02").setCrashing(true);
            cluster.run(50);
        }

        assertThat(titles()).contains("db is not permanently pinned to the host with its data");
    }

    @Test
    void keepsAServiceAlertOpenWhileAnotherHostReturns() {
        ScriptedSwarm.Service web = cluster.swarm().deploy("web", "cube01");
        web.setLacksReplica(true);
        cluster.run(600);
        cube03.shutDown();
        cluster.run(60);
        cube03.boot();
        cluster.run(800);
        assertThat(titles()).containsExactly("web is degraded");

        web.setLacksReplica(false);
        cluster.run(90);
        assertThat(titles()).containsExactly("web is degraded", "Resolved: web is running normally again");
    }

    @Test
    void keepsAnUnpinnedDatabaseOnItsHostThroughARebootWithoutANotification() {
        cluster.swarm().deploy("db", "cube03").withData();
        cluster.run(300);
        List<String> before = titles();

        cube03.shutDown();
        cluster.run(90);
        cube03.boot();
        cluster.run(400);

        assertThat(titles()).isEqualTo(before);
        assertThat(history())
                .anyMatch(line -> line.contains("temporarily pinned db to cube03"))
                .anyMatch(line -> line.contains("unpinned db from cube03"))
                .noneMatch(line -> line.contains("without its data"));
    }

    @Test
    void warnsAboutEachUnpinnedServiceAndResolvesItSeparately() {
        ScriptedSwarm.Service database = cluster.swarm().deploy("db", "cube01").withData();
        cluster.run(200);
        cluster.swarm().deploy("queue", "cube02").withData();
        cluster.run(300);
        assertThat(titles())
                .containsExactly(
                        "db is not permanently pinned to the host with its data",
                        "queue is not permanently pinned to the host with its data");

        database.pinnedTo("cube01");
        cluster.run(120);
        assertThat(lastMessage().resolved()).containsExactly("service-not-pinned/db");
        assertThat(lastMessage().problems()).containsExactly("service-not-pinned/queue");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reportsACrashWithoutWaitingForAnUnrelatedHost(boolean announced) {
        ScriptedSwarm.Service mail = cluster.swarm().deploy("mail", "cube01");
        cluster.run(30);
        if (announced) {
            cube03.shutDown();
        } else {
            cube03.losePower();
        }
        mail.setCrashing(true);
        cluster.run(90);

        assertThat(titles()).contains("mail is not running");
    }

    @Test
    void givesAServiceTimeToSettleAfterItsHostHasFailed() {
        ScriptedSwarm.Service mail = cluster.swarm().deploy("mail", "cube03");
        cluster.run(30);
        cube03.losePower();
        mail.setCrashing(true);
        cluster.run(50);
        mail.setCrashing(false);
        cluster.run(200);

        assertThat(titles()).containsExactly("cube03 is down");
    }

    @Test
    void toleratesAClientThatCrashesWhileTheHostOfItsDatabaseReboots() {
        cluster.swarm().deploy("db", "cube03").withData().pinnedTo("cube03");
        ScriptedSwarm.Service client = cluster.swarm().deploy("app", "cube01");
        cluster.run(30);
        cube03.shutDown();
        client.setCrashing(true);
        cluster.run(180);
        cube03.boot();
        cluster.run(60);
        client.setCrashing(false);
        cluster.run(300);

        assertThat(titles()).isEmpty();
    }

    @Test
    void reportsARecoveryThatHangsWithoutAFailingStep() {
        cluster.swarm().setListsStandaloneContainers(false);
        loseQuorum();
        runUntil(() -> hasEvent(Event.Kind.FORCED));
        cluster.run(150);
        assertThat(cluster.transcript()).doesNotContain("no progress");

        cluster.run(180);
        assertThat(lastMessage().level()).isEqualTo(Event.Level.ERROR);
        assertThat(lastMessage().text()).contains("no progress", "sudo systemctl restart docker");

        cluster.swarm().setListsStandaloneContainers(true);
        cluster.run(300);
        assertThat(cluster.messages()).flatExtracting(AlertMessage::resolved).contains("recovery-incomplete/cube03");
    }

    @Test
    void reportsARecoveryAfterWhichDockerDoesNotStart() {
        loseQuorum();
        runUntil(cube03::isRestartingDocker);
        cube03.stopWithDocker();
        cube03.setDocker(false);
        cube03.startAgent(false);
        cluster.run(240);

        assertThat(cluster.messages()).flatExtracting(AlertMessage::firing).contains("recovery-incomplete/cube03");
    }

    @Test
    void doesNotAttributeALaterDockerFailureToACompletedRecovery() {
        loseQuorum();
        cluster.run(300);
        cube03.setDocker(false);
        cluster.run(400);

        assertThat(cluster.messages())
                .flatExtracting(AlertMessage::firing)
                .contains("docker-down/cube03")
                .doesNotContain("recovery-incomplete/cube03");
    }

    @Test
    void keepsAServiceAlertOpenWhileDockerFailsToListTheServices() {
        cluster.swarm().deploy("old", "cube02").setCrashing(true);
        cluster.run(300);
        cluster.swarm().setListsServices(false);
        cluster.run(300);

        assertThat(titles()).containsExactly("old is not running", "Docker fails to list the services");
    }

    @Test
    void reportsARejectedRecoveryWithin30Seconds() {
        cluster.swarm().fail(Action.FORCE, "Docker answered 403: Forbidden");
        loseQuorum();
        runUntil(() -> hasEvent(Event.Kind.FORCED));
        cluster.run(25);

        assertThat(lastMessage().level()).isEqualTo(Event.Level.ERROR);
        assertThat(lastMessage().text()).contains("Docker answered 403: Forbidden", "sudo holdfast heal now");
        assertThat(history()).contains("The recovery on cube03 failed after 15 s.");

        List.of(cube01, cube02).forEach(Host::boot);
        cluster.run(400);
        assertThat(cluster.messages()).hasSize(3);
        assertThat(lastMessage().title()).startsWith("Resolved: ");
        assertThat(lastMessage().text()).doesNotContain("Still open");
    }

    @Test
    void reportsARecoveryThatNeedsAnOperatorWithin30Seconds() {
        cluster.swarm().setRestartObstacle(Optional.of("the container's restart policy is not always"));
        loseQuorum();
        runUntil(() -> hasEvent(Event.Kind.FORCED));
        cluster.run(25);

        assertThat(lastMessage().level()).isEqualTo(Event.Level.ERROR);
        assertThat(lastMessage().text()).contains("restart policy is not always", "sudo systemctl restart docker");

        cluster.swarm().setRestartObstacle(Optional.empty());
        cluster.run(240);
        assertThat(lastMessage().title()).isEqualTo("cube03 has recovered the Swarm");
    }

    @Test
    void doesNotAdviseARestartIfDockerWouldNotStartAgain() {
        cluster.swarm().setStartErrors(List.of("/etc/docker/daemon.json is not valid JSON"));
        loseQuorum();
        runUntil(() -> hasEvent(Event.Kind.FORCED));
        cluster.run(25);

        assertThat(lastMessage().level()).isEqualTo(Event.Level.ERROR);
        assertThat(lastMessage().text())
                .contains(
                        "Docker would not start again after a restart (/etc/docker/daemon.json is not valid JSON)",
                        "Do not restart Docker before that.")
                .doesNotContain("systemctl restart");

        cluster.swarm().setStartErrors(List.of());
        cluster.run(240);
        assertThat(lastMessage().title()).isEqualTo("cube03 has recovered the Swarm");
    }

    @Test
    void saysThatDockerIsDownAfterAFailedRestart() {
        cluster.swarm().fail(Action.RESTART_DOCKER, "systemctl restart docker: exit status 1");
        loseQuorum();
        runUntil(cube03::isRestartingDocker);
        cube03.setDocker(false);
        cluster.run(240);

        assertThat(cluster.messages())
                .extracting(AlertMessage::text)
                .anySatisfy(text -> assertThat(text)
                        .contains("Docker is down, so cube03 cannot run any containers.", "systemctl start docker"))
                .noneMatch(text -> text.contains("Overlay networks may not work"));
    }

    @Test
    void warnsOfUnreadableSwarmFilesButStillRecovers() {
        cluster.swarm().makeSwarmFilesUnreadable();
        cluster.run(600);
        assertThat(lastMessage().toString()).contains("cannot read the Swarm's state in /var/lib/docker/swarm");

        loseQuorum();
        runUntil(() -> hasEvent(Event.Kind.FORCED));
    }

    @Test
    void reportsARecoveryWhoseStepKeepsFailing() {
        cluster.swarm().fail(Action.DRAIN, "Docker answered 403: Forbidden");
        loseQuorum();
        runUntil(() -> hasEvent(Event.Kind.FORCED));
        cluster.run(30);

        assertThat(lastMessage().level()).isEqualTo(Event.Level.ERROR);
        assertThat(lastMessage().text()).contains("Docker answered 403: Forbidden");
    }

    @Test
    void recordsTheOutcomeOfARecoveryThatRestartsTheAgent() {
        loseQuorum();
        runUntil(cube03::isRestartingDocker);
        cube03.stopWithDocker();
        cluster.run(10);
        cube03.startAgent(false);
        cluster.run(120);

        assertThat(history())
                .filteredOn(line -> line.matches("cube03 recovered the Swarm in (\\d+ min )?\\d+ s\\..*"))
                .hasSize(1);
    }

    @Test
    void reportsAPowerFailureOfAllHostsOnce() {
        cluster.hosts().forEach(Host::losePower);
        cluster.run(180);
        for (Host host : List.of(cube02, cube01, cube03)) {
            host.boot();
            cluster.run(10);
        }
        cluster.run(400);

        assertThat(cluster.messages())
                .extracting(AlertMessage::title)
                .containsExactly("All hosts restarted after an unclean shutdown");
    }

    /** Hosts without a hardware clock boot with the time at which they lost power. */
    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void reportsAPowerFailureAlthoughNtpStepsTheClocks(int secondsUntilStep) {
        cluster.hosts().forEach(Host::losePower);
        cluster.run(30);
        cluster.hosts().forEach(Host::boot);
        cluster.run(secondsUntilStep);
        cluster.stepClocks(Duration.ofHours(3));
        cluster.run(200);

        assertThat(titles()).containsExactly("All hosts restarted after an unclean shutdown");
    }

    @Test
    void doesNotAttributeAPowerFailureOfAllHostsToARecovery() {
        cluster.swarm().deploy("db", "cube01").withData().pinnedTo("cube01");
        cluster.run(30);
        cluster.hosts().forEach(Host::losePower);
        cluster.run(180);
        for (Host host : List.of(cube03, cube02, cube01)) {
            host.boot();
            cluster.run(30);
        }
        cluster.run(200);

        assertThat(cluster.log() + history() + cluster.transcript())
                .contains("unclean shutdown")
                .doesNotContainPattern("(?i)\\b(heal|healed|recovered|(after|since|by) (a|the) (forced )?recovery)\\b");
    }

    @Test
    void doesNotMistakeSuccessivePowerFailuresForOne() {
        for (Host host : cluster.hosts()) {
            host.losePower();
            cluster.run(30);
            host.boot();
            cluster.run(90);
        }

        assertThat(history()).noneMatch(line -> line.contains("restarted after an unclean shutdown"));
    }

    @Test
    void doesNotReportARestartOfAllHostsBeforeThePeerChannelIsOpen() {
        cube01.killAgent();
        cube01.setOpeningChannel(true);
        cube01.startAgent(false);
        cluster.run(10);
        cube01.setOpeningChannel(false);
        cluster.run(200);

        assertThat(cube01.events()).extracting(Event::kind).doesNotContain(Event.Kind.CLUSTER_RESTART);
    }

    @Test
    void doesNotReportARestartOfAllHostsWhileTheOthersAreSlow() {
        cube02.setSlow(true);
        cube03.setSlow(true);
        cluster.run(300);
        cube01.killAgent();
        cube01.startAgent(false);
        cluster.run(200);

        assertThat(cube01.events()).extracting(Event::kind).doesNotContain(Event.Kind.CLUSTER_RESTART);
    }

    @Test
    void doesNotReportARestartOfAllHostsThatAnAgentSurvivedAfterAnEarlierCrash() {
        cube03.killAgent();
        cube03.startAgent(false);
        cluster.run(300);
        List.of(cube01, cube02).forEach(Host::losePower);
        cluster.run(20);
        List.of(cube01, cube02).forEach(Host::boot);
        cluster.run(200);
        cube03.losePower();
        cluster.run(60);

        assertThat(cube01.events()).extracting(Event::kind).doesNotContain(Event.Kind.CLUSTER_RESTART);
    }

    @Test
    void statesNoDurationForTwoOutagesInARow() {
        for (int secondsUp : List.of(20, 400)) {
            cube03.losePower();
            cluster.run(45);
            cube03.boot();
            cluster.run(secondsUp);
        }

        assertThat(cube01.events())
                .filteredOn(event -> event.kind() == Event.Kind.HOST_BACK)
                .extracting(Event::text)
                .containsExactly("cube03 is reachable again.");
    }

    @Test
    void statesNoDurationForAnOutageWhoseEndNoAgentObserved() {
        cube03.losePower();
        cluster.run(45);
        cube03.boot();
        cluster.run(10);
        cluster.hosts().forEach(Host::losePower);
        cluster.run(60);
        List.of(cube01, cube02).forEach(Host::boot);
        cluster.run(20);
        cube03.boot();
        cluster.run(120);

        assertThat(cube01.events())
                .filteredOn(event -> event.kind() == Event.Kind.HOST_BACK)
                .extracting(Event::text)
                .containsExactly("cube03 is reachable again.");
    }

    @Test
    void namesAFailedRecoveryInTheTitleAndLinksToItsRunbook() {
        cluster.swarm().fail(Action.FORCE, "Docker answered 403: Forbidden");
        loseQuorum();
        cluster.run(120);

        assertThat(lastMessage().title()).startsWith("Quorum recovery failed on cube03");
        assertThat(lastMessage().text()).endsWith("\nRunbook: http://10.0.0.3:9651/runbooks#recovery-failed");
    }

    @Test
    void doesNotHideAnIncompleteRecoveryBehindAServiceThatIsDown() {
        cluster.swarm().deploy("db", "cube01").withData().pinnedTo("cube01");
        cluster.run(30);
        cluster.swarm().setStartErrors(List.of("/etc/docker/daemon.json is not valid JSON"));
        loseQuorum();
        cluster.run(400);

        String title = "Quorum recovery on cube03 needs manual intervention";
        assertThat(cluster.messages())
                .filteredOn(message -> message.firing().contains("recovery-incomplete/cube03"))
                .singleElement()
                .satisfies(message -> assertThat(message.title()).startsWith(title));
        assertThat(lastMessage().titleAndText()).contains(title);
    }

    /** The first alert would be resolved about a minute after the return of its host. */
    @ParameterizedTest
    @ValueSource(ints = {25, 35, 45, 55})
    void announcesALostQuorumBeforeItResolvesAnEarlierAlert(int secondsAfterReturn) {
        cube03.losePower();
        cluster.run(120);
        cube03.boot();
        cluster.run(secondsAfterReturn);
        loseQuorum();
        cluster.run(400);

        assertThat(cluster.messages().get(1).level()).as(cluster.transcript()).isEqualTo(Event.Level.ERROR);
        assertThat(cluster.messages()).flatExtracting(AlertMessage::resolved).contains("host-unreachable/cube03");
    }

    @ParameterizedTest
    @ValueSource(ints = {40, 50})
    void doesNotCallAFailoverResolvedWhileMostHostsAreDown(int secondsAfterFailover) {
        cube01.killAgent();
        cluster.run(5);
        cube01.startAgent(false);
        cluster.run(secondsAfterFailover);
        List.of(cube01, cube03).forEach(Host::losePower);
        cluster.run(250);

        assertThat(titles()).isNotEmpty().noneMatch(title -> title.startsWith("Resolved"));
    }

    @Test
    void announcesThatAServiceLeftItsDataBeforeItResolvesTheLossOfItsHost() {
        ScriptedSwarm.Service database = cluster.swarm().deploy("db", "cube03").withData();
        cluster.run(300);
        cube03.setPlugged(false);
        cluster.run(50);
        database.moveTo("cube02");
        cluster.run(10);
        cube03.setPlugged(true);
        cluster.run(400);

        assertThat(titles())
                .endsWith(
                        "db was moved to cube02 without its data",
                        "Resolved: cube03 is reachable again (still open: db was moved to cube02 without its data)");
        assertThat(lastMessage().text()).contains("\nStill open: db was moved to cube02 without its data");
    }

    @Test
    void listsEveryOpenErrorAsStillOpen() {
        List<String> services = IntStream.range(0, 16)
                .mapToObj(number -> "shop_worker" + number)
                .toList();
        services.forEach(name -> cluster.swarm().deploy(name, "cube02").setCrashing(true));
        cluster.run(300);
        cube03.setPlugged(false);
        cluster.run(40);
        cube03.setPlugged(true);
        cluster.run(200);

        assertThat(lastMessage().title())
                .isEqualTo("Resolved: cube03 is reachable again (still open: shop_worker0 is not running)");
        assertThat(lastMessage().text())
                .contains(
                        services.stream().map(name -> name + " is not running").toList());
    }

    /** The others record that cube01 has returned, but could not send an alert about its loss. */
    @Test
    void doesNotAnnounceItsOwnReturnDuringTheNextPartition() {
        cluster.enableFenceCheck();
        cluster.swarm().deploy("app", "cube02");
        cluster.run(30);
        cluster.partitionWithGateway(cube01);
        cluster.run(90);
        cluster.endPartition();
        cluster.run(45);
        cluster.partitionWithGateway(cube01);
        cluster.run(120);
        assertThat(titles()).containsExactly("cube01 cannot recover the Swarm automatically (2 of 3 hosts are down)");
        assertThat(lastMessage().text().lines()).contains("Action: sudo holdfast heal now   # on cube01");

        cluster.endPartition();
        cluster.run(400);
        assertThat(lastMessage().title()).startsWith("Resolved: ");
        assertThat(lastMessage().problems()).isEmpty();
    }

    @Test
    void givesConsistentAdviceAboutAServiceThatHasLeftItsData() {
        ScriptedSwarm.Service database = cluster.swarm().deploy("db", "cube03").withData();
        cluster.run(200);
        assertThat(describeProblems()).contains("sudo holdfast pin --all");

        database.moveTo("cube02");
        cluster.run(150);
        assertThat(describeProblems()).contains("The old volume is on cube03.").doesNotContain("holdfast pin");
        assertThat(cluster.messages()).flatExtracting(AlertMessage::resolved).isEmpty();

        loseQuorum();
        cluster.run(150);
        assertThat(describeProblems())
                .contains("The old volume is on cube03.", "db is down until cube02 is available", "last ran on cube02")
                .doesNotContain("Its data is on cube02", "holdfast pin");
    }

    private String describeProblems() {
        return TextFormat.findings(cube03.status().problems());
    }

    private void loseQuorum() {
        List.of(cube01, cube02).forEach(Host::losePower);
    }

    private void runUntil(BooleanSupplier condition) {
        for (int poll = 0; poll < 60 && !condition.getAsBoolean(); poll++) {
            cluster.run(5);
        }
        assertThat(condition.getAsBoolean()).isTrue();
    }

    private boolean hasEvent(Event.Kind kind) {
        return cube03.events().stream().anyMatch(event -> event.kind() == kind);
    }

    private List<String> history() {
        return cube03.events().stream().map(Event::text).toList();
    }

    private List<String> titles() {
        return cluster.messages().stream().map(AlertMessage::title).toList();
    }

    private AlertMessage lastMessage() {
        return cluster.messages().getLast();
    }
}
