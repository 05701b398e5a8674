/** What healing would do after a loss: the real rule and the real gate, on a world without it. */
@NullMarked
package dev.holdfast.swarm.core.whatif;

import org.jspecify.annotations.NullMarked;
