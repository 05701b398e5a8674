/** The status, events and errors that the engine reports. */
@NullMarked
package dev.holdfast.vrrp.engine.status;

import org.jspecify.annotations.NullMarked;
