package dev.holdfast.lab.chaos;

import dev.holdfast.lab.chaos.Step.Verb;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** Generates the recipe of an episode from a seed. Several hosts may have faults at once, but only one each. */
final class Generator {

    private static final List<Verb> LOSSES = List.of(Verb.OFF, Verb.CUT, Verb.UNPLUG, Verb.PAUSE);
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
        generator.episode();
        if (withMesh && generator.chance(30)) {
            generator.breakMesh();
        }
        return List.copyOf(generator.steps);
    }

    /** Adds a mesh fault. It comes last, so that a seed generates the same other faults with and without a mesh. */
    private void breakMesh() {
        steps.add(new Step(Verb.UNTIL, "healthy"));
        steps.add(new Step(pick(List.of(Verb.BREAK_MESH, Verb.FLUSH_FIREWALL))));
        steps.add(new Step(Verb.UNTIL, "failover"));
        waitUpTo(18);
    }

    private void episode() {
        if (chance(60)) {
            loseHost();
            return;
        }
        loseQuorum();
        if (chance(25)) {
            steps.add(new Step(Verb.UNTIL, "whole"));
            loseQuorum();
        }
    }

    private void loseHost() {
        String host = pick(ChaosCluster.HOSTS);
        inject(pick(LOSSES), host);
        if (chance(60)) {
            steps.add(new Step(Verb.UNTIL, "down", host));
        }
        interfere(random.nextInt(1, 4));
        repairAll();
        if (chance(25)) {
            waitUpTo(10);
            inject(pick(LOSSES), host);
            repairAll();
        }
    }

    private void loseQuorum() {
        List<String> lost = new ArrayList<>(ChaosCluster.MANAGERS);
        lost.remove(pick(lost));
        steps.add(new Step(Verb.CATALOG, pick(lost)));
        lost.forEach(host -> inject(pick(LOSSES), host));
        steps.add(new Step(Verb.UNTIL, "force"));
        if (chance(67)) {
            steps.add(new Step(Verb.UNTIL, pick(List.of("restart-docker", "activate"))));
        }
        interfere(random.nextInt(3));
        repairAll();
    }

    private void interfere(int times) {
        for (int i = 0; i < times; i++) {
            waitUpTo(10);
            if (chance(30)) {
                steps.add(new Step(Verb.DEPLOY));
            } else {
                List<String> intact = new ArrayList<>(ChaosCluster.HOSTS);
                intact.removeAll(repairs.keySet());
                inject(pick(chance(30) ? LOSSES : LESSER_FAULTS), pick(intact));
            }
        }
    }

    private void inject(Verb fault, String host) {
        steps.add(new Step(fault, host));
        fault.repair().ifPresent(repair -> repairs.put(host, repair));
    }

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
