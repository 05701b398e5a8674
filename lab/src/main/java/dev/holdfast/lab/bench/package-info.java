/**
 * The benchmarks of {@code ./dev bench}, which measure Holdfast and keepalived in turn under the same conditions.
 *
 * <p>Start with {@code Bench}, the entry point, and {@code Suite}, which lists the benchmarks. Each {@code Benchmark}
 * is a small class that returns a {@code Reading} for each of its metrics. A {@code Goal} decides whether a reading is
 * good enough, and {@code Table} and {@code Report} format the results.
 */
@NullMarked
package dev.holdfast.lab.bench;

import org.jspecify.annotations.NullMarked;
