package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.peer.RefusalLog.RefusalCounters;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.journal.Journal;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests forward compatibility, by inserting an unknown constant or an unknown field at every position of every golden
 * file, as a later version might.
 */
class NewerVersionTest {
    private static final String UNKNOWN = "FROM_THE_FUTURE";
    private static final Path AGENT = Path.of("src/test/resources/golden");
    private static final Path SWARM_HEAL = Path.of("../swarm-heal").resolve(AGENT);

    @TempDir
    static Path tempDir;

    /** A golden file, the types whose enum constants it contains, and the production code that reads its documents. */
    record Format(Path file, List<Class<?>> types, ThrowingConsumer<String> reader) {
        @Override
        public String toString() {
            return file.getFileName().toString();
        }
    }

    static Stream<Format> formats() throws ClassNotFoundException {
        String history = "dev.holdfast.agent.monitoring.history.";
        List<Class<?>> journal = List.of(Operation.class, Reason.class, Result.class);
        return Stream.of(
                new Format(
                        AGENT.resolve("peer-requests.jsonl"),
                        List.of(PeerRequest.class),
                        json -> readMessage(json, PeerCodec::decodeRequest)),
                new Format(
                        AGENT.resolve("peer-replies.jsonl"),
                        List.of(PeerReply.class),
                        json -> readMessage(json, PeerCodec::decodeReply)),
                new Format(
                        AGENT.resolve("status.json"),
                        List.of(HostReport.class),
                        json -> ReportCodec.readPeerReport("cube01", json)),
                document("status-all.json", ClusterReport.class),
                document("history.json", ControlCommands.HistoryResponse.class),
                document("history.jsonl", Class.forName(history + "LogEntry")),
                document("history-sync.json", Class.forName(history + "EventLog$SyncMessage")),
                stateFile(AGENT.resolve("members"), MembersFile.Content.class),
                stateFile(SWARM_HEAL.resolve("memory.json"), PersistentState.class),
                stateFile(SWARM_HEAL.resolve("memory-initial.json"), PersistentState.class),
                stateFile(SWARM_HEAL.resolve("join-tokens"), JoinTokens.class),
                new Format(SWARM_HEAL.resolve("heal-journal.jsonl"), journal, json -> readJournal(json, 1)),
                new Format(SWARM_HEAL.resolve("journal-results.jsonl"), journal, json -> readJournal(json, 1)),
                new Format(SWARM_HEAL.resolve("journal-notes.jsonl"), journal, json -> readJournal(json, 0)));
    }

    private static Format document(String name, Class<?> type) {
        return new Format(AGENT.resolve(name), List.of(type), json -> JsonCodec.read(json, type));
    }

    private static Format stateFile(Path file, Class<?> type) {
        return new Format(file, List.of(type), json -> StateDirectory.JSON.readValue(json, type));
    }

    private static void readMessage(String json, ThrowingConsumer<String> decoder) throws Throwable {
        JsonNode message = JsonCodec.parse(json);
        if (message.path("type").asText().equals(UNKNOWN)
                || message.at("/body/report/swarm/state").asText().equals(UNKNOWN)) {
            assertThatCode(() -> decoder.accept(json)).isInstanceOf(PeerCodec.DecodeException.class);
        } else {
            decoder.accept(json);
        }
    }

    private static void readJournal(String line, int operations) throws IOException {
        Files.writeString(tempDir.resolve("heal-journal.jsonl"), line + "\n");
        assertThat(new Journal(StateDirectory.in(tempDir), HealClock.system(), _ -> {})
                        .load()
                        .entries())
                .hasSize(operations);
    }

    @ParameterizedTest
    @MethodSource("formats")
    void readsUnknownConstantsAndFieldsEverywhere(Format format) throws IOException {
        Set<String> constants = new HashSet<>();
        format.types().forEach(type -> collectConstants(type, new HashSet<>(), constants));
        String withoutChecksum = Files.readString(format.file()).replaceFirst("\n\\p{XDigit}{64}\n", "");
        List<JsonNode> documents = StateDirectory.JSON
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(withoutChecksum)
                .readAll();
        assertThat(documents).isNotEmpty();

        for (JsonNode document : documents) {
            mutate(
                    document,
                    "",
                    constants,
                    place -> assertThatCode(() -> format.reader().accept(document.toString()))
                            .as(place)
                            .doesNotThrowAnyException());
        }
    }

    /** Applies one change at a time, runs the check, and reverts the change. */
    private static void mutate(JsonNode node, String path, Set<String> constants, Consumer<String> check) {
        if (!(node instanceof ObjectNode object)) {
            node.forEach(item -> mutate(item, path + "[]", constants, check));
            return;
        }
        // The object may be a map, so the new field copies the value of an existing one. Empty objects are skipped
        // because they have no value to copy, except for those that are known to be records.
        if (!object.isEmpty() || path.equals("/body") || path.equals("/call")) {
            boolean byPort =
                    object.propertyStream().anyMatch(entry -> entry.getKey().matches("\\d+"));
            String key = byPort ? "65535" : UNKNOWN;
            object.set(key, object.valueStream().findFirst().orElse(object.arrayNode()));
            check.accept("a field in " + path);
            object.remove(key);
        }
        for (var field : object.deepCopy().properties()) {
            String name = field.getKey();
            if (constants.contains(field.getValue().asText()) && !name.equals("action")) {
                object.put(name, UNKNOWN);
                check.accept("a constant at " + path + "/" + name);
                object.set(name, field.getValue());
            }
            mutate(object.get(name), path + "/" + name, constants, check);
        }
    }

    private static void collectConstants(Type type, Set<Type> seen, Set<String> constants) {
        if (!seen.add(type)) {
            return;
        }
        switch (type) {
            case ParameterizedType generic ->
                Stream.of(generic.getActualTypeArguments())
                        .forEach(argument -> collectConstants(argument, seen, constants));
            case Class<?> plain
            when plain.isEnum() -> {
                for (Object constant : plain.getEnumConstants()) {
                    constants.add(((Enum<?>) constant).name());
                    constants.add(JsonCodec.toTree(constant).asText());
                }
            }
            case Class<?> plain
            when plain.isSealed() -> {
                for (Class<?> subtype : plain.getPermittedSubclasses()) {
                    constants.add(subtype.getSimpleName());
                    collectConstants(subtype, seen, constants);
                }
            }
            case Class<?> plain
            when plain.isRecord() ->
                Stream.of(plain.getRecordComponents())
                        .forEach(component -> collectConstants(component.getGenericType(), seen, constants));
            default -> {}
        }
    }

    @Test
    void skipsOnlyTheJournalLineOfAnUnknownAction() throws IOException {
        String line =
                Files.readAllLines(SWARM_HEAL.resolve("heal-journal.jsonl")).getFirst();

        readJournal(((ObjectNode) JsonCodec.parse(line)).put("action", UNKNOWN).put("id", "ff") + "\n" + line, 1);
    }

    @Test
    void treatsUnknownBlockerAndIntentAsPresent() throws Exception {
        JsonNode message = goldenRequest("Report");
        message.withObject("/body/report/healing").put("blocker", UNKNOWN).put("intent", UNKNOWN);

        Heartbeat.Healing healing = ((PeerRequest.Report) PeerCodec.decodeRequest(message.toString()))
                .report()
                .healing();

        assertThat(healing.blocker()).contains(Reason.UNKNOWN);
        assertThat(healing.intent()).isPresent();
    }

    @Test
    void keepsKnownSettingsAndIgnoresUnknownOne() throws Exception {
        JsonNode message = goldenRequest("Members");
        ObjectNode setting = message.at("/body/members/settings/0").deepCopy();
        message.withObject("/body/members").withArrayProperty("settings").add(setting.put("key", UNKNOWN));

        assertThat(((PeerRequest.Members) PeerCodec.decodeRequest(message.toString())).members())
                .isEqualTo(SampleMessages.memberList());
    }

    @Test
    void recordsSenderOfUnreadableReportAsNotUnderstood() throws IOException {
        JsonNode message = goldenRequest("Report");
        message.withObject("/body/report/swarm").put("state", UNKNOWN);
        PeerReports reports = new PeerReports();
        PeerInbox inbox = new PeerInbox(
                /* requestHandler= */ null,
                /* membership= */ null,
                reports,
                /* host= */ null,
                new RefusalCounters(),
                () -> {});

        inbox.handleMessage("cube02", message.toString());
        inbox.handleReply("cube03", message.toString());

        assertThat(reports.snapshot())
                .map(KnownPeers.Peer::report)
                .containsExactly(Heartbeat.notUnderstood("cube02"), Heartbeat.notUnderstood("cube03"));
    }

    private static JsonNode goldenRequest(String type) throws IOException {
        return JsonCodec.parse(Files.readAllLines(AGENT.resolve("peer-requests.jsonl")).stream()
                .filter(line -> line.startsWith("{\"type\":\"" + type + "\""))
                .findFirst()
                .orElseThrow());
    }
}
