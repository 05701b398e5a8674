package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class SavedJoinTokensTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(StateDirectory.class);
    private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();

    @TempDir
    Path directory;

    @BeforeEach
    void captureWarnings() {
        warnings.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(warnings);
    }

    @AfterEach
    void stopCapturing() {
        logger.detachAppender(warnings);
        logger.setLevel(null);
    }

    @Test
    void warnsOnceEachTimeTheFileIsDamaged() throws IOException {
        StateDirectory state = StateDirectory.in(directory);
        Path file = directory.resolve(SavedJoinTokens.FILE);
        JoinTokens tokens = new JoinTokens(new Secret("SWMTKN-worker"), new Secret("SWMTKN-manager"));

        Files.writeString(file, "damaged");
        assertThat(SavedJoinTokens.load(state)).isEmpty();
        assertThat(SavedJoinTokens.load(state)).isEmpty();
        assertThat(warnings.list).hasSize(1);

        state.save(SavedJoinTokens.FILE, tokens);
        assertThat(SavedJoinTokens.load(state)).contains(tokens);
        Files.writeString(file, "damaged again");
        assertThat(SavedJoinTokens.load(state)).isEmpty();
        assertThat(warnings.list).hasSize(2);
    }
}
