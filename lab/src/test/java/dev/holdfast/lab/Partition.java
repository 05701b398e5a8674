package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A scenario that splits the network into two sides and then restores it, while all hosts keep running.
 *
 * @param first the number of managers on the first side, starting with {@code m1}
 * @param managers the total number of managers
 * @param witness which sides can still reach the default gateway
 */
record Partition(int first, int managers, Witness witness) implements SwarmTrial.Scenario {
    private static final Duration OBSERVED = Duration.ofSeconds(60);

    /** The sides that can reach the witness. */
    enum Witness {
        WITH_FIRST("with the first side"),
        WITH_SECOND("with the second side"),
        WITH_BOTH("with both"),
        WITH_NEITHER("with neither");

        final String text;

        Witness(String text) {
            this.text = text;
        }

        boolean reaches(int side) {
            return switch (this) {
                case WITH_FIRST -> side == 0;
                case WITH_SECOND -> side == 1;
                case WITH_BOTH -> true;
                case WITH_NEITHER -> false;
            };
        }
    }

    /** Returns the partitions of 2, 3 and 5 managers, each with every position of the witness. */
    static Stream<Partition> all() {
        return Stream.of(Witness.values())
                .flatMap(witness -> Stream.of(
                        new Partition(1, 2, witness), new Partition(1, 3, witness), new Partition(2, 5, witness)));
    }

    @Override
    public String toString() {
        return "partition {%d}|{%d}, witness %s".formatted(first, managers - first, witness.text);
    }

    private int quorum() {
        return managers / 2 + 1;
    }

    private boolean isQuorum(int side) {
        return (side == 0 ? first : managers - first) >= quorum();
    }

    /** Returns the sides that force a new cluster, because they have no quorum but can reach the witness. */
    private List<Integer> healing() {
        return Stream.of(0, 1)
                .filter(side -> !isQuorum(side) && witness.reaches(side))
                .toList();
    }

    /**
     * Returns whether the witness avoids a split-brain, which means that a side only forces if the other has no leader.
     */
    boolean avoidsSplitBrain() {
        return healing().isEmpty()
                || (healing().size() == 1 && !isQuorum(1 - healing().getFirst()));
    }

    @Override
    public void run(SwarmTrial trial) {
        List<List<Dockerd>> sides =
                List.of(trial.managers().subList(0, first), trial.managers().subList(first, managers));
        Instant cut = Instant.now();
        trial.cluster().network().split(List.of(withWitness(trial, sides, 0), withWitness(trial, sides, 1)));
        for (int side : List.of(0, 1)) {
            if (isQuorum(side)) {
                Dockerd leader = SwarmCluster.awaitLeader(sides.get(side), SwarmTrial.RAFT);
                trial.took("leader", cut);
                Swarm.createService(leader, "made-meanwhile-on-side-" + (side + 1), 1);
            }
        }
        for (int side : healing()) {
            Dockerd recoveringManager = sides.get(side).getFirst();
            if (healing().size() == 1) {
                QuorumLoss.awaitRecovery(trial, recoveringManager, cut);
            } else {
                // Both sides recover at about the same time, so the second is done before the test looks at it. A
                // former leader keeps claiming to lead for a while, so wait for its force call first.
                Await.until(
                        recoveringManager.host() + " to be forced",
                        SwarmTrial.RAFT.multipliedBy(2),
                        () -> recoveringManager.forceCalls() == 1);
                SwarmCluster.awaitLeader(List.of(recoveringManager), SwarmTrial.RAFT);
            }
            Swarm.createService(recoveringManager, "made-meanwhile-on-side-" + (side + 1), 1);
        }
        // Let each side that must not force notice that it has no leader, and then wait for its recovery delay.
        for (int side : List.of(0, 1)) {
            if (!isQuorum(side) && !healing().contains(side)) {
                trial.agent(sides.get(side).getFirst()).awaitRefusal("witness-unreachable", SwarmTrial.RAFT);
            }
        }
        trial.waitOutDelay();
        trial.assertForces(healing().size());

        Instant restored = Instant.now();
        trial.cluster().network().restore();
        List<String> made = Stream.of(0, 1)
                .filter(side -> isQuorum(side) || healing().contains(side))
                .map(side -> "made-meanwhile-on-side-" + (side + 1))
                .toList();
        if (avoidsSplitBrain()) {
            trial.assertRecovered(restored);
            assertThat(trial.services())
                    .as("the services that were created during the partition")
                    .containsAll(made);
        } else {
            observe(trial, made);
        }
        trial.waitOutDelay();
        trial.assertForces(healing().size());
    }

    private List<Host> withWitness(SwarmTrial trial, List<List<Dockerd>> sides, int side) {
        List<Host> hosts = new ArrayList<>(SwarmCluster.hosts(sides.get(side)));
        if (witness.reaches(side)) {
            hosts.add(trial.cluster().gateway());
        }
        return hosts;
    }

    /**
     * Records the outcome of a split-brain in the report without asserting it, because the guarded policy makes no
     * guarantee in that case.
     */
    private static void observe(SwarmTrial trial, List<String> made) {
        SwarmTrial.pass(OBSERVED);
        List<Dockerd> leaders = SwarmCluster.leaders(trial.managers());
        List<String> lost = leaders.isEmpty()
                ? List.of()
                : made.stream()
                        .filter(name -> !Swarm.services(leaders.getFirst()).contains(name))
                        .toList();
        trial.remark("the witness misled; " + OBSERVED.toSeconds() + " s after the repair: " + leaders.size()
                + (leaders.size() == 1 ? " leader" : " leaders") + ", lost: " + (lost.isEmpty() ? "nothing" : lost));
    }
}
