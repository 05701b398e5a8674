package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.alerts.ScriptedCluster;
import dev.holdfast.agent.monitoring.alerts.ScriptedCluster.Host;
import dev.holdfast.agent.monitoring.alerts.ScriptedSwarm;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.format.ClusterStatusText;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Simulates routine operations and typical incidents, and compares everything that a user would read with the files
 * {@code golden/incident-*}: the notifications, the status, the history and the log.
 *
 * <p>The descriptions of the steps are part of those files. With {@code -Dpage.dump=DIRECTORY}, each status is also
 * saved as the JSON that the status page receives.
 */
class IncidentTextsTest {
    private final ScriptedCluster cluster = new ScriptedCluster();
    private final Host cube01 = cluster.hosts().get(0);
    private final Host cube02 = cluster.hosts().get(1);
    private final Host cube03 = cluster.hosts().get(2);
    private final ScriptedSwarm.Service web = cluster.swarm().deploy("shop_web", "cube01");
    private final ScriptedSwarm.Service database =
            cluster.swarm().deploy("shop_db", "cube02").withData().pinnedTo("cube02");
    private final List<String> pages = new ArrayList<>();

    @Test
    void rebootsRaiseNoCriticalAlert() throws IOException {
        start();
        for (Host host : List.of(cube01, cube02)) {
            step(host.name() + " shuts down", host::shutDown, 240);
            status(cube03);
            step(host.name() + " boots", host::boot, 70);
        }
        finish("reboot");
    }

    @Test
    void slowUpgradeRaisesNoCriticalAlert() throws IOException {
        start();
        step("the package stops the agent on cube01", cube01::stopAgent, 120);
        status(cube03);
        step("and on cube02, while Docker keeps its quorum", cube02::stopAgent, 60);
        step("both start again", () -> List.of(cube01, cube02).forEach(host -> host.startAgent(false)), 60);
        finish("upgrade");
    }

    @Test
    void restartedAgentRemembersThatPeerIsRebooting() throws IOException {
        start();
        step("cube02 shuts down", cube02::shutDown, 20);
        for (Host host : List.of(cube01, cube03)) {
            step("the agent on " + host.name() + " stops", host::stopAgent, 5);
            step("it starts again", () -> host.startAgent(false), 5);
        }
        cluster.run(210);
        status(cube03);
        step("cube02 boots", cube02::boot, 60);
        finish("reboot-and-restarts");
    }

    @Test
    void newlyJoinedHostIsNotReportedDown() throws IOException {
        start(List.of(cube01, cube03));
        step("cube02 joins", cube02::join, 120);
        status(cube03);
        step("its agent starts", () -> cube02.startAgent(false), 30);
        finish("join");
    }

    @Test
    void failureOfHostThatJoinedWhileRunningIsCritical() throws IOException {
        start(List.of(cube02, cube03));
        step("cube01 starts with a copy of the token", () -> cube01.startAgent(false), 5);
        step("it joins by itself", cube01::join, 60);
        step("it loses power", cube01::losePower, 5);
        finish("join-then-death", "cube01 is down");
    }

    @Test
    void hostThatStaysDownAfterShutdownIsCritical() throws IOException {
        start();
        step("cube02 shuts down", cube02::shutDown, 480);
        status(cube03);
        step("cube02 boots", cube02::boot, 60);
        finish("reboot-stays-away", "cube02 is down");
    }

    @Test
    void secondHostFailureDuringRebootIsCritical() throws IOException {
        start();
        step("cube02 shuts down", cube02::shutDown, 60);
        step("cube01 loses power", cube01::losePower, 40);
        status(cube03);
        step("both boot", () -> List.of(cube01, cube02).forEach(Host::boot), 60);
        finish("reboot-second-loss", "Holdfast will recover the Swarm (2 of 3 hosts are down)");
    }

    @Test
    void suggestsHealNowWhileRecoveryWaitsWithReplicasDown() throws IOException {
        cluster.swarm().deploy("shop_web", "cube03");
        start();
        step("cube01 and cube02 lose power", () -> List.of(cube01, cube02).forEach(Host::losePower), 120);
        status(cube03);
        step("both boot", () -> List.of(cube01, cube02).forEach(Host::boot), 60);
        finish("replicas-lost", "Holdfast will recover the Swarm (2 of 3 hosts are down)");
    }

    @Test
    void twoSimultaneousRebootsAreCritical() throws IOException {
        start();
        step("cube01 and cube02 shut down", () -> List.of(cube01, cube02).forEach(Host::shutDown), 60);
        step("both boot", () -> List.of(cube01, cube02).forEach(Host::boot), 30);
        finish("reboot-two-at-once", "Holdfast will recover the Swarm (2 of 3 hosts are down)");
    }

    @Test
    void hostFailureSoonAfterUpgradeIsCritical() throws IOException {
        start();
        step("the package stops the agent on cube01", cube01::stopAgent, 10);
        step("it starts again", () -> cube01.startAgent(false), 60);
        step("cube01 loses power", cube01::losePower, 30);
        status(cube03);
        finish("upgrade-then-death", "cube01 is down");
    }

    @Test
    void resolutionOmitsEarlierRebootAndIdleJob() throws IOException {
        cluster.swarm().deploy("backup", "cube01").withData().pinnedTo("cube01").endNightlyRun(TaskState.COMPLETE);
        start();
        step("cube02 shuts down", cube02::shutDown, 120);
        step("it boots", cube02::boot, 300);
        step("cube01 loses power", cube01::losePower, 240);
        status(cube03);
        step("it boots", cube01::boot, 60);
        finish("reboot-then-death", "cube01 is down");
    }

    @Test
    void maintenanceListsAffectedServices() throws IOException {
        start();
        step("cube02 is drained", () -> cluster.swarm().setDrained("cube02", true), 60);
        cube02.setMaintenance(true);
        cluster.run(5);
        cluster.write("cube02$ holdfast maintenance on", MaintenanceCommand.describeConsequences(cube02.status()));
        step("cube02 shuts down", cube02::shutDown, 480);
        status(cube03);
        step("cube02 boots", cube02::boot, 60);
        cluster.swarm().setDrained("cube02", false);
        step("it is made active, and its maintenance ends", () -> cube02.setMaintenance(false), 5);
        finish("maintenance");
    }

    @Test
    void dockerRestartOnLeaderRaisesNoCriticalAlertDespiteDatabaseAndNightlyJob() throws IOException {
        cluster.swarm().deploy("backup", "cube02").withData().pinnedTo("cube02").endNightlyRun(TaskState.COMPLETE);
        start();
        step("Docker stops on cube02", () -> cube02.setDocker(false), 55);
        status(cube03);
        step("it starts again", () -> cube02.setDocker(true), 180);
        status(cube03);
        finish("docker-restart");
    }

    @Test
    void failedNightlyJobIsAWarning() throws IOException {
        var backup = cluster.swarm().deploy("backup", "cube02").endNightlyRun(TaskState.COMPLETE);
        start();
        step("the backup fails", () -> backup.endNightlyRun(TaskState.FAILED), 60);
        status(cube03);
        finish("nightly-job-fails");
        assertThat(cluster.messageCount()).isEqualTo(1);
    }

    @Test
    void hostsReturningAfterRecoveryCauseOnlyAResolvedNotification() throws IOException {
        database.pinnedTo();
        start();
        step("cube01 and cube02 lose power", () -> List.of(cube01, cube02).forEach(Host::losePower), 25);
        status(cube03);
        cluster.run(25);
        status(cube03);
        cluster.run(190);
        status(cube03);
        step("cube01 boots", cube01::boot, 40);
        step("cube02 boots", cube02::boot, 15);
        status(cube03);
        cluster.run(120);
        finish(
                "heal",
                "Holdfast will recover the Swarm (2 of 3 hosts are down)",
                "shop_db is still down, although cube03 has recovered the Swarm");
        assertThat(cluster.messageCount()).isLessThanOrEqualTo(4);
    }

    @Test
    void forgetPrintsTheRemainingSteps() throws IOException {
        start();
        step("cube01 loses power", cube01::losePower, 180);
        forget(cube01);
        cluster.run(180);
        status(cube03);
        step("those commands are run", () -> cluster.swarm().removeNode("cube01"), 60);
        finish("forget", "cube01 is down");
    }

    @Test
    void forgetWorksWithoutLeaderAndAfterRecovery() throws IOException {
        start();
        step("cube01 and cube02 lose power", () -> List.of(cube01, cube02).forEach(Host::losePower), 25);
        forget(cube01);
        cluster.run(200);
        forget(cube02);
        cluster.run(150);
        status(cube03);
        step(
                "those commands are run",
                () -> {
                    List.of("cube01", "cube02").forEach(cluster.swarm()::removeNode);
                    database.pinnedTo().withLabel(SwarmService.ABANDON_LABEL, "cube02");
                },
                60);
        finish(
                "forget-after-heal",
                "The Swarm has no leader (cube02 is down)",
                "shop_db is still down, although cube03 has recovered the Swarm");
    }

    @Test
    void vipMovesToHealthierHostWithoutWarning() throws IOException {
        start();
        step("another host serves better than cube01", cube01::applyServicePenalty, 60);
        status(cube03);
        finish("gives-way");
    }

    @Test
    void bootingHostWaitsForPeersBeforeAlerting() throws IOException {
        List.of(cube01, cube02).forEach(host -> host.setDnsContainer(Claimant.State.READY));
        start();
        step("cube01 shuts down", cube01::shutDown, 60);
        cube01.setPlugged(false);
        cube01.setDnsContainer(Claimant.State.DOWN);
        step("cube01 boots, and its network is late", cube01::boot, 55);
        status(cube01);
        cube01.setDnsContainer(Claimant.State.READY);
        step("its network is up", () -> cube01.setPlugged(true), 60);
        finish("boot");
    }

    @Test
    void labelingServiceAsNonEssentialEndsItsAlert() throws IOException {
        start();
        step("shop_web begins to crash", () -> web.setCrashing(true), 90);
        step(
                "it gets the label holdfast.essential=false",
                () -> web.withLabel(SwarmService.ESSENTIAL_LABEL, "false"),
                60);
        finish("labeled-afterwards", "shop_web is not running");
    }

    @Test
    void nonEssentialServiceIsShownButRaisesNoAlert() throws IOException {
        var game = cluster.swarm().deploy("minecraft", "cube03").withLabel(SwarmService.ESSENTIAL_LABEL, "false");
        start();
        step("minecraft begins to crash", () -> game.setCrashing(true), 180);
        status(cube03);
        step("shop_web begins to crash", () -> web.setCrashing(true), 90);
        status(cube03);
        step("shop_web is repaired", () -> web.setCrashing(false), 60);
        finish("hobby-service", "shop_web is not running");
    }

    @Test
    void unpluggedCableIsReportedAsHostDown() throws IOException {
        start();
        step("the cable of cube01 is pulled", () -> cube01.setPlugged(false), 90);
        status(cube03);
        status(cube01);
        step("it is plugged in", () -> cube01.setPlugged(true), 30);
        finish("cable", "cube01 is down");
    }

    @Test
    void switchOutageRaisesNoCriticalAlert() throws IOException {
        start();
        step("the switch stops forwarding", () -> cluster.hosts().forEach(host -> host.setConnected(false)), 70);
        status(cube03);
        step("it works again", () -> cluster.hosts().forEach(host -> host.setConnected(true)), 30);
        finish("switch");
    }

    @Test
    void serviceVipWithoutReadyContainerIsCritical() throws IOException {
        Consumer<Claimant.State> setBoth =
                state -> List.of(cube01, cube02).forEach(host -> host.setDnsContainer(state));
        setBoth.accept(Claimant.State.READY);
        start();
        step("both DNS containers die", () -> setBoth.accept(Claimant.State.DOWN), 60);
        status(cube03);
        step("they are started", () -> setBoth.accept(Claimant.State.READY), 5);
        finish("dns", "No container is ready to serve VIP 10.0.0.53");
    }

    @Test
    void rejectedAdvertisementsRaiseOneCriticalAlert() throws IOException {
        start();
        step("many strangers send advertisements", () -> cluster.setStrayAdvertisements(true), 240);
        status(cube03);
        step("they stop", () -> cluster.setStrayAdvertisements(false), 5);
        finish("stray-advertisements", "VRRP advertisements for 10.0.0.70 are being rejected");
    }

    @Test
    void overloadedHostsAreNotReportedDown() throws IOException {
        start();
        step("cube01 and cube02 answer late", () -> List.of(cube01, cube02).forEach(host -> host.setSlow(true)), 60);
        status(cube03);
        step(
                "their agents fall silent, while Docker keeps its leader",
                () -> List.of(cube01, cube02).forEach(Host::killAgent),
                60);
        status(cube03);
        step(
                "they catch up",
                () -> List.of(cube01, cube02).forEach(host -> {
                    host.setSlow(false);
                    host.startAgent(false);
                }),
                60);
        finish("busy-hosts");
    }

    @Test
    void deadAgentOnRunningHostIsCritical() throws IOException {
        start();
        step("the agent on cube02 is killed", cube02::killAgent, 180);
        step("it starts again", () -> cube02.startAgent(false), 30);
        finish("agent-killed", "cube01 cannot reach Holdfast on cube02");
    }

    @Test
    void lossOfOnlyManagerDoesNotPromiseRecovery() throws IOException {
        List.of("cube01", "cube03").forEach(cluster.swarm()::demote);
        start();
        status(cube03);
        step("cube02, the only manager, loses power", cube02::losePower, 120);
        status(cube03);
        step("it boots", cube02::boot, 60);
        finish("only-manager", "No Swarm manager is reachable (cube02 is down)");
    }

    @Test
    void rootCauseComesFirstAndHasTheOnlyRecommendedAction() throws IOException {
        List.of("mail", "wiki")
                .forEach(name ->
                        cluster.swarm().deploy(name, "cube02").withData().pinnedTo("cube02"));
        start();
        step("Docker stops on cube02", () -> cube02.setDocker(false), 300);
        status(cube03);
        step("it starts again", () -> cube02.setDocker(true), 60);
        finish("cause-first", "Docker is not responding on cube02");
    }

    @Test
    void degradedServiceRaisesNoAlertWhileItsHostReturns() throws IOException {
        web.moveTo("cube03");
        start();
        step(
                "cube01 loses power, and shop_web one of its two tasks",
                () -> {
                    cube01.losePower();
                    web.setLacksReplica(true);
                },
                240);
        step("cube01 boots, and is slow to start that task", cube01::boot, 240);
        status(cube03);
        step("the task runs", () -> web.setLacksReplica(false), 5);
        finish("serves-meanwhile", "cube01 is down");
    }

    @Test
    void waitForLostManagersShowsDeadlineAndHealCommand() throws IOException {
        web.moveTo("cube03");
        database.pinnedTo("cube03").moveTo("cube03");
        start();
        step("cube01 and cube02 lose power", () -> List.of(cube01, cube02).forEach(Host::losePower), 120);
        status(cube03);
        cluster.run(660);
        step("cube01 boots", cube01::boot, 300);
        step("cube02 boots", cube02::boot, 120);
        finish("heal-waits", "Holdfast will recover the Swarm (2 of 3 hosts are down)");
        assertThat(cluster.messageCount()).isLessThanOrEqualTo(4);
    }

    @Test
    void twoManagersGetOnlyANote() throws IOException {
        web.moveTo("cube03");
        cluster.swarm().removeNode("cube01");
        start(List.of(cube02, cube03));
        status(cube03);
        finish("two-managers");
    }

    @Test
    void drainedThirdManagerGetsOnlyANote() throws IOException {
        cluster.swarm().setDrained("cube03", true);
        start();
        status(cube03);
        finish("small-third-manager");
    }

    @Test
    void forgetIsOfferedAfterAnHour() throws IOException {
        start();
        step("cube01 loses power", cube01::losePower, 3_500);
        finish("down-for-an-hour", "cube01 is down");
    }

    @Test
    void flappingLinkCausesAtMostThreeNotifications() throws IOException {
        start();
        for (int secondsUp : List.of(10, 25, 40, 15, 50, 20)) {
            step("the cable of cube01 is pulled", () -> cube01.setPlugged(false), 25);
            step("it is plugged in", () -> cube01.setPlugged(true), secondsUp);
        }
        cluster.run(240);
        finish("flapping-cable", "cube01 is down");
        assertThat(cluster.messageCount()).isLessThanOrEqualTo(3);
    }

    @Test
    void pendingProblemDoesNotDelayAResolution() throws IOException {
        start();
        step("cube01 loses power", cube01::losePower, 120);
        step("it boots", cube01::boot, 30);
        step("shop_db begins to crash", () -> database.setCrashing(true), 180);
        step("shop_db is repaired", () -> database.setCrashing(false), 60);
        finish("all-clear-pending", "cube01 is down", "shop_db is not running");
    }

    @Test
    void pendingCheckDoesNotDelayAResolution() throws IOException {
        start();
        step("cube01 loses power", cube01::losePower, 120);
        cube03.setLacksMeasurement(true);
        step("it boots, and cube03 can't check the services yet", cube01::boot, 600);
        status(cube03);
        assertThat(cluster.messageCount()).isEqualTo(2);
        step("the services are checked", () -> cube03.setLacksMeasurement(false), 5);
        finish("all-clear-unknown", "cube01 is down");
    }

    @Test
    void upgradeOfOnlyManagerRaisesNoCriticalAlert() throws IOException {
        List.of("cube01", "cube03").forEach(cluster.swarm()::demote);
        start();
        step("the package stops the agent on cube02, the only manager", cube02::stopAgent, 120);
        step("it starts again", () -> cube02.startAgent(false), 30);
        finish("only-manager-upgrade");
    }

    @Test
    void problemStaysOpenWhileNoHostCanMeasureIt() throws IOException {
        start();
        step("shop_web begins to crash", () -> web.setCrashing(true), 90);
        step("cube01 and cube02 shut down", () -> List.of(cube01, cube02).forEach(Host::shutDown), 180);
        step("both boot", () -> List.of(cube01, cube02).forEach(Host::boot), 120);
        finish("unmeasured", "shop_web is not running", "Holdfast will recover the Swarm (2 of 3 hosts are down)");
    }

    @Test
    void outageOfDegradedServiceRaisesNewAlert() throws IOException {
        var second = cluster.swarm().deploy("shop_web", "cube03");
        start();
        step("one replica of shop_web begins to crash", () -> web.setCrashing(true), 900);
        step("the other one too", () -> second.setCrashing(true), 120);
        step("both are repaired", () -> List.of(web, second).forEach(replica -> replica.setCrashing(false)), 120);
        finish("worse", "shop_web is degraded", "shop_web is not running");
    }

    @Test
    void returningHostDoesNotMaskTaskThatKeepsFailing() throws IOException {
        var second = cluster.swarm().deploy("shop_web", "cube03").pinnedTo("cube03");
        start();
        step("cube01 loses power", cube01::losePower, 120);
        step("it boots", cube01::boot, 20);
        step("the firewall of cube03 is reloaded, and its task ends", second::loseFirewallChains, 180);
        status(cube03);
        finish("firewall-reload", "cube01 is down", "Docker's firewall rules are missing on cube03");
    }

    @Test
    void missingFirewallRulesAreNotBlamedForCrashOnAnotherHost() throws IOException {
        var second = cluster.swarm().deploy("shop_web", "cube03").pinnedTo("cube03");
        var mail = cluster.swarm().deploy("mail", "cube01").pinnedTo("cube01");
        start();
        step("the firewall of cube03 is reloaded, and its task ends", second::loseFirewallChains, 180);
        step("mail begins to crash on cube01", () -> mail.setCrashing(true), 180);
        assertThat(cube03.status().problems())
                .filteredOn(Finding::isError)
                .extracting(Finding::title)
                .containsExactly("Docker's firewall rules are missing on cube03", "mail is not running");
        finish(
                "two-causes",
                "Docker's firewall rules are missing on cube03",
                "shop_web is degraded",
                "mail is not running");
    }

    @Test
    void failedHostIsNotBlamedForCrashOnAnotherHost() throws IOException {
        var mail = cluster.swarm().deploy("mail", "cube03").pinnedTo("cube03");
        start();
        step("cube01 loses power", cube01::losePower, 300);
        step("mail begins to crash on cube03", mail::crashAfterEachStart, 180);
        for (int poll = 0; poll < 6; poll++) {
            cluster.run(5);
            assertThat(cube03.status().problems())
                    .filteredOn(Finding::isError)
                    .extracting(Finding::subject)
                    .containsExactly("cube01", "mail");
        }
        finish("crash-in-outage", "cube01 is down", "mail is not running");
    }

    @Test
    void notificationAboutTwoCausesRecommendsBothActions() throws IOException {
        start();
        step(
                "shop_web and shop_db begin to crash",
                () -> List.of(web, database).forEach(service -> service.setCrashing(true)),
                120);
        finish("two-remedies", "shop_web is not running");
    }

    @Test
    void changedAddressOfOnlyManagerIsReportedAsRootCause() throws IOException {
        List.of("cube01", "cube03").forEach(cluster.swarm()::demote);
        cluster.swarm().deploy("mail", "cube01").withData().pinnedTo("cube01");
        start();
        step("cube02 gets another address", () -> cluster.swarm().renumber("cube02"), 240);
        status(cube02);
        assertThat(cube03.status().problems())
                .filteredOn(Finding::isError)
                .extracting(Finding::title)
                .containsExactly("The Swarm node on cube02 needs a manual repair");
        finish("only-manager-renumbered", "The Swarm node on cube02 needs a manual repair");
    }

    @Test
    void openProblemsSurviveAgentRestart() throws IOException {
        start();
        step("cube01 and cube02 lose power", () -> List.of(cube01, cube02).forEach(Host::losePower), 150);
        step("the agent on cube03 stops", cube03::stopAgent, 10);
        step("it starts again", () -> cube03.startAgent(false), 180);
        assertThat(cluster.transcript()).doesNotContain("Resolved");
        step("both boot", () -> List.of(cube01, cube02).forEach(Host::boot), 120);
        assertThat(cube03.events())
                .filteredOn(event -> event.kind() == Event.Kind.HOST_LOST)
                .hasSize(2);
        finish(
                "restart-in-outage",
                "Holdfast will recover the Swarm (2 of 3 hosts are down)",
                "shop_db is still down, although cube03 has recovered the Swarm");
    }

    private void start() {
        start(cluster.hosts());
    }

    private void start(List<Host> hosts) {
        hosts.forEach(Host::join);
        hosts.forEach(host -> host.startAgent(false));
        cluster.run(180);
    }

    private void step(String what, Runnable action, int seconds) {
        cluster.write("--- " + what, "");
        action.run();
        cluster.run(seconds);
    }

    private void forget(Host host) {
        cluster.write("cube03$ holdfast forget " + host.name(), ForgetCommand.describe(host.name(), cube03.status()));
        host.forget();
    }

    private void status(Host host) {
        // Convert the report to JSON and back, as the control socket does.
        ClusterReport report = Reports.read(JsonCodec.toTree(host.status()), ClusterReport.class);
        int exitCode = report.problems().stream().anyMatch(Finding::isError) ? 1 : 0;
        cluster.write(
                host.name() + "$ holdfast status --check   # exit " + exitCode,
                ClusterStatusText.format(report, /* verbose= */ false, cluster.clock()));
        pages.add(ReportCodec.writeForPage(report, host.events()).json());
    }

    /**
     * Lets the cluster settle, and compares the transcript with the golden file. Each test also lists the titles of its
     * critical alerts, so that regenerating the files cannot add or drop one unnoticed.
     */
    private void finish(String name, String... criticalTitles) throws IOException {
        cluster.run(150);
        cluster.write(
                "cube03$ holdfast history",
                HistoryCommand.format(
                        new ControlCommands.HistoryResponse(
                                cube03.events(), cube03.status().problems()),
                        ZoneOffset.UTC));
        cluster.write("cube03$ journalctl -u holdfast   # problems and repairs", cluster.log());
        String directory = System.getProperty("page.dump");
        if (directory != null) {
            Files.write(Path.of(directory, name + ".jsonl"), pages);
        }
        new GoldenFile("incident-" + name + ".txt")
                .assertMatches(cluster.transcript().stripTrailing() + "\n");
        assertThat(cluster.urgentTitles()).containsExactly(criticalTitles);
    }
}
