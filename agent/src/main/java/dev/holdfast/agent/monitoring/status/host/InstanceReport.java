package dev.holdfast.agent.monitoring.status.host;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.typesafe.config.Config;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.VipConflict;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import javax.crypto.Mac;

/**
 * One VRRP instance (virtual router) in a {@link HostReport}. In JSON, the components of the unwrapped records
 * are keys of the instance itself.
 *
 * @param since when the instance entered its state
 * @param reason the cause of the latest state change, as text
 * @param effectivePriority the configured priority, adjusted by the weights of the trackers
 * @param master the current MASTER, if one is known
 * @param faults the conditions that keep the instance in the FAULT state
 * @param transitions how often each state has been entered
 */
public record InstanceReport(
        String name,
        VrrpState state,
        Instant since,
        String reason,
        int effectivePriority,
        @JsonUnwrapped Config config,
        @JsonUnwrapped VirtualAddresses vips,
        Optional<Master> master,
        List<String> faults,
        @JsonUnwrapped Advertisements advertisements,
        Map<VrrpState, Long> transitions,
        List<TrackerEffect> trackers) {

    /**
     * The configured protocol parameters.
     *
     * @param vrid the virtual router ID
     * @param version the VRRP version, 2 or 3
     * @param family {@code ipv4} or {@code ipv6}
     * @param trackInterface whether the instance enters FAULT when its interface goes down
     * @param downTimerAdvertisements the number of missed advertisements after which the MASTER counts as down
     */
    public record Config(
            int priority,
            int vrid,
            int version,
            String family,
            @JsonProperty("interface") String interfaceName,
            TransportMode transport,
            boolean trackInterface,
            boolean preempt,
            int downTimerAdvertisements,
            long advertisementIntervalMillis,
            @JsonInclude(NON_ABSENT) Optional<Mac> virtualMac) {
        static Config of(InstanceSpec spec) {
            return new Config(
                    spec.priority(),
                    spec.virtualRouterId(),
                    spec.version().number(),
                    spec.family().name().toLowerCase(Locale.ROOT),
                    spec.interfaceName(),
                    spec.transport() instanceof Transport.Unicast ? TransportMode.UNICAST : TransportMode.MULTICAST,
                    spec.followsInterface(),
                    spec.preempt(),
                    spec.downTimerAdvertisements(),
                    spec.advertisementInterval().toMillis(),
                    spec.virtualMac().map(mac -> new Mac(mac.interfaceName(), mac.addressText())));
        }
    }

    /**
     * The instance's VIPs, in CIDR notation.
     *
     * @param addresses the addresses that are listed in advertisements
     * @param excludedAddresses the addresses that move with the instance without being listed in advertisements
     * @param heldAddresses the addresses that are assigned to this host now
     */
    public record VirtualAddresses(
            List<String> addresses,
            List<String> excludedAddresses,
            List<String> heldAddresses,
            List<VipConflict> vipConflicts) {
        static VirtualAddresses of(InstanceStatus vrrp) {
            return new VirtualAddresses(
                    toStrings(vrrp.spec().addresses()),
                    toStrings(vrrp.spec().excludedAddresses()),
                    toStrings(vrrp.heldAddresses()),
                    vrrp.conflicts());
        }

        private static List<String> toStrings(Collection<?> addresses) {
            return addresses.stream().map(Object::toString).toList();
        }
    }

    /**
     * Statistics of the instance's advertisements.
     *
     * @param rejected the numbers of rejected packets, by reason
     */
    public record Advertisements(long advertisementsSent, long advertisementsReceived, Map<String, Long> rejected) {

        static Advertisements of(InstanceStatus vrrp) {
            return new Advertisements(
                    vrrp.advertisementsSent(), vrrp.advertisementsReceived(), VrrpReport.byLabel(vrrp.rejected()));
        }
    }

    /** How advertisements are addressed. */
    public enum TransportMode implements LabeledEnum {
        @JsonEnumDefaultValue
        MULTICAST,
        UNICAST
    }

    /** A virtual MAC address and the interface that carries it. */
    public record Mac(@JsonProperty("interface") String interfaceName, String address) {}

    /** The address and the advertised priority of a MASTER. */
    public record Master(String address, int priority) {}

    static InstanceReport of(AgentSnapshot.Instance instance) {
        InstanceStatus vrrp = instance.vrrp();
        return new InstanceReport(
                vrrp.spec().name(),
                vrrp.state(),
                vrrp.since(),
                vrrp.reason().text(),
                vrrp.effectivePriority(),
                Config.of(vrrp.spec()),
                VirtualAddresses.of(vrrp),
                vrrp.masterAddress().map(address -> new Master(address.toString(), vrrp.masterPriority())),
                vrrp.faults(),
                Advertisements.of(vrrp),
                vrrp.transitions(),
                instance.trackers());
    }
}
