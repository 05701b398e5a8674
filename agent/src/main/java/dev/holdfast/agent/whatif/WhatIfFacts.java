package dev.holdfast.agent.whatif;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.InstanceConfig;
import dev.holdfast.agent.vrrp.ArpProbes;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.probe.WitnessProbe.NetworkWitnessProbe;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The part of the status that {@code whatif} on any host needs: this host's networks, and whether it could heal. */
public final class WhatIfFacts {

    private static final Duration WITNESS_PROBE_INTERVAL = Duration.ofSeconds(30);

    private final WitnessProbe probe = new NetworkWitnessProbe(LocalAddresses.ofThisHost(), ArpProbes::witnessAnswers);
    private volatile @Nullable Healing healing;

    private record Healing(SwarmConfig config, long atNanos, ObjectNode json) {}

    /** Asks the witnesses if that is due. Blocks for some seconds if one is silent. */
    public void refresh(SwarmConfig config, @Nullable SwarmSnapshot snapshot) {
        if (!config.enabled() || snapshot == null || snapshot.state() != SwarmState.HAS_LEADER) {
            healing = null;
            return;
        }
        Healing last = healing;
        if (last == null
                || !last.config().equals(config)
                || System.nanoTime() - last.atNanos() > WITNESS_PROBE_INTERVAL.toNanos()) {
            healing = new Healing(config, System.nanoTime(), describe(config, snapshot));
        }
    }

    /** Adds {@code interfaces}, and on a manager that has a leader {@code healing}. */
    public void addTo(ObjectNode status, HoldfastConfig config, List<InetAddress> own) {
        Healing last = healing;
        if (last != null) {
            status.set("healing", last.json());
        }
        Set<String> used = new HashSet<>();
        for (InstanceConfig instance : config.vrrp().instances()) {
            used.add(instance.spec().interfaceName());
            instance.spec().addresses().forEach(vip -> used.add(instance.spec().deviceOf(vip)));
            instance.track().interfaces().forEach(tracked -> used.add(tracked.name()));
        }
        config.vrrp()
                .groups()
                .forEach(group -> group.track().interfaces().forEach(tracked -> used.add(tracked.name())));
        InetAddress swarmAddress =
                AdvertiseAddress.literal(status.at("/healing/address").asText());
        ObjectNode interfaces = status.putObject("interfaces");
        try {
            for (NetworkInterface networkInterface :
                    NetworkInterface.networkInterfaces().toList()) {
                for (InterfaceAddress each : networkInterface.getInterfaceAddresses()) {
                    InetAddress address = each.getAddress();
                    if (own.contains(address)
                            && (used.contains(networkInterface.getName()) || address.equals(swarmAddress))) {
                        interfaces
                                .withArrayProperty(networkInterface.getName())
                                .add(IpAddress.of(address.getAddress()) + "/" + each.getNetworkPrefixLength());
                    }
                }
            }
        } catch (SocketException e) {
            // The host has no interface with an address.
        }
    }

    private ObjectNode describe(SwarmConfig config, SwarmSnapshot snapshot) {
        HealConfig heal = config.heal();
        ClusterFacts cluster = snapshot.cluster();
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("address", snapshot.nodeAddress())
                .put("autolock", cluster != null && cluster.autolock())
                .put("holdMillis", heal.hold().toMillis())
                .put("patienceMillis", heal.patience().toMillis())
                .put("cooldownMillis", heal.cooldown().toMillis())
                .put("maxAttempts", heal.maxAttempts());
        if (AdvertiseAddress.choose(
                        config.advertiseAddress(),
                        snapshot.nodeAddress(),
                        LocalAddresses.ofThisHost().current(),
                        config.vips())
                instanceof AdvertiseAddress.Unusable unusable) {
            json.put("addressRefused", unusable.reason().label());
        }
        ArrayNode witnesses = json.putArray("witnesses");
        for (Witness witness : heal.effectiveWitnesses()) {
            Witness.Answer answer = probe.ask(witness, AdvertiseAddress.literal(snapshot.nodeAddress()));
            InetAddress address =
                    NetworkWitnessProbe.addressOf(witness, AdvertiseAddress.literal(snapshot.nodeAddress()));
            witnesses
                    .addObject()
                    .put("name", witness.toString())
                    .put("address", address == null ? "" : address.getHostAddress())
                    .put("outcome", answer.outcome().name().toLowerCase(Locale.ROOT))
                    .put("detail", answer.detail());
        }
        return json;
    }
}
