package dev.holdfast.swarm.host;

import java.io.File;
import java.util.ArrayList;
import java.util.List;

/** Starts processes that must outlive the agent. */
public final class DetachedProcess {

    /**
     * A shell script that moves itself into a new cgroup and then runs its arguments. Otherwise systemd would kill
     * the process together with the agent's service. systemd sets {@code INVOCATION_ID} for its services. The three
     * paths cover the cgroup v2, v1 and hybrid layouts.
     */
    private static final String LEAVE_CGROUP = """
            if [ -n "$INVOCATION_ID" ]; then
              for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
                [ -e $tree/cgroup.procs ] && mkdir -p $tree/holdfast-watchdog && echo $$ >$tree/holdfast-watchdog/cgroup.procs
              done
            fi
            exec "$@"
            """;

    private DetachedProcess() {}

    /**
     * Returns a builder that runs the command in a new session, so that signals to the agent's process group do not
     * reach it.
     */
    public static ProcessBuilder builder(List<String> command) {
        List<String> arguments = new ArrayList<>(List.of("setsid", "sh", "-c", LEAVE_CGROUP, "sh"));
        arguments.addAll(command);
        return new ProcessBuilder(arguments).directory(new File("/"));
    }
}
