package dev.holdfast.agent.findings.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.rules.RecoveryFixture;
import dev.holdfast.swarm.core.rules.RuleFixtures;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Tests the findings (problems shown to the operator) about services, nodes and overlay networks. The agent runs
 * on host 1 of three managers, beside the only task of the service "web". Initially all is healthy, and the
 * nodes m2 and m3 are <em>reachable</em>: their gossip port, which overlay networks need, accepts connections.
 *
 * <p>A finding is written as its code and its subject. The code {@code service-degraded} means that tasks are
 * missing or cannot be listed, and {@code service-unreachable} that a task exists but does not serve clients.
 */
class ServiceFindingsTest {
    /** The checks of ports and networks pause for this long after a change of the nodes. */
    private static final int SETTLE_SECONDS = 15;

    private static final int AFTER_SETTLING = SETTLE_SECONDS + 5;
    private static final int SERVICE_LIST_TIMEOUT_SECONDS = 60;
    private static final int GOSSIP_PORT_TIMEOUT_SECONDS = 30;
    private static final String ANY_NODE = "node.id!=none";

    private final RecoveryFixture host = new RecoveryFixture();

    private void scaleWebToTwoReplicas() {
        host.web = RecoveryFixture.webService().replicas(2).build();
    }

    private void listHost3AsDown() {
        host.withReachableManagers(/* reachable= */ 2, /* total= */ 3);
    }

    /** Lets the time pass, and returns the code and the subject of each finding. */
    private List<String> findingsAfterSeconds(int seconds) {
        return ServiceFindings.of(host.builder.runSeconds(seconds).world(), "m1").stream()
                .map(finding -> (finding.code().label() + " " + finding.subject()).strip())
                .toList();
    }

    @Test
    void reportsNothingInHealthyCluster() {
        assertThat(findingsAfterSeconds(AFTER_SETTLING)).isEmpty();
    }

    @Test
    void reportsMissingReplica() {
        scaleWebToTwoReplicas();
        assertThat(findingsAfterSeconds(0)).containsExactly("service-degraded web");
    }

    @Test
    void recommendsDockerRestartForAPortThatStaysAllocated() {
        scaleWebToTwoReplicas();
        host.tasks.add(new TaskBuilder("f", "web")
                .slot(2)
                .nodeId("m3")
                .state(TaskState.FAILED)
                .error(SwarmTask.PORT_ALLOCATED)
                .build());

        assertThat(ServiceFindings.of(host.builder.runSeconds(0).world(), "m1"))
                .flatMap(Finding::remedy)
                .containsExactly(
                        "sudo docker service ps --no-trunc web",
                        "sudo holdfast doctor   # where it fails; continue only if Docker would start again",
                        "sudo systemctl restart docker   # where it fails, if docker ps shows nothing with that port");
    }

    @Test
    void doesNotWaitForThePortOfAServiceThatHasLostTasks() {
        host.builder.stub(new Query.ProbeServicePorts(), Map.of());
        assertThat(findingsAfterSeconds(120)).containsExactly("service-starting web");

        scaleWebToTwoReplicas();
        assertThat(findingsAfterSeconds(AFTER_SETTLING)).containsExactly("service-degraded web");
    }

    @Test
    void reportsMissingReplicaAndClosedGossipPortSeparately() {
        scaleWebToTwoReplicas();
        host.gossipPortOpen = false;
        assertThat(findingsAfterSeconds(0)).containsExactly("service-degraded web", "overlay-broken host1");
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
        assertThat(findingsAfterSeconds(SERVICE_LIST_TIMEOUT_SECONDS - 10)).isEmpty();
    }

    @Test
    void reportsFailureToListServicesAfterOneMinute() {
        host.builder.stub(new Query.ListServices(), new ApiReply.Refused<>(500, ""));
        assertThat(findingsAfterSeconds(SERVICE_LIST_TIMEOUT_SECONDS)).containsExactly("service-degraded swarm");
    }

    @Test
    void toleratesBrieflyClosedGossipPortOnWorker() {
        host.builder.withDocker(SwarmState.WORKER);
        host.gossipPortOpen = false;
        assertThat(findingsAfterSeconds(GOSSIP_PORT_TIMEOUT_SECONDS - 1)).isEmpty();
    }

    @Test
    void reportsClosedGossipPortOnWorkerAfterThirtySeconds() {
        host.builder.withDocker(SwarmState.WORKER);
        host.gossipPortOpen = false;
        assertThat(findingsAfterSeconds(GOSSIP_PORT_TIMEOUT_SECONDS)).containsExactly("overlay-broken m1");
    }

    @Test
    void reportsNothingOnHealthyWorker() {
        host.builder.withDocker(SwarmState.WORKER);
        assertThat(findingsAfterSeconds(GOSSIP_PORT_TIMEOUT_SECONDS)).isEmpty();
    }

    @Test
    void reportsNodeThatIsDown() {
        listHost3AsDown();
        host.reachableNodes = Set.of("m2");
        assertThat(findingsAfterSeconds(AFTER_SETTLING)).containsExactly("node-down host3");
    }

    @Test
    void reportsBrokenNetworkIfDownNodeIsStillReachable() {
        listHost3AsDown();
        assertThat(findingsAfterSeconds(AFTER_SETTLING)).containsExactly("node-down host3", "overlay-broken host3");
    }

    @Test
    void clearsFindingsWhenNodeReturns() {
        listHost3AsDown();
        host.runSeconds(AFTER_SETTLING).withReachableManagers(3);
        assertThat(findingsAfterSeconds(0)).containsExactly("check-pending swarm");
        assertThat(findingsAfterSeconds(SETTLE_SECONDS)).isEmpty();
    }

    @Test
    void reportsBrokenNetworkIfReadyNodeIsUnreachable() {
        host.reachableNodes = Set.of("m2");
        assertThat(findingsAfterSeconds(AFTER_SETTLING)).containsExactly("overlay-broken host3");
    }

    @Test
    void reportsPausedContainer() {
        TaskContainer paused = RuleFixtures.localContainer("web", /* paused= */ true);
        host.builder.stub(new Query.ListTaskContainers(), new ApiReply.Ok<>(List.of(paused)));
        assertThat(findingsAfterSeconds(0)).containsExactly("service-unreachable web");
    }

    /** Clients connect to the VRRP MASTER's VIP, but a host-mode port is open only where its task runs. */
    @Test
    void reportsOnMasterIfHostModePortIsServedOnlyElsewhere() {
        host.builder.becomeMaster();
        deployDbOnHost3(81, /* ingress= */ false, ANY_NODE);
        assertThat(findingsText()).contains("port 81 of db is published only on host3");
    }

    @Test
    void ignoresRemoteHostModePortUnlessMaster() {
        deployDbOnHost3(81, /* ingress= */ false, ANY_NODE);
        assertThat(findingsText()).isEmpty();
    }

    @Test
    void ignoresRemoteHostModePortThatLocalServicePublishesToo() {
        host.builder.becomeMaster();
        deployDbOnHost3(80, /* ingress= */ false, ANY_NODE);
        assertThat(findingsText()).isEmpty();
    }

    @Test
    void ignoresRemoteIngressPort() {
        host.builder.becomeMaster();
        deployDbOnHost3(81, /* ingress= */ true, ANY_NODE);
        assertThat(findingsText()).isEmpty();
    }

    @Test
    void ignoresHostModePortOfServiceConstrainedToOtherNode() {
        host.builder.becomeMaster();
        deployDbOnHost3(81, /* ingress= */ false, "node.id==m3");
        assertThat(findingsText()).isEmpty();
    }

    /** Adds the service "db". The local service "web" gets the same publish mode and constraint, with port 80. */
    private void deployDbOnHost3(int port, boolean ingress, String constraint) {
        List<SwarmService> services =
                List.of(service("web", 80, ingress, constraint), service("db", port, ingress, constraint));
        host.tasks.add(new TaskBuilder("d", "db").nodeId("m3").build());
        Workload workload = new Workload(services, host.tasks, /* includesEndedTasks= */ true);
        host.builder.stub(new Query.ListServices(), new ApiReply.Ok<>(workload));
    }

    private String findingsText() {
        return ServiceFindings.of(host.builder.world(), "m1").stream()
                .filter(Finding::isProblem)
                .map(Finding::text)
                .collect(Collectors.joining());
    }

    @Test
    void reportsMissingChecksAfterNodesChange() {
        host.withReachableManagers(2); // Host 3 is removed.

        assertThat(findingsAfterSeconds(SETTLE_SECONDS - 1)).containsExactly("check-pending swarm");
        assertThat(findingsAfterSeconds(1)).isEmpty();
    }

    private static SwarmService service(String name, int port, boolean ingress, String constraint) {
        return new ServiceBuilder(name)
                .ports(List.of(new SwarmService.PublishedPort("tcp", port, ingress)))
                .constraints(constraint)
                .build();
    }
}
