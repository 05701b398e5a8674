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
 * The routes and rules of one instance, in the kernel if and only if it is MASTER. The kernel itself is asked what is there:
 * adding what exists already changes nothing and says so, and so does removing what is gone.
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
    private final NetlinkClient requests;
    private final Set<Object> held = new LinkedHashSet<>();

    /** Whether there may be something to remove. True at first, because of leftovers from an earlier run. */
    private boolean unclear = true;

    RoutingKeeper(HostNetwork network, NetlinkClient requests) {
        this.network = network;
        this.requests = requests;
    }

    /** Adds what is not there. */
    Outcome hold(Routing wanted) {
        Outcome outcome = new Outcome(new ArrayList<>(), new ArrayList<>());
        if (wanted.isEmpty()) {
            return outcome;
        }
        unclear = true;
        wanted.routes().forEach(route -> added(route, add(route), outcome));
        wanted.rules().forEach(rule -> added(rule, requests.addRule(rule.entry()), outcome));
        return outcome;
    }

    private int add(VirtualRoute route) {
        boolean missing = route.devices().anyMatch(name -> network.link(name) == null);
        return missing ? -Errno.ENODEV.number() : requests.addRoute(route.entry(this::ifindexOf));
    }

    private void added(Object what, int result, Outcome outcome) {
        if (result == 0) {
            if (!held.add(what)) {
                outcome.vanished().add(what.toString());
            }
        } else if (Errno.EEXIST.is(result)) {
            held.add(what);
        } else {
            outcome.failed().add(what + " could not be added: " + requests.describe(result));
        }
    }

    /** Removes what is there, in the opposite order. */
    Outcome release(Routing unwanted) {
        Outcome outcome = new Outcome(new ArrayList<>(), new ArrayList<>());
        if (unwanted.isEmpty() || !unclear) {
            return outcome;
        }
        unwanted.rules().reversed().forEach(rule -> removed(rule, requests.removeRule(rule.entry()), outcome));
        for (VirtualRoute route : unwanted.routes().reversed()) {
            // A route goes with its interface. An IPv6 multipath route keeps its other hops, so it is still removed.
            boolean gone = route.device().isPresent() && ifindexOf(route.device()) == 0;
            removed(route, gone ? 0 : requests.removeRoute(route.entry(this::ifindexOf)), outcome);
        }
        unclear = !outcome.failed().isEmpty();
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
            outcome.failed().add(what + " could not be removed: " + requests.describe(result));
        }
    }

    /** Another configuration: removes what it no longer has. */
    Outcome configure(Routing before, Routing after) {
        unclear = true;
        Outcome outcome = release(new Routing(
                before.routes().stream()
                        .filter(route -> !after.routes().contains(route))
                        .toList(),
                before.rules().stream()
                        .filter(rule -> !after.rules().contains(rule))
                        .toList()));
        unclear = true;
        return outcome;
    }

    /** The index of an interface; 0 if none is named or it does not exist. */
    private int ifindexOf(Optional<String> device) {
        return device.map(network::link).map(Link::index).orElse(0);
    }
}
