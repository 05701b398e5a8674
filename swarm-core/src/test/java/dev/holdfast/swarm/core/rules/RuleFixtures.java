package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.Query;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Helpers that the tests of the rules share: they prepare a {@link WorldBuilder}, and summarize plans for assertions.
 */
final class RuleFixtures {
    private RuleFixtures() {}

    /** Returns the report of an agent on host {@code n} that has the given leader and epoch (number of forces). */
    static AgentReport reportWithLeader(String agent, int n, String leader, long epoch) {
        AgentReport report = with(WorldBuilder.report(n, SwarmState.HAS_LEADER), "agent", agent);
        report = withSwarm(report, "leaderId", Optional.of(leader));
        return withSwarm(report, "stateVersion", new StateVersion(epoch, 10));
    }

    /** Returns a copy of a report in which the named component of its Swarm status is replaced. */
    static AgentReport withSwarm(AgentReport report, String component, Object value) {
        return with(report, "swarm", with(report.swarm(), component, value));
    }

    /** Returns a copy of a record in which the named component is replaced. */
    @SuppressWarnings("unchecked")
    static <T extends Record> T with(T record, String component, Object value) {
        try {
            RecordComponent[] parts = record.getClass().getRecordComponents();
            Object[] values = new Object[parts.length];
            for (int i = 0; i < parts.length; i++) {
                values[i] = parts[i].getAccessor().invoke(record);
            }
            values[Stream.of(parts).map(RecordComponent::getName).toList().indexOf(component)] = value;
            return (T) record.getClass()
                    .getConstructor(
                            Stream.of(parts).map(RecordComponent::getType).toArray(Class<?>[]::new))
                    .newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(component, e);
        }
    }

    static WorldBuilder worldWithoutServices() {
        return new WorldBuilder()
                .stub(new Query.ListServices(), new ApiReply.Ok<>(new Workload(List.of(), List.of(), true)));
    }

    /** Makes the given service the only one in the Swarm, with one task on the given node. */
    static void deploy(WorldBuilder builder, SwarmService service, String nodeId) {
        SwarmTask task = new TaskBuilder("t", service.id()).nodeId(nodeId).build();
        builder.stub(new Query.ListServices(), new ApiReply.Ok<>(new Workload(List.of(service), List.of(task), true)));
    }

    /** Returns the plan's kind, its target if it has one, and its reason, for example {@code demote m3 old-entry}. */
    static String summarize(Plan plan) {
        Plan proposed = plan instanceof Plan.WouldAct would ? would.act() : plan;
        String target = proposed instanceof Plan.Act act ? act.subject() : "";
        return (plan.kind() + " " + target).strip() + " " + plan.reasonLabel();
    }
}
