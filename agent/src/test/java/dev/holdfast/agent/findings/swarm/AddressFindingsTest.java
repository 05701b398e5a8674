package dev.holdfast.agent.findings.swarm;

import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.FIT;
import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.OUTDONE;
import static dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness.UNFIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.address.AddressFixture;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmService.PublishedPort;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the findings about VIPs and ports agree with the ratings, which follow from the same measurements. */
class AddressFindingsTest extends AddressFixture {
    /** Returns a ready container on the host's network. */
    private static Claimant onHostNetwork(String service, String taskId, String label, boolean labelFromImage) {
        return new Claimant(
                service,
                service,
                Optional.of(taskId),
                Optional.of(label),
                labelFromImage,
                /* essential= */ true,
                State.READY,
                /* isolated= */ false,
                List.of());
    }

    static Stream<Arguments> portBindings() {
        String hostAddress = "10.0.0.61";
        return Stream.of(
                // No port is reachable at the VIP.
                Arguments.of(List.of(binding(hostAddress, 80)), UNFIT),
                Arguments.of(List.of(binding("127.0.0.1", 80)), UNFIT),
                Arguments.of(List.of(binding("::", 80)), UNFIT),
                Arguments.of(List.of(), UNFIT),
                // Port 80 is reachable, but the main port (the lowest that is not on loopback) is not.
                Arguments.of(List.of(binding(hostAddress, 53), binding("0.0.0.0", 80)), OUTDONE),
                // An explicit binding to the VIP always suffices.
                Arguments.of(List.of(binding(VIP, 80)), FIT),
                Arguments.of(List.of(binding(hostAddress, 22), binding(VIP, 80)), FIT),
                // The main port is on the wildcard address.
                Arguments.of(List.of(binding("127.0.0.1", 22), binding("0.0.0.0", 80)), FIT),
                Arguments.of(List.of(binding("0.0.0.0", 80), binding(hostAddress, 9100)), FIT));
    }

    private static List<FindingCode> addressFindings(Node node) {
        return AddressFindings.of(node.builder.world()).stream()
                .map(Finding::code)
                .toList();
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVICE", "SHARED"})
    void reportsNothingWhileEveryHostServesTheClaimedVip(Kind addressKind) {
        claimVipOnAllHosts(addressKind);
        assertThat(addressFindings(a)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {ServiceBuilder.GLOBAL, 2})
    void downgradesWithoutWarningIfHostHasNoTask(int replicas) {
        deployWeb(
                replicas,
                /* ingress= */ false,
                Map.of(),
                webTaskOn("m2").build(),
                webTaskOn("m3").build());
        a.openPorts = NO_PORTS;
        assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, FIT);
        assertThat(addressFindings(a)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {80, 443})
    void ignoresAllOtherPortsWhileThereIsAWebServer(int webPort) {
        int[] lowPorts = IntStream.rangeClosed(53, 53 + AddressReport.MAX_PORTS).toArray();
        SwarmService dns = inHostMode("dns", ServiceBuilder.GLOBAL, lowPorts).build();
        a.openPorts = NO_PORTS;
        b.openPorts = Set.of(webPort);
        c.openPorts = Set.of(53);

        deploy(List.of(dns, inHostMode("web", 1, webPort).build()));
        assertThat(runSeconds(STEADY_STATE_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
        assertThat(addressFindings(a)).isEmpty();

        deploy(List.of(dns, inHostMode("web", 0, webPort).build()));
        assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, OUTDONE, FIT);
    }

    @Test
    void learnsPortsFromPeersAfterRestartWithoutLeader() {
        runOnlyProxyOnB();
        runSeconds(STARTUP_SECONDS);
        a.builder.withDocker(SwarmState.NO_LEADER);
        runSeconds(PROPAGATION_SECONDS);
        b.builder.restartAgent();
        c.builder.restartAgent();

        assertThat(runSeconds(STARTUP_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
        runSeconds(STEADY_STATE_SECONDS);
        assertThat(addressFindings(a)).isEmpty();
    }

    @Test
    void handsOverBeforeUpdateStopsUnlabeledTask() {
        List<SwarmService> web =
                List.of(inHostMode("web", ServiceBuilder.GLOBAL, 80).updating().build());
        SwarmTask replacement = new TaskBuilder("new", "web")
                .nodeId("m1")
                .state(TaskState.READY)
                .build();
        deploy(
                web,
                webTaskOn("m1").desired(TaskState.SHUTDOWN).build(),
                replacement,
                webTaskOn("m3").build());
        assertThat(runSeconds(1)).containsExactly(OUTDONE, FIT, FIT);
        moveVipTo(b);
        runSeconds(WARNING_SECONDS);
        assertThat(addressFindings(a)).isEmpty();

        // The worker learns from the manager that its task is next. The manager becomes FIT without the recovery delay,
        // because it is now better than the MASTER.
        deploy(
                web,
                webTaskOn("m2").desired(TaskState.SHUTDOWN).build(),
                webTaskOn("m3").build());
        assertThat(runSeconds(1)).containsExactly(FIT, OUTDONE, FIT);
        assertThat(b.assessment().lastHandover()).isPresent();
    }

    @ParameterizedTest
    @CsvSource({"SERVICE, UNFIT", "SHARED, FIT"})
    void keepsOnlySharedVipWhenNoContainerRuns(Kind addressKind, Fitness expected) {
        claimVipOnAllHosts(addressKind);
        nodes.forEach(Node::removeContainers);
        assertThat(runSeconds(PROPAGATION_SECONDS)).containsOnly(expected);
        assertThat(addressFindings(b)).containsExactly(FindingCode.VIP_NOT_SERVED);
    }

    @Test
    void keepsHostAsLastResortIfDockerOrPortIsUnreachable() {
        claimVipOnAllHosts(Kind.SERVICE);
        a.openPorts = NO_PORTS;
        b.builder.stub(new Query.ListClaimants(), new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, ""));
        assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, OUTDONE, FIT);
        assertThat(a.assessment().lastHandover()).isPresent();
        assertThat(addressFindings(a)).containsExactly(FindingCode.PORTS_UNREACHABLE);
    }

    @Test
    void countsContainersOfAllServicesWithTheLabel() {
        kind = Kind.SERVICE;
        a.setContainers(container("dns1", Optional.of("a"), State.READY, PORT_80));
        b.setContainers(container("dns2", Optional.of("b"), State.READY, PORT_80));
        c.setContainers(onHostNetwork("dns3", "c", VIP, /* labelFromImage= */ false));
        assertThat(runSeconds(STARTUP_SECONDS)).containsOnly(FIT);
        assertThat(addressFindings(a)).isEmpty();

        a.removeContainers();
        assertThat(runSeconds(1)).containsExactly(UNFIT, FIT, FIT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void warnsIfServicesWithSameVipPublishDifferentPorts(boolean tcp) {
        claimVipOnAllHosts(Kind.SERVICE);
        var port53 = new Claimant.Binding(InetAddress.ofLiteral("0.0.0.0"), 53, tcp);
        c.setContainers(container("dns", Optional.empty(), State.READY, List.of(port53)));

        assertThat(runSeconds(STARTUP_SECONDS)).containsOnly(FIT);
        assertThat(AddressFindings.of(a.builder.world()))
                .extracting(Finding::key, Finding::text, Finding::remedy)
                .containsExactly(
                        tuple(
                                "vip-claimed-twice/" + VIP,
                                "dns and web claim VIP 10.0.0.70 but publish different ports. Clients can reach only the services that run on the host that owns the VIP.",
                                List.of(
                                        "Publish the same ports on all of these services, or give each one its own VIP in its holdfast.address label.")));
    }

    @ParameterizedTest
    @CsvSource({
        // label (on the service, or on its containers), value, ingress, finding
        "holdfast.address, 10.0.0.70, false, VIP_LABEL_MISPLACED",
        "container:holdfast.address, 10.0.0.70, true, VIP_PORT_NOT_PUBLISHED",
        "container:holdfast.address, 10.0.0.1, false, VIP_NOT_ALLOWED",
        "container:holdfast.address, 10.0.0.70/24, false, VIP_NOT_ALLOWED"
    })
    void reportsMisconfiguredLabelWithoutMovingVip(String key, String value, boolean ingress, FindingCode expected) {
        claimVipOnAllHosts(Kind.SERVICE);
        deployWeb(/* replicas= */ 1, ingress, Map.of(key, value));
        assertThat(runSeconds(WARNING_SECONDS + PROPAGATION_SECONDS)).containsExactly(FIT, FIT, FIT);
        assertThat(addressFindings(a)).containsExactly(expected);
    }

    @Test
    void ignoresClaimOnVipThatIsNotAllowed() {
        b.setContainers(webContainer(/* taskId= */ "b", State.READY));
        assertThat(runSeconds(WARNING_SECONDS + PROPAGATION_SECONDS)).containsExactly(FIT, FIT, FIT);
        assertThat(addressFindings(b)).containsExactly(FindingCode.VIP_NOT_ALLOWED);
    }

    @Test
    void reportsHealthCheckFailingOnAllHostsButNotPendingCheck() {
        claimVipOnAllHosts(Kind.SERVICE);
        nodes.forEach(node -> node.setContainers(webContainer(node.name, State.STARTING)));
        runSeconds(30);
        assertThat(addressFindings(a)).isEmpty();
        nodes.forEach(node -> node.setContainers(webContainer(node.name, State.UNHEALTHY)));
        runSeconds(2);
        assertThat(AddressFindings.of(a.builder.world()))
                .singleElement()
                .extracting(Finding::text)
                .asString()
                .contains("health check of web");
    }

    @ParameterizedTest
    @MethodSource("portBindings")
    void requiresMainPortToBePublishedOnVip(List<Claimant.Binding> published, Fitness expected) {
        claimVipOnAllHosts(Kind.SERVICE);
        a.setContainers(container("web", Optional.of("a"), State.READY, published));
        assertThat(runSeconds(30)).containsExactly(expected, FIT, FIT);
        boolean ready = expected == FIT;
        assertThat(ServiceAddress.listAll(b.builder.world()).getFirst().ready().contains("a"))
                .isEqualTo(ready);
        assertThat(addressFindings(a)).isEqualTo(ready ? List.of() : List.of(FindingCode.VIP_PORT_NOT_PUBLISHED));
    }

    @Test
    void ignoresLabelInheritedFromImage() {
        claimVipOnAllHosts(Kind.SERVICE);
        a.setContainers(onHostNetwork("web", "a", VIP + ",10.0.0.1", /* labelFromImage= */ true));
        assertThat(runSeconds(1)).containsExactly(UNFIT, FIT, FIT);
        assertThat(addressFindings(a)).containsExactly(FindingCode.VIP_LABEL_MISPLACED);
    }

    /** Tests a proxy without a label on the worker {@code b}, in a Swarm whose services publish no web port. */
    @Nested
    class WithStandaloneProxy {
        private final Claimant running = proxy(State.READY, /* essential= */ true, PORT_80);
        private final Claimant crashed = proxy(State.DOWN, /* essential= */ true, List.of());

        private static Claimant proxy(State state, boolean essential, List<Claimant.Binding> bindings) {
            return new Claimant(
                    "traefik",
                    "traefik",
                    Optional.empty(),
                    Optional.empty(),
                    /* inherited= */ false,
                    essential,
                    state,
                    /* isolated= */ true,
                    bindings);
        }

        private void run(Node node, Claimant container) {
            node.setContainers(container);
            node.openPorts = container.bindings().isEmpty() ? NO_PORTS : Set.of(80);
        }

        private void remove(Node node) {
            node.removeContainers();
            node.openPorts = NO_PORTS;
        }

        private List<FindingCode> allFindings() {
            return nodes.stream()
                    .flatMap(node -> addressFindings(node).stream())
                    .toList();
        }

        @BeforeEach
        void removeWebService() {
            deploy(List.of());
            nodes.forEach(this::remove);
            runSeconds(STEADY_STATE_SECONDS);
        }

        @ParameterizedTest
        @ValueSource(booleans = {true, false})
        void followsProxyWithOrWithoutLeader(boolean hasLeader) {
            if (!hasLeader) {
                a.builder.withDocker(SwarmState.NO_LEADER);
            }
            run(b, running);

            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
            assertThat(a.assessment().lastHandover()).isPresent();
            assertThat(allFindings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({
            // address, port, TCP, essential
            "127.0.0.1, 80, true, true",
            "10.0.0.62, 80, true, true",
            "10.0.0.70, 80, true, true",
            "::, 80, true, true",
            "0.0.0.0, 443, false, true",
            "0.0.0.0, 8080, true, true",
            "0.0.0.0, 80, true, false"
        })
        void neitherFollowsNorReportsOtherContainers(String address, int port, boolean tcp, boolean essential) {
            run(
                    b,
                    proxy(
                            State.READY,
                            essential,
                            List.of(new Claimant.Binding(InetAddress.ofLiteral(address), port, tcp))));
            assertThat(runSeconds(WARNING_SECONDS)).containsOnly(FIT);

            run(b, crashed);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(allFindings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({"10.0.0.61, true", "0.0.0.0, false"})
        void doesNotMistakeAnotherContainerForTheProxy(String address, boolean essential) {
            run(a, proxy(State.READY, essential, List.of(binding(address, 80))));
            run(b, running);

            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
        }

        @Test
        void prefersServiceThatPublishesAWebPort() {
            deploy(List.of(inHostMode("web", 1, 443).build()));
            c.openPorts = Set.of(443);
            run(b, running);
            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, OUTDONE, FIT);

            run(b, crashed);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(allFindings()).isEmpty();
        }

        @Test
        void ignoresOtherPortsUntilProxyHasBeenGoneForAMinute() {
            deploy(List.of(inHostMode("dns", ServiceBuilder.GLOBAL, 53).build()));
            c.openPorts = Set.of(53);
            run(b, running);
            runSeconds(WARNING_SECONDS);
            moveVipTo(b);
            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);

            remove(b);
            for (int second = 0; second < STEADY_STATE_SECONDS - PROPAGATION_SECONDS; second++) {
                assertThat(runSeconds(1).get(1)).isEqualTo(FIT);
                assertThat(allFindings()).isEmpty();
            }
            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, OUTDONE, FIT);
        }

        @Test
        void reportsProxyOnlyOnceItHasStoppedOnEveryHost() {
            run(a, running);
            run(b, running);
            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(FIT, FIT, OUTDONE);

            run(a, crashed);
            assertThat(runSeconds(WARNING_SECONDS)).containsExactly(OUTDONE, FIT, OUTDONE);
            assertThat(allFindings()).isEmpty();

            run(b, crashed);
            runSeconds(10 * STEADY_STATE_SECONDS);
            assertThat(allFindings()).containsExactly(FindingCode.PROXY_STOPPED, FindingCode.PROXY_STOPPED);
            assertThat(AddressFindings.of(b.builder.world()).getFirst().text())
                    .isEqualTo("The proxy container traefik has stopped on b. It published port 80 or 443, and no other"
                            + " container or service does, so clients cannot reach your sites at the VIP.");

            run(a, running);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(allFindings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({"READY, true", "STOPPING, false"})
        void remembersAcrossARebootWhetherSomeoneStoppedTheProxy(State lastState, boolean reported) {
            run(b, running);
            runSeconds(PROPAGATION_SECONDS);
            run(b, proxy(lastState, /* essential= */ true, PORT_80));
            runSeconds(PROPAGATION_SECONDS);

            b.builder.restartAgent();
            b.builder.stub(new Query.ListClaimants(), new ApiReply.NotSent<>());
            runSeconds(PROPAGATION_SECONDS);
            run(b, crashed);
            runSeconds(2 * STEADY_STATE_SECONDS);

            assertThat(allFindings()).isEqualTo(reported ? List.of(FindingCode.PROXY_STOPPED) : List.of());
        }

        @Test
        void ignoresProxyIfNoVipTracksTheSwarm() {
            kind = Kind.SERVICE;
            run(b, running);
            runSeconds(WARNING_SECONDS);
            assertThat(a.builder.world().addressTracking().comparedPorts()).isEmpty();

            run(b, crashed);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(allFindings()).doesNotContain(FindingCode.PROXY_STOPPED);
        }
    }

    /** Tests the ratings and the findings about services, which follow from the same measurements. */
    @Nested
    class WithRoutingMesh {
        private static final int DOWN_SECONDS = 23;
        private static final int OVERLAY_SECONDS = 4;

        @BeforeEach
        void deployWithIngressPort() {
            startTask();
            runSeconds(STEADY_STATE_SECONDS);
            assertThat(findings()).isEmpty();
        }

        private void startTask() {
            deploy(
                    List.of(new ServiceBuilder("web")
                            .replicas(1)
                            .ports(List.of(new PublishedPort("tcp", 80, true)))
                            .build()),
                    webTaskOn("m2").updatedAt(a.builder.world().now().wall()).build());
        }

        private List<String> findings() {
            return RootCauses.group(ServiceFindings.of(a.builder.world(), "a")).stream()
                    .map(finding -> finding.severity().label() + ": " + finding.text()
                            + finding.remedy().stream()
                                    .limit(1)
                                    .map(line -> " | " + line)
                                    .collect(Collectors.joining()))
                    .toList();
        }

        private List<FindingCode> codes() {
            return ServiceFindings.of(a.builder.world(), "a").stream()
                    .map(Finding::code)
                    .toList();
        }

        @Test
        void downgradesHostWhoseFirewallRulesAreMissing() {
            a.firewallRulesMissing = true;

            assertThat(runSeconds(3)).containsExactly(OUTDONE, FIT, FIT);
            assertThat(a.assessment().explanation()).isEqualTo("Docker's firewall rules are missing for port 80");
            assertThat(findings())
                    .containsExactly("error: Docker's firewall rules are missing on host1."
                            + " Port 80 of web on host1 accepts connections, but forwards none."
                            + " | sudo holdfast doctor   # on host1; continue only if Docker would start again");
        }

        @Test
        void reportsPortThatStopsAnsweringWhileAnotherStillAnswers() {
            deploy(
                    List.of(inHostMode("web", 1, 80, 443).build()),
                    webTaskOn("m2").build());
            runSeconds(STEADY_STATE_SECONDS);
            b.openPorts = Set.of(443);

            runSeconds(STEADY_STATE_SECONDS);
            assertThat(codes()).contains(FindingCode.SERVICE_UNREACHABLE).doesNotContain(FindingCode.PORT_UNUSED);
        }

        @Test
        void reportsUnusedTcpPortOfUdpServiceOnlyAsNote() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);
            List<PublishedPort> ports =
                    List.of(new PublishedPort("tcp", 443, true), new PublishedPort("udp", 443, true));
            deploy(
                    List.of(new ServiceBuilder("web").ports(ports).build()),
                    webTaskOn("m2").build());

            runSeconds(3 * STEADY_STATE_SECONDS);
            assertThat(codes()).containsExactly(FindingCode.PORT_UNUSED);
        }

        @ParameterizedTest
        @CsvSource({"m1, 1", "m3, 2"})
        void missingFirewallRulesExplainOnlyFailuresOnSameHost(String node, int causes) {
            SwarmService web = new ServiceBuilder("web")
                    .ports(List.of(new PublishedPort("tcp", 80, true)))
                    .build();
            deploy(
                    List.of(web, inHostMode("api", 1, 443).build()),
                    webTaskOn("m2").build(),
                    new TaskBuilder("api", "api").nodeId(node).build());
            nodes.forEach(each -> each.openPorts = Set.of(80));
            a.firewallRulesMissing = true;

            runSeconds(3 * STEADY_STATE_SECONDS);
            assertThat(codes()).contains(FindingCode.SERVICE_UNREACHABLE);
            assertThat(findings()).filteredOn(text -> text.startsWith("error")).hasSize(causes);
        }

        @Test
        void doesNotFailOverIfAllHostsLackFirewallRules() {
            nodes.forEach(node -> node.firewallRulesMissing = true);

            for (int i = 0; i < STEADY_STATE_SECONDS; i++) {
                assertThat(runSeconds(1)).containsOnly(FIT);
            }
            assertThat(codes()).hasSize(3).containsOnly(FindingCode.DOCKER_RULES_MISSING);
        }

        @Test
        void reportsBrokenForwardingOnAllHostsWithoutFailingOver() {
            nodes.forEach(node -> {
                node.openPorts = NO_PORTS;
                node.whenClosed = PortOutcome.SILENT;
            });

            runSeconds(PROPAGATION_SECONDS);
            assertThat(codes()).containsExactly(FindingCode.SERVICE_STARTING);
            assertThat(runSeconds(DOWN_SECONDS)).containsOnly(FIT);
            assertThat(findings())
                    .containsExactly(
                            "error: Connections to web fail on every host."
                                    + " Port 80 of web on host1 does not answer. Port 80 of web on host2 does not answer."
                                    + " Port 80 of web on host3 does not answer. | sudo sysctl net.ipv4.ip_forward   # on each affected host; must be 1");

            nodes.forEach(node -> node.openPorts = ALL_PORTS);
            runSeconds(PROPAGATION_SECONDS);
            assertThat(findings()).isEmpty();
        }

        @Test
        void givesNewTaskTwoMinutesToListen() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);
            startTask();

            runSeconds(119);
            assertThat(codes()).containsExactly(FindingCode.SERVICE_STARTING);
            runSeconds(1);
            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void givesNoStartupGraceToTaskThatHasAlreadyListened() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);

            runSeconds(DOWN_SECONDS);

            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void reportsUnusedPortAsNoteWhileAnotherPortAnswers() {
            nodes.forEach(node -> node.openPorts = Set.of(80));
            deployWeb(
                    /* replicas= */ 1,
                    /* ingress= */ true,
                    Map.of(),
                    webTaskOn("m2").build());

            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsOnly(FIT);
            assertThat(findings())
                    .containsExactly(
                            "note: web publishes a port on which it does not listen. Port 443 refuses connections, while another port answers."
                                    + " | If the port is not needed, remove it from the stack file and redeploy.");

            nodes.forEach(node -> node.openPorts = NO_PORTS);
            runSeconds(DOWN_SECONDS);
            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void ignoresPortOfServiceThatIsScaledToZero() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);
            deployWeb(/* replicas= */ 0, /* ingress= */ true, Map.of());

            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsOnly(FIT);
            assertThat(findings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({"2, true", "4, true", "10, false", "19, false"})
        void downgradesHostThatFailsManyConnectionsForAMinute(int failsOneIn, boolean isFault) {
            for (int second = 0; second < 70; second++) {
                a.whenOpen = second % failsOneIn == 0 ? PortOutcome.LOSSY : PortOutcome.OPEN;
                runSeconds(1);
                assertThat(second >= 60 || a.fitness() == FIT).isTrue();
            }

            assertThat(a.fitness()).isEqualTo(isFault ? OUTDONE : FIT);
            assertThat(findings())
                    .isEqualTo(
                            isFault
                                    ? List.of(
                                            "error: Connections to web fail on host1. Port 80 of web on host1 fails many connections."
                                                    + " | sudo docker ps --all --filter name=web")
                                    : List.of());
        }

        @Test
        void blamesOnlyTheHostWhoseLinkLosesPackets() {
            a.lossyLink = true;
            a.whenOpen = PortOutcome.LOSSY;

            assertThat(runSeconds(70)).containsExactly(OUTDONE, FIT, FIT);
            assertThat(findings())
                    .containsExactly(
                            "error: Connections to web fail on host1. Port 80 of web on host1 fails many connections."
                                    + " | sudo docker ps --all --filter name=web");
        }

        @Test
        void reportsUnreachableServiceWhoseTasksKeepRestarting() {
            nodes.forEach(node -> node.openPorts = NO_PORTS);

            for (int minute = 0; minute < 5; minute++) {
                startTask();
                runSeconds(61);
            }

            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void doesNotFailOverIfAllHostsFailManyConnections() {
            a.whenOpen = PortOutcome.LOSSY;
            runSeconds(10);
            nodes.forEach(node -> node.whenOpen = PortOutcome.LOSSY);

            for (int i = 0; i < 2 * STEADY_STATE_SECONDS; i++) {
                assertThat(runSeconds(1)).containsOnly(FIT);
            }
            assertThat(codes()).containsExactly(FindingCode.SERVICE_UNREACHABLE);
        }

        @Test
        void downgradesHostThatLosesOverlayPackets() {
            a.overlay = OverlayOutcome.LOST;

            assertThat(runSeconds(OVERLAY_SECONDS)).containsExactly(OUTDONE, FIT, FIT);
            assertThat(findings())
                    .containsExactly(
                            "error: Overlay packets to or from host1 are being dropped."
                                    + " Overlay packets between a and b are lost. Overlay packets between a and c are lost. They use UDP port 4789."
                                    + " | sudo holdfast doctor   # on host1; prints the firewall command that allows the traffic");

            a.overlay = OverlayOutcome.UNTESTED;
            assertThat(runSeconds(OVERLAY_SECONDS))
                    .as("a missed test does not clear the fault")
                    .containsExactly(OUTDONE, FIT, FIT);

            a.overlay = OverlayOutcome.ARRIVES;
            assertThat(runSeconds(OVERLAY_SECONDS)).containsOnly(FIT);
            assertThat(findings()).isEmpty();
        }

        @Test
        void keepsVipIfAnotherHostLosesOverlayPackets() {
            c.overlay = OverlayOutcome.LOST;

            for (int i = 0; i < OVERLAY_SECONDS; i++) {
                assertThat(runSeconds(1)).startsWith(FIT, FIT);
            }
            assertThat(c.fitness()).isEqualTo(OUTDONE);
        }

        @Test
        void doesNotFailOverIfOverlayFailsBetweenAllHosts() {
            b.overlay = OverlayOutcome.LOST;
            a.overlay = OverlayOutcome.LOST;

            for (int i = 0; i < OVERLAY_SECONDS; i++) {
                assertThat(runSeconds(1)).containsOnly(FIT);
            }
            assertThat(codes()).containsOnly(FindingCode.OVERLAY_PACKETS_LOST);
        }

        @Test
        void keepsVipOnOnlyServingHostEvenIfItLosesOverlayPackets() {
            a.overlay = OverlayOutcome.LOST;
            b.openPorts = NO_PORTS;
            c.openPorts = NO_PORTS;

            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsExactly(FIT, OUTDONE, OUTDONE);
            assertThat(a.assessment().lastHandover()).isEmpty();
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void reportsLostLargePacketsUnlessNetworkHasCustomMtu(boolean ownMtu) {
            networks = List.of(
                    new OverlayNetwork("ingress", /* ingress= */ true, List.of(), ownMtu, /* encrypted= */ false));
            a.overlay = OverlayOutcome.LARGE_LOST;

            assertThat(runSeconds(OVERLAY_SECONDS)).containsOnly(FIT);
            assertThat(codes()).isEqualTo(ownMtu ? List.of() : List.of(FindingCode.OVERLAY_PACKETS_LOST));
        }

        @Test
        void ignoresOverlayThatNoServiceUses() {
            deploy(List.of());
            runSeconds(PROPAGATION_SECONDS);
            a.overlay = OverlayOutcome.LOST;

            assertThat(runSeconds(STEADY_STATE_SECONDS)).containsOnly(FIT);
            assertThat(findings()).isEmpty();
        }

        @Test
        void reportsOverlappingSubnetAsCauseOfUnreachablePorts() {
            networks = List.of(new OverlayNetwork(
                    "ingress",
                    true,
                    List.of(Subnet.parse("10.0.0.0/24").orElseThrow()),
                    false,
                    /* encrypted= */ false));
            a.builder.stub(
                    new Query.ListLocalSubnets(),
                    List.of(Subnet.parse("10.0.0.61/24").orElseThrow()));
            nodes.forEach(node -> node.openPorts = NO_PORTS);
            // The overlap misroutes the replies, so the ports are silent.
            nodes.forEach(node -> node.whenClosed = PortOutcome.SILENT);

            runSeconds(STEADY_STATE_SECONDS);

            assertThat(findings())
                    .containsExactly("error: Docker network ingress (10.0.0.0/24) overlaps with the hosts' own network."
                            + " Clients in that address range cannot use ports that are published through the ingress routing mesh."
                            + " | sudo docker service update --publish-rm 80/tcp web");
        }
    }
}
