package dev.holdfast.agent.cli;

import dev.holdfast.agent.runtime.ConfigSupplier;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.agent.runtime.HoldfastVersion;
import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.agent.runtime.log.LogSetup;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.Suggestions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Parses the {@code holdfast} command line, runs the selected {@link Subcommand}, and turns exceptions into
 * error messages and exit codes.
 *
 * <p>The commands use picocli's programmatic API, because scanning annotations by reflection would slow down
 * every start.
 */
public final class Cli {
    /** Runs an agent until it is stopped. */
    @FunctionalInterface
    public interface Runner {
        /**
         * Blocks until the agent has stopped.
         *
         * @throws ConfigException if the configuration can't be used
         * @throws StartupException if the agent can't run here
         */
        void run(ConfigSupplier source, Path runDir, Path stateDir) throws ConfigException, StartupException;
    }

    private static final String VERSION = "--version";
    private static final Set<String> GLOBAL_OPTIONS = Set.of("-h", "--help", VERSION);

    /** The commands that take a comma-separated list. */
    private static final Set<String> LIST_COMMANDS = Set.of("init", "set", "whatif");
    /** Commands that users expect but that belong to systemd, each with the command to suggest instead. */
    private static final Map<String, String> SYSTEMD_COMMANDS = Map.of(
            "start", "sudo systemctl start holdfast",
            "stop", "sudo systemctl stop holdfast",
            "restart", "sudo systemctl restart holdfast",
            "enable", "sudo systemctl enable holdfast",
            "disable", "sudo systemctl disable holdfast",
            "log", "sudo journalctl -u holdfast",
            "logs", "sudo journalctl -u holdfast");

    /** The headings of the help, each with its commands. */
    private static final List<Map.Entry<String, List<String>>> HELP_GROUPS = List.of(
            Map.entry("Common Commands", List.of("status", "history", "doctor", "pin", "maintenance", "set", "get")),
            Map.entry(
                    "Setup Commands",
                    List.of("init", "token", "join", "forget", "address", "alerts", "check", "reload")),
            Map.entry("Failover and Recovery Commands", List.of("whatif", "handover", "heal")),
            Map.entry("Migration Commands", List.of("import", "sign")),
            Map.entry("Other Commands", List.of("run", "completion", "help", "version")));

    private final Output output;
    /** The commands by their full name, such as "heal now", in the order of the reference documentation. */
    private final Map<String, Subcommand> commands = new LinkedHashMap<>();

    Cli(Runner runner, Output output) {
        this.output = output;
        commands.put("run", new RunCommand(runner, output));
        commands.put("check", new CheckCommand(output));
        commands.put("reload", new ReloadCommand(output));
        commands.put("import", new ImportCommand(output));
        commands.put("init", new InitCommand(output, DefaultPaths.KEEPALIVED_CONF));
        commands.put("token", new TokenCommand(output));
        commands.put("join", new JoinCommand(output, DefaultPaths.KEEPALIVED_CONF));
        commands.put("sign", new SignCommand(output));
        commands.put("doctor", new DoctorCommand(output));
        commands.put("status", new StatusCommand(output));
        commands.put("history", new HistoryCommand(output));
        commands.put("whatif", new WhatIfCommand(output));
        commands.put("pin", new PinCommand(output));
        commands.put("set", new SetCommand(output));
        commands.put("get", new GetCommand(output));
        commands.put("maintenance on", new MaintenanceCommand(output, /* on= */ true));
        commands.put("maintenance off", new MaintenanceCommand(output, /* on= */ false));
        commands.put("handover", new HandoverCommand(output));
        commands.put("forget", new ForgetCommand(output));
        commands.put("address allow", new AddressCommand(output, /* allows= */ true));
        commands.put("address remove", new AddressCommand(output, /* allows= */ false));
        commands.put("alerts test", new AlertsTestCommand(output));
        commands.put("heal now", new HealNowCommand(output));
        commands.put("heal keep", new HealKeepCommand(output));
        commands.put("completion bash", new CompletionCommand(output));
    }

    /**
     * Creates a command line that uses this process's terminal, if it has one.
     *
     * @param runner starts the agent for {@code holdfast run}
     */
    public static Cli ofThisProcess(Runner runner, PrintWriter out, PrintWriter err) {
        PrintWriter errors = Printable.writer(err);
        if (LogSetup.isStderrJournal(System.getenv())) {
            errors = withJournalPriorities(errors);
        }
        Terminal terminal = Terminal.ofThisProcess(System.getenv());
        if (terminal.hasColors() && isStderrSameAsStdout()) {
            errors = withColors(err);
        }
        return new Cli(runner, new Output(out, Output.adaptingCommands(errors), terminal));
    }

    private static boolean isStderrSameAsStdout() {
        try {
            return Files.isSameFile(Path.of("/proc/self/fd/1"), Path.of("/proc/self/fd/2"));
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns a writer that filters control characters like {@link Printable#writer}, and then paints each message. */
    static PrintWriter withColors(PrintWriter err) {
        return new PrintWriter(Printable.writer(err)) {
            @Override
            public void println(String line) {
                err.println(Terminal.Colors.paintMessage(Printable.lines(line)));
            }
        };
    }

    /**
     * Returns a writer that prefixes each line with its syslog priority (4 for warnings, 3 for errors), so that
     * journald classifies messages that bypass the logger.
     */
    static PrintWriter withJournalPriorities(PrintWriter err) {
        return new PrintWriter(err) {
            @Override
            public void println(String line) {
                super.println((line.startsWith("warning: ") ? "<4>" : "<3>") + line);
            }
        };
    }

    /** Runs the command. Never throws for a user's mistake. */
    public ExitCode run(String... args) {
        try {
            if (args.length > 0 && args[0].equals(Completion.COMMAND)) {
                Completion.suggest(buildRootSpec(), List.of(args).subList(1, args.length))
                        .forEach(output.out()::println);
                return ExitCode.DONE;
            }
            List<String> words = joinLists(expandShortcuts(List.of(args)));
            CommandLine root = new CommandLine(buildRootSpec());
            requireCommand(root, words);
            return execute(root.parseArgs(words.toArray(String[]::new)));
        } catch (ParameterException e) {
            String name = e.getCommandLine().getCommandSpec().qualifiedName();
            output.err().println(name + ": " + describe(e));
            output.err().println("Try '" + name + " --help'.");
            return ExitCode.USAGE;
        } catch (ConfigException e) {
            return output.reportInvalidConfig(e);
        } catch (ControlException e) {
            return output.reportFailure(String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return output.reportFailure("interrupted");
        } finally {
            // Flush stderr first, so that a partly written warning is not split by the result.
            output.err().flush();
            output.out().flush();
        }
    }

    private static String describe(ParameterException e) {
        if (e instanceof UnmatchedArgumentException extra
                && !extra.isUnknownOption()
                && !extra.getUnmatched().isEmpty()) {
            return "unexpected argument '" + extra.getUnmatched().getFirst() + "'"
                    + (LIST_COMMANDS.contains(e.getCommandLine().getCommandName())
                            ? "; to list several values, separate them with commas"
                            : "");
        }
        return Output.joinLines(String.valueOf(e.getMessage()));
    }

    /** Rejoins a list that the shell has split at the spaces around its commas. */
    private static List<String> joinLists(List<String> words) {
        if (!LIST_COMMANDS.contains(words.getFirst())) {
            return words;
        }
        List<String> joined = new ArrayList<>(words.subList(0, 1));
        for (String word : words.subList(1, words.size())) {
            boolean continuesList = word.startsWith(",") || (joined.getLast().endsWith(",") && !word.startsWith("-"));
            joined.add(continuesList ? joined.removeLast() + word : word);
        }
        return joined;
    }

    /** Expands a missing command to {@code status}, and {@code help X} to {@code X --help}. */
    private static List<String> expandShortcuts(List<String> words) {
        if (words.isEmpty() || (words.getFirst().startsWith("-") && !GLOBAL_OPTIONS.contains(words.getFirst()))) {
            return Stream.concat(Stream.of("status"), words.stream()).toList();
        }
        boolean isHelpForCommand = words.getFirst().equals("help")
                && words.size() > 1
                && !words.get(1).startsWith("-");
        if (isHelpForCommand) {
            return Stream.concat(words.stream().skip(1), Stream.of("--help")).toList();
        }
        return words;
    }

    /** Gives an unknown command a clearer error than picocli does. */
    private static void requireCommand(CommandLine root, List<String> words) {
        CommandLine command = root;
        for (String word : words) {
            Map<String, CommandLine> subcommands = command.getSubcommands();
            if (subcommands.isEmpty() || word.startsWith("-")) {
                return;
            }
            CommandLine next = subcommands.get(word);
            if (next == null) {
                if (command.getParent() == null && SYSTEMD_COMMANDS.containsKey(word)) {
                    throw new ParameterException(
                            command, "there is no " + word + " command; instead, run: " + SYSTEMD_COMMANDS.get(word));
                }
                throw new ParameterException(
                        command, "unknown command '" + word + "'" + Suggestions.didYouMean(word, subcommands.keySet()));
            }
            command = next;
        }
    }

    private ExitCode execute(ParseResult root) throws ConfigException, ControlException, InterruptedException {
        ParseResult parsed = root;
        boolean help = root.isUsageHelpRequested();
        while (parsed.hasSubcommand()) {
            parsed = parsed.subcommand();
            help |= parsed.isUsageHelpRequested();
        }
        CommandSpec command = parsed.commandSpec();
        if (help) {
            command.commandLine().usage(output.out(), CommandLine.Help.Ansi.OFF);
            return ExitCode.DONE;
        }
        String name = command.qualifiedName(" ").replaceFirst("^holdfast ?", "");
        if (root.hasMatchedOption(VERSION)) {
            name = "version";
        }
        Subcommand subcommand = commands.get(name);
        if (subcommand != null) {
            return subcommand.run(parsed);
        }
        return switch (name) {
            case "version" -> {
                if (parsed.hasMatchedOption("--json")) {
                    output.printJson(Map.of("version", HoldfastVersion.current()));
                } else {
                    output.out().println("holdfast " + HoldfastVersion.current());
                }
                yield ExitCode.DONE;
            }
            case "help" -> {
                command.parent().commandLine().usage(output.out(), CommandLine.Help.Ansi.OFF);
                yield ExitCode.DONE;
            }
            // The name is that of a group, such as "heal", without its second word.
            default ->
                throw new ParameterException(
                        command.commandLine(),
                        "missing subcommand; expected one of: "
                                + String.join(", ", command.subcommands().keySet()));
        };
    }

    /** Builds picocli's model of all commands. The first word of a two-word name becomes a command group. */
    CommandSpec buildRootSpec() {
        CommandSpec root = CommandHelp.of(
                        "holdfast", "High availability for Docker Swarm: VIP failover and quorum recovery")
                .paragraph("Holdfast keeps a virtual IP (VIP) on one healthy host, and recovers a Swarm that has"
                        + " lost its quorum. Without a command, it shows the status.")
                .toSpec()
                .addOption(CommonOptions.flag(VERSION, "Show the version"));
        commands.forEach((name, command) -> {
            List<String> words = List.of(name.split(" ", -1));
            CommandSpec parent = words.size() == 1 ? root : findOrAddGroup(root, words.getFirst());
            parent.addSubcommand(words.getLast(), command.spec());
        });
        root.addSubcommand(
                "help",
                CommandHelp.of("help", "List the commands")
                        .paragraph("To show the help of one command, add its name, as in 'holdfast help status'.")
                        .toSpec());
        root.addSubcommand(
                "version",
                CommandHelp.of("version", "Show the version").toSpec().addOption(CommonOptions.jsonOption()));
        root.usageMessage()
                .commandListHeading("")
                .footerHeading("%n")
                .footer("Run 'holdfast COMMAND --help' for more information on a command.")
                .sectionMap()
                .put(CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Cli::renderCommandList);
        return root;
    }

    private static CommandSpec findOrAddGroup(CommandSpec root, String name) {
        CommandLine existing = root.subcommands().get(name);
        if (existing != null) {
            return existing.getCommandSpec();
        }
        String summary = switch (name) {
            case "address" -> "Manage service VIPs";
            case "alerts" -> "Test alert delivery";
            case "maintenance" -> "Turn maintenance mode on or off";
            case "heal" -> "Recover the Swarm from a quorum loss or a split-brain";
            case "completion" -> "Generate a shell completion script";
            default -> throw new IllegalArgumentException("unknown command group " + name);
        };
        CommandSpec group = CommandHelp.of(name, summary).toSpec();
        group.usageMessage().synopsisSubcommandLabel("COMMAND");
        root.addSubcommand(name, group);
        return group;
    }

    private static String renderCommandList(CommandLine.Help help) {
        StringBuilder text = new StringBuilder();
        for (Map.Entry<String, List<String>> group : HELP_GROUPS) {
            Map<String, CommandLine.Help> listed = new LinkedHashMap<>();
            group.getValue().forEach(name -> listed.put(name, help.subcommands().get(name)));
            text.append('\n').append(group.getKey()).append(":\n").append(help.commandList(listed));
        }
        return text.toString();
    }
}
