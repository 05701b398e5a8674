/** Finds problems of a host and the commands that fix them. It changes nothing on the host. */
@NullMarked
package dev.holdfast.agent.doctor;

import org.jspecify.annotations.NullMarked;
