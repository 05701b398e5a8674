package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the package script {@code deploy/common/setup} and the tarball's {@code install.sh}, mostly with
 * upgrades that go wrong. The scripts run under a temporary root directory, with shell stubs for systemctl and
 * the agent.
 *
 * <p>The stubs keep their state in files under that root:
 * <ul>
 * <li>{@code service}: "old" or "new" for the running version, or else "stopped", "failed" or "activating"
 * <li>{@code crashes}: if it exists, its content becomes the service's state after a restart
 * <li>{@code output}: the output of the last script
 * </ul>
 *
 * <p>Each test starts with the old version running, and a valid configuration (the word "good"). The unpacked tarball is
 * in {@code tar}. The scripts replace a running agent only if the new version accepts the configuration.
 */
class InstallScriptsTest {
    private static final String SETUP = "usr/lib/holdfast/lib/setup";
    private static final String UPGRADE = SETUP + " after-upgrade";

    @TempDir
    private Path root;

    @BeforeEach
    void install() throws IOException {
        String agent = """
                case $1 in
                  check) grep -q good "$ROOT/etc/holdfast/holdfast.conf" ;;
                esac
                """;
        String systemctl = """
                cd "$ROOT"
                case $* in
                  is-active*) sed s/stopped/inactive/ service ;;
                  *is-active*) grep -qE 'old|new' service ;;
                  *is-failed*) grep -q failed service ;;
                  stop*) printf stopped >service ;;
                  reload*) SERVICE=yes usr/bin/holdfast check ;;
                  restart*) if SERVICE=yes usr/bin/holdfast check; then cat crashes || printf new; else printf failed; fi >service 2>/dev/null ;;
                esac
                """;
        for (String tree : new String[] {"", "tar/"}) {
            write(tree + SETUP, script("common/setup"));
            write(tree + "usr/bin/holdfast", agent);
            write(tree + "usr/lib/holdfast/bin/holdfast", agent);
        }
        write("tar/install.sh", script("tar/install.sh"));
        write("bin/systemctl", systemctl);
        write("bin/deb-systemd-invoke", systemctl);
        write("bin/id", "echo 0");
        write("bin/sleep", "true");
        write("bin/restorecon", "true");
        write("bin/rpm", "false");
        write("bin/dpkg-query", "false");
        write("run/systemd/system/unit", "");
        write("etc/holdfast/holdfast.conf", "good");
        write("service", "old");
    }

    @Test
    void keepsAgentRunningIfNewVersionRejectsConfiguration() throws Exception {
        write("etc/holdfast/holdfast.conf", "bad");
        assertThat(run(UPGRADE)).isEqualTo("old");
        write("etc/holdfast/holdfast.conf", "good");
        assertThat(run(UPGRADE)).isEqualTo("new");
    }

    @Test
    void reportsFailedStartAndRetriesOnNextUpgrade() throws Exception {
        write("service", "failed");
        write("etc/holdfast/holdfast.conf", "bad");
        assertThat(run(UPGRADE)).isEqualTo("failed");
        assertThat(root.resolve("output")).content().contains("is not running", "cannot use");

        // The next upgrade starts the failed service again.
        write("etc/holdfast/holdfast.conf", "good");
        assertThat(run(UPGRADE)).isEqualTo("new");

        // A service that the operator has stopped stays stopped.
        write("service", "stopped");
        assertThat(run(UPGRADE)).isEqualTo("stopped");
    }

    @Test
    void reportsCrashLoopOfNewVersion() throws Exception {
        write("crashes", "activating");
        assertThat(run(UPGRADE)).isEqualTo("activating");
        assertThat(root.resolve("output")).content().contains("is not running. Before you upgrade another host");
    }

    @Test
    void keepsVipIfPolicyRcForbidsRestart() throws Exception {
        // On Debian, exit status 101 of this script forbids packages to start or stop services.
        write("usr/sbin/policy-rc.d", "exit 101");
        assertThat(run(UPGRADE)).isEqualTo("old");
        assertThat(root.resolve("output")).content().contains("policy-rc.d", "sudo systemctl restart holdfast");
    }

    @Test
    void stopsAgentOnRemovalRegardlessOfPolicy() throws Exception {
        // If the policy forbids an action, Debian's wrapper for systemctl succeeds without doing anything.
        write("bin/deb-systemd-invoke", "true");
        assertThat(run(SETUP + " before-remove")).isEqualTo("stopped");
    }

    @Test
    void labelsJavaForSelinuxBeforeRunningIt() throws Exception {
        write("bin/chcon", "echo \"$*\" >>\"$ROOT/labels\"");
        run(SETUP + " after-install");
        assertThat(root.resolve("labels")).doesNotExist();

        // Turn SELinux on. The new agent now fails unless chcon has been called before.
        write("sys/fs/selinux/enforce", "1");
        write("tar/usr/lib/holdfast/bin/holdfast", "test -e \"$ROOT/labels\"");
        run("tar/install.sh");
        assertThat(root.resolve("labels"))
                .content()
                .contains("java_exec_t", "holdfast.new/runtime/bin/java", "holdfast/runtime/bin/java");
    }

    @Test
    void checksThroughSystemdRunIfSelinuxBlocksJava() throws Exception {
        write("sys/fs/selinux/enforce", "1");
        // The agent works only under systemd-run. That stub skips its options, but rejects --pipe as the policy does.
        write("usr/bin/holdfast", "test \"$SERVICE\" && usr/lib/holdfast/bin/holdfast \"$@\"");
        write(
                "bin/systemd-run",
                "while [ \"${1#--}\" != \"$1\" ]; do [ $1 != --pipe ] || exit 1; shift; done; SERVICE=yes \"$@\"");
        assertThat(run(UPGRADE)).isEqualTo("new");
    }

    @Test
    void mentionsConfigurationSavedByRpm() throws Exception {
        write("etc/holdfast/holdfast.conf", "# nothing yet");
        write("etc/holdfast/holdfast.conf.rpmsave", "good");
        run(SETUP + " after-install");
        assertThat(root.resolve("output")).content().contains("holdfast.conf.rpmsave");
    }

    @Test
    void tarballKeepsAgentRunningIfCopyFails() throws Exception {
        write("tar/usr/share/page", "");
        write("usr/share", "not a directory");
        assertThat(run("tar/install.sh")).isEqualTo("old");
        Files.delete(root.resolve("usr/share"));
        assertThat(run("tar/install.sh")).isEqualTo("new");
    }

    @Test
    void tarballFinishesInstallingAfterSighup() throws Exception {
        // install.sh calls restorecon midway, and the stub sends it SIGHUP, as a dropped SSH session would.
        write("bin/restorecon", "kill -HUP $PPID");
        assertThat(run("tar/install.sh")).isEqualTo("new");
    }

    @Test
    void tarballRejectsConcurrentInstall() throws Exception {
        // install.sh calls restorecon midway. The stub removes itself and starts a second installation.
        write("bin/restorecon", "rm \"$0\"; \"$ROOT/tar/install.sh\"; true");
        assertThat(run("tar/install.sh")).isEqualTo("new");
        assertThat(root.resolve("output")).content().contains("is already running");
    }

    @Test
    void tarballInstallsWorldReadableFilesRegardlessOfUmask() throws Exception {
        write("tar/usr/share/page", "");
        run("chmod -R go= tar && tar/install.sh");
        assertThat(Files.getPosixFilePermissions(root.resolve("usr/lib/holdfast/bin/holdfast")))
                .contains(PosixFilePermission.OTHERS_READ, PosixFilePermission.OTHERS_EXECUTE);
        assertThat(Files.getPosixFilePermissions(root.resolve("usr/share/page")))
                .contains(PosixFilePermission.OTHERS_READ);
    }

    @Test
    void tarballKeepsDanglingConfigurationSymlink() throws Exception {
        write("tar/etc/holdfast/holdfast.conf", "# nothing yet");
        run("ln -sf nowhere etc/holdfast/holdfast.conf && tar/install.sh");
        assertThat(root.resolve("etc/holdfast/holdfast.conf")).isSymbolicLink();
    }

    @Test
    void tarballRefusesIfDpkgStillOwnsConfiguration() throws Exception {
        // dpkg lists only the configuration file, as after "apt remove" without a purge.
        write("bin/dpkg-query", "echo $2 | grep -q holdfast.conf");
        assertThat(run("tar/install.sh")).isEqualTo("old");
        assertThat(root.resolve("output")).content().contains("apt purge");
    }

    @Test
    void tarballCopiesNothingWithoutSystemd() throws Exception {
        write("tar/install.sh", script("tar/install.sh").replace("command -v systemctl", "false"));
        write("tar/usr/share/page", "");
        run("tar/install.sh");
        assertThat(root.resolve("output")).content().contains("requires systemd");
        assertThat(root.resolve("usr/share/page")).doesNotExist();
    }

    /** Returns a script from {@code deploy}, with its absolute paths redirected to the temporary root. */
    private static String script(String name) throws IOException {
        return Files.readString(Path.of("../deploy", name))
                // Prefix $ROOT to each word that starts with /usr/, /etc/, /run/, /sys/ or /$variable.
                .replaceAll("(?<=[ =\">])/(?=usr/|etc/|run/|sys/|\\$)", "\\$ROOT/")
                // These two expressions are paths within the tarball, which must stay relative.
                .replace("${home#/}", "usr/lib/holdfast")
                .replace(".$home", "usr/lib/holdfast");
    }

    /** Writes a file under the root. Every file is executable, so that those in {@code bin} replace real commands. */
    private void write(String name, String content) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content).toFile().setExecutable(true);
    }

    /** Runs a shell command and returns the resulting state of the stubbed service. */
    private String run(String command) throws IOException, InterruptedException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", command)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(root.resolve("output").toFile());
        shell.environment().put("ROOT", root.toString());
        shell.environment().put("PATH", root + "/bin:/usr/bin:/bin");
        shell.start().waitFor();
        return Files.readString(root.resolve("service"));
    }
}
