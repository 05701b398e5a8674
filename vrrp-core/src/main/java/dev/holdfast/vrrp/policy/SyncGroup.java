package dev.holdfast.vrrp.policy;

import dev.holdfast.vrrp.fsm.VirtualRouter;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.util.Arrays;
import java.util.List;

/**
 * Virtual routers that move together, like keepalived's {@code vrrp_sync_group}. A typical group is the inner and the
 * outer address of a gateway.
 *
 * <p>A fault of one member puts all in FAULT. When the last fault clears, all listen first. When one member leaves
 * MASTER, the others resign.
 *
 * <p>The group becomes MASTER only when no member hears a MASTER that it obeys. So the addresses stay together, and two
 * hosts with different broken links don't take the role from each other in turns. The drawback: if a MASTER is lost on
 * only one link and its group does not notice, nobody takes over there.
 *
 * <p>Members hand over together. If one finds a successor, all leave MASTER. A new instance that joins a MASTER group
 * in a reload listens first and does not affect the others.
 *
 * <p>Give all members on a host the same priority. If each host wins in a different member, the current MASTER keeps
 * the role.
 *
 * <p>Not thread-safe. Call {@link #settle} after each event of a member.
 */
public final class SyncGroup {
    private final String name;
    private final List<VirtualRouter> members;
    private final boolean[] wasMaster;

    /**
     * Joins the routers, which stay in the state they are in.
     *
     * @param name for logs and hooks
     * @param members at least one, each only in this group; in the same order on all hosts, because the address of the
     *     first member breaks a tie between equal priorities
     * @param hasNewBackup whether a BACKUP member is new to the group; then the MASTER members resign, so that one host gets all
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
            // The first settle gives up the role.
            Arrays.fill(wasMaster, true);
        }
    }

    /** The configured name. */
    public String name() {
        return name;
    }

    /**
     * The state of the group, as hooks see it: the first of FAULT, MASTER, BACKUP and INIT that a member is in. So a
     * new BACKUP member does not change the state of a MASTER group. Does not allocate.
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

    /**
     * Brings the members into a consistent state. Call it after each event of a member, with the same time, before the
     * next event. Does not allocate.
     */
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
