package dev.holdfast.agent.cluster.peers;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.holdfast.agent.cluster.peers.PeerCodec.DecodeException;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.cluster.AddressClash;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LocalVolume;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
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
    /** One of the codec's two decoding methods. */
    private interface Decoder {
        Object decode(String text) throws DecodeException;
    }

    private static final Decoder AS_REQUEST = PeerCodec::decodeRequest;
    private static final Decoder AS_REPLY = PeerCodec::decodeReply;

    /** The fully populated samples, and a request whose optional components are empty. */
    static Stream<PeerRequest> requests() {
        PeerRequest emptyReport = new PeerRequest.Report(HeartbeatFactory.withoutSwarm("b", false));
        return Stream.concat(SampleMessages.requests().stream(), Stream.of(emptyReport));
    }

    /** The fully populated samples, and replies with empty components or special characters. */
    static Stream<PeerReply> replies() {
        Stream<PeerReply> edgeCases = Stream.of(
                new PeerReply.Forecast(
                        PeerReply.Forecast.Verdict.FORCE,
                        Reason.QUORUM_LOST,
                        "explanation",
                        /* afterSeconds= */ 30,
                        /* delay= */ Optional.empty(),
                        /* delegate= */ Optional.empty(),
                        /* restartObstacle= */ Optional.empty(),
                        /* losses= */ Optional.empty()),
                new PeerReply.Inventory(Optional.of("cluster"), new SwarmInventory(List.of())),
                new PeerReply.Refused("not-a-manager", "no \"manager\" ✓"));
        return Stream.concat(SampleMessages.replies().stream(), edgeCases);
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
        // The text has a newline, two terminal escapes and a right-to-left override.
        String text = "a\n\u001b[2Jb\u009bc\u202ed" + "x".repeat(5_000);
        assertThat(PeerCodec.decodeReply(PeerCodec.encode(new PeerReply.Refused(text, text)))
                        .describeFailure())
                .startsWith("a??[2Jb?c?dx")
                .hasSizeLessThan(2_100);
    }

    @Test
    void neitherEncodesNorDecodesLocalFailure() {
        assertThatThrownBy(() -> PeerCodec.encode(new PeerReply.NoAnswer("")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(expectRefusal(AS_REPLY, "{\"type\":\"NoAnswer\",\"body\":{\"detail\":\"\"}}"))
                .isEqualTo(PeerRefusal.UNKNOWN_REQUEST);
    }

    @Test
    void ignoresUnknownFields() throws Exception {
        String json = """
                {"type":"Reach","new":1,"body":{"manager":{"host":"10.0.0.1","port":2377,"more":[{}]},"extra":null}}
                """;

        assertThat(PeerCodec.decodeRequest(json)).isEqualTo(new PeerRequest.Reach(new Endpoint("10.0.0.1", 2377)));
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
            {"type":"Reached","body":{"reachable":true}}                                    | UNKNOWN_REQUEST
            """)
    void rejectsInvalidRequests(String text, PeerRefusal refusal) {
        assertThat(expectRefusal(AS_REQUEST, text)).isEqualTo(refusal);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            unknown enum constant     | "NO_LEADER"          | "SOMETHING"
            number for an enum        | "NO_LEADER"          | 3
            negative epoch            | "epoch":2            | "epoch":-2
            missing boolean           | "master":true,       | ''
            null for a boolean        | "master":true        | "master":null
            string for a boolean      | "master":true        | "master":"true"
            missing field in Optional | "host":"cube02",     | ''
            """)
    void rejectsReportWithInvalidOrMissingField(String description, String original, String replacement) {
        String valid = PeerCodec.encode(new PeerRequest.Report(SampleMessages.report()));
        String invalid = valid.replace(original, replacement);

        assertThat(invalid).isNotEqualTo(valid);
        assertThat(expectRefusal(AS_REQUEST, invalid)).isEqualTo(PeerRefusal.MALFORMED);
    }

    @Test
    void rejectsDeepNestingWithoutStackOverflow() {
        assertThat(expectRefusal(AS_REQUEST, "[".repeat(60_000))).isEqualTo(PeerRefusal.MALFORMED);
        assertThat(expectRefusal(AS_REQUEST, "{\"type\":\"Reach\",\"body\":" + "{\"a\":".repeat(5000)))
                .isEqualTo(PeerRefusal.MALFORMED);
    }

    /** Fuzzes the decoder: a mutated message must either decode or be rejected, and never cause another exception. */
    @Test
    void decodesOrRejectsRandomlyMutatedMessages() {
        Random random = new Random(11);
        List<String> seeds = Stream.<String>concat(
                        requests().map(PeerCodec::encode), replies().map(PeerCodec::encode))
                .toList();
        int iterations = 20_000;
        int refusals = 0;
        for (int i = 0; i < iterations; i++) {
            String mutated = mutate(seeds.get(random.nextInt(seeds.size())), random);
            for (Decoder decoder : List.of(AS_REQUEST, AS_REPLY)) {
                try {
                    decoder.decode(mutated);
                } catch (DecodeException e) {
                    assertThat(e.refusal()).isIn(PeerRefusal.MALFORMED, PeerRefusal.UNKNOWN_REQUEST);
                    refusals++;
                }
            }
        }
        // Each message goes to both decoders, so this requires more than half of all attempts to be rejected.
        assertThat(refusals).isGreaterThan(iterations);
    }

    /** Applies one to three random edits: replacing, deleting, duplicating or truncating. */
    private static String mutate(String message, Random random) {
        String syntaxCharacters = "{}[]\",:0-9.eE\\\0 x";
        StringBuilder text = new StringBuilder(message);
        for (int edits = 1 + random.nextInt(3); edits > 0 && !text.isEmpty(); edits--) {
            int index = random.nextInt(text.length());
            switch (random.nextInt(4)) {
                case 0 -> text.setCharAt(index, syntaxCharacters.charAt(random.nextInt(syntaxCharacters.length())));
                case 1 -> text.deleteCharAt(index);
                case 2 ->
                    text.insert(index, text.substring(index, Math.min(text.length(), index + random.nextInt(12))));
                default -> text.setLength(Math.max(1, index));
            }
        }
        return text.toString();
    }

    /** Asserts that decoding fails with a short, single-line message, and returns the reason. */
    private static PeerRefusal expectRefusal(Decoder decoder, String text) {
        DecodeException e = catchThrowableOfType(DecodeException.class, () -> decoder.decode(text));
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
        var request = new PeerRequest.Report(largestReport("n".repeat(64), "fd00" + ":ffff".repeat(7)));

        assertThat(PeerCodec.encode(request)).hasSizeLessThan(PeerLimits.DEFAULT.maxFrameBytes());
        assertThat(PeerCodec.decodeRequest(PeerCodec.encode(request))).isEqualTo(request);
    }

    /** Fills every collection to or beyond its limit. The records truncate the excess. */
    private static Heartbeat largestReport(String name, String address) {
        Optional<String> swarmId = Optional.of("0".repeat(25));
        var swarm = new Heartbeat.SwarmStatus(
                Optional.of(SwarmState.NO_LEADER),
                /* stateMillis= */ 1,
                swarmId,
                Optional.of(address),
                swarmId,
                swarmId,
                new StateVersion(2, 34_567),
                /* lastLogIndex= */ Optional.empty());
        Map<String, DataLocation> services = IntStream.range(0, Heartbeat.Containers.MAX_SERVICES)
                .mapToObj("%025d"::formatted)
                .collect(Collectors.toMap(id -> id, _ -> DataLocation.SHARED));
        Set<SharedVolume> shared = services.keySet().stream()
                .map(id -> new SharedVolume(id, "0123456789ab", SharedVolume.State.OVERLAPPING))
                .collect(Collectors.toSet());
        var containers = new Heartbeat.Containers(
                Optional.of(services.keySet()),
                Optional.of(services),
                shared,
                services.keySet(),
                /* standaloneData= */ Optional.empty(),
                Optional.of(services.keySet().stream()
                        .map(id -> new LocalVolume(id, "ffffffff", 1_800_000_000, /* createdForTask= */ false))
                        .collect(Collectors.toSet())),
                Optional.of(services.keySet().stream()
                        .map(id -> new AddressClash(id, Optional.of(name)))
                        .collect(Collectors.toSet())));
        var healing = new Heartbeat.Healing(
                RecoveryPolicy.GUARDED,
                Optional.of(Action.FORCE),
                Optional.of(Reason.AUTOLOCK),
                Optional.of(new ForeignForce(name, 1)),
                new ForceReport(Optional.of(1), /* recovering= */ false, Optional.of(Quarantine.Phase.WATCHING)),
                Set.of(),
                /* needsRestart= */ false,
                Optional.of(services.keySet().stream()
                        .limit(Heartbeat.Healing.MAX_ACTIVATED_WORKERS)
                        .collect(Collectors.toSet())));
        return new Heartbeat(
                name, /* master= */ false, swarm, containers, healing, largestAddressReport(name, address));
    }

    private static AddressReport largestAddressReport(String name, String address) {
        List<Integer> ports = IntStream.range(60_000, 61_000).boxed().toList();
        var router = new AddressReport.Router(
                address, AddressReport.Kind.CONFIGURED, AddressReport.ElectionRole.LAST_RESORT, Optional.of(address));
        var claim = new AddressReport.Claim(address, name, Claimant.State.UNHEALTHY, ports, ports);
        // A host probes the ports that are compared between hosts, the claimed ports, and one ingress port.
        var probe = new AddressReport.PortProbeResult(
                address,
                ports.stream()
                        .limit(2 * AddressReport.MAX_PORTS + 1)
                        .collect(Collectors.toMap(port -> port, _ -> PortOutcome.PLACEHOLDER)));
        Map<String, OverlayOutcome> overlay = IntStream.range(0, AddressReport.MAX_OVERLAY_PROBES)
                .boxed()
                .collect(Collectors.toMap(
                        number -> name.replaceFirst("..$", "%02x".formatted(number)), _ -> OverlayOutcome.LARGE_LOST));
        return new AddressReport(
                Collections.nCopies(1000, router),
                Collections.nCopies(1000, claim),
                new AddressReport.WebPorts(List.of(80, 443), ports),
                Optional.of(new AddressReport.ClientPaths(ports, ports, Optional.of(60_000))),
                Collections.nCopies(1000, new AddressReport.UpdatingPort(name, 60_000)),
                Collections.nCopies(AddressReport.MAX_PORT_PROBES, probe),
                overlay,
                Optional.of(IntStream.range(0, AddressReport.MAX_GOSSIP_PEERS)
                        .mapToObj(number -> address.replaceFirst("..$", "%02x".formatted(number)))
                        .collect(Collectors.toSet())));
    }
}
