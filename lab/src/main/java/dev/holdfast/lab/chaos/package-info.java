/**
 * Random faults on real Docker, in the manner of Jepsen: a {@code Generator} draws recipes, a {@code Nemesis} carries
 * them out, and a {@code Checker} checks the outcome.
 */
@NullMarked
package dev.holdfast.lab.chaos;

import org.jspecify.annotations.NullMarked;
