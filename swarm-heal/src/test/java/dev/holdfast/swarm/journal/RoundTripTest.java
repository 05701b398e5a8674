package dev.holdfast.swarm.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.InMemoryStateFolder;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.PersistentState;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What is saved comes back, with a value in every component. A new component is tried by itself. */
class RoundTripTest {
    private final InMemoryStateFolder files = new InMemoryStateFolder();
    private final FakeClock clock = new FakeClock();

    @Test
    void theMemory() throws Exception {
        Object memory = filled(PersistentState.class);
        files.save("memory", memory);
        assertThat(files.load("memory", PersistentState.class)).get().isEqualTo(memory);
    }

    @ParameterizedTest
    @EnumSource
    void everyCall(Action action) throws Exception {
        Operation call = (Operation) filled(action.operationType());
        new Journal(files, clock, _ -> {}).begin(1, new Plan.Act(call, Reason.ORDERED, ""));
        List<Operation> read = new ArrayList<>();
        new Journal(files, clock, entry -> read.add(entry.operation())).checkStorage();
        assertThat(read).containsExactly(call);
    }

    private static Object filled(Type type) throws ReflectiveOperationException {
        if (type instanceof ParameterizedType generic) {
            Type[] items = generic.getActualTypeArguments();
            Object first = filled(items[0]);
            if (generic.getRawType().equals(Optional.class)) {
                return Optional.of(first);
            }
            return items.length == 2
                    ? Map.of(first, filled(items[1]))
                    : generic.getRawType().equals(Set.class) ? Set.of(first) : List.of(first);
        }
        Class<?> kind = (Class<?>) type;
        assertThat(kind).isNotIn(Secret.class, Timestamp.class);
        if (kind.isRecord()) {
            List<Object> values = new ArrayList<>();
            for (RecordComponent part : kind.getRecordComponents()) {
                values.add(filled(part.getGenericType()));
            }
            return kind.getConstructor(Stream.of(kind.getRecordComponents())
                            .map(RecordComponent::getType)
                            .toArray(Class<?>[]::new))
                    .newInstance(values.toArray());
        }
        return switch (kind.getSimpleName()) {
            case "String" -> "Zürich";
            case "boolean" -> true;
            case "int", "Integer" -> 7;
            case "long" -> 8L;
            case "Instant" -> Instant.ofEpochSecond(9, 1);
            case "InetAddress" -> InetAddress.ofLiteral("fd00::1");
            default -> Objects.requireNonNull(kind.getEnumConstants(), kind.getName())[0];
        };
    }
}
