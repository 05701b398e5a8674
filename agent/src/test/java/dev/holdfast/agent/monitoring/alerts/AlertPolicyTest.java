package dev.holdfast.agent.monitoring.alerts;

import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.cannotReach;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.isolatedFromPeers;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.isolatedFromReceiver;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.poweredOff;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.problem;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.problemOn;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.suspended;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.unplugged;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.alerts.SimulatedCluster.Fault;
import dev.holdfast.agent.monitoring.history.Event;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which alerts a {@link SimulatedCluster} of the hosts a, b and c sends.
 *
 * <p>{@code cluster.run(seconds, faults)} lets time pass with exactly those faults. The cluster is healthy at
 * first, and recovers before the messages are checked, so most tests end with a resolution. The sender is the
 * first running host by name without a failed delivery.
 *
 * <p>The durations are chosen against these delays of the policy, which polls every 5 s:
 * <ul>
 * <li>A lost host is reported after about 15 s, an error after 45 s, and a warning after 2 min.
 * <li>For 2 min after a host was lost or returned, errors that may concern it also need 2 min.
 * <li>A problem is resolved once it has been absent for 30 s, and its alert is resolved 30 s later.
 * </ul>
 */
class AlertPolicyTest {
    private static final int TOO_SHORT_FOR_HOST_ALERT = 10;
    private static final int ENOUGH_FOR_ERROR = 60;
    private static final int ENOUGH_FOR_ANY_ALERT = 600;

    private static final Fault NO_LEADER = problem(FindingCode.SWARM_NO_LEADER, "swarm");
    private static final Fault NO_MASTER_ERROR = new SimulatedCluster.Reported(
            Finding.of(FindingCode.NO_MASTER, "vip").with("vips", "vip"));
    private static final Fault UNPINNED_DATA_WARNING = problem(FindingCode.SERVICE_NOT_PINNED, "db");

    private final SimulatedCluster cluster = new SimulatedCluster();

    @Test
    void sendsOneCriticalAlertForEachOverlapEvenIfItHasEnded() {
        Fault first = endedOverlap("db/first");
        cluster.run(
                10,
                new SimulatedCluster.Reported(
                        Finding.of(FindingCode.VOLUME_SHARED, "db/first").with("service", "db")));
        cluster.run(ENOUGH_FOR_ANY_ALERT, first);
        cluster.run(ENOUGH_FOR_ANY_ALERT, first, endedOverlap("db/second"));

        recoverAndAssertMessages(
                errorFrom("a", "Two containers of db are running on the same volume"),
                errorFrom("a", "Two containers of db used the same volume at once"),
                resolvedFrom("a"));
    }

    /** The warning fires shortly before the leftover container appears, and is still waiting to be sent. */
    @Test
    void doesNotSendAWarningWithTheRemedyOfALaterCause() {
        Fault leftover = new SimulatedCluster.Reported(Finding.of(FindingCode.CONTAINER_LEFT_RUNNING, "db/1")
                .with("service", "db")
                .failingOn(List.of("db")));
        cluster.run(80, UNPINNED_DATA_WARNING);
        cluster.run(45, UNPINNED_DATA_WARNING, NO_MASTER_ERROR);
        cluster.run(10, UNPINNED_DATA_WARNING, NO_MASTER_ERROR, leftover, problem(FindingCode.RECOVERY_FAILED, "a"));
        cluster.run(ENOUGH_FOR_ANY_ALERT, UNPINNED_DATA_WARNING);

        assertThat(cluster.recover())
                .noneMatch(message -> message.text().contains("docker kill"))
                .anyMatch(message -> message.title().startsWith("db is not permanently pinned"));
    }

    private static Fault endedOverlap(String subject) {
        return new SimulatedCluster.Reported(Finding.of(FindingCode.VOLUME_SHARED, subject)
                .with("service", "db")
                .with("ended", true)
                .withSeverity(FindingCode.Severity.WARNING));
    }

    @Test
    void ignoresAgentRestart() {
        cluster.run(TOO_SHORT_FOR_HOST_ALERT, poweredOff("a"));

        assertThat(cluster.recover()).isEmpty();
    }

    @Test
    void reportsUnpluggedHostOnlyFromTheMajority() {
        Fault nodeDownSeenByB = problemOn("b", FindingCode.NODE_DOWN, "a");
        Fault noLeaderSeenByA = problemOn("a", FindingCode.SWARM_NO_LEADER, "swarm");
        cluster.history("b").recordFailover();
        cluster.run(25, unplugged("a"));
        cluster.run(200, unplugged("a"), nodeDownSeenByB, noLeaderSeenByA);

        // When it is plugged in again, host a reaches the receiver before its peers. It must not report them as down.
        cluster.run(10, isolatedFromPeers("a"));
        // Docker takes longer to reconnect than the agents do.
        cluster.run(60, nodeDownSeenByB, noLeaderSeenByA);

        recoverAndAssertMessages(errorFrom("b", "a is down"), resolvedFrom("a"));
    }

    @Test
    void sendsOnlyResolutionAfterBriefFailover() {
        cluster.history("b").recordFailover();
        cluster.run(5, unplugged("a"));

        recoverAndAssertMessages(resolvedFrom("a"));
    }

    @Test
    void sendsOnlyResolutionAfterSwitchOutage() {
        cluster.run(70, unplugged("a", "b", "c"), NO_LEADER);
        // The switch is back. The receiver is reachable first, then the peers, and finally the Swarm has a leader.
        cluster.run(10, isolatedFromPeers("a", "b", "c"));
        cluster.run(60, NO_LEADER);

        recoverAndAssertMessages(resolvedFrom("a"));
    }

    @Test
    void reportsQuorumLossRecoveryAndResolution() {
        cluster.run(40, poweredOff("a", "b"), NO_LEADER);
        cluster.history("c").recordRecovery();
        // The forced new cluster restarts Docker on c. Neither that nor the nodes that are down may cause a
        // notification.
        cluster.run(30, poweredOff("a", "b"), problem(FindingCode.DOCKER_DOWN, "c"));
        cluster.run(300, poweredOff("a", "b"), nodeDown("a"), nodeDown("b"));
        // The hosts return one by one, and the old leader briefly still claims to lead.
        cluster.run(20, poweredOff("b"));
        cluster.run(90, problem(FindingCode.TWO_LEADERS, "swarm"));

        recoverAndAssertMessages(
                errorFrom("c", "2 of 3 hosts are down"),
                warningFrom("c", "c has recovered the Swarm"),
                resolvedFrom("a"));
    }

    @Test
    void reportsRecoveryThatBeganBeforeTheFirstNotification() {
        cluster.run(5, poweredOff("a", "b"), NO_LEADER);
        cluster.run(90, poweredOff("a", "b"), problem(FindingCode.RECOVERY_IN_PROGRESS, "c"));
        cluster.history("c").recordRecovery();
        cluster.run(300, poweredOff("a", "b"), nodeDown("a"), nodeDown("b"));

        recoverAndAssertMessages(
                errorFrom("c", "Holdfast is recovering the Swarm (2 of 3 hosts are down)"),
                warningFrom("c", "c has recovered the Swarm"),
                resolvedFrom("a"));
    }

    @Test
    void reportsServiceWhoseDataIsOnLostHost() {
        cluster.run(30, poweredOff("a"));
        // Swarm notices the loss. Of its three effects, only the outage of db deserves a second notification.
        cluster.run(300, poweredOff("a"), nodeDown("a"), missingTasks("db"), waitsForDataNode("db"));

        recoverAndAssertMessages(
                errorFrom("b", "a is down"), errorFrom("b", "db is down until a is available"), resolvedFrom("a"));
    }

    @Test
    void resolvesAPartialRecoveryAndReportsARelapse() {
        cluster.run(ENOUGH_FOR_ERROR, poweredOff("a", "b"));
        cluster.run(300, poweredOff("b"));
        cluster.run(ENOUGH_FOR_ERROR, poweredOff("a", "b"));

        recoverAndAssertMessages(
                errorFrom("c", "2 of 3 hosts are down"),
                resolvedFrom("a"),
                errorFrom("c", "2 of 3 hosts are down"),
                resolvedFrom("a"));
    }

    @Test
    void reportsRepeatedLossOfTheSameHost() {
        cluster.run(ENOUGH_FOR_ERROR, poweredOff("a"));
        cluster.run(200);
        cluster.run(ENOUGH_FOR_ERROR, poweredOff("a"));

        recoverAndAssertMessages(
                errorFrom("b", "a is down"), resolvedFrom("a"), errorFrom("b", "a is down"), resolvedFrom("a"));
    }

    @Test
    void keepsTwoLeadersOpenAfterARestartWhileTheOtherHalfIsSilent() {
        cluster.run(ENOUGH_FOR_ANY_ALERT, problemOn("c", FindingCode.TWO_LEADERS, "swarm"));
        cluster.run(10, poweredOff("a", "b", "c"));
        cluster.run(400, poweredOff("c"));

        assertThat(cluster.messages()).flatExtracting(AlertMessage::resolved).isEmpty();
        assertThat(cluster.recover().getLast().text()).doesNotContain("Still open");
    }

    @Test
    void doesNotRepeatWarningAfterHostLoss() {
        cluster.run(200, UNPINNED_DATA_WARNING);
        cluster.run(40, poweredOff("a"), UNPINNED_DATA_WARNING);
        // Without a, no host can detect the warning. It must not count as resolved, and then as new.
        cluster.run(300, poweredOff("a"));
        cluster.run(300, UNPINNED_DATA_WARNING);

        // The first resolution is for the return of a, the second for the end of the warning.
        recoverAndAssertMessages(
                warningFrom("a", "db is not permanently pinned to the host with its data"),
                errorFrom("b", "a is down"),
                resolvedFrom("a"),
                resolvedFrom("a"));
    }

    @Test
    void doesNotRepeatNotificationAfterSenderRestarts() {
        cluster.run(ENOUGH_FOR_ERROR, NO_MASTER_ERROR);
        cluster.run(5, poweredOff("a"), NO_MASTER_ERROR);
        cluster.run(300, NO_MASTER_ERROR);

        recoverAndAssertMessages(errorFrom("a", "No host owns vip"), resolvedFrom("a"));
    }

    @Test
    void sendsFromNextHostIfSenderCannotReachReceiver() {
        cluster.run(120, isolatedFromReceiver("a"), NO_MASTER_ERROR);

        // Because its delivery has failed, a does not send the resolution either.
        recoverAndAssertMessages(errorFrom("b", "No host owns vip"), resolvedFrom("b"));
    }

    @Test
    void sendsCurrentStateOnRetry() {
        // The first error ends while no host can deliver, so it is never sent.
        cluster.run(90, isolatedFromReceiver("a", "b", "c"), NO_MASTER_ERROR);
        cluster.run(90, isolatedFromReceiver("a", "b", "c"), problem(FindingCode.DOCKER_DOWN, "c"));
        cluster.run(300, isolatedFromReceiver("a", "b"), problem(FindingCode.DOCKER_DOWN, "c"));

        recoverAndAssertMessages(errorFrom("c", "Docker is not responding on c"), resolvedFrom("c"));
    }

    @Test
    void reportsUndeliveredRecoveryInTheResolution() {
        Fault noReceiver = isolatedFromReceiver("a", "b", "c");
        cluster.run(40, poweredOff("a", "b"), NO_LEADER, noReceiver);
        cluster.history("c").recordRecovery();
        cluster.run(60, poweredOff("a", "b"), noReceiver);
        cluster.run(300, noReceiver);

        assertThat(cluster.recover()).singleElement().satisfies(message -> {
            assertThat(message.title()).isEqualTo("Resolved: a and b are reachable again");
            assertThat(message.text()).startsWith("c recovered the Swarm.\n");
        });
    }

    @Test
    void doesNotAlternateBetweenHostsWithDifferentViews() {
        // Only b considers a down. Host a must not answer with "all is well", which b would contradict again.
        cluster.run(900, cannotReach("b", "a"));

        recoverAndAssertMessages(errorFrom("b", "a is down"), resolvedFrom("a"));
    }

    @Test
    void reportsLossAgainAfterSenderWasSuspended() {
        // The notice is the last notification that host a sends before it is suspended, and at that time it sees no
        // problems. It still sees none afterward, yet it must resolve b's alert. Otherwise the second loss would look
        // as if it had already been reported.
        cluster.history("a").recordNotice("changed");
        cluster.run(60);
        cluster.run(40, suspended("a"));
        cluster.run(ENOUGH_FOR_ANY_ALERT);
        cluster.run(ENOUGH_FOR_ANY_ALERT, poweredOff("a"));

        recoverAndAssertMessages(
                infoFrom("a", "changed"),
                errorFrom("b", "a is down"),
                resolvedFrom("a"),
                errorFrom("b", "a is down"),
                resolvedFrom("a"));
    }

    @Test
    void reportsSuspendedSenderWhileAnotherHostIsDown() {
        cluster.run(200, poweredOff("c"));
        cluster.run(40, poweredOff("c"), suspended("a"));
        cluster.run(ENOUGH_FOR_ANY_ALERT, poweredOff("c"));

        recoverAndAssertMessages(
                errorFrom("a", "c is down"),
                errorFrom("b", "2 of 3 hosts are down"),
                resolvedFrom("a"),
                resolvedFrom("a"));
    }

    @Test
    void resumedHostDoesNotReportTheOthersAsLost() {
        cluster.run(90, poweredOff("a"), suspended("c"));
        // After its pause, c needs a moment to connect again.
        cluster.run(5, poweredOff("a"), cannotReach("c", "b"));

        assertThat(cluster.recover())
                .isNotEmpty()
                .noneMatch(message -> message.text().contains("b is reachable again"));
    }

    @Test
    void reportsBlockedRepairEvenAsEffectOfHostLoss() {
        cluster.run(ENOUGH_FOR_ERROR, poweredOff("c"));
        cluster.run(
                ENOUGH_FOR_ANY_ALERT,
                poweredOff("c"),
                nodeDown("c"),
                problemOn("a", FindingCode.REPAIR_BLOCKED, "recover"));

        recoverAndAssertMessages(
                errorFrom("a", "c is down"),
                warningFrom("a", "Holdfast cannot complete a repair on a"),
                resolvedFrom("a"));
    }

    @Test
    void silencesEffectsOfHostLoss() {
        cluster.run(
                ENOUGH_FOR_ANY_ALERT,
                poweredOff("c"),
                nodeDown("c"),
                problem(FindingCode.NO_FAULT_TOLERANCE, "swarm", "c"),
                problem(FindingCode.TEMPORARY_PIN, "db", "c"),
                problem(FindingCode.NODE_ON_HOLD, "c"));

        recoverAndAssertMessages(errorFrom("a", "c is down"), resolvedFrom("a"));
    }

    @Test
    void sendsNoticeFromSeveralHostsOnce() {
        cluster.history("a").recordNotice("changed");
        cluster.history("b").recordNotice("changed");
        cluster.run(60);
        // Host c records its copy after the message has been sent.
        cluster.history("c").recordNotice("changed");
        cluster.run(60);

        recoverAndAssertMessages(infoFrom("a", "changed"));
    }

    @Test
    void statesFailoverTimeOnce() {
        // The simulated failover takes 3.6 s. The ten minutes without a MASTER exist only in the view of a.
        cluster.history("b").recordFailover();
        cluster.run(ENOUGH_FOR_ANY_ALERT, unplugged("a"), problemOn("a", FindingCode.NO_MASTER, "vip"));

        assertThat(cluster.recover())
                .extracting(message -> message.text().contains("3.6 s"))
                .containsExactly(true, false);
    }

    @Test
    void saysWhichSideWasKeptInsteadOfAnnouncingARecoveryThatHasYielded() {
        cluster.run(60, unplugged("c"));
        cluster.history("c").recordRecovery();
        cluster.run(60, unplugged("c"));
        cluster.run(20);
        cluster.history("c").recordOutcome("c has yielded");

        recoverAndAssertMessages(errorFrom("a", "c is down"), resolvedFrom("a"));
        assertThat(cluster.messages().getLast().text()).containsSubsequence("c recovered", "c has yielded");
    }

    @Test
    void leavesEarlierFailoverOutOfLaterLoss() {
        cluster.run(ENOUGH_FOR_ERROR, NO_MASTER_ERROR);
        cluster.history("b").recordFailover();
        cluster.run(180, NO_MASTER_ERROR);
        cluster.run(ENOUGH_FOR_ERROR, NO_MASTER_ERROR, poweredOff("c"));

        assertThat(cluster.recover().get(2).text()).contains("cannot reach c").doesNotContain("failed over");
    }

    @Test
    void statesNoOutageIfOnlyIsolatedHostTookOver() {
        cluster.history("c").recordFailover();
        cluster.run(60, unplugged("c"));

        assertThat(cluster.recover().getLast().text()).isEqualTo("c is reachable again after 1 min 5 s.");
    }

    @ParameterizedTest(name = "services stay down for {0} s")
    @ValueSource(ints = {150, 900})
    void namesServicesThatRecoveryHasNotRestoredInOneNotification(int seconds) {
        Fault db = problem(FindingCode.SERVICE_DEGRADED, "db", "a");
        Fault job = problem(FindingCode.SERVICE_DEGRADED, "job", "b");
        Fault dbWaits = problem(FindingCode.DATA_HOST_UNAVAILABLE, "db", "a");
        cluster.run(40, poweredOff("a", "b"), NO_LEADER);
        cluster.history("c").recordRecovery();
        cluster.run(30, poweredOff("a", "b"), problem(FindingCode.DOCKER_DOWN, "c"));
        // After the recovery, three services lack tasks. Only web comes back.
        cluster.run(10, poweredOff("a", "b"), db, job, missingTasks("web"));
        cluster.run(seconds, poweredOff("a", "b"), db, job, nodeDown("a"), nodeDown("b"), dbWaits);
        // The hosts return one by one, and db needs a moment to start.
        cluster.run(20, poweredOff("a"), dbWaits);
        cluster.run(30, dbWaits);
        List<AlertMessage> messages = cluster.recover();

        assertThat(messages)
                .extracting(AlertMessage::title)
                .containsExactly(
                        "2 of 3 hosts are down",
                        "db and job are still unhealthy, although c has recovered the Swarm",
                        "Resolved: a and b are reachable again");
        assertThat(messages.get(1).text()).contains("db is down until", "job is degraded");
    }

    @Test
    void resolvesIncidentsDespiteAHostThatStaysDown() {
        cluster.run(300, poweredOff("c"));
        cluster.run(300, poweredOff("c"), missingTasks("web"));
        cluster.run(300, poweredOff("c"), UNPINNED_DATA_WARNING);
        cluster.run(300, poweredOff("c"));

        assertThat(cluster.messages())
                .flatExtracting(AlertMessage::resolved)
                .containsExactly("service-degraded/web", "service-not-pinned/db");
    }

    @Test
    void resolvesAnIncidentDespiteAFlappingService() {
        for (int round = 0; round < 10; round++) {
            cluster.run(
                    150,
                    round == 3
                            ? new Fault[] {missingTasks("web"), NO_MASTER_ERROR}
                            : new Fault[] {missingTasks("web")});
            cluster.run(45);
        }

        assertThat(cluster.messages())
                .extracting(AlertMessage::title)
                .containsExactly("web is degraded", "No host owns vip", "Resolved: \"No host owns vip\"");
    }

    @Test
    void resolvesAnIncidentWhileAnotherServiceStartsForever() {
        Fault starting = problem(FindingCode.SERVICE_STARTING, "other");
        cluster.run(ENOUGH_FOR_ERROR, starting, missingTasks("web"));
        cluster.run(70, starting);

        assertThat(cluster.messages().getLast().resolved()).containsExactly("service-degraded/web");
    }

    @Test
    void resolvesAnAlertWhoseSenderNeverReturns() {
        cluster.run(ENOUGH_FOR_ERROR, problemOn("b", FindingCode.DOCKER_DOWN, "b"));
        // The remaining hosts restart too, so that only the receipts remember the alert.
        cluster.run(ENOUGH_FOR_ANY_ALERT, poweredOff("a", "b", "c"));
        cluster.run(ENOUGH_FOR_ANY_ALERT, poweredOff("a"));

        assertThat(cluster.messages()).flatExtracting(AlertMessage::resolved).containsExactly("docker-down/b");
    }

    @Test
    void resolvesTheAlertsFromBothSidesOfAPartition() {
        cluster.run(200, isolatedFromPeers("a"), problemOn("a", FindingCode.DOCKER_DOWN, "a"));
        List<AlertMessage> messages = cluster.recover();

        assertThat(messages)
                .flatExtracting(AlertMessage::resolved)
                .containsExactlyInAnyOrder(
                        "host-unreachable/a", "host-unreachable/b", "host-unreachable/c", "docker-down/a");
    }

    @Test
    void reportsAndResolvesManyProblemsInOneNotificationEach() {
        Fault[] faults = IntStream.range(0, 40)
                .mapToObj(number -> missingTasks("service" + number))
                .toArray(Fault[]::new);
        cluster.run(ENOUGH_FOR_ERROR, faults);

        recoverAndAssertMessages(errorFrom("a", "service0 is degraded"), resolvedFrom("a"));
        assertThat(cluster.messages().getLast().resolved()).hasSize(faults.length);
    }

    @Test
    void doesNotRepeatAnAlertWhoseReceiptWouldBeEvicted() {
        cluster.run(ENOUGH_FOR_ERROR, NO_MASTER_ERROR);
        for (int round = 0; round < 8; round++) {
            IntStream.range(0, 50).forEach(_ -> cluster.history("a").recordMaintenance(false));
            cluster.run(10, NO_MASTER_ERROR);
        }

        recoverAndAssertMessages(errorFrom("a", "No host owns vip"), resolvedFrom("a"));
    }

    @Test
    void omitsObservationsOfIsolatedHostFromHistory() {
        cluster.history("c").recordFailover();
        cluster.run(120, unplugged("c"), problemOn("c", FindingCode.SWARM_NO_LEADER, "swarm"));
        cluster.recover();

        assertThat(cluster.history("c").events())
                .filteredOn(event -> event.host().equals("c"))
                .extracting(Event::kind)
                .containsExactly(Event.Kind.VIP_MOVED);
    }

    @Test
    void keepsObservationsOfOnlySurvivorInHistory() {
        cluster.history("c").recordFailover();
        cluster.run(180, poweredOff("a", "b"), NO_LEADER);
        cluster.recover();

        assertThat(cluster.history("a").events())
                .extracting(Event::kind)
                .contains(Event.Kind.VIP_MOVED, Event.Kind.QUORUM_LOST);
    }

    private static Fault missingTasks(String service) {
        return problem(FindingCode.SERVICE_DEGRADED, service);
    }

    private static Fault waitsForDataNode(String service) {
        return new SimulatedCluster.Reported(Finding.of(FindingCode.DATA_HOST_UNAVAILABLE, service)
                .with("dataHost", "a")
                .withOutage(true));
    }

    private static Fault nodeDown(String node) {
        return problem(FindingCode.NODE_DOWN, node);
    }

    /** The parts of a message that the tests compare. The title of a resolution is not compared. */
    private record Sent(String sender, Event.Level level, Optional<String> title) {
        static Sent of(AlertMessage message) {
            boolean resolved = message.kind() == AlertMessage.Kind.RESOLVED;
            return new Sent(
                    message.host(), message.level(), resolved ? Optional.empty() : Optional.of(message.title()));
        }
    }

    private static Sent errorFrom(String sender, String title) {
        return new Sent(sender, Event.Level.ERROR, Optional.of(title));
    }

    private static Sent warningFrom(String sender, String title) {
        return new Sent(sender, Event.Level.WARNING, Optional.of(title));
    }

    private static Sent infoFrom(String sender, String title) {
        return new Sent(sender, Event.Level.INFO, Optional.of(title));
    }

    private static Sent resolvedFrom(String sender) {
        return new Sent(sender, Event.Level.OK, Optional.empty());
    }

    /** Lets the cluster recover, and checks all messages that it has sent. */
    private void recoverAndAssertMessages(Sent... expected) {
        assertThat(cluster.recover()).map(Sent::of).containsExactly(expected);
    }
}
