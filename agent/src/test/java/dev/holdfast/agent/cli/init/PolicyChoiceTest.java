package dev.holdfast.agent.cli.init;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.config.RecoveryPolicy;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PolicyChoiceTest {
    private static final Optional<InetAddress> GATEWAY = Optional.of(InetAddress.ofLiteral("192.168.1.1"));

    @Test
    void namesGatewayAsWitnessUnderGuardedPolicy() {
        assertThat(new PolicyChoice(RecoveryPolicy.GUARDED).describe(GATEWAY)).isEqualTo("""
                Policy: guarded (recovers a lost Swarm quorum automatically)
                Witness: 192.168.1.1 (the default gateway)
                """);
    }

    @Test
    void asksForWitnessIfHostHasNoGateway() {
        assertThat(new PolicyChoice(RecoveryPolicy.GUARDED).describe(Optional.empty()))
                .isEqualTo("""
                Policy: guarded (recovers a lost Swarm quorum automatically)
                Witness: none (this host has no default gateway)
                Without a witness, Holdfast cannot tell whether a network partition has isolated this host, so it will not force a new cluster.
                To name one, run: sudo holdfast set witnesses ADDRESS
                """);
    }

    @Test
    void describesPoliciesWithoutAutomaticRecovery() {
        String rest = """
                Witness: not needed under this policy
                """;

        assertThat(new PolicyChoice(RecoveryPolicy.MANUAL).describe(GATEWAY))
                .isEqualTo(
                        "Policy: manual (makes the same repairs as guarded, but on quorum loss sends a critical alert and waits for you)\n"
                                + rest);
        assertThat(new PolicyChoice(RecoveryPolicy.OBSERVE).describe(GATEWAY))
                .isEqualTo(
                        "Policy: observe (only reports problems, and neither recovers the Swarm nor protects your data)\n"
                                + rest);
    }

    @Test
    void replacesEarlierChoiceAndOmitsDefault() throws IOException {
        try (ConfigDraft draft = new ConfigDraft(Path.of("holdfast.conf"), "holdfast {}")) {
            new PolicyChoice(RecoveryPolicy.OBSERVE).writeTo(draft);
            new PolicyChoice(RecoveryPolicy.MANUAL).writeTo(draft);
            assertThat(draft.text()).isEqualTo("holdfast {}\nholdfast.swarm.heal.initial-policy = \"manual\"\n");

            new PolicyChoice(RecoveryPolicy.GUARDED).writeTo(draft);
            assertThat(draft.text()).isEqualTo("holdfast {}\n");
        }
    }
}
