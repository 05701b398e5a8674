/** Inspects the host and its network before a virtual IP is set up, to detect conflicts with other routers. */
@NullMarked
package dev.holdfast.agent.cluster.survey;

import org.jspecify.annotations.NullMarked;
