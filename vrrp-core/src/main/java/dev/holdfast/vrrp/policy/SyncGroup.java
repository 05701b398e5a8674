package dev.holdfast.vrrp.policy;

import dev.holdfast.vrrp.election.VirtualRouter;
import dev.holdfast.vrrp.election.VrrpState;
import java.util.Arrays;
import java.util.List;

/**
 * Virtual routers that fail over together, like keepalived's {@code vrrp_sync_group}. A typical group consists of a
 * gateway's internal and external VIP.
 *
 * <p>A fault in one member puts all members into FAULT, and they restart as BACKUP when the last fault clears. When one
 * member leaves MASTER, for example in a handover, the others resign too.
 *
 * <p>The group only becomes MASTER when every member is ready to. This keeps the VIPs together, and prevents two hosts
 * with different broken links from taking over from each other in turn. The drawback is that if the MASTER becomes
 * unreachable on only one link, and does not notice it, there is no failover.
 *
 * <p>All members on a host should have the same priority. If each host has the higher priority in a different member,
 * the current MASTER remains. An instance that a reload adds to a MASTER group starts as BACKUP, without affecting the
 * other members.
 *
 * <p>This class is not thread-safe. Call {@link #settle} after each event of a member.
 */
public final class SyncGroup {
    private final String name;
    private final List<VirtualRouter> members;
    private final boolean[] wasMaster;

    /**
     * Forms a group, without changing the state of its members.
     *
     * @param name the name that appears in the log and is passed to hooks
     * @param members one or more routers that belong to no other group. Their order must be the same on all hosts,
     *     because the first member's address breaks ties between equal priorities
     * @param hasNewBackup whether a running BACKUP has just been added to the group. The MASTER members then resign, so
     *     that a new election puts all VIPs on one host
     */
    public SyncGroup(String name, List<VirtualRouter> members, boolean hasNewBackup) {
        if (members.isEmpty()) {
            throw new IllegalArgumentException("the sync group " + name + " needs at least one member");
        }
        this.name = name;
        this.members = List.copyOf(members);
        this.wasMaster = new boolean[members.size()];
        for (int i = 0; i < members.size(); i++) {
            members.get(i).joinGroup(i == 0);
        }
        rememberMasters();
        if (hasNewBackup && isAny(VrrpState.MASTER) && isAny(VrrpState.BACKUP)) {
            // This makes the first settle() act as if the BACKUP had just left MASTER.
            Arrays.fill(wasMaster, true);
        }
    }

    public String name() {
        return name;
    }

    /**
     * Returns the group's state for hooks: the first of FAULT, MASTER, BACKUP and INIT that any member is in. A new
     * BACKUP member therefore does not change the state of a MASTER group.
     */
    public VrrpState state() {
        if (isAny(VrrpState.FAULT)) {
            return VrrpState.FAULT;
        }
        if (isAny(VrrpState.MASTER)) {
            return VrrpState.MASTER;
        }
        return isAny(VrrpState.BACKUP) ? VrrpState.BACKUP : VrrpState.INIT;
    }

    /** Brings the members into a consistent state. Call this after each event of a member, with that event's time. */
    public void settle(long now) {
        boolean faulty = false;
        boolean leftMaster = false;
        for (int i = 0; i < wasMaster.length; i++) {
            faulty |= members.get(i).hasFault();
            leftMaster |= wasMaster[i] && members.get(i).state() != VrrpState.MASTER;
        }
        for (int i = 0; i < wasMaster.length; i++) {
            members.get(i).groupFaultChanged(now, faulty);
        }
        if (leftMaster) {
            for (int i = 0; i < wasMaster.length; i++) {
                members.get(i).becomeBackup(now);
            }
        }
        if (allCanBeMaster()) {
            for (int i = 0; i < wasMaster.length; i++) {
                members.get(i).becomeMaster(now);
            }
        }
        rememberMasters();
    }

    private boolean allCanBeMaster() {
        for (int i = 0; i < wasMaster.length; i++) {
            VirtualRouter member = members.get(i);
            if (member.state() != VrrpState.MASTER && !member.isReady()) {
                return false;
            }
        }
        return true;
    }

    private boolean isAny(VrrpState state) {
        for (int i = 0; i < wasMaster.length; i++) {
            if (members.get(i).state() == state) {
                return true;
            }
        }
        return false;
    }

    private void rememberMasters() {
        for (int i = 0; i < wasMaster.length; i++) {
            wasMaster[i] = members.get(i).state() == VrrpState.MASTER;
        }
    }
}
