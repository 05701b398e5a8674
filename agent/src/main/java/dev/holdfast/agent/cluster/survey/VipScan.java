package dev.holdfast.agent.cluster.survey;

import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.swarm.docker.OwnContainer;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.net.IpAddress;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The result of scanning for the current owner of a virtual IP address (VIP). {@code holdfast init} uses it to decide
 * whether the address is free, belongs to a VRRP router that this host can join, or must be refused.
 *
 * @param localHolder what owns the VIP on this host
 * @param advertisements all VRRP advertisements received during the scan, including those for other addresses
 * @param respondsToPing whether another host replied to a ping or ARP request for the address
 */
public record VipScan(LocalHolder localHolder, Set<ObservedAdvertisement> advertisements, boolean respondsToPing) {
    /** What owns the VIP on this host. */
    public enum LocalHolder {
        /** The address is not assigned to this host. */
        NOTHING,
        /** A running Holdfast agent owns the VIP. */
        HOLDFAST,
        /** A running keepalived owns the VIP. */
        KEEPALIVED,
        /** The address is one of the host's own, or was added by a program that this process cannot see. */
        HOST
    }

    public VipScan {
        advertisements = Set.copyOf(advertisements);
    }

    /**
     * Returns an advertisement of the MASTER that this host must join; empty if the VIP is unused.
     *
     * @param requestedId the virtual router ID that was requested
     * @param unicast whether unicast was requested
     * @throws InitRefusedException if this host can't join safely
     */
    public Optional<ObservedAdvertisement> findMasterToJoin(
            IpAddress vip, Optional<Integer> requestedId, boolean unicast) throws InitRefusedException {
        requireNoLocalHolder(vip);
        List<ObservedAdvertisement> advertisementsForVip = advertisements.stream()
                .filter(advertisement -> advertisement.addresses().contains(vip))
                .sorted(Comparator.comparingInt(ObservedAdvertisement::priority).reversed())
                .toList();
        if (advertisementsForVip.isEmpty()) {
            requireUnused(vip);
            return Optional.empty();
        }
        ObservedAdvertisement master = advertisementsForVip.getFirst();
        requireJoinable(master, advertisementsForVip, vip, requestedId, unicast);
        return Optional.of(master);
    }

    private void requireNoLocalHolder(IpAddress vip) throws InitRefusedException {
        switch (localHolder) {
            case HOLDFAST ->
                throw new InitRefusedException(
                        InitRefusal.ADDRESS_IS_HERE,
                        "Holdfast is already running on this host and owns " + vip
                                + "; run sudo holdfast status for details");
            case KEEPALIVED ->
                throw new InitRefusedException(
                        InitRefusal.ADDRESS_IS_HERE,
                        "keepalived is running on this host and owns " + vip
                                + (Files.exists(DefaultPaths.KEEPALIVED_CONF)
                                        ? ". To import its configuration, run sudo holdfast init without --vip"
                                        : ". Stop keepalived first, or import its configuration. "
                                                + describeMissingKeepalivedConf()));
            case HOST ->
                throw new InitRefusedException(
                        InitRefusal.ADDRESS_IS_HERE,
                        "this host already has " + vip + ". If that is the host's own address, choose a free one. If"
                                + " keepalived owns it, stop keepalived first. If it is left over from a keepalived"
                                + " process that was killed, run: sudo ip address flush to " + vip);
            case NOTHING -> {}
        }
    }

    /** Explains how to give {@code init} the configuration of a keepalived that runs in a container. */
    public static String describeMissingKeepalivedConf() {
        return "There is no " + DefaultPaths.KEEPALIVED_CONF
                + " on this host. If keepalived runs in a container, copy its"
                + " configuration directory to the host:"
                + " sudo docker cp NAME:/etc/keepalived /etc/. Then run init without --vip"
                + (OwnContainer.exists() ? ", and with -v /etc/keepalived:/etc/keepalived." : ".");
    }

    private void requireUnused(IpAddress vip) throws InitRefusedException {
        if (respondsToPing) {
            throw new InitRefusedException(
                    InitRefusal.ADDRESS_TAKEN,
                    "another device, such as the gateway, already uses " + vip
                            + ". Choose an unused address as the VIP. If that device is a Holdfast or keepalived host, its"
                            + " VRRP advertisements do not reach this host: allow IP protocol 112 in the firewall, or add"
                            + " this host to its unicast peers");
        }
    }

    /** Rejects any mismatch that would make routers ignore each other's advertisements and both become MASTER. */
    private static void requireJoinable(
            ObservedAdvertisement master,
            List<ObservedAdvertisement> advertisementsForVip,
            IpAddress vip,
            Optional<Integer> requestedId,
            boolean unicast)
            throws InitRefusedException {
        String messagePrefix = master.source() + " currently owns " + vip + " ";
        for (ObservedAdvertisement other : advertisementsForVip) {
            if (other.virtualRouterId() != master.virtualRouterId()
                    || !other.settings().equals(master.settings())) {
                throw new InitRefusedException(
                        InitRefusal.SEVERAL_ROUTERS,
                        messagePrefix + "and " + other.source()
                                + " also advertises it, with a different virtual router ID, version, interval or"
                                + " password. Make these settings match on both hosts first");
            }
        }
        // Empty means that the authentication cannot be copied from the advertisement, not that there is none.
        if (master.settings().authentication().isEmpty()) {
            throw new InitRefusedException(
                    InitRefusal.ADVERTISEMENTS_SIGNED,
                    messagePrefix + "and signs its advertisements. If that host runs Holdfast, run: sudo holdfast join "
                            + vip + ". Otherwise copy its configuration and its keys to this host");
        }
        if (requestedId.isPresent() && requestedId.get() != master.virtualRouterId()) {
            throw new InitRefusedException(
                    InitRefusal.OTHER_ID,
                    messagePrefix + "with virtual router ID " + master.virtualRouterId() + ". With ID "
                            + requestedId.get() + ", both hosts would own the VIP");
        }
        if (unicast && !master.settings().unicast()) {
            throw new InitRefusedException(
                    InitRefusal.OTHER_TRANSPORT,
                    messagePrefix
                            + "and advertises it by multicast. With unicast, both hosts would own the VIP, so omit"
                            + " --peers");
        }
    }

    /**
     * Rejects an advertisement that also lists this host's own address or its gateway. Advertisements can be forged,
     * and managing such an address as a VIP would disconnect this host.
     */
    public static void requireSafeAddresses(ObservedAdvertisement master, IpAddress vip, HostSurvey host)
            throws InitRefusedException {
        for (IpAddress address : master.addresses()) {
            boolean isGateway = host.defaultRoute()
                    .filter(route -> route.gateway().equals(address.toInetAddress()))
                    .isPresent();
            if (!address.equals(vip) && (isGateway || host.hasAnyAddress(Set.of(address)))) {
                throw new InitRefusedException(
                        InitRefusal.ADVERTISEMENTS_SUSPECT,
                        master.source() + " advertises " + vip + " together with " + address + ", which is this host's "
                                + (isGateway ? "gateway" : "own address")
                                + "; if that is intended, copy its configuration to this host");
            }
        }
    }
}
