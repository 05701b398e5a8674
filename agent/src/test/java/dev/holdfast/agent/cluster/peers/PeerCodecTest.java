package dev.holdfast.agent.cluster.peers;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.holdfast.agent.cluster.peers.PeerCodec.DecodeException;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that peer messages survive a round trip, and that malformed or hostile input is rejected. */
class PeerCodecTest {
    private static final AgentReport REPORT = new AgentReport(
            "cube01",
            /* master= */ true,
            new AgentReport.SwarmStatus(
                    Optional.of(SwarmState.NO_LEADER),
                    /* stateMillis= */ 45_000,
                    "node",
                    "10.0.0.1",
                    "cluster",
                    Optional.of("leader ✓"),
                    new StateVersion(2, 34_567),
                    /* lastLogIndex= */ 0),
            AgentReport.Containers.EMPTY,
            AgentReport.Healing.INITIAL,
            AddressReport.EMPTY);

    static Stream<PeerRequest> requests() {
        return Stream.of(
                new PeerRequest.Report(REPORT),
                new PeerRequest.Report(new AgentReport(
                        "b",
                        /* master= */ false,
                        AgentReport.SwarmStatus.INITIAL,
                        AgentReport.Containers.EMPTY,
                        AgentReport.Healing.INITIAL,
                        AddressReport.EMPTY)),
                new PeerRequest.Reach(new Endpoint("fd00::1", 2377)),
                new PeerRequest.Heal(),
                new PeerRequest.WhatIf(
                        new HypotheticalLoss(Set.of("m2"), Set.of("b"), Set.of("gateway"), Set.of(), Set.of("a")),
                        false,
                        Optional.of("a")),
                new PeerRequest.Standing("node"),
                new PeerRequest.Readmit("node", "proof"),
                new PeerRequest.Inventory(),
                new PeerRequest.TasksEnd(List.of("t")));
    }

    static Stream<PeerReply> replies() {
        return Stream.of(
                new PeerReply.Report(REPORT),
                new PeerReply.Forecast(
                        PeerReply.Forecast.Verdict.FORCE,
                        Reason.QUORUM_LOST,
                        "why",
                        30,
                        Optional.empty(),
                        Optional.empty()),
                new PeerReply.Reached(true),
                new PeerReply.Done("no leader"),
                new PeerReply.Standing("cluster", new NodeStatus(NodeStatus.Kind.LIMBO, false)),
                new PeerReply.Admitted(true, List.of(new Endpoint("10.0.0.1", 2377)), "proof"),
                new PeerReply.Inventory("cluster", new SwarmInventory(List.of())),
                new PeerReply.Inventory(
                        "cluster", new SwarmInventory(List.of(new SwarmInventory.Item("service", "id", "web", "f")))),
                new PeerReply.Refused("not-a-manager", "no \"manager\""));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void roundTripsRequests(PeerRequest request) throws Exception {
        assertThat(PeerCodec.decodeRequest(PeerCodec.encode(request))).isEqualTo(request);
    }

    @ParameterizedTest
    @MethodSource("replies")
    void roundTripsReplies(PeerReply reply) throws Exception {
        assertThat(PeerCodec.decodeReply(PeerCodec.encode(reply))).isEqualTo(reply);
    }

    @Test
    void sanitizesAndTruncatesStrings() throws Exception {
        String text = "a\n\u001b[2Jb\u009bc\u202ed" + "x".repeat(5_000);
        assertThat(PeerCodec.decodeReply(PeerCodec.encode(new PeerReply.Refused(text, text)))
                        .describeFailure())
                .startsWith("a??[2Jb?c?dx")
                .hasSizeLessThan(2_100);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void usesOnlySupportedComponentTypes(Class<?> kind) {
        assertThat(kind).isRecord();
        for (RecordComponent component : kind.getRecordComponents()) {
            Class<?> type = unwrapOptional(component);
            if (type.isRecord()) {
                usesOnlySupportedComponentTypes(type);
            } else {
                assertThat(type.isPrimitive()
                                || type.isEnum()
                                || type == Boolean.class
                                || type == Integer.class
                                || type == String.class
                                || type == List.class
                                || type == Set.class
                                || type == Map.class)
                        .as("%s %s", type, component)
                        .isTrue();
            }
        }
    }

    private static Class<?> unwrapOptional(RecordComponent component) {
        JavaType type = TypeFactory.defaultInstance().constructType(component.getGenericType());
        return type.hasRawClass(Optional.class) ? type.containedType(0).getRawClass() : type.getRawClass();
    }

    static Stream<Class<?>> kinds() {
        return Stream.of(PeerRequest.class, PeerReply.class)
                .flatMap(messages -> Arrays.stream(messages.getPermittedSubclasses()));
    }

    @Test
    void neitherEncodesNorDecodesLocalFailure() {
        assertThatThrownBy(() -> PeerCodec.encode(new PeerReply.NoAnswer("")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(refusal("{\"type\":\"NoAnswer\",\"body\":{\"detail\":\"\"}}", true))
                .isEqualTo(PeerRefusal.UNKNOWN_REQUEST);
    }

    @Test
    void ignoresUnknownFields() throws Exception {
        assertThat(PeerCodec.decodeRequest("""
                        {"type":"Reach","new":1,"body":{"manager":{"host":"10.0.0.1","port":2377,"more":[{}]},"extra":null}}""")).isEqualTo(new PeerRequest.Reach(new Endpoint("10.0.0.1", 2377)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '\u0000', nullValues = "-", textBlock = """
            {}                                                                              | MALFORMED
            []                                                                              | MALFORMED
            7                                                                               | MALFORMED
            null                                                                            | MALFORMED
            {"type":"Reach"}                                                                | MALFORMED
            {"type":7,"body":{}}                                                            | MALFORMED
            {"type":"Reach","body":[]}                                                      | MALFORMED
            {"type":"Reach","body":{}}                                                      | MALFORMED
            {"type":"Reach","body":{"manager":null}}                                        | MALFORMED
            {"type":"Reach","body":{"manager":"10.0.0.1:2377"}}                             | MALFORMED
            {"type":"Reach","body":{"manager":{"host":"a"}}}                                | MALFORMED
            {"type":"Reach","body":{"manager":{"host":null,"port":1}}}                      | MALFORMED
            {"type":"Reach","body":{"manager":{"host":7,"port":1}}}                         | MALFORMED
            {"type":"Reach","body":{"manager":{"host":"a","port":"1"}}}                     | MALFORMED
            {"type":"Reach","body":{"manager":{"host":"a","port":1.5}}}                     | MALFORMED
            {"type":"Reach","body":{"manager":{"host":"a","port":0}}}                       | MALFORMED
            {"type":"Reach","body":{"manager":{"host":"a","port":99999999999}}}             | MALFORMED
            {"type":"Reach","body":{"manager":{"host":"a","host":"b","port":1}}}            | MALFORMED
            {"type":"Reach","body":{"manager":{"host":"a","port":1}}} {}                    | MALFORMED
            {"type":"java.lang.Runtime","body":{}}                                          | UNKNOWN_REQUEST
            {"type":"Reached","body":{"answers":true}}                                      | UNKNOWN_REQUEST
            """)
    void rejectsInvalidRequests(String text, PeerRefusal refusal) {
        assertThat(refusal(text, false)).isEqualTo(refusal);
    }

    @Test
    void rejectsReportWithInvalidOrMissingField() {
        String good = PeerCodec.encode(new PeerRequest.Report(REPORT));
        for (Map.Entry<String, String> change : Map.of(
                        "\"NO_LEADER\"", "\"SOMETHING\"",
                        "\"NO_LEADER\",", "3,",
                        "\"epoch\":2", "\"epoch\":-2",
                        "\"master\":true,", "",
                        "\"master\":true", "\"master\":null",
                        "\"master\":true,\"", "\"master\":\"true\",\"")
                .entrySet()) {
            String bad = good.replace(change.getKey(), change.getValue());
            assertThat(bad).isNotEqualTo(good);
            assertThat(refusal(bad, false)).as(bad).isEqualTo(PeerRefusal.MALFORMED);
        }
    }

    @Test
    void rejectsDeepNestingWithoutStackOverflow() {
        assertThat(refusal("[".repeat(60_000), false)).isEqualTo(PeerRefusal.MALFORMED);
        assertThat(refusal("{\"type\":\"Reach\",\"body\":" + "{\"a\":".repeat(5000), false))
                .isEqualTo(PeerRefusal.MALFORMED);
    }

    /** Fuzzes the decoder: a mutated message must either decode or be refused, and never cause another exception. */
    @Test
    void decodesOrRefusesRandomlyMutatedMessages() {
        Random random = new Random(11);
        List<String> seeds = Stream.<String>concat(
                        requests().map(PeerCodec::encode), replies().map(PeerCodec::encode))
                .toList();
        int refused = 0;
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder(seeds.get(random.nextInt(seeds.size())));
            for (int n = 1 + random.nextInt(3); n > 0 && !text.isEmpty(); n--) {
                int at = random.nextInt(text.length());
                switch (random.nextInt(4)) {
                    case 0 -> text.setCharAt(at, "{}[]\",:0-9.eE\\\0 x".charAt(random.nextInt(17)));
                    case 1 -> text.deleteCharAt(at);
                    case 2 -> text.insert(at, text.substring(at, Math.min(text.length(), at + random.nextInt(12))));
                    default -> text.setLength(Math.max(1, at));
                }
            }
            refused += (int) Stream.of(false, true)
                    .map(reply -> outcome(text.toString(), reply))
                    .flatMap(Collection::stream)
                    .peek(why -> assertThat(why).isIn(PeerRefusal.MALFORMED, PeerRefusal.UNKNOWN_REQUEST))
                    .count();
        }
        assertThat(refused).isGreaterThan(20_000);
    }

    private static List<PeerRefusal> outcome(String text, boolean reply) {
        try {
            Object _ = reply ? PeerCodec.decodeReply(text) : PeerCodec.decodeRequest(text);
            return List.of();
        } catch (DecodeException e) {
            return List.of(e.refusal());
        }
    }

    private static PeerRefusal refusal(String text, boolean reply) {
        DecodeException e = catchThrowableOfType(DecodeException.class, () -> {
            Object _ = reply ? PeerCodec.decodeReply(text) : PeerCodec.decodeRequest(text);
        });
        assertThat(e).as(text).isNotNull();
        assertThat(e.getMessage()).hasSizeLessThan(200).doesNotContain("\n");
        return e.refusal();
    }

    @Test
    void keepsSwarmJoinTokensOutOfMessages() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(Secret.class)
                .check(new ClassFileImporter().importPackagesOf(PeerReply.class));
    }

    @Test
    void fitsLargestReportIntoOneFrame() throws Exception {
        String name = "n".repeat(64);
        String address = "fd00" + ":ffff".repeat(7);
        List<Integer> ports = IntStream.range(60_000, 61_000).boxed().toList();
        Set<String> ids = IntStream.range(0, AgentReport.Containers.MAX_SERVICES)
                .mapToObj("%025d"::formatted)
                .collect(Collectors.toSet());
        var serving = new AddressReport(
                Collections.nCopies(
                        1000,
                        new AddressReport.Router(
                                address,
                                AddressReport.Kind.CONFIGURED,
                                AddressReport.ElectionRole.LAST_RESORT,
                                Optional.of(address))),
                Collections.nCopies(
                        1000,
                        new AddressReport.Claim(
                                address, name, false, false, Claimant.State.UNHEALTHY, Long.MAX_VALUE, ports)),
                Optional.of(ports),
                Collections.nCopies(
                        AddressReport.MAX_PORT_PROBES,
                        new AddressReport.PortProbeResult(
                                address, ports.subList(0, 2 * AddressReport.MAX_PORTS), List.of())));
        var dropped = Collections.nCopies(
                1000, new DroppedChange(DroppedChange.Kind.SERVICE, name, DroppedChange.ChangeType.CREATED));
        var report = new PeerRequest.Report(new AgentReport(
                name,
                /* master= */ false,
                new AgentReport.SwarmStatus(
                        Optional.of(SwarmState.NO_LEADER),
                        /* stateMillis= */ 1,
                        name,
                        address,
                        name,
                        Optional.of(name),
                        REPORT.stateVersion(),
                        /* lastLogIndex= */ 0),
                new AgentReport.Containers(
                        Optional.of(ids),
                        Optional.of(ids.stream().collect(Collectors.toMap(id -> id, _ -> DataLocation.SHARED)))),
                new AgentReport.Healing(
                        /* observeOnly= */ false,
                        Optional.of(Action.FORCE),
                        Optional.of(Reason.AUTOLOCK),
                        Optional.of(new ForeignForce(name, 1)),
                        new ForceReport(
                                Optional.of(1),
                                Optional.of(new ForceReport.Superseded(name, true, Optional.of(1000), dropped)))),
                serving));
        assertThat(PeerCodec.encode(report)).hasSizeLessThan(PeerLimits.DEFAULT.maxFrameBytes());
        assertThat(PeerCodec.decodeRequest(PeerCodec.encode(report))).isEqualTo(report);
    }
}
