package dev.holdfast.swarm.once;

import dev.holdfast.swarm.host.Detached;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A separate process that freezes containers at their deadline, even if the agent hangs or is killed. */
final class FreezeWatchdog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FreezeWatchdog.class);

    /** Each input line is {@code end} or {@code UNTIL CGROUP...}, with tabs between the words. UNTIL is in hundredths of a second since boot. */
    static final String SCRIPT = """
            set -f
            trap '' HUP INT TERM PIPE
            agent=1 until=0 groups=() line=
            while [[ $agent || ${#groups[@]} != 0 ]]; do
              if [[ $agent ]]; then
                IFS= read -r -t 0.2 part
                ended=$?
                # A time-out can cut a line in two.
                line+=$part
                case $ended in
                  0) [[ $line == end ]] && exit
                     IFS=$'\\t' words=($line) until=${words[0]} groups=("${words[@]:1}") line= ;;
                  1) agent= ;;
                esac
              else
                sleep 0.2
              fi
              IFS=' ' read -r now rest </proc/uptime
              if ((10#${now/./} >= until)); then
                for group in "${groups[@]}"; do
                  [[ -e $group/cgroup.freeze ]] && echo 1 >"$group/cgroup.freeze" || echo FROZEN >"$group/freezer.state"
                done
                groups=()
              fi
            done
            """;

    private static final String NAME = "holdfast-once";

    private final String owner;
    private final String script;
    private @Nullable Process process;
    private @Nullable Writer stdin;
    private boolean failed;
    private boolean orphansEnded;

    /** @param owner identifies this agent, also after a restart */
    FreezeWatchdog(String owner, String script) {
        this.owner = owner;
        this.script = script;
    }

    /** {@return whether the process did not start, or had ended, when the last deadline was set} */
    boolean hasFailed() {
        return failed;
    }

    /** Ends the watchdog of an agent that has crashed, once this one has taken over. Its old deadline would freeze healthy tasks. */
    void endOrphans() {
        Process own = process;
        if (orphansEnded || failed || own == null) {
            return;
        }
        orphansEnded = true;
        List<String> arguments = List.of(NAME, owner);
        ProcessHandle.allProcesses()
                .filter(other -> other.pid() != own.pid() && !other.parent().equals(Optional.of(own.toHandle())))
                .filter(other ->
                        other.info().arguments().map(List::of).orElse(List.of()).containsAll(arguments))
                .forEach(ProcessHandle::destroyForcibly);
    }

    /**
     * Sets the deadline, replacing the previous one.
     *
     * @param untilMillis since boot; if that time has passed, it freezes at once
     * @param groups the cgroups to freeze
     */
    void setDeadline(long untilMillis, List<Path> groups) {
        if (groups.isEmpty() && process == null) {
            return;
        }
        failed = process != null && !process.isAlive();
        try {
            if (process == null || failed) {
                process = Detached.process(List.of("bash", "-c", script, NAME, owner))
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
                stdin = process.outputWriter(StandardCharsets.UTF_8);
            }
            writeLine(untilMillis / 10
                    + groups.stream().map(group -> "\t" + group).collect(Collectors.joining()));
        } catch (IOException e) {
            failed = true;
            LOG.warn("Cannot guard the tasks that must not run twice: {}", e.toString());
        }
    }

    private void writeLine(String line) throws IOException {
        if (stdin != null) {
            stdin.write(line + "\n");
            stdin.flush();
        }
    }

    /** Cancels pending freezes. Frozen containers stay frozen. */
    @Override
    public void close() {
        try {
            writeLine("end");
        } catch (IOException e) {
            LOG.debug("The guard has ended before: {}", e.toString());
        }
        process = null;
    }
}
