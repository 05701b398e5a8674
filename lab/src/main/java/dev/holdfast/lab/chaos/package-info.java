/**
 * The chaos test, which injects random faults into a real Swarm in the style of Jepsen.
 *
 * <p>Start with {@code ChaosSoak}, the entry point. For each episode, the {@code Generator} creates a recipe, which is
 * a list of {@code Step}s. The {@code Nemesis} runs it on a {@code ChaosCluster}, and the {@code Checker} verifies that
 * the cluster recovered without harming any data.
 */
@NullMarked
package dev.holdfast.lab.chaos;

import org.jspecify.annotations.NullMarked;
