package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.shop.FailoverTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine;

/**
 * Implements {@code ./dev soak chaos}, which runs a series of <em>episodes</em>. Each episode performs a
 * <em>recipe</em>, a list of {@link Step}s that inject and repair faults, and then checks that the cluster has
 * recovered. Exits with 0 unless an episode failed or no cluster could be created (1), or on a usage error (2).
 */
@CommandLine.Command(name = "./dev soak chaos [--engine trixie|sid]", sortOptions = false)
public final class ChaosSoak implements Callable<Integer> {

    private static final Duration HOLD_LIMIT = Duration.ofMinutes(30);
    private static final int SETUP_ATTEMPTS = 2;

    @CommandLine.Option(
            names = "--episodes",
            paramLabel = "N",
            description = "Number of episodes to generate (default: 10)")
    private int count = 10;

    @CommandLine.Option(
            names = "--seed",
            paramLabel = "N",
            description = "Seed of the first episode; later episodes count up from it (default: random)")
    private long seed = ThreadLocalRandom.current().nextLong(1_000_000_000);

    @CommandLine.Parameters(
            paramLabel = "RECIPE",
            description = "Run these episodes instead, such as 'cut h1; until down h1; wait 8'")
    private List<String> recipes = new ArrayList<>();

    @CommandLine.Option(
            names = "--machines",
            description = "Use virtual machines with systemd, the package and the ingress mesh instead of namespaces")
    private boolean machines;

    @CommandLine.Option(
            names = "--with",
            description = "Failover tool to test: holdfast, or keepalived for a plain Swarm")
    private FailoverTool tool = FailoverTool.HOLDFAST;

    @CommandLine.Option(
            names = "--pinned",
            description = "Run holdfast pin, instead of leaving Redis to temporary pins")
    private boolean pinned;

    @CommandLine.Option(
            names = "--back-to-back",
            description = "Wait for the alerts to be resolved only after the last episode")
    private boolean backToBack;

    @CommandLine.Option(names = "--tidy", description = "Leave out the broken services, cron job and retired node")
    private boolean tidy;

    @CommandLine.Option(names = "--hold", description = "Keep the hosts running after a failure, for debugging")
    private boolean hold;

    @CommandLine.Option(names = "--logs", paramLabel = "DIR", description = "Save each cluster's logs under DIR")
    private Path logs = Path.of("target/soak/chaos");

    @CommandLine.Option(
            names = "--results",
            paramLabel = "FILE",
            description = "Append each generated episode's verdict to FILE, and skip the seeds that it already lists")
    private Optional<Path> results = Optional.empty();

    @CommandLine.Option(names = "--help", usageHelp = true, description = "Show this help")
    boolean help;

    private final Summary summary = new Summary();

    /** Whether the JVM is exiting. That removes the lab, which must not count against the current episode. */
    private volatile boolean interrupted;

    /** An episode that has yet to run. A recipe from the command line has no seed. */
    private record Planned(String name, OptionalLong seed, List<Step> recipe) {}

    /** A healthy cluster that is ready for its first episode. */
    private record Stage(ChaosCluster cluster, Checker checker, Nemesis nemesis, String dockerVersion) {}

    private ChaosSoak() {}

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ChaosSoak())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }

    @Override
    public Integer call() {
        Deque<Planned> episodes;
        try {
            episodes = new ArrayDeque<>(recipes.isEmpty() ? generateEpisodes() : parseEpisodes());
            checkMode(episodes.stream().map(Planned::recipe).toList());
        } catch (IllegalArgumentException e) {
            System.err.println("chaos: " + e.getMessage());
            return 2;
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> interrupted = true));
        int failedSetups = 0;
        while (!episodes.isEmpty() && failedSetups < SETUP_ATTEMPTS && !interrupted) {
            failedSetups = runOnNewCluster(episodes) ? 0 : failedSetups + 1;
        }
        System.out.printf("%n%sLogs: %s%n", summary.format(), logs);
        if (!episodes.isEmpty()) {
            System.out.printf("Stopped with %d episodes left to run.%n", episodes.size());
        }
        return episodes.isEmpty() && summary.count(Verdict.Kind.FAILED) == 0 ? 0 : 1;
    }

    private void checkMode(List<List<Step>> episodes) {
        if (machines && tool != FailoverTool.HOLDFAST) {
            throw new IllegalArgumentException("--machines only works with --with holdfast");
        }
        for (Step step : episodes.stream().flatMap(List::stream).toList()) {
            if (!machines && step.verb().needsMesh()) {
                throw new IllegalArgumentException(step.verb() + " needs the ingress mesh, so add --machines");
            }
        }
    }

    private Testbed createTestbed(Lab lab) {
        return machines
                ? new MachineTestbed(
                        lab, Path.of("").toAbsolutePath(), Path.of(System.getProperty("holdfast.machines")))
                : new NamespaceTestbed(lab, tool);
    }

    private List<Planned> parseEpisodes() {
        if (results.isPresent()) {
            throw new IllegalArgumentException("--results only works with generated episodes");
        }
        return IntStream.range(0, recipes.size())
                .mapToObj(i -> new Planned("recipe " + (i + 1), OptionalLong.empty(), Step.parse(recipes.get(i))))
                .toList();
    }

    /** Generates the episodes that the results file does not list yet, and adds the others to the summary. */
    private List<Planned> generateEpisodes() {
        if (count < 1) {
            throw new IllegalArgumentException("--episodes must be a positive integer");
        }
        System.out.printf("Seeds %d to %d%n", seed, seed + count - 1);
        Map<Long, Verdict.Kind> finished =
                results.map(ResultsFile::new).map(ResultsFile::read).orElse(Map.of());
        List<Planned> episodes = new ArrayList<>();
        for (long each = seed; each < seed + count; each++) {
            Verdict.Kind verdict = finished.get(each);
            if (verdict == null) {
                episodes.add(new Planned("seed " + each, OptionalLong.of(each), Generator.recipe(each, machines)));
            } else {
                System.out.printf("%s, seed %d: from an earlier run%n", verdict, each);
                summary.addVerdict(verdict);
            }
        }
        return episodes;
    }

    /**
     * Takes episodes from the queue and runs them on one cluster, because some bugs depend on state that earlier faults
     * have left in Docker. Stops after an episode that did not pass, as it may have left the cluster broken.
     *
     * @return whether the cluster could be created
     */
    private boolean runOnNewCluster(Deque<Planned> episodes) {
        try (Lab lab = Lab.create("chaos")) {
            lab.closeWithLab(() -> keepLogs(lab));
            Stage stage;
            try {
                stage = setUp(lab);
            } catch (RuntimeException e) {
                System.out.printf("Could not create a cluster: %s%nIts logs: %s%n", e, logs.resolve(lab.id()));
                return false;
            }
            StringBuilder replay = new StringBuilder();
            while (!episodes.isEmpty()) {
                Planned planned = episodes.removeFirst();
                replay.append(" '").append(Step.format(planned.recipe())).append('\'');
                if (!run(stage, planned, !backToBack || episodes.isEmpty())) {
                    System.out.println("Its logs: " + logs.resolve(lab.id()).toAbsolutePath());
                    System.out.println("To replay it, with the same options: ./dev soak chaos" + replay);
                    holdIfRequested(stage);
                    break;
                }
            }
            return true;
        }
    }

    private Stage setUp(Lab lab) {
        ChaosCluster cluster = new ChaosCluster(lab, createTestbed(lab), /* untidy= */ !tidy);
        Checker checker = new Checker(cluster);
        // The stack file initially pins Redis. With other tools, which have no temporary pins, that constraint stays.
        if (tool == FailoverTool.HOLDFAST) {
            cluster.unpinRedis();
            if (pinned) {
                cluster.pinAll();
            }
            checker.awaitHealthy();
        }
        if (!tidy) {
            cluster.leftovers.addJob();
        }
        String version = waitFor("Docker's version")
                .until(
                        () -> {
                            String answer = cluster.engine("h1").version();
                            return answer.equals("unknown") ? null : answer;
                        },
                        notNullValue());
        System.out.printf("Created a cluster with Docker %s in %s%n", version, lab.directory());
        return new Stage(cluster, checker, new Nemesis(cluster, checker), version);
    }

    /** Runs an episode, prints and records its verdict, and returns whether it passed. */
    private boolean run(Stage stage, Planned planned, boolean awaitResolutions) {
        ChaosCluster cluster = stage.cluster();
        Inspector inspector = new Inspector(cluster);
        List<Violation> violations = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        Verdict verdict;
        try {
            cluster.note("episode with " + planned.name());
            Episode episode = stage.nemesis().run(planned.recipe());
            Checker.Report report = stage.checker().check(episode, awaitResolutions);
            violations.addAll(report.violations());
            lines.add(formatTimes(report));
            summary.addMeasurements(episode, report, cluster.operationsSince(episode.begun(), ChaosCluster.HOSTS));
            verdict = Verdict.of(violations, inspector::collectEvidence);
        } catch (RuntimeException e) {
            e.printStackTrace(System.out);
            violations.add(new Violation.Other("the episode ended with an exception: " + e));
            verdict = Verdict.failed(violations);
        }
        if (verdict.kind() != Verdict.Kind.PASSED) {
            inspector.saveState();
        }
        if (interrupted) {
            return false;
        }
        summary.addVerdict(verdict.kind());
        if (results.isPresent()) {
            new ResultsFile(results.get()).append(planned.seed().orElseThrow(), verdict, stage.dockerVersion());
        }
        violations.forEach(violation -> lines.add(violation.describe()));
        String fault = verdict.kind() == Verdict.Kind.PASSED || verdict.kind() == Verdict.Kind.FAILED
                ? ""
                : " (" + verdict.detail() + ")";
        String text = "%s%s, %s: %s\n%s"
                .formatted(
                        verdict.kind(),
                        fault,
                        planned.name(),
                        Step.format(planned.recipe()),
                        String.join("\n", lines).indent(4));
        System.out.print(text);
        cluster.note(text.strip());
        return verdict.kind() == Verdict.Kind.PASSED;
    }

    private static String formatTimes(Checker.Report report) {
        return "recovered in %d s; outages: ".formatted(report.recovery().toSeconds())
                + report.outages().entrySet().stream()
                        .map(outage -> "%d s (%s)"
                                .formatted(
                                        outage.getValue().toSeconds(),
                                        outage.getKey().service()))
                        .collect(Collectors.joining(", "));
    }

    private void holdIfRequested(Stage stage) {
        if (hold) {
            Path marker = stage.cluster().client.write("held", "");
            System.out.println("To continue, run: rm " + marker);
            waitFor("the removal of " + marker, HOLD_LIMIT).until(() -> !Files.exists(marker));
            System.out.println("Harm to the data after your changes: "
                    + stage.checker().findHarm().stream()
                            .map(Violation::describe)
                            .toList());
        }
    }

    private void keepLogs(Lab lab) throws IOException {
        for (Host host : lab.hosts()) {
            Path to =
                    Files.createDirectories(logs.resolve(lab.id(), host.name())).toAbsolutePath();
            host.exec("sh", "-c", "cp *.log state/*.jsonl* \"$0\"; true", to.toString());
        }
    }
}
