package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmAdministration.Spec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.loop.Rig;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A Swarm is a list of words: a name of one letter, and its form. The name s is a secret. */
class KeptSpecsTest {
    private static final Question.Dropped WHOLE = new Question.Dropped("c", List.of(), Instant.EPOCH, false);
    private static final Question.Dropped AWAY = new Question.Dropped("c", List.of("m3"), Instant.EPOCH, false);
    private static final Question.Dropped FORCED = new Question.Dropped("c", List.of(), Instant.ofEpochSecond(9), true);

    private final Rig rig = new Rig(new MemoryFiles());
    private KeptSpecs kept = start();
    private String json = "password";

    private KeptSpecs start() {
        return new KeptSpecs(new Ports(
                null,
                null,
                rig.fake(SwarmAdministration.class),
                null,
                null,
                null,
                null,
                null,
                null,
                rig.folder,
                rig.clock,
                null,
                rig));
    }

    @SuppressWarnings("unchecked")
    private String look(Question.Dropped question, String swarm, String... healthy) {
        rig.methods.put("readSpecs", arguments -> {
            Stream.of(swarm.split(" "))
                    .map(word -> new Spec(
                            word.startsWith("s") ? DroppedChange.Kind.SECRET : DroppedChange.Kind.SERVICE,
                            word.substring(0, 1),
                            word,
                            new Secret(json)))
                    .forEach((Consumer<Spec>) arguments[0]);
            return new ApiReply.Ok<>(Set.of(healthy));
        });
        return kept.look(question, rig.loop.world())
                .map(all -> all.stream()
                        .map(one -> one.name() + " " + one.how().label())
                        .collect(Collectors.joining("; ")))
                .text();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # before, until the loss is noticed, meanwhile, the forced copy
            a1 b1, a1 b1, a1 b1,    a1 b1, ''
            a1 b1, a1 b1, a2 c1 s1, a1 b1, b removed; s created; a changed; c created
            a1 b1, a1 b1, a1 b1,    a2 c1, ''
            a1,    a1,    a2,       a2,    ''
            a1,    a1,    a2,       a3,    a changed
            a1,    a2,    a2,       a1,    a changed
            a1,    a2,    a2,       a2,    ''
            a1 s1, a1 s1, a1 s2,    a1 s1, s changed
            a1 s1, a1,    a1 s2,    a1 s1, s changed
            a1,    a1 b1, a1,       a1,    ''
            """)
    void onlyWhatThisSideChangedAndTheCopyLacksIsDropped(
            String before, String unnoticed, String meanwhile, String copy, String dropped) throws IOException {
        look(WHOLE, before);
        look(WHOLE, unnoticed);
        assertThat(rig.folder.read(KeptSpecs.FILE)).isNull();
        look(AWAY, unnoticed);
        kept = start();
        rig.clock.advance(Duration.ofDays(1));
        look(AWAY, meanwhile);
        look(AWAY, copy, "m3");
        kept = start();
        assertThat(look(FORCED, copy, "m3")).isEqualTo(dropped);
        kept = start();
        assertThat(look(FORCED, copy, "m3")).isEqualTo(dropped);
        assertThat(look(FORCED, meanwhile.replaceAll("s.", "s9"), "m3")).isEmpty();
        assertThat(rig.folder.read(KeptSpecs.FILE)).isNull();
    }

    @Test
    void aReturnWithoutAForceLeavesNothing() throws IOException {
        look(AWAY, "a1");
        assertThat(rig.folder.read(KeptSpecs.FILE)).isNotNull();
        assertThat(look(WHOLE, "a1", "m3")).isEmpty();
        assertThat(rig.folder.read(KeptSpecs.FILE)).isNull();
    }

    @Test
    void whatIsTooLargeIsStillNamedUntilItIsDismissed() throws IOException {
        json = "x".repeat(600_000);
        look(AWAY, "a2 b2 c1");
        assertThat(look(FORCED, "a1 b1 c1")).isEqualTo("a changed; b changed");
        assertThat(kept.spec("service a")).contains(new Secret(json));
        assertThat(kept.spec("service b")).isEmpty();
        assertThat(look(new Question.Dropped("c", List.of(), FORCED.noticed(), false), "a1 b1 c1"))
                .isEmpty();
        assertThat(rig.folder.read(KeptSpecs.FILE)).isNull();
    }
}
