package dev.holdfast.swarm.host;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.quarantine.OldManager;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.nodes.NodeRoles;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Jackson module that replaces unknown enum constants with safe defaults, so that an agent can read the messages and
 * state files of a later version. It does the job of {@code @JsonEnumDefaultValue} for the modules that do not depend
 * on Jackson. Each default is the most conservative constant of its enum.
 *
 * <p>{@code SwarmState} has no default, because no guess would be safe. A report with an unknown state is treated as
 * unreadable.
 */
public final class EnumDefaults extends SimpleModule {
    private static final List<Enum<?>> DEFAULTS = List.of(
            Reason.UNKNOWN,
            Result.UNKNOWN,
            SettingKey.UNKNOWN,
            Availability.UNKNOWN,
            Reachability.UNKNOWN,
            PeerReply.Forecast.Verdict.UNKNOWN,
            // Other hosts wait for an unknown action to end, but do not assume that its host is recovering the Swarm.
            Action.UNPIN,
            RecoveryPolicy.OBSERVE,
            DataLocation.LOCAL,
            SharedVolume.State.LEFTOVER,
            // With these defaults, a node neither leaves the Swarm nor gains privileges.
            PeerReply.NodeStatus.Kind.REACHABLE,
            NodeRoles.ListedRole.WORKER,
            // With these defaults, a quarantine continues.
            Quarantine.Phase.ACTIVE,
            OldManager.Status.AHEAD,
            // No VIP is handed over to a host whose role is unknown.
            AddressReport.ElectionRole.OUT,
            AddressReport.Kind.CONFIGURED,
            Claimant.State.STARTING,
            PortOutcome.SILENT,
            OverlayOutcome.UNTESTED,
            // This is the only stage of the signing rollout that is compatible with both other stages.
            MemberList.Signing.STARTED);

    private final List<Enum<?>> defaults = new ArrayList<>(DEFAULTS);

    /** Creates the module. The arguments are the defaults of any additional enums. */
    public EnumDefaults(Enum<?>... more) {
        defaults.addAll(List.of(more));
    }

    @Override
    public void setupModule(SetupContext context) {
        ObjectMapper mapper = context.getOwner();
        mapper.enable(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE);
        context.appendAnnotationIntrospector(new NopAnnotationIntrospector() {
            @Override
            public @Nullable Enum<?> findDefaultEnumValue(AnnotatedClass type, Enum<?>[] constants) {
                return Stream.of(constants)
                        .filter(defaults::contains)
                        .findFirst()
                        .orElse(null);
            }
        });
    }
}
