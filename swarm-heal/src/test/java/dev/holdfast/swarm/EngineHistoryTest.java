package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.cluster.KnownManagers;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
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
        past.note(seen(SwarmState.DOCKER_DOWN, ""), "");
        past.note(seen(SwarmState.INACTIVE, ""), "");
        assertThat(past.ever()).isFalse();
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void whoeverWasStaysSoAfterARestart() {
        EngineHistory past = new EngineHistory(StateFolder.in(folder));
        past.note(seen(SwarmState.WORKER, "w1"), "");
        past.note(seen(SwarmState.INACTIVE, ""), "");
        assertThat(past.ever()).isTrue();
        assertThat(new EngineHistory(StateFolder.in(folder)).ever()).isTrue();
    }

    @Test
    void theFolderOfTheEngineIsKnownWhileItIsDown() {
        EngineHistory past = new EngineHistory(StateFolder.in(folder));
        assertThat(past.dataFolder()).isEqualTo("/var/lib/docker");
        past.note(seen(SwarmState.HAS_LEADER, "m1"), "/data/docker");
        past.note(seen(SwarmState.DOCKER_DOWN, ""), "");
        assertThat(new EngineHistory(StateFolder.in(folder)).dataFolder()).isEqualTo("/data/docker");
    }

    @Test
    void aLockedEngineHasNoNodeIdButASwarm() {
        EngineHistory past = new EngineHistory(StateFolder.in(folder));
        past.note(seen(SwarmState.LOCKED, ""), "");
        assertThat(new EngineHistory(StateFolder.in(folder)).ever()).isTrue();
    }

    @Test
    void managersKnownToAnOlderAgentAreProofToo() throws Exception {
        Files.writeString(folder.resolve(KnownManagers.FILE), "{}");
        assertThat(new EngineHistory(StateFolder.in(folder)).ever()).isTrue();
    }

    @Test
    void aStateDirThatCantBeWrittenIsNoReasonToForget() throws Exception {
        EngineHistory past = new EngineHistory(StateFolder.in(Files.writeString(folder.resolve("no-folder"), "")));
        past.note(seen(SwarmState.HAS_LEADER, "m1"), "");
        assertThat(past.ever()).isTrue();
    }
}
