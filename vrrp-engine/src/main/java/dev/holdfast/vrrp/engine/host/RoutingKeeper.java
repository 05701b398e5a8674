package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.spec.Routing;
import dev.holdfast.vrrp.engine.spec.VirtualRoute;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps an instance's routes and rules in the kernel only while it is MASTER. It does not list them: adding an existing entry or removing a missing
 * one changes nothing, and the error number shows that.
 */
public final class RoutingKeeper {
    /**
     * The result of checking the routes and rules.
     *
     * @param vanished what was there at the last check, and had to be added again
     * @param failed what could not be done, as text
     */
    record Outcome(List<String> vanished, List<String> failed) {}

    private final HostNetwork network;
    private final NetlinkClient netlink;
    private final Set<Object> held = new LinkedHashSet<>();

    /** Whether there may be something to remove. True at first, because of leftovers from an earlier run. */
    private boolean mayHaveEntries = true;

    RoutingKeeper(HostNetwork network, NetlinkClient netlink) {
        this.network = network;
        this.netlink = netlink;
    }

    /** Adds what is not there. */
    Outcome hold(Routing wanted) {
        Outcome outcome = new Outcome(new ArrayList<>(), new ArrayList<>());
        if (wanted.isEmpty()) {
            return outcome;
        }
        mayHaveEntries = true;
        wanted.routes().forEach(route -> added(route, add(route), outcome));
        wanted.rules().forEach(rule -> added(rule, netlink.addRule(rule.entry()), outcome));
        return outcome;
    }

    private int add(VirtualRoute route) {
        boolean missing = route.devices().anyMatch(name -> network.link(name) == null);
        return missing ? -Errno.ENODEV.number() : netlink.addRoute(route.entry(this::ifindexOf));
    }

    private void added(Object what, int result, Outcome outcome) {
        if (result == 0) {
            if (!held.add(what)) {
                outcome.vanished().add(what.toString());
            }
        } else if (Errno.EEXIST.is(result)) {
            held.add(what);
        } else {
            outcome.failed().add(what + " could not be added: " + netlink.describe(result));
        }
    }

    /** Removes what is there, in the opposite order. */
    Outcome release(Routing unwanted) {
        Outcome outcome = new Outcome(new ArrayList<>(), new ArrayList<>());
        if (unwanted.isEmpty() || !mayHaveEntries) {
            return outcome;
        }
        unwanted.rules().reversed().forEach(rule -> removed(rule, netlink.removeRule(rule.entry()), outcome));
        for (VirtualRoute route : unwanted.routes().reversed()) {
            // A route goes with its interface. An IPv6 multipath route keeps its other hops, so it is still removed.
            boolean gone = route.device().isPresent() && ifindexOf(route.device()) == 0;
            removed(route, gone ? 0 : netlink.removeRoute(route.entry(this::ifindexOf)), outcome);
        }
        mayHaveEntries = !outcome.failed().isEmpty();
        return outcome;
    }

    private void removed(Object what, int result, Outcome outcome) {
        held.remove(what);
        boolean gone = result == 0
                || Errno.ESRCH.is(result)
                || Errno.ENOENT.is(result)
                || Errno.ENODEV.is(result)
                // A kernel without that family has none of its routes.
                || Errno.EAFNOSUPPORT.is(result)
                || Errno.EOPNOTSUPP.is(result);
        if (!gone) {
            outcome.failed().add(what + " could not be removed: " + netlink.describe(result));
        }
    }

    /** Removes what the new configuration no longer has. */
    Outcome configure(Routing before, Routing after) {
        mayHaveEntries = true;
        Outcome outcome = release(new Routing(
                before.routes().stream()
                        .filter(route -> !after.routes().contains(route))
                        .toList(),
                before.rules().stream()
                        .filter(rule -> !after.rules().contains(rule))
                        .toList()));
        mayHaveEntries = true;
        return outcome;
    }

    /** The index of an interface; 0 if none is named or it does not exist. */
    private int ifindexOf(Optional<String> device) {
        return device.map(network::link).map(Link::index).orElse(0);
    }
}
