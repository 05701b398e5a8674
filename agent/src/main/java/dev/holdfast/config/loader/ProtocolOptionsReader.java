package dev.holdfast.config.loader;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.ReceiveChecks;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.RivalPolicy;
import dev.holdfast.vrrp.wire.Authentication;

/**
 * Reads the rarely used VRRP protocol options of an instance for {@link InstanceReader}. Most of them mirror keepalived
 * options about advertisements. Strict mode rejects settings that deviate from the RFCs.
 */
final class ProtocolOptionsReader {
    private static final String STRICT_MODE_SUFFIX = ", because strict mode is on";

    private final ConfigReport report;

    /**
     * The protocol options of an instance.
     *
     * @param rivals how a MASTER responds to the advertisements of another MASTER
     * @param checks how received advertisements are validated
     * @param downTimerAdvertisements the number of missed advertisements after which a BACKUP takes over
     * @param v3ChecksumAsV2 whether the checksum of sent advertisements omits the IP pseudo-header
     */
    record ProtocolOptions(
            RivalPolicy rivals, ReceiveChecks checks, int downTimerAdvertisements, boolean v3ChecksumAsV2) {}

    ProtocolOptionsReader(ConfigReport report) {
        this.report = report;
    }

    ProtocolOptions read(HoconSection section) {
        boolean strict = section.read("strict", ValueType.BOOLEAN);
        boolean skipAddressCheck = section.read("skip-check-adv-addr", ValueType.BOOLEAN);
        boolean lowerPriorityNoAdvertisement = section.read("lower-prio-no-advert", ValueType.BOOLEAN);
        // In the RFCs, a MASTER that receives a higher priority sends no final advertisement, so strict mode forbids
        // one.
        boolean higherPrioritySendAdvertisement = false;
        if (!strict) {
            higherPrioritySendAdvertisement = section.read("higher-prio-send-advert", ValueType.BOOLEAN);
        } else if (section.readOptional("higher-prio-send-advert", ValueType.BOOLEAN)
                .orElse(false)) {
            reportStrictViolation(section, "higher-prio-send-advert", "true", "false");
        }
        return new ProtocolOptions(
                new RivalPolicy(lowerPriorityNoAdvertisement, higherPrioritySendAdvertisement),
                new ReceiveChecks(strict, skipAddressCheck),
                section.read("down-timer-adverts", ValueType.integer(1, RouterSettings.MAX_DOWN_TIMER_ADVERTISEMENTS)),
                section.read("v3-checksum-as-v2", ValueType.BOOLEAN));
    }

    /** Reports the settings of an instance that strict mode forbids, like keepalived's {@code vrrp_strict}. */
    void checkStrict(HoconSection section, InstanceSpec spec, Authentication authentication) {
        if (spec.addresses().isEmpty()) {
            reportStrictViolation(section, "addresses", "[]", "at least one address");
        }
        if (spec.initialState() == VrrpState.MASTER && spec.priority() != RouterSettings.OWNER_PRIORITY) {
            reportStrictViolation(section, "initial-state", "master", "backup, or priority = 255");
        }
        if (!spec.preemptDelay().isZero()) {
            report.addFault(FaultReason.CONFLICT, section.path("preempt-delay"), "0s" + STRICT_MODE_SUFFIX);
        }
        if (authentication instanceof Authentication.Pass) {
            reportStrictViolation(section, "authentication", "{...}", "no password");
        }
    }

    private void reportStrictViolation(HoconSection section, String key, String value, String accepted) {
        report.addFault(FaultReason.CONFLICT, section.path(key), value, accepted + STRICT_MODE_SUFFIX);
    }
}
