package dev.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the scripts which people run do nothing else when they print their help or reject their arguments. The
 * scripts run in a copy, where every program with which they begin their work is replaced by one that only leaves a
 * trace and fails.
 */
class ScriptUsageTest {
    private static final Path REPOSITORY = Path.of("..");
    private static final List<String> SCRIPTS =
            List.of("dev", "scripts", "deploy/tar/install.sh", "deploy/release/install.sh");
    private static final List<String> FIRST_STEPS =
            List.of("maven", ".mvn/find-jdk", "bin/id", "bin/apt-get", "bin/docker", "bin/git", "bin/mktemp");

    @TempDir
    private Path root;

    @BeforeEach
    void copyScripts() throws IOException {
        for (String script : SCRIPTS) {
            try (Stream<Path> files = Files.walk(REPOSITORY.resolve(script))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    write(REPOSITORY.relativize(file).toString(), Files.readString(file));
                }
            }
        }
        for (String program : FIRST_STEPS) {
            write(program, "#!/bin/sh\necho \"$0\" >>" + root.resolve("started") + "\nexit 1\n");
        }
        write("vrrp-core/pom.xml", "");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "./dev",
                "./dev help soak",
                "./dev soak chaos --help",
                "./dev soak chaos help",
                "./dev release-check --help",
                "./dev test -h",
                "./dev image help",
                "deploy/tar/install.sh --help",
                "deploy/release/install.sh --help"
            })
    void onlyPrintsHelp(String command) throws Exception {
        assertThat(run(command)).isZero();
        assertThat(root.resolve("output")).content().startsWith("Usage: ");
        // Writing fails here, as it does when "head" has closed the pipe.
        run(command + " >/dev/full");
        assertThat(root.resolve("started")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "./dev tset",
                "./dev lib",
                "./dev ../maven",
                "./dev test vrrp-core",
                "./dev build --quick",
                "./dev clean lab",
                "./dev lint dev",
                "./dev unit vrrp",
                "./dev unit vrrp-core agent",
                "./dev demo --kep",
                "./dev deb --arch i386",
                "./dev image --push",
                "./dev release a b",
                "./dev bench",
                "./dev bench vrrp --quik",
                "./dev bench vrrp --json",
                "./dev bench heal-time --quick",
                "./dev release-check chaos swarms",
                "./dev release-check --directory",
                "./dev soak choas",
                "./dev soak fuzz --minutes 0",
                "./dev soak chaos --episode 3",
                "./dev soak chaos --episodes many",
                "./dev soak chaos --with nginx",
                "./dev soak chaos --logs",
                "./dev soak chaos --machines --with keepalived",
                "deploy/tar/install.sh --uninstall",
                "deploy/tar/install.sh --remove --dry-run",
                "deploy/release/install.sh --remove"
            })
    void onlyRejectsWrongArguments(String command) throws Exception {
        assertThat(run(command)).isEqualTo(2);
        assertThat(root.resolve("started")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "./dev test",
                "./dev unit vrrp-core",
                "./dev image example/holdfast:1",
                "./dev bench vrrp --quick --only handover,memory-1 --json out.json",
                "./dev soak chaos --engine trixie --seed 7 --tidy --with keepalived 'cut h1; wait 8'",
                "./dev soak chaos --machines --episodes=2",
                "./dev release-check --directory results test week",
                "deploy/tar/install.sh --remove"
            })
    void startsWorkWithValidArguments(String command) throws Exception {
        run(command);
        assertThat(root.resolve("started")).exists();
    }

    @Test
    void helpListsExactlyTheJobs() throws Exception {
        run("./dev help");
        String commands = Files.readString(root.resolve("output")).split("Demo Options:", -1)[0];
        List<String> listed = Pattern.compile("(?m)^  (?!help)([a-z-]+)")
                .matcher(commands)
                .results()
                .map(command -> command.group(1))
                .toList();

        try (Stream<Path> files = Files.list(REPOSITORY.resolve("scripts"))) {
            assertThat(files.filter(file -> Files.isRegularFile(file) && Files.isExecutable(file)))
                    .map(job -> job.getFileName().toString())
                    .containsExactlyInAnyOrderElementsOf(listed);
        }
    }

    private int run(String command) throws IOException, InterruptedException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", command)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(root.resolve("output").toFile());
        shell.environment().clear();
        shell.environment().put("PATH", root + "/bin:/usr/bin:/bin");
        return shell.start().waitFor();
    }

    private void write(String name, String content) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }
}
