package dev.holdfast.lab.bench;

import dev.holdfast.lab.LabException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Implements {@code ./dev bench}. Exits with 0 if everything was measured, whether or not the goals were met, with 1 if
 * a measurement failed, and with 2 on a usage error.
 */
public final class Bench {
    /** The system property in which {@code ./dev} passes the directory of the Holdfast build to measure. */
    private static final String HOME = "holdfast.home";

    private Bench() {}

    public static void main(String[] arguments) {
        System.exit(run(List.of(arguments)));
    }

    private static int run(List<String> arguments) {
        Options options;
        try {
            options = Options.parse(arguments);
        } catch (IllegalArgumentException e) {
            System.err.println("bench: " + e.getMessage());
            System.err.print(Options.USAGE);
            return 2;
        }
        try {
            Machine machine = Machine.now();
            Map<Contender, String> versions = new EnumMap<>(Contender.class);
            for (Contender contender : Contender.values()) {
                versions.put(contender, contender.version());
            }
            List<Failure> failures = new ArrayList<>();
            List<Result> results = options.suite().benchmarks().stream()
                    .filter(options::wants)
                    .map(benchmark -> measure(benchmark, options.quick() ? Plan.QUICK : Plan.FULL, failures))
                    .toList();
            Report report = new Report(options.suite(), options.quick(), machine, Machine.load(), versions, results);
            System.out.print(Table.of(report));
            if (options.json().isPresent()) {
                write(options.json().get(), report.json());
            }
            return failures.isEmpty() ? 0 : 1;
        } catch (LabException | ConditionTimeoutException e) {
            System.err.println("bench: " + e.getMessage());
            return 1;
        }
    }

    private record Failure(Benchmark benchmark, Contender contender) {}

    private static Result measure(Benchmark benchmark, Plan plan, List<Failure> failures) {
        Map<Contender, Map<String, Reading>> readings = new EnumMap<>(Contender.class);
        for (Contender contender : Contender.values()) {
            System.err.printf("bench: %s: %s (load %.2f)%n", contender.label(), benchmark.title(), Machine.load());
            try {
                Map<String, Reading> measured = benchmark.measure(contender, plan);
                readings.put(
                        contender,
                        contender == Contender.HOLDFAST ? withBaseline(measured, benchmark, plan) : measured);
            } catch (LabException | ConditionTimeoutException e) {
                // Carry on, so that one failure does not lose the other results.
                System.err.println("bench: not measured: " + e.getMessage());
                failures.add(new Failure(benchmark, contender));
                Reading none = Reading.none("not measured: " + firstLine(e));
                readings.put(contender, benchmark.metrics().stream().collect(Collectors.toMap(Metric::key, _ -> none)));
            }
        }
        return new Result(benchmark, readings);
    }

    /** Also measures the build that {@code BASELINE} points to, if set, and adds its values and ratios as notes. */
    private static Map<String, Reading> withBaseline(Map<String, Reading> ours, Benchmark benchmark, Plan plan) {
        String baseline = System.getenv("BASELINE");
        if (baseline == null) {
            return ours;
        }
        System.err.printf("bench: baseline: %s (load %.2f)%n", benchmark.title(), Machine.load());
        String home = System.setProperty(HOME, baseline);
        try {
            Map<String, Reading> noted = new HashMap<>(ours);
            benchmark
                    .measure(Contender.HOLDFAST, plan)
                    .forEach(
                            (key, theirs) -> noted.computeIfPresent(key, (_, reading) -> reading.comparedWith(theirs)));
            return noted;
        } finally {
            System.setProperty(HOME, home);
        }
    }

    private static String firstLine(RuntimeException e) {
        return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    }

    private static void write(Path file, String json) {
        try {
            Files.writeString(file, json);
        } catch (IOException e) {
            throw new LabException("cannot write " + file + ": " + e.getMessage(), e);
        }
    }
}
