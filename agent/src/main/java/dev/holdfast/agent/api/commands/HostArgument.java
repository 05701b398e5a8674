package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.peer.PeerReply;
import java.util.stream.Collectors;

/** Resolves the host that an operator has named in a command, and explains why it did not carry out a request. */
public final class HostArgument {

    /** The name for the host on which the command runs. */
    public static final String THIS_HOST = "localhost";

    private HostArgument() {}

    /** Returns the agent with this name or IP address, provided that it has delivered a report. */
    public static ClusterReport.Agent requireResponding(ClusterReport cluster, String host) throws ControlException {
        ClusterReport.Agent agent = cluster.agents().stream()
                .filter(candidate -> candidate.name().equalsIgnoreCase(host)
                        || candidate.addresses().contains(host)
                        || (candidate.self() && host.equals(THIS_HOST)))
                .findFirst()
                .orElseThrow(() -> new ControlException("unknown host " + host + "; the cluster's hosts are: "
                        + cluster.agents().stream()
                                .map(ClusterReport.Agent::name)
                                .collect(Collectors.joining(", "))));
        if (!agent.isResponding()) {
            throw new ControlException(
                    host + " is unreachable: " + agent.error().orElse(""));
        }
        return agent;
    }

    static String describeRefusal(String host, PeerReply reply) {
        if (!(reply instanceof PeerReply.Refused refusal)) {
            return host + " may not have received the request: " + reply.describeFailure();
        }
        return refusal.reason().equals(PeerRefusal.UNKNOWN_REQUEST.label())
                ? host + " runs an older version of Holdfast, so upgrade it first"
                : host + " has refused: " + refusal.detail().orElse(refusal.reason());
    }
}
