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

    private static final String V3_CHECKSUM_AS_V2 = "v3-checksum-as-v2";

    private final ConfigReport report;
    private boolean strict;
    private boolean skipCheckAdvAddr;
    private boolean lowerPrioNoAdvert = RivalPolicy.USUAL.lowerPriorityNoAdvert();
    private boolean higherPrioSendAdvert = RivalPolicy.USUAL.higherPrioritySendAdvert();
    private boolean higherPrioSendAdvertIsSet;
    private int downTimerAdverts = RouterSettings.DEFAULT_DOWN_TIMER_ADVERTS;
    private boolean v3ChecksumAsV2;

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

    /** Reads the defaults for all instances. */
    void general(HoconSection vrrp) {
        strict = vrrp.bool("strict", false);
        skipCheckAdvAddr = vrrp.bool("skip-check-adv-addr", false);
        lowerPrioNoAdvert = vrrp.bool("lower-prio-no-advert", lowerPrioNoAdvert);
        higherPrioSendAdvertIsSet = vrrp.has("higher-prio-send-advert");
        higherPrioSendAdvert = vrrp.bool("higher-prio-send-advert", higherPrioSendAdvert);
        downTimerAdverts = downTimerAdverts(vrrp);
        v3ChecksumAsV2 = vrrp.bool(V3_CHECKSUM_AS_V2, false);
    }

    private int downTimerAdverts(HoconSection section) {
        return section.integer("down-timer-adverts", 1, RouterSettings.MAX_DOWN_TIMER_ADVERTS, downTimerAdverts);
    }

    /** Reads the options of one instance. */
    ProtocolOptions read(HoconSection section) {
        boolean ownStrict = section.bool("strict", strict);
        boolean skip = section.bool("skip-check-adv-addr", skipCheckAdvAddr);
        boolean noAdvert = section.bool("lower-prio-no-advert", lowerPrioNoAdvert);
        // The RFCs send no advert on hearing a higher priority, so strict mode forbids this option.
        boolean fallback = higherPrioSendAdvert && (!ownStrict || higherPrioSendAdvertIsSet);
        boolean sendAdvert = section.bool("higher-prio-send-advert", fallback);
        if (ownStrict && sendAdvert) {
            fault(section, "higher-prio-send-advert", "true", "false");
        }
        return new ProtocolOptions(
                new RivalPolicy(noAdvert, sendAdvert),
                new ReceiveChecks(ownStrict, skip),
                downTimerAdverts(section),
                section.bool(V3_CHECKSUM_AS_V2, v3ChecksumAsV2));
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
