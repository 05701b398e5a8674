package dev.holdfast.agent.cluster.peers;

import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether this host may change the {@linkplain SettingKey#isManagerOnly manager-only settings}, and which
 * versions of them it accepts from other hosts. Managers sign these settings with the manager join token, which workers
 * do not have. Each manager has saved its own copy of that token, so no quorum is needed.
 *
 * @param tokens the join tokens that this host has saved
 * @param managers the other agents that claim to run on a manager, sorted by name
 */
public record SettingAuthority(Role role, Optional<JoinTokens> tokens, List<String> managers) {
    private static final Duration MAX_REPORT_AGE = Duration.ofSeconds(5);

    /** This host's place in the Swarm, according to its own Docker daemon. */
    public enum Role {
        NO_SWARM,
        WORKER,
        /** A manager that has a leader, and so has saved the join tokens or is about to. */
        MANAGER,
        /** A manager that cannot fetch the join tokens now, but may have saved them earlier. */
        LEADERLESS_MANAGER,
        /** A manager of a Swarm that uses autolock, which never saves the join tokens. */
        AUTOLOCKED_MANAGER
    }

    /** Returns this host's current authority. The world is empty if Swarm support is disabled. */
    public static SettingAuthority of(Optional<World> world, Optional<JoinTokens> tokens) {
        List<String> managers = world.stream()
                .flatMap(known -> known.peerReports(MAX_REPORT_AGE).stream())
                .filter(report -> report.seesLeader() || report.runsWithoutLeader())
                .map(Heartbeat::agent)
                .sorted()
                .toList();
        return new SettingAuthority(world.map(SettingAuthority::roleIn).orElse(Role.NO_SWARM), tokens, managers);
    }

    private static Role roleIn(World world) {
        boolean autolock = world.cluster().filter(ClusterFacts::autolock).isPresent();
        Role leaderless = autolock ? Role.AUTOLOCKED_MANAGER : Role.LEADERLESS_MANAGER;
        return switch (world.docker().state().orElse(SwarmState.DOCKER_DOWN)) {
            case INACTIVE -> Role.NO_SWARM;
            case WORKER -> Role.WORKER;
            case LOCKED -> Role.AUTOLOCKED_MANAGER;
            case HAS_LEADER -> autolock ? Role.AUTOLOCKED_MANAGER : Role.MANAGER;
            case ELECTING, NO_LEADER -> leaderless;
            case STARTING, DOCKER_DOWN, BROKEN -> {
                if (world.persistentState().nodeRoles().wasManager()) {
                    yield leaderless;
                }
                yield world.nodeId().isPresent() ? Role.WORKER : Role.NO_SWARM;
            }
        };
    }

    /** Fails if the managers would reject a change of the setting that is made on this host. */
    void requireMayChange(SettingKey key) throws ControlException {
        if (!key.isManagerOnly()) {
            return;
        }
        // Any host may make the change before there is a Swarm. It signs the change when it becomes a manager.
        if (role == Role.WORKER || (role == Role.NO_SWARM && !managers.isEmpty())) {
            throw new ControlException("not-a-manager: only a Swarm manager can change the " + key.label()
                    + ". Run this command on " + managers.stream().findFirst().orElse("a manager"));
        }
        if (role == Role.AUTOLOCKED_MANAGER || (role == Role.LEADERLESS_MANAGER && tokens.isEmpty())) {
            throw new ControlException("no-manager-proof: this host cannot prove that it is a manager, because "
                    + (role == Role.AUTOLOCKED_MANAGER
                            ? "Holdfast does not save the join token of a Swarm that uses autolock"
                            : "it has not saved the join token and the Swarm has no leader")
                    + ". Set holdfast." + key.path()
                    + " in the configuration file on each host, and run sudo holdfast reload there");
        }
    }

    /** Returns the part of another agent's list that this host may merge. */
    MemberList filter(String sender, MemberList offered) {
        // Without the token, the best that a host can do is to listen only to the agents that claim to be managers.
        boolean listens = tokens.isPresent() || managers.isEmpty() || managers.contains(sender);
        return offered.filterSettings(
                setting -> accepts(setting) && (listens || !setting.key().isManagerOnly()));
    }

    /** Returns whether this host has verified and merged each offered manager-only setting, or has no use for them. */
    boolean hasAllItNeeds(MemberList offered, MemberList merged) {
        return role == Role.WORKER
                || role == Role.AUTOLOCKED_MANAGER
                || offered.settings().stream()
                        .filter(setting -> setting.key().isManagerOnly())
                        .allMatch(setting -> tokens.isPresent()
                                && accepts(setting)
                                && merged.setting(setting.key()).isPresent());
    }

    /** Returns whether this host may use a setting that came from another host. */
    boolean accepts(ClusterSetting setting) {
        if (!setting.key().isManagerOnly()) {
            return true;
        }
        if (tokens.isPresent()) {
            return tokens.get().isAuthentic(setting);
        }
        return switch (role) {
            // These hosts cannot check a proof, but they never force a new cluster either.
            case NO_SWARM, WORKER -> true;
            // Until it can check, a new manager only follows a policy that keeps it from forcing a new cluster.
            case MANAGER, LEADERLESS_MANAGER ->
                setting.key() == SettingKey.POLICY && !setting.value().equals(RecoveryPolicy.GUARDED.label());
            case AUTOLOCKED_MANAGER -> false;
        };
    }

    /**
     * Returns a setting that this host trusts, signed with its current token if it has one. A new signature increments
     * the generation, so that it also replaces the old one on the hosts that cannot check either.
     */
    ClusterSetting sign(ClusterSetting trusted) {
        long generation = Math.min(trusted.generation(), Long.MAX_VALUE - 1) + 1;
        return tokens.filter(own -> !own.isAuthentic(trusted))
                .map(own -> own.sign(new ClusterSetting(trusted.key(), trusted.value(), generation, trusted.setBy())))
                .orElse(trusted);
    }
}
