package dev.holdfast.agent.findings;

import static dev.holdfast.agent.findings.Definition.Match.ALWAYS;
import static dev.holdfast.agent.findings.Definition.Match.LISTED_BY_CAUSE;
import static dev.holdfast.agent.findings.Definition.Match.SAME_HOST;
import static dev.holdfast.agent.findings.Definition.Match.SAME_SUBJECT;
import static dev.holdfast.agent.findings.Definition.Match.WHOLE_SWARM;
import static dev.holdfast.agent.findings.Definition.Match.WHOLE_SWARM_OR_HOST;
import static dev.holdfast.agent.findings.Definition.Trait.ABOUT_DOWN_NODE;
import static dev.holdfast.agent.findings.Definition.Trait.ABOUT_NODE;
import static dev.holdfast.agent.findings.Definition.Trait.ALERTS_UNDER_CAUSE;
import static dev.holdfast.agent.findings.Definition.Trait.ALWAYS_CRITICAL;
import static dev.holdfast.agent.findings.Definition.Trait.BETWEEN_HOSTS;
import static dev.holdfast.agent.findings.Definition.Trait.CONFLICT;
import static dev.holdfast.agent.findings.Definition.Trait.DISTORTS_EFFECTS;
import static dev.holdfast.agent.findings.Definition.Trait.ENDANGERS_DATA;
import static dev.holdfast.agent.findings.Definition.Trait.ENDS_RECOVERY;
import static dev.holdfast.agent.findings.Definition.Trait.EXPECTED_IN_ABSENCE;
import static dev.holdfast.agent.findings.Definition.Trait.EXPECTED_IN_ISOLATION;
import static dev.holdfast.agent.findings.Definition.Trait.EXPECTED_IN_MAINTENANCE;
import static dev.holdfast.agent.findings.Definition.Trait.EXPECTED_IN_RECOVERY;
import static dev.holdfast.agent.findings.Definition.Trait.HOST_INCIDENT;
import static dev.holdfast.agent.findings.Definition.Trait.LISTED_FIRST;
import static dev.holdfast.agent.findings.Definition.Trait.NEEDS_PERSON;
import static dev.holdfast.agent.findings.Definition.Trait.REPORTED_IN_MAINTENANCE;
import static dev.holdfast.agent.findings.Definition.Trait.SERVICE_FAULT;
import static dev.holdfast.agent.findings.Definition.Trait.SHOWN_UNDER_CAUSE;
import static dev.holdfast.agent.findings.Definition.Trait.THREATENS_REDUNDANCY;
import static dev.holdfast.agent.findings.Definition.error;
import static dev.holdfast.agent.findings.Definition.note;
import static dev.holdfast.agent.findings.Definition.warning;

import dev.holdfast.agent.findings.Definition.Delay;
import dev.holdfast.agent.findings.Definition.Evidence;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;
import java.util.stream.Stream;

/**
 * The catalog of findings. Like a Prometheus alerting rule, each entry defines one kind of problem: how it behaves (see
 * {@link Definition}) and what it says (see {@link Wording} for the syntax). Users know it by its {@link #label}, and
 * its comment is also its description in {@code docs/reference/findings.md}.
 *
 * <p>An entry must follow all of its causes, which rules out cycles. Besides the values that the detecting code has
 * added, its text can refer to the {@code subject}, to the {@code host} that reported it, to the flags {@code remote}
 * and {@code outage}, and to the {@link Advice} for a reason. Commands are written for the package installation.
 */
// The definitions and the wordings are immutable, but Error Prone cannot tell that from their collections.
@SuppressWarnings("ImmutableEnumChecker")
public enum FindingCode implements LabeledEnum {
    // Hosts and their agents

    /** Two running hosts have the same name, usually because a disk was cloned. */
    DUPLICATE_NAME(error().is(DISTORTS_EFFECTS), """
            title: The hosts at {addresses|and} are both named {subject}
            detail: Holdfast counts them as one host, so the loss of either can go unnoticed. The usual cause is a cloned disk.
            step: On the cloned host only, stop Holdfast, change the hostname, delete /var/lib/holdfast, and run sudo holdfast join --force with the IP address of another host.
            """),

    /** After a forced recovery, the Swarm exists twice, and a person has to choose the copy to keep. */
    SWARM_DIVERGED(
            error().is(NEEDS_PERSON, ENDANGERS_DATA, DISTORTS_EFFECTS, LISTED_FIRST)
                    .delay(Delay.SHORT)
                    .evidence(Evidence.REPORTER),
            """
            title: The Swarm has one state on {host} and another on {hosts|and}
            detail: {host} has recovered the Swarm without {hosts|and}. Holdfast keeps both states, and nothing has been discarded.
            detail if newerLog: {hosts|and} {hosts|has/have} a newer Raft log, but no leader that could list what was changed.
            detail if differences: The two sides differ in {differences|and}.
            detail if splitServices: {splitServices|and} {splitServices|runs/run} on a different host on each side, so each side has its own copy of the data.
            detail if obstacle: Holdfast does not merge the two sides by itself: {obstacle}.
            step: Do not deploy or change anything until you have chosen a side. Then repeat the changes that only the other side had.
            step: sudo holdfast heal keep {otherHost}   # keeps the state of {hosts|and}
            step: sudo holdfast heal keep {host}   # or this, which keeps the state of {host}
            """),

    /** Two managers each claim to be the leader of the same Swarm (split-brain). */
    TWO_LEADERS(
            error().is(CONFLICT, DISTORTS_EFFECTS, NEEDS_PERSON, ENDANGERS_DATA).evidence(Evidence.LEADER), """
            title: {leaders|and} each claim to be the Swarm leader
            detail: This is brief if an old leader is stepping down. If it persists, the Swarm has a split-brain, and tasks may run twice.
            step: sudo docker node ls   # on each of them; if both still lead, keep the one with more nodes
            step: sudo docker service ls; sudo docker secret ls; sudo docker config ls   # on both: what only the other has will be lost
            step: sudo docker swarm leave --force   # on the other, after you have recreated those objects; this stops its tasks
            step: sudo docker swarm join-token manager   # on the one that you keep; run what it prints on the other
            summary: Do not deploy or change anything yet. Compare the output of sudo docker node ls and sudo docker service ls on both leaders.
            summary: If both keep leading, choose the side to keep, and rejoin the other side's hosts to it.
            """),

    /** A host in the cluster is down or isolated, or its agent does not answer. */
    HOST_UNREACHABLE(
            error().is(HOST_INCIDENT, SHOWN_UNDER_CAUSE)
                    .delay(Delay.LONG)
                    .evidence(Evidence.HOST_RETURN)
                    .causedBy(SAME_SUBJECT, DUPLICATE_NAME)
                    .causedBy(ALWAYS, SWARM_DIVERGED, TWO_LEADERS),
            """
            title: {subject} is down
            detail: The host is off or isolated, Holdfast is not running on it, or a firewall blocks the agent's port (TCP 9652 by default).
            step if othersInMaintenance: Run sudo holdfast maintenance off on one of the hosts to bring it back into service.
            step: Check that {downHosts|and} {downHosts|is/are} up and reachable, and that Holdfast is running there.
            step each downForLong: sudo holdfast forget {downForLong}   # only if it is gone for good
            resolved if forgotten: {subject} has been removed from the Holdfast cluster
            resolved if inMaintenance: {subject} is in maintenance mode
            resolved: {subject} is reachable again

            when signOfLife:
            title: {observer} cannot reach Holdfast on {subject}
            detail: {signOfLife} The host is overloaded or has just failed, Holdfast is not running on it,
            detail: or a firewall blocks the agent's port (TCP 9652 by default).
            step: sudo holdfast doctor   # on {subject}

            when expectedBack:
            title: {subject} is offline and expected back
            detail: Its agent was stopped cleanly, as during a reboot or an upgrade, or it has just joined.
            step:

            when isolatedFrom:
            title: {subject} is isolated from the network
            detail: It cannot reach {isolatedFrom|and}, which may be healthy.
            step: Check the network connection of {subject}, including its cable, the switch and the router.

            when stuck:
            title: The agent on {subject} is not responding
            detail: Its event loop is stuck.
            step: sudo systemctl restart holdfast   # on {subject}
            """),

    /** A host's heartbeats arrive, but its agent does not answer status requests in time. */
    HOST_SLOW(warning().evidence(Evidence.ANY_REPORT), """
            title: {subject} is responding slowly
            detail: Its heartbeats still arrive, but status requests time out.
            step: Run top and sudo docker stats on {subject}, and limit the workload that overloads it.
            """),

    /** The Swarm or the configuration lists a host whose agent has not joined the cluster, or this agent has no token. */
    HOST_NOT_JOINED(warning().causedBy(ALWAYS, DUPLICATE_NAME), """
            title: {subject} has not joined the cluster
            detail if master: It is advertising as MASTER, so either it runs keepalived or
            detail unless master: The host is down, Holdfast is not running on it, or
            detail: a firewall blocks the agent's port (TCP 9652 by default).
            step: Install Holdfast on that host, open TCP port 9652, and run sudo holdfast join {joinAddress} there. If the host no longer exists, remove it from the Swarm and from the configuration.

            when noToken:
            title: {subject} has not joined the other hosts
            detail: This agent has no cluster token, so it cannot communicate with other agents. It shows only this host,
            detail: recovers the quorum only if it is the last surviving manager, and cannot tell a planned reboot from a failure.
            step: sudo holdfast token   # on one host
            step: sudo holdfast join ADDRESS   # on each other host, with the address of the first
            """),

    /** This version cannot read another agent's reports, which blocks recovery if that agent is on a manager. */
    AGENT_INCOMPATIBLE(warning(), """
            title: The agent on {subject} is running, but its reports cannot be read
            detail: If it is a manager, this can block a quorum recovery.
            step: Install the same version of Holdfast on all hosts, one host at a time.
            """),

    /** {@code holdfast doctor} found a configuration on this host, but no running agent. */
    AGENT_NOT_RUNNING(error(), """
            title: The agent is not running
            detail: This host cannot own a VIP or recover the Swarm.
            step: sudo systemctl start holdfast
            """),

    /** A host is in maintenance, and some services cannot run on any other host. */
    HOST_IN_MAINTENANCE(note(), """
            title: {subject} is in maintenance
            detail: These services are down while it is off or drained: {services}.
            """),

    /** The clocks of two hosts differ by more than a few seconds. */
    CLOCK_SKEW(warning(), """
            title: The clocks of {subject} and {observer} differ
            detail if ahead: The clock of {subject} is {seconds} s ahead.
            detail unless ahead: The clock of {subject} is {seconds} s behind.
            step: Run sudo timedatectl set-ntp true on all hosts.

            when vrrpEvidence:
            title: The clocks of {host} and another host differ
            detail: Signed VRRP advertisements show that {vrrpEvidence}.
            """),

    // Docker and the Swarm's quorum

    /** A host of the cluster has left the Swarm of the other hosts, or has created or joined a different one. */
    DIFFERENT_SWARM(error().is(NEEDS_PERSON).delay(Delay.SHORT).evidence(Evidence.REPORTER), """
            title if inNoSwarm: {subject} has left the Swarm
            title: {subject} is in a different Swarm
            detail if inNoSwarm: Its Docker daemon is in no Swarm, so it cannot run the cluster's tasks or serve its clients.
            detail unless inNoSwarm: It has created or joined a Swarm other than that of the remaining hosts, so it cannot run their tasks or serve their clients.
            step if oldManagers: sudo docker node demote {oldManagers| }   # on {runOn}
            step if oldNodes: sudo docker node rm {oldNodes| }   # on {runOn}
            step: To bring {subject} into the cluster's Swarm:
            step unless inNoSwarm: sudo docker swarm leave --force   # on {subject}; stops its tasks, and deletes its current Swarm with all services if it is the only manager
            step if oldManagers: sudo docker swarm join-token manager   # on {runOn}; run what it prints on {subject}
            step unless oldManagers: sudo docker swarm join-token worker   # on {runOn}, or manager in place of worker; run what it prints on {subject}
            step: Or, to leave {subject} where it is, uninstall Holdfast there, and run:
            step: sudo holdfast forget {subject}   # on {runOn}
            summary: Rejoin {subject} to the cluster's Swarm, or remove it from the cluster.
            """),

    /** A Swarm node is locked or has an error from which it cannot recover by itself. */
    SWARM_NODE_UNHEALTHY(error().is(NEEDS_PERSON, LISTED_FIRST, EXPECTED_IN_RECOVERY, EXPECTED_IN_MAINTENANCE), """
            title: The Swarm node on {host} reports an error
            detail: The node may be unable to run tasks until the error is fixed.
            step: sudo docker info; sudo journalctl -u docker -n 100   # on {host}, to see the error

            when locked:
            title: The Swarm is locked on {host}
            detail: {host} cannot run tasks or vote as a manager until you unlock it.
            step: sudo docker swarm unlock   # on {host}

            when reason:
            title: The Swarm node on {host} needs a manual repair
            detail: Cause: {explanation} [{reason}].
            step each commands: {commands}
            summary: Repair the Swarm node on {host}. The steps depend on the state of the other managers.
            """),

    /** Docker is stopped or does not respond, or the agent lacks permission to use its socket. */
    DOCKER_DOWN(
            error().is(NEEDS_PERSON, EXPECTED_IN_RECOVERY, EXPECTED_IN_MAINTENANCE)
                    .evidence(Evidence.DOCKER)
                    .causedBy(SAME_SUBJECT, SWARM_NODE_UNHEALTHY)
                    .causedBy(ALWAYS, SWARM_DIVERGED, TWO_LEADERS),
            """
            title: Docker is not responding on {subject}
            detail: {subject} cannot run Swarm tasks until Docker is back.
            step: sudo systemctl start docker   # on {subject}
            step if remote: If that does not help, look for the cause with sudo journalctl -u docker.
            resolved: Docker is responding again on {subject}

            when master:
            detail: {subject} cannot run Swarm tasks, and it keeps the VIP unless track.swarm is enabled.
            step: sudo systemctl start docker   # on {subject}; to move the VIP first, run sudo holdfast handover

            when permissionDenied:
            title: The agent on {subject} lacks permission to use Docker's socket
            detail: It can neither monitor nor recover the Swarm.
            step: Run the agent as root, or add its user to the docker group.
            """),

    /** The Swarm has no leader, so it cannot start or reschedule tasks. */
    SWARM_NO_LEADER(
            error().is(NEEDS_PERSON, HOST_INCIDENT, BETWEEN_HOSTS, EXPECTED_IN_RECOVERY)
                    .delay(Delay.NONE_WITHOUT_MAJORITY)
                    .evidence(Evidence.LEADER)
                    .causedBy(SAME_SUBJECT, SWARM_NODE_UNHEALTHY)
                    .causedBy(ALWAYS, SWARM_DIVERGED, TWO_LEADERS)
                    .causedBy(SAME_SUBJECT, HOST_UNREACHABLE, DOCKER_DOWN, DIFFERENT_SWARM),
            """
            title: The Swarm has no leader
            detail: Running containers are not affected, but Swarm cannot start or reschedule tasks.
            detail if manualPolicyOn: The tasks of the lost hosts are not replaced.
            detail if manualPolicyOn: Holdfast will not force a new cluster by itself, because the policy on {manualPolicyOn} is manual.
            detail if observing: Holdfast will not recover it, because the policy is observe.
            detail if forcingHost: {forcingHost} is now forcing a new cluster, which restarts Docker and the containers on that host.
            detail if waitForManagers: Holdfast will wait up to {waitForManagers} more for the other managers, and then force a new cluster.
            detail if otherWait: Holdfast will wait up to {otherWait} more before it forces a new cluster: {waitReason}.
            detail if degradedServices: {degradedServices} {degradedServices|has/have} lost replicas, and a proxy may still send requests to them.
            step unless hostsLost: Check that the managers are up, and that they can reach each other on TCP port 2377.
            step if forceAdvice: {forceAdvice}   # on {runOn}
            blocked if manualPolicyOn: Recovery is waiting for you to run heal now on {runOn}
            blocked if observing: Holdfast will not recover the lost quorum
            handled if forcingHost: Holdfast is recovering the Swarm
            handled if waitForManagers: Holdfast will recover the Swarm
            handled if otherWait: Holdfast will recover the Swarm
            resolved: The Swarm has a leader again

            when hostWithLeader:
            title: {host} has no contact with the Swarm's leader
            detail: {hostWithLeader} can reach the leader.

            when isolated:
            title: {host} has no contact with a Swarm leader
            detail:

            when noManagers:
            title: No Swarm manager is reachable
            detail: Swarm cannot start or reschedule tasks until a manager returns.
            detail: Holdfast cannot recover it, because workers have no copy of the Swarm state.
            step:

            when tooFewManagers:
            detail: Too few managers are running for a quorum, so Swarm cannot start or reschedule tasks.
            when undecided:
            title: Docker on {host} cannot tell whether the Swarm has a leader
            detail:
            """),

    /** The Swarm's leader receives no heartbeats from a node. */
    NODE_DOWN(
            error().is(ABOUT_NODE, ABOUT_DOWN_NODE, BETWEEN_HOSTS, EXPECTED_IN_ABSENCE, EXPECTED_IN_ISOLATION)
                    .evidence(Evidence.ANY_MANAGER)
                    .causedBy(WHOLE_SWARM, SWARM_NODE_UNHEALTHY)
                    .causedBy(SAME_SUBJECT, hostFailures())
                    .causedBy(WHOLE_SWARM, leaderFailures()),
            """
            title: The Swarm leader receives no heartbeats from {subject}
            step: Check that {subject} is up, that Docker is running there, and that it can reach the managers on TCP port 2377.
            """),

    /** The Swarm still lists a leftover node that is down. This is only a note unless the node is a manager. */
    NODE_NOT_REMOVED(warning().causedBy(SAME_SUBJECT, lostNode()), """
            title if oldEntryOf: The Swarm still lists an old node entry for {oldEntryOf}
            title: The Swarm still lists {subject}, which is down and is not a member of the Holdfast cluster
            step if oldEntryOf: sudo docker node rm {subject}   # on a manager
            step unless oldEntryOf: sudo docker node rm {subject}   # on a manager, if {subject} is gone for good
            resolved: {subject} has been removed from the Swarm

            when manager:
            detail if outsideRaft: It still has the manager role.
            detail unless outsideRaft: It is a manager, so it counts toward the quorum and reduces the fault tolerance.
            step if oldEntryOf: sudo docker node demote {subject}   # on a manager
            step unless oldEntryOf: sudo docker node demote {subject}   # on a manager, if {subject} is gone for good
            step: sudo docker node rm {subject}
            """),

    /** The state of a node or of the overlay networks is not known yet, shortly after an election or a node change. */
    CHECK_PENDING(note().is(ABOUT_NODE, EXPECTED_IN_ABSENCE).causedBy(SAME_SUBJECT, lostNode()), """
            title if ofNode: {subject} has not reported to the Swarm leader yet
            title: The overlay networks have not been checked yet
            """),

    // Quorum recovery

    /** This host could not perform a quorum recovery if one were needed. */
    RECOVERY_BLOCKED(
            warning()
                    .scope(Scope.HOST)
                    .is(NEEDS_PERSON, THREATENS_REDUNDANCY)
                    .evidence(Evidence.SWARM)
                    .causedBy(SAME_HOST, dockerFailures())
                    .causedBy(WHOLE_SWARM, leaderFailures()),
            """
            title: {host} would be unable to recover a lost quorum
            detail: Cause: {explanation}.
            step if forceAdvice: {forceAdvice}

            when diskFull:
            title: The disk on {host} is full
            detail: {explanation}. Holdfast can make repairs only until the space reserved for its journal is used up.
            step: Free some disk space on {host}, on the file system that holds Holdfast's state directory.

            when unreadableDirectory:
            title: Holdfast on {host} cannot read the Swarm's state in {unreadableDirectory}
            detail: A recovery would still go ahead, but could not tell whether that state is outdated or locked.
            step: Give the agent read access to the directory. For a container, add -v {unreadableDirectory}:{unreadableDirectory}:ro

            when startErrors:
            title: Docker on {host} would not start again
            detail: Cause: {startErrors|; }. Holdfast could not complete a recovery, which restarts Docker.
            step: Correct Docker's configuration before you restart Docker or reboot the host.
            """),

    /** A host is forcing a new cluster, or is restarting Docker to complete that recovery. */
    RECOVERY_IN_PROGRESS(note(), """
            title: {host} is recovering the Swarm
            detail: The recovery restarts Docker and the containers on {host}.
            handled: Holdfast is recovering the Swarm
            """),

    // The Swarm stays broken until someone acts on this or one of the next two, so a delay would gain nothing.
    /** The fence check did not confirm that the lost managers are powered off, so no new cluster is forced. */
    FENCE_CHECK_FAILED(
            error().is(NEEDS_PERSON, HOST_INCIDENT, ENDS_RECOVERY)
                    .delay(Delay.NONE)
                    .evidence(Evidence.LEADER),
            """
            title: {runOn} cannot recover the Swarm automatically
            detail: Reason: {explanation}.
            step: {forceAdvice}   # on {runOn}
            """),

    /** Docker returned an error when a host tried to force a new cluster, so the Swarm still has no leader. */
    RECOVERY_FAILED(
            error().is(NEEDS_PERSON, HOST_INCIDENT, ENDS_RECOVERY)
                    .delay(Delay.NONE)
                    .evidence(Evidence.LEADER),
            """
            title: Quorum recovery failed on {subject}
            detail: The Swarm still has no leader, because the attempt to force a new cluster failed: {error}.
            step: Fix the cause of Docker's error. Forcing a new cluster restarts Docker and its containers. If the other managers are still down, retry with sudo holdfast heal now on {subject}.
            """),

    /** A host has forced a new cluster, but cannot complete the recovery, usually because it cannot restart Docker. */
    RECOVERY_INCOMPLETE(
            error().is(NEEDS_PERSON, HOST_INCIDENT, ENDS_RECOVERY)
                    .delay(Delay.NONE)
                    .evidence(Evidence.DOCKER_RESTART),
            """
            title: Quorum recovery on {subject} needs manual intervention
            detail: Holdfast forced a new cluster, but cannot complete the recovery: {obstacle}.
            detail if dockerDown: Docker is down, so {subject} cannot run any containers.
            detail unless dockerDown: Overlay networks may not work until Docker is restarted.
            step: Remove the cause so that Holdfast can continue, or run sudo systemctl restart docker on {subject}.

            when dockerDown:
            step: On {subject}, correct the error that sudo journalctl -u docker shows, and run sudo systemctl start docker. Holdfast then continues the recovery.

            when dockerWouldNotStart:
            step: Correct Docker's configuration, and Holdfast then restarts Docker by itself. Do not restart Docker before that.
            """),

    /** Docker has not been restarted since a forced recovery, so it could force a new cluster again by itself. */
    RESTART_PENDING(warning(), """
            title: Docker on {subject} needs a restart once the other managers are back
            detail: This is not urgent, but until Docker restarts, a disk error could make it force a new cluster again.
            step: sudo holdfast doctor   # on {subject}; continue only if Docker would start again
            step: sudo holdfast handover   # on {subject}, if it owns the VIP
            step: sudo systemctl restart docker   # stops all containers on {subject}, so pin stateful services first
            step: sudo holdfast reload   # allows {subject} to take the VIP back
            step: sudo docker service ls   # check that the services are running again
            summary: Once all managers are back, pin your stateful services, check with sudo holdfast doctor that Docker would start again, and run sudo systemctl restart docker on {subject}. This stops its containers.
            """),

    /** A forced recovery keeps the old managers away from the new cluster until it is known that they have nothing to lose. */
    MANAGERS_QUARANTINED(note(), """
            title: {host} has quarantined {hosts|and}
            detail: {hosts|It/They} cannot join the recovered Swarm until Holdfast has checked that this discards no changes. The check runs by itself when {hosts|it is/they are} reachable again.

            when merging:
            title: The two sides of the Swarm are being merged
            detail: The managers of one side are leaving it and joining the other. Do not deploy or change anything until they have.
            """),

    /** A quarantined manager is reachable again, but Holdfast cannot find out whether it has changes to lose. */
    QUARANTINE_STUCK(error().is(NEEDS_PERSON).delay(Delay.SHORT).evidence(Evidence.REPORTER), """
            title: {host} cannot tell whether it is safe to let {hosts|and} back into the Swarm
            detail unless comparing: The Swarm port is open there, but no agent has proven what state the manager has. It may be running a second copy of the Swarm.
            detail if comparing: The other side has a leader, but one of the two sides cannot list its services and secrets.
            step: Start the current version of Holdfast on {hosts|and}, and Holdfast continues by itself.
            step: To keep the recovered Swarm and discard whatever was changed on the other side, run sudo holdfast heal keep {host}
            step: To keep the other side instead, for example if its join token was rotated, make {host} leave the Swarm and join that side.

            when recordLost:
            title: The quarantine on {host} cannot end by itself
            detail: Its record was unreadable, so {host} keeps blocking {hosts|and} from its Swarm port.
            step: To keep the recovered Swarm and discard whatever was changed on the other managers, run sudo holdfast heal keep {host}

            when blockFailure:
            title: {host} cannot enforce its quarantine
            detail: Cause: {blockFailure}. If the old managers connect, Docker discards any changes that they have made.
            step: Give the agent on {host} the NET_ADMIN capability and a writable state directory, or keep the old managers disconnected until you have checked their changes.
            """),

    /** A person or a script forced a new cluster without Holdfast within the last 24 hours. */
    FORCED_EXTERNALLY(warning().causedBy(ALWAYS, SWARM_DIVERGED, TWO_LEADERS), """
            title: A new cluster was forced on {subject} without Holdfast
            detail: Someone ran docker swarm init --force-new-cluster (detected at {detectedAt}),
            detail: which can discard recent changes and start stateful services without their data.
            step: sudo docker service ls   # check that your services and latest changes are still there
            step: If a script ran the command, remove it from the script. To recover a quorum manually, use sudo holdfast heal now instead.
            """),

    /** The Swarm has no fault tolerance: it loses its quorum if one more manager fails. */
    NO_FAULT_TOLERANCE(
            warning()
                    .is(THREATENS_REDUNDANCY)
                    .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
                    .causedBy(SAME_SUBJECT, lostNode())
                    .causedBy(SAME_SUBJECT, NODE_NOT_REMOVED)
                    .causedBy(ALWAYS, FORCED_EXTERNALLY),
            """
            title: The Swarm cannot tolerate another manager failure
            detail if allReachable: It has {managers} managers, and needs all of them for a quorum.
            detail unless allReachable: Only {reachable} of {managers} managers are reachable, and the quorum is {quorum}.
            step: sudo docker node ls   # bring back the Unreachable manager; if it is permanently lost, demote it and promote a worker

            when twoManagers:
            title: The Swarm has only two managers
            detail: If either one fails, the Swarm needs a forced recovery, which restarts the containers on the other.
            step if workers: To tolerate the loss of any one host, run three managers: sudo docker node promote {workers| }
            step unless workers: To tolerate the loss of any one host, add hosts until you can run three managers.

            when oneManager:
            title: The Swarm has only one manager
            detail: If that manager fails, Holdfast cannot recover the Swarm.
            step if workers: To tolerate the loss of any one host, run three managers: sudo docker node promote {workers| }
            step unless workers: To tolerate the loss of any one host, add hosts until you can run three managers.
            """),

    // The network between the hosts

    /** A firewall or the network drops test packets between two hosts. */
    FIREWALL_DROPS(error().scope(Scope.DOCTOR), """
            title: {traffic} from {sender} do not reach {receiver}
            detail if droppedBySender: An outbound firewall rule on {sender} drops them.
            detail unless droppedBySender: They are dropped by the firewall on {receiver} or by the network.
            step if runOn: sudo holdfast doctor   # run this on {runOn} to get the command for its firewall
            step each commands: {commands}
            """),

    /** Small test packets arrive but large ones do not, which indicates an MTU mismatch. */
    LARGE_PACKETS_LOST(error().scope(Scope.DOCTOR), """
            title: {traffic} from {sender} do not reach {receiver}, but small ones do
            step: ip link show   # both hosts must have the same MTU, and the network between them must support it
            """),

    /** The overlay networks do not work on a node, or do not connect it to the other nodes. */
    OVERLAY_BROKEN(
            error().is(
                            ABOUT_NODE,
                            BETWEEN_HOSTS,
                            EXPECTED_IN_ABSENCE,
                            EXPECTED_IN_ISOLATION,
                            EXPECTED_IN_RECOVERY,
                            EXPECTED_IN_MAINTENANCE)
                    .causedBy(WHOLE_SWARM, SWARM_NODE_UNHEALTHY)
                    .causedBy(SAME_SUBJECT, hostFailures())
                    .causedBy(WHOLE_SWARM, leaderFailures()),
            """
            title: The overlay networks are not working on {subject}
            detail each checks: {checks}.
            step: If the node is up, allow TCP and UDP port 7946 and UDP port 4789 between the hosts. If they are already open and no repair is in progress, check with sudo holdfast doctor that Docker would start again, and then restart Docker on the node, which stops its containers.
            """),

    /** Overlay network traffic is being dropped between two hosts. */
    OVERLAY_PACKETS_LOST(
            error().is(ABOUT_NODE, BETWEEN_HOSTS, EXPECTED_IN_ABSENCE, EXPECTED_IN_ISOLATION)
                    .causedBy(WHOLE_SWARM, SWARM_NODE_UNHEALTHY)
                    .causedBy(LISTED_BY_CAUSE, FIREWALL_DROPS, LARGE_PACKETS_LOST),
            """
            title: Overlay packets to or from {subject} are being dropped
            detail each checks: {checks}.
            detail if port: They use UDP port {port}.
            step: sudo holdfast doctor   # on {runOn}; prints the firewall command that allows the traffic
            """),

    /** Docker's firewall rules are missing on a host, usually because its firewall was reloaded. */
    DOCKER_RULES_MISSING(error().is(ABOUT_NODE, EXPECTED_IN_ABSENCE, EXPECTED_IN_RECOVERY), """
            title: Docker's firewall rules are missing on {subject}
            detail each checks: {checks}.
            step: sudo holdfast doctor   # on {subject}; continue only if Docker would start again
            step: sudo systemctl restart docker   # on {subject}; this restarts its containers
            """),

    /** A standalone container has the same IP address on an overlay network as a task, a service or a container. */
    DUPLICATE_OVERLAY_ADDRESS(error().scope(Scope.HOST).evidence(Evidence.SWARM), """
            title: Container {subject} on {host} has a duplicate IP address
            detail each checks: {checks}.
            detail: Requests to that address can reach the wrong container.
            step: sudo docker restart {subject}   # on {host}, to give it a new address
            """),

    /** The subnet of an overlay network overlaps with the hosts' own network. */
    SUBNET_OVERLAP(error(), """
            title: Docker network {subject} ({subnet}) overlaps with the hosts' own network
            detail: Its containers cannot communicate with devices in that address range.
            step: Give the network an unused subnet in its stack file, as in ipam: { config: [{ subnet: {unusedSubnet} }] }. Then remove the stack and deploy it again.

            when ingress:
            detail: Clients in that address range cannot use ports that are published through the ingress routing mesh.
            step each services: sudo docker service update --publish-rm {targets}/{protocols} {services}
            step: sudo docker network rm {subject}
            step: sudo docker network create --driver overlay --ingress --subnet {unusedSubnet} {subject}   # retry if the old network still exists
            step each services: sudo docker service update --publish-add {ports}:{targets}/{protocols} {services}
            summary: Recreate the Docker network with an unused subnet.
            """),

    /** Holdfast has detected a fault, but a safety check or a setting keeps it from making the repair. */
    REPAIR_BLOCKED(
            warning()
                    .scope(Scope.HOST)
                    .is(NEEDS_PERSON, ALERTS_UNDER_CAUSE)
                    .delay(Delay.NONE_WITHOUT_MAJORITY)
                    .evidence(Evidence.LEADER)
                    .causedBy(SAME_HOST, dockerFailures())
                    .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
                    .causedBy(SAME_SUBJECT, NODE_DOWN)
                    .causedBy(SAME_SUBJECT, networkFailures()),
            """
            title: Holdfast cannot complete a repair on {host}
            detail: Reason: {explanation}.
            step if repairAdvice: {repairAdvice}
            step unless repairAdvice: Fix the cause described above, and Holdfast continues the repair automatically. To see its log, run sudo journalctl -u holdfast on {host}.

            when recovery:
            title: {runOn} cannot recover the Swarm automatically
            blocked: {runOn} cannot recover the Swarm automatically
            step if forceAdvice: {forceAdvice}   # on {runOn}

            when lostAddresses:
            title: The container {container} on {host} has lost its fixed IP address
            detail: After {host} had rejoined the Swarm, Docker refused {lostAddresses|and} on the network {network}, so Holdfast reconnected the container with another address.
            step: sudo docker node ls   # on a manager; an old entry for {host} holds the address until you remove it
            step: sudo docker network disconnect {network} {container}   # on {host}
            step: sudo docker network connect {options} {network} {container}   # on {host}

            when lacksJoinToken:
            step: sudo docker node ls   # on another manager; continue only if it shows a Leader, and this host is not Reachable
            step: sudo docker node demote {node}   # on that manager, if it is listed as Unreachable
            step: sudo docker swarm join-token manager   # on that manager; use worker if you demoted this host on purpose
            step: sudo docker swarm leave --force   # on this host; stops its tasks
            step: sudo docker swarm join --token TOKEN MANAGER:2377   # on this host, as printed
            summary: Rejoin {host} to the Swarm with a current join token.
            """),

    // Stateful services

    // The harm is already done, so a delay would gain nothing. A short overlap has usually ended, and become a
    // warning, before its notification is sent. The container must be killed, because a clean shutdown writes to the
    // volume. For example, PostgreSQL writes a checkpoint from its outdated state and removes the lock file.
    /** A task has started on a volume that its predecessor was still using. It becomes a warning once one has stopped. */
    VOLUME_SHARED(error().is(NEEDS_PERSON, ENDANGERS_DATA, ALWAYS_CRITICAL).delay(Delay.NONE), """
            title: Two containers of {service} are running on the same volume
            detail: Swarm has replaced container {container} on {containerHost}, but both it and its replacement are still running.
            detail: That can corrupt the data, so verify the most recent writes afterward.
            step: sudo docker kill {container}   # on {containerHost}; do not use docker stop, because a clean shutdown can overwrite newer data

            when blocking:
            title: {service} cannot start, because an old container has locked its volume
            detail: Swarm has replaced container {container} on {containerHost}, but it is still running.
            detail: Its replacement cannot serve until it gets the lock.

            when ended:
            title: Two containers of {service} used the same volume at once
            detail: The replacement of container {container} on {containerHost} started before that container had stopped, which can corrupt the data.
            step: Check the service's log and verify its most recent writes. If the data is damaged, restore a backup.
            """),

    // The delay lets one notification cover a replacement that starts on the same volume, but ends before the
    // consequences are announced.
    /** A container of a stateful service was restarted by hand, and is running outside of Swarm's control. */
    CONTAINER_LEFT_RUNNING(error().is(ENDANGERS_DATA).delay(Delay.SHORT).causedBy(SAME_SUBJECT, VOLUME_SHARED), """
            title: An old container of {service} is still running on {containerHost}
            detail: Container {container} was restarted by hand, so Swarm no longer manages it.
            detail: A task that starts on {containerHost} would use the same volume, which can corrupt the data.
            step: sudo docker kill {container}   # on {containerHost}; do not use docker stop, because a clean shutdown can overwrite newer data
            """),

    // Unless a lost host is the cause, the host may only have been drained in preparation for maintenance.
    /** A stateful service is down, because the host that has its data is unavailable. */
    DATA_HOST_UNAVAILABLE(
            error().is(SERVICE_FAULT, SHOWN_UNDER_CAUSE)
                    .delay(Delay.LONG_WITHOUT_CAUSE)
                    .evidence(Evidence.ANY_MANAGER)
                    .causedBy(LISTED_BY_CAUSE, oldContainers())
                    .causedBy(WHOLE_SWARM, leaderFailures())
                    .causedBy(SAME_SUBJECT, lostNode()),
            """
            title: {subject} is down until {dataHost} is available
            detail unless moved: Its data is on {dataHost}.
            detail if moved: It last ran on {dataHost}, which has only the data that it has written since it was moved there.
            detail if pinned: Do not run docker stack deploy in the meantime, because that removes the pin, and the service may start without its data before Holdfast restores it.
            step if volumeInUse: {subject} cannot safely start on {dataHost} while a container there is using its volume.
            step if dataHostDown: Check that {dataHost} is up and reachable, and that Docker is running there.
            step if dataHostOnHold: Wait until the old tasks on {dataHost} have stopped, and do not activate it before then.
            step if dataHostInactive: sudo docker node update --availability active {dataHost}
            step: Or, if {dataHost} is permanently lost, start the service on another host without its data:
            step: sudo docker service update {--constraint-rm constraints} --label-add holdfast.abandon={dataHost} {subject}
            summary: Bring back the host that has the service's data, and the service starts automatically.
            resolved: {subject} is running normally again
            """),

    /** Swarm moved a stateful service to another host, and some of its data stayed behind. */
    DATA_LEFT_BEHIND(
            error().is(ENDANGERS_DATA, SHOWN_UNDER_CAUSE).delay(Delay.NONE).causedBy(LISTED_BY_CAUSE, oldContainers()),
            """
            title if replicated: A replica of {subject} was moved to {currentHosts|or} without its data
            title: {subject} was moved to {currentHosts|or} without its data
            detail: The old volume is on {formerHosts}.
            step if volumeInUse: {subject} cannot safely start on {dataHost} while a container there is using its volume.
            step if dataHostDown: Check that {dataHost} is up and reachable, and that Docker is running there.
            step if dataHostOnHold: Wait until the old tasks on {dataHost} have stopped, and do not activate it before then.
            step if dataHostInactive: sudo docker node update --availability active {dataHost}
            step if returnConstraint: To return to the data on {dataHost}, without anything written since the move, make sure that no container there is using the volume, and run:
            step if returnConstraint: sudo docker service update {--constraint-rm constraints} --constraint-add {returnConstraint} {subject}
            step: To continue without the data on {formerHosts}:
            step: sudo docker service update {--constraint-add stayConstraint} --label-add holdfast.abandon={formerHosts|,} {subject}
            summary: Decide which copy of the data to keep, make sure that no old container is still using it, and pin the service to that host with a placement constraint.

            when returned:
            title: {subject} is back with its data on {currentHosts}
            detail: The data that it wrote in the meantime is in a volume on {formerHosts}.
            step: Copy what you need from that volume, and then give it up:
            step: sudo docker service update {--constraint-add stayConstraint} --label-add holdfast.abandon={formerHosts|,} {subject}
            """),

    // The warning is only useful before the node returns.
    /** A node with local data is down, and the {@code observe} policy keeps Holdfast from pausing it. */
    NODE_RETURN_UNPROTECTED(
            warning().is(ABOUT_NODE, ABOUT_DOWN_NODE, EXPECTED_IN_ABSENCE).delay(Delay.NONE), """
            title: When {subject} returns, two tasks may share a volume
            detail: These services may still be running on it: {services}. Holdfast does not pause the node, because the policy is observe.
            step: sudo docker node update --availability pause {node}   # activate it again once its old tasks have stopped
            """),

    /** Holdfast has paused or drained a node until its old tasks have stopped, so that no volume has two writers. */
    NODE_ON_HOLD(note().is(ABOUT_NODE).causedBy(WHOLE_SWARM, leaderFailures()).causedBy(SAME_SUBJECT, lostNode()), """
            title if drained: Holdfast has drained {subject}
            title: Holdfast has paused {subject}
            detail: Holdfast activates the node once its old tasks have stopped, so that no volume has two writers.
            """),

    /** Holdfast has temporarily pinned a service to the host that has its data, until a repair is complete. */
    TEMPORARY_PIN(note().causedBy(WHOLE_SWARM, leaderFailures()).causedBy(SAME_SUBJECT, lostNode()), """
            title: Holdfast has temporarily pinned {subject} to {dataHost}
            detail: The pin keeps Swarm from moving the service away from its data. Holdfast removes it once the service is running steadily on {dataHost}.
            detail: Do not run docker stack deploy until then, because that removes the pin.
            detail: The pin also replaces the version that docker service rollback would restore.
            """),

    /** A stateful service is not pinned to its host, so a crash, an update or a drain could start it without its data. */
    SERVICE_NOT_PINNED(
            warning().causedBy(LISTED_BY_CAUSE, oldContainers()).causedBy(SAME_SUBJECT, DATA_LEFT_BEHIND), """
            title: {subject} is not permanently pinned to the host with its data
            detail: After a crash, an update or a drain, Swarm may start {subject} on a host that does not have its data.
            detail if movesOnHostLoss: That also happens if its host fails or reboots.
            detail if unprotected: A recovery could not protect {subject}.
            detail if blocksRecovery: A recovery could not protect {subject}, so Holdfast may not recover a lost quorum automatically.
            step unless remote: sudo holdfast pin --all
            step if remote: sudo holdfast pin --all   # on {host}

            when mustBeNamed:
            step unless remote: sudo holdfast pin {subject}   # or add the label holdfast.data=movable if the service may start without its data
            step if remote: sudo holdfast pin {subject}   # on {host}; or add the label holdfast.data=movable if the service may start without its data
            """),

    /** You pinned a service, but the next deploy removes the constraint unless you add it to the stack file. */
    PIN_NOT_IN_STACK_FILE(note(), """
            title: Some pins are not in your stack files yet
            detail: The next deploy removes them from: {services}.
            step unless remote: sudo holdfast pin   # prints the constraints to add
            step if remote: sudo holdfast pin   # on {host}; prints the constraints to add
            """),

    // Services

    /** The Swarm has more services or tasks than Holdfast supports, so self-healing is suspended. */
    SWARM_TOO_LARGE(error().is(NEEDS_PERSON).evidence(Evidence.ANY_MANAGER), """
            title: The Swarm is too large for Holdfast
            detail: It has more than {maxServices} services or more than {maxTasks} tasks, so Holdfast has stopped monitoring the services and has suspended self-healing. VIP failover still works.
            step: sudo docker service ls   # then remove or scale down services; self-healing resumes by itself
            resolved: The Swarm is within Holdfast's size limit again
            """),

    /** A service is running fewer tasks than it should, or its tasks keep failing. */
    SERVICE_DEGRADED(
            error().is(SERVICE_FAULT, SHOWN_UNDER_CAUSE, EXPECTED_IN_RECOVERY)
                    .evidence(Evidence.ANY_MANAGER)
                    .causedBy(LISTED_BY_CAUSE, oldContainers())
                    .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
                    .causedBy(SAME_SUBJECT, DATA_HOST_UNAVAILABLE, NODE_DOWN, DOCKER_RULES_MISSING),
            """
            title if outage: {subject} is not running
            title: {subject} is degraded
            detail each checks: {checks}.
            step if stranded: sudo docker service update --force {subject}
            step unless stranded: sudo docker service ps --no-trunc {subject}
            step if portAllocated: sudo holdfast doctor   # where it fails; continue only if Docker would start again
            step if portAllocated: sudo systemctl restart docker   # where it fails, if docker ps shows nothing with that port
            resolved: {subject} is running normally again

            when listingFails:
            title: Docker fails to list the services
            detail: Holdfast cannot monitor them.
            step: sudo docker service ls
            """),

    /** The latest run of a job failed, was interrupted, or cannot start. */
    JOB_FAILED(
            warning()
                    .is(SERVICE_FAULT, SHOWN_UNDER_CAUSE, EXPECTED_IN_RECOVERY)
                    .evidence(Evidence.ANY_MANAGER)
                    .causedBy(LISTED_BY_CAUSE, oldContainers())
                    .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
                    .causedBy(SAME_SUBJECT, DATA_HOST_UNAVAILABLE, NODE_DOWN, DOCKER_RULES_MISSING),
            """
            title: The latest run of {subject} did not complete
            detail each checks: {checks}.
            step if stranded: sudo docker service update --force {subject}
            step unless stranded: sudo docker service ps --no-trunc {subject}
            step if portAllocated: sudo holdfast doctor   # where it fails; continue only if Docker would start again
            step if portAllocated: sudo systemctl restart docker   # where it fails, if docker ps shows nothing with that port
            resolved: {subject} is running normally again
            """),

    /** A service is running, but cannot be reached at its published port or by its name. */
    SERVICE_UNREACHABLE(
            error().is(SERVICE_FAULT, EXPECTED_IN_ISOLATION, EXPECTED_IN_RECOVERY, EXPECTED_IN_MAINTENANCE)
                    .causedBy(LISTED_BY_CAUSE, oldContainers())
                    .causedBy(WHOLE_SWARM, SWARM_NODE_UNHEALTHY)
                    .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
                    .causedBy(SAME_SUBJECT, NODE_DOWN)
                    .causedBy(LISTED_BY_CAUSE, SUBNET_OVERLAP)
                    .causedBy(SAME_SUBJECT, networkFailures())
                    .causedBy(SAME_SUBJECT, SERVICE_DEGRADED),
            """
            title if everywhere: Connections to {subject} fail on every host
            title if hosts: Connections to {subject} fail on {hosts}
            title: {subject} is unreachable
            detail each checks: {checks}.
            step: sudo docker ps --all --filter name={subject}
            resolved: {subject} is running normally again

            when nameUnresolved:
            step: sudo docker service update --force {subject}

            when noReply:
            step: sudo sysctl net.ipv4.ip_forward   # on each affected host; must be 1
            step: sudo nsenter --net=/run/docker/netns/ingress_sbox sysctl net.ipv4.ip_forward   # must be 1 too, for a port in the mesh
            step: sudo iptables -S DOCKER-USER; sudo nft list ruleset   # no rule may drop forwarded packets
            step: sudo holdfast doctor   # continue only if Docker would start again
            step: sudo systemctl restart docker   # if the firewall was reloaded; restarts the containers
            summary: Check that the service is listening on its target port, that IP forwarding is enabled, and that no firewall blocks the published port.
            """),

    // One manager may still be waiting for a service to start when another already reports it as failed.
    /** A service's tasks are still starting, or its ports have not been checked yet, so its health is unknown. */
    SERVICE_STARTING(
            note().causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
                    .causedBy(SAME_SUBJECT, lostNode())
                    .causedBy(SAME_SUBJECT, SERVICE_DEGRADED, JOB_FAILED, DATA_HOST_UNAVAILABLE),
            """
            title if tasksStarting: {subject} is starting
            title: The ports of {subject} are still being checked
            detail each checks: {checks}.
            """),

    /** A published port refuses connections on all hosts, but its service answers on another port or uses UDP. */
    PORT_UNUSED(note(), """
            title: {subject} publishes a port on which it does not listen
            detail each checks: {checks}.
            step: If the port is not needed, remove it from the stack file and redeploy.
            """),

    /** A port that is published in host mode does not answer on the host that owns the VIP. */
    PORT_NOT_AT_VIP(warning(), """
            title: Some host-mode ports are unreachable at the VIP
            detail: {subject} owns the VIP, but {remotePorts|; }.
            step: To make the port reachable at a VIP, deploy the service in global mode, or give it a service VIP with the holdfast.address label. If clients use the host's own IP address instead, pin the service to that host to clear this warning.
            """),

    // VIPs

    /** Two or more hosts are MASTER for the same VIP. */
    TWO_MASTERS(error().is(CONFLICT, NEEDS_PERSON).evidence(Evidence.ANY_REPORT), """
            title if twoOwners: {hosts|and} both own {vips}
            title: {hosts|and} all own {vips}
            detail unless setting: Client connections may break, because the hosts do not receive or accept each other's VRRP advertisements.
            detail if setting: Client connections may break, because the hosts do not receive or accept each other's VRRP advertisements:
            detail if setting: their {setting} differ ({settingValues|and}).
            step: Give all hosts the same cluster token and VRRP settings, and allow IP protocol 112 between them. To test the firewalls, run sudo holdfast doctor on each MASTER.

            when routerId:
            title: {hosts} each act as MASTER for virtual router ID {routerId} on {interface}
            detail: They are not receiving or accepting each other's advertisements.
            """),

    /** Another device on the network answers for a VIP that this host owns. */
    VIP_CONFLICT(error().scope(Scope.HOST).causedBy(LISTED_BY_CAUSE, TWO_MASTERS), """
            title: {host} and another device are both using VIP {subject}
            detail: Clients may reach either of them. The other device has the MAC address {mac}.
            step: Look for that MAC address in the output of ip -brief link on your hosts. If it belongs to one of them, give both hosts the same cluster token and VRRP settings, and allow IP protocol 112 between them. Otherwise, give the other device a different IP address.
            """),

    /** This host rejects another sender's VRRP advertisements, so both may own the VIP. */
    ADVERTISEMENTS_REJECTED(error().scope(Scope.HOST).is(NEEDS_PERSON).causedBy(LISTED_BY_CAUSE, TWO_MASTERS), """
            title if vips: VRRP advertisements for {vips} are being rejected
            title: VRRP advertisements for {subject} are being rejected
            detail: {sender} {mismatch}, so both hosts may own the VIP.
            step: sudoedit {file}   # on {host}; use the same VRRP settings on both hosts, and then run sudo holdfast reload

            when joinAddress:
            step: sudo holdfast join {joinAddress}   # on {sender}, to give it the same cluster token (in a container, set the same HOLDFAST_TOKEN); if it is not one of your hosts, change its virtual router ID instead
            summary: Give the sender the same cluster token. If it is not one of your hosts, change its virtual router ID instead.
            """),

    // The remedy disables connection tracking, because a new NAT rule would not apply to an already tracked flow.
    /** Another host's VRRP advertisements are rejected, most likely because NAT rewrites their source address. */
    ADVERTISEMENTS_REWRITTEN(error().scope(Scope.HOST).is(NEEDS_PERSON).causedBy(LISTED_BY_CAUSE, TWO_MASTERS), """
            title: {host} is rejecting VRRP advertisements for {subject} from {sender}
            detail: A NAT rule (SNAT or MASQUERADE) on the sender is probably rewriting their source address,
            detail if vips: so both hosts may own {vips}.
            detail unless vips: so both hosts may be MASTER.
            step unless ipv6: for chain in OUTPUT PREROUTING; do sudo iptables -t raw -I $chain -p 112 -j CT --notrack; done   # on each host, to exempt VRRP from NAT; also add the rules to your saved firewall configuration
            step if ipv6: for chain in OUTPUT PREROUTING; do sudo ip6tables -t raw -I $chain -p 112 -j CT --notrack; done   # on each host, to exempt VRRP from NAT; also add the rules to your saved firewall configuration
            """),

    /** The hosts share a cluster token, but still accept unsigned VRRP advertisements from any device. */
    ADVERTISEMENTS_UNSIGNED(warning(), """
            title: Unsigned VRRP advertisements are still accepted
            detail: Any device on the network can take over the VIP.
            step: Once keepalived is disabled everywhere and all hosts have joined the cluster, run sudo holdfast sign on {host}.
            """),

    /** No host owns the VIP. */
    NO_MASTER(error().evidence(Evidence.ANY_REPORT), """
            title if hostsUnreachable: No reachable host owns {vips}
            title: No host owns {vips}
            detail unless readyHosts: Clients cannot reach the VIP, because no host is eligible to become MASTER.
            detail if readyHosts: Its only ready containers are on hosts in maintenance mode: {readyHosts|and}.
            step if maintenance: Run sudo holdfast maintenance off on one of the hosts to bring it back into service.
            step unless maintenance: Run holdfast status to see why each host is ineligible, and repair the failing health check or interface on at least one of them.
            resolved: {subject} is available again on {owner}
            """),

    /** A VRRP instance is in the FAULT state, so this host cannot own its VIPs. */
    INSTANCE_FAULT(warning().scope(Scope.HOST).causedBy(SAME_HOST, dockerFailures()), """
            title if vips: {host} cannot own {vips}
            title: {host} cannot own its VIPs
            detail unless checks: VRRP instance {subject} is in the FAULT state: {faults|; }.
            detail if checks: VRRP instance {subject} is in the FAULT state: {faults|; } ({checks|; }).
            step: Repair the failing health check or interface on {host}. The instance then leaves the FAULT state automatically.
            """),

    // It is not known which VIPs a host could take over if it does not report.
    /** No other host could take over the VIP if its MASTER failed. */
    NO_FAILOVER_TARGET(
            warning()
                    .is(THREATENS_REDUNDANCY)
                    .causedBy(ALWAYS, HOST_UNREACHABLE, HOST_NOT_JOINED)
                    .causedBy(SAME_SUBJECT, INSTANCE_FAULT),
            """
            title: No other host is ready to take over {vips}
            detail unless hostsUnreachable: {unavailable} of {hostCount} hosts {unavailable|is/are} unavailable.
            detail if hostsUnreachable: {unavailable} of {hostCount} hosts {unavailable|is/are} unavailable,
            detail if hostsUnreachable: although an unreachable host that still runs keepalived could take over.
            step: Bring back a host that is unreachable or in the FAULT state, or configure the VIP on a second host.

            when onlyHost:
            detail: Only {onlyHost} is configured for this VIP.
            """),

    /** The weights of the health checks are too small for a failed check to cause a failover. */
    WEIGHT_TOO_SMALL(warning().is(THREATENS_REDUNDANCY), """
            title: A failed health check can never cause a failover of {vips}
            detail: The VIP would stay on {owner}, because {explanation}.
            step if preempt: sudoedit {file}   # on all hosts, make the weight larger than the gap between the priorities, or remove the weight, and then run sudo holdfast reload
            step unless preempt: sudoedit {file}   # on all hosts, remove the weight, or set preempt = true and make the weight larger than the gap between the priorities, and then run sudo holdfast reload
            """),

    // Service VIPs

    /** A service VIP is allowed, but no container is ready to serve it. */
    VIP_NOT_SERVED(error(), """
            title: No container is ready to serve VIP {subject}
            detail: Clients cannot reach the service at that address.
            step: sudo docker ps -a --filter label=holdfast.address   # on each host; start or repair the container for {subject}
            step: sudo holdfast address remove {subject}   # on {host}, only if you no longer need this VIP
            resolved: {subject} is available again on {owner}
            """),

    /** The standalone container on port 80 or 443 has stopped unexpectedly, and no host runs another one. */
    PROXY_STOPPED(
            error().is(EXPECTED_IN_RECOVERY, EXPECTED_IN_MAINTENANCE, EXPECTED_IN_ISOLATION)
                    .evidence(Evidence.DOCKER),
            """
            title: The proxy container {subject} has stopped on {host}
            detail: It published port 80 or 443, and no other container or service does, so clients cannot reach your sites at the VIP.
            step: sudo docker logs --tail 50 {subject}   # on {host}, to see why it stopped
            step: sudo docker start {subject}   # on {host}; if you no longer need the container, remove it instead
            """),

    /** A health check is failing on the host that owns a VIP, because no other host does better. */
    HEALTH_CHECK_FAILS(error(), """
            title if service: The health check of {service} is failing on every host
            title: The health check of the service at {subject} is failing on every host
            detail: VIP {subject} stays on a host with an unhealthy container, so clients may get errors.
            step: sudo docker inspect --format '{{json .State.Health}}' $(sudo docker ps -qf health=unhealthy)   # on a host that runs the service, to see why the check fails

            when checks:
            title: The health {checks|check/checks} {checks|and} {checks|is/are} failing on {owner}, which owns {vips}
            detail if result: Last result: {result}.
            detail: No other host has taken over, so clients may get errors.
            step: Repair the checked service or its proxy. If they work, correct the check in Holdfast's configuration file.
            """),

    /** A host leaves a VIP to another host, because its own container's ports do not answer. */
    PORTS_UNREACHABLE(
            warning()
                    .is(EXPECTED_IN_MAINTENANCE)
                    .causedBy(ALWAYS, SUBNET_OVERLAP)
                    .causedBy(SAME_SUBJECT, networkFailures())
                    .causedBy(SAME_SUBJECT, SERVICE_DEGRADED, SERVICE_UNREACHABLE),
            """
            title: {subject} cannot serve VIP {vip}
            detail: {subject} leaves the VIP to other hosts, because {explanation}.
            step: sudo docker ps --filter label=holdfast.address   # on {subject}; check that the container is running, and read its log
            step: sysctl net.ipv4.ip_forward   # must be 1; also check that the firewall allows the port from the other hosts
            """),

    /** This host cannot create the VRRP instance for a service VIP. */
    VIP_UNUSABLE(warning().is(EXPECTED_IN_MAINTENANCE), """
            title: Service VIP {subject} cannot fail over to {host}
            detail: Either the configuration of {host} has no VRRP instance of the same IP version, or another instance uses the VIP's virtual router ID.
            step: If {host} has no instance of that IP version, add one to its configuration file and run sudo holdfast reload. Otherwise, choose a new ID:
            step: sudo holdfast address remove {subject}   # the VIP is unreachable until you run the next command
            step: sudo holdfast address allow {subject}   # on {host}
            summary: If {host} has no VRRP instance of the VIP's IP version, add one.
            summary: Otherwise, remove the VIP and allow it again on that host, so that it gets a free virtual router ID.
            """),

    /** A {@code holdfast.address} label names an IP address that has not been allowed, or is malformed. */
    VIP_NOT_ALLOWED(warning(), """
            title: {subject} claims VIP {vip}, which has not been allowed
            detail: Holdfast ignores the claim, so clients cannot reach the service at that address.
            step: sudo holdfast address allow {vip}   # on {host}, if no other device uses this address; otherwise correct the label

            when malformed:
            title: The holdfast.address label of {subject} is not an IP address
            detail: Holdfast ignores the label, so the service has no VIP.
            step: Redeploy with a plain IP address in the label, without a prefix length or port, as in holdfast.address: 192.168.1.53
            """),

    /** The {@code holdfast.address} label is on the service or the image instead of on the containers. */
    VIP_LABEL_MISPLACED(warning().is(NEEDS_PERSON).causedBy(SAME_SUBJECT, VIP_NOT_SERVED), """
            title: {subject} has its holdfast.address label under deploy.labels
            detail: Holdfast reads the label only from containers, so the service has no VIP.
            step: Move the label to labels, at the same level as image, and redeploy. With docker service create, use --container-label.

            when inherited:
            title: {subject} cannot claim VIP {vip}
            detail: Its holdfast.address label is inherited from its image, so Holdfast ignores the label.
            step: Rebuild the image without the label. If the container should have the VIP, set the label on the container instead.
            """),

    /** A service with its own VIP does not publish its main port there, or uses the routing mesh, which hides its clients. */
    VIP_PORT_NOT_PUBLISHED(warning(), """
            title: Clients cannot reach {subject} on {host} at VIP {vip}
            detail if port: Port {port} is not published at the VIP.
            detail unless port: No port is published at the VIP.
            step unless standalone: Publish the port in host mode and redeploy: { target: TARGET_PORT, published: {port}, mode: host }
            step if standalone: Recreate the container with the port mapping "{port}:TARGET_PORT", bound to all addresses or to {vip}.

            when ports:
            title: {subject} cannot see the IP addresses of its clients
            detail: It has its own VIP, but publishes a port through the ingress routing mesh, which rewrites source addresses.
            step each ports: Publish the port in host mode and redeploy: { target: {targets}, published: {ports}, protocol: {protocols}, mode: host }
            """),

    /** Several services claim the same service VIP, but publish different ports. */
    VIP_CLAIMED_TWICE(warning(), """
            title: {services|and} claim VIP {subject} but publish different ports
            detail: Clients can reach only the services that run on the host that owns the VIP.
            step: Publish the same ports on all of these services, or give each one its own VIP in its holdfast.address label.
            """),

    // The agent's configuration and surroundings

    // Maintenance often ends with a restart, and the agent would not start with an invalid configuration.
    /** The configuration file is invalid or cannot be applied, so the agent keeps its previous configuration. */
    CONFIGURATION_REJECTED(error().scope(Scope.HOST).is(REPORTED_IN_MAINTENANCE), """
            title: The configuration file on {host} was rejected
            detail: The agent is still using its previous configuration, but may fail to start after a restart. See {position}.
            step: sudo holdfast reload   # on {host}; correct the errors that it lists, and run it again
            """),

    /** The configuration is valid, but a setting does not fit this host or the other hosts. */
    CONFIGURATION(warning().scope(Scope.HOST), """
            title: The configuration on {host} has a problem
            detail: See {position} ({warning}).
            step: sudo holdfast doctor   # on {host}, to see the details
            step: sudoedit {file} && sudo holdfast reload

            when message:
            detail: {message}
            step: sudoedit {file} && sudo holdfast reload

            when unicastHosts:
            title: The hosts mix unicast and multicast for {vips}
            detail: After a failover, they may not receive each other's advertisements:
            detail: unicast is used on {unicastHosts|and}, and multicast on {multicastHosts|and}.
            step: sudoedit {file}   # use unicast on all hosts or on none, and then run sudo holdfast reload

            when priority:
            title: {hosts|and} have the same priority for {vips}
            detail: Each has priority {priority}, so the host with the higher IP address takes over first.
            step: sudoedit {file}   # give each host a distinct priority, and then run sudo holdfast reload
            """),

    /** A script from a keepalived setup forces a new cluster, or still starts, stops or checks for keepalived. */
    SCRIPT_INCOMPATIBLE(error().scope(Scope.HOST), """
            title: A script on {host} does not work with Holdfast
            detail: See {position} ({warning}).
            step: sudo holdfast doctor   # on {host}, to see the details
            step: sudoedit {file} && sudo holdfast reload

            when message:
            detail: {message}
            step: sudoedit {file} && sudo holdfast reload
            """),

    /** A host's configuration file overrides the cluster-wide policy, witnesses or alert URL. */
    SETTING_DIFFERS(warning(), """
            title: The hosts disagree about the {subject}
            detail: The value is {valuesByHost|; }.
            step: Run sudo holdfast set {subject} VALUE on a manager.

            when hosts:
            title: The configuration file on {hosts|and} overrides the cluster's {subject}
            step: Remove {key} from the file on {hosts|and}, and run sudo holdfast reload there. The value from holdfast set then applies to all hosts.
            """),

    /** The saved policy and witnesses are damaged, could not be saved, or have a newer format. */
    SETTINGS_UNRELIABLE(error().scope(Scope.HOST), """
            title: {host} has lost the cluster's settings, and will not recover the Swarm by itself
            detail: Its file {file} was damaged or missing. It restores the settings as soon as it reaches a host that has them.
            step: If no other host has them, set the witnesses and allow the service VIPs again, and then run sudo holdfast set policy POLICY on a manager.

            when saveError:
            title: {host} cannot save the cluster's settings, and will not recover the Swarm by itself
            detail: Writing {file} failed: {saveError}.
            step: Free some disk space on {host}, or make the state directory writable.

            when newerDirectory:
            title: A later version of Holdfast has written the state on {host}, so self-healing is off there
            detail: This version leaves {newerDirectory} unchanged.
            step: Install the later version on {host} again.
            """),

    /** Holdfast cannot run in its container, which lacks a required option or is a Swarm task. */
    CONTAINER_MISCONFIGURED(error().scope(Scope.HOST), """
            title: The container lacks --network host
            detail: Holdfast needs it to manage the host's interfaces.
            step: Recreate the Holdfast container with the missing docker run option.

            when capabilities:
            title: The container lacks --privileged, or {--cap-add capabilities}
            detail: It must also run as root.

            when runDirectory:
            title: The container cannot write to {runDirectory}
            detail: If you use --read-only, also add --tmpfs /run.

            when configDirectory:
            title: The container lacks -v {configDirectory}:{configDirectory}
            detail: Nothing was written, because the configuration would be lost when the container exits.

            when swarmTask:
            title: Holdfast cannot run as a Swarm service
            detail: A recovery stops the Swarm's tasks, which would include the agent that has to finish it. Remove the service.
            """),

    /** Holdfast's container lacks an option or a mount that quorum recovery needs. */
    CONTAINER_LIMITED(warning().scope(Scope.HOST), """
            title: Holdfast on {host} cannot recover the Swarm
            detail: Docker's socket is not mounted in its container.
            step: Recreate the container with -v /var/run/docker.sock:/var/run/docker.sock, or set swarm.enabled = false.

            when lacksRestartPolicy:
            title: Holdfast's container on {host} lacks --restart always
            detail: The container might not start again after Docker restarts, so you would have to restart Docker yourself during a recovery.
            step: sudo docker update --restart always {container}

            when missingImage:
            title: The image of Holdfast's container on {host} no longer exists
            detail: Holdfast needs {missingImage} to restart Docker, so you would have to restart Docker yourself during a recovery.
            step: Build or load the image again, and recreate the container from it.

            when stateDirectory:
            title: Holdfast's container on {host} lacks a volume for its state
            detail: If the container is recreated, it loses track of where services keep their data and how to rejoin the Swarm.
            step: Recreate the container with -v {stateDirectory}:{stateDirectory}

            when lacksHostProcesses:
            title: Holdfast's container on {host} lacks --pid host
            detail: Without it, Holdfast mistakes network storage for a local disk, and can read Docker's settings only if they are mounted.
            step: Recreate the container with --pid host
            """),

    /** A hook failed the last time it ran. */
    HOOK_FAILED(warning().scope(Scope.HOST), """
            title: A hook failed on {host}
            detail: The {failure}. Holdfast does not retry it, so its work may not have been done.
            step: Run sudo journalctl -u holdfast | grep hook on {host} to see the error, and correct the script. This warning clears when the hook next succeeds, when you remove the hook and reload, or when the agent restarts.
            """),

    /** This host's most recent attempt to deliver a notification failed. */
    ALERTS_FAILING(warning().scope(Scope.HOST), """
            title: {host} could not deliver its last notification via {subject}
            detail: You may miss alerts until this is fixed. Error: {error}.
            step: Check that the receiver is running and that the alert URL or command is correct, and then run sudo holdfast alerts test on {host}.
            """),

    /** Only some hosts can send notifications, so the loss of those hosts would go unreported. */
    ALERTS_MISSING(warning(), """
            title: Alerts are not configured on {silentHosts|and}
            detail: You would not be notified of the loss of {alertingHosts|and}.
            step: Run sudo holdfast set alerts URL to set one receiver for all hosts, or copy alerts.command into each host's configuration file.
            """),

    /** The agent cannot listen on the HTTP port for the status page and the metrics. */
    HTTP_BIND_FAILED(warning().is(EXPECTED_IN_MAINTENANCE), """
            title: Holdfast cannot listen on its HTTP port on {subject}
            detail: The status page and the metrics are unavailable on that host, probably because another program is using the port.
            step: Run sudo ss -ltnp on {subject} to see which program is using the port (9651 by default). Stop that program, or change http.listen and run sudo holdfast reload.
            """),

    /** An internal error occurred in one of the agent's checks or background tasks. */
    CHECK_FAILED(error(), """
            title: A background task of Holdfast is failing on {host}
            detail: The agent keeps retrying the task {subject}.
            step: This is a bug in Holdfast. Please report it, and include the output of sudo journalctl -u holdfast from {host}.

            when error:
            title: An internal error keeps Holdfast from checking for some problems on {host}
            detail: Reason: {error}.
            """),

    /** Another host reported a finding that only a newer version of Holdfast recognizes. */
    OTHER(warning(), """
            title if title: {title}
            title: A newer version of Holdfast reports a problem with {subject}
            detail if detail: {detail}
            step: For details, run holdfast status on {host}.
            """),

    // The remaining checks of holdfast doctor

    /** The configuration file does not exist. */
    CONFIGURATION_MISSING(error().scope(Scope.DOCTOR), """
            title: The configuration file {subject} does not exist
            detail: If you keep it somewhere else, pass its path with -c.
            step if keepalivedFile: sudo holdfast init   # imports {keepalivedFile}
            step unless keepalivedFile: sudo holdfast init   # creates the file interactively
            """),

    /** The configuration file contains a VRRP password and is readable by every user. */
    PASSWORD_READABLE(error().scope(Scope.DOCTOR), """
            title: {subject} contains a password, but is readable by all users
            step: sudo chmod o= {subject}
            """),

    /** A program outside Docker listens on port 80 or 443, and no health check ties the VIP to it. */
    PROXY_NOT_TRACKED(note().scope(Scope.DOCTOR), """
            title: The VIP does not follow {subject}, which listens on port {port} of this host
            detail: Holdfast only follows the ports that Docker publishes, so the VIP can stay on a host where {subject} is not running.
            step: If clients reach {subject} at the VIP, add these lines to the configuration file on every host, and run sudo holdfast reload:
            step: holdfast.vrrp.checks.proxy { tcp = "127.0.0.1:{port}", fall = 3, weight = -50 }
            step: holdfast.vrrp.instances.{instance} { track.checks = [proxy], preempt = true }
            """),

    /** The interface of a VRRP instance does not exist, or is a port of a bridge or bond. */
    WRONG_INTERFACE(error().scope(Scope.DOCTOR), """
            title: Interface {subject} does not exist on this host
            detail: The available interfaces are {interfaces}.
            step: ip link show   # then correct the interface setting of {instance}

            when bridge:
            title: {subject} is a port of {bridge}, which receives all its packets
            detail:
            step: sudoedit {file}   # change the interface of {instance} to {bridge}, then run: sudo holdfast reload
            """),

    /** The interface of a VRRP instance is administratively down, or has no link. */
    INTERFACE_DOWN(error().scope(Scope.DOCTOR), """
            title: Interface {subject} is down
            step: sudo ip link set {subject} up

            when noCarrier:
            title: Interface {subject} has no carrier
            detail: Check the cable and the switch port.
            step: ip link show {subject}
            """),

    /** A VRRP instance runs on Wi-Fi with settings that are only reliable on a wired network. */
    WIFI_SETTINGS(warning().scope(Scope.DOCTOR), """
            title: {subject} is a Wi-Fi interface, where multicast packets are often lost
            detail: Lost advertisements can cause unnecessary failovers. Use unicast, or tolerate more missed advertisements.
            step: {commands}

            when virtualMac:
            title: {subject} is a Wi-Fi interface, which does not support a virtual MAC address
            detail:
            step: sudoedit {file}   # remove the virtual MAC address from {instance}, then run: sudo holdfast reload
            """),

    /** The interface has no IP address of its own in the VIP's subnet, or has one with a different prefix length. */
    PREFIX_MISMATCH(warning().scope(Scope.DOCTOR), """
            title: The VIP's prefix length does not match the subnet of {interface}
            detail: The VIP is {vip}, but {interface} has {ownAddress}.
            step: sudoedit {file}   # change the VIP to {correctedVip}, then run: sudo holdfast reload

            when noOwnAddress:
            title: {interface} has no IP address of its own in the subnet of the VIP {vip}
            detail:
            step: sudo ip address add ADDRESS/{prefixLength} dev {interface}
            """),

    /** The host uses a VIP as the source address of its outgoing connections, so they break when the VIP moves. */
    VIP_IS_SOURCE(warning().scope(Scope.DOCTOR), """
            title: Outgoing connections from this host use the VIP {subject} as their source address
            detail: They will break at the next failover. The kernel prefers the VIP because it was added to {interface} before {ownAddress}.
            step: sudo sysctl -w net/ipv4/conf/{interface}/promote_secondaries=1 && sudo ip address del {subject}/{prefixLength} dev {interface}   # the agent adds the VIP again immediately; configure it as a /32 to prevent this
            """),

    /** IPv6 router advertisements may pass a VIP's short lifetime on to clients. */
    VIP_LIFETIME_ADVERTISED(warning().scope(Scope.DOCTOR), """
            title: Clients may inherit the short lifetime of {vip}
            detail: The VIP is this host's only address in its prefix, and has a lifetime of {seconds} s.
            detail: If dnsmasq sends router advertisements for the prefix, clients inherit that lifetime and keep losing their addresses.
            step if hocon: sudoedit {file}   # set vip-lifetime = off in {instance}, then run: sudo holdfast reload
            step unless hocon: sudo holdfast import {file}   # switch to the converted file, and set vip-lifetime = off in {instance}
            """),

    /** A kernel setting (sysctl) keeps the VIP from working. */
    KERNEL_SETTING(error().scope(Scope.DOCTOR), """
            title: This host does not answer ARP requests for the VIPs of {instance}
            detail: {key} is set to 8, so clients cannot reach a VIP while this host owns it.
            step: sudo sysctl -w {key}=0   # also correct /etc/sysctl.conf or the file in /etc/sysctl.d that sets it, or it returns at the next boot

            when ipv6:
            title: IPv6 is disabled on {subject}
            detail: {instance} is an IPv6 instance, so it cannot run.
            """),

    /** systemd-networkd removes the VIP from the interface whenever it restarts. */
    NETWORKD_REMOVES_VIP(warning().scope(Scope.DOCTOR), """
            title: systemd-networkd removes the VIP whenever it restarts
            detail: It manages {subject} through {file}, and deletes addresses that it did not configure.
            step: sudo mkdir -p {directory} && printf '[Network]\\nKeepConfiguration=yes\\n' | sudo tee {directory}/holdfast.conf && sudo networkctl reload
            """),

    /** Another router on the same network segment uses the same virtual router ID for other IP addresses. */
    VRID_IN_USE(error().scope(Scope.DOCTOR), """
            title: Another router uses the same virtual router ID as {subject}
            detail: {routers} advertises ID {routerId} on {interface} for {addresses}.
            step: {commands}   # on all hosts; stop the BACKUPs first and start them last, so that only one host owns the VIP
            """),

    /** keepalived runs the same virtual router on this host, or will do so after the next boot. */
    KEEPALIVED_CONFLICT(error().scope(Scope.DOCTOR), """
            title: keepalived is still enabled
            detail: After the next boot, its instance {instance} will compete for the VIP of {subject}.
            step: sudo systemctl disable --now keepalived

            when running:
            title: keepalived is running on this host, and conflicts with {subject}
            detail: Its instance {instance} also uses virtual router ID {routerId} on {interface}.
            step: sudo systemctl disable --now keepalived && sudo systemctl enable --now holdfast   # this also stops everything else that keepalived does on this host
            """),

    /** Docker's socket does not exist, no daemon is listening on it, or the current user may not use it. */
    DOCKER_SOCKET_INACCESSIBLE(error().scope(Scope.DOCTOR).causedBy(ALWAYS, DOCKER_DOWN), """
            title: Docker is not running
            detail: No process is listening on {subject}.
            step: sudo systemctl start docker   # if it stops again, check sudo journalctl -u docker and holdfast status

            when permissionDenied:
            title: The current user does not have permission to use {subject}
            detail:
            step: sudo holdfast doctor   # or run sudo usermod -aG docker $USER, which is equivalent to granting root access

            when missing:
            title: Docker's socket {subject} does not exist
            detail: Holdfast cannot monitor or recover the Swarm without it.
            step: sudo systemctl start docker
            """),

    /** A socket proxy or an authorization plugin blocks changes that Holdfast has to make through Docker's socket. */
    DOCKER_SOCKET_RESTRICTED(error().scope(Scope.DOCTOR), """
            title: Docker's socket rejects changes
            detail: A socket proxy or an authorization plugin blocks POST requests to {paths} ({error}).
            detail: Holdfast needs them to recover the Swarm and to protect stateful services.
            step if inContainer: Recreate the container with Docker's own socket: -v /var/run/docker.sock:/var/run/docker.sock
            step unless inContainer: Set swarm.docker-host to Docker's own socket, or allow these requests in the proxy or plugin.
            """),

    /** The process lacks a Linux capability that the agent requires. */
    CAPABILITY_MISSING(error().scope(Scope.DOCTOR), """
            title: This process lacks {subject}
            detail: The agent cannot run without this capability.
            step: sudo holdfast doctor   # or, for a container, recreate it with --cap-add {capability}
            """),

    /** Real-time scheduling is enabled, but the process lacks {@code CAP_SYS_NICE}. */
    REAL_TIME_DENIED(warning().scope(Scope.DOCTOR), """
            title: This process lacks CAP_SYS_NICE
            detail: Without it, the agent cannot use real-time scheduling, so heavy CPU load may delay its advertisements and cause a failover.
            step: Grant CAP_SYS_NICE to the agent. For a container, recreate it with --cap-add SYS_NICE.
            """);

    /** The severity of a finding, the most severe first. */
    public enum Severity implements LabeledEnum {
        /** Something does not work, or will not work when it is needed. */
        ERROR,
        /** Something may not work. */
        WARNING,
        /** A reminder, or something expected. It is shown, but causes no alert and fails no check. */
        NOTE
    }

    /** Where a finding is detected, which determines whether reports from several hosts describe the same problem. */
    public enum Scope {
        /** Reports with the same subject describe the same problem, whichever host they come from. */
        CLUSTER,
        /** The subject is local to a host, such as a hook, so each host's report is a separate problem. */
        HOST,
        /** Only {@code holdfast doctor} checks for the problem; the running agent does not. */
        DOCTOR
    }

    private final Definition definition;
    private final Wording wording;

    FindingCode(Definition definition, String wording) {
        this.definition = definition;
        this.wording = new Wording(wording);
    }

    private static FindingCode[] hostFailures() {
        return new FindingCode[] {HOST_UNREACHABLE, DIFFERENT_SWARM, DOCKER_DOWN, SWARM_NODE_UNHEALTHY, SWARM_NO_LEADER
        };
    }

    /** Returns the signs of a lost node, including those that appear before Swarm marks it as down. */
    static FindingCode[] lostNode() {
        return Stream.concat(Stream.of(NODE_DOWN), Stream.of(hostFailures())).toArray(FindingCode[]::new);
    }

    private static FindingCode[] dockerFailures() {
        return new FindingCode[] {DIFFERENT_SWARM, DOCKER_DOWN, SWARM_NODE_UNHEALTHY, SWARM_NO_LEADER};
    }

    private static FindingCode[] leaderFailures() {
        return new FindingCode[] {SWARM_DIVERGED, TWO_LEADERS, SWARM_NO_LEADER};
    }

    private static FindingCode[] networkFailures() {
        return new FindingCode[] {DOCKER_RULES_MISSING, OVERLAY_PACKETS_LOST, OVERLAY_BROKEN};
    }

    /** These causes take precedence, because the remedies of their effects would start a task on the same volume. */
    private static FindingCode[] oldContainers() {
        return new FindingCode[] {VOLUME_SHARED, CONTAINER_LEFT_RUNNING};
    }

    /** Returns the code with the given label, or {@link #OTHER} if this version does not know the label. */
    public static FindingCode fromLabel(String label) {
        return LabeledEnum.parse(FindingCode.class, label).orElse(OTHER);
    }

    /** Returns whether this is a lost quorum, or a failure that takes a host's vote away. */
    public boolean concernsQuorum() {
        return List.of(hostFailures()).contains(this);
    }

    public Definition definition() {
        return definition;
    }

    Wording wording() {
        return wording;
    }

    public Severity severity() {
        return definition.severity();
    }

    public Scope scope() {
        return definition.scope();
    }

    public boolean is(Definition.Trait trait) {
        return definition.traits().contains(trait);
    }
}
