/** What the running agent does for each command of the control socket. */
@NullMarked
package dev.holdfast.agent.commands;

import org.jspecify.annotations.NullMarked;
