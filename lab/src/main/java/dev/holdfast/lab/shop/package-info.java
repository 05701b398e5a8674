/**
 * A small shop with real data on a real Swarm, and what its clients lose when hosts fail.
 */
@NullMarked
package dev.holdfast.lab.shop;

import org.jspecify.annotations.NullMarked;
