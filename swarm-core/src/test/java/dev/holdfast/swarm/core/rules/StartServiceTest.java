package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A force stops the task of a service, which ends with 0 as databases do. Its restart policy does not replace it. */
class StartServiceTest {

    private final ForcedHost host = new ForcedHost();

    private void complete() {
        host.tasks.set(0, ForcedHost.task("t1", "m1", 1, "shutdown", "complete", host.now()));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # circumstance, starts, what is missing afterwards
            none,           1, ^$
            lost container, 1, ^$
            long delay,     1, ^$
            never restart,  0, web 0/1 .healing stopped.*update --force web
            drained,        1, ^$
            another runs,   1, ^$
            another done,   0, web 0/2 .healing stopped
            refused,        3, web 0/1 .healing stopped
            ends later,     0, done
            cancelled,      0, done
            """)
    void alsoTheNextAgentStartsIt(String circumstance, int starts, String missing) {

        host.force(circumstance.equals("cancelled") ? Result.CANCELLED : Result.SUCCESS, 9);
        Instant later = host.now().plusNanos(1);
        switch (circumstance) {
            case "lost container" ->
                host.tasks.add(withoutContainer(ForcedHost.task("next", "m1", 1, "shutdown", "failed", later)));
            case "long delay" -> host.tasks.add(ForcedHost.task("next", "m1", 1, "ready", "waiting", later));
            case "another runs" ->
                host.tasks.add(ForcedHost.task("other", "m1", 2, "running", "running", Instant.EPOCH));
            case "another done" ->
                host.tasks.add(ForcedHost.task("other", "m1", 2, "shutdown", "complete", Instant.EPOCH));
            case "refused" -> host.run(5).result = Result.FAILURE;
            case "drained" -> host.tasks.add(ForcedHost.task("next", "m1", 1, "shutdown", "shutdown", later));
            case "ends later" -> host.run(200);
            default -> {}
        }
        host.web =
                ForcedHost.web(circumstance.startsWith("another") ? 2 : 1, false, circumstance.equals("never restart"));
        complete();
        host.scene.restart();
        assertThat(host.run(400).count(Action.START_SERVICE)).isEqualTo(starts);
        assertThat(String.join("", host.health().missing())).containsPattern(missing);
    }

    @Test
    void startsItOnlyAfterTheRestartOfDocker() {
        host.force();
        complete();
        assertThat(host.run(7).calls()).endsWith("restart-engine; activate host1; start-service web");
    }

    @Test
    void oneWithAVolumeIsPinnedFirst() {
        host.web = ForcedHost.web(1, true, false);
        host.run(1).force().restartDaemon().managers(2, 2);
        complete();
        assertThat(host.plan(Rules.START_SERVICE)).isEqualTo("pin keep-with-data");
    }

    private static SwarmTask withoutContainer(SwarmTask it) {
        return new SwarmTask(
                it.id(),
                it.serviceId(),
                it.nodeId(),
                it.slot(),
                it.desired(),
                it.state(),
                SwarmTask.NO_CONTAINER,
                it.at(),
                it.addresses());
    }
}
