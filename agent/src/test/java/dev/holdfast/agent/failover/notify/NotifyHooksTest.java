package dev.holdfast.agent.failover.notify;

import static dev.holdfast.agent.Fixtures.readOrEmpty;
import static dev.holdfast.agent.Fixtures.shellCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.agent.ConfigFixtures;
import dev.holdfast.agent.failover.notify.NotifyEvent.State;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import java.io.IOException;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the order, limits and safety checks of notify hooks. The hooks are real shell scripts that append to a
 * log file, and closing the notifier waits for them to finish.
 *
 * <p>A hook for one state gets no extra arguments. A generic hook runs for every state, and gets {@code INSTANCE
 * name state priority}. Several tests use the priority to number their events.
 */
class NotifyHooksTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir
    private Path tempDir;

    private Path log;
    private NotifyHooks notifier;

    @BeforeEach
    void start() {
        log = tempDir.resolve("log");
        notifier = new NotifyHooks(/* capacity= */ 20, /* mayForce= */ () -> false);
    }

    @AfterEach
    void killRemainingHooks() throws InterruptedException {
        notifier.close(Duration.ZERO);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = ".*_PRIORITY")
    void runsStateHookThenGenericHookWithKeepalivedArguments(State state) throws InterruptedException {
        notifier.replaceHooks(Map.of("VI_1", allHooks()));
        notifier.onTransition(new NotifyEvent("VI_1", state, 100));
        notifier.close(TIMEOUT);
        assertThat(readOrEmpty(log).lines()).containsExactly(state + ": ", "any: INSTANCE VI_1 " + state + " 100");
        assertThat(notifier.totals().succeeded()).containsEntry("VI_1", 2L);
    }

    @Test
    void runsOnlyDedicatedHookWhenCompetingMasterStepsDown() throws InterruptedException {
        List<Hook> others = List.of(loggingHook("other"));
        notifier.replaceHooks(Map.of(
                "VI_1",
                new NotifyConfig(
                        others,
                        others,
                        others,
                        others,
                        others,
                        TIMEOUT,
                        /* rivalGone= */ List.of(loggingHook("rival")))));
        notifier.onRivalGone(new NotifyEvent("VI_1", State.MASTER, 100));
        notifier.close(TIMEOUT);
        assertThat(readOrEmpty(log).lines()).containsExactly("rival: ");
    }

    @Test
    void runsShortHooksSequentiallyInTransitionOrder() throws InterruptedException {
        // The MASTER hook is slow, so the later hooks would overtake it if they did not wait.
        List<Hook> genericHooks = List.of(loggingHook("any"), loggingHook("again"));
        List<Hook> masterHooks = List.of(slowLoggingHook("own"));
        notifier.replaceHooks(Map.of("VI_1", config(genericHooks, masterHooks, /* fault= */ List.of(), TIMEOUT)));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.onTransition(new NotifyEvent("VI_1", State.BACKUP, 2));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 3));
        notifier.close(TIMEOUT);
        assertThat(readOrEmpty(log).lines())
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
    void keepsOutputOfFailedHookOutOfStatus() throws InterruptedException {
        Hook hook = ConfigFixtures.hook(shellCommand("echo s3cret; echo s3cret >&2; exit 3"));
        notifier.replaceHooks(Map.of("VI_1", forEveryState(hook)));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(TIMEOUT);
        assertThat(notifier.totals().failing())
                .containsExactly(
                        new HookCounters.Totals.Failing("VI_1", "hook /bin/sh for MASTER failed: exit status 3"));
    }

    @Test
    void clearsFailureOfHookRemovedByReload() throws InterruptedException {
        NotifyConfig broken = forEveryState(ConfigFixtures.hook("/bin/false"));
        notifier.replaceHooks(Map.of("VI_1", broken));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(TIMEOUT);
        notifier.replaceHooks(Map.of("VI_1", broken));
        assertThat(notifier.totals().failing()).hasSize(1);
        notifier.replaceHooks(Map.of("VI_1", forEveryState(ConfigFixtures.hook("/bin/true")), "VI_2", broken));
        assertThat(notifier.totals().failing()).isEmpty();
    }

    @Test
    void clearsFailureOfRepairedHookDirectory() throws Exception {
        Path directory = tempDir.resolve("notify.d");
        NotifyEvent event = new NotifyEvent("VI_1", State.MASTER, 1);
        notifier.replaceHooks(Map.of("VI_1", forEveryState(ConfigFixtures.hook(directory.toString()))));

        // The directory is missing, so the hook itself fails.
        notifier.onTransition(event);
        await().until(() -> notifier.totals().failing().size() == 1);

        // The directory exists now, and its program's failure replaces the first one.
        Path broken = Files.createSymbolicLink(Files.createDirectory(directory).resolve("10-a"), Path.of("/bin/false"));
        notifier.onTransition(event);
        await().until(() -> notifier.totals().failing().toString().contains("10-a"));
        assertThat(notifier.totals().failing()).hasSize(1);

        // Removing the program clears its failure.
        Files.delete(broken);
        notifier.onTransition(event);
        notifier.close(TIMEOUT);
        assertThat(notifier.totals().failing()).isEmpty();
    }

    @Test
    void doesNotRunOtherUsersProgramFromStickyDirectoryAsRoot() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "the permission check applies only to root");
        // As in /tmp, any user can create files here. The program belongs to the user "nobody".
        Path sticky = Files.setAttribute(Files.createDirectory(tempDir.resolve("tmp")), "unix:mode", 01777);
        Path planted = Files.writeString(sticky.resolve("hook"), "#!/bin/sh\necho ran >" + log + "\n");
        Files.setAttribute(planted, "unix:mode", 0755);
        Files.setAttribute(planted, "unix:uid", 65534);
        notifier.replaceHooks(Map.of(
                "VI_1",
                forEveryState(ConfigFixtures.hook(planted.toString()), ConfigFixtures.hook(sticky.toString()))));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(TIMEOUT);
        assertThat(log).doesNotExist();
        assertThat(notifier.totals().failed()).containsEntry("VI_1", 2L);
    }

    @Test
    void runsProgramsOfHookDirectoryInNameOrder() throws Exception {
        Path directory = Files.createDirectory(tempDir.resolve("notify.d"));
        for (String name : List.of("20-b.sh", "10-a", "30-c")) {
            writeLoggingProgram(directory, name);
        }
        // Hidden files, backups, files that are not executable, and subdirectories must be skipped.
        for (String name : List.of(".hidden", "40-d~", "50-e.bak", "60-f.dpkg-old")) {
            writeLoggingProgram(directory, name);
        }
        Path notExecutable = writeLoggingProgram(directory, "data");
        Files.setPosixFilePermissions(notExecutable, PosixFilePermissions.fromString("rw-r--r--"));
        Files.createDirectory(directory.resolve("00-folder"));
        notifier.replaceHooks(
                Map.of("VI_1", forEveryState(ConfigFixtures.hook(directory.toString(), "mine"), loggingHook("after"))));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 100));
        notifier.close(TIMEOUT);
        assertThat(readOrEmpty(log).lines())
                .containsExactly(
                        "10-a mine INSTANCE VI_1 MASTER 100",
                        "20-b.sh mine INSTANCE VI_1 MASTER 100",
                        "30-c mine INSTANCE VI_1 MASTER 100",
                        "after: INSTANCE VI_1 MASTER 100");
        assertThat(notifier.totals().succeeded()).containsEntry("VI_1", 4L);
    }

    /** A FAULT hook must not be delayed by long work that the MASTER hook has started. */
    @Test
    void startsNextHookAfterMaxWaitWithoutKillingSlowOne() throws Exception {
        Path finishMarker = tempDir.resolve("gate");
        Hook slow = ConfigFixtures.hook(shellCommand(
                "while [ ! -e $1 ]; do sleep 0.02; done; echo late >>$2", finishMarker.toString(), log.toString()));
        List<Hook> masterHooks = List.of(slow);
        List<Hook> faultHooks = List.of(loggingHook("now"));
        notifier.replaceHooks(
                Map.of("VI_1", config(/* generic= */ List.of(), masterHooks, faultHooks, Duration.ofMillis(50))));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.onTransition(new NotifyEvent("VI_1", State.FAULT, 2));
        await().until(() -> readOrEmpty(log).equals("now: \n"));
        Files.createFile(finishMarker);
        await().until(() -> readOrEmpty(log).endsWith("late\n"));
        assertThat(notifier.totals().failed()).isEmpty();
    }

    @Test
    void runsHookAsConfiguredUser() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "switching users requires root");
        Files.createFile(log);
        Files.setPosixFilePermissions(tempDir, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rw-rw-rw-"));
        notifier.replaceHooks(Map.of(
                "VI_1",
                forEveryState(new Hook(
                        shellCommand("id -un >>$1", log.toString()),
                        Optional.of("nobody"),
                        Optional.empty(),
                        ScriptWritePolicy.ROOT))));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(TIMEOUT);
        assertThat(readOrEmpty(log)).isEqualTo("nobody\n");
    }

    @Test
    void skipsWorldWritableProgramInHookDirectoryAsRoot() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "the permission check applies only to root");
        Path directory = Files.createDirectory(tempDir.resolve("notify.d"));
        Files.setPosixFilePermissions(tempDir, PosixFilePermissions.fromString("rwxr-xr-x"));
        writeLoggingProgram(directory, "20-safe");
        Path worldWritable = writeLoggingProgram(directory, "10-open");
        Files.setPosixFilePermissions(worldWritable, PosixFilePermissions.fromString("rwxrwxrwx"));
        notifier.replaceHooks(Map.of("VI_1", forEveryState(ConfigFixtures.hook(directory.toString()))));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 1));
        notifier.close(TIMEOUT);
        assertThat(readOrEmpty(log)).isEqualTo("20-safe INSTANCE VI_1 MASTER 1\n");
        assertThat(notifier.totals().failed()).containsEntry("VI_1", 1L);
    }

    @Test
    void killsHookAtTimeout() throws InterruptedException {
        Hook hung = new Hook(
                shellCommand("sleep 600"),
                Optional.empty(),
                Optional.of(Duration.ofMillis(300)),
                ScriptWritePolicy.GROUP);
        notifier.replaceHooks(Map.of("VI_1", forEveryState(hung, loggingHook("next"))));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 100));
        notifier.close(TIMEOUT);
        assertThat(readOrEmpty(log)).isEqualTo("next: INSTANCE VI_1 MASTER 100\n");
        assertThat(notifier.totals().failed()).containsEntry("VI_1", 1L);
        assertThat(notifier.totals().succeeded()).containsEntry("VI_1", 1L);
    }

    @Test
    void doesNotDelayOtherInstanceWhileHookHangs() {
        notifier.replaceHooks(Map.of(
                "VI_1",
                forEveryState(ConfigFixtures.hook(shellCommand("sleep 600"))),
                "VI_2",
                forEveryState(loggingHook("free"))));
        notifier.onTransition(new NotifyEvent("VI_1", State.MASTER, 100));
        notifier.onTransition(new NotifyEvent("VI_2", State.MASTER, 90));
        await().until(() -> readOrEmpty(log).equals("free: INSTANCE VI_2 MASTER 90\n"));
    }

    @Test
    void killsOldestHookWhenQueueIsFull() throws Exception {
        notifier = new NotifyHooks(/* capacity= */ 2, /* mayForce= */ () -> false);
        // $1 is the log, and $5 is the event's priority.
        Hook logPriorityAndHang = ConfigFixtures.hook(shellCommand("echo $5 >>$1; sleep 600", log.toString()));
        notifier.replaceHooks(Map.of("VI_1", config(List.of(logPriorityAndHang), List.of(), List.of(), Duration.ZERO)));
        for (int priority = 1; priority <= 4; priority++) {
            String last = priority + "\n";
            notifier.onTransition(new NotifyEvent("VI_1", State.BACKUP, priority));
            await().until(() -> readOrEmpty(log).endsWith(last));
        }
        assertThat(notifier.totals().dropped()).containsEntry("VI_1", 2L);
        await().until(() -> countProcessesWithArgument(log) == 2);
    }

    @Test
    @Timeout(120)
    void killsRunningHooksOnClose() throws InterruptedException {
        notifier.replaceHooks(Map.of(
                "VI_1",
                forEveryState(ConfigFixtures.hook(shellCommand("echo begun >>$1; sleep 600", log.toString())))));
        notifier.onTransition(new NotifyEvent("VI_1", State.STOP, 100));
        await().until(() -> readOrEmpty(log).equals("begun\n"));
        notifier.close(Duration.ofMillis(100));
        await().until(() -> countProcessesWithArgument(log) == 0);
    }

    @Test
    void keepsHooksOfOtherInstancesWhenAdding() throws InterruptedException {
        notifier.replaceHooks(Map.of("OLD", forEveryState(loggingHook("old"))));
        notifier.addHooks(Map.of("NEW", forEveryState(loggingHook("new"))));
        notifier.onTransition(new NotifyEvent("OLD", State.STOP, 1));
        await().until(() -> readOrEmpty(log).equals("old: INSTANCE OLD STOP 1\n"));
        notifier.replaceHooks(Map.of("NEW", forEveryState(loggingHook("new"))));
        notifier.onTransition(new NotifyEvent("OLD", State.STOP, 2));
        notifier.onTransition(new NotifyEvent("NEW", State.BACKUP, 3));
        notifier.close(TIMEOUT);
        assertThat(readOrEmpty(log)).isEqualTo("old: INSTANCE OLD STOP 1\nnew: INSTANCE NEW BACKUP 3\n");
    }

    private static long countProcessesWithArgument(Path argument) {
        return ProcessHandle.current()
                .descendants()
                .filter(process -> String.join(" ", process.info().arguments().orElse(new String[0]))
                        .contains(argument.toString()))
                .count();
    }

    private NotifyConfig allHooks() {
        return ConfigFixtures.hooks(
                List.of(loggingHook("any")),
                List.of(loggingHook("MASTER")),
                List.of(loggingHook("BACKUP")),
                List.of(loggingHook("FAULT")),
                List.of(loggingHook("STOP")));
    }

    private static NotifyConfig config(List<Hook> generic, List<Hook> master, List<Hook> fault, Duration maxWait) {
        List<Hook> none = List.of();
        return new NotifyConfig(generic, master, none, fault, none, maxWait, none);
    }

    private static NotifyConfig forEveryState(Hook... hooks) {
        return ConfigFixtures.hooks(List.of(hooks), List.of(), List.of(), List.of(), List.of());
    }

    /** Creates an executable script that appends its name and its arguments to the log. */
    private Path writeLoggingProgram(Path directory, String name) throws IOException {
        Path program =
                Files.writeString(directory.resolve(name), "#!/bin/sh\necho \"" + name + " $*\" >>" + log + "\n");
        return Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /** Returns a hook that appends the mark and its arguments to the log. */
    private Hook loggingHook(String mark) {
        return ConfigFixtures.hook(shellCommand("f=$1; m=$2; shift 2; echo \"$m: $*\" >>$f", log.toString(), mark));
    }

    /** Returns a hook that logs its start, sleeps for 200 ms, and then logs the mark and its arguments. */
    private Hook slowLoggingHook(String mark) {
        return ConfigFixtures.hook(shellCommand(
                "f=$1; m=$2; shift 2; echo $m begins >>$f; sleep 0.2; echo \"$m: $*\" >>$f", log.toString(), mark));
    }
}
