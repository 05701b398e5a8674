package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Scenarios in which the leader fails while the other managers keep the quorum, so no agent may force a new cluster.
 */
enum LeaderLoss implements SwarmTrial.Scenario {
    /** The leader's link drops all traffic without losing carrier. */
    CUT("leader's host silently cut") {
        @Override
        void fail(SwarmTrial trial, Dockerd leader) {
            leader.host().link().cut();
        }

        @Override
        void undo(SwarmTrial trial, Dockerd leader) {
            leader.host().link().restore();
        }
    },
    /** Docker dies, while the host and its agent keep running. */
    KILLED("leader's engine killed") {
        @Override
        void fail(SwarmTrial trial, Dockerd leader) {
            leader.kill();
        }

        @Override
        void undo(SwarmTrial trial, Dockerd leader) {
            leader.restart(trial.lab());
        }
    },
    /** Docker dies, and is back within seconds. */
    RESTARTED("leader's engine restarted") {
        @Override
        void fail(SwarmTrial trial, Dockerd leader) {
            leader.restart(trial.lab());
        }

        @Override
        void undo(SwarmTrial trial, Dockerd leader) {}
    },
    /** Docker and the agent are frozen with their connections open, as on a suspended virtual machine. */
    PAUSED("leader's host paused for 60 s") {
        @Override
        void fail(SwarmTrial trial, Dockerd leader) {
            trial.agent(leader).process().signalAll("STOP");
            leader.pause();
        }

        @Override
        void undo(SwarmTrial trial, Dockerd leader) {
            leader.resume();
            trial.agent(leader).process().signalAll("CONT");
        }

        @Override
        Duration minimumDuration() {
            return Duration.ofSeconds(60);
        }
    };

    final String text;

    LeaderLoss(String text) {
        this.text = text;
    }

    abstract void fail(SwarmTrial trial, Dockerd leader);

    abstract void undo(SwarmTrial trial, Dockerd leader);

    /** Returns the minimum duration of the fault. */
    Duration minimumDuration() {
        return Duration.ZERO;
    }

    @Override
    public void run(SwarmTrial trial) {
        inject(trial);
        trial.assertForces(0);
    }

    /** Injects the fault once, waits for a new leader, repairs the fault, and waits for all managers to return. */
    void inject(SwarmTrial trial) {
        Dockerd leader = trial.cluster().awaitAllManagers(Polling.LIMIT);
        List<Dockerd> others = trial.managersExcept(List.of(leader));
        Instant injectedAt = Instant.now();
        fail(trial, leader);
        SwarmCluster.awaitLeader(this == RESTARTED ? trial.managers() : others, Polling.LIMIT);
        trial.took("leader", injectedAt);
        createServiceDuringFault(
                this == RESTARTED ? trial.managers() : others, "made-meanwhile-" + injectedAt.toEpochMilli());
        trial.waitOutDelay();
        Duration left = minimumDuration().minus(Duration.between(injectedAt, Instant.now()));
        if (left.isPositive()) {
            SwarmTrial.pass(left);
        }
        Instant undone = Instant.now();
        undo(trial, leader);
        trial.assertRecovered(undone);
    }

    /**
     * Creates a service with retries, because a newly elected leader may lose its leadership before it stores the
     * service.
     */
    private static void createServiceDuringFault(List<Dockerd> managers, String name) {
        waitFor("a leader to accept " + name).until(() -> {
            Dockerd leader = SwarmCluster.awaitLeader(managers, Polling.LIMIT);
            try {
                Swarm.createService(leader, name, 1);
                return true;
            } catch (LabException | ConditionTimeoutException e) {
                return Swarm.services(leader).contains(name);
            }
        });
    }
}
