package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.EngineProxy.Call;
import dev.holdfast.lab.EngineProxy.Interceptor;
import dev.holdfast.lab.EngineProxy.Lost;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Scenarios that kill and restart the recovering agent at each step of a forced recovery. Docker must receive exactly
 * one force call, no matter how much the agent had recorded. The trial needs {@link SwarmTrial.Setup#withProxies}.
 */
enum AgentKilled implements SwarmTrial.Scenario {
    /** The agent has taken over the VIP, and is waiting for the recovery delay to pass. */
    HOLDING("agent killed while it waits") {
        @Override
        void awaitStep(SwarmTrial trial, Dockerd survivor) {
            trial.agent(survivor).process().awaitLine("Entering MASTER STATE", SwarmTrial.RAFT);
        }
    },
    /** The agent has journaled the force call, but the call has not reached Docker. */
    BEFORE_THE_CALL("agent killed right before the call") {
        @Override
        void awaitStep(SwarmTrial trial, Dockerd survivor) {
            Blocker stop = new Blocker(true, Call::isForce);
            trial.proxy(survivor).intercept(stop);
            stop.await();
        }
    },
    /** Docker is processing the force call. */
    DURING_THE_CALL("agent killed during the call") {
        @Override
        void awaitStep(SwarmTrial trial, Dockerd survivor) {
            waitFor("Docker to receive the force call", SwarmTrial.RAFT).until(() -> survivor.forceCalls() == 1);
        }
    },
    /** Docker has completed the force call, but the agent has not received the response. */
    BEFORE_THE_ANSWER("agent killed right before the answer") {
        @Override
        void awaitStep(SwarmTrial trial, Dockerd survivor) {
            Blocker stop = new Blocker(false, Call::isForce);
            trial.proxy(survivor).intercept(stop);
            stop.await();
        }
    },
    /** The agent has received the response, and is verifying the result. */
    VERIFYING("agent killed while it verifies") {
        @Override
        void awaitStep(SwarmTrial trial, Dockerd survivor) {
            // Docker logs the force call before the proxy sees its response, so block the agent's next request, which
            // comes after that response.
            Blocker stop = new Blocker(true, call -> !call.isForce() && survivor.forceCalls() == 1);
            trial.proxy(survivor).intercept(stop);
            stop.await();
        }
    };

    final String text;

    AgentKilled(String text) {
        this.text = text;
    }

    /** Waits until the agent has reached this step, and keeps it there if the proxy can. */
    abstract void awaitStep(SwarmTrial trial, Dockerd survivor);

    /** Blocks the matching calls, so that their responses never reach the agent. */
    private static final class Blocker implements Interceptor {
        private final boolean atRequest;
        private final Predicate<Call> matcher;
        private final CountDownLatch reached = new CountDownLatch(1);
        private final CountDownLatch over = new CountDownLatch(1);

        Blocker(boolean atRequest, Predicate<Call> matcher) {
            this.atRequest = atRequest;
            this.matcher = matcher;
        }

        @Override
        public void request(Call call) throws Lost, InterruptedException {
            if (atRequest) {
                stop(call);
            }
        }

        @Override
        public void response(Call call) throws Lost, InterruptedException {
            if (!atRequest) {
                stop(call);
            }
        }

        private void stop(Call call) throws Lost, InterruptedException {
            if (matcher.test(call)) {
                reached.countDown();
                over.await();
                throw new Lost();
            }
        }

        void await() {
            try {
                if (!reached.await(SwarmTrial.RAFT.multipliedBy(2).toMillis(), TimeUnit.MILLISECONDS)) {
                    throw new LabException("the expected call did not arrive");
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new LabException("interrupted while waiting for a call", e);
            }
        }
    }

    @Override
    public void run(SwarmTrial trial) {
        List<Dockerd> lost =
                trial.managers().subList(0, QuorumLoss.lost(trial.managers().size()));
        Dockerd survivor = trial.managersExcept(lost).getFirst();
        lost.forEach(engine -> engine.host().link().cut());
        awaitStep(trial, survivor);
        trial.agent(survivor).close();
        trial.proxy(survivor).intercept(Interceptor.NONE);
        Instant restarted = Instant.now();
        trial.agent(survivor).restart();
        // A longer timeout would hide an agent that mistakes its own restart for a boot.
        SwarmCluster.awaitLeader(List.of(survivor), SwarmTrial.BOOT_GRACE);
        trial.agent(survivor).awaitSwarmState("HAS_LEADER", SwarmTrial.RAFT);
        trial.took("leads again", restarted);
        trial.assertKept(survivor);
        trial.waitOutDelay();
        assertThat(trial.cluster().forceCalls())
                .as("force calls that engines received")
                .isOne();
        QuorumLoss.awaitEndOfRecovery(trial, survivor, restarted, SwarmTrial.RAFT);
        Instant restored = Instant.now();
        lost.forEach(engine -> engine.host().link().restore());
        trial.assertRecovered(restored);
        assertThat(trial.cluster().forceCalls())
                .as("force calls that engines received")
                .isOne();
    }
}
