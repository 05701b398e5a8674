package dev.holdfast.lab.bench;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * The command-line options of {@code ./dev bench}.
 *
 * @param suite the suite to run
 * @param quick whether to run fewer and shorter trials
 * @param json the file to write the results to, if any
 * @param only the keys of the benchmarks to run, or an empty list for all
 */
record Options(Suite suite, boolean quick, Optional<Path> json, List<String> only) {
    static final String USAGE = """
            Usage: ./dev bench vrrp|address|heal|scale [--quick] [--json FILE] [--only BENCHMARK,...]
              --quick   Run fewer and shorter trials, for a rough estimate
              --json    Also write all measurements to FILE
              --only    Run only the named benchmarks. For vrrp: %s
                        For heal: %s
            """.formatted(keys(Suite.VRRP), keys(Suite.HEAL));

    /**
     * Parses the command line.
     *
     * @throws IllegalArgumentException with a message for the user, if the arguments are invalid
     */
    static Options parse(List<String> arguments) {
        Deque<String> rest = new ArrayDeque<>(arguments);
        Suite suite = Optional.ofNullable(rest.poll())
                .flatMap(Suite::of)
                .orElseThrow(
                        () -> new IllegalArgumentException("the first argument must be vrrp, address, heal or scale"));
        boolean quick = false;
        Optional<Path> json = Optional.empty();
        List<String> only = List.of();
        while (!rest.isEmpty()) {
            String option = rest.remove();
            switch (option) {
                case "--quick" -> quick = true;
                case "--json" -> json = Optional.of(path(value(option, rest)));
                case "--only" -> only = benchmarks(suite, value(option, rest));
                default -> throw new IllegalArgumentException("unknown option: " + option);
            }
        }
        return new Options(suite, quick, json, only);
    }

    private static String value(String option, Deque<String> rest) {
        String value = rest.poll();
        if (value == null) {
            throw new IllegalArgumentException(option + " requires a value");
        }
        return value;
    }

    private static Path path(String text) {
        try {
            return Path.of(text);
        } catch (InvalidPathException e) {
            throw new IllegalArgumentException("invalid file name: " + text, e);
        }
    }

    private static String keys(Suite suite) {
        return String.join(", ", suite.benchmarks().stream().map(Benchmark::key).toList());
    }

    private static List<String> benchmarks(Suite suite, String text) {
        List<String> wanted = List.of(text.split(",", -1));
        for (String key : wanted) {
            if (suite.benchmarks().stream()
                    .noneMatch(benchmark -> benchmark.key().equals(key))) {
                throw new IllegalArgumentException("bench " + suite.key() + " has no benchmark '" + key + "'");
            }
        }
        return wanted;
    }

    boolean wants(Benchmark benchmark) {
        return only.isEmpty() || only.contains(benchmark.key());
    }
}
