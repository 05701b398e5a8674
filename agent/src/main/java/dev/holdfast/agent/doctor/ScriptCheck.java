package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.ScriptWritePolicy;
import dev.holdfast.agent.config.UnsafeScriptPath;
import dev.holdfast.agent.status.Problem;
import dev.holdfast.agent.status.ProblemKind;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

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

    /** What is wrong with it. */
    static List<Problem> judge(Program program) {
        String path = program.path().toString();
        if (!program.exists()) {
            return List.of(
                    new Problem(ProblemKind.SCRIPT_MISSING, path, "this host has no file " + path, "ls -l " + path));
        }
        if (!program.executable()) {
            return List.of(new Problem(
                    ProblemKind.SCRIPT_NOT_EXECUTABLE, path, path + " is not executable", "chmod +x " + path));
        }
        return program.writable().stream()
                .map(found -> new Problem(
                        ProblemKind.SCRIPT_WRITABLE_BY_OTHERS,
                        path,
                        found.consequence(program.writers()),
                        found.remedy()))
                .toList();
    }
}
