package dev.holdfast.agent.monitoring.alerts;

import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.cannotReach;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.cutOffFromPeers;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.cutOffFromReceiver;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.poweredOff;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.problem;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.problemOn;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.suspended;
import static dev.holdfast.agent.monitoring.alerts.SimulatedCluster.unplugged;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.alerts.SimulatedCluster.Fault;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which alerts a {@link SimulatedCluster} of three hosts sends. Each test runs a series of periods, given in
 * seconds, with different faults. The cluster is healthy before the first period and after the last.
 */
class AlertPolicyTest {
    private final SimulatedCluster cluster = new SimulatedCluster();

    @Test
    void sendsNothingInHealthyCluster() {
        cluster.run(600);

        assertThat(cluster.recover()).isEmpty();
    }

    @Test
    void ignoresAgentRestart() {
        cluster.run(10, poweredOff("a"));

        assertThat(cluster.recover()).isEmpty();
    }

    @Test
    void ignoresMissingTasksDuringDeployment() {
        cluster.run(35, problem(FindingCode.SERVICES_NOT_WHOLE, "web"));

        assertThat(cluster.recover()).isEmpty();
    }

    @Test
    void ignoresTransientWarning() {
        cluster.run(90, problem(FindingCode.DATA_PINNED, "db"));

        assertThat(cluster.recover()).isEmpty();
    }

    @Test
    void reportsUnpluggedHostOnlyFromTheMajority() {
        cluster.history("b").recordFailover();
        cluster.run(25, unplugged("a"));
        cluster.run(
                200,
                unplugged("a"),
                problemOn("b", FindingCode.NODE_DOWN, "a"),
                problemOn("a", FindingCode.SWARM_NO_LEADER, "swarm"));
        cluster.run(10, cutOffFromPeers("a"));
        cluster.run(
                60, problemOn("b", FindingCode.NODE_DOWN, "a"), problemOn("a", FindingCode.SWARM_NO_LEADER, "swarm"));

        assertMessages(errorFrom("b", "a is down"), resolvedFrom("a"));
    }

    @Test
    void sendsOnlyResolutionAfterBriefFailover() {
        cluster.history("b").recordFailover();
        cluster.run(5, unplugged("a"));

        assertMessages(resolvedFrom("a"));
    }

    @Test
    void sendsOnlyResolutionAfterSwitchOutage() {
        cluster.run(70, unplugged("a", "b", "c"), problem(FindingCode.SWARM_NO_LEADER, "swarm"));
        cluster.run(10, cutOffFromPeers("a", "b", "c"));
        cluster.run(60, problem(FindingCode.SWARM_NO_LEADER, "swarm"));

        assertMessages(resolvedFrom("a"));
    }

    @Test
    void reportsLossRepairAndResolutionOfQuorum() {
        cluster.run(40, poweredOff("a", "b"), problem(FindingCode.SWARM_NO_LEADER, "swarm"));
        cluster.history("c").recordForce();
        cluster.run(30, poweredOff("a", "b"), problem(FindingCode.DOCKER_DOWN, "c"));
        cluster.run(
                300, poweredOff("a", "b"), problem(FindingCode.NODE_DOWN, "a"), problem(FindingCode.NODE_DOWN, "b"));
        cluster.run(20, poweredOff("b"));
        cluster.run(90, problem(FindingCode.TWO_LEADERS, "swarm"));

        assertMessages(
                errorFrom("c", "2 of 3 hosts are down"),
                warningFrom("c", "c is repairing the Swarm"),
                resolvedFrom("a"));
    }

    @Test
    void reportsServiceWhoseDataIsOnLostHost() {
        cluster.run(30, poweredOff("a"));
        cluster.run(
                300,
                poweredOff("a"),
                problem(FindingCode.NODE_DOWN, "a"),
                problem(FindingCode.SERVICES_NOT_WHOLE, "db"),
                problem(FindingCode.WAITS_FOR_HOST, "db"));

        assertMessages(errorFrom("b", "a is down"), errorFrom("b", "waits-for-host"), resolvedFrom("a"));
    }

    @Test
    void reportsPartialRecovery() {
        cluster.run(60, poweredOff("a", "b"));
        cluster.run(300, poweredOff("b"));

        assertMessages(
                errorFrom("c", "2 of 3 hosts are down"),
                errorFrom("a", "Partly resolved, but b is down"),
                resolvedFrom("a"));
    }

    @Test
    void reportsRepeatedLossOfTheSameHost() {
        cluster.run(60, poweredOff("a"));
        cluster.run(200);
        cluster.run(60, poweredOff("a"));

        assertMessages(errorFrom("b", "a is down"), resolvedFrom("a"), errorFrom("b", "a is down"), resolvedFrom("a"));
    }

    @Test
    void reportsServiceAddressWithoutContainer() {
        cluster.run(600, problem(FindingCode.ADDRESS_NOT_SERVED, "dns"));

        assertMessages(errorFrom("a", "address-not-served"), resolvedFrom("a"));
    }

    @Test
    void reportsFlappingErrorOnce() {
        cluster.run(20, problem(FindingCode.NO_MASTER, "vip"));
        cluster.run(20);
        cluster.run(20, problem(FindingCode.NO_MASTER, "vip"));
        cluster.run(20);
        cluster.run(20, problem(FindingCode.NO_MASTER, "vip"));

        assertMessages(errorFrom("a", "no-master"), resolvedFrom("a"));
    }

    @Test
    void reportsLastingWarning() {
        cluster.run(600, problemOn("c", FindingCode.DATA_NOT_PINNED, "db"));

        assertMessages(warningFrom("a", "data-not-pinned"), resolvedFrom("a"));
    }

    @Test
    void doesNotRepeatWarningAfterHostLoss() {
        cluster.run(200, problem(FindingCode.DATA_NOT_PINNED, "db"));
        cluster.run(40, poweredOff("a"), problem(FindingCode.DATA_NOT_PINNED, "db"));
        cluster.run(300, poweredOff("a"));
        cluster.run(300, problem(FindingCode.DATA_NOT_PINNED, "db"));

        assertMessages(
                warningFrom("a", "data-not-pinned"), errorFrom("b", "a is down"), resolvedFrom("a"), resolvedFrom("a"));
    }

    @Test
    void doesNotRepeatMessageAfterSenderRestarts() {
        cluster.run(60, problem(FindingCode.NO_MASTER, "vip"));
        cluster.run(5, poweredOff("a"), problem(FindingCode.NO_MASTER, "vip"));
        cluster.run(300, problem(FindingCode.NO_MASTER, "vip"));

        assertMessages(errorFrom("a", "no-master"), resolvedFrom("a"));
    }

    @Test
    void sendsFromNextHostIfSenderCannotReachReceiver() {
        cluster.run(120, cutOffFromReceiver("a"), problem(FindingCode.NO_MASTER, "vip"));

        assertMessages(errorFrom("b", "no-master"), resolvedFrom("b"));
    }

    @Test
    void sendsCurrentStateOnRetry() {
        cluster.run(90, cutOffFromReceiver("a", "b", "c"), problem(FindingCode.NO_MASTER, "vip"));
        cluster.run(90, cutOffFromReceiver("a", "b", "c"), problem(FindingCode.DOCKER_DOWN, "c"));
        cluster.run(300, cutOffFromReceiver("a", "b"), problem(FindingCode.DOCKER_DOWN, "c"));

        assertMessages(errorFrom("c", "docker-down"), resolvedFrom("c"));
    }

    @Test
    void doesNotAlternateBetweenHostsWithDifferentViews() {
        cluster.run(900, cannotReach("b", "a"));

        assertMessages(errorFrom("b", "a is down"), resolvedFrom("a"));
    }

    @Test
    void reportsLossAgainAfterSenderWasSuspended() {
        cluster.history("a").recordNotice("changed");
        cluster.run(60);
        cluster.run(40, suspended("a"));
        cluster.run(600);
        cluster.run(600, poweredOff("a"));

        assertMessages(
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
        cluster.run(600, poweredOff("c"));

        assertMessages(
                errorFrom("a", "c is down"),
                errorFrom("b", "2 of 3 hosts are down"),
                errorFrom("a", "Partly resolved, but c is down"),
                resolvedFrom("a"));
    }

    @Test
    void reportsWarningWhileHostStaysDown() {
        cluster.run(60, poweredOff("c"));
        cluster.run(3000, poweredOff("c"), problemOn("a", FindingCode.REPAIR_REFUSED, "recover"));

        assertMessages(errorFrom("a", "c is down"), warningFrom("a", "repair-refused"), resolvedFrom("a"));
    }

    @Test
    void reportsRefusedRepairEvenAsEffectOfHostLoss() {
        cluster.run(60, poweredOff("c"));
        cluster.run(
                600,
                poweredOff("c"),
                problem(FindingCode.NODE_DOWN, "c"),
                problemOn("a", FindingCode.REPAIR_REFUSED, "recover"));

        assertMessages(errorFrom("a", "c is down"), warningFrom("a", "repair-refused"), resolvedFrom("a"));
    }

    @Test
    void silencesEffectsOfHostLoss() {
        cluster.run(
                600,
                poweredOff("c"),
                problem(FindingCode.NODE_DOWN, "c"),
                problem(FindingCode.NO_MANAGER_MAY_FAIL, "swarm"),
                problem(FindingCode.DATA_PINNED, "db"),
                problem(FindingCode.NODE_DRAINED, "c"));

        assertMessages(errorFrom("a", "c is down"), resolvedFrom("a"));
    }

    @Test
    void sendsNoticeFromSeveralHostsOnce() {
        cluster.history("a").recordNotice("changed");
        cluster.history("b").recordNotice("changed");
        cluster.run(60);
        cluster.history("c").recordNotice("changed");
        cluster.run(60);

        assertMessages(infoFrom("a", "changed"));
    }

    @Test
    void statesFailoverTimeInResolution() {
        cluster.history("b").recordFailover();
        cluster.run(600, unplugged("a"), problemOn("a", FindingCode.NO_MASTER, "vip"));

        assertThat(cluster.recover().getLast().text()).contains("Clients waited up to 4 s.");
    }

    @Test
    void statesNoOutageIfOnlyIsolatedHostTookOver() {
        cluster.history("c").recordFailover();
        cluster.run(60, unplugged("c"));

        assertThat(cluster.recover().getLast().text()).contains("Holdfast saw no outage for clients.");
    }

    @Test
    void namesIsolatedHostsInResolution() {
        cluster.run(70, unplugged("a", "b", "c"));

        assertThat(cluster.recover().getLast().text()).contains("a, b and c were cut off");
    }

    @Test
    void statesDurationOfSwitchOutageInResolution() {
        cluster.history("b").recordFailover();
        cluster.history("c").recordFailover();
        cluster.run(70, unplugged("a", "b", "c"));

        assertThat(cluster.recover().getLast().text()).contains("Clients waited up to 1 min 1");
    }

    @Test
    void statesDurationOfServiceOutageInResolution() {
        cluster.run(120, problem(FindingCode.ADDRESS_NOT_SERVED, "dns"));

        assertThat(cluster.recover().getLast().text()).contains("Clients waited up to 2 min");
    }

    @ParameterizedTest
    @CsvSource({"55", "900"})
    void namesServicesThatRepairHasNotRestoredInOneMessage(int seconds) {
        Fault db = problem(FindingCode.SERVICES_NOT_WHOLE, "db");
        Fault job = problem(FindingCode.SERVICES_NOT_WHOLE, "job");
        Fault dbWaits = problem(FindingCode.WAITS_FOR_HOST, "db");
        cluster.run(40, poweredOff("a", "b"), problem(FindingCode.SWARM_NO_LEADER, "swarm"));
        cluster.history("c").recordForce();
        cluster.run(30, poweredOff("a", "b"), problem(FindingCode.DOCKER_DOWN, "c"));
        cluster.run(10, poweredOff("a", "b"), db, job, problem(FindingCode.SERVICES_NOT_WHOLE, "web"));
        cluster.run(
                seconds,
                poweredOff("a", "b"),
                db,
                job,
                problem(FindingCode.NODE_DOWN, "a"),
                problem(FindingCode.NODE_DOWN, "b"),
                dbWaits);
        cluster.run(20, poweredOff("a"), dbWaits);
        cluster.run(30, dbWaits);
        List<AlertMessage> messages = cluster.recover();

        assertThat(messages)
                .extracting(AlertMessage::title)
                .containsExactly(
                        "2 of 3 hosts are down",
                        "c is repairing the Swarm",
                        "The Swarm is repaired, but db, job are not back",
                        "All is well again");
        assertThat(messages.get(2).text()).contains("waits-for-host", "services-not-whole");
    }

    @Test
    void doesNotReportRepairIfForceLeftNoLeader() {
        cluster.run(40, poweredOff("a", "b"), problem(FindingCode.SWARM_NO_LEADER, "swarm"));
        cluster.history("c").recordForce();
        cluster.run(
                300,
                poweredOff("a", "b"),
                problem(FindingCode.SWARM_NO_LEADER, "swarm"),
                problem(FindingCode.WAITS_FOR_HOST, "db"));

        assertThat(cluster.recover())
                .extracting(AlertMessage::title)
                .contains("waits-for-host")
                .noneMatch(title -> title.contains("is repaired"));
    }

    @Test
    void omitsObservationsOfIsolatedHostFromHistory() {
        cluster.history("c").recordFailover();
        cluster.run(120, unplugged("c"), problemOn("c", FindingCode.SWARM_NO_LEADER, "swarm"));
        cluster.recover();

        assertThat(cluster.history("c").events())
                .filteredOn(event -> event.host().equals("c"))
                .extracting(Event::kind)
                .containsExactly(Event.Kind.HOST_LOST, Event.Kind.HOST_BACK);
    }

    @Test
    void keepsObservationsOfOnlySurvivorInHistory() {
        cluster.history("c").recordFailover();
        cluster.run(120, poweredOff("a", "b"), problem(FindingCode.SWARM_NO_LEADER, "swarm"));
        cluster.recover();

        assertThat(cluster.history("a").events())
                .extracting(Event::kind)
                .contains(Event.Kind.ADDRESS_MOVED, Event.Kind.ERROR);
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
    private void assertMessages(Sent... expected) {
        assertThat(cluster.recover()).map(Sent::of).containsExactly(expected);
    }
}
