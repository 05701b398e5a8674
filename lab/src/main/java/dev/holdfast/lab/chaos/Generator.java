package dev.holdfast.lab.chaos;

import dev.holdfast.lab.chaos.Step.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Generates random scenarios for the chaos test. A <em>recipe</em> is a list of {@link Step}s, such as "cut h1; wait 8;
 * mend h1", and an <em>episode</em> is one run of a recipe. Several hosts may have faults at once, but only one each.
 */
final class Generator {

    /**
     * The faults that make a whole host unreachable without warning: a power failure, a network that silently drops its
     * frames ({@code CUT}), a pulled cable, which the host notices ({@code UNPLUG}), and a suspended machine.
     */
    private static final List<Verb> HOST_LOSSES = List.of(Verb.OFF, Verb.CUT, Verb.UNPLUG, Verb.PAUSE);
    /** The faults that are graceful, or that affect only one process. */
    private static final List<Verb> LESSER_FAULTS =
            List.of(Verb.SHUTDOWN, Verb.KILL_DOCKER, Verb.RESTART_DOCKER, Verb.KILL_AGENT, Verb.STOP_AGENT);

    private final SplittableRandom random;
    private final List<Step> steps = new ArrayList<>();

    /** The verb that repairs each broken host. */
    private final Map<String, Verb> repairs = new TreeMap<>();

    private Generator(long seed) {
        random = new SplittableRandom(seed);
    }

    /**
     * Generates a recipe. The same arguments always produce the same recipe.
     *
     * @param withMesh whether the hosts have an ingress mesh, in which case the recipe may end with a mesh fault
     */
    static List<Step> recipe(long seed, boolean withMesh) {
        Generator generator = new Generator(seed);
        generator.addScenario();
        if (withMesh && generator.chance(30)) {
            generator.breakMesh();
        }
        return List.copyOf(generator.steps);
    }

    /** Adds a mesh fault. It comes last, so that a seed generates the same other faults with and without a mesh. */
    private void breakMesh() {
        // "healthy" waits until clients are served again too, so that any failover is due to the mesh fault.
        steps.add(new Step(Verb.UNTIL, "healthy"));
        steps.add(new Step(pick(List.of(Verb.BREAK_MESH, Verb.FLUSH_FIREWALL))));
        steps.add(new Step(Verb.UNTIL, "failover"));
        waitUpTo(18);
    }

    /** Adds a partition, the loss of one host, or the loss of the quorum, which sometimes happens twice in a row. */
    private void addScenario() {
        if (chance(25)) {
            partition();
            return;
        }
        if (chance(60)) {
            loseHost();
            return;
        }
        loseQuorum();
        if (chance(25)) {
            // "whole" only waits until Swarm reports all nodes and services as recovered, so the second loss may come
            // before clients are served again.
            steps.add(new Step(Verb.UNTIL, "whole"));
            loseQuorum();
        }
    }

    /**
     * Takes one host out, adds further disturbances, and repairs everything. Sometimes the same host fails again
     * shortly afterward.
     */
    private void loseHost() {
        String host = pick(ChaosCluster.HOSTS);
        inject(pick(HOST_LOSSES), host);
        if (chance(60)) {
            steps.add(new Step(Verb.UNTIL, "down", host));
        }
        interfere(random.nextInt(1, 4));
        repairAll();
        if (chance(25)) {
            waitUpTo(10);
            inject(pick(HOST_LOSSES), host);
            repairAll();
        }
    }

    /** Takes two of the three managers out, and adds further disturbances once the forced recovery has begun. */
    private void loseQuorum() {
        List<String> lost = new ArrayList<>(ChaosCluster.MANAGERS);
        // Remove the survivor from the list.
        lost.remove(pick(lost));
        // First move the catalog service to a manager that will be lost. If no service were down, Holdfast would wait
        // ten minutes for the managers to return before it forced a new cluster.
        steps.add(new Step(Verb.CATALOG, pick(lost)));
        lost.forEach(host -> inject(pick(HOST_LOSSES), host));
        steps.add(new Step(Verb.UNTIL, "force"));
        // Usually wait for a later step of the recovery, so that the disturbances hit different stages of it.
        if (chance(67)) {
            steps.add(new Step(Verb.UNTIL, pick(List.of("restart-docker", "activate"))));
        }
        interfere(random.nextInt(3));
        repairAll();
    }

    /**
     * Leaves one manager with the witness, so that it forces a new cluster beside a majority that is alive. Each side
     * may then deploy, and if both do, the operator chooses one.
     */
    private void partition() {
        List<String> majority = new ArrayList<>(ChaosCluster.MANAGERS);
        String forcing = pick(majority);
        majority.remove(forcing);
        steps.add(new Step(Verb.CATALOG, pick(majority)));
        steps.add(
                new Step(Verb.PARTITION, chance(50) ? List.of(forcing) : List.of(forcing, pick(ChaosCluster.WORKERS))));
        steps.add(new Step(Verb.UNTIL, "force"));
        steps.add(new Step(Verb.UNTIL, "activate"));
        List<String> deploying =
                Stream.of(forcing, pick(majority)).filter(_ -> chance(67)).toList();
        for (String manager : deploying) {
            waitUpTo(10);
            steps.add(new Step(Verb.DEPLOY, manager));
        }
        waitUpTo(18);
        steps.add(new Step(Verb.REUNITE));
        if (deploying.size() == 2) {
            steps.add(new Step(Verb.KEEP, pick(deploying)));
        }
    }

    /** Adds this many disturbances, each of which is a deploy or a fault on a host that has none yet. */
    private void interfere(int times) {
        for (int i = 0; i < times; i++) {
            waitUpTo(10);
            if (chance(30)) {
                steps.add(new Step(Verb.DEPLOY));
            } else {
                List<String> intact = new ArrayList<>(ChaosCluster.HOSTS);
                intact.removeAll(repairs.keySet());
                inject(pick(chance(30) ? HOST_LOSSES : LESSER_FAULTS), pick(intact));
            }
        }
    }

    private void inject(Verb fault, String host) {
        steps.add(new Step(fault, host));
        fault.repair().ifPresent(repair -> repairs.put(host, repair));
    }

    /** Repairs the broken hosts in random order, with random delays. */
    private void repairAll() {
        while (!repairs.isEmpty()) {
            waitUpTo(18);
            Map.Entry<String, Verb> next = pick(List.copyOf(repairs.entrySet()));
            steps.add(new Step(next.getValue(), next.getKey()));
            repairs.remove(next.getKey());
        }
    }

    private void waitUpTo(int seconds) {
        steps.add(new Step(Verb.WAIT, Integer.toString(random.nextInt(seconds + 1))));
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
