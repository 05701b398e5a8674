package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.Claim;
import dev.holdfast.swarm.core.peer.AddressReport.ElectionRole;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.AddressReport.Router;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The status of a VIP that containers may claim with the label {@code holdfast.address}. The findings and the metrics
 * read this record, and {@code holdfast status --json} serializes it, so the component names are also JSON keys.
 *
 * @param address the VIP
 * @param service the names of the services that claim the VIP, for display; empty if there is none
 * @param holders the names of the hosts that currently own the VIP
 * @param ready the names of the hosts that have a ready container
 */
public record ServiceAddress(String address, Optional<String> service, List<String> holders, List<String> ready) {
    /** Returns the status of every claimable VIP, based on the reports of this host and its reachable peers. */
    public static List<ServiceAddress> listAll(World world) {
        Map<String, AddressReport> reports = Measurements.reports(world);
        return world.addressTracking().routers().stream()
                .filter(router -> router.kind() != Kind.CONFIGURED)
                .map(Router::address)
                .map(address -> new ServiceAddress(
                        address,
                        serviceNames(world, address),
                        hostsMatching(reports, host -> host.roleFor(address) == ElectionRole.HOLDER),
                        hostsMatching(reports, host -> host.claimStateFor(address) == Claimant.State.READY)))
                .toList();
    }

    /** Returns the claims that containers on any host have on the VIP. */
    public static Stream<Claim> claimsOn(World world, String address) {
        return Measurements.reports(world).values().stream()
                .flatMap(host -> host.claims().stream())
                .filter(claim -> claim.address().equals(address));
    }

    private static Optional<String> serviceNames(World world, String address) {
        List<String> names =
                claimsOn(world, address).map(Claim::service).distinct().sorted().toList();
        return names.isEmpty() ? Optional.empty() : Optional.of(Excerpt.join(", ", names));
    }

    private static List<String> hostsMatching(Map<String, AddressReport> reports, Predicate<AddressReport> condition) {
        return reports.entrySet().stream()
                .filter(host -> condition.test(host.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }
}
