package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Finding;

/**
 * A problem that some host has announced to a receiver, and that no host has resolved yet.
 *
 * @param id the {@linkplain Problem#id ID} of the problem
 * @param finding the finding, as far as the alert has recorded it
 * @param sender the host that sent the notification
 */
public record OpenAlert(String id, Finding finding, String sender) {}
