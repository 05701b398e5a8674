package dev.holdfast.lab.shop;

import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine;

/** The entry of {@code ./dev soak shop}. Exit code 0 when every run held, 1 when not, 2 for wrong usage. */
@CommandLine.Command(name = "./dev soak shop", showDefaultValues = true, sortOptions = false)
public final class ShopSoak implements Callable<Integer> {
    @CommandLine.Parameters(arity = "0..1", paramLabel = "RUNS", description = "how many; the events take turns")
    private int runs = 20;

    @CommandLine.Option(
            names = "--events",
            split = ",",
            paramLabel = "EVENT",
            description = "only these, for example two-off,partition")
    private List<ShopEvent> events = List.of(ShopEvent.values());

    @CommandLine.Option(names = "--parallel", paramLabel = "N", description = "runs at a time")
    private int parallel = 4;

    @CommandLine.Option(
            names = "--round",
            paramLabel = "N",
            description = "the first round; rounds differ in who survives")
    private int firstRound;

    @CommandLine.Option(names = "--with", description = "holdfast, keepalived or script")
    private FailoverTool tool = FailoverTool.HOLDFAST;

    @CommandLine.Option(names = "--constrained", description = "tie Redis to its host too")
    private boolean constrained;

    @CommandLine.Option(names = "--logs", paramLabel = "FOLDER", description = "gets a folder for each run")
    private Path logs = Path.of("target/soak/shop");

    @CommandLine.Option(names = "--help", usageHelp = true, description = "this text")
    boolean help;

    private ShopSoak() {}

    /** Runs it. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ShopSoak())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .registerConverter(ShopEvent.class, ShopSoak::event)
                .execute(arguments));
    }

    private static ShopEvent event(String key) {
        return Stream.of(ShopEvent.values())
                .filter(event -> event.key().equals(key))
                .findFirst()
                .orElseThrow(() -> new CommandLine.TypeConversionException("there is no event '" + key + "'"));
    }

    @Override
    public Integer call() throws InterruptedException, ExecutionException {
        if (runs < 1 || parallel < 1 || firstRound < 0) {
            System.err.println("shop: RUNS and --parallel begin at 1, --round at 0");
            return 2;
        }
        List<ShopResult> results = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(parallel)) {
            for (Future<Optional<ShopResult>> run : IntStream.range(0, runs)
                    .mapToObj(i -> threads.submit(() -> run(i)))
                    .toList()) {
                run.get().ifPresent(results::add);
            }
        }
        long held =
                results.stream().filter(result -> result.failures().isEmpty()).count();
        System.out.printf(
                "%d of %d runs held. Of %d acknowledged writes, %d were lost through %s and %d through moves by Swarm itself. Logs: %s%n",
                held,
                runs,
                sum(results, outcome -> outcome.writes().acknowledged()),
                sum(results, ShopResult.StoreOutcome::lostThroughTool),
                tool.name().toLowerCase(Locale.ROOT),
                sum(results, outcome -> outcome.writes().lost() - outcome.lostThroughTool()),
                logs);
        return held == runs ? 0 : 1;
    }

    private static int sum(List<ShopResult> results, ToIntFunction<ShopResult.StoreOutcome> figure) {
        return results.stream().mapToInt(result -> result.sum(figure)).sum();
    }

    private Optional<ShopResult> run(int number) throws IOException {
        ShopEvent event = events.get(number % events.size());
        int round = firstRound + number / events.size();
        String name = event.key() + "." + round;
        Instant start = Instant.now();
        try (Lab lab = Lab.create("shop")) {
            try {
                ShopResult result =
                        ShopTrial.run(lab, new ShopTrial.Setup(event, tool, round, constrained, Optional.empty()));
                System.out.printf(
                        "%-7s %s (%d s): %s%n",
                        result.failures().isEmpty() ? "ok" : "FAILED",
                        name,
                        Duration.between(start, Instant.now()).toSeconds(),
                        result.text());
                return Optional.of(result);
            } finally {
                keepLogs(lab, logs.resolve(name));
            }
        } catch (LabException e) {
            System.out.printf("FAILED  %s could not be run: %s%n", name, e.getMessage());
            return Optional.empty();
        }
    }

    private static void keepLogs(Lab lab, Path folder) throws IOException {
        for (Host host : lab.hosts()) {
            Path to = Files.createDirectories(folder.resolve(host.name())).toAbsolutePath();
            host.exec(
                    "sh",
                    "-c",
                    "rm -f \"$0\"/*.log \"$0\"/*.jsonl; cp *.log state/*.jsonl \"$0\"; true",
                    to.toString());
        }
    }
}
