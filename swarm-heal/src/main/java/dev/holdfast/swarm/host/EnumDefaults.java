package dev.holdfast.swarm.host;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.NodeRoles;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the enum constants that a later version has added, in messages and state files. This is Jackson's {@code
 * JsonEnumDefaultValue} for the modules that do not depend on Jackson. Each default permits the least.
 *
 * <p>{@code SwarmState} has none, because no guess is safe: such a report counts as not understood.
 */
public final class EnumDefaults extends SimpleModule {
    private static final List<Enum<?>> DEFAULTS = List.of(
            Reason.UNKNOWN,
            Result.UNKNOWN,
            SettingKey.UNKNOWN,
            Availability.UNKNOWN,
            Reachability.UNKNOWN,
            PeerReply.Forecast.Verdict.UNKNOWN,
            // Other hosts wait for the action, but do not take its host for the healer.
            Action.UNPIN,
            HealMode.OBSERVE,
            DataLocation.LOCAL,
            // The node does not leave the Swarm, and gains no rights.
            PeerReply.NodeStatus.Kind.REACHABLE,
            NodeRoles.ListedRole.WORKER,
            // No address is handed to that host.
            AddressReport.ElectionRole.OUT,
            AddressReport.Kind.CONFIGURED,
            Claimant.State.STARTING,
            PortOutcome.SILENT,
            OverlayOutcome.UNTESTED,
            // The one stage that works beside both others.
            MemberList.Signing.STARTED,
            // The object's content counts as a secret.
            DroppedChange.Kind.SWARM,
            DroppedChange.ChangeType.CHANGED);

    private final List<Enum<?>> defaults = new ArrayList<>(DEFAULTS);

    /** Creates the module, with the defaults of further enums. */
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
