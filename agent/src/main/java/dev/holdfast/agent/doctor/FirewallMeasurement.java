package dev.holdfast.agent.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.status.SharedAddresses;
import dev.holdfast.swarm.AdvertiseAddress;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The asking side of {@link FirewallProbes}: one measurement with all other hosts at once. */
final class FirewallMeasurement {
    private static final int MOST_ADDRESSES = 16;

    private final FirewallProbePlan plan;
    private final FirewallProbes.Client client;
    private final List<Lost> lost = new CopyOnWriteArrayList<>();
    private final Set<String> unmeasured = new ConcurrentSkipListSet<>();
    private final Set<String> measured = ConcurrentHashMap.newKeySet();

    /** What did not arrive, and what could not be measured. */
    record Report(List<Lost> lost, List<String> unmeasured) {}

    /**
     * A packet that did not arrive.
     *
     * @param address of the other host
     * @param inbound whether this host was the receiver
     * @param atSender whether the sender's own firewall dropped it
     */
    record Lost(RequiredTraffic traffic, String from, String to, String address, boolean inbound, boolean atSender) {}

    FirewallMeasurement(FirewallProbePlan plan, FirewallProbes.Client client) {
        this.plan = plan;
        this.client = client;
    }

    Report run(JsonNode all) {
        List<InstanceSpec> specs = plan.config().vrrp().specs();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            // Silent hosts too: a small answer may pass where a large status does not.
            all.path("agents")
                    .valueStream()
                    .skip(1)
                    .forEach(agent -> threads.execute(() -> host(SharedAddresses.hostName(agent), addresses(agent))));
            // The status lists no link-local addresses.
            specs.stream()
                    .flatMap(spec -> FirewallProbePlan.peers(spec).stream()
                            .map(peer -> FirewallProbePlan.scoped(peer, plan.ifindex(spec))))
                    .filter(InetAddress::isLinkLocalAddress)
                    .distinct()
                    .forEach(peer -> threads.execute(
                            () -> host(FirewallProbePlan.ip(peer).toString(), List.of(peer))));
        }
        if (unmeasured.isEmpty()) {
            specs.stream()
                    .filter(spec ->
                            !measured.contains(key(RequiredTraffic.adverts(spec), plan.ifindex(spec), spec.family())))
                    .forEach(spec -> unmeasured.add(RequiredTraffic.adverts(spec)
                                    .text() + " on " + spec.interfaceName() + ": no other agent is known there"));
            if (!plan.swarmTraffic().stream().allMatch(traffic -> measured.contains(traffic.id()))) {
                unmeasured.add("the Swarm's ports: no other agent is known in its network");
            }
        }
        return new Report(
                lost.stream().sorted(Comparator.comparing(Lost::address)).toList(), List.copyOf(unmeasured));
    }

    private List<InetAddress> addresses(JsonNode agent) {
        return Stream.concat(
                        Stream.of(agent.path("address")),
                        agent.at("/status/addresses").valueStream())
                // A scope names an interface of the other host.
                .flatMap(text ->
                        Stream.ofNullable(AdvertiseAddress.literal(text.asText().replaceFirst("%.*", ""))))
                .filter(plan::allows)
                .limit(MOST_ADDRESSES)
                .toList();
    }

    /** A port is measured once for each host, VRRP once for each interface and family. */
    private static String key(RequiredTraffic traffic, int ifindex, IpFamily family) {
        return traffic.port() == 0 ? traffic.id() + " " + ifindex + " " + family : traffic.id();
    }

    private static String key(RequiredTraffic traffic, ProbePacket packet) {
        return key(traffic, packet.ifindex(), packet.remote().family());
    }

    private void host(String name, List<InetAddress> addresses) {
        if (addresses.isEmpty()) {
            unmeasured.add("packets to and from " + name + ": it has no known address in this host's networks");
        }
        Set<String> tried = new HashSet<>();
        for (InetAddress remote : addresses) {
            try {
                InetAddress local = plan.source(remote);
                Map<RequiredTraffic, ProbePacket> packets = plan.packets(local, remote);
                packets.entrySet().removeIf(each -> !tried.add(key(each.getKey(), each.getValue())));
                if (!packets.isEmpty()) {
                    exchange(local, remote, packets);
                }
            } catch (IOException | SystemCallException e) {
                unmeasured.add(
                        "packets to and from " + name + ": that needs an agent at " + FirewallProbePlan.ip(remote)
                                + ", port " + plan.config().http().listen().getPort() + " (" + e.getMessage() + ")");
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private void exchange(InetAddress local, InetAddress remote, Map<RequiredTraffic, ProbePacket> packets)
            throws IOException, InterruptedException {
        int token = ThreadLocalRandom.current().nextInt(1_000_000_000);
        List<String> ids = new ArrayList<>(
                packets.keySet().stream().map(RequiredTraffic::id).toList());
        try (FirewallProbeSession session = new FirewallProbeSession(token, packets)) {
            for (int round = 0; ; round++) {
                JsonNode ours = session.report();
                String wanted = ids.stream().filter(id -> !arrived(ours, id)).collect(Collectors.joining(","));
                JsonNode answer = client.ask(local, remote, token + " " + round + " " + wanted);
                JsonNode theirs = answer.path("packets");
                if (!theirs.isObject()) {
                    throw new IOException(
                            "it refuses: " + answer.path("refused").asText());
                }
                ids.removeIf(id -> !theirs.has(id) || (arrived(ours, id) && arrived(theirs, id)));
                if (ids.isEmpty() || round == FirewallProbes.TRIES) {
                    compare(
                            answer.path("node").asText(),
                            FirewallProbePlan.ip(remote).toString(),
                            packets,
                            session.report(),
                            theirs);
                    return;
                }
                session.send(id -> ids.contains(id) && !arrived(theirs, id));
                // Wi-Fi holds multicast back for some beacons.
                Thread.sleep(50 + 300L * round);
            }
        }
    }

    private void compare(
            String other, String address, Map<RequiredTraffic, ProbePacket> packets, JsonNode ours, JsonNode theirs) {
        packets.forEach((traffic, packet) -> {
            if (!theirs.has(traffic.id())) {
                unmeasured.add(traffic.text() + ": " + other + " does not expect them at " + address);
                return;
            }
            measured.add(key(traffic, packet));
            for (boolean inbound : List.of(true, false)) {
                String from = inbound ? other : plan.config().node();
                String to = inbound ? plan.config().node() : other;
                JsonNode receiver = inbound ? ours : theirs;
                // A large packet tells nothing if the small one is lost too.
                if (arrived(receiver, traffic.id())
                        || (traffic.large() && !arrived(receiver, traffic.id().replace("large", "")))) {
                    continue;
                }
                int error = (inbound ? theirs : ours)
                        .path(traffic.id())
                        .path("error")
                        .asInt();
                if (error == 0 || Errno.EPERM.is(error) || Errno.ENOBUFS.is(error)) {
                    lost.add(new Lost(traffic, from, to, address, inbound, Errno.EPERM.is(error)));
                } else {
                    unmeasured.add(traffic.text() + ": " + from + " can't send them: " + Errno.describe(error));
                }
            }
        });
    }

    private static boolean arrived(JsonNode report, String id) {
        return report.path(id).path("arrived").asBoolean();
    }
}
