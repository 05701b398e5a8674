package dev.holdfast.agent.cluster;

import dev.holdfast.agent.cluster.peers.ClusterIdentity;
import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateDirectory;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code holdfast set} and {@code holdfast get}. The recovery policy, the witnesses and the alert URL
 * are shared by all hosts through the {@link MemberList}, but a host's configuration file can override them. This class
 * combines both sources into {@link EffectiveSettings} and passes each change on. It is thread-safe.
 */
public final class ClusterSettings {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSettings.class);
    private static final int FINGERPRINT_LENGTH = 6;
    private final Membership membership;
    private final PeerChannelWiring peers;
    private final Consumer<EffectiveSettings> listener;
    private volatile HoldfastConfig config;

    /** The settings in use. The field is null before the first {@link #apply} and after {@link #stop}. */
    private @Nullable EffectiveSettings applied;

    /** The arguments of {@code holdfast set}. */
    public record Request(SettingKey key, String value) {}

    /** Creates the settings. The listener receives them at each {@link #apply}, and whenever they change. */
    public ClusterSettings(
            HoldfastConfig config,
            Membership membership,
            PeerChannelWiring peers,
            Consumer<EffectiveSettings> listener) {
        this.config = config;
        this.membership = membership;
        this.peers = peers;
        this.listener = listener;
    }

    /** Applies a new configuration file, at startup and at each reload. */
    public synchronized void apply(HoldfastConfig next) {
        boolean initialPolicyEdited =
                !next.local().initialPolicy().equals(config.local().initialPolicy());
        config = next;
        Optional<String> earlierWarning = Optional.ofNullable(applied).flatMap(ClusterSettings::findPolicyWarning);
        applied = current();
        Optional<String> warning = findPolicyWarning(applied);
        // An operator who has replaced the initial policy with "holdfast set" expects it to be out of effect.
        if (!warning.equals(earlierWarning) && (initialPolicyEdited || !wasPolicySetByOperator())) {
            warning.ifPresent(LOG::warn);
        }
        listener.accept(applied);
    }

    private boolean wasPolicySetByOperator() {
        return memberList()
                .setting(SettingKey.POLICY)
                .filter(ClusterSetting::wasSetByOperator)
                .isPresent();
    }

    /**
     * Returns a warning if the initial policy in this host's configuration is not the policy in effect. The initial
     * policy only applies while the cluster has none, so an operator who edits it later might wrongly expect a change.
     */
    private static Optional<String> findPolicyWarning(EffectiveSettings settings) {
        String effective = settings.value(SettingKey.POLICY);
        return settings.local()
                .initialPolicy()
                .filter(initial -> !initial.label().equals(effective))
                .map(initial -> "The policy in effect is " + effective + ", not this host's initial policy "
                        + initial.label() + " (swarm.heal.initial-policy or HOLDFAST_POLICY). "
                        + (settings.local().overridden().contains(SettingKey.POLICY)
                                ? "This host's configuration file overrides it with swarm.heal.policy."
                                : HostCommands.adapt("To change it on all hosts, run: sudo holdfast set policy "
                                        + initial.label())));
    }

    /** Notifies the listener if a change of the member list has changed the effective settings. */
    public synchronized void refresh() {
        if (applied != null && !applied.equals(current())) {
            apply(config);
        }
    }

    /** Ignores all further changes, because their origin cannot be checked once self-healing has stopped. */
    public synchronized void stop() {
        membership.close();
        applied = null;
    }

    /** Holds the list's lock, so that settings which are being restored cannot look complete before they are. */
    private EffectiveSettings current() {
        synchronized (membership) {
            return combine(memberList());
        }
    }

    private EffectiveSettings combine(MemberList list) {
        return findProblem().isEmpty()
                ? EffectiveSettings.of(config, list)
                : EffectiveSettings.ofUnreliable(config, list);
    }

    /** Returns why this host cannot rely on the cluster's policy and witnesses, unless its own file sets both. */
    public Optional<Finding> findProblem() {
        boolean usesSharedSettings = config.peers().isEnabled()
                && !config.local().overridden().containsAll(List.of(SettingKey.POLICY, SettingKey.WITNESSES));
        return usesSharedSettings ? membership.findSettingsProblem() : Optional.empty();
    }

    private MemberList memberList() {
        return config.peers().isEnabled() ? membership.loadFor(ClusterIdentity.of(config)) : MemberList.EMPTY;
    }

    /** Changes a setting on all hosts. */
    public void set(Request request) throws ControlException {
        SettingKey key = request.key();
        if (!config.peers().isEnabled()) {
            throw new ControlException(
                    "no-token: this host is not part of a cluster yet. Run sudo holdfast token first, or set holdfast."
                            + key.path() + " in its configuration file");
        }
        String value;
        try {
            // Parse the value and format it again, which validates it and gives it its canonical form.
            value = EffectiveSettings.of(config, memberList())
                    .with(key, request.value())
                    .value(key);
        } catch (IllegalArgumentException e) {
            throw new ControlException("invalid-value: " + e.getMessage());
        }
        if (value.length() > EffectiveSettings.MAX_LENGTH) {
            throw new ControlException(
                    "invalid-value: the value is longer than " + EffectiveSettings.MAX_LENGTH + " characters");
        }
        membership.set(key, value);
        refresh();
        peers.announceMembers();
    }

    /** Returns the effective settings. They include the secret alert URL, so only root may see them. */
    public List<SettingStatus> values() {
        // This takes no lock, so that the status never waits for the disk.
        MemberList list = config.peers().isEnabled() ? membership.list() : MemberList.EMPTY;
        EffectiveSettings effective = combine(list);
        return SettingKey.KNOWN.stream()
                .map(key -> {
                    String value = effective.value(key);
                    boolean setInFile = effective.local().overridden().contains(key);
                    boolean differsFromCluster = list.setting(key)
                            .filter(shared -> !shared.value().equals(value))
                            .isPresent();
                    return new SettingStatus(key, value, setInFile, differsFromCluster);
                })
                .toList();
    }

    /** Returns the effective settings without secrets, for the public status. */
    public List<SettingStatus> status() {
        return values().stream()
                .flatMap(setting -> withoutSecret(setting).stream())
                .toList();
    }

    /**
     * Replaces the alert URL with a fingerprint that hosts can compare. The fingerprint is salted with the token, so
     * that nobody can test guesses. It is omitted during a token rotation, when hosts would use different salts.
     */
    private Optional<SettingStatus> withoutSecret(SettingStatus setting) {
        if (setting.key() != SettingKey.ALERTS) {
            return Optional.of(setting);
        }
        List<ClusterSecret> tokens = config.peers().secrets();
        if (tokens.size() != 1 || setting.value().equals(EffectiveSettings.OFF)) {
            return Optional.empty();
        }
        String fingerprint = StateDirectory.checksum(tokens.getFirst().token() + setting.value())
                .substring(0, FINGERPRINT_LENGTH);
        return Optional.of(new SettingStatus(
                SettingKey.ALERTS, "URL #" + fingerprint, setting.inFile(), setting.overridesCluster()));
    }
}
