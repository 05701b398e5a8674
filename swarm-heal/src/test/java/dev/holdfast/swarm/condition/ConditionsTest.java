package dev.holdfast.swarm.condition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.Rig;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.condition.Situation.Evidence;
import dev.holdfast.swarm.condition.Situation.PeerEvidence;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DataRisk;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.probe.WitnessProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each gate by itself: a situation in which everything speaks for a force, and one thing changed. */
class ConditionsTest {

    private static final long SECOND = 1_000_000_000L;

    /** A situation to change; as it is made, two managers have lost their leader for good and every gate is open. */
    static final class Case {
        long now = Long.MIN_VALUE + 1_000 * SECOND;
        boolean enabled = true;
        HealMode mode = HealMode.GUARDED;
        List<Witness> witnesses = List.of();

        @Nullable
        Long masterSince = now - 300 * SECOND;

        EngineReplies observation = Swarms.noLeader(2);
        boolean neverLooked;
        long observedAt = now;
        long stateSince = now - 40 * SECOND;

        @Nullable
        Long graceUntil;

        @Nullable
        BrokenNodeDiagnosis diagnosis;

        List<Manager> byLeader = Swarms.managers(2, 2);
        List<Manager> byEngine = Swarms.managers(2, 0);

        @Nullable
        ClusterFacts cluster = Swarms.CLUSTER;

        boolean noEvidence;
        long gatheredAt = now;
        Map<Endpoint, Evidence.Sighting> sightings = new HashMap<>();
        Set<Endpoint> hidden = Set.of();
        WitnessProbe.Outcome witness = WitnessProbe.Outcome.ANSWERED;

        @Nullable
        String advertise;

        /** The agents beside the other managers answer, and none of them is MASTER. */
        PeerEvidence peers = evidence(0, null, "");

        Outage outage = new Outage(now - 40 * SECOND, true, List.of("web"), 2, 3, List.of(), List.of(), List.of());
        String nodeAddress = "10.0.0.1";
        ForceAttempts attempts = ForceAttempts.NONE;

        Case() {
            managers(2);
        }

        /** That many managers, of which no other ever answered. */
        void managers(int count) {
            observation = Swarms.noLeader(count);
            byLeader = Swarms.managers(count, 2);
            byEngine = Swarms.managers(count, 0);
            sightings.clear();
            for (int i = 2; i <= count; i++) {
                sightings.put(Swarms.endpoint(i), Evidence.Sighting.NEVER);
            }
        }

        void answering(int... numbers) {
            for (int number : numbers) {
                sightings.put(Swarms.endpoint(number), Swarms.answered(now));
            }
        }

        void back(int number, long agoSeconds) {
            sightings.put(Swarms.endpoint(number), new Evidence.Sighting(true, now, now - agoSeconds * SECOND, ""));
        }

        void forcedBefore(int count, long agoSeconds, ForceResult result, long pauseSeconds) {
            for (int i = 0; i < count; i++) {
                attempts =
                        attempts.with(new ForceAttempts.Call(now - agoSeconds * SECOND, result, pauseSeconds * SECOND));
            }
        }

        Plan plan() {
            return Conditions.decide(situation());
        }

        Situation situation() {
            HealConfig config =
                    Rig.config(mode, Duration.ofMinutes(10), witnesses).heal();
            List<WitnessProbe.Answer> answers = new ArrayList<>();
            config.effectiveWitnesses().forEach(w -> answers.add(new WitnessProbe.Answer(w, witness, w + " asked")));
            return new Situation(
                    enabled,
                    config,
                    masterSince,
                    neverLooked ? null : SwarmClassifier.classify(observation, observedAt),
                    diagnosis,
                    stateSince,
                    graceUntil,
                    RaftMembership.of("m1", byLeader, byEngine),
                    cluster,
                    noEvidence ? null : new Evidence(gatheredAt, sightings, hidden, answers),
                    peers,
                    outage,
                    AdvertiseAddress.choose(
                            advertise == null ? null : Swarms.ip(advertise),
                            nodeAddress,
                            Set.of(Swarms.ip("10.0.0.1"), Swarms.ip("10.0.0.70"), Swarms.ip("127.0.0.1")),
                            Set.of(Swarms.ip("10.0.0.70"))),
                    attempts,
                    now);
        }
    }

    record Row(String name, Consumer<Case> change, String kind, String reason) {
        @Override
        public String toString() {
            return name + ": " + kind + " " + reason;
        }
    }

    private static Row refuse(String name, Reason reason, Consumer<Case> change) {
        return new Row(name, change, "refuse", reason.label());
    }

    private static Row byHand(Reason reason) {
        return refuse(
                "only a hand mends it", reason, s -> s.diagnosis = new BrokenNodeDiagnosis(reason, "", List.of()));
    }

    private static Row wait(String name, Reason reason, Consumer<Case> change) {
        return new Row(name, change, "wait", reason.label());
    }

    private static Row nothing(String name, Reason reason, Consumer<Case> change) {
        return new Row(name, change, "nothing-to-do", reason.label());
    }

    private static Row force(String name, Consumer<Case> change) {
        return new Row(name, change, "force", Reason.QUORUM_LOST.label());
    }

    private static PeerEvidence evidence(int agents, @Nullable Plan better, String promised) {
        List<AgentReport> reports = IntStream.rangeClosed(2, 5)
                .mapToObj(number -> report(number, false, SwarmState.NO_LEADER, 0))
                .toList();
        return new PeerEvidence(agents, better, promised, StateVersion.NONE, reports, nodes(reports));
    }

    /** What the agent of manager m{@code number} tells. */
    private static AgentReport report(int number, boolean master, SwarmState state, long index) {
        return new AgentReport(
                "agent" + number,
                master,
                state,
                0,
                "m" + number,
                "10.0.0." + number,
                "cluster1",
                "",
                new StateVersion(0, index),
                false,
                null);
    }

    private static Consumer<Case> agents(AgentReport... reports) {
        return s -> {
            s.managers(5);
            s.answering(2);
            s.peers = new PeerEvidence(0, null, "", new StateVersion(0, 5), List.of(reports), nodes(List.of(reports)));
        };
    }

    private static Set<String> nodes(List<AgentReport> reports) {
        return reports.stream()
                .filter(report -> !report.nodeAddress().isEmpty())
                .map(AgentReport::nodeId)
                .collect(Collectors.toSet());
    }

    private static Consumer<Case> newerCopy(Plan plan) {
        return s -> s.peers = evidence(2, plan, "");
    }

    private static Consumer<Case> engine(EngineInfo info, ApiReply<List<SwarmNode>> nodes) {
        return s -> s.observation = new EngineReplies(new ApiReply.Ok<>(info), nodes);
    }

    private static Consumer<Case> fault(ConnectionFault fault) {
        return s -> s.observation = new EngineReplies(new ApiReply.Failed<>(fault, "x"), new ApiReply.NotAsked<>());
    }

    static Stream<Row> rows() {
        ApiReply<List<SwarmNode>> none = new ApiReply.NotAsked<>();
        return Stream.of(
                force("two managers, the leader lost", s -> {}),
                force("three managers, both others lost", s -> s.managers(3)),
                force("five managers, one other left", s -> {
                    s.managers(5);
                    s.answering(2);
                }),
                byHand(Reason.ADDRESS_CHANGED),
                byHand(Reason.CERTIFICATE_EXPIRED),
                byHand(Reason.CLOCK_WRONG),
                byHand(Reason.ENGINE_STUCK),
                byHand(Reason.COPY_DAMAGED),
                byHand(Reason.COPY_OLD),
                byHand(Reason.DISK_FULL),
                byHand(Reason.LIVE_RESTORE),
                force("a cold boot: no leader was ever seen, only the engine knows managers", s -> {
                    s.byLeader = List.of();
                    s.cluster = null;
                    s.observation = new EngineReplies(
                            new ApiReply.Ok<>(Swarms.engine("pending", true, Swarms.managers(2, 0))),
                            new ApiReply.Refused<>(500, Swarms.NO_LEADER_MESSAGE));
                }),
                force(
                        "the other answered once, longer ago than the hold",
                        s -> s.sightings.put(Swarms.endpoint(2), Swarms.answered(s.now - 31 * SECOND))),
                force("eager asks no witness", s -> {
                    s.mode = HealMode.EAGER;
                    s.witness = WitnessProbe.Outcome.SILENT;
                }),
                force("the hold is over to the second", s -> s.stateSince = s.now - 30 * SECOND),
                force("the last failed force is long ago", s -> s.forcedBefore(2, 61, ForceResult.FAILURE, 60)),
                force("three forces, but before the cooldown", s -> s.forcedBefore(3, 600, ForceResult.FAILURE, 60)),
                force(
                        "a successful force was followed by another loss",
                        s -> s.forcedBefore(1, 60, ForceResult.SUCCESS, 0)),
                force("another address is configured", s -> {
                    s.advertise = "10.0.0.1";
                    s.nodeAddress = "10.0.0.99";
                }),
                force("another MASTER has an older copy", agents(report(2, true, SwarmState.NO_LEADER, 4))),
                force("the other survivor is no MASTER", agents(report(2, false, SwarmState.NO_LEADER, 5))),
                force("another MASTER's node comes later", agents(report(2, true, SwarmState.NO_LEADER, 5))),
                force(
                        "no service is missing, but the patience is over",
                        s -> s.outage = new Outage(
                                s.now - 600 * SECOND, true, List.of(), 2, 3, List.of(), List.of(), List.of())),
                force(
                        "no service runs, so there is nothing to interrupt",
                        s -> s.outage = new Outage(s.now, true, List.of(), 0, 0, List.of(), List.of(), List.of())),
                force("eager has no patience", s -> {
                    s.mode = HealMode.EAGER;
                    s.outage = new Outage(s.now, true, List.of(), 2, 3, List.of(), List.of(), List.of());
                }),
                wait(
                        "every service runs",
                        Reason.SERVICES_RUN,
                        s -> s.outage = new Outage(
                                s.now - 599 * SECOND, true, List.of(), 2, 3, List.of(), List.of(), List.of())),
                refuse(
                        "a service has its data on a lost host",
                        Reason.DATA_AT_RISK,
                        s -> s.outage = new Outage(
                                0,
                                true,
                                List.of("db"),
                                0,
                                0,
                                List.of(),
                                List.of(),
                                List.of(new DataRisk("db", List.of(), false)))),
                refuse(
                        "nobody knows what ran",
                        Reason.DATA_UNKNOWN,
                        s -> s.outage = Outage.unknown(s.now - 599 * SECOND, 3)),
                wait(
                        "a host left on purpose",
                        Reason.EXPECTED_BACK,
                        s -> s.outage = new Outage(
                                s.now - 599 * SECOND,
                                true,
                                List.of("web"),
                                2,
                                3,
                                List.of("host2"),
                                List.of(),
                                List.of())),
                wait(
                        "the MASTER left on purpose, long after this host had lost the leader",
                        Reason.EXPECTED_BACK,
                        s -> {
                            s.masterSince = s.now - 60 * SECOND;
                            s.outage = new Outage(
                                    s.now - 900 * SECOND,
                                    true,
                                    List.of("web"),
                                    2,
                                    3,
                                    List.of("host2"),
                                    List.of(),
                                    List.of());
                        }),
                refuse(
                        "another MASTER has a newer copy",
                        Reason.OTHER_MASTER,
                        agents(report(2, true, SwarmState.NO_LEADER, 6))),
                refuse("another MASTER's node comes first", Reason.OTHER_MASTER, s -> {
                    agents(new AgentReport(
                                    "b",
                                    true,
                                    SwarmState.ELECTING,
                                    0,
                                    "m0",
                                    "",
                                    "cluster1",
                                    "",
                                    new StateVersion(0, 5),
                                    false,
                                    null))
                            .accept(s);
                }),
                refuse("the other survivor's agent can't be asked", Reason.AGENT_NOT_ASKED, agents()),
                refuse(
                        "somebody says that he is the other survivor's agent, from elsewhere",
                        Reason.AGENT_NOT_ASKED,
                        agents(new AgentReport(
                                "b",
                                false,
                                SwarmState.NO_LEADER,
                                0,
                                "m2",
                                "",
                                "",
                                "",
                                new StateVersion(0, 5),
                                false,
                                null))),
                refuse(
                        "the witness is on another network",
                        Reason.WITNESS_ELSEWHERE,
                        s -> s.witness = WitnessProbe.Outcome.ELSEWHERE),
                new Row("observe only says it", s -> s.mode = HealMode.OBSERVE, "would-force", "quorum-lost"),
                nothing("switched off", Reason.DISABLED, s -> s.enabled = false),
                nothing("not master", Reason.NOT_MASTER, s -> s.masterSince = null),
                nothing("there is a leader", Reason.HAS_LEADER, s -> s.observation = Swarms.hasLeader(3, 2)),
                wait("nothing seen yet", Reason.FIRST_LOOK, s -> s.neverLooked = true),
                wait("no leader for too short a time", Reason.HOLD, s -> s.stateSince = s.now - 29 * SECOND),
                wait("master for too short a time", Reason.HOLD, s -> s.masterSince = s.now - 29 * SECOND),
                wait("the hold ends with what was seen, not with now", Reason.HOLD, s -> {
                    s.stateSince = s.now - 35 * SECOND;
                    s.observedAt = s.now - 10 * SECOND;
                }),
                wait("others may be booting too", Reason.BOOT_GRACE, s -> s.graceUntil = s.now + SECOND),
                wait("a manager has come back", Reason.RETURN_GRACE, s -> {
                    s.managers(5);
                    s.back(3, 299);
                }),
                force("nobody can still be booting", s -> s.graceUntil = s.now),
                force("a manager came back, long ago", s -> {
                    s.managers(5);
                    s.back(3, 300);
                }),
                force("a manager came back and is gone again", s -> {
                    s.managers(5);
                    s.sightings.put(
                            Swarms.endpoint(3),
                            new Evidence.Sighting(true, s.now - 30 * SECOND, s.now - 60 * SECOND, ""));
                }),
                wait("of two that answered one is gone: it may be joining the other's", Reason.GONE_GRACE, s -> {
                    s.managers(5);
                    s.answering(4);
                    s.sightings.put(Swarms.endpoint(3), Swarms.answered(s.now - 299 * SECOND));
                }),
                force("of two that answered one is gone, and the other has not taken this one in", s -> {
                    s.managers(5);
                    s.answering(4);
                    s.sightings.put(Swarms.endpoint(3), Swarms.answered(s.now - 300 * SECOND));
                }),
                force("two survivors of five that were there all the time", s -> {
                    s.managers(5);
                    s.answering(3);
                }),
                wait("the last force failed", Reason.BACKOFF, s -> s.forcedBefore(1, 3, ForceResult.FAILURE, 4)),
                wait("the agent died in a force", Reason.BACKOFF, s -> s.forcedBefore(1, 50, null, 60)),
                wait("three forces failed", Reason.COOLDOWN, s -> s.forcedBefore(3, 599, ForceResult.FAILURE, 60)),
                wait("three forces succeeded", Reason.COOLDOWN, s -> s.forcedBefore(3, 300, ForceResult.SUCCESS, 0)),
                refuse("no engine", Reason.ENGINE_DOWN, fault(ConnectionFault.NOT_RUNNING)),
                refuse("engine hangs", Reason.ENGINE_DOWN, fault(ConnectionFault.NO_ANSWER)),
                refuse("not an engine", Reason.ENGINE_DOWN, fault(ConnectionFault.NOT_UNDERSTOOD)),
                refuse("forbidden", Reason.SOCKET_NOT_PERMITTED, fault(ConnectionFault.PERMISSION_DENIED)),
                refuse("in no swarm", Reason.NOT_IN_SWARM, s -> s.observation = Swarms.inactive()),
                refuse("locked", Reason.SWARM_LOCKED, engine(Swarms.engine("locked", false, List.of()), none)),
                refuse("worker", Reason.NOT_A_MANAGER, engine(Swarms.engine("active", false, List.of()), none)),
                refuse("starting", Reason.MANAGER_STARTING, engine(Swarms.engine("pending", false, List.of()), none)),
                refuse("election", Reason.ELECTION_RUNNING, s -> s.observation = Swarms.electing(3)),
                refuse(
                        "broken",
                        Reason.NODE_BROKEN,
                        engine(
                                new EngineInfo("error", false, "m1", "10.0.0.1", "manager stopped", List.of(), null),
                                none)),
                refuse(
                        "the engine was not seen lately",
                        Reason.STALE_EVIDENCE,
                        s -> s.observedAt = s.now - 16 * SECOND),
                refuse(
                        "the world was not asked lately",
                        Reason.STALE_EVIDENCE,
                        s -> s.gatheredAt = s.now - 16 * SECOND),
                refuse("the world was not asked", Reason.STALE_EVIDENCE, s -> s.noEvidence = true),
                refuse("autolock", Reason.AUTOLOCK, s -> s.cluster = new ClusterFacts("c", true, 0, null, 0)),
                refuse("policy quorum", Reason.PEER_CHANNEL_MISSING, s -> s.mode = HealMode.QUORUM),
                refuse("policy quorum and no other agent", Reason.PEERS_TOO_FEW, s -> {
                    s.mode = HealMode.QUORUM;
                    s.peers = evidence(1, null, "");
                }),
                force("policy quorum, as far as the gates go", s -> {
                    s.mode = HealMode.QUORUM;
                    s.peers = evidence(3, null, "");
                }),
                refuse(
                        "another agent sees a leader",
                        Reason.PEER_SEES_LEADER,
                        agents(report(4, false, SwarmState.HAS_LEADER, 0))),
                wait(
                        "another agent was asked",
                        Reason.BETTER_CANDIDATE,
                        newerCopy(new Plan.Wait(Reason.BETTER_CANDIDATE, "b says: yes", Long.MAX_VALUE))),
                refuse(
                        "another agent was asked in vain",
                        Reason.BETTER_CANDIDATE,
                        newerCopy(new Plan.Refuse(Reason.BETTER_CANDIDATE, "b: policy-observe"))),
                wait(
                        "the host that healed is lost",
                        Reason.NEWER_COPY_AWAY,
                        newerCopy(new Plan.Wait(Reason.NEWER_COPY_AWAY, "b has healed it", Long.MAX_VALUE))),
                refuse(
                        "another agent has a promise",
                        Reason.PROMISE_OUTSTANDING,
                        s -> s.peers = evidence(0, null, "b")),
                refuse("nobody else is known", Reason.MANAGERS_UNKNOWN, s -> s.managers(1)),
                refuse("an address is not known", Reason.MANAGER_NOT_PROBED, s -> {
                    Manager nowhere = new Manager("m2", "host2", null, "", false);
                    s.byLeader = List.of(Swarms.manager(1, false), nowhere);
                    s.byEngine = s.byLeader;
                }),
                refuse("a manager was not asked", Reason.MANAGER_NOT_PROBED, s -> s.sightings.clear()),
                refuse(
                        "a firewall hides the other one",
                        Reason.MANAGER_HIDDEN,
                        s -> s.hidden = Set.of(Swarms.endpoint(2))),
                refuse("the others are a quorum", Reason.QUORUM_WITHOUT_US, s -> {
                    s.managers(3);
                    s.answering(2, 3);
                }),
                refuse("the other survivor and we are a quorum", Reason.QUORUM_STILL_POSSIBLE, s -> {
                    s.managers(3);
                    s.answering(3);
                }),
                refuse("eager keeps the quorum gate", Reason.QUORUM_STILL_POSSIBLE, s -> {
                    s.mode = HealMode.EAGER;
                    s.managers(3);
                    s.answering(3);
                }),
                refuse("observe passes the same gates", Reason.QUORUM_STILL_POSSIBLE, s -> {
                    s.mode = HealMode.OBSERVE;
                    s.answering(2);
                }),
                refuse("two managers and the other answers", Reason.QUORUM_STILL_POSSIBLE, s -> s.answering(2)),
                refuse(
                        "the other answered within the hold",
                        Reason.QUORUM_STILL_POSSIBLE,
                        s -> s.sightings.put(Swarms.endpoint(2), Swarms.answered(s.now - 29 * SECOND))),
                refuse("a quorum only by the shorter list", Reason.QUORUM_STILL_POSSIBLE, s -> {
                    s.managers(5);
                    s.byEngine = Swarms.managers(2, 0);
                    s.answering(2);
                }),
                refuse("no gateway", Reason.NO_WITNESS, s -> s.witness = WitnessProbe.Outcome.ABSENT),
                refuse("own address as witness", Reason.WITNESS_IS_SELF, s -> s.witness = WitnessProbe.Outcome.SELF),
                refuse("witness silent", Reason.WITNESS_SILENT, s -> s.witness = WitnessProbe.Outcome.SILENT),
                refuse("no address to advertise", Reason.ADVERTISE_ADDRESS_UNKNOWN, s -> s.nodeAddress = ""),
                refuse("a name to advertise", Reason.ADVERTISE_ADDRESS_UNKNOWN, s -> s.nodeAddress = "host1"),
                refuse("the virtual address", Reason.ADVERTISE_ADDRESS_IS_VIP, s -> s.advertise = "10.0.0.70"),
                refuse(
                        "the node is known by the virtual address",
                        Reason.ADVERTISE_ADDRESS_IS_VIP,
                        s -> s.nodeAddress = "10.0.0.70"),
                refuse("another host's address", Reason.ADVERTISE_ADDRESS_NOT_LOCAL, s -> s.advertise = "10.0.0.2"),
                refuse("loopback", Reason.ADVERTISE_ADDRESS_UNUSABLE, s -> s.advertise = "127.0.0.1"));
    }

    @ParameterizedTest
    @MethodSource("rows")
    void everyGateHasItsReason(Row row) {
        Case situation = new Case();
        row.change().accept(situation);
        Plan plan = situation.plan();
        assertThat(plan.kind() + " " + plan.reasonLabel())
                .as(plan.explanation())
                .isEqualTo(row.kind() + " " + row.reason());
        // The status shows every condition, also those behind the first that does not hold.
        assertThat(Conditions.all(situation.situation()).stream()
                        .map(Conditions.Checked::objection)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(plan))
                .isEqualTo(plan);
    }

    @Test
    void everyReasonOfThePolicyIsInTheTable() {
        Set<Reason> byTheLoop = EnumSet.of(Reason.STATE_NOT_SAVED, Reason.MASTERSHIP_LOST, Reason.NETWORK_DEAD);
        Set<Reason> byOrders = EnumSet.of(Reason.POLICY_OBSERVE, Reason.POLICY_QUORUM);
        // See the tests of package promise.
        Set<Reason> byTheAgents = EnumSet.range(Reason.PEERS_TOO_FEW, Reason.PROMISES_UNREADABLE);
        EnumSet<Reason> byThePolicy = EnumSet.range(Reason.DISABLED, Reason.MASTERSHIP_LOST);
        byThePolicy.removeAll(byTheLoop);
        byThePolicy.removeAll(byTheAgents);
        byThePolicy.removeAll(byOrders);
        List<String> inTable = rows().map(Row::reason).toList();
        assertThat(inTable).containsAll(byThePolicy.stream().map(Reason::label).toList());
    }

    @Test
    void everyConditionHasARowThatItDecides() {
        List<String> deciding = rows().flatMap(row -> {
                    Case situation = new Case();
                    row.change().accept(situation);
                    return Conditions.all(situation.situation()).stream()
                            .filter(checked -> checked.objection() != null)
                            .limit(1);
                })
                .map(Conditions.Checked::sentence)
                .toList();
        assertThat(Conditions.all(new Case().situation()))
                .extracting(Conditions.Checked::sentence)
                .isSubsetOf(deciding);
    }

    @Test
    void oneSilentWitnessOfThreeIsEnoughToRefuse() {
        Case situation = new Case();
        List<Witness> three = List.of(
                new Witness.Gateway(),
                new Witness.Host(Swarms.ip("10.0.0.250")),
                new Witness.Host(Swarms.ip("10.0.0.251")));
        situation.witnesses = three;
        assertThat(situation.plan()).isInstanceOf(Plan.Act.class);
        for (int silent = 0; silent < three.size(); silent++) {
            List<WitnessProbe.Answer> answers = new ArrayList<>();
            for (int i = 0; i < three.size(); i++) {
                answers.add(new WitnessProbe.Answer(
                        three.get(i),
                        i == silent ? WitnessProbe.Outcome.SILENT : WitnessProbe.Outcome.ANSWERED,
                        "asked"));
            }
            Plan plan = Conditions.decide(new Situation(
                    true,
                    Rig.config(HealMode.GUARDED, Duration.ofMinutes(10), three).heal(),
                    0L,
                    SwarmClassifier.classify(Swarms.noLeader(2), 100 * SECOND),
                    null,
                    0,
                    null,
                    RaftMembership.of("m1", Swarms.managers(2, 2), List.of()),
                    null,
                    new Evidence(100 * SECOND, Map.of(Swarms.endpoint(2), Evidence.Sighting.NEVER), Set.of(), answers),
                    PeerEvidence.NONE,
                    new Outage(0, true, List.of("web"), 0, 0, List.of(), List.of(), List.of()),
                    new AdvertiseAddress.Usable(Swarms.ip("10.0.0.1")),
                    ForceAttempts.NONE,
                    100 * SECOND));
            assertThat(plan.reasonLabel()).isEqualTo("witness-silent");
        }
    }

    @Test
    void aWaitSaysUntilWhen() {
        Case situation = new Case();
        situation.stateSince = situation.now - 10 * SECOND;
        assertThat(situation.plan())
                .isInstanceOfSatisfying(
                        Plan.Wait.class,
                        wait -> assertThat(wait.untilNanos() - situation.now).isEqualTo(20 * SECOND));
    }
}
