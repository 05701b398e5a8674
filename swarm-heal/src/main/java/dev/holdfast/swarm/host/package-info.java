/** What healing needs from this host: its clock, its addresses and the state folder. */
@NullMarked
package dev.holdfast.swarm.host;

import org.jspecify.annotations.NullMarked;
