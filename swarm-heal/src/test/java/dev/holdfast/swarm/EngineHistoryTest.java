package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.host.StateFolder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host that was once in a Swarm must never be taken for a fresh one. */
class EngineHistoryTest {
    @TempDir
    Path folder;

    private static SwarmSnapshot seen(SwarmState state, String nodeId) {
        return new SwarmSnapshot(state, "", null, nodeId, "", List.of(), List.of(), null, 1);
    }

    @Test
    void aFreshHostWasNeverInASwarm() {
        EngineHistory past = new EngineHistory(StateFolder.in(folder));
        past.update(seen(SwarmState.DOCKER_DOWN, ""), "");
        past.update(seen(SwarmState.INACTIVE, ""), "");
        assertThat(past.everInSwarm()).isFalse();
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void whoeverWasStaysSoAfterARestart() {
        EngineHistory past = new EngineHistory(StateFolder.in(folder));
        past.update(seen(SwarmState.WORKER, "w1"), "");
        past.update(seen(SwarmState.INACTIVE, ""), "");
        assertThat(past.everInSwarm()).isTrue();
        assertThat(new EngineHistory(StateFolder.in(folder)).everInSwarm()).isTrue();
    }

    @Test
    void theFolderOfTheEngineIsKnownWhileItIsDown() {
        EngineHistory past = new EngineHistory(StateFolder.in(folder));
        assertThat(past.dataFolder()).isEqualTo("/var/lib/docker");
        past.update(seen(SwarmState.HAS_LEADER, "m1"), "/data/docker");
        past.update(seen(SwarmState.DOCKER_DOWN, ""), "");
        assertThat(new EngineHistory(StateFolder.in(folder)).dataFolder()).isEqualTo("/data/docker");
    }

    @Test
    void aLockedEngineHasNoNodeIdButASwarm() {
        EngineHistory past = new EngineHistory(StateFolder.in(folder));
        past.update(seen(SwarmState.LOCKED, ""), "");
        assertThat(new EngineHistory(StateFolder.in(folder)).everInSwarm()).isTrue();
    }

    @Test
    void aStateDirThatCantBeWrittenIsNoReasonToForget() throws Exception {
        EngineHistory past = new EngineHistory(StateFolder.in(Files.writeString(folder.resolve("no-folder"), "")));
        past.update(seen(SwarmState.HAS_LEADER, "m1"), "");
        assertThat(past.everInSwarm()).isTrue();
    }
}
