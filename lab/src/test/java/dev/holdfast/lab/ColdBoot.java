package dev.holdfast.lab;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Scenarios in which all hosts lose power and then boot again. */
enum ColdBoot implements SwarmTrial.Scenario {
    /** All hosts boot at the same time, and elect a leader. */
    TOGETHER("cold boot, all at once") {
        @Override
        void powerOn(SwarmTrial trial) {
            Instant on = Instant.now();
            trial.powerOn(trial.managers());
            SwarmCluster.awaitLeader(trial.managers(), SwarmTrial.RAFT);
            trial.took("leader", on);
            assertRecovered(trial, on, 0);
        }
    },
    /** The last host boots a minute before the others, and must not conclude that they are lost. */
    ONE_FIRST("cold boot, the last host 60 s before the others") {
        @Override
        void powerOn(SwarmTrial trial) {
            trial.powerOn(List.of(trial.managers().getLast()));
            SwarmTrial.pass(LATER);
            trial.assertForces(0);
            Instant on = Instant.now();
            trial.powerOn(trial.managersExcept(List.of(trial.managers().getLast())));
            assertRecovered(trial, on, 0);
        }
    },
    /** The hosts boot in reverse order, 20 s apart. */
    ONE_BY_ONE("cold boot, one by one each 20 s, the last host first") {
        @Override
        void powerOn(SwarmTrial trial) {
            Instant on = Instant.now();
            for (Dockerd engine : trial.managers().reversed()) {
                on = Instant.now();
                trial.powerOn(List.of(engine));
                SwarmTrial.pass(Duration.ofSeconds(20));
            }
            assertRecovered(trial, on, 0);
        }
    },
    /** Only the last host boots, and it recovers the Swarm. */
    OTHERS_NEVER("cold boot, the others do not come") {
        @Override
        void powerOn(SwarmTrial trial) {
            Dockerd only = trial.managers().getLast();
            Instant on = Instant.now();
            trial.powerOn(List.of(only));
            SwarmCluster.awaitLeader(List.of(only), trial.bootLimit());
            trial.took("healed", on);
            trial.assertKept(only);
            trial.waitOutDelay();
            trial.assertForces(1);
        }
    };

    private static final Duration LATER = Duration.ofSeconds(60);

    final String text;

    ColdBoot(String text) {
        this.text = text;
    }

    abstract void powerOn(SwarmTrial trial);

    @Override
    public void run(SwarmTrial trial) {
        trial.powerOff();
        powerOn(trial);
    }

    private static void assertRecovered(SwarmTrial trial, Instant since, long forces) {
        trial.assertRecovered(since);
        trial.waitOutDelay();
        trial.assertForces(forces);
    }
}
