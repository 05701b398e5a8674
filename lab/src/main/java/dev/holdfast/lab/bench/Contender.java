package dev.holdfast.lab.bench;

import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Keepalived;
import dev.holdfast.lab.LabProcess;
import java.util.regex.Pattern;

/** The programs that the benchmarks compare. */
enum Contender {
    /** The Holdfast build in this repository. */
    HOLDFAST {
        @Override
        String version() {
            return AgentProcess.version().replaceFirst("^holdfast ", "");
        }

        @Override
        Running launch(Host host, RouterConfig config) {
            return new RunningHoldfast(AgentProcess.launch(host, config.holdfast(host)));
        }
    },
    /** The binary that the environment variable {@code KEEPALIVED} specifies, or else the installed one. */
    KEEPALIVED {
        @Override
        String version() {
            return Keepalived.version().replaceFirst("^v", "");
        }

        @Override
        Running launch(Host host, RouterConfig config) {
            return new RunningKeepalived(Keepalived.launch(host, config.keepalived(host)));
        }
    };

    /** Returns the name that is used in the table and in JSON. */
    String label() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }

    /** Returns the version number that the program reports. */
    abstract String version();

    /** Starts the program on a host, without waiting for it. */
    abstract Running launch(Host host, RouterConfig config);

    private record RunningHoldfast(AgentProcess agent) implements Running {
        @Override
        public LabProcess process() {
            return agent.process();
        }

        @Override
        public int timesEntered(String state) {
            // Use the metric, because the log may drop lines under load.
            return (int) agent.metric("holdfast_vrrp_transitions_total", "to", state);
        }
    }

    private record RunningKeepalived(Keepalived keepalived) implements Running {
        @Override
        public LabProcess process() {
            return keepalived.process();
        }

        @Override
        public int timesEntered(String state) {
            Pattern entered = Pattern.compile("\\([^)]+\\) Entering " + state + " STATE");
            return (int) process().lines().stream()
                    .filter(line -> entered.matcher(line.text()).find())
                    .count();
        }
    }
}
