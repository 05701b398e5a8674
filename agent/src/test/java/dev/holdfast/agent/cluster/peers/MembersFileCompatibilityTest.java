package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Freezes the state file in which {@link Membership} saves the cluster's members and settings, so that an upgraded
 * agent can still read it. The file contains hashes of the cluster tokens, so this also freezes their derivation.
 */
class MembersFileCompatibilityTest {
    private static final String FILE_NAME = "members";
    private static final GoldenFile GOLDEN = new GoldenFile(FILE_NAME);
    private static final ClusterSecret RETIRED_TOKEN = ClusterSecret.parse("a retired token that is long enough");
    private static final ClusterSecret CURRENT_TOKEN = ClusterSecret.parse("the current token, which is long enough");

    @Test
    void writesAndReadsGoldenFile(@TempDir Path writerDir, @TempDir Path readerDir) throws IOException {
        Membership writer = new Membership(() -> StateDirectory.in(writerDir), () -> ManagerOnlySettingsTest.NO_SWARM);
        // Rotate the token, so that the file also lists a retired one.
        writer.open(cluster(CURRENT_TOKEN, RETIRED_TOKEN));
        writer.open(cluster(CURRENT_TOKEN));
        assertThat(writer.rebuildIfTokenRetired()).isTrue();
        writer.merge("cube01", SampleMessages.memberList(), Set.of());
        GOLDEN.assertMatches(Files.readString(writerDir.resolve(FILE_NAME)));

        Files.writeString(readerDir.resolve(FILE_NAME), GOLDEN.read());
        Membership reader = new Membership(() -> StateDirectory.in(readerDir), () -> ManagerOnlySettingsTest.NO_SWARM);
        assertThat(reader.loadFor(cluster(CURRENT_TOKEN))).isEqualTo(SampleMessages.memberList());
    }

    private static ClusterIdentity cluster(ClusterSecret... secrets) {
        return new ClusterIdentity(List.of(secrets), Set.of(InetAddress.ofLiteral("10.0.0.70")), Set.of());
    }
}
