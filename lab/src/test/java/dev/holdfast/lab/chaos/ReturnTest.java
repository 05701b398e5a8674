package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.EndToEnd;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.shop.FailoverTool;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests hosts that return after Swarm has marked them Down, using the shop application of the chaos soak test. */
@EndToEnd
@Tag("soak")
@Order(1)
class ReturnTest {

    @Test
    void startsNoTaskBesideItsPredecessorAndOnlyWarnsUnderObservePolicy(Lab lab) {
        NamespaceTestbed testbed = new NamespaceTestbed(lab, FailoverTool.HOLDFAST);
        ChaosCluster cluster = new ChaosCluster(lab, testbed);
        Checker checker = new Checker(cluster);
        Nemesis nemesis = new Nemesis(cluster, checker);
        cluster.updateCollectorAtOnce();

        nemesis.run(Step.parse("unplug h1; until down h1; wait 8"));
        checker.awaitHealthy();
        assertNoOverlapOrHarm(checker);

        nemesis.run(Step.parse("cut h4; until down h4; wait 6; deploy; wait 3"));
        checker.awaitHealthy();
        assertNoOverlapOrHarm(checker);
        AgentProcess agent = testbed.machines().agent(testbed.engine("h3"));
        assertThat(agent.problems()).doesNotContain("volume-shared");

        // A stopped process outlasts its grace period, so the overlap is certain on a busy machine too.
        Engine worker = cluster.engine("h4");
        agent.command("set", "policy", "observe");
        worker.docker("kill", "--signal=STOP", worker.docker("ps", "--quiet", "--filter=name=collector"));
        worker.host().link().cut();
        awaitMessage(cluster, false, "When h4 returns, two tasks may share a volume");
        worker.host().link().restore();
        // The tense depends on whether the old container is still running when the alert is sent.
        awaitMessage(cluster, true, "of shop_collector (are running on|used) the same volume");
        assertThat(checker.findHarm()).isNotEmpty();
    }

    @Test
    void startsNoTaskBesideOneThatSwarmHasEvicted(Lab lab) {
        ChaosCluster cluster = new ChaosCluster(lab, new NamespaceTestbed(lab, FailoverTool.HOLDFAST));
        Checker checker = new Checker(cluster);
        Engine manager = cluster.engine("h1");
        manager.docker("service", "update", "--detach", "--constraint-add=node.labels.evict!=yes", "shop_postgres");
        checker.awaitHealthy();

        manager.docker("kill", "--signal=STOP", manager.docker("ps", "--quiet", "--filter=name=postgres"));
        manager.docker("node", "update", "--label-add=evict=yes", "h1");
        new Nemesis(cluster, checker).run(Step.parse("wait 2"));
        manager.docker("node", "update", "--label-rm=evict", "h1");

        checker.awaitHealthy();
        assertNoOverlapOrHarm(checker);
    }

    /** PostgreSQL's lock makes an overlap harmless, but these tests are about preventing it. */
    private static void assertNoOverlapOrHarm(Checker checker) {
        assertThat(checker.findOverlaps()).isEmpty();
        assertThat(checker.findHarm()).isEmpty();
    }

    /** Depending on what else is due, the sentence is the title or a line of the text. */
    private static void awaitMessage(ChaosCluster cluster, boolean mustBeCritical, String regex) {
        Pattern pattern = Pattern.compile(regex);
        waitFor("the message " + regex)
                .until(() -> cluster.messages.stream()
                        .map(ChaosCluster.Delivery::message)
                        .anyMatch(message -> (message.critical() || !mustBeCritical)
                                && pattern.asPredicate().test(message.title() + message.text())));
    }
}
