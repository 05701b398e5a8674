package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the pins of a force if the agent does not. Docker accepts none before the force, and moves tasks five seconds after it: too soon
 * for an agent that has crashed or hangs. So this runs in a process of its own. It pins only services that the force's journal line names.
 */
public record PinWatchdog(SwarmGateway swarm, ServiceGateway services, HealClock clock, Threads threads) {

    private static final Logger LOG = LoggerFactory.getLogger(PinWatchdog.class);
    private static final Duration POLL = Duration.ofMillis(250);
    private static final Duration AGENT_GOES_FIRST = Duration.ofSeconds(1);

    /** Longer than the slowest force. */
    private static final Duration LIFETIME = Duration.ofMinutes(3);

    /** Loads its code, which takes longer on a small machine than Swarm waits. */
    public void warmUp() {
        var _ = look();
        var _ = services.services();
    }

    /** Returns when these services are pinned, or after three minutes. Call it when the force is sent. */
    public void watch(List<Call.Tie> pins) throws InterruptedException {
        Moment forced = clock.moment();
        while (forced.isWithin(LIFETIME, clock.moment())) {
            SwarmSnapshot seen = look();
            // Beside other managers the force has failed, and the old quorum may have moved services since.
            boolean healed = seen.selfIsLeader() && seen.managers().size() == 1;
            clock.sleep((healed ? AGENT_GOES_FIRST : POLL).toNanos());
            if (healed && pinMissing(pins, seen)) {
                return;
            }
        }
    }

    private SwarmSnapshot look() {
        return SwarmClassifier.classify(swarm.observe(), clock.nanos());
    }

    private boolean pinMissing(List<Call.Tie> pins, SwarmSnapshot seen) {
        if (!(services.services() instanceof ApiReply.Ok<List<SwarmService>>(var all))) {
            return false;
        }
        Set<String> loose = all.stream()
                .filter(service -> !service.isPinned() && !service.isReleased())
                .map(SwarmService::id)
                .collect(Collectors.toSet());
        String here = seen.node(seen.nodeId()).map(SwarmNode::hostname).orElse("");
        List<Call.Tie> own = new ArrayList<>();
        List<Call.Tie> others = new ArrayList<>();
        pins.stream()
                .filter(tie -> loose.contains(tie.serviceId()))
                .forEach(tie -> (tie.host().equals(here) ? own : others).add(tie));
        boolean ownDone = pin(own);
        if (others.isEmpty()) {
            return ownDone;
        }
        return services.tasks() instanceof ApiReply.Ok<List<SwarmTask>>(var tasks)
                && pin(others.stream().map(tie -> whereItRan(tie, tasks, seen)).toList())
                && ownDone;
    }

    /** A task of another host may have moved between the agent's last look and the loss of the leader. */
    private static Call.Tie whereItRan(Call.Tie planned, List<SwarmTask> tasks, SwarmSnapshot seen) {
        return tasks.stream()
                .filter(task -> task.serviceId().equals(planned.serviceId()) && task.isRunning())
                .findFirst()
                .flatMap(task -> seen.node(task.nodeId()))
                // Nothing has started since the force on a node that the leader has not heard.
                .filter(node -> !node.isReady())
                .map(node -> new Call.Tie(planned.serviceId(), planned.service(), node.hostname()))
                .orElse(planned);
    }

    private boolean pin(List<Call.Tie> ties) {
        List<Call.Tie> made =
                threads.filter(ties, tie -> services.pin(tie.serviceId(), tie.host()) instanceof ApiReply.Ok<String>);
        if (!made.isEmpty()) {
            LOG.warn("Swarm: the watchdog has pinned {} [{}]", Call.Tie.text(made), Reason.KEEP_WITH_DATA.label());
        }
        return made.size() == ties.size();
    }
}
