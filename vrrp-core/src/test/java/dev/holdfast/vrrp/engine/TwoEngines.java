package dev.holdfast.vrrp.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/**
 * A base class for tests with two engines, on hosts 11 and 12 of a {@link TestNet} that also has a host 13. The events
 * of both engines are recorded.
 */
@Tag("e2e")
abstract class TwoEngines {
    static final Duration TENTH = Duration.ofMillis(100);

    final RecordingListener first = new RecordingListener();
    final RecordingListener second = new RecordingListener();
    TestNet net;
    VrrpEngine one;
    VrrpEngine two;

    @BeforeEach
    void startHosts() {
        TestNet.assumePossible();
        net = new TestNet(11, 12, 13);
        prepare(net);
        one = net.engine(11, first);
        two = net.engine(12, second);
    }

    /** Sets up the hosts before the engines start. */
    void prepare(TestNet hosts) {}

    @AfterEach
    void stopHosts() {
        if (net != null) {
            one.close();
            two.close();
            net.close();
        }
    }

    /** Returns the status of the engine's first instance. */
    static InstanceStatus status(VrrpEngine engine) {
        return engine.status().join().getFirst();
    }

    /** Waits until all instances of an engine are in a state. */
    static void awaitState(VrrpEngine engine, VrrpState state) {
        await().pollInterval(Duration.ofMillis(5))
                .untilAsserted(() -> assertThat(engine.status().join())
                        .allSatisfy(status -> assertThat(status.state()).isEqualTo(state)));
    }
}
