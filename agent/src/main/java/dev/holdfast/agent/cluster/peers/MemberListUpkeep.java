package dev.holdfast.agent.cluster.peers;

import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import java.net.InetAddress;
import java.util.Set;

/**
 * Keeps this host and the {@link MemberList} consistent with each other: applies the list to VRRP, publishes this
 * host's own entry and initial settings in the list, and drops the reports of removed members. It runs on
 * {@link PeerMessenger}'s background thread, as a step of each {@link PeerDiscovery} run.
 */
record MemberListUpkeep(Membership membership, PeerReports reports, LocalMember host) {
    /**
     * Runs all updates once.
     *
     * @param connectedAgents the names of the connected agents
     * @param routers the other hosts that are known to take part in VRRP
     */
    void run(PeerSettings settings, Set<String> connectedAgents, Set<InetAddress> routers) {
        ClusterIdentity cluster = settings.cluster();
        membership.recordVips(cluster.vips());
        Membership.NetworkView network =
                new Membership.NetworkView(settings.node(), connectedAgents, routers, cluster.seeds());
        MemberList list = membership.list();

        MemberList.Signing signing = chooseSigningStage(settings, list);
        Member.Details localDetails = host.applyListAndDescribeHost(list);
        membership.updateLocalEntry(network, localDetails, signing);
        host.initialSettings().forEach(membership::setIfAbsent);
        dropReportsOfRemovedMembers(list);
    }

    /**
     * Returns the stage of advertisement signing that this host must use. A host that has lost its state directory no
     * longer knows that the cluster signs. It must resume signing when it receives signed advertisements, or the other
     * hosts would reject its own advertisements and there would be two MASTERs.
     */
    private MemberList.Signing chooseSigningStage(PeerSettings settings, MemberList list) {
        boolean onlyOthersSign =
                list.signing() == MemberList.Signing.OFF && !host.signers().isEmpty();
        MemberList corrected = onlyOthersSign ? list.advanceSigningTo(MemberList.Signing.STARTED) : list;
        return ClusterAdvertisements.signingStage(settings.config(), corrected);
    }

    private void dropReportsOfRemovedMembers(MemberList list) {
        for (Member entry : list.entries()) {
            if (!entry.isMember()) {
                reports.forget(entry.name());
            }
        }
    }
}
