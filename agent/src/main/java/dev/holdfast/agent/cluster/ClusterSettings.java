package dev.holdfast.agent.cluster;

import dev.holdfast.agent.config.EffectiveSettings;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.peers.Membership;
import dev.holdfast.agent.status.SettingStatus;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateFolder;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies the cluster's settings to healing and alerts, and carries out {@code holdfast set} and {@code get}. Thread-safe. */
public final class ClusterSettings {
    private final Membership membership;
    private final PeerChannelWiring peers;
    private final Consumer<EffectiveSettings> target;
    private volatile HoldfastConfig file;

    /** Null before the start and after the stop. */
    private @Nullable EffectiveSettings applied;

    /** The arguments of {@code holdfast set}. */
    public record Request(SettingKey key, String value) {}

    /** @param target receives the settings whenever they change */
    public ClusterSettings(
            HoldfastConfig file, Membership membership, PeerChannelWiring peers, Consumer<EffectiveSettings> target) {
        this.file = file;
        this.membership = membership;
        this.peers = peers;
        this.target = target;
    }

    /** Takes a new configuration, at the start and at each reload. */
    public synchronized void apply(HoldfastConfig next) {
        file = next;
        applied = EffectiveSettings.of(next, cluster());
        target.accept(applied);
    }

    /** Applies what has changed in the cluster's settings. */
    public synchronized void refresh() {
        if (applied != null && !applied.equals(EffectiveSettings.of(file, cluster()))) {
            apply(file);
        }
    }

    /** After this, a change no longer reaches healing and alerts. */
    public synchronized void stop() {
        applied = null;
    }

    private MemberList cluster() {
        return file.peers().isOn() ? membership.listFor(file.peers().secrets()) : MemberList.EMPTY;
    }

    /** Changes a setting on all hosts. */
    public void set(Request request) throws ControlException {
        SettingKey key = request.key();
        if (!file.peers().isOn()) {
            throw new ControlException(
                    "no-token: this host shares nothing with others yet. Run sudo holdfast token first, or set holdfast."
                            + key.path() + " in its file");
        }
        String value;
        try {
            value = EffectiveSettings.of(file, cluster())
                    .with(key, request.value())
                    .value(key);
        } catch (IllegalArgumentException e) {
            throw new ControlException("invalid-value: " + e.getMessage());
        }
        if (value.length() > EffectiveSettings.MAX_LENGTH) {
            throw new ControlException(
                    "invalid-value: it has more than " + EffectiveSettings.MAX_LENGTH + " characters");
        }
        membership.set(key, value);
        refresh();
        peers.announceMembers();
    }

    /** {@return the settings in use, with the alert URL itself, so only for root} */
    public List<SettingStatus> values() {
        // This takes no lock, so that the status never waits for the disk.
        MemberList cluster = file.peers().isOn() ? membership.list() : MemberList.EMPTY;
        EffectiveSettings used = EffectiveSettings.of(file, cluster);
        return Stream.of(SettingKey.values())
                .map(key -> new SettingStatus(
                        key,
                        used.value(key),
                        used.local().overridden().contains(key),
                        cluster.setting(key)
                                .filter(shared -> !shared.value().equals(used.value(key)))
                                .isPresent()))
                .toList();
    }

    /** {@return the settings in use, for the public status} */
    public List<SettingStatus> status() {
        return values().stream()
                .flatMap(setting -> withoutSecret(setting).stream())
                .toList();
    }

    /** The fingerprint is salted with the token, so that nobody can test guesses. While the token is being changed, hosts cannot compare it. */
    private Optional<SettingStatus> withoutSecret(SettingStatus setting) {
        if (setting.key() != SettingKey.ALERTS) {
            return Optional.of(setting);
        }
        List<ClusterSecret> tokens = file.peers().secrets();
        if (tokens.size() != 1 || setting.value().equals(EffectiveSettings.OFF)) {
            return Optional.empty();
        }
        String fingerprint = StateFolder.checksum(tokens.getFirst().token() + setting.value())
                .substring(0, 6);
        return Optional.of(new SettingStatus(
                SettingKey.ALERTS, "URL #" + fingerprint, setting.inFile(), setting.overridesCluster()));
    }
}
