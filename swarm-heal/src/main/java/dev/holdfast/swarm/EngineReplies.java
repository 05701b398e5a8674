package dev.holdfast.swarm;

import java.util.List;

/**
 * One poll of the engine: the raw answers, not yet classified.
 *
 * @param info {@code GET /info}
 * @param nodes {@code GET /nodes}, which only a swarm with a leader answers
 */
public record EngineReplies(ApiReply<EngineInfo> info, ApiReply<List<SwarmNode>> nodes) {}
