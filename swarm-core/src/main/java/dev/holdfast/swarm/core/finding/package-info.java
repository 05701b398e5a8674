/** What is wrong, and what to do about it. Status, page, doctor, test and metrics are views of these findings. */
@NullMarked
package dev.holdfast.swarm.core.finding;

import org.jspecify.annotations.NullMarked;
