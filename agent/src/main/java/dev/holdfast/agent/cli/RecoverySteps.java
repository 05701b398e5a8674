package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.monitoring.status.cluster.SwarmOverview;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.core.recovery.Recovery;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Prints the steps of a quorum recovery as the local agent reaches them, for {@code holdfast heal now}. */
final class RecoverySteps {

    private static final long POLL_MILLIS = 300;

    /** A request to the agent that returns when the recovery has ended. */
    @FunctionalInterface
    interface Request<T> {
        T send() throws ControlException;
    }

    private final Output output;
    private final ControlClient agent;
    private final Set<String> printed = new HashSet<>();

    private RecoverySteps(Output output, ControlClient agent) {
        this.output = output;
        this.agent = agent;
    }

    /** Sends the request, and follows the recovery until the agent responds. */
    static <T> T printWhile(Output output, Path runDir, Request<T> request)
            throws ControlException, InterruptedException {
        RecoverySteps steps = new RecoverySteps(output, new ControlClient(runDir));
        CountDownLatch ended = new CountDownLatch(1);
        Thread follower = Thread.ofVirtual().start(() -> steps.followUntil(ended));
        try {
            return request.send();
        } finally {
            ended.countDown();
            follower.join();
        }
    }

    private void followUntil(CountDownLatch ended) {
        try {
            while (!ended.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                printNewSteps();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void printNewSteps() {
        HostReport host;
        try {
            host = agent.send("status", HostReport.class);
        } catch (ControlException e) {
            // The request itself reports an agent that has stopped.
            return;
        }
        host.swarm().flatMap(SwarmReport::recovery).stream()
                // A recovery that is done is an earlier one, or is about to be reported by the command.
                .filter(progress -> progress.phase() != Recovery.Phase.DONE)
                .flatMap(progress -> SwarmOverview.RunningRecovery.of(host.node(), progress).steps().stream())
                .filter(step -> step.state() != SwarmOverview.Step.State.PENDING
                        && step.state() != SwarmOverview.Step.State.SKIPPED)
                .map(SwarmOverview.Step::title)
                .filter(title -> !printed.contains(title))
                .toList()
                .forEach(title -> {
                    printed.add(title);
                    output.printStep("Step " + printed.size() + ": " + title);
                });
    }
}
