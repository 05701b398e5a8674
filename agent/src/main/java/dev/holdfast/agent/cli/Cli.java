package dev.holdfast.agent.cli;

import dev.holdfast.agent.config.ConfigSupplier;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.log.LogSetup;
import dev.holdfast.agent.status.HoldfastVersion;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.Suggestions;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * The commands. Built from picocli's model and not from annotations, which would be looked up by reflection at each start.
 */
public final class Cli {
    /** Runs an agent until it is stopped. */
    @FunctionalInterface
    public interface Runner {
        /**
         * Blocks until the agent has stopped.
         *
         * @throws ConfigException if the configuration can't be used
         * @throws RunFailure if the agent can't run here
         */
        void run(ConfigSupplier source, Path runDir, Path stateDir) throws ConfigException, RunFailure;
    }

    /** The agent can't run here; the message is for the operator. */
    public static final class RunFailure extends Exception {
        private static final long serialVersionUID = 1L;

        /**
         * Creates the exception.
         *
         * @param message one line
         */
        public RunFailure(String message) {
            super(message);
        }
    }

    private static final String VERSION = "--version";
    private static final Set<String> GLOBAL_OPTIONS = Set.of("-h", "--help", VERSION);

    /** Commands that users try here, and the systemd command for each. */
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
            Map.entry("Every day", List.of("status", "history", "doctor", "maintenance", "set", "get")),
            Map.entry("Set-up", List.of("init", "token", "join", "forget", "address", "alerts", "check", "reload")),
            Map.entry("Failures", List.of("whatif", "handover", "heal", "dropped")),
            Map.entry("From keepalived", List.of("import", "sign")),
            Map.entry("Other", List.of("run", "completion", "help", "version")));

    private final Output output;
    /** The commands by name, in the order of the reference. */
    private final Map<String, Subcommand> commands = new LinkedHashMap<>();

    /**
     * Creates the commands without a terminal.
     *
     * @param runner what {@code run} runs
     */
    public Cli(Runner runner, PrintWriter out, PrintWriter err) {
        this(runner, new Output(out, Printable.writer(err), Terminal.NONE));
    }

    Cli(Runner runner, Output output) {
        this.output = output;
        commands.put("run", new RunCommand(runner, output));
        commands.put("check", new CheckCommand(output));
        commands.put("reload", new ReloadCommand(output));
        commands.put("import", new ImportCommand(output));
        commands.put("init", new InitCommand(output, InitCommand.KEEPALIVED_CONF));
        commands.put("token", new TokenCommand(output));
        commands.put("join", new JoinCommand(output, InitCommand.KEEPALIVED_CONF));
        commands.put("sign", new SignCommand(output));
        commands.put("doctor", new DoctorCommand(output));
        commands.put("status", new StatusCommand(output));
        commands.put("history", new HistoryCommand(output));
        commands.put("whatif", new WhatIfCommand(output));
        commands.put("set", new SetCommand(output));
        commands.put("get", new GetCommand(output));
        commands.put("maintenance on", new MaintenanceCommand(output, true));
        commands.put("maintenance off", new MaintenanceCommand(output, false));
        commands.put("handover", new HandoverCommand(output));
        commands.put("dropped", new DroppedCommand(output));
        commands.put("forget", new ForgetCommand(output));
        commands.put("address allow", new AddressCommand(output, true));
        commands.put("address remove", new AddressCommand(output, false));
        commands.put("alerts test", new AlertsTestCommand(output));
        commands.put("heal status", new HealStatusCommand(output));

        commands.put("heal now", new HealNowCommand(output));
        commands.put("completion bash", new CompletionCommand(output, this::root));
    }

    /** Creates the commands with this process's terminal, if it has one. */
    public static Cli ofThisProcess(Runner runner, PrintWriter out, PrintWriter err) {
        return new Cli(
                runner,
                new Output(
                        out,
                        LogSetup.journalReads(System.getenv("JOURNAL_STREAM"))
                                ? withLevels(Printable.writer(err))
                                : Printable.writer(err),
                        Terminal.ofThisProcess(System.getenv())));
    }

    /** Adds the journal's level prefix to messages that bypass the log: early in the start, and in {@code systemctl reload}. */
    static PrintWriter withLevels(PrintWriter err) {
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
            List<String> words = expandShortcuts(List.of(args));
            CommandLine root = new CommandLine(root());
            requireCommand(root, words);
            return execute(root.parseArgs(words.toArray(String[]::new)));
        } catch (ParameterException e) {
            String name = e.getCommandLine().getCommandSpec().qualifiedName();
            output.err().println(name + ": " + Output.oneLine(String.valueOf(e.getMessage())));
            output.err().println("Try '" + name + " --help'.");
            return ExitCode.USAGE;
        } catch (ConfigException e) {
            return output.refused(e);
        } catch (ControlException e) {
            return output.failed(String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return output.failed("interrupted");
        } finally {
            // Flush the warnings first, because a part of them may be printed already.
            output.err().flush();
            output.out().flush();
        }
    }

    /** {@code holdfast} alone is {@code holdfast status}, and {@code help X} is {@code X --help}. */
    private static List<String> expandShortcuts(List<String> words) {
        if (words.isEmpty() || (words.getFirst().startsWith("-") && !GLOBAL_OPTIONS.contains(words.getFirst()))) {
            return Stream.concat(Stream.of("status"), words.stream()).toList();
        }
        return words.getFirst().equals("help")
                        && words.size() > 1
                        && !words.get(1).startsWith("-")
                ? Stream.concat(words.stream().skip(1), Stream.of("--help")).toList()
                : words;
    }

    /** Gives an unknown command a clearer error than picocli does. */
    private static void requireCommand(CommandLine root, List<String> words) {
        CommandLine command = root;
        for (String word : words) {
            Map<String, CommandLine> known = command.getSubcommands();
            if (known.isEmpty() || word.startsWith("-")) {
                return;
            }
            CommandLine next = known.get(word);
            if (next == null) {
                String systemdCommand = command.getParent() == null ? SYSTEMD_COMMANDS.get(word) : null;
                throw new ParameterException(
                        command,
                        systemdCommand == null
                                ? "there is no command " + word + Suggestions.didYouMean(word, known.keySet())
                                : "the service manager does that: " + systemdCommand);
            }
            command = next;
        }
    }

    private ExitCode execute(ParseResult root) throws ConfigException, ControlException, InterruptedException {
        ParseResult parsed = root;
        while (parsed.hasSubcommand()) {
            parsed = parsed.subcommand();
        }
        CommandSpec command = parsed.commandSpec();
        if (parsed.isUsageHelpRequested()) {
            command.commandLine().usage(output.out(), CommandLine.Help.Ansi.OFF);
            return ExitCode.DONE;
        }
        String name = command.qualifiedName(" ").replaceFirst("^holdfast ?", "");
        if (parsed.hasMatchedOption(VERSION)) {
            name = "version";
        }
        Subcommand known = commands.get(name);
        if (known != null) {
            return known.run(parsed);
        }
        return switch (name) {
            case "version" -> {
                output.out().println("holdfast " + HoldfastVersion.current());
                yield ExitCode.DONE;
            }
            case "help" -> {
                command.parent().commandLine().usage(output.out(), CommandLine.Help.Ansi.OFF);
                yield ExitCode.DONE;
            }
            default ->
                throw new ParameterException(
                        command.commandLine(),
                        "a command is missing: one of "
                                + String.join(", ", command.subcommands().keySet()));
        };
    }

    CommandSpec root() {
        CommandSpec root = CommonOptions.command(
                        "holdfast",
                        "Keeps a virtual IP on exactly one healthy host, and heals a Docker Swarm that lost its quorum.")
                .addOption(CommonOptions.flag(VERSION, "the same as version"));
        Map<String, CommandSpec> groups = new LinkedHashMap<>(Map.of("", root));
        commands.forEach((name, command) -> {
            List<String> words = List.of(name.split(" ", -1));
            String group = words.size() == 1 ? "" : words.getFirst();
            CommandSpec parent = groups.get(group);
            if (parent == null) {
                parent = CommonOptions.command(
                        group,
                        switch (group) {
                            case "address" -> "Addresses that follow a service.";
                            case "alerts" -> "Messages for people.";
                            case "maintenance" -> "Takes this host out of service, and back.";
                            case "heal" -> "Healing of the Swarm.";
                            default -> "Completion in shells.";
                        });
                groups.put(group, parent);
                root.addSubcommand(group, parent);
            }
            parent.addSubcommand(words.getLast(), command.spec());
        });
        root.addSubcommand("help", CommonOptions.command("help", "Lists the commands."));
        root.addSubcommand("version", CommonOptions.command("version", "Prints the version."));
        root.usageMessage()
                .commandListHeading("")
                .sectionMap()
                .put(CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Cli::groupedCommands);
        return root;
    }

    private static String groupedCommands(CommandLine.Help help) {
        StringBuilder text = new StringBuilder();
        for (Map.Entry<String, List<String>> group : HELP_GROUPS) {
            Map<String, CommandLine.Help> listed = new LinkedHashMap<>();
            group.getValue().forEach(name -> listed.put(name, help.subcommands().get(name)));
            text.append('\n').append(group.getKey()).append(":\n").append(help.commandList(listed));
        }
        return text.toString();
    }
}
