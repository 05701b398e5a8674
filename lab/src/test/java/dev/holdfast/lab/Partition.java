package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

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
                waitFor(recoveringManager.host() + " to be forced", SwarmTrial.RAFT.multipliedBy(2))
                        .until(() -> recoveringManager.forceCalls() == 1);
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
            resolveConflict(trial, sides);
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

    /** Asserts that each side keeps its own change until the operator chooses one, here that of the second side. */
    private static void resolveConflict(SwarmTrial trial, List<List<Dockerd>> sides) {
        AgentProcess agent = trial.agent(trial.manager(1));
        waitFor("the alert about the conflict", SwarmTrial.REJOIN)
                .until(() -> agent.cluster()
                        .path("problems")
                        .findValuesAsText("code")
                        .contains("swarm-diverged"));
        trial.waitOutDelay();
        for (int side : List.of(0, 1)) {
            String made = "made-meanwhile-on-side-" + (side + 1);
            waitFor("its side to list " + made, SwarmTrial.RAFT)
                    .until(() -> Swarm.services(sides.get(side).getFirst()).contains(made));
        }
        agent.command(
                SwarmTrial.REJOIN,
                "heal",
                "keep",
                sides.getLast().getFirst().host().name(),
                "--yes");
        trial.assertRecovered(Instant.now());
        assertThat(trial.services()).contains("made-meanwhile-on-side-2").doesNotContain("made-meanwhile-on-side-1");
        trial.remark("both sides were changed, and the operator kept the second");
    }
}
