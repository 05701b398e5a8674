package dev.holdfast.agent.init;

import dev.holdfast.agent.init.InitRefusedException.InitRefusal;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Who has a virtual address before this host joins.
 *
 * @param here its holder on this host
 * @param heard all received adverts, also those for other addresses
 * @param answers whether some other host answers for it
 */
public record VipHolderToJoin(Here here, Set<ObservedAdvert> heard, boolean answers) {
    /** What may have the address on this host. */
    public enum Here {
        /** Nothing. */
        NOTHING,
        /** An agent. */
        HOLDFAST,
        /** A keepalived. */
        KEEPALIVED,
        /** The host itself. */
        HOST
    }

    /** Copies the set. */
    public VipHolderToJoin {
        heard = Set.copyOf(heard);
    }

    /**
     * Returns an advert of the MASTER that this host must join; empty if nobody has the address.
     *
     * @param id the virtual router id that was requested
     * @param unicast whether unicast was requested
     * @throws InitRefusedException if this host can't join safely
     */
    public Optional<ObservedAdvert> toJoin(IpAddress vip, Optional<Integer> id, boolean unicast)
            throws InitRefusedException {
        switch (here) {
            case HOLDFAST ->
                throw new InitRefusedException(
                        InitRefusal.ADDRESS_IS_HERE,
                        "Holdfast runs on this host and has " + vip + " now; see: sudo holdfast status");
            case KEEPALIVED ->
                throw new InitRefusedException(
                        InitRefusal.ADDRESS_IS_HERE,
                        "keepalived runs on this host and has " + vip
                                + " now; to take over its configuration: sudo holdfast init, without --vip");
            case HOST ->
                throw new InitRefusedException(
                        InitRefusal.ADDRESS_IS_HERE,
                        vip + " is this host's own address; a virtual address is one that no host has as its own");
            case NOTHING -> {}
        }
        List<ObservedAdvert> serving = heard.stream()
                .filter(router -> router.addresses().contains(vip))
                .sorted(Comparator.comparingInt(ObservedAdvert::priority).reversed())
                .toList();
        if (serving.isEmpty()) {
            if (answers) {
                throw new InitRefusedException(
                        InitRefusal.ADDRESS_TAKEN,
                        "another host has " + vip
                                + ", and no VRRP advertisement of it arrives here. If a virtual router has it, a firewall drops "
                                + "protocol 112, or this host is missing in its list of unicast peers. If not, take another address. "
                                + "If Holdfast has it, use holdfast join. --force writes it anyway");
            }
            return Optional.empty();
        }
        ObservedAdvert master = serving.getFirst();
        String who = master.source() + " has " + vip + " now, ";
        for (ObservedAdvert other : serving) {
            if (other.virtualRouterId() != master.virtualRouterId()
                    || !other.settings().equals(master.settings())) {
                throw new InitRefusedException(
                        InitRefusal.SEVERAL_ROUTERS,
                        who + "and " + other.source() + " advertises it too, with another virtual router id, version,"
                                + " interval or password; give both the same first");
            }
        }
        if (master.settings().authentication().isEmpty()) {
            throw new InitRefusedException(
                    InitRefusal.ADVERTS_SIGNED,
                    who + "and signs its advertisements. If it runs Holdfast: sudo holdfast join " + vip
                            + ". Otherwise copy its configuration and its keys to this host");
        }
        if (id.isPresent() && id.get() != master.virtualRouterId()) {
            throw new InitRefusedException(
                    InitRefusal.OTHER_ID,
                    who + "with the virtual router id " + master.virtualRouterId() + "; with " + id.get()
                            + " both hosts would hold it");
        }
        if (unicast && !master.settings().unicast()) {
            throw new InitRefusedException(
                    InitRefusal.OTHER_TRANSPORT,
                    who + "and advertises it by multicast; with unicast both hosts would hold it. Leave out --peers");
        }
        return Optional.of(master);
    }

    /** Refuses an advert that also lists this host's address or gateway. Anybody can forge one, and joining would cut this host off. */
    public static void checkAddresses(ObservedAdvert master, IpAddress vip, HostSurvey host)
            throws InitRefusedException {
        for (IpAddress address : master.addresses()) {
            boolean isGateway = host.route()
                    .filter(route -> route.gateway().equals(address.toInetAddress()))
                    .isPresent();
            if (!address.equals(vip) && (isGateway || host.has(Set.of(address)))) {
                throw new InitRefusedException(
                        InitRefusal.ADVERTS_SUSPECT,
                        master.source() + " advertises " + vip + " together with " + address + ", which is this host's "
                                + (isGateway ? "gateway" : "own address")
                                + "; if that is intended, copy its configuration to this host");
            }
        }
    }
}
