package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.PinHandler;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.report.Suggestions;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.data.PinCandidate.Status;
import dev.holdfast.swarm.docker.DockerUserPins;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast pin}, which constrains services to the hosts that have their data.
 *
 * <p>A service is <em>at risk</em> if it has data on a local disk, and Swarm could start it on another host. The agent
 * classifies each service as a {@link PinCandidate}. This class selects among them, asks for confirmation, and has the
 * agent add the constraints.
 */
record PinCommand(Output output) implements Subcommand {
    /**
     * Allows for several Docker requests by the agent, each of which can take 20 s during a leader election, and for
     * the restart of a task.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String SIDE_EFFECTS = """
            A pin keeps a service on the host that has its data. It has these side effects:
            - Swarm may restart the service, for example if it was deployed with --with-registry-auth. Services are therefore pinned one at a time.
            - The service is down whenever its host is down.
            - The next 'docker service rollback' no longer reverts your last update, and may remove the pin instead.
            - A job that is waiting for its next run may run immediately.
            """;

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("pin", "Pin stateful services to the hosts that have their data")
                .paragraph("A pin is a placement constraint that prevents Swarm from moving a service away from its"
                        + " volumes. Without SERVICE or --all, the command only lists the services that are at risk."
                        + " Run it on a manager.")
                .paragraph("Pinning may restart a service, and a pinned service is down whenever its host"
                        + " is down. Add the printed constraints to your stack file, because the next 'docker stack"
                        + " deploy' removes them otherwise.")
                .example("List the services that are at risk", "sudo holdfast pin")
                .example("Pin them", "sudo holdfast pin --all")
                .example("Pin one service without a prompt", "sudo holdfast pin --yes shop_db")
                .toSpec()
                .addPositional(PositionalParamSpec.builder()
                        .paramLabel("SERVICE")
                        .type(List.class)
                        .auxiliaryTypes(String.class)
                        .arity("0..*")
                        .description("Name of a service, as shown by 'docker service ls'")
                        .build())
                .addOption(CommonOptions.flag(
                        "--all",
                        "Pin all services that are at risk, and report those that are skipped, such as proxies"
                                + " and DNS servers"))
                .addOption(CommonOptions.flag("--yes", "Do not prompt for confirmation"))
                .addOption(
                        CommonOptions.flag("--json", "List the services that are at risk as JSON, without pinning any"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        List<String> names = parsed.matchedPositionalValue(0, List.of());
        boolean all = parsed.hasMatchedOption("--all");
        if (all && !names.isEmpty()) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(), "specify either service names or --all, not both");
        }
        boolean json = parsed.hasMatchedOption("--json");
        if (json && (all || !names.isEmpty())) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(), "--json cannot be combined with service names or --all");
        }
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT);
        List<PinCandidate> services =
                agent.send("pin-list", PinHandler.ListResponse.class).services();
        if (json) {
            output.printJson(new PinHandler.ListResponse(filter(services, service -> service.status() != Status.SAFE)));
            return ExitCode.DONE;
        }
        List<PinCandidate> selected = names.isEmpty() ? selectAll(services) : selectNamed(names, services);
        // The next "docker stack deploy" would remove the pins of these services, and also those added below.
        List<PinCandidate> missingFromStackFile =
                new ArrayList<>(filter(services, service -> service.status() == Status.NOT_IN_STACK_FILE));
        ExitCode result = ExitCode.DONE;
        if (!selected.isEmpty()) {
            printSideEffects(selected);
            if (!all && names.isEmpty()) {
                output.out().println("To pin " + names(selected) + ", run: sudo holdfast pin --all");
            } else if (parsed.hasMatchedOption("--yes")
                    || output.terminal().confirm("Pin " + names(selected) + "?", /* defaultAnswer= */ false)) {
                Pinned pinned = pin(selected, agent);
                missingFromStackFile.addAll(pinned.services());
                result = pinned.complete() ? ExitCode.DONE : ExitCode.FAILED;
            } else {
                return output.reportFailure("nothing was pinned; answer yes at the prompt, or use --yes");
            }
        }
        printStackFileLines(missingFromStackFile);
        return result;
    }

    /** Prints the services at risk, and returns those that {@code --all} pins. */
    private List<PinCandidate> selectAll(List<PinCandidate> services) {
        List<PinCandidate> atRisk = filter(
                services,
                service -> service.status().needsPin() && !service.hosts().isEmpty());
        if (atRisk.isEmpty()) {
            output.out().println("No running service needs a pin.");
        }
        printTable(atRisk);
        for (PinCandidate service : atRisk) {
            objection(service)
                    .ifPresent(text -> output.out()
                            .println("--all skips " + service.name() + ": " + text + "\n    " + advice(service)));
        }
        return filter(atRisk, service -> service.status() == Status.AT_RISK);
    }

    /**
     * Prints the named services, and returns those that need a pin. The whole command fails if any of them is unknown
     * or cannot be pinned.
     */
    private List<PinCandidate> selectNamed(List<String> names, List<PinCandidate> services) throws ControlException {
        List<String> known = services.stream().map(PinCandidate::name).toList();
        for (String name : names) {
            if (!known.contains(name)) {
                throw new ControlException("nothing was pinned, because there is no service named " + name
                        + Suggestions.didYouMean(name, known));
            }
        }
        List<PinCandidate> named = filter(services, service -> names.contains(service.name()));
        for (PinCandidate service : named) {
            if (!service.status().needsPin()) {
                output.out()
                        .println(service.name() + " does not need a pin, because it cannot move to"
                                + " another host or has no data on a local disk.");
            } else if (service.pin().isEmpty()) {
                throw new ControlException("nothing was changed, because " + service.name() + " cannot be pinned: "
                        + objection(service).orElseThrow() + " " + advice(service));
            }
        }
        List<PinCandidate> atRisk = filter(named, service -> service.status().needsPin());
        printTable(atRisk);
        for (PinCandidate service : atRisk) {
            objection(service)
                    .ifPresent(
                            text -> output.out().println("Pinning " + service.name() + " is not recommended: " + text));
        }
        return atRisk;
    }

    private void printTable(List<PinCandidate> services) {
        if (services.isEmpty()) {
            return;
        }
        Stream<List<String>> rows = services.stream()
                .map(service -> List.of(
                        service.name(),
                        String.join(", ", service.hosts()),
                        Excerpt.join(", ", service.details().data())));
        output.out()
                .println("After a crash, an update or a drain, Swarm could start these"
                        + " services on another host, without their data:\n");
        output.out().println(TextFormat.table(List.of("SERVICE", "HOST", "DATA"), rows));
        output.out()
                .println("If a service can safely start without its data, label"
                        + " it holdfast.data=movable instead of pinning it.");
    }

    /** Returns the reason why {@code --all} does not pin a service that is at risk, if there is one. */
    private static Optional<String> objection(PinCandidate service) {
        return switch (service.status()) {
            case SAFE, NOT_IN_STACK_FILE, AT_RISK -> Optional.empty();
            case ENTRY_POINT ->
                Optional.of("it publishes port 53, 80 or 443 or has its own VIP, so"
                        + " all its clients would depend on a single host.");
            case JOB -> Optional.of("it is a job that has finished, and updating it may run it again.");
            case UPDATING ->
                Optional.of("its update has not finished. Pinning resumes a paused"
                        + " update, which you could then no longer roll back.");
            case SEVERAL_HOSTS -> Optional.of("its replicas each have their own data, on different hosts.");
            case MOVED -> Optional.of("Swarm has already moved it, so it has data on several hosts.");
            case NOT_STARTED -> Optional.of("it is not running, so Holdfast cannot tell which host has its data.");
        };
    }

    private static String advice(PinCandidate service) {
        return switch (service.status()) {
            case SEVERAL_HOSTS ->
                "Make it a global service, split it into one service per"
                        + " host, or add :ro to the mounts that it only reads.";
            case MOVED -> "Run 'holdfast status' to see how to choose which copy of the data to keep.";
            case NOT_STARTED -> "Add a placement constraint manually before you start it.";
            default -> "To pin it anyway, run: sudo holdfast pin " + service.name();
        };
    }

    private void printSideEffects(List<PinCandidate> selected) {
        output.out().print("\n" + SIDE_EFFECTS);
        List<PinCandidate> startFirst =
                filter(selected, service -> service.details().startFirst());
        if (!startFirst.isEmpty()) {
            output.out()
                    .println("- An update of " + names(startFirst)
                            + " runs the old and the new container on the same data at the same time. For"
                            + " a database, change the update order from start-first to stop-first.");
        }
        output.out().println();
        output.out().flush();
    }

    /**
     * Returns the services that were pinned. A failure does not stop the remaining pins, but a service that has not
     * come back from a restart does, so that the command never takes down more than one.
     */
    private Pinned pin(List<PinCandidate> services, ControlClient agent) {
        List<PinCandidate> pinned = new ArrayList<>();
        for (PinCandidate service : services) {
            try {
                var outcome = agent.send("pin", PinHandler.Request.of(service), DockerUserPins.Outcome.class);
                pinned.add(service);
                printOutcome(service, outcome);
                if (outcome.unfinished()) {
                    return new Pinned(pinned, /* complete= */ false);
                }
            } catch (ControlException e) {
                output.reportFailure("could not pin " + service.name() + ": " + e.getMessage());
            }
            output.out().flush();
        }
        return new Pinned(pinned, pinned.equals(services));
    }

    private record Pinned(List<PinCandidate> services, boolean complete) {}

    private void printOutcome(PinCandidate service, DockerUserPins.Outcome outcome) {
        String name = service.name();
        output.out()
                .println("Pinned " + name + " to " + service.hosts().getFirst() + "."
                        + (outcome.restarted() ? " Swarm has restarted it." : ""));
        if (outcome.keepsStopFirst()) {
            output.out().println("The update order of " + name + " stays stop-first until you deploy it again.");
        }
        if (outcome.unfinished()) {
            output.reportFailure("stopped, because " + name
                    + " is not running again yet; check it with docker service ps --no-trunc " + name
                    + ", and then run this command again");
        }
    }

    /** Prints stack file snippets. They include all constraints of a service, so they can replace the existing list. */
    private void printStackFileLines(List<PinCandidate> services) {
        Map<String, List<PinCandidate>> byStack = services.stream()
                .filter(service -> service.details().stack().isPresent())
                .collect(Collectors.groupingBy(
                        service -> service.details().stack().orElseThrow(), TreeMap::new, Collectors.toList()));
        if (!byStack.isEmpty()) {
            output.out()
                    .println("\nThe next 'docker stack deploy' removes any pin that is not"
                            + " in the stack file. To keep the pins, add these lines:");
        }
        byStack.forEach((stack, members) -> {
            output.out().print("\n# In the stack file of " + stack + "\nservices:\n");
            for (PinCandidate service : members) {
                String key = service.name().replaceFirst("^" + Pattern.quote(stack + "_"), "");
                output.out().print("  " + key + ":\n    deploy:\n      placement:\n        constraints:\n");
                Stream.concat(service.constraints().stream(), service.pin().stream())
                        .distinct()
                        .forEach(constraint -> output.out().println("          - " + constraint));
            }
        });
    }

    private static List<PinCandidate> filter(List<PinCandidate> services, Predicate<PinCandidate> condition) {
        return services.stream().filter(condition).toList();
    }

    private static String names(List<PinCandidate> services) {
        return TextFormat.joinWithAnd(services.stream().map(PinCandidate::name).toList());
    }
}
