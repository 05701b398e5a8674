package dev.holdfast.swarm.managers;

import static dev.holdfast.swarm.managers.Looks.gone;
import static dev.holdfast.swarm.managers.Looks.manager;
import static dev.holdfast.swarm.managers.Looks.outside;
import static dev.holdfast.swarm.managers.Looks.poll;
import static dev.holdfast.swarm.managers.Looks.worker;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.ManagersConfig.MaintenanceMode;
import dev.holdfast.swarm.core.config.ManagersConfig.RejoinMode;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.managers.ManagersStatus.MaintenanceTask;
import dev.holdfast.swarm.peer.NoPeers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The number of managers, kept by calls. */
class KeepersTest {

    @TempDir
    Path stateDir;

    private final FakeClock clock = new FakeClock();
    private final FakeAdministration administration = new FakeAdministration();

    private Keepers keepers(MaintenanceMode mode) {
        administration.placed = new ApiReply.Ok<>(Looks.placements());
        return new Keepers(
                new ManagersConfig(3, mode, Duration.ofMinutes(1), RejoinMode.AUTO),
                Looks.SWARM,
                Looks.ports(administration, NoPeers.NONE, clock),
                new Journal(StateFolder.in(stateDir), clock));
    }

    @Test
    void aManagerThatMayBeAliveWithTheWitnessIsNotReplaced() {
        Keepers keepers = new Keepers(
                new ManagersConfig(3, MaintenanceMode.ON, Duration.ofMinutes(1), RejoinMode.AUTO),
                Looks.SWARM,
                new KeeperDependencies(
                        administration, NoPeers.NONE, () -> StateVersion.NONE, _ -> true, Set::of, clock, () -> true),
                new Journal(StateFolder.in(stateDir), clock));
        lookFor(keepers, Duration.ofMinutes(5), true, manager(1), manager(2), gone(3), worker(4));
        assertThat(administration.calls).isEmpty();
        assertThat(task(keepers).reason()).isEqualTo("witness-silent");
    }

    @Test
    void underObserveItIsOnlySaid() {
        Keepers keepers = keepers(MaintenanceMode.ON);
        for (int i = 0; i < 60; i++) {
            clock.advance(Duration.ofSeconds(2));
            SwarmSnapshot seen = poll(clock.nanos(), manager(1), manager(2), gone(3), worker(4));
            keepers.maintain(new Maintenance.Round(seen, true, clock.nanos(), () -> true));
        }
        assertThat(administration.calls).isEmpty();
        assertThat(task(keepers).plan()).isEqualTo("would-demote");
    }

    private void lookFor(Keepers keepers, Duration howLong, boolean master, SwarmNode... nodes) {
        for (long seconds = 0; seconds <= howLong.toSeconds(); seconds += 2) {
            clock.advance(Duration.ofSeconds(2));
            keepers.maintain(Looks.round(poll(clock.nanos(), nodes), master));
        }
    }

    private static ManagersStatus.Task task(Keepers keepers) {
        return keepers.status().tasks().stream()
                .filter(task -> task.task() == MaintenanceTask.MANAGERS)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aDeadManagerIsDemotedAndAWorkerTakesItsPlace() {
        Keepers keepers = keepers(MaintenanceMode.ON);
        administration.answer = call -> new ApiReply.Ok<>("done");
        lookFor(keepers, Duration.ofSeconds(58), true, manager(1), manager(2), gone(3), worker(4));
        assertThat(administration.calls).isEmpty();
        assertThat(task(keepers).reason()).isEqualTo("manager-gone");
        assertThat(task(keepers).waitingUntil()).isEqualTo(clock.now().plusSeconds(2));
        lookFor(keepers, Duration.ofSeconds(2), true, manager(1), manager(2), gone(3), worker(4));
        assertThat(administration.calls).startsWith("n3 worker");
        administration.calls.clear();
        lookFor(keepers, Duration.ofSeconds(28), true, manager(1), manager(2), worker(3, "active", "down"), worker(4));
        assertThat(administration.calls).isEmpty();
        lookFor(keepers, Duration.ofSeconds(2), true, manager(1), manager(2), worker(3, "active", "down"), worker(4));
        assertThat(administration.calls).startsWith("n4 manager");
        administration.calls.clear();
        lookFor(
                keepers,
                Duration.ofMinutes(1),
                true,
                manager(1),
                manager(2),
                worker(3, "active", "down"),
                outside(4, "ready"));
        lookFor(keepers, Duration.ofMinutes(10), true, manager(1), manager(2), worker(3, "active", "down"), manager(4));
        assertThat(administration.calls).isEmpty();
        assertThat(keepers.status().wanted()).isEqualTo(3);
        assertThat(task(keepers).reason()).isEqualTo("as-it-should-be");
    }

    @Test
    void whoIsNotMasterOnlyRemembersForHowLongItHasBeenGone() {
        Keepers keepers = keepers(MaintenanceMode.ON);
        lookFor(keepers, Duration.ofMinutes(5), false, manager(1), manager(2), gone(3), worker(4));
        assertThat(administration.calls).isEmpty();
        lookFor(keepers, Duration.ZERO, true, manager(1), manager(2), gone(3), worker(4));
        assertThat(administration.calls).containsExactly("n3 worker");
    }

    @Test
    void observeSaysItAndOffDoesNot() {
        Keepers keepers = keepers(MaintenanceMode.OBSERVE);
        lookFor(keepers, Duration.ofMinutes(5), true, manager(1), manager(2), gone(3), worker(4));
        assertThat(administration.calls).isEmpty();
        assertThat(task(keepers).plan()).isEqualTo("would-demote");
        keepers.reconfigure(ManagersConfig.defaults(), Looks.SWARM);
        lookFor(keepers, Duration.ofMinutes(5), true, manager(1), manager(2), gone(3), worker(4));
        assertThat(task(keepers).reason()).isEqualTo("disabled");
        assertThat(keepers.status().wanted()).isZero();
        assertThat(administration.calls).isEmpty();
    }

    @Test
    void aRefusedCallIsFollowedByAPauseAndAnotherNode() {
        Keepers keepers = keepers(MaintenanceMode.ON);
        administration.answer = call -> new ApiReply.Refused<>(500, "update out of sequence");
        lookFor(keepers, Duration.ofSeconds(40), true, manager(1), worker(4), worker(5), worker(6));
        assertThat(administration.calls).containsExactly("n4 manager");
        assertThat(task(keepers).reason()).isEqualTo("backoff");
        lookFor(keepers, Duration.ofSeconds(30), true, manager(1), worker(4), worker(5), worker(6));
        assertThat(administration.calls).containsExactly("n4 manager", "n5 manager");
        assertThat(keepers.status().repairs().get(Action.PROMOTE)).isEqualTo(new Journal.Count(0, 2));
    }

    /** Swarm would stop the task at once, and start it elsewhere without its volume, or nowhere. */
    @Test
    void aWorkerIsNotPromotedWhileItRunsATaskThatNeedsAWorker() {
        Keepers keepers = keepers(MaintenanceMode.ON);
        administration.placed = new ApiReply.Ok<>(Looks.placements(
                Looks.service(Looks.service("db", "n2").spec(), List.of("node.role != manager"), "n2"),
                Looks.service(Looks.service("web", "n3").spec(), List.of("node.id == n3"), "n3")));
        lookFor(keepers, Duration.ofMinutes(2), true, manager(1), worker(2), worker(3));
        assertThat(administration.calls).isEmpty();
        assertThat(task(keepers).explanation()).contains("db on n2");
        lookFor(keepers, Duration.ofSeconds(64), true, manager(1), worker(2), worker(3), worker(4));
        assertThat(administration.calls).containsOnly("n3 manager");
    }

    @Test
    void nobodyIsPromotedWhileTheTasksAreUnknown() {
        Keepers keepers = keepers(MaintenanceMode.ON);
        administration.placed = new ApiReply.Refused<>(500, "deadline exceeded");
        lookFor(keepers, Duration.ofMinutes(2), true, manager(1), worker(2), worker(3));
        assertThat(administration.calls).isEmpty();
    }
}
