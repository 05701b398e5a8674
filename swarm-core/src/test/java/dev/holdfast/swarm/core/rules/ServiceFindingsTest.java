package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.ServiceFindings;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the findings (problems shown to the operator) about services, nodes and overlay networks. The agent runs on
 * host 1 of three managers, beside the only task of the service "web".
 */
class ServiceFindingsTest {

    private final RecoveryFixture host = new RecoveryFixture();

    private void scaleWebToTwoReplicas() {
        host.web = RecoveryFixture.webService().replicas(2).build();
    }

    private void listHost3AsDown() {
        host.withReachableManagers(2, 3);
    }

    /** Lets the time pass, and returns the code and the subject of each finding. */
    private List<String> findingsAfterSeconds(int seconds) {
        return ServiceFindings.of(host.builder.runSeconds(seconds).world()).stream()
                .map(finding -> (finding.code().label() + " " + finding.subject()).strip())
                .toList();
    }

    @Test
    void reportsNothingInHealthyCluster() {
        assertThat(findingsAfterSeconds(20)).isEmpty();
    }

    @Test
    void reportsMissingReplica() {
        scaleWebToTwoReplicas();
        assertThat(findingsAfterSeconds(0)).containsExactly("services-not-whole web");
    }

    @Test
    void reportsMissingReplicaAndClosedGossipPortSeparately() {
        scaleWebToTwoReplicas();
        host.gossipPortOpen = false;
        assertThat(findingsAfterSeconds(0)).containsExactly("services-not-whole web", "network-broken host1");
    }

    @Test
    void reportsNothingWithoutLeader() {
        scaleWebToTwoReplicas();
        host.builder.withDocker(SwarmState.NO_LEADER);
        assertThat(findingsAfterSeconds(0)).isEmpty();
    }

    @Test
    void toleratesBriefFailureToListServices() {
        host.builder.stub(new Query.ListServices(), new ApiReply.Refused<>(500, ""));
        assertThat(findingsAfterSeconds(50)).isEmpty();
    }

    @Test
    void reportsFailureToListServicesAfterOneMinute() {
        host.builder.stub(new Query.ListServices(), new ApiReply.Refused<>(500, ""));
        assertThat(findingsAfterSeconds(60)).containsExactly("services-not-whole swarm");
    }

    @Test
    void toleratesBrieflyClosedGossipPortOnWorker() {
        host.builder.withDocker(SwarmState.WORKER);
        host.gossipPortOpen = false;
        assertThat(findingsAfterSeconds(29)).isEmpty();
    }

    @Test
    void reportsClosedGossipPortOnWorkerAfterThirtySeconds() {
        host.builder.withDocker(SwarmState.WORKER);
        host.gossipPortOpen = false;
        assertThat(findingsAfterSeconds(30)).containsExactly("network-broken");
    }

    @Test
    void reportsNothingOnHealthyWorker() {
        host.builder.withDocker(SwarmState.WORKER);
        assertThat(findingsAfterSeconds(30)).isEmpty();
    }

    @Test
    void reportsNodeThatIsDown() {
        listHost3AsDown();
        host.reachableNodes = Set.of("m2");
        assertThat(findingsAfterSeconds(20)).containsExactly("node-down host3");
    }

    @Test
    void reportsBrokenNetworkIfDownNodeIsStillReachable() {
        listHost3AsDown();
        assertThat(findingsAfterSeconds(20)).containsExactly("node-down host3", "network-broken host3");
    }

    @Test
    void clearsFindingsWhenNodeReturns() {
        listHost3AsDown();
        host.runSeconds(20).withReachableManagers(3);
        assertThat(findingsAfterSeconds(0)).isEmpty();
    }

    @Test
    void reportsBrokenNetworkIfReadyNodeIsUnreachable() {
        host.reachableNodes = Set.of("m2");
        assertThat(findingsAfterSeconds(20)).containsExactly("network-broken host3");
    }

    @Test
    void reportsPausedContainer() {
        TaskContainer paused = new TaskContainer("c1", "t1", "web", "web", "m1", true);
        host.builder.stub(new Query.ListTaskContainers(), new ApiReply.Ok<>(List.of(paused)));
        assertThat(findingsAfterSeconds(0)).containsExactly("service-unreached web");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # constraint, port of db (web has 80), ingress mode, this host is VRRP MASTER, pattern of the finding
            node.id!=none, 81, false, true,  port 81 of db answers only on host3
            node.id!=none, 81, false, false, ^$
            node.id!=none, 80, false, true,  ^$
            node.id!=none, 81, true,  true,  ^$
            node.id==m3,   81, false, true,  ^$
            """)
    void reportsOnMasterIfHostModePortIsServedOnlyElsewhere(
            String constraint, int port, boolean ingress, boolean master, String text) {
        List<SwarmService> services =
                List.of(service("web", 80, ingress, constraint), service("db", port, ingress, constraint));
        host.tasks.add(new TaskBuilder("d", "db").nodeId("m3").build());
        host.builder
                .apply(new Observation.MastershipChanged(master))
                .stub(new Query.ListServices(), new ApiReply.Ok<>(new Workload(services, host.tasks, true)));
        assertThat(ServiceFindings.of(host.builder.world()).stream()
                        .map(Finding::text)
                        .collect(Collectors.joining()))
                .containsPattern(text);
    }

    @Test
    void marksPortsAndNetworksAsUncheckedAfterNodesChange() {
        assertThat(host.withReachableManagers(2).runSeconds(14).health().notChecked())
                .singleElement()
                .asString()
                .contains("ports and networks");
        assertThat(host.runSeconds(1).health().notChecked()).isEmpty();
    }

    private static SwarmService service(String name, int port, boolean ingress, String constraint) {
        return new ServiceBuilder(name)
                .ports(List.of(new SwarmService.PublishedPort("tcp", port, ingress)))
                .constraints(constraint)
                .build();
    }
}
