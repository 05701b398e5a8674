package dev.holdfast.agent.runtime.text;

import dev.holdfast.agent.findings.FindingCode;
import java.util.Optional;

/**
 * Locates the runbook of a finding. Every agent serves the runbooks of its own version, so that they are available
 * during an outage and on a network without internet access.
 */
public final class Runbooks {
    /** The path of the runbooks on the agent's HTTP port. */
    public static final String PATH = "/runbooks";

    /** The link to the runbook for a host that has joined, or a setting that has changed. */
    public static final String CLUSTER_CHANGED = PATH + "#cluster-changed";

    private Runbooks() {}

    /** Returns the link to a finding's runbook, relative to the agent's HTTP port. Notes have no runbook. */
    public static Optional<String> linkFor(FindingCode code) {
        return code.severity() == FindingCode.Severity.NOTE ? Optional.empty() : Optional.of(PATH + "#" + code.label());
    }
}
