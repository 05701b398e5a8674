package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.monitoring.status.host.ServiceList.Service;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers when each host last changed its state and which services it ran, so that the {@link ProblemTracker} can
 * tell the transient effects of a reboot or a failure from unrelated errors. Not thread-safe.
 */
final class HostChanges {

    private final Duration settleTime;
    private Map<String, Host> hosts = Map.of();

    /** The latest list of the services. It is kept while no manager reports one. */
    private List<Service> services = List.of();

    private record State(boolean responds, boolean inMaintenance, Optional<SwarmState> docker) {
        static State of(Agent agent) {
            return new State(
                    agent.isResponding(),
                    agent.isInMaintenance(),
                    agent.swarm().flatMap(swarm -> swarm.lastPoll().state()));
        }

        boolean isInService() {
            return responds && !inMaintenance && !docker.equals(Optional.of(SwarmState.DOCKER_DOWN));
        }
    }

    /**
     * What is known about one host.
     *
     * @param services the services that have tasks or data on the host. While the host is out of service or has just
     *     changed, this also includes those that it had before
     * @param affectsAllServices whether services on other hosts may fail because of this one, too
     */
    private record Host(State state, Timestamp changedAt, Set<String> services, boolean affectsAllServices) {}

    /** Creates an instance that allows each change the given time to settle. */
    HostChanges(Duration settleTime) {
        this.settleTime = settleTime;
    }

    /** Records the changes in the report. The first report and a forced recovery count as a change of every host. */
    void update(ClusterReport report, Timestamp now) {
        services = report.serviceList().map(ServiceList::services).orElse(services);
        Map<String, Host> next = new HashMap<>();
        report.agents().forEach(agent -> next.put(agent.name(), advance(agent, report, now)));
        hosts = next;
    }

    /**
     * Returns the host's updated record. A host is <em>disturbed</em> while it is out of service, and for
     * {@link #settleTime} after each change. During that time it keeps its former services, and
     * {@code affectsAllServices} stays set once it has been set.
     */
    private Host advance(Agent agent, ClusterReport report, Timestamp now) {
        State state = State.of(agent);
        // The map is empty only at the first report, where a change of any host may affect all services.
        Host before = hosts.getOrDefault(agent.name(), new Host(state, now, Set.of(), hosts.isEmpty()));
        boolean recovering = report.has(FindingCode.RECOVERY_IN_PROGRESS);
        Timestamp changedAt = recovering || !state.equals(before.state()) ? now : before.changedAt();
        boolean disturbed = !state.isInService() || changedAt.isYoungerThan(settleTime, now);

        Set<String> nodeNames = findNodeNames(agent, report);
        List<Service> own = services.stream()
                .filter(service -> Stream.concat(service.hosts().stream(), service.dataHosts().stream())
                                .anyMatch(nodeNames::contains)
                        // Keep the services that the host had before, because tasks may end shortly before it is seen
                        // to go down.
                        || (before.services().contains(service.name()) && (disturbed || isDown(service))))
                .toList();
        // While a planned absence takes a service down, its clients on any host may crash too.
        boolean isPlanned = agent.isInMaintenance() || agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK);
        boolean affectsAllServices = before.affectsAllServices()
                || recovering
                || report.presence().isMajorityMissing()
                || (isPlanned && own.stream().anyMatch(HostChanges::isDown));
        return new Host(
                state,
                changedAt,
                own.stream().map(Service::name).collect(Collectors.toSet()),
                disturbed && affectsAllServices);
    }

    /**
     * Returns the agent's name and the host names of its nodes, because the Swarm may know a host under another name.
     */
    private static Set<String> findNodeNames(Agent agent, ClusterReport report) {
        Stream<String> inSwarm = report.presence()
                .views()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(agent::hostsNode)
                .flatMap(node -> node.hostname().stream());
        return Stream.concat(Stream.of(agent.name()), inSwarm).collect(Collectors.toSet());
    }

    private static boolean isDown(Service service) {
        return service.state() == ServiceList.State.HOST_DOWN
                || (service.hosts().isEmpty() && service.state() != ServiceList.State.IDLE);
    }

    /** Returns whether the finding may be a transient effect of a recent change. */
    boolean mayExplain(Finding finding, Timestamp now) {
        // A change in the cluster never explains a fault of a single agent, such as an invalid configuration file.
        return finding.code().scope() != FindingCode.Scope.HOST
                && hosts.entrySet().stream()
                        .filter(host -> host.getValue().changedAt().isYoungerThan(settleTime, now))
                        .anyMatch(host -> concerns(finding, host.getKey(), host.getValue()));
    }

    /** Returns whether a change on the named host could have caused the finding. */
    private boolean concerns(Finding finding, String name, Host host) {
        String subject = finding.subject();
        if (finding.is(Trait.BETWEEN_HOSTS) || finding.failsOn().contains(name)) {
            return true;
        }
        if (services.stream().anyMatch(service -> service.name().equals(subject))) {
            return host.affectsAllServices() || host.services().contains(subject);
        }
        // Any host can affect a subject that is not a host, such as a VIP or the whole Swarm.
        return subject.equals(name) || !hosts.containsKey(subject);
    }
}
