package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus.Kind;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A manager that is about to drop out of its Swarm. The agent
 * under test runs on m1, which gets the new node id m9 if it rejoins. Agent a2 runs on the leader m2, and reports how
 * that leader lists m1 (its <em>status</em>). By default a2 agrees to readmit m1, and neither side has any services.
 *
 * <p>The epoch is the number of forced recoveries. A fork is a copy of the Raft state that is still in use after
 * another manager has forced a new cluster.
 */
// The builder only keeps a reference to the fixture for a sensor, which runs later.
@SuppressWarnings("this-escape")
public abstract class RejoinFixture {
    /** The plans that these tests expect, each with the labels of its kind, optional target and reason. */
    protected enum Decision {
        STAY_HEALTHY("nothing-to-do nothing-to-repair"),
        STAY_REACHED_BY_LEADER("nothing-to-do reachable-from-leader"),
        STAY_WORKER("nothing-to-do never-a-manager"),
        STAY_OUT_ON_PURPOSE("nothing-to-do removed-by-operator"),
        STAY_DOCKER_NOT_READY("nothing-to-do docker-not-ready"),
        WAIT_FOR_GRACE_PERIOD("wait grace"),
        WAIT_FOR_BACKOFF("wait backoff"),
        WAIT_FOR_DOCKER("wait rejoining"),
        LEAVE_OUTSIDE_RAFT("leave manager-not-in-raft"),
        LEAVE_EVICTED_BY_FORCE("leave evicted"),
        LEAVE_BROKEN_NODE("leave error"),
        LEAVE_OLDER_FORK("leave split-brain-stale"),
        LEAVE_AFTER_LOST_TIE("leave split-brain-both-forced"),
        LEAVE_FOR_NEW_ADDRESS("leave address-changed"),
        ONLY_REPORT_LEAVE("would-leave manager-not-in-raft"),
        REFUSE_NO_PEER_CHANNEL("refuse peer-channel-missing"),
        REFUSE_NO_AGENT_WITH_LEADER("refuse no-peer-sees-leader"),
        REFUSE_NO_NODE_ID_AND_NO_LEADER("refuse node-id-lost"),
        REFUSE_CLOCK_WRONG("refuse clock-wrong"),
        REFUSE_EQUAL_EPOCHS("refuse split-brain-tied"),
        REFUSE_FORK_HAS_QUORUM("refuse split-brain-has-quorum"),
        REFUSE_OBJECTS_WOULD_BE_LOST("refuse objects-would-be-lost"),
        REFUSE_OBJECTS_UNKNOWN("refuse inventory-unknown"),
        REFUSE_NOT_READMITTED("refuse rejoin-rejected"),
        REFUSE_TOKEN_ROTATED("refuse join-token-rotated"),
        REFUSE_REJOIN_OFF("refuse rejoin-disabled"),
        REFUSE_OLD_TASK_RUNS("refuse join-awaits-old-tasks"),
        STOP_OLD_TASK("stop-container c1 join-awaits-old-tasks"),
        JOIN("join rejoining"),
        ABORT_JOIN("abort-join rejoining"),
        COPY_LABELS("label m9 rejoining"),
        ATTACH_DELETED_CONTAINER("attach web gone rejoining"),
        ATTACH_PROXY_CONTAINER("attach web proxy rejoining"),
        END_REJOIN("end-rejoin rejoining");

        private final String summary;

        Decision(String summary) {
            this.summary = summary;
        }

        static Decision of(Plan plan) {
            String actual = RuleFixtures.summarize(plan);
            return Stream.of(values())
                    .filter(decision -> decision.summary.equals(actual))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("unexpected plan: " + actual));
        }

        boolean isLeave() {
            return summary.startsWith("leave");
        }
    }

    /** How long Docker gets to recover by itself before the node leaves. */
    protected static final int GRACE_SECONDS = 120;

    protected static final int WELL_PAST_GRACE = GRACE_SECONDS + 80;

    protected static final SwarmInventory NO_OBJECTS = new SwarmInventory(List.of());

    protected final List<Query.RequestReadmission> readmissionRequests = new ArrayList<>();
    protected Optional<Plan> readmissionRefusal = Optional.empty();
    protected final WorldBuilder builder = RuleFixtures.worldWithoutServices()
            .stub(new Query.GetNodeSetup(), new ApiReply.Ok<>(NodeSetup.DEFAULTS))
            .stub(new Query.FindReplacementAddress(Optional.of("10.0.0.1")), Optional.empty())
            .stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(NO_OBJECTS))
            .stub(
                    new Query.AskPeer("a2", new PeerRequest.Inventory()),
                    new PeerReply.Inventory(Optional.of("cluster"), NO_OBJECTS))
            .addSensor(this::answerReadmission);

    protected Object answerReadmission(Query<?> query) {
        if (query instanceof Query.RequestReadmission request) {
            readmissionRequests.add(request);
            return readmissionRefusal;
        }
        return null;
    }

    protected void givenNode(SwarmState state, Kind status) {
        givenNode(state, status, /* ownEpoch= */ 0, /* peerEpoch= */ 0);
    }

    /** Starts m1 as a healthy manager, and then puts it into the given state. With a leader, m1 leads its own fork. */
    protected void givenNode(SwarmState state, Kind status, long ownEpoch, long peerEpoch) {
        builder.receiveReports(
                        new ManagerReportBuilder(2).leader("m2").epoch(ownEpoch).build())
                .withLeader(manager(1), leader(2))
                .runSeconds(2);
        assertThat(builder.world()
                        .persistentState()
                        .nodeRoles()
                        .ownNode()
                        .orElseThrow()
                        .epoch())
                .isEqualTo(ownEpoch);
        builder.receiveReports(
                new ManagerReportBuilder(2).leader("m2").epoch(peerEpoch).build());
        stubStatus("a2", status);
        if (state == SwarmState.HAS_LEADER) {
            builder.withLeader(leader(1));
        } else {
            builder.withDocker(state);
        }
    }

    /** Sets how the agent's leader lists m1. A null status, from an empty table cell, means that no reply arrives. */
    protected void stubStatus(String agent, Kind status) {
        if (status == null) {
            stubReply(agent, new PeerReply.NoAnswer(""));
        } else {
            stubReply(
                    agent,
                    new PeerReply.Standing(Optional.of("cluster"), new NodeStatus(status, /* demoted= */ false)));
        }
    }

    protected void stubReply(String agent, PeerReply reply) {
        builder.stub(new Query.AskPeer(agent, new PeerRequest.Standing("m1")), reply);
    }

    protected void setDockerStateWithoutNodeId(SwarmState state) {
        builder.withDocker(new SnapshotBuilder(state).build());
    }

    /** Lets the time pass, and returns the rule's decision. */
    protected Decision decideAfterSeconds(int seconds) {
        return Decision.of(builder.runSeconds(seconds).plan(Rules.REJOIN));
    }

    /** Asserts the current decision, records its action with the given result, and returns the operation. */
    protected Operation execute(Decision expected, Result result) {
        assertThat(decideAfterSeconds(0)).isEqualTo(expected);
        Plan.Act act = (Plan.Act) builder.plan(Rules.REJOIN);
        builder.recordAction(act, result);
        return act.operation();
    }

    protected Operation.Join executeJoin(Result result) {
        return (Operation.Join) execute(Decision.JOIN, result);
    }

    protected void leaveSwarm(Result result) {
        givenNode(SwarmState.WORKER, Kind.MANAGER_NOT_IN_RAFT, /* ownEpoch= */ 0, /* peerEpoch= */ 1);
        builder.runSeconds(GRACE_SECONDS);
        execute(Decision.LEAVE_OUTSIDE_RAFT, result);
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        // Docker needs this time to remove the overlay networks of the old tasks.
        assertThat(decideAfterSeconds(3)).isEqualTo(Decision.WAIT_FOR_DOCKER);
        builder.runSeconds(1);
    }

    /** Rejoins up to the reconnection of the container. The Swarm still lists the old node m1. */
    protected NetworkAttachment rejoinWithFixedAddress() {
        NetworkAttachment fixed = new NetworkAttachment(
                "proxy", "web", List.of("front"), Optional.of("10.7.0.9"), Optional.empty(), Optional.of("{}"));
        stubAttachment(fixed);
        leaveSwarm(Result.SUCCESS);
        executeJoin(Result.SUCCESS);
        builder.withDocker(new SnapshotBuilder(SwarmState.HAS_LEADER)
                .nodeId("m9")
                .nodes(List.of(new NodeBuilder(1).build(), leader(2)))
                .build());
        execute(Decision.COPY_LABELS, Result.SUCCESS);
        return fixed;
    }

    protected void stubAttachment(NetworkAttachment attachment) {
        builder.stub(
                new Query.GetNodeSetup(),
                new ApiReply.Ok<>(new NodeSetup(NodeAddresses.DEFAULTS, List.of(attachment))));
    }

    protected NetworkAttachment attach(Result result) {
        builder.runSeconds(5);
        return ((Operation.Attach) execute(Decision.ATTACH_PROXY_CONTAINER, result)).attachment();
    }
}
