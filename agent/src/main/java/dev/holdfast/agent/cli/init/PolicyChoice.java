package dev.holdfast.agent.cli.init;

import dev.holdfast.swarm.core.config.RecoveryPolicy;
import java.net.InetAddress;
import java.util.Optional;

/**
 * The policy that {@code holdfast init} or a container's environment has chosen for a new configuration.
 *
 * <p>It is written as {@code initial-policy} rather than {@code policy}, because the latter would make this host ignore
 * a later {@code holdfast set policy}.
 */
public record PolicyChoice(RecoveryPolicy policy) {
    private static final String KEY = "swarm.heal.initial-policy";

    private static final String NO_WITNESS = """
            Witness: none (this host has no default gateway)
            Without a witness, Holdfast cannot tell whether a network partition has isolated this host, so it will not force a new cluster.
            To name one, run: sudo holdfast set witnesses ADDRESS
            """;

    /**
     * Adds the policy to the draft. The default is omitted, because the first initial policy that a host publishes
     * becomes the cluster's, and a mere default must not win over another host's explicit choice.
     */
    public void writeTo(ConfigDraft draft) {
        if (policy == RecoveryPolicy.GUARDED) {
            draft.remove(KEY);
        } else {
            draft.set(KEY, policy.label());
        }
    }

    /**
     * Returns the lines that tell the user the policy and the witness.
     *
     * @param gateway this host's default gateway, which is the witness of a new configuration
     */
    public String describe(Optional<InetAddress> gateway) {
        if (policy.forcesAutomatically()) {
            String witness = gateway.map(address -> "Witness: " + address.getHostAddress() + " (the default gateway)\n")
                    .orElse(NO_WITNESS);
            return "Policy: guarded (recovers a lost Swarm quorum automatically)\n" + witness;
        }
        String effect = policy.repairsAutomatically()
                ? "makes the same repairs as guarded, but on quorum loss sends a critical alert and waits for you"
                : "only reports problems, and neither recovers the Swarm nor protects your data";
        return """
                Policy: %s (%s)
                Witness: not needed under this policy
                """.formatted(policy.label(), effect);
    }
}
