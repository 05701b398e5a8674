package dev.holdfast.swarm.promise;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.DirectExecutor;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.promise.PromiseState.LocalSwarmView;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Agents that ask each other through the real asking and answering sides; a call between them is a method call. */
class ProposerTest {

    /** Time stands still unless told. */
    private static final class Clock implements HealClock {
        long nanos = Long.MAX_VALUE - 1_000_000_000L;

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public Instant now() {
            return Instant.EPOCH;
        }

        @Override
        public void sleep(long howLong) {
            nanos += howLong;
        }
    }

    private static final class Agent implements Peers {
        final String name;
        final Map<String, Agent> all;
        final Clock clock;
        final PromiseStore desk;
        final Proposer proposer;
        final Set<String> silent = new HashSet<>();
        final List<PeerRequest> received = new ArrayList<>();
        int configured = 3;
        String node;

        @Nullable
        SwarmState state = SwarmState.NO_LEADER;

        Agent(String name, Map<String, Agent> all, Clock clock) {
            this.name = name;
            this.node = "node-" + name;
            this.all = all;
            this.clock = clock;
            desk = new PromiseStore(new MemoryStore(), clock);
            proposer = new Proposer(this, desk, clock, Threads.of(new DirectExecutor(Runnable::run)));
            all.put(name, this);
        }

        LocalSwarmView view() {
            return new LocalSwarmView(state, node, "c", StateVersion.NONE);
        }

        Plan.@Nullable Refuse ask() {
            return proposer.ask(view(), RaftMembership.UNKNOWN);
        }

        @Override
        public Hosts hosts() {
            List<String> names =
                    all.keySet().stream().filter(n -> !n.equals(name)).toList();
            return new Hosts(
                    false,
                    configured,
                    names.stream()
                            .map(n -> Hosts.Host.of(
                                    OwnReport.withoutSwarm(n, false),
                                    clock.moment().minus(Duration.ofMinutes(n.startsWith("gone") ? 1 : 0))))
                            .toList(),
                    names.stream().filter(n -> !n.startsWith("found")).collect(Collectors.toSet()),
                    Map.of());
        }

        @Override
        public PeerReply ask(String agent, PeerRequest request, Duration within) {
            assertThat(agent).doesNotStartWith("gone");
            if (silent.contains(agent)) {
                return new PeerReply.NoAnswer("cut off");
            }
            Agent other = all.get(agent);
            if (other == null) {
                throw new IllegalStateException("no agent " + agent);
            }
            other.received.add(request);
            return switch (request) {
                case PeerRequest.Promise promise -> other.desk.answer(name, promise, other.view(), other.configured);
                case PeerRequest.Release release -> other.desk.release(name, release);
                default -> new PeerReply.NoAnswer("not about promises");
            };
        }
    }

    private final Clock clock = new Clock();
    private final Map<String, Agent> all = new TreeMap<>();
    private final Agent a = new Agent("a", all, clock);
    private final Agent b = new Agent("b", all, clock);
    private final Agent c = new Agent("c", all, clock);

    private static Reason refused(Plan.@Nullable Refuse ruling) {
        assertThat(ruling).isNotNull();
        return ruling.reason();
    }

    private static void majority(Plan.@Nullable Refuse ruling) {
        assertThat(ruling).isNull();
    }

    private void pause() {
        clock.nanos += Duration.ofSeconds(10).toNanos();
    }

    @Test
    void aMajorityLetsOneCallBeMade() {
        a.silent.add("c");
        majority(a.ask());
        assertThat(a.proposer.begin("node-b")).as("for another node").isEqualTo(Reason.NO_MAJORITY);
        assertThat(a.proposer.begin("node-a")).isNull();
        assertThat(a.desk.called()).isEqualTo(new PromiseStore.Called(1, "node-a"));
        assertThat(a.proposer.begin("node-a")).as("once").isEqualTo(Reason.EPOCH_PASSED);
        // After the call nothing is given up, and the other side gets nothing.
        a.proposer.release();
        assertThat(refused(b.ask())).isEqualTo(Reason.PROMISE_OUTSTANDING);
        assertThat(refused(c.ask())).isEqualTo(Reason.PROMISE_OUTSTANDING);
    }

    @Test
    void anOldMajorityIsNone() {
        majority(a.ask());
        clock.nanos += Proposer.VALID.toNanos();
        assertThat(a.proposer.begin("node-a")).isEqualTo(Reason.MAJORITY_EXPIRED);
        majority(a.ask());
        clock.nanos += Proposer.VALID.toNanos() - 1;
        assertThat(a.proposer.begin("node-a")).isNull();
    }

    @Test
    void whatWasGivenUpCannotBeCalled() {
        majority(a.ask());
        a.proposer.release();
        assertThat(a.proposer.begin("node-a")).isEqualTo(Reason.EPOCH_PASSED);
        majority(b.ask());
        assertThat(b.proposer.begin("node-b")).isNull();
        assertThat(b.desk.called().epoch()).isEqualTo(2);
    }

    @Test
    void whoWasOutOfReachIsToldLaterThatAPromiseIsFreeAndNobodyIsToldTwice() {
        a.silent.add("c");
        majority(a.ask());
        a.silent.add("b");
        a.proposer.release();
        pause();
        assertThat(refused(c.ask())).isEqualTo(Reason.PROMISE_OUTSTANDING);
        a.silent.clear();
        a.proposer.release();
        pause();
        majority(c.ask());
        b.received.clear();
        c.received.clear();
        a.proposer.release();
        assertThat(b.received).isEmpty();
        assertThat(c.received).isEmpty();
    }

    @Test
    void withoutAMajorityNothingStaysPromised() {
        a.silent.add("b");
        a.silent.add("c");
        Plan.Refuse ruling = a.ask();
        assertThat(refused(ruling)).isEqualTo(Reason.NO_MAJORITY);
        assertThat(ruling.detail()).contains("1 of 3 agents promised, 2 needed").contains("b: no answer, cut off");
        a.silent.clear();
        assertThat(b.received).isEmpty();
        majority(b.ask());
    }

    @Test
    void oneThatSeesALeaderIsEnough() {
        c.state = SwarmState.HAS_LEADER;
        Plan.Refuse ruling = a.ask();
        assertThat(refused(ruling)).isEqualTo(Reason.PEER_SEES_LEADER);
        c.state = SwarmState.DOCKER_DOWN;
        // What B had promised was given back.
        b.silent.add("a");
        majority(b.ask());
        b.silent.clear();
        b.proposer.release();
        pause();
        majority(a.ask());
    }

    @Test
    void oneThatIsNotSureIsNotCountedAndNoHindrance() {
        c.state = null;
        majority(a.ask());
        a.silent.add("b");
        assertThat(refused(a.ask())).isEqualTo(Reason.PEER_NOT_SURE);
    }

    @Test
    void itPromisesItselfUnderTheSameRules() {
        a.state = SwarmState.ELECTING;
        assertThat(refused(a.ask())).isEqualTo(Reason.PEER_NOT_SURE);
        assertThat(b.received).isEmpty();
    }

    @Test
    void anEpochThatIsPassedIsFollowedByTheNextAtOnce() {
        b.desk.heardOf(40);
        c.desk.heardOf(40);
        majority(a.ask());
        assertThat(a.proposer.begin("node-a")).isNull();
        assertThat(a.desk.called().epoch()).isEqualTo(41);
    }

    @Test
    void foundAgentsBelongToNoMajorityAndMissingOnesAreNotAsked() {
        new Agent("found", all, clock);
        new Agent("gone", all, clock);
        a.silent.add("b");
        a.silent.add("c");
        assertThat(refused(a.ask())).isEqualTo(Reason.NO_MAJORITY);
    }

    @Test
    void withoutOthersThereIsNoMajority() {
        a.configured = 0;
        assertThat(refused(a.ask())).isEqualTo(Reason.PEER_CHANNEL_MISSING);
        pause();
        a.configured = 1;
        assertThat(refused(a.ask())).isEqualTo(Reason.PEERS_TOO_FEW);
        pause();
        a.configured = 5;
        assertThat(refused(a.ask())).isEqualTo(Reason.PEERS_DIFFER);
    }

    private static RaftMembership managers(String... nodes) {
        List<Manager> managers =
                Stream.of(nodes).map(id -> new Manager(id, id, null, "", false)).toList();
        return new RaftMembership(List.of(managers));
    }

    @Test
    void mostAgentsAreNotEnoughWhereTheyHaveNoPartInTheClusterAndItsOthersMayBeAQuorum() {
        // As after a force and before all are back: of three agents two answer, of the three managers one.
        b.node = "of an older copy";
        a.silent.add("c");
        Plan.Refuse ruling = a.proposer.ask(a.view(), managers("node-c", "node-d"));
        assertThat(refused(ruling)).isEqualTo(Reason.BYSTANDERS);
        assertThat(ruling.detail())
                .isEqualTo("2 of 3 agents promised, 1 of them in this cluster, and 2 of its 3 managers did" + " not");
        // Nothing stays promised.
        majority(b.ask());
    }

    @Test
    void promisesCountAsBeforeWhereTooFewManagersAreSilentToBeAQuorum() {
        b.node = "of an older copy";
        a.silent.add("c");
        majority(a.proposer.ask(a.view(), managers("node-c")));
    }

    @Test
    void aMemberCountsAlthoughItsEngineIsDownAndAWorkerBecauseItWasPutThereToCount() {
        b.state = SwarmState.DOCKER_DOWN;
        c.state = SwarmState.WORKER;
        c.node = "a worker";
        a.configured = 5;
        b.configured = 5;
        c.configured = 5;
        majority(a.proposer.ask(a.view(), managers("node-b", "node-d", "node-e", "node-f")));
        a.proposer.release();
        // One of the managers that was made a worker meanwhile counts once.
        c.node = "node-b";
        assertThat(refused(a.proposer.ask(a.view(), managers("node-b", "node-d", "node-e", "node-f"))))
                .isEqualTo(Reason.BYSTANDERS);
        pause();
        c.node = "in no Swarm";
        c.state = SwarmState.INACTIVE;
        assertThat(refused(a.proposer.ask(a.view(), managers("node-b", "node-d", "node-e", "node-f"))))
                .isEqualTo(Reason.BYSTANDERS);
    }
}
