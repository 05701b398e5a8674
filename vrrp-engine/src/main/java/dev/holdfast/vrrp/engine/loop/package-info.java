/** The event loop, its clock and its deadlines. */
@NullMarked
package dev.holdfast.vrrp.engine.loop;

import org.jspecify.annotations.NullMarked;
