package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnsafeScriptPathTest {
    private static final int NOBODY = 65_534;

    @TempDir
    private Path folder;

    private Path inner;
    private Path script;

    @BeforeEach
    void aScriptOfRoots() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can give files to others");
        inner = Files.createDirectory(folder.resolve("inner"));
        script = Files.writeString(inner.resolve("check.sh"), "#!/bin/sh\n");
        mode(folder, "rwxr-xr-x");
        mode(inner, "rwxr-xr-x");
        mode(script, "rwxr-xr-x");
    }

    private static void mode(Path path, String permissions) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
    }

    private static void own(Path path, String attribute) throws IOException {
        Files.setAttribute(path, "unix:" + attribute, NOBODY, LinkOption.NOFOLLOW_LINKS);
    }

    private static void assertWritable(Path program, ScriptWritePolicy who, Path what) {
        assertThat(UnsafeScriptPath.of(Command.of(program.toString()))).hasValueSatisfying(found -> {
            assertThat(found.who()).isEqualTo(who);
            assertThat(found.path()).isEqualTo(what);
        });
    }

    @Test
    void whatRootAloneCanChangeIsNone() throws IOException {
        assertThat(UnsafeScriptPath.of(Command.of(script.toString()))).isEmpty();
        // Root's own group is no stranger.
        mode(script, "rwxrwxr-x");
        assertThat(UnsafeScriptPath.of(Command.of(script.toString()))).isEmpty();
        assertThat(UnsafeScriptPath.of(Command.of("/nowhere/at/all"))).isEmpty();
    }

    @Test
    void theFileAndEveryFolderOnItsWayCount() throws IOException {
        own(script, "gid");
        mode(script, "rwxrwxr-x");
        assertWritable(script, ScriptWritePolicy.GROUP, script);
        own(inner, "uid");
        mode(script, "rwxr-xr-x");
        assertWritable(script, ScriptWritePolicy.GROUP, inner);
        mode(folder, "rwxrwxrwx");
        assertWritable(script, ScriptWritePolicy.EVERYBODY, folder);
    }

    /** Else a user makes it between the look and the start. */
    @Test
    void whatIsMissingWhereEverybodyMayWriteIsEverybodys() throws IOException {
        Path missing = inner.resolve("missing");
        assertThat(UnsafeScriptPath.of(Command.of(missing.toString()))).isEmpty();
        mode(inner, "rwxrwxrwx");
        Files.setAttribute(inner, "unix:mode", 01777);
        assertWritable(missing, ScriptWritePolicy.EVERYBODY, missing);
    }

    @Test
    void aLinkIsFollowedAsTheKernelDoes() throws IOException {
        Path elsewhere = Files.createDirectory(folder.resolve("elsewhere"));
        Path link = Files.createSymbolicLink(elsewhere.resolve("link"), Path.of("../inner/check.sh"));
        assertThat(UnsafeScriptPath.of(Command.of(link.toString()))).isEmpty();
        own(link, "uid");
        assertWritable(link, ScriptWritePolicy.GROUP, link);
        own(inner, "uid");
        mode(inner, "rwxrwxrwx");
        assertWritable(link, ScriptWritePolicy.EVERYBODY, inner);
    }

    @Test
    void whatAShellOrAnotherProgramRunsCountsToo() throws IOException {
        mode(script, "rw-rw-rw-");
        for (Command command : new Command[] {
            Command.of("/bin/sh", script.toString()),
            Command.of("/bin/sh", "-c", "x=1;" + script + ">/dev/null 2>&1"),
            Command.of("/usr/bin/timeout", "5", script.toString()),
            Command.of(inner.toString()),
        }) {
            assertThat(UnsafeScriptPath.of(command)).as(command.toString()).isPresent();
        }
        // Without "#!" and not executable, a shell reads it all the same.
        Files.writeString(script, "id\n");
        for (Command command : new Command[] {
            Command.of("/bin/sh", script.toString()),
            Command.of("/bin/bash", "-x", script.toString()),
            Command.of("/usr/bin/env", "python3", "-u", script.toString()),
            Command.of("/bin/sh", "-c", ". " + script),
        }) {
            assertThat(UnsafeScriptPath.of(command)).as(command.toString()).isPresent();
        }
        assertThat(UnsafeScriptPath.of(Command.of("/bin/sh", "-c", "cat " + script)))
                .isEmpty();
        assertThat(UnsafeScriptPath.of(Command.of("/bin/sh", "-c", "pgrep node >/dev/null 2>&1")))
                .isEmpty();
        Path data = Files.writeString(inner.resolve("data"), "1");
        mode(data, "rw-rw-rw-");
        assertThat(UnsafeScriptPath.of(Command.of("/bin/cat", data.toString()))).isEmpty();
    }

    @Test
    void theInterpreterOfAScriptCounts() throws IOException {
        Path python = Files.writeString(folder.resolve("python"), "");
        mode(python, "rwxrwxrwx");
        for (String line : List.of("#!%s", "#! %s -u", "#!.%s", "#!/usr/bin/env %s")) {
            Files.writeString(script, line.formatted(python) + "\n");
            assertWritable(script, ScriptWritePolicy.EVERYBODY, python);
        }
        Files.writeString(script, "#!" + script + "\0\n");
        assertThat(UnsafeScriptPath.of(Command.of(script.toString())))
                .as("a script that names itself")
                .isEmpty();
    }
}
