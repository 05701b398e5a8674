/** The engine's event loop, with its clock, timers and scheduling policy. */
@NullMarked
package dev.holdfast.vrrp.engine.loop;

import org.jspecify.annotations.NullMarked;
