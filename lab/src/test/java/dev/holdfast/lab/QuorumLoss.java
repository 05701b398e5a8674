package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Scenarios in which the Swarm loses its leader and its quorum, and must be recovered exactly once. The constants
 * differ in how the lost managers return.
 */
enum QuorumLoss implements SwarmTrial.Scenario {
    /** Each manager returns after the previous one has rejoined. */
    ONE_BY_ONE("one by one"),
    /**
     * The managers return 20 s apart, with the former leader last. The scenario cannot wait for each one to rejoin,
     * because a node that only knows the former leader contacts no other manager, and waits for it.
     */
    FORMER_LEADER_LAST("each 20 s, the former leader last"),
    /** All managers return at the same time. */
    AT_ONCE("at once");

    private static final Duration APART = Duration.ofSeconds(20);
    /** Docker stops its tasks before it responds to the force call, and some trials slow down every call. */
    private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(6);

    final String text;

    QuorumLoss(String text) {
        this.text = text;
    }

    /** Returns the smallest number of managers whose loss breaks the quorum. */
    static int lost(int managers) {
        return (managers + 1) / 2;
    }

    @Override
    public void run(SwarmTrial trial) {
        List<Dockerd> lost = trial.managers().subList(0, lost(trial.managers().size()));
        Dockerd survivor = loseAndRecover(trial, lost);
        trial.assertForces(1);
        Instant back = comeBack(lost, survivor);
        trial.assertRecovered(back);
        trial.waitOutDelay();
        trial.assertForces(1);
    }

    /** Isolates the managers, waits until the first survivor has recovered the Swarm, and returns that survivor. */
    static Dockerd loseAndRecover(SwarmTrial trial, List<Dockerd> lost) {
        Dockerd survivor = trial.managersExcept(lost).getFirst();
        Instant cut = Instant.now();
        lost.forEach(engine -> engine.host().link().cut());
        awaitRecovery(trial, survivor, cut);
        return survivor;
    }

    /**
     * Waits until the recovery is complete. If the second of two managers returns earlier, the restart of Docker may be
     * left to the operator.
     */
    static void awaitEndOfRecovery(SwarmTrial trial, Dockerd survivor, Instant since, Duration limit) {
        waitFor("the end of the recovery", limit)
                .until(() -> trial.logged(survivor, since, line -> line.contains("quorum recovered"))
                        .isPresent());
    }

    /** Waits until the survivor has recovered the Swarm, and adds the time that it took to the report. */
    static void awaitRecovery(SwarmTrial trial, Dockerd survivor, Instant since) {
        // Start measuring when Docker reports the loss, because it takes up to half a minute to notice that its leader
        // is gone and to attempt an election.
        waitFor(survivor.host() + " to notice that it has no leader", SwarmTrial.RAFT)
                .until(() -> trial.logged(survivor, since, line -> line.contains("is now NO_LEADER"))
                                .isPresent()
                        || trial.agent(survivor).swarmStateIs("NO_LEADER"));
        Instant known = Instant.now();
        trial.took("no leader", Duration.between(since, known));
        SwarmCluster.awaitLeader(List.of(survivor), Polling.LIMIT);
        trial.took("recovered after that", known);
        awaitEndOfRecovery(trial, survivor, since, RECOVERY_LIMIT);
        trial.assertKept(survivor);
    }

    private Instant comeBack(List<Dockerd> lost, Dockerd leader) {
        List<Dockerd> order = new ArrayList<>(this == FORMER_LEADER_LAST ? lost.reversed() : lost);
        Instant last = Instant.now();
        for (Dockerd engine : order) {
            last = Instant.now();
            int before = SwarmCluster.reachableManagers(leader);
            engine.host().link().restore();
            switch (this) {
                case ONE_BY_ONE ->
                    waitFor(engine.host() + " to be a manager again", SwarmTrial.REJOIN)
                            .until(() -> SwarmCluster.reachableManagers(leader) > before);
                case FORMER_LEADER_LAST -> SwarmTrial.pass(APART);
                case AT_ONCE -> {}
            }
        }
        return last;
    }
}
