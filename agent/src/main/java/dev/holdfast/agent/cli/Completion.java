package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.RunDir;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.InstanceReport;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Suggests the next word of a command line to the shell. Hosts and services come from the running agent. */
final class Completion {

    /** The hidden command that takes the words up to the cursor, and prints one suggestion per line. */
    static final String COMMAND = "__complete";

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** A name may come from another host, and the shell inserts a suggestion without quoting it. */
    private static final Pattern PLAIN_WORD = Pattern.compile("[\\w.,:/@-]+");

    private CommandSpec command;
    private final List<String> arguments = new ArrayList<>();
    private Optional<OptionSpec> awaitingValue = Optional.empty();
    private Path runDir = RunDir.DEFAULT;

    private Completion(CommandSpec root) {
        this.command = root;
    }

    /** Returns the suggestions for the last word, which is empty if the cursor follows a space. */
    static List<String> suggest(CommandSpec root, List<String> words) {
        if (words.isEmpty()) {
            return List.of();
        }
        Completion completion = new Completion(root);
        // Bash splits --option=value into three words.
        words.subList(0, words.size() - 1).stream()
                .filter(word -> !word.equals("="))
                .forEach(completion::read);
        String typed = words.getLast().equals("=") ? "" : words.getLast();
        String earlierItems = typed.substring(0, typed.lastIndexOf(',') + 1);
        return completion
                .candidates(typed)
                .map(candidate -> earlierItems + candidate)
                .filter(candidate -> candidate.startsWith(typed)
                        && PLAIN_WORD.matcher(candidate).matches())
                .distinct()
                .sorted()
                .toList();
    }

    private void read(String word) {
        CommandLine subcommand = command.subcommands().get(word);
        if (awaitingValue.isPresent()) {
            if (awaitingValue.get().longestName().equals("--run-dir")) {
                runDir = Path.of(word);
            }
            awaitingValue = Optional.empty();
        } else if (word.startsWith("-")) {
            awaitingValue = Optional.ofNullable(command.optionsMap().get(word))
                    .filter(option -> option.arity().min() > 0);
        } else if (subcommand == null) {
            arguments.add(word);
        } else if (!word.equals("help")) {
            command = subcommand.getCommandSpec();
        }
    }

    private Stream<String> candidates(String typed) {
        if (awaitingValue.isPresent()) {
            return valuesOf(awaitingValue.get());
        }
        if (typed.startsWith("-")) {
            return command.options().stream().filter(option -> !option.hidden()).map(OptionSpec::longestName);
        }
        return Stream.concat(
                command.subcommands().keySet().stream(),
                command.positionalParameters().stream()
                        .filter(parameter -> parameter.index().contains(arguments.size()))
                        .flatMap(this::valuesOf));
    }

    private Stream<String> valuesOf(ArgSpec parameter) {
        return switch (parameter.paramLabel()) {
            case "HOST" -> hosts();
            case "WHAT" -> Stream.concat(hosts(), Stream.of("gateway"));
            case "SERVICE" ->
                cluster()
                        .flatMap(cluster -> cluster.serviceList().stream())
                        .flatMap(list -> list.services().stream())
                        .map(ServiceList.Service::name)
                        .filter(name -> !arguments.contains(name));
            case "INSTANCE" ->
                cluster()
                        .flatMap(cluster -> cluster.agents().getFirst().instances().stream())
                        .map(InstanceReport::name);
            case "KEY" -> SettingKey.KNOWN.stream().map(SettingKey::label);
            case "VALUE" ->
                switch (LabeledEnum.parse(SettingKey.class, arguments.getFirst())
                        .orElse(SettingKey.UNKNOWN)) {
                    case POLICY -> Stream.of(RecoveryPolicy.values()).map(RecoveryPolicy::label);
                    case WITNESSES -> Stream.of("gateway");
                    case ALERTS -> Stream.of(EffectiveSettings.OFF);
                    case UNKNOWN -> Stream.empty();
                };
            default -> Stream.empty();
        };
    }

    private Stream<String> hosts() {
        return cluster().flatMap(cluster -> cluster.agents().stream()).map(ClusterReport.Agent::name);
    }

    private Stream<ClusterReport> cluster() {
        try {
            return Stream.of(new ControlClient(runDir, TIMEOUT).send("status-all", ClusterReport.class));
        } catch (ControlException e) {
            return Stream.empty();
        }
    }
}
