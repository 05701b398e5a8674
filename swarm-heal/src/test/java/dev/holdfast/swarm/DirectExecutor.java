package dev.holdfast.swarm;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** An executor service without threads of its own. On a virtual clock, handing work to a thread costs more than the work. */
public final class DirectExecutor extends AbstractExecutorService {
    private final Executor runner;

    public DirectExecutor(Executor runner) {
        this.runner = runner;
    }

    @Override
    public void execute(Runnable task) {
        runner.execute(task);
    }

    @Override
    public void shutdown() {}

    @Override
    public List<Runnable> shutdownNow() {
        return List.of();
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return true;
    }
}
