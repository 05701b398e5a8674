package dev.holdfast.config.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the detection of scripts that a non-root user can change. Each test starts with {@code inner/check.sh}
 * in a temporary directory, all writable only by root, and then loosens owners or permissions. The tests need
 * root.
 */
class UnsafeScriptPathTest {
    private static final int NOBODY = 65_534;

    @TempDir
    private Path directory;

    private Path inner;
    private Path script;

    @BeforeEach
    void createRootOwnedScript() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can give files to others");
        inner = Files.createDirectory(directory.resolve("inner"));
        script = Files.writeString(inner.resolve("check.sh"), "#!/bin/sh\n");
        chmod(directory, "rwxr-xr-x");
        chmod(inner, "rwxr-xr-x");
        chmod(script, "rwxr-xr-x");
    }

    private static void chmod(Path path, String permissions) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
    }

    /** Sets the {@code uid} or {@code gid} of a path to that of the user nobody. */
    private static void giveToNobody(Path path, String attribute) throws IOException {
        Files.setAttribute(path, "unix:" + attribute, NOBODY, LinkOption.NOFOLLOW_LINKS);
    }

    private static void assertWritable(Path program, ScriptWritePolicy expectedWriters, Path expectedPath) {
        assertThat(UnsafeScriptPath.find(Command.of(program.toString()))).hasValueSatisfying(unsafePath -> {
            assertThat(unsafePath.writers()).isEqualTo(expectedWriters);
            assertThat(unsafePath.path()).isEqualTo(expectedPath);
        });
    }

    @Test
    void acceptsScriptThatOnlyRootCanChange() throws IOException {
        assertThat(UnsafeScriptPath.find(Command.of(script.toString()))).isEmpty();
        // Write access for the group root is safe.
        chmod(script, "rwxrwxr-x");
        assertThat(UnsafeScriptPath.find(Command.of(script.toString()))).isEmpty();
        assertThat(UnsafeScriptPath.find(Command.of("/nowhere/at/all"))).isEmpty();
    }

    @Test
    void checksFileAndAllParentDirectories() throws IOException {
        giveToNobody(script, "gid");
        chmod(script, "rwxrwxr-x");
        assertWritable(script, ScriptWritePolicy.GROUP, script);
        giveToNobody(inner, "uid");
        chmod(script, "rwxr-xr-x");
        assertWritable(script, ScriptWritePolicy.GROUP, inner);
        chmod(directory, "rwxrwxrwx");
        assertWritable(script, ScriptWritePolicy.EVERYBODY, directory);
    }

    /** Any user could create the file between the check and the execution. */
    @Test
    void flagsMissingFileInWorldWritableDirectory() throws IOException {
        Path missing = inner.resolve("missing");
        assertThat(UnsafeScriptPath.find(Command.of(missing.toString()))).isEmpty();
        chmod(inner, "rwxrwxrwx");
        Files.setAttribute(inner, "unix:mode", 01777);
        assertWritable(missing, ScriptWritePolicy.EVERYBODY, missing);
    }

    @Test
    void checksSymbolicLinkAndItsTarget() throws IOException {
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        Path link = Files.createSymbolicLink(elsewhere.resolve("link"), Path.of("../inner/check.sh"));
        assertThat(UnsafeScriptPath.find(Command.of(link.toString()))).isEmpty();
        giveToNobody(link, "uid");
        assertWritable(link, ScriptWritePolicy.GROUP, link);
        giveToNobody(inner, "uid");
        chmod(inner, "rwxrwxrwx");
        assertWritable(link, ScriptWritePolicy.EVERYBODY, inner);
    }

    @Test
    void checksScriptsPassedToOtherPrograms() throws IOException {
        chmod(script, "rw-rw-rw-");
        for (Command command : new Command[] {
            Command.of("/bin/sh", script.toString()),
            Command.of("/bin/sh", "-c", "x=1;" + script + ">/dev/null 2>&1"),
            Command.of("/usr/bin/timeout", "5", script.toString()),
            Command.of(inner.toString()),
        }) {
            assertThat(UnsafeScriptPath.find(command)).as(command.toString()).isPresent();
        }
        // An interpreter also runs a file that has no "#!" line and is not executable.
        Files.writeString(script, "id\n");
        for (Command command : new Command[] {
            Command.of("/bin/sh", script.toString()),
            Command.of("/bin/bash", "-x", script.toString()),
            Command.of("/usr/bin/env", "python3", "-u", script.toString()),
            Command.of("/bin/sh", "-c", ". " + script),
        }) {
            assertThat(UnsafeScriptPath.find(command)).as(command.toString()).isPresent();
        }
        // Files that are only read or written are not programs.
        assertThat(UnsafeScriptPath.find(Command.of("/bin/sh", "-c", "cat " + script)))
                .isEmpty();
        assertThat(UnsafeScriptPath.find(Command.of("/bin/sh", "-c", "pgrep node >/dev/null 2>&1")))
                .isEmpty();
        Path data = Files.writeString(inner.resolve("data"), "1");
        chmod(data, "rw-rw-rw-");
        assertThat(UnsafeScriptPath.find(Command.of("/bin/cat", data.toString())))
                .isEmpty();
    }

    @Test
    void checksInterpreterOfScript() throws IOException {
        Path python = Files.writeString(directory.resolve("python"), "");
        chmod(python, "rwxrwxrwx");
        for (String line : List.of("#!%s", "#! %s -u", "#!.%s", "#!/usr/bin/env %s")) {
            Files.writeString(script, line.formatted(python) + "\n");
            assertWritable(script, ScriptWritePolicy.EVERYBODY, python);
        }
        Files.writeString(script, "#!" + script + "\0\n");
        assertThat(UnsafeScriptPath.find(Command.of(script.toString())))
                .as("a script that is its own interpreter")
                .isEmpty();
    }
}
