package dev.holdfast.agent.notify;

import static dev.holdfast.agent.Fixtures.read;
import static dev.holdfast.agent.Fixtures.sh;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.agent.config.ConfigFixtures;
import dev.holdfast.agent.config.NotifyConfig;
import dev.holdfast.agent.config.NotifyConfig.Hook;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.agent.notify.NotifyEvent.State;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class NotifyHooksTest {
    private static final Duration LIMIT = Duration.ofSeconds(20);

    @TempDir
    private Path folder;

    private Path log;
    private NotifyHooks notifier;

    @BeforeEach
    void start() {
        log = folder.resolve("log");
        notifier = new NotifyHooks(20, () -> false);
    }

    @AfterEach
    void end() throws InterruptedException {
        notifier.close(Duration.ZERO);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = ".*_PRIORITY")
    void theStatesOwnHookRunsAsItIsBeforeTheOneForAnyWithKeepalivedsArguments(State state) throws InterruptedException {
        notifier.replaceHooks(Map.of("VI_1", allHooks()));
        notifier.transition(new NotifyEvent("VI_1", state, 100));
        notifier.close(LIMIT);
        assertThat(read(log).lines()).containsExactly(state + ": ", "any: INSTANCE VI_1 " + state + " 100");
        assertThat(notifier.totals().succeeded()).containsEntry("VI_1", 2L);
    }

    @Test
    void afterARivalOnlyItsOwnHookRuns() throws InterruptedException {
        List<Hook> others = List.of(writing("other"));
        notifier.replaceHooks(Map.of(
                "VI_1",
                new NotifyConfig(others, others, others, others, others, LIMIT, false, List.of(writing("rival")))));
        notifier.rivalGone(new NotifyEvent("VI_1", State.MASTER, 100));
        notifier.close(LIMIT);
        assertThat(read(log).lines()).containsExactly("rival: ");
    }

    @Test
    void shortHooksRunInTheOrderOfTheTransitionsAndNeverOverlap() throws InterruptedException {
        // The first of each pair takes longer: without an order they would mix.
        notifier.replaceHooks(Map.of(
                "VI_1",
                new NotifyConfig(
                        List.of(writing("any"), writing("again")),
                        List.of(slowly("own")),
                        List.of(),
                        List.of(),
                        List.of(),
                        LIMIT,
                        false,
                        List.of())));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.transition(new NotifyEvent("VI_1", State.BACKUP, 2));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 3));
        notifier.close(LIMIT);
        assertThat(read(log).lines())
                .containsExactly(
                        "own begins",
                        "own: ",
                        "any: INSTANCE VI_1 MASTER 1",
                        "again: INSTANCE VI_1 MASTER 1",
                        "any: INSTANCE VI_1 BACKUP 2",
                        "again: INSTANCE VI_1 BACKUP 2",
                        "own begins",
                        "own: ",
                        "any: INSTANCE VI_1 MASTER 3",
                        "again: INSTANCE VI_1 MASTER 3");
    }

    @Test
    void aHookThatAReloadRemovedIsNoLongerFailing() throws InterruptedException {
        NotifyConfig broken = onlyAny(ConfigFixtures.hook("/bin/false"));
        notifier.replaceHooks(Map.of("VI_1", broken));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(LIMIT);
        notifier.replaceHooks(Map.of("VI_1", broken));
        assertThat(notifier.totals().failing()).hasSize(1);
        notifier.replaceHooks(Map.of("VI_1", onlyAny(ConfigFixtures.hook("/bin/true")), "VI_2", broken));
        assertThat(notifier.totals().failing()).isEmpty();
    }

    @Test
    void aRepairedDirectoryOfHooksIsNoLongerFailing() throws Exception {
        Path directory = folder.resolve("notify.d");
        NotifyEvent event = new NotifyEvent("VI_1", State.MASTER, 1);
        notifier.replaceHooks(Map.of("VI_1", onlyAny(ConfigFixtures.hook(directory.toString()))));
        notifier.transition(event);
        await().until(() -> notifier.totals().failing().size() == 1);
        Path broken = Files.createSymbolicLink(Files.createDirectory(directory).resolve("10-a"), Path.of("/bin/false"));
        notifier.transition(event);
        await().until(() -> notifier.totals().failing().toString().contains("10-a"));
        assertThat(notifier.totals().failing()).hasSize(1);
        Files.delete(broken);
        notifier.transition(event);
        notifier.close(LIMIT);
        assertThat(notifier.totals().failing()).isEmpty();
    }

    @Test
    void aProgramThatAnyUserCouldHaveCreatedDoesNotRunAsRoot() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root is worth an attack");
        Path sticky = Files.setAttribute(Files.createDirectory(folder.resolve("tmp")), "unix:mode", 01777);
        Path planted = Files.writeString(sticky.resolve("hook"), "#!/bin/sh\necho ran >" + log + "\n");
        Files.setAttribute(planted, "unix:mode", 0755);
        Files.setAttribute(planted, "unix:uid", 65534);
        notifier.replaceHooks(Map.of(
                "VI_1", onlyAny(ConfigFixtures.hook(planted.toString()), ConfigFixtures.hook(sticky.toString()))));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(LIMIT);
        assertThat(log).doesNotExist();
        assertThat(notifier.totals().failed()).containsEntry("VI_1", 2L);
    }

    @Test
    void aDirectoryOfHooksRunsItsProgramsInTheOrderOfTheirNames() throws Exception {
        Path directory = Files.createDirectory(folder.resolve("notify.d"));
        for (String name :
                List.of("20-b.sh", "10-a", "30-c", ".hidden", "40-d~", "50-e.bak", "60-f.dpkg-old", "data")) {
            Path program =
                    Files.writeString(directory.resolve(name), "#!/bin/sh\necho \"" + name + " $*\" >>" + log + "\n");
            program.toFile().setExecutable(!name.equals("data"));
        }
        Files.createDirectory(directory.resolve("00-folder"));
        notifier.replaceHooks(
                Map.of("VI_1", onlyAny(ConfigFixtures.hook(directory.toString(), "mine"), writing("after"))));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 100));
        notifier.close(LIMIT);
        assertThat(read(log).lines())
                .containsExactly(
                        "10-a mine INSTANCE VI_1 MASTER 100",
                        "20-b.sh mine INSTANCE VI_1 MASTER 100",
                        "30-c mine INSTANCE VI_1 MASTER 100",
                        "after: INSTANCE VI_1 MASTER 100");
        assertThat(notifier.totals().succeeded()).containsEntry("VI_1", 4L);
    }

    /** Without this a host's FAULT hook waits for the work that its MASTER hook has begun. */
    @Test
    void whatIsNewDoesNotWaitForALongHookWhichGoesOnToItsEnd() throws Exception {
        Path gate = folder.resolve("gate");
        Hook slow = ConfigFixtures.hook(
                sh("while [ ! -e $1 ]; do sleep 0.02; done; echo late >>$2", gate.toString(), log.toString()));
        notifier.replaceHooks(Map.of(
                "VI_1",
                new NotifyConfig(
                        List.of(),
                        List.of(slow),
                        List.of(),
                        List.of(writing("now")),
                        List.of(),
                        Duration.ofMillis(50),
                        false,
                        List.of())));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.transition(new NotifyEvent("VI_1", State.FAULT, 2));
        await().until(() -> read(log).equals("now: \n"));
        Files.createFile(gate);
        await().until(() -> read(log).endsWith("late\n"));
        assertThat(notifier.totals().failed()).isEmpty();
    }

    @Test
    void aHookRunsAsItsUser() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can become somebody else");
        Files.createFile(log);
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rw-rw-rw-"));
        notifier.replaceHooks(Map.of(
                "VI_1",
                onlyAny(new Hook(
                        sh("id -un >>$1", log.toString()),
                        Optional.of("nobody"),
                        Optional.empty(),
                        ScriptWritePolicy.ROOT))));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(LIMIT);
        assertThat(read(log)).isEqualTo("nobody\n");
    }

    @Test
    void ofADirectoryOfHooksWhatEverybodyCanChangeDoesNotRunAsRoot() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root is worth an attack");
        Path directory = Files.createDirectory(folder.resolve("notify.d"));
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (String name : List.of("10-open", "20-safe")) {
            Path program = Files.writeString(directory.resolve(name), "#!/bin/sh\necho " + name + " >>" + log + "\n");
            Files.setPosixFilePermissions(
                    program, PosixFilePermissions.fromString(name.equals("10-open") ? "rwxrwxrwx" : "rwxr-xr-x"));
        }
        notifier.replaceHooks(Map.of("VI_1", onlyAny(ConfigFixtures.hook(directory.toString()))));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(LIMIT);
        assertThat(read(log)).isEqualTo("20-safe\n");
        assertThat(notifier.totals().failed()).containsEntry("VI_1", 1L);
    }

    @Test
    void aHungHookIsKilledAtItsLimit() throws InterruptedException {
        Hook hung = new Hook(
                sh("sleep 600"), Optional.empty(), Optional.of(Duration.ofMillis(300)), ScriptWritePolicy.GROUP);
        notifier.replaceHooks(Map.of("VI_1", onlyAny(hung, writing("next"))));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 100));
        notifier.close(LIMIT);
        assertThat(read(log)).isEqualTo("next: INSTANCE VI_1 MASTER 100\n");
        assertThat(notifier.totals().failed()).containsEntry("VI_1", 1L);
        assertThat(notifier.totals().succeeded()).containsEntry("VI_1", 1L);
    }

    @Test
    void aHookThatHangsDoesNotHoldUpAnotherInstance() {
        notifier.replaceHooks(
                Map.of("VI_1", onlyAny(ConfigFixtures.hook(sh("sleep 600"))), "VI_2", onlyAny(writing("free"))));
        notifier.transition(new NotifyEvent("VI_1", State.MASTER, 100));
        notifier.transition(new NotifyEvent("VI_2", State.MASTER, 90));
        await().until(() -> read(log).equals("free: INSTANCE VI_2 MASTER 90\n"));
    }

    @Test
    void whenTooManyHooksHangTheOldestIsEndedSoThatTheLastStateArrives() throws Exception {
        notifier = new NotifyHooks(2, () -> false);
        notifier.replaceHooks(Map.of(
                "VI_1",
                new NotifyConfig(
                        List.of(ConfigFixtures.hook(sh("echo $5 >>$1; sleep 600", log.toString()))),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        Duration.ZERO,
                        false,
                        List.of())));
        for (int priority = 1; priority <= 4; priority++) {
            String last = priority + "\n";
            notifier.transition(new NotifyEvent("VI_1", State.BACKUP, priority));
            await().until(() -> read(log).endsWith(last));
        }
        assertThat(notifier.totals().dropped()).containsEntry("VI_1", 2L);
        await().until(() -> hooksNow(log) == 2);
    }

    @Test
    void closingKillsWhatDoesNotEnd() throws InterruptedException {
        notifier.replaceHooks(
                Map.of("VI_1", onlyAny(ConfigFixtures.hook(sh("echo begun >>$1; sleep 600", log.toString())))));
        notifier.transition(new NotifyEvent("VI_1", State.STOP, 100));
        await().until(() -> read(log).equals("begun\n"));
        long before = System.nanoTime();
        notifier.close(Duration.ofMillis(100));
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(10));
        await().until(() -> hooksNow(log) == 0);
    }

    @Test
    void addedHooksLeaveThoseOfOtherInstancesAlone() throws InterruptedException {
        notifier.replaceHooks(Map.of("OLD", onlyAny(writing("old"))));
        notifier.addHooks(Map.of("NEW", onlyAny(writing("new"))));
        notifier.transition(new NotifyEvent("OLD", State.STOP, 1));
        await().until(() -> read(log).equals("old: INSTANCE OLD STOP 1\n"));
        notifier.replaceHooks(Map.of("NEW", onlyAny(writing("new"))));
        notifier.transition(new NotifyEvent("OLD", State.STOP, 2));
        notifier.transition(new NotifyEvent("NEW", State.BACKUP, 3));
        notifier.close(LIMIT);
        assertThat(read(log)).isEqualTo("old: INSTANCE OLD STOP 1\nnew: INSTANCE NEW BACKUP 3\n");
    }

    private static long hooksNow(Path argument) {
        return ProcessHandle.current()
                .descendants()
                .filter(process -> String.join(" ", process.info().arguments().orElse(new String[0]))
                        .contains(argument.toString()))
                .count();
    }

    private NotifyConfig allHooks() {
        return ConfigFixtures.hooks(
                List.of(writing("any")),
                List.of(writing("MASTER")),
                List.of(writing("BACKUP")),
                List.of(writing("FAULT")),
                List.of(writing("STOP")));
    }

    private static NotifyConfig onlyAny(Hook... hooks) {
        return ConfigFixtures.hooks(List.of(hooks), List.of(), List.of(), List.of(), List.of());
    }

    private Hook writing(String mark) {
        return ConfigFixtures.hook(sh("f=$1; m=$2; shift 2; echo \"$m: $*\" >>$f", log.toString(), mark));
    }

    private Hook slowly(String mark) {
        return ConfigFixtures.hook(
                sh("f=$1; m=$2; shift 2; echo $m begins >>$f; sleep 0.2; echo \"$m: $*\" >>$f", log.toString(), mark));
    }
}
