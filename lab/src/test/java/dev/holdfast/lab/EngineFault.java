package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.EngineProxy.Call;
import dev.holdfast.lab.EngineProxy.Interceptor;
import dev.holdfast.lab.EngineProxy.Lost;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Scenarios in which Docker responds late or not at all on the host that could recover the Swarm. The trial needs
 * {@link SwarmTrial.Setup#withProxies}.
 */
enum EngineFault implements SwarmTrial.Scenario {
    /** The force call succeeds but its response is lost, so the agent has to determine the result itself. */
    ANSWER_LOST("quorum lost, the answer to the force is lost") {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd survivor = survivor(trial);
            trial.proxy(survivor).intercept(new Interceptor() {
                @Override
                public void response(Call call) throws Lost {
                    if (call.isForce()) {
                        throw new Lost();
                    }
                }
            });
            QuorumLoss.loseAndRecover(trial, lost(trial));
            trial.agent(survivor).process().awaitLine("quorum recovered", SwarmTrial.RAFT);
            assertThat(trial.agent(survivor).metric("holdfast_swarm_forced_recoveries_total", "result", "success"))
                    .isOne();
            reconnectLostManagers(trial, 1);
        }
    },
    /** Every response is delayed by three seconds. */
    SLOW("quorum lost, the engine answers 3 s late") {
        @Override
        public void run(SwarmTrial trial) {
            trial.proxy(survivor(trial)).intercept(new Interceptor() {
                @Override
                public void response(Call call) throws InterruptedException {
                    Thread.sleep(Duration.ofSeconds(3));
                }
            });
            Instant cut = Instant.now();
            lost(trial).forEach(engine -> engine.host().link().cut());
            QuorumLoss.awaitRecovery(trial, survivor(trial), cut);
            reconnectLostManagers(trial, 1);
        }
    },
    /** Every third response is lost, possibly including the one to the force call, which must never be repeated. */
    LOSING_SOME("quorum lost, each third answer of the engine is lost") {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd survivor = survivor(trial);
            AtomicInteger calls = new AtomicInteger();
            trial.proxy(survivor).intercept(new Interceptor() {
                @Override
                public void response(Call call) throws Lost {
                    if (calls.incrementAndGet() % 3 == 0) {
                        throw new Lost();
                    }
                }
            });
            Instant cut = Instant.now();
            lost(trial).forEach(engine -> engine.host().link().cut());
            QuorumLoss.awaitRecovery(trial, survivor, cut);
            reconnectLostManagers(trial, 1);
        }
    },
    /** Docker does not respond while the others elect a leader. The agent must not mistake that for a lost quorum. */
    SILENT("leader's host cut, the engine of the next MASTER does not answer") {
        @Override
        public void run(SwarmTrial trial) {
            Dockerd leader = trial.manager(1);
            trial.stopTracking(trial.manager(2));
            trial.proxy(trial.manager(2)).intercept(new Interceptor() {
                @Override
                public void request(Call call) throws InterruptedException {
                    Thread.sleep(Duration.ofMinutes(10));
                }
            });
            Instant cut = leader.host().link().cut();
            SwarmCluster.awaitLeader(trial.managersExcept(List.of(leader)), SwarmTrial.RAFT);
            trial.took("leader", cut);
            waitFor("m2 to be MASTER", SwarmTrial.SOON)
                    .until(() -> trial.manager(2).host().holds(Router.VIP));
            trial.waitOutDelay();
            trial.assertForces(0);
            trial.proxy(trial.manager(2)).intercept(Interceptor.NONE);
            Instant restored = Instant.now();
            leader.host().link().restore();
            trial.assertRecovered(restored);
            trial.assertForces(0);
        }
    };

    final String text;

    EngineFault(String text) {
        this.text = text;
    }

    private static List<Dockerd> lost(SwarmTrial trial) {
        return trial.managers().subList(0, QuorumLoss.lost(trial.managers().size()));
    }

    private static Dockerd survivor(SwarmTrial trial) {
        return trial.managersExcept(lost(trial)).getFirst();
    }

    private static void reconnectLostManagers(SwarmTrial trial, long forces) {
        trial.waitOutDelay();
        Instant restored = Instant.now();
        lost(trial).forEach(engine -> engine.host().link().restore());
        trial.assertRecovered(restored);
        trial.assertForces(forces);
    }
}
