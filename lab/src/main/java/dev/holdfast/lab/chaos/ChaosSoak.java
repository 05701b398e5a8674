package dev.holdfast.lab.chaos;

import dev.holdfast.lab.Await;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.shop.FailoverTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import picocli.CommandLine;

/**
 * Implements {@code ./dev soak chaos}, which runs a series of <em>episodes</em>. Each episode performs a
 * <em>recipe</em>, a list of {@link Step}s that inject and repair faults, and then checks that the cluster has
 * recovered. Exits with 0 if every episode passed, with 1 if any failed, and with 2 on a usage error.
 */
@CommandLine.Command(name = "./dev soak chaos [--engine trixie|sid]", sortOptions = false)
public final class ChaosSoak implements Callable<Integer> {

    private static final Duration HOLD_LIMIT = Duration.ofMinutes(30);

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
            names = "--unpinned",
            description = "Skip holdfast pin, so that only temporary pins protect Redis")
    private boolean unpinned;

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

    @CommandLine.Option(names = "--help", usageHelp = true, description = "Show this help")
    boolean help;

    private final Summary summary = new Summary();

    private ChaosSoak() {}

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ChaosSoak())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }

    @Override
    public Integer call() {
        List<List<Step>> episodes;
        try {
            episodes = recipes.isEmpty()
                    ? generateRecipes()
                    : recipes.stream().map(Step::parse).toList();
            checkMode(episodes);
        } catch (IllegalArgumentException e) {
            System.err.println("chaos: " + e.getMessage());
            return 2;
        }
        // A failed episode may leave the cluster broken, so the remaining episodes get a new one.
        while (summary.episodes() < episodes.size()) {
            try (Lab lab = Lab.create("chaos")) {
                lab.closeWithLab(() -> keepLogs(lab));
                runUntilFailure(lab, episodes.subList(summary.episodes(), episodes.size()));
            }
        }
        System.out.printf("%n%sLogs: %s%n", summary.format(), logs);
        return summary.allPassed() ? 0 : 1;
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

    private List<List<Step>> generateRecipes() {
        if (count < 1) {
            throw new IllegalArgumentException("--episodes must be a positive integer");
        }
        System.out.printf("Seeds %d to %d%n", seed, seed + count - 1);
        return LongStream.range(seed, seed + count)
                .mapToObj(each -> Generator.recipe(each, machines))
                .toList();
    }

    /**
     * Runs episodes on the same cluster until one fails, because some bugs depend on state that earlier faults have
     * left in Docker.
     */
    private void runUntilFailure(Lab lab, List<List<Step>> episodes) {
        ChaosCluster cluster = new ChaosCluster(lab, createTestbed(lab), /* untidy= */ !tidy);
        Checker checker = new Checker(cluster);
        // The stack file initially pins Redis. Remove that constraint, so that Redis is either unpinned or pinned by
        // holdfast pin. With other tools, the constraint stays by default.
        if (unpinned || tool == FailoverTool.HOLDFAST) {
            cluster.unpinRedis();
            if (!unpinned) {
                cluster.pinAll();
            }
            checker.awaitHealthy();
        }
        if (!tidy) {
            cluster.leftovers.addJob();
        }
        System.out.printf(
                "Created a cluster with Docker %s in %s%n", cluster.engine("h1").version(), lab.directory());
        Nemesis nemesis = new Nemesis(cluster, checker);
        StringBuilder replay = new StringBuilder();
        for (int i = 0; i < episodes.size(); i++) {
            List<Step> recipe = episodes.get(i);
            replay.append(" '").append(Step.format(recipe)).append('\'');
            cluster.note("episode " + (summary.episodes() + 1));
            Episode episode = nemesis.run(recipe);
            Checker.Verdict verdict = checker.check(episode, !backToBack || i == episodes.size() - 1);
            summary.add(episode, verdict, cluster.operationsSince(episode.begun(), ChaosCluster.HOSTS));
            System.out.printf(
                    "%-6s %2d: %s%n           recovered in %d s; outages:%s%n",
                    verdict.violations().isEmpty() ? "ok" : "FAILED",
                    summary.episodes(),
                    Step.format(recipe),
                    verdict.recovery().toSeconds(),
                    verdict.outages().entrySet().stream()
                            .map(outage -> " %d s (%s)"
                                    .formatted(
                                            outage.getValue().toSeconds(),
                                            outage.getKey().service()))
                            .collect(Collectors.joining(",")));
            if (!verdict.violations().isEmpty()) {
                verdict.violations().forEach(violation -> System.out.println("           " + violation));
                System.out.println("To replay it, with the same options: ./dev soak chaos" + replay);
                showFailedCluster(cluster);
                if (hold) {
                    System.out.println("Harm to the data after your changes: " + checker.findHarm(episode.begun()));
                }
                return;
            }
        }
    }

    private void showFailedCluster(ChaosCluster cluster) {
        if (tool == FailoverTool.HOLDFAST) {
            System.out.println(cluster.host("h1").holdfast("status").indent(4));
        }
        if (hold) {
            Path marker = cluster.client.write("held", "");
            System.out.println("To continue, run: rm " + marker);
            Await.until("the removal of " + marker, HOLD_LIMIT, () -> !Files.exists(marker));
        }
    }

    private void keepLogs(Lab lab) throws IOException {
        for (Host host : lab.hosts()) {
            Path to =
                    Files.createDirectories(logs.resolve(lab.id(), host.name())).toAbsolutePath();
            host.exec("sh", "-c", "cp *.log state/*.jsonl \"$0\"; true", to.toString());
        }
    }
}
