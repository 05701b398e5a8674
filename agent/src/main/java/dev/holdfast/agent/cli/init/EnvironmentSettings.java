package dev.holdfast.agent.cli.init;

import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.report.Suggestions;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The settings that a container without a configuration file takes from its environment. As in Docker's official
 * images, {@code NAME_FILE} names a file with the value of {@code NAME}. An empty variable counts as missing.
 *
 * @param values the variables that are set, which always include the VIP and the token
 */
public record EnvironmentSettings(Map<Variable, String> values) {
    private static final String PREFIX = "HOLDFAST_";
    private static final String FILE_SUFFIX = "_FILE";

    /** The other valid {@code HOLDFAST_} variables, which the image, the launcher script or the logging setup read. */
    private static final Set<String> OTHER_VARIABLES =
            Set.of("HOLDFAST_CONTAINER", "HOLDFAST_JAVA_OPTS", "HOLDFAST_LOG", "HOLDFAST_OPEN_FILES");

    private static final int MAX_FILE_BYTES = 4096;
    private static final Pattern QUOTED = Pattern.compile("([\"'])(.*)\\1");
    private static final Pattern COMMENT = Pattern.compile("\\h#");

    // A token counts as weak if it has too few distinct substrings of four characters. A token of the minimum length
    // (32) has 29 such substrings. They are nearly all different if it is random, but not if it repeats a word.
    private static final int SUBSTRING_LENGTH = 4;
    private static final int MIN_DISTINCT_SUBSTRINGS = 20;

    /** The supported variables. Each corresponds to the option of {@code init} or {@code join} with the same name. */
    public enum Variable {
        VIP,
        TOKEN,
        INTERFACE,
        ALERTS,
        POLICY,
        PRIORITY,
        VIRTUAL_ROUTER_ID;

        public String option() {
            return "--" + name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        @Override
        public String toString() {
            return PREFIX + name();
        }
    }

    /** Returns the names of all variables, including the variants that end in {@code _FILE}. */
    public static List<String> names() {
        return Stream.of(Variable.values())
                .flatMap(variable -> Stream.of(variable.toString(), variable + FILE_SUFFIX))
                .toList();
    }

    /**
     * Reads the variables.
     *
     * @throws IllegalArgumentException with a message for the user, which never includes a value because it may be a
     *     secret
     */
    public static EnvironmentSettings read(Map<String, String> environment) {
        new TreeSet<>(environment.keySet()).forEach(EnvironmentSettings::rejectIfMistyped);
        Map<Variable, String> values = new EnumMap<>(Variable.class);
        for (Variable variable : Variable.values()) {
            String value = readValue(variable, environment);
            if (!value.isEmpty()) {
                values.put(variable, value);
            }
        }
        if (!values.containsKey(Variable.VIP)) {
            throw new IllegalArgumentException(
                    Variable.VIP + " is not set, and " + DefaultPaths.CONFIG_FILE + " does not exist."
                            + " Set the variable to an unused IP address in this host's subnet,"
                            + " or mount a configuration with -v /etc/holdfast:/etc/holdfast");
        }
        String token = values.getOrDefault(Variable.TOKEN, "");
        if (isWeak(token)) {
            throw new IllegalArgumentException(
                    Variable.TOKEN + (token.isEmpty() ? " is not set" : " is too easy to guess")
                            + ". All hosts need the same token, with at least 32 random characters."
                            + " To generate one, run: openssl rand -hex 32");
        }
        return new EnvironmentSettings(values);
    }

    /** Rejects an unknown variable whose name starts with {@code HOLDFAST_} or a misspelling of that prefix. */
    private static void rejectIfMistyped(String name) {
        int split = Math.min(name.length(), PREFIX.length());
        boolean meantForUs =
                Suggestions.closest(name.substring(0, split), List.of(PREFIX)).isPresent();
        if (meantForUs && !names().contains(name) && !OTHER_VARIABLES.contains(name)) {
            // If the user forgot the "=", the name includes the value, which may be a secret. So cut the name off at
            // the first character that is not a letter or an underscore, or else after 32 characters.
            throw new IllegalArgumentException("unknown variable "
                    + name.replaceFirst("(?s)([^A-Za-z_]|(?<=.{32}).).*", "...")
                    + "; supported variables (each also with the suffix " + FILE_SUFFIX + "): "
                    + Stream.of(Variable.values()).map(Variable::toString).collect(Collectors.joining(", ")));
        }
    }

    private static String readValue(Variable variable, Map<String, String> environment) {
        String value = readVariable(variable.toString(), environment);
        String file = readVariable(variable + FILE_SUFFIX, environment);
        if (file.isEmpty()) {
            return value;
        }
        if (!value.isEmpty()) {
            throw new IllegalArgumentException("set only one of " + variable + " and " + variable + FILE_SUFFIX);
        }
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            return ConfigFileReader.decode(in.readNBytes(MAX_FILE_BYTES)).strip();
        } catch (IOException | InvalidPathException e) {
            throw new IllegalArgumentException("cannot read the file named by " + variable + FILE_SUFFIX
                    + "; mount it into the container with -v");
        }
    }

    /**
     * Returns the value of a variable. Docker Compose removes quotes and comments from an env file, but {@code docker
     * run --env-file} keeps them in the value, so the same file would otherwise give two hosts different values.
     */
    private static String readVariable(String name, Map<String, String> environment) {
        String value = environment.getOrDefault(name, "").strip();
        if (value.indexOf('\r') >= 0) {
            throw new IllegalArgumentException(
                    name + " contains a carriage return (CR), because the lines of the env file end"
                            + " with CR alone; save the file with LF or CRLF line endings");
        }
        Matcher quoted = QUOTED.matcher(value);
        if (quoted.matches()) {
            return quoted.group(2);
        }
        if (COMMENT.matcher(value).find()) {
            throw new IllegalArgumentException(name + " ends with a comment, which Docker passes as part of the value;"
                    + " move the comment to its own line");
        }
        return value;
    }

    private static boolean isWeak(String token) {
        long substrings = IntStream.rangeClosed(SUBSTRING_LENGTH, token.length())
                .mapToObj(end -> token.substring(end - SUBSTRING_LENGTH, end))
                .distinct()
                .count();
        return token.length() < ClusterSecret.MIN_LENGTH || substrings < MIN_DISTINCT_SUBSTRINGS;
    }

    /**
     * Returns the parsed value, if the variable is set. If the parser throws an {@link IllegalArgumentException}, the
     * variable's name is added to its message.
     */
    public <T> Optional<T> get(Variable variable, Function<String, T> parser) {
        try {
            return Optional.ofNullable(values.get(variable)).map(parser);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(variable + ": " + e.getMessage(), e);
        }
    }

    /** Returns a hash that changes with any value. */
    public String checksum() {
        return StateDirectory.checksum(values.toString());
    }

    /** Keeps the secrets out of logs and dumps. */
    @Override
    public String toString() {
        return values.keySet().toString();
    }
}
