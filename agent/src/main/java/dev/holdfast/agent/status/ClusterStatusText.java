package dev.holdfast.agent.status;

import dev.holdfast.agent.status.ClusterReport.Agent;
import dev.holdfast.agent.status.HostReport.Instance;
import dev.holdfast.agent.status.SharedAddresses.Member;
import dev.holdfast.agent.text.Layout;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The cluster as text: who holds which address, who is next, and the state of each host. */
public final class ClusterStatusText {
    /** With more instances, a host's line shows only their number. */
    private static final int MAX_NAMES = 3;

    private ClusterStatusText() {}

    /** {@return lines, with times in the clock's zone} */
    public static String of(ClusterReport all, Clock clock) {
        Stream<List<String>> hosts = all.agents().stream()
                .sorted(Comparator.comparing(ClusterStatusText::address, SharedAddresses.BY_ADDRESS))
                .map(agent -> List.of(agent.name(), address(agent), state(agent, clock)));
        return Layout.table(List.of("ADDRESS", "HOST", "SINCE", "NEXT"), addresses(all.agents(), clock))
                + HostStatusText.serviceAddresses(all.agents().getFirst().status()) + "\n"
                + Layout.table(List.of("HOST", "ADDRESS", "STATE"), hosts)
                + howToJoin(all)
                + Layout.after("\n", Layout.findings(all.problems()))
                + viewer(all.agents(), clock.instant())
                        .map(viewer -> swarm(viewer, all.agents()))
                        .orElse("");
    }

    private static String howToJoin(ClusterReport all) {
        Agent here = all.agents().getFirst();
        if (here.hasNoChannel()) {
            return all.findings().anyMatch(found -> found.code() == Code.NO_TOKEN)
                    ? ""
                    : PeersStatus.LACKS + ".\n" + PeersStatus.HOW_TO_JOIN.indent(4);
        }
        HostReport own = here.status();
        if (all.others().isEmpty() && own != null && own.peers().configured() == 0) {
            return "The other hosts are not shown: the channel between the agents is not open yet.\n";
        }
        return all.others().isEmpty()
                ? "No other host is known yet. To add one, run there: sudo holdfast join " + address(here) + "\n"
                : "";
    }

    private static Stream<List<String>> addresses(List<Agent> agents, Clock clock) {
        boolean silent = agents.stream().anyMatch(agent -> agent.status() == null || agent.hasNoChannel());
        List<List<String>> rows = new ArrayList<>();
        for (SharedAddresses shared : SharedAddresses.of(agents)) {
            List<Member> masters = shared.in(VrrpState.MASTER);
            String holder = masters.isEmpty()
                    ? shared.heardMaster().orElse(silent ? "nobody that answers" : "nobody")
                    : names(masters, " and ");
            String since =
                    masters.isEmpty() ? "-" : Layout.ago(masters.getLast().since(), clock);
            String next = shared.next().isEmpty() ? "none known" : names(shared.next(), " or ");
            shared.addresses().forEach(address -> rows.add(List.of(address, holder, since, next)));
        }
        return rows.stream().sorted(Comparator.comparing(List::getFirst, SharedAddresses.BY_ADDRESS));
    }

    private static String names(List<Member> members, String separator) {
        return members.stream().map(Member::host).collect(Collectors.joining(separator));
    }

    /** Where the agent was asked; for this host its address on the interface of the first instance. */
    private static String address(Agent agent) {
        HostReport status = agent.status();
        if (!agent.self() || status == null || status.instances().isEmpty()) {
            return agent.address();
        }
        return status.interfaces().getOrDefault(status.instances().getFirst().interfaceName(), List.of()).stream()
                .map(address -> address.replaceFirst("/.*", ""))
                .min(SharedAddresses.BY_ADDRESS)
                .orElse(agent.address());
    }

    private static String state(Agent agent, Clock clock) {
        if (agent.inMaintenance()) {
            return "in maintenance"
                    + (agent.status() == null
                            ? ", " + agent.notResponding(clock.instant())
                            : "; to end it, run there: sudo holdfast maintenance off");
        }
        if (agent.silence() == ClusterReport.Silence.NOT_STARTED) {
            return agent.error();
        }
        if (agent.status() == null) {
            return agent.notResponding(clock.instant()) + Layout.bracketed(agent.error());
        }
        return agent.instances().stream()
                .map(Instance::state)
                .distinct()
                .map(state -> state + " of " + instances(agent, state))
                .collect(Collectors.joining(", "));
    }

    private static String instances(Agent agent, VrrpState state) {
        List<String> names = agent.instances().stream()
                .filter(instance -> instance.state() == state)
                .map(instance -> instance.name() + Layout.bracketed(String.join("; ", instance.faults())))
                .toList();
        return names.size() > MAX_NAMES ? names.size() + " instances" : String.join(" and ", names);
    }

    /** Prefers the MASTER, because it heals. But a worker knows no leader, and an old view may name the wrong one. */
    private static Optional<Agent> viewer(List<Agent> agents, Instant now) {
        return agents.stream()
                .filter(agent -> agent.swarm()
                        .filter(swarm -> swarm.state() != SwarmState.INACTIVE)
                        .isPresent())
                .min(Comparator.comparingInt(agent -> {
                    SwarmReport swarm = agent.swarm().orElseThrow();
                    boolean misleads = swarm.state() == SwarmState.WORKER
                            || (swarm.leader() != null && agent.freshSwarm(now).isEmpty());
                    return (misleads ? 2 : 0) + (swarm.master() ? 0 : 1);
                }));
    }

    private static String swarm(Agent viewer, List<Agent> agents) {
        SwarmReport swarm = viewer.swarm().orElseThrow();
        String plan = HealText.isIdle(swarm.plan())
                ? ""
                : "  now" + (viewer.self() ? "" : ", says " + viewer.name()) + ": " + swarm.explanation()
                        + "; more: sudo holdfast heal status\n";
        if (swarm.leader() == null) {
            return "\nSwarm, as " + viewer.name() + " sees it: " + HealText.state(swarm) + "\n" + plan;
        }
        String lost = agents.stream()
                .filter(agent -> isLost(agent) && isReachedManager(agent, swarm))
                .map(Agent::name)
                .collect(Collectors.joining(" and "));
        return "\nSwarm: leader " + swarm.leader() + "\n" + plan
                + (lost.isEmpty()
                        ? HealText.spareManagers(agents.stream().flatMap(agent -> agent.swarm().stream()))
                        : "  this may be out of date: there is no answer from " + lost
                                + ", and Docker needs up to 45 s to notice a lost manager\n");
    }

    private static boolean isLost(Agent agent) {
        return agent.status() == null
                ? agent.silence() != ClusterReport.Silence.ONE_WAY
                : agent.swarm().map(SwarmReport::state).orElse(null) == SwarmState.DOCKER_DOWN;
    }

    private static boolean isReachedManager(Agent agent, SwarmReport swarm) {
        return swarm.managers().stream().filter(SwarmReport.Voter::isReached).anyMatch(agent::runs);
    }
}
