/**
 * The agent's read-only HTTP server, built on Netty. It serves the status page, the JSON API, health checks and
 * Prometheus metrics. Start reading at {@code HttpApi}, which routes the requests.
 */
@NullMarked
package dev.holdfast.agent.api.http;

import org.jspecify.annotations.NullMarked;
