package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Freezes the JSON that agents exchange, by comparing {@link SampleMessages} with golden files.
 *
 * <p>Hosts are upgraded one at a time, so different versions must understand each other. The JSON uses the Java names
 * of records, components and enum constants, so a rename is a protocol change. Adding an {@link Optional} component is
 * compatible. So is a new enum constant, but an older agent rejects a new type. See {@link GoldenFile} for how to
 * accept an intended change.
 */
class PeerProtocolCompatibilityTest {
    private static final GoldenFile REQUESTS = new GoldenFile("peer-requests.jsonl");
    private static final GoldenFile REPLIES = new GoldenFile("peer-replies.jsonl");
    private static final GoldenFile ENUMS = new GoldenFile("peer-enums.txt");

    @Test
    void writesAndReadsGoldenRequests() throws Exception {
        REQUESTS.assertMatches(joinLines(SampleMessages.requests().stream().map(PeerCodec::encode)));

        assertThat(REQUESTS.read().lines()).map(PeerCodec::decodeRequest).isEqualTo(SampleMessages.requests());
    }

    @Test
    void writesAndReadsGoldenReplies() throws Exception {
        REPLIES.assertMatches(joinLines(SampleMessages.replies().stream().map(PeerCodec::encode)));

        assertThat(REPLIES.read().lines()).map(PeerCodec::decodeReply).isEqualTo(SampleMessages.replies());
    }

    @Test
    void hasSampleOfEveryMessageType() {
        Stream<Class<?>> sampledTypes = Stream.concat(
                        SampleMessages.requests().stream(), SampleMessages.replies().stream())
                .map(Object::getClass);

        assertThat(sampledTypes).containsExactlyInAnyOrderElementsOf(messageTypes());
    }

    /** An empty Optional or list would keep the fields of its element type out of the golden files. */
    @Test
    void populatesEveryFieldOfSamples() {
        Stream<String> messages = Stream.concat(
                SampleMessages.requests().stream().map(PeerCodec::encode),
                SampleMessages.replies().stream().map(PeerCodec::encode));

        assertThat(messages).allSatisfy(json -> assertThat(json).doesNotContain(":null", ":[]"));
    }

    @Test
    void keepsNamesOfAllEnumConstants() throws IOException {
        Stream<String> constants =
                wireTypes().filter(Class::isEnum).flatMap(PeerProtocolCompatibilityTest::listConstants);

        ENUMS.assertMatches(joinLines(constants.sorted()));
    }

    @Test
    void usesOnlyTypesThatCodecSupports() {
        assertThat(messageTypes()).allMatch(Class::isRecord);
        assertThat(wireTypes())
                .filteredOn(type -> !type.isRecord() && !type.isEnum() && !type.isPrimitive())
                .isSubsetOf(
                        Boolean.class,
                        Integer.class,
                        Long.class,
                        String.class,
                        Optional.class,
                        List.class,
                        Set.class,
                        Map.class);
    }

    private static List<Class<?>> messageTypes() {
        return Stream.concat(
                        Stream.of(PeerRequest.class.getPermittedSubclasses()),
                        Stream.of(PeerReply.class.getPermittedSubclasses()))
                .filter(type -> type != PeerReply.NoAnswer.class)
                .toList();
    }

    /** Returns every class that can occur anywhere in a message. */
    private static Stream<Class<?>> wireTypes() {
        Set<Class<?>> classes = new HashSet<>();
        messageTypes().forEach(type -> collectClasses(type, classes));
        return classes.stream();
    }

    private static void collectClasses(Type type, Set<Class<?>> classes) {
        if (type instanceof ParameterizedType generic) {
            collectClasses(generic.getRawType(), classes);
            for (Type argument : generic.getActualTypeArguments()) {
                collectClasses(argument, classes);
            }
            return;
        }
        Class<?> plainClass = (Class<?>) type;
        if (classes.add(plainClass) && plainClass.isRecord()) {
            for (RecordComponent component : plainClass.getRecordComponents()) {
                collectClasses(component.getGenericType(), classes);
            }
        }
    }

    /** Returns lines such as {@code MemberList.Signing "OFF"}, with each constant as Jackson writes it. */
    private static Stream<String> listConstants(Class<?> enumType) {
        String name =
                enumType.getCanonicalName().substring(enumType.getPackageName().length() + 1);
        ObjectMapper mapper = new ObjectMapper();
        return Stream.of(enumType.getEnumConstants()).map(constant -> name + " " + mapper.valueToTree(constant));
    }

    private static String joinLines(Stream<String> lines) {
        return lines.collect(Collectors.joining("\n", "", "\n"));
    }
}
