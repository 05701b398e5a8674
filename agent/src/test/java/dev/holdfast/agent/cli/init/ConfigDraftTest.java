package dev.holdfast.agent.cli.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.peer.ClusterSecret;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigDraftTest {
    @Test
    void reportsErrorWithoutWarningAboutUnwrittenSecretFile(@TempDir Path directory) throws IOException {
        String text = """
                holdfast.vrrp.instances.VI_1 { interface = eth0, virtual-router-id = 70, addresses = ["10.0.0.70/24"] }
                holdfast.swarm.docker-host = "tcp://127.0.0.1:2375"
                """;
        try (ConfigDraft draft = new ConfigDraft(directory.resolve("environment.conf"), text)) {
            draft.setSecret(ClusterSecret.random());

            assertThatThrownBy(draft::check).isInstanceOfSatisfying(ConfigException.class, e -> {
                assertThat(e).hasMessageContaining("docker-host");
                assertThat(e.warnings()).noneMatch(warning -> warning.hasKeySuffix("peers.secret.file"));
            });
        }
    }
}
