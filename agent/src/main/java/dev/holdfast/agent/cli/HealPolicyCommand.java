package dev.holdfast.agent.cli;

import dev.holdfast.agent.commands.HealCommandHandler;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.status.HealText;
import dev.holdfast.agent.status.SwarmReport;
import dev.holdfast.agent.text.Layout;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast heal observe} and {@code guarded}: sets the policy of the running agent. */
record HealPolicyCommand(Output output, String policy, String description) implements Subcommand {
    /** The request may wait for a poll, which takes up to 30 s if Docker hangs. */
    private static final Duration TIMEOUT = Duration.ofSeconds(100);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command(
                        policy, description + " Applies until the agent stops, or a reload changes the policy.")
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        SwarmReport swarm = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT)
                .ask("heal-policy", new HealCommandHandler.Policy(policy), SwarmReport.class);
        output.text(Layout.line("policy: ", HealText.policy(swarm)));
        return ExitCode.DONE;
    }
}
