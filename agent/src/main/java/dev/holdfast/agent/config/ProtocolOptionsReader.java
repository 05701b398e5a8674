package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.ReceiveChecks;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.RivalPolicy;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.wire.Authentication;
import java.time.Duration;
import java.util.List;

/** Reads the protocol options: which adverts an instance answers, what it checks, and strict mode. */
final class ProtocolOptionsReader {
    private static final String STRICT = ", because strict is on";

    private final ConfigReport report;

    /**
     * The protocol options of an instance.
     *
     * @param rivals how it answers other MASTERs
     * @param checks how it checks received adverts
     * @param downTimerAdverts how many adverts it may miss
     * @param v3ChecksumAsV2 whether the checksum of its adverts omits the pseudo-header
     */
    record ProtocolOptions(RivalPolicy rivals, ReceiveChecks checks, int downTimerAdverts, boolean v3ChecksumAsV2) {}

    ProtocolOptionsReader(ConfigReport report) {
        this.report = report;
    }

    /** Reads the options of one instance. */
    ProtocolOptions read(HoconSection section) {
        boolean strict = section.bool("strict", false);
        boolean skip = section.bool("skip-check-adv-addr", false);
        boolean noAdvert = section.bool("lower-prio-no-advert", RivalPolicy.USUAL.lowerPriorityNoAdvert());
        // The RFCs send no advert on hearing a higher priority, so strict mode forbids this option.
        boolean sendAdvert =
                section.bool("higher-prio-send-advert", RivalPolicy.USUAL.higherPrioritySendAdvert() && !strict);
        if (strict && sendAdvert) {
            fault(section, "higher-prio-send-advert", "true", "false");
        }
        return new ProtocolOptions(
                new RivalPolicy(noAdvert, sendAdvert),
                new ReceiveChecks(strict, skip),
                section.integer(
                        "down-timer-adverts",
                        1,
                        RouterSettings.MAX_DOWN_TIMER_ADVERTS,
                        RouterSettings.DEFAULT_DOWN_TIMER_ADVERTS),
                section.bool("v3-checksum-as-v2", false));
    }

    /** Reports the settings of an instance that strict mode forbids, like keepalived's {@code vrrp_strict}. */
    void checkStrict(
            HoconSection section,
            List<VipAddress> addresses,
            int priority,
            VrrpState initialState,
            Duration preemptDelay,
            Authentication authentication) {
        if (addresses.isEmpty()) {
            fault(section, "addresses", "[]", "at least one address");
        }
        if (initialState == VrrpState.MASTER && priority != RouterSettings.OWNER_PRIORITY) {
            fault(section, "initial-state", "master", "backup, or priority = 255");
        }
        if (!preemptDelay.isZero()) {
            fault(section, "preempt-delay", "", "0s");
        }
        if (authentication instanceof Authentication.Pass) {
            fault(section, "authentication", "{...}", "no password");
        }
    }

    private void fault(HoconSection section, String key, String value, String accepted) {
        report.fault(FaultReason.CONFLICT, section.path(key), value, accepted + STRICT);
    }
}
