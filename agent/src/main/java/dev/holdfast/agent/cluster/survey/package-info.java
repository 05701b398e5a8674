/**
 * Inspects the host and its network without changing anything. {@code HostSurvey} is the place to start: it supplies
 * the defaults for {@code holdfast init} and {@code join}, and detects conflicts with other routers before a VIP is set
 * up. {@code ContainerSetup} checks the options of the container that Holdfast runs in.
 */
@NullMarked
package dev.holdfast.agent.cluster.survey;

import org.jspecify.annotations.NullMarked;
