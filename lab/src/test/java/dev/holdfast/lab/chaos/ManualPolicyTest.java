package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.AlertReceiver;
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
        waitFor("only the policy to prevent a forced recovery", LIMIT)
                .until(() -> agent.metric("holdfast_swarm_recovery_plan", "plan", "would-force") == 1);
        holdsFor("no forced recovery", Duration.ofSeconds(15), () -> survivor.forceCalls() == 0);
        cluster.note(agent.command("status") + agent.command("status", "localhost"));

        cluster.note(agent.command(LIMIT, "heal", "now", "--yes"));
        waitFor("the recovery to restart Docker", LIMIT)
                .until(() -> agent.metric("holdfast_swarm_service_repairs_total", "action", "restart-docker") == 1);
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
            waitFor("the policy on " + engine.host(), LIMIT)
                    .until(() -> testbed.machines().agent(engine).command("get", "policy"), equalTo("guarded\n"));
        }
    }

    private static AlertReceiver.Message awaitMessage(ChaosCluster cluster, String phrase) {
        return waitFor("a notification with \"" + phrase + "\"", LIMIT)
                .until(
                        () -> cluster.messages.stream()
                                .map(ChaosCluster.Delivery::message)
                                .filter(message -> (message.title() + message.text()).contains(phrase))
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }
}
