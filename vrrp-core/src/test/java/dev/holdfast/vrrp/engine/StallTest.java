package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what an engine does first when it resumes after a stall. */
@Timeout(120)
class StallTest extends TwoEngines {
    private static final String VIP = "10.77.0.100";

    @TempDir
    private Path directory;

    /** Blocks the engine's event loop until the condition holds. */
    private static void stallUntil(VrrpEngine engine, Callable<Boolean> happened) {
        CountDownLatch over = new CountDownLatch(1);
        CompletableFuture<Void> stall = engine.run(() -> {
            try {
                over.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        try {
            await().pollInterval(Duration.ofMillis(5)).until(happened);
        } finally {
            over.countDown();
            stall.join();
        }
    }

    @Test
    void stalledMasterReleasesAddressBeforeAdvertising() {
        Engines.apply(one, List.of(spec().priority(200).noPreempt().v3(TENTH).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().priority(100).noPreempt().v3(TENTH).build()))
                .join();
        await().until(() -> status(two).advertisementsReceived() > 0);

        stallUntil(one, () -> status(two).state() == VrrpState.MASTER && net.hasAddress(12, VIP));
        long heardByTwo = status(two).advertisementsReceived();

        awaitState(one, VrrpState.BACKUP);
        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(first.transitions.getLast().reason()).isEqualTo(TransitionReason.STALLED);
        await().during(Duration.ofMillis(600)).until(() -> status(one).state() == VrrpState.BACKUP);
        assertThat(status(two))
                .returns(VrrpState.MASTER, InstanceStatus::state)
                .returns(heardByTwo, InstanceStatus::advertisementsReceived);
        assertThat(second.transitions).hasSize(2);
        assertThat(first.errors).isEmpty();
    }

    @Test
    void stalledBackupListensBeforeTakingOver() {
        Engines.apply(one, List.of(spec().priority(200).v3(TENTH).build())).join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().priority(100).v3(TENTH).build())).join();
        await().until(() -> status(two).advertisementsReceived() > 0);
        long sent = status(one).advertisementsSent();
        stallUntil(two, () -> status(one).advertisementsSent() > sent + 8);
        await().during(Duration.ofMillis(600)).until(() -> status(two).state() == VrrpState.BACKUP);
        assertThat(second.transitions).hasSize(1);
    }

    @Test
    void restoresAndExplainsAddressThatExpiredInShortStall() {
        Engines.apply(
                        one,
                        List.of(spec().v3(Duration.ofSeconds(1))
                                .vipLifetime(Duration.ofSeconds(1))
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        stallUntil(one, () -> !net.hasAddress(11, VIP));
        await().until(() -> net.hasAddress(11, VIP));
        assertThat(first.transitions).hasSize(2);
        assertThat(first.errors).singleElement().asString().contains("expired on eth0 while MASTER");
    }

    @Test
    void resumedProcessListensFirst() throws IOException {
        Path log = directory.resolve("log");
        one.close();
        Process stopped = EngineProcess.start(net, 11, log, 200, 100);
        await().until(() -> net.hasAddress(11, VIP));
        Engines.apply(two, List.of(spec().priority(100).v3(TENTH).build())).join();
        await().until(() -> status(two).advertisementsReceived() > 0);
        TestNet.run("kill -STOP " + stopped.pid());
        awaitState(two, VrrpState.MASTER);
        await().until(() -> !net.hasAddress(11, VIP));
        TestNet.run("kill -CONT " + stopped.pid());
        await().until(() -> Files.readString(log).contains("reason=STALLED"));
        // It then preempts as configured, so its first advertisement after the stall is that of a new MASTER.
        awaitState(two, VrrpState.BACKUP);
        await().until(() -> Files.readString(log).contains("reason=PREEMPTED_LOWER_PRIORITY"));
        assertThat(second.transitions.getLast().reason()).isEqualTo(TransitionReason.HIGHER_PRIORITY);
    }
}
