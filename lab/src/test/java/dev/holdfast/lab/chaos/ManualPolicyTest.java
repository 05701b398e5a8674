package dev.holdfast.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.Await;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.EndToEnd;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.shop.FailoverTool;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takes a cluster that was created with {@code holdfast init --policy manual} through a quorum loss. */
@EndToEnd
@Tag("soak")
class ManualPolicyTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @Test
    void alertsAndWaitsForOperatorAndThenRecoversCompletely(Lab lab) {
        NamespaceTestbed testbed = new NamespaceTestbed(lab, FailoverTool.HOLDFAST, "--policy", "manual");
        ChaosCluster cluster = new ChaosCluster(lab, testbed);
        Checker checker = new Checker(cluster);
        Dockerd survivor = testbed.engine("h3");
        AgentProcess agent = testbed.machines().agent(survivor);
        for (Dockerd engine : testbed.engines()) {
            assertThat(testbed.machines().agent(engine).command("get", "policy"))
                    .isEqualTo("manual\n");
        }
        assertThat(agent.command("whatif", "--lose", "h1,h2").lines().map(String::strip))
                .contains(
                        "Holdfast does not recover the quorum automatically, because the policy on h3 is manual."
                                + " It raises a critical alert and waits for you to run sudo holdfast heal now on a surviving manager.");
        // Losing the catalog makes a forced recovery worthwhile, so the guarded policy would not wait for the hosts.
        new Nemesis(cluster, checker).run(Step.parse("catalog h2"));

        List<Dockerd> lost = List.of(testbed.engine("h1"), testbed.engine("h2"));
        testbed.machines().powerOff(lost);

        AlertReceiver.Message alert = awaitMessage(cluster, "heal now");
        assertThat(alert.critical()).isTrue();
        assertThat(alert.text().lines())
                .contains(
                        "The Swarm has no leader. Running containers are not affected, but Swarm cannot start or reschedule tasks."
                                + " The tasks of the lost hosts are not replaced."
                                + " Holdfast will not force a new cluster by itself, because the policy on h3 is manual.",
                        "Action: Forcing a new cluster restarts Docker and its containers. If the other managers are really down, and not just isolated by a network partition,"
                                + " force one:",
                        "Action: sudo holdfast heal now   # on h3");
        Await.until(
                "only the policy to prevent a forced recovery",
                LIMIT,
                () -> agent.metric("holdfast_swarm_recovery_plan", "plan", "would-force") == 1);
        Await.holdsFor("no forced recovery", Duration.ofSeconds(15), () -> survivor.forceCalls() == 0);
        cluster.note(agent.command("status") + agent.command("status", "localhost"));

        cluster.note(agent.command(LIMIT, "heal", "now", "--yes"));
        Await.until(
                "the recovery to restart Docker",
                LIMIT,
                () -> agent.metric("holdfast_swarm_service_repairs_total", "action", "restart-docker") == 1);
        testbed.machines().powerOn(lost);

        checker.awaitHealthy();
        awaitMessage(cluster, "reachable again");
        assertThat(checker.findHarm()).isEmpty();
        assertThat(checker.findOverlaps()).isEmpty();
        assertThat(testbed.engines().stream().mapToLong(Dockerd::forceCalls).sum())
                .isOne();

        // Unlike a policy in each host's file, the one from init can still be changed for the whole cluster.
        agent.command("set", "policy", "guarded");
        for (Dockerd engine : testbed.engines()) {
            Await.untilEqual(
                    "the policy on " + engine.host(),
                    LIMIT,
                    () -> testbed.machines().agent(engine).command("get", "policy"),
                    "guarded\n");
        }
    }

    private static AlertReceiver.Message awaitMessage(ChaosCluster cluster, String phrase) {
        return Await.value(
                "a notification with \"" + phrase + "\"",
                LIMIT,
                () -> cluster.messages.stream()
                        .map(ChaosCluster.Delivery::message)
                        .filter(message -> (message.title() + message.text()).contains(phrase))
                        .findFirst()
                        .orElse(null));
    }
}
