package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.Aftermath;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs how a heal has ended, and the faults of the services that last. Only the thread of the rounds calls it. */
final class ServiceLog {

    private static final Logger LOG = LoggerFactory.getLogger(ServiceLog.class);

    /** A start takes some seconds, and a failed check is repeated within this time. */
    private static final Duration LASTING = Duration.ofSeconds(30);

    private static final Duration EVERY = Duration.ofSeconds(15);

    private final Map<String, Moment> faultsSince = new HashMap<>();
    private final Map<String, CheckResult> logged = new HashMap<>();
    private History.@Nullable Entry judged;
    private @Nullable Moment looked;
    private List<String> notChecked = List.of();
    private boolean checked;
    private boolean whole;

    void tell(Round round) {
        World world = round.world();
        Aftermath.of(world).filter(after -> !after.force().equals(judged)).ifPresent(after -> judge(after, round));
        if (looked == null
                || !looked.isWithin(EVERY, world.now())
                || checked != ServiceHealth.lastRound(world).isPresent()) {
            looked = world.now();
            checked = ServiceHealth.lastRound(world).isPresent();
            whole &= checked;
            ServiceHealth.of(world).ifPresentOrElse(health -> tell(health, world), faultsSince::clear);
        }
    }

    /** A heal has ended when the network works and no step is left. */
    private void judge(Aftermath after, Round round) {
        World world = round.world();
        boolean leads =
                world.engine().withLeader().filter(SwarmSnapshot::selfIsLeader).isPresent();
        boolean works = world.answer(new Question.Listens()).orElse(false)
                && world.value(new Question.Networks())
                        .filter(overlay -> !overlay.lacksGossip())
                        .isPresent()
                && after.hasHeld(world.answers().to(new Question.Networks()).orElseThrow(), Duration.ZERO);
        boolean busy = Stream.of(Rules.RESTART_ENGINE, Rules.START_CONTAINER)
                .map(round::plan)
                .anyMatch(plan -> plan instanceof Plan.Act || plan instanceof Plan.Wait);
        if (world.history().running().isPresent() || (after.lasts(world.now()) && (busy || !works || !leads))) {
            return;
        }
        judged = after.force();
        if (!leads || !after.lasts(world.timers().started())) {
            return;
        }
        if (!works) {
            LOG.error(
                    "Swarm: not healed: this node leads, but without its overlay network no name is found and no task starts, until the engine restarts");
            return;
        }
        // The engine keeps the option in memory, and uses it for every start of its manager.
        boolean restarted = after.lastStep().call() instanceof Call.RestartEngine
                && after.lastStep().result() != Result.FAILURE;
        LOG.warn(
                "Swarm: quorum healed, this node leads; the services restart now and are not checked yet{}",
                restarted
                        ? ""
                        : "; restart Docker on this host when the other managers are back: until then, a disk error makes it force again by itself."
                                + " That stops this host's tasks once more: run holdfast handover before it, and holdfast test after it");
    }

    private void tell(ServiceHealth health, World world) {
        Map<String, CheckResult> faults = new LinkedHashMap<>();
        health.faults().stream()
                .filter(fault -> fault.countsTasks() || fault.concernsReach())
                .forEach(fault -> faults.put(fault.kind() + " " + fault.service() + " " + fault.nodeId(), fault));
        faultsSince.keySet().retainAll(faults.keySet());
        faults.forEach((key, fault) -> {
            Moment since = faultsSince.computeIfAbsent(key, _ -> world.now());
            if (!since.isWithin(LASTING, world.now()) && logged.put(key, fault) == null) {
                LOG.warn("Swarm: {}: {}", fault.countsTasks() ? "a service lacks tasks" : "not reached", fault.text());
            }
        });
        logged.forEach((key, fault) -> {
            if (fault.countsTasks() && !faults.containsKey(key)) {
                LOG.info("Swarm: service {} no longer lacks tasks", fault.service());
            }
        });
        logged.keySet().retainAll(faults.keySet());
        if (checked) {
            health.notChecked().stream()
                    .filter(text -> !notChecked.contains(text))
                    .forEach(text -> LOG.info("Swarm: {}", text));
            notChecked = health.notChecked();
        }
        whole &= logged.isEmpty();
        if (checked && !whole && health.faults().isEmpty()) {
            whole = true;
            LOG.info(
                    "Swarm: the services {}, {} s after the last change of the nodes",
                    notChecked.isEmpty() ? "are whole as far as tasks and ports show" : "were checked only in part",
                    world.now().since(world.timers().calm().nodes().since()).toSeconds());
        }
    }
}
