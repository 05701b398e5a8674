package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.Question;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Short forms for the tables about managers. */
final class Nodes {
    private Nodes() {}

    /** Each word is a letter and a number: Manager, Leader, Gone, Outside raft, Worker, Drained. A small letter is down. */
    static SwarmNode[] of(String words) {
        return Stream.of(words.split(" "))
                .map(word -> node(word.charAt(0), Integer.parseInt(word.substring(1))))
                .toArray(SwarmNode[]::new);
    }

    private static SwarmNode node(char letter, int n) {
        Manager raft = "MLg".indexOf(letter) < 0
                ? null
                : new Manager(
                        "m" + n,
                        "host" + n,
                        new Endpoint("10.0.0." + n, 2377),
                        letter == 'g' ? "unreachable" : "reachable",
                        letter == 'L');
        return new SwarmNode(
                "m" + n,
                "host" + n,
                "WwD".indexOf(letter) < 0 ? "manager" : "worker",
                letter == 'D' ? "drain" : "active",
                Character.isUpperCase(letter) ? "ready" : "down",
                "10.0.0." + n,
                10,
                Set.of(),
                raft,
                SwarmNode.Traits.NONE);
    }

    /** An agent on host {@code n} that sees a leader. */
    static AgentReport sees(String agent, int n, String leader, long epoch) {
        return with(
                with(with(Scene.report(n, SwarmState.HAS_LEADER, null), "agent", agent), "leaderId", leader),
                "lineage",
                new StateVersion(epoch, 10));
    }

    /** {@return a copy of a record with one component replaced} */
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

    static Scene scene() {
        return new Scene().fact(new Question.Services(), new ApiReply.Ok<>(new Workload(List.of(), List.of(), true)));
    }

    /** The service db runs on that node. */
    static Scene runs(Scene scene, String node, boolean data, String... constraints) {
        SwarmService db = new SwarmService(
                "db", "db", 1, Map.of(), List.of(), 5, false, data, false, SwarmService.Template.of(List.of()));
        return scene.fact(
                new Question.Services(),
                new ApiReply.Ok<>(new Workload(
                        List.of(with(db, "template", with(db.template(), "constraints", List.of(constraints)))),
                        List.of(new SwarmTask("t", "db", node, 1, "running", "running", "", Instant.EPOCH, Map.of())),
                        true)));
    }

    static String words(Plan plan) {
        Plan inner = plan instanceof Plan.Would would ? would.act() : plan;
        return (plan.kind() + " " + (inner instanceof Plan.Act act ? act.subject() : "")).strip() + " "
                + plan.reasonLabel();
    }
}
