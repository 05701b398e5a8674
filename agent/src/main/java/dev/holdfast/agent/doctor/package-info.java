/** Finds problems of a host and the commands that fix them. The checks are pure; other classes gather the facts. */
@NullMarked
package dev.holdfast.agent.doctor;

import org.jspecify.annotations.NullMarked;
