package dev.holdfast.agent.init;

import dev.holdfast.agent.config.HoconLoader;
import dev.holdfast.agent.config.LoadedConfig;
import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.peer.ClusterSecret;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A configuration and its secret, checked in temporary files. Nothing is in place before {@link #commit}. */
public final class ConfigDraft implements AutoCloseable {
    private final Path file;
    private final List<Path> temporary = new ArrayList<>();
    private String text;
    private @Nullable ClusterSecret secret;

    /** @param file where the text is to go */
    public ConfigDraft(Path file, String text) {
        this.file = file.toAbsolutePath().normalize();
        this.text = text.stripTrailing() + "\n";
    }

    /** {@return whether the file has more than comments, unlike the one in the package} */
    public static boolean hasSettings(Path file) throws IOException {
        if (!Files.exists(file)) {
            return false;
        }
        try (Stream<String> lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
            return lines.map(String::strip).anyMatch(line -> !line.isEmpty() && !line.startsWith("#"));
        }
    }

    /** {@return where the secret of a configuration goes: holdfast.secret beside holdfast.conf} */
    public static Path secretFile(Path file) {
        return Path.of(file.toAbsolutePath().normalize().toString().replaceFirst("\\.conf$", "") + ".secret");
    }

    /** Sets a key below {@code holdfast} in a last line, which overrides the rest. It replaces an earlier such line. */
    public void set(String key, Object value) {
        String start = "holdfast." + key + " = ";
        // JSON is valid HOCON.
        String json = JsonCodec.verbatim(value);
        text = text.replaceAll("(?m)^" + Pattern.quote(start) + ".*[\"\\]]\n", "") + start + json + "\n";
    }

    /** Names the secret's file, which {@link #commit} writes. */
    public void setSecret(ClusterSecret value) {
        secret = value;
        set("peers.secret.file", secretFile(file).toString());
    }

    /** {@return the configuration} */
    public String text() {
        return text;
    }

    /** Loads the text as if it were in place. That also shows that the folder can be written. */
    public LoadedConfig check() throws IOException, ConfigException {
        var _ = writeBeside(file, text);
        return HoconLoader.ofThisHost().forCheck().load(file, text);
    }

    /** {@return the warnings, except those that come from the files not being written yet} */
    public static List<ConfigWarning> warnings(LoadedConfig checked) {
        return checked.warningsOnThisHost().stream()
                .filter(warning -> !warning.key().endsWith("peers.secret.file"))
                .filter(warning -> warning.reason() != ConfigWarning.WarningReason.SECRET_READABLE)
                .toList();
    }

    /** Puts the files in place, readable by their owner only: URLs and commands may hold passwords. */
    public void commit() throws IOException {
        Path target = Files.exists(file) ? file.toRealPath() : file;
        Path draft = writeBeside(target, text);
        if (secret != null) {
            Files.move(writeBeside(file, secret.token() + "\n"), secretFile(file), StandardCopyOption.ATOMIC_MOVE);
        }
        Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Only its owner can read a temporary file. */
    private Path writeBeside(Path target, String content) throws IOException {
        Path draft = Files.createTempFile(Files.createDirectories(target.resolveSibling("")), ".holdfast", ".tmp");
        temporary.add(draft);
        return Files.writeString(draft, content, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
    }

    @Override
    public void close() throws IOException {
        for (Path draft : temporary) {
            Files.deleteIfExists(draft);
        }
    }
}
