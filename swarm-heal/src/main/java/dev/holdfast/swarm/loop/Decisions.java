package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells log, journal, counters and the listener what has changed from one round to the next. */
final class Decisions {

    private static final Logger LOG = LoggerFactory.getLogger(Decisions.class);

    private final Journal journal;
    private final HealListener listener;
    private final ServiceLog services;
    private final Map<Rules, Plan> told = new EnumMap<>(Rules.class);
    private final Map<Reason, Long> refusals = new ConcurrentHashMap<>();
    private @Nullable SwarmSnapshot before;
    private @Nullable Diagnosis diagnosis;
    private @Nullable ForeignForce foreignForce;

    Decisions(Journal journal, HealListener listener, Memory saved) {
        this.foreignForce = saved.foreignForce();
        this.journal = journal;
        this.services = new ServiceLog(journal);
        this.listener = listener;
    }

    /** Only the thread of the rounds calls this. */
    void tell(Round round) {
        SwarmSnapshot seen = round.world().engine().snapshot();
        if (seen == null) {
            return;
        }
        boolean changed = before == null || before.state() != seen.state() || before.fault() != seen.fault();
        before = seen;
        if (changed) {
            LOG.info("Swarm: {} ({})", seen.state(), seen.detail());
        }
        round.plans().forEach((rule, plan) -> tell(rule, plan, round.world()));
        services.tell(round);
        tellOfNode(round.world());
        listener.round(round);
    }

    private void tellOfNode(World world) {
        Diagnosis now = Diagnosis.of(world);
        if (now != null && (diagnosis == null || !now.steps().equals(diagnosis.steps()))) {
            LOG.warn("Swarm: {} [{}]; to fix it: {}", now.text(), now.reason().label(), String.join("; ", now.steps()));
        }
        diagnosis = now;
        ForeignForce force = world.memory().foreignForce();
        if (force != null && !force.equals(foreignForce)) {
            journal.note("foreign-force", force.text());
        }
        foreignForce = force;
    }

    private void tell(Rules rule, Plan plan, World world) {
        Plan last = told.getOrDefault(rule, Plan.allWell());
        // Every action makes all facts stale for a moment.
        if (plan.sameAs(last) || (plan instanceof Plan.Wait && plan.reason() == Reason.STALE_EVIDENCE)) {
            return;
        }
        told.put(rule, plan);
        if (plan instanceof Plan.Nothing && last instanceof Plan.Nothing && rule != Rules.FORCE) {
            return;
        }
        if (plan instanceof Plan.Refuse) {
            refusals.merge(plan.reason(), 1L, Long::sum);
        }
        // The executor tells of a call when it makes it.
        if (!(plan instanceof Plan.Act)) {
            // Docker and a Swarm are optional, so a host that never had them lacks nothing.
            boolean fine = plan instanceof Plan.Nothing
                    || (!world.memory().everInSwarm() && plan.reason() != Reason.SOCKET_NOT_PERMITTED);
            LOG.atLevel(fine ? org.slf4j.event.Level.INFO : org.slf4j.event.Level.WARN)
                    .log(
                            "Swarm{}: {}: {} [{}]",
                            rule == Rules.FORCE ? "" : ", " + rule.label(),
                            fine ? "nothing to do" : plan.kind(),
                            plan.explanation(),
                            plan.reasonLabel());
            journal.decision(rule, plan, world.engine().state());
        }
        listener.decided(rule, plan);
    }

    Map<Reason, Long> refusals() {
        return Map.copyOf(refusals);
    }
}
