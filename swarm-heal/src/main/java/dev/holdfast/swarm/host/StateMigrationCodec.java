package dev.holdfast.swarm.host;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a state directory that an earlier release has written to the current {@link StateFormat}. This is the only code
 * that knows the earlier formats.
 *
 * <p>Each step recognizes its input by the content, and changes nothing if it has run before. The steps run at every
 * start, because releases up to 0.9.0 do not reset the format's version after a downgrade.
 */
public final class StateMigrationCodec {
    private static final Logger LOG = LoggerFactory.getLogger(StateMigrationCodec.class);

    private final StateDirectory directory;

    private StateMigrationCodec(StateDirectory directory) {
        this.directory = directory;
    }

    /** Migrates the directory, unless a later release has written it. A file that cannot be migrated stays as it is. */
    public static void run(StateDirectory directory) {
        if (StateFormat.isNewer(directory)) {
            LOG.error("A later version of Holdfast has written {}, so it is left unchanged", directory.pathOf(""));
            return;
        }
        try {
            new StateMigrationCodec(directory).fromReleaseCandidate1();
            if (StateFormat.of(directory) != StateFormat.CURRENT) {
                StateFormat.markCurrent(directory);
            }
        } catch (IOException e) {
            LOG.warn("Cannot upgrade the files in {}: {}", directory.pathOf(""), StateDirectory.describeError(e));
        }
    }

    /** Converts what 1.0.0-rc.1 wrote. The files of 0.9.0, which came after it, need no conversion. */
    private void fromReleaseCandidate1() throws IOException {
        editRecord("members", StateMigrationCodec::trustOwnSettings);
        editRecord("memory.json", StateMigrationCodec::addProxiesAndTargetPorts);
        for (String journal : List.of("heal-journal.jsonl", "heal-journal.jsonl.1")) {
            respellCanceled(journal);
        }
    }

    /** Settings had no signature. Those in the host's own file become its own, so that it signs them as a manager. */
    private static void trustOwnSettings(ObjectNode members) {
        if (!members.has("trusted")) {
            ObjectNode trusted = members.putObject("trusted");
            trusted.putArray("entries");
            trusted.put("signing", "OFF").putArray("addresses");
            trusted.putArray("settings")
                    .addAll(members.at("/list/settings")
                            .valueStream()
                            .filter(setting -> !setting.path("key").asText().equals("ALERTS"))
                            .toList());
        }
    }

    /** The next listing of the services replaces both values. */
    private static void addProxiesAndTargetPorts(ObjectNode memory) {
        if (!memory.has("proxies")) {
            memory.putArray("proxies");
            for (JsonNode service : memory.at("/taskMap/services")) {
                service.at("/spec/ports").forEach(port -> ((ObjectNode) port).set("target", port.get("port")));
            }
        }
    }

    /** Without this, an operation that was canceled would count as one that may have taken effect. */
    private void respellCanceled(String journal) throws IOException {
        String text = new String(directory.readTail(journal), StandardCharsets.UTF_8);
        byte[] respelled = text.replace("\"result\":\"cancelled\"", "\"result\":\"canceled\"")
                .getBytes(StandardCharsets.UTF_8);
        if (text.contains("\"result\":\"cancelled\"")) {
            directory.replace(journal, respelled);
        }
    }

    /** Edits a file that {@link StateDirectory#save} wrote. A damaged file is left to the component that owns it. */
    private void editRecord(String name, Consumer<ObjectNode> edit) throws IOException {
        Optional<ObjectNode> stored = directory.tryLoad(name, ObjectNode.class);
        if (stored.isPresent()) {
            ObjectNode edited = stored.get().deepCopy();
            edit.accept(edited);
            if (!edited.equals(stored.get())) {
                directory.writeUsingReserve(edited.toString().length(), () -> directory.save(name, edited));
                LOG.info("Upgraded {} to the current format", directory.pathOf(name));
            }
        }
    }
}
