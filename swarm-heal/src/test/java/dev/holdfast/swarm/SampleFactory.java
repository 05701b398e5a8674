package dev.holdfast.swarm;

import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Creates fully populated instances of records for serialization tests: every optional is present, every collection
 * has one element, and every string contains the name of its component. The factory uses reflection, so a new
 * component is covered automatically.
 */
public final class SampleFactory {
    private final Set<Class<?>> usedTypes = new TreeSet<>(Comparator.comparing(Class::getName));

    public <T> T create(Class<T> type) {
        return type.cast(valueOf(type, type.getSimpleName()));
    }

    /** Returns the types of all values in the samples created so far, other than collections and optionals. */
    public Set<Class<?>> usedTypes() {
        return usedTypes;
    }

    private Object valueOf(Type type, String name) {
        if (type instanceof ParameterizedType container) {
            return containerOf(container, name);
        }
        Class<?> plainType = (Class<?>) type;
        usedTypes.add(plainType);
        if (plainType.isRecord()) {
            return recordOf(plainType);
        }
        if (plainType.isEnum()) {
            return plainType.getEnumConstants()[0];
        }
        if (plainType.isInterface() && plainType.isSealed()) {
            return valueOf(plainType.getPermittedSubclasses()[0], name);
        }
        return switch (plainType.getSimpleName()) {
            case "String" -> name + "-ü"; // the umlaut tests the file's encoding
            case "boolean", "Boolean" -> true;
            case "int", "Integer" -> 7;
            case "long", "Long" -> 8L;
            case "Instant" -> Instant.parse("2026-01-02T03:04:05.000000006Z");
            case "InetAddress" -> InetAddress.ofLiteral("fd00::1");
            default -> throw new IllegalArgumentException("no sample for " + type);
        };
    }

    private Object containerOf(ParameterizedType type, String name) {
        Type[] arguments = type.getActualTypeArguments();
        return switch (((Class<?>) type.getRawType()).getSimpleName()) {
            case "Optional" -> Optional.of(valueOf(arguments[0], name));
            case "List" -> List.of(valueOf(arguments[0], name));
            case "Set" -> Set.of(valueOf(arguments[0], name));
            case "Map" -> Map.of(valueOf(arguments[0], "key"), valueOf(arguments[1], name));
            default -> throw new IllegalArgumentException("no sample for " + type);
        };
    }

    private Object recordOf(Class<?> type) {
        RecordComponent[] components = type.getRecordComponents();
        Class<?>[] types = Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        Object[] values = Stream.of(components)
                .map(component -> valueOf(component.getGenericType(), component.getName()))
                .toArray();
        try {
            Constructor<?> constructor = type.getDeclaredConstructor(types);
            constructor.setAccessible(true);
            return constructor.newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("cannot create " + type, e);
        }
    }
}
