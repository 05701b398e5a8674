package dev.holdfast.swarm.host;

import java.io.File;
import java.util.ArrayList;
import java.util.List;

/** Starts processes that must outlive the agent. */
public final class Detached {

    /** systemd kills what a service leaves behind in its cgroup. */
    private static final String LEAVE_CGROUP = """
            if [ -n "$INVOCATION_ID" ]; then
              for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
                [ -e $tree/cgroup.procs ] && mkdir -p $tree/holdfast-watchdog && echo $$ >$tree/holdfast-watchdog/cgroup.procs
              done
            fi
            exec "$@"
            """;

    private Detached() {}

    /** {@return a builder for the command} It gets its own session, so signals to the agent's do not reach it. */
    public static ProcessBuilder process(List<String> command) {
        List<String> words = new ArrayList<>(List.of("setsid", "sh", "-c", LEAVE_CGROUP, "sh"));
        words.addAll(command);
        return new ProcessBuilder(words).directory(new File("/"));
    }
}
