package dev.holdfast.agent.cli.init;

import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.host.AtomicFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A pending change to a configuration file and its secret file, used by {@code init}, {@code join} and
 * {@code token}. Callers edit the draft, validate it with {@link #check}, and write it with {@link #commit}; the
 * real files are untouched until then.
 */
public final class ConfigDraft implements AutoCloseable {
    private final Path file;
    /** The temporary files written so far. {@link #close} deletes those that were not committed. */
    private final List<AtomicFile> staged = new ArrayList<>();

    private String text;
    /** Null if the secret file is to stay as it is. */
    private @Nullable ClusterSecret secret;

    /** Creates a draft with the initial {@code text}, to be written to {@code file}. */
    public ConfigDraft(Path file, String text) {
        this.file = file.toAbsolutePath().normalize();
        this.text = text.stripTrailing() + "\n";
    }

    /**
     * Returns whether the file exists and contains more than comments, unlike the placeholder that packages install.
     */
    public static boolean hasSettings(Path file) throws IOException {
        if (!Files.exists(file)) {
            return false;
        }
        try (InputStream in = Files.newInputStream(file)) {
            return ConfigFileReader.decode(in.readNBytes(ConfigFileReader.MAX_BYTES))
                    .lines()
                    .map(String::strip)
                    .anyMatch(line -> !line.isEmpty() && !line.startsWith("#"));
        }
    }

    /** Returns the secret file of a configuration: {@code holdfast.secret} for {@code holdfast.conf}. */
    public static Path secretFile(Path file) {
        return Path.of(file.toAbsolutePath().normalize().toString().replaceFirst("\\.conf$", "") + ".secret");
    }

    /**
     * Sets a key under {@code holdfast} by appending a line, since the last value wins in HOCON. A line that was
     * previously appended for the same key is removed.
     */
    public void set(String key, Object value) {
        remove(key);
        // JSON is valid HOCON.
        text += assignment(key) + JsonCodec.writeVerbatim(value) + "\n";
    }

    /** Removes the line that {@link #set} has appended for the key, if there is one. */
    public void remove(String key) {
        // Only a line that ends in a quote or a bracket is removed; any other may open a value of several lines.
        String previousLine = "(?m)^" + Pattern.quote(assignment(key)) + ".*[\"\\]]\n";
        text = text.replaceAll(previousLine, "");
    }

    private static String assignment(String key) {
        return "holdfast." + key + " = ";
    }

    /** Sets the secret that {@link #commit} writes, and points the configuration at the secret file. */
    public void setSecret(ClusterSecret value) {
        secret = value;
        set("peers.secret.file", secretFile(file).toString());
    }

    /** Returns the current text of the configuration. */
    public String text() {
        return text;
    }

    /** Verifies that the target directory is writable, and loads the text as if it were already in the file. */
    public LoadedConfig check() throws IOException, ConfigException {
        stage(file, text);
        try {
            return HoconLoader.ofThisHost().forCheck().load(file, text);
        } catch (ConfigException e) {
            throw new ConfigException(e.faults(), withoutUnwrittenFiles(e.warnings()));
        }
    }

    /** Returns the configuration's warnings, except those caused by the files not having been written yet. */
    public static List<ConfigWarning> warnings(LoadedConfig checked) {
        return withoutUnwrittenFiles(checked.warningsOnThisHost());
    }

    /**
     * Removes the warnings that {@link #commit} will resolve, because it creates the secret file and makes both files
     * readable only by their owner.
     */
    private static List<ConfigWarning> withoutUnwrittenFiles(List<ConfigWarning> warnings) {
        return warnings.stream()
                .filter(warning -> !warning.hasKeySuffix("peers.secret.file"))
                .filter(warning -> warning.reason() != ConfigWarning.WarningReason.SECRET_READABLE)
                .toList();
    }

    /**
     * Replaces each file atomically. Only the owner can read them, because URLs and commands may contain passwords.
     */
    public void commit() throws IOException {
        // If the file is a symbolic link, replace its target and keep the link.
        Path target = Files.exists(file) ? file.toRealPath() : file;
        AtomicFile config = stage(target, text);
        // The secret is committed first, so that the configuration never refers to a missing file.
        if (secret != null) {
            stage(secretFile(file), secret.token() + "\n").commit();
        }
        config.commit();
    }

    /** Writes the content to a temporary file, creating the target's directory if needed. */
    private AtomicFile stage(Path target, String content) throws IOException {
        Files.createDirectories(target.resolveSibling(""));
        AtomicFile pending = new AtomicFile(target, AtomicFile.Mode.PRIVATE_DURABLE);
        staged.add(pending);
        pending.stage(content.getBytes(StandardCharsets.UTF_8));
        return pending;
    }

    @Override
    public void close() throws IOException {
        for (AtomicFile pending : staged) {
            pending.close();
        }
    }
}
