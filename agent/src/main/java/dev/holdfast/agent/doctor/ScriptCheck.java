package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.Command;
import dev.holdfast.agent.config.ConfigHostChecks.Host;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.NotifyConfig;
import dev.holdfast.agent.config.UnsafeScriptPath;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Checks the programs that the agent runs. */
final class ScriptCheck {
    private ScriptCheck() {}

    /**
     * A program on this host.
     *
     * @param writable what other users can change although the program runs as root
     * @param writers who may change it
     */
    record Program(
            Path path,
            boolean exists,
            boolean executable,
            Optional<UnsafeScriptPath> writable,
            ScriptWritePolicy writers) {}

    /** Something that the agent runs. */
    private record Run(String name, Command command, Optional<String> user, ScriptWritePolicy writers) {}

    /** Checks each script and hook, and its user. {@code findings} gets the result of each check. */
    static void all(HoldfastConfig config, Consumer<List<Finding>> findings) {
        Host host = Host.ofThisHost();
        Stream<Run> scripts = config.vrrp().scripts().stream()
                .map(script ->
                        new Run("the script " + script.name(), script.command(), script.user(), script.writers()));
        Stream<Run> hooks = Stream.concat(
                        config.vrrp().instances().stream().map(instance -> instance.hooks()),
                        config.vrrp().groups().stream().map(group -> group.hooks()))
                .flatMap(NotifyConfig::all)
                .map(hook ->
                        new Run("the hook " + hook.command().program(), hook.command(), hook.user(), hook.writers()));
        for (Run run : Stream.concat(scripts, hooks).distinct().toList()) {
            if (run.user().isPresent()) {
                findings.accept(user(run.name(), run.user().get(), host));
            }
            Path program = run.command().program();
            boolean folder = host.hasDirectory(program);
            boolean asRoot = run.user().map(host::countsAsRoot).orElse(true);
            findings.accept(check(new Program(
                    program,
                    folder || host.hasFile(program),
                    folder || host.canExecute(program),
                    asRoot ? host.findUnsafePath(run.command()) : Optional.empty(),
                    run.writers())));
        }
    }

    private static List<Finding> user(String name, String user, Host host) {
        if (host.hasUser(user)) {
            return List.of();
        }
        return List.of(new Finding(
                Code.USER_UNKNOWN,
                name,
                name + " is configured to run as " + user + ", a user that this host does not have",
                user.contains(":")
                        ? "getent passwd " + user.replace(":", "; getent group ") + "   # add the one that is missing"
                        : "useradd --system " + user));
    }

    /** Returns the program's first problem, if any. */
    static List<Finding> check(Program program) {
        String path = program.path().toString();
        if (!program.exists()) {
            return List.of(new Finding(Code.SCRIPT_MISSING, path, "this host has no file " + path, "ls -l " + path));
        }
        if (!program.executable()) {
            return List.of(
                    new Finding(Code.SCRIPT_NOT_EXECUTABLE, path, path + " is not executable", "chmod +x " + path));
        }
        return program.writable().stream()
                .map(found -> new Finding(
                        Code.SCRIPT_WRITABLE_BY_OTHERS, path, found.consequence(program.writers()), found.remedy()))
                .toList();
    }
}
