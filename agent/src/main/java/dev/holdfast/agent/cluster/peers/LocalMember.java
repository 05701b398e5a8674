package dev.holdfast.agent.cluster.peers;

import dev.holdfast.config.loader.SharedSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.net.InetAddress;
import java.util.Map;
import java.util.Set;

/**
 * This host as a member of the cluster: the access that {@link PeerMessenger} needs to the VRRP engine and the
 * configuration. Implementations must be thread-safe.
 */
public interface LocalMember {
    /**
     * Applies the member list to the VRRP instances, and returns the details that this host then publishes in its
     * own entry of the list.
     */
    Member.Details applyListAndDescribeHost(MemberList list);

    /** Called when another agent reports a change in its containers, its routers or its probes. */
    void onPeerAddressReportChanged();

    /** Returns the addresses of the current MASTERs of the instances in which this host is BACKUP. */
    Set<InetAddress> masters();

    /** Returns the latest senders of advertisements that were signed with the cluster token. */
    Set<InetAddress> signers();

    /** Returns the values to use for the cluster-wide settings that have none yet. */
    Map<SettingKey, String> initialSettings();

    /** Returns the part of the configuration that a joining host copies. */
    SharedSettings sharedSettings() throws ConfigException;
}
