package dev.holdfast.agent.cli.doctor;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The {@link Doctor}'s checks of tracker scripts and notify hooks. Each must exist, be executable and have an
 * existing user; if it runs as root, other users must not be able to modify it.
 */
final class ScriptCheck {
    private ScriptCheck() {}

    /**
     * The state of a script's file on this host.
     *
     * @param unsafePath a path through which other users can modify a program that runs as root, if any
     * @param writePolicy the configured policy on who may modify the program
     */
    record Program(
            Path path,
            boolean exists,
            boolean executable,
            Optional<UnsafeScriptPath> unsafePath,
            ScriptWritePolicy writePolicy) {}

    /** A configured script or hook. The name is a description for the user. */
    private record Invocation(String name, Command command, Optional<String> user, ScriptWritePolicy writers) {}

    /** Checks every script and hook and its user, and passes the result of each check to {@code findings}. */
    static void checkAll(HoldfastConfig config, Consumer<List<Finding>> findings) {
        Host host = Host.ofThisHost();
        Stream<Invocation> scripts = config.vrrp().scripts().stream()
                .map(script -> new Invocation(
                        "the script " + script.name(), script.command(), script.user(), script.writers()));
        Stream<Invocation> hooks = Stream.concat(
                        config.vrrp().instances().stream().map(instance -> instance.hooks()),
                        config.vrrp().groups().stream().map(group -> group.hooks()))
                .flatMap(NotifyConfig::all)
                .map(hook -> new Invocation(
                        "the hook " + hook.command().program(), hook.command(), hook.user(), hook.writers()));
        for (Invocation invocation : Stream.concat(scripts, hooks).distinct().toList()) {
            if (invocation.user().isPresent()) {
                findings.accept(checkUser(invocation.name(), invocation.user().get(), host));
            }
            Path program = invocation.command().program();
            // A notify hook may name a directory of scripts instead of a single file.
            boolean isDirectory = host.hasDirectory(program);
            boolean asRoot = invocation.user().map(host::countsAsRoot).orElse(true);
            findings.accept(check(new Program(
                    program,
                    isDirectory || host.hasFile(program),
                    isDirectory || host.canExecute(program),
                    asRoot ? host.findUnsafePath(invocation.command()) : Optional.empty(),
                    invocation.writers())));
        }
    }

    private static List<Finding> checkUser(String name, String user, Host host) {
        if (host.hasUser(user)) {
            return List.of();
        }
        boolean includesGroup = user.contains(":");
        String remedy = includesGroup
                ? "getent passwd " + user.replace(":", "; getent group ") + "   # add the one that is missing"
                : "useradd --system " + user;
        return List.of(new Finding(
                FindingCode.USER_UNKNOWN,
                name,
                name + " is configured to run as " + user + ", a user that this host does not have",
                remedy));
    }

    /** Returns the program's first problem, if any. */
    static List<Finding> check(Program program) {
        String path = program.path().toString();
        if (!program.exists()) {
            return List.of(
                    new Finding(FindingCode.SCRIPT_MISSING, path, "This host has no file " + path, "ls -l " + path));
        }
        if (!program.executable()) {
            return List.of(new Finding(
                    FindingCode.SCRIPT_NOT_EXECUTABLE, path, path + " is not executable", "chmod +x " + path));
        }
        return program.unsafePath().stream()
                .map(unsafe -> new Finding(
                        FindingCode.SCRIPT_WRITABLE_BY_OTHERS,
                        path,
                        "Other users may change " + path,
                        "Seen: " + unsafe.describeConsequence(program.writePolicy()) + ".",
                        unsafe.remedy()))
                .toList();
    }
}
