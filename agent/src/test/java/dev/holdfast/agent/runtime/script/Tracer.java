package dev.holdfast.agent.runtime.script;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;

/**
 * A helper program with which {@link ScriptRunnerTest} simulates a process that cannot be killed. It reads a
 * process ID from stdin and attaches to that process with ptrace(2). If the process is then killed, its parent
 * cannot reap it until this program exits, which it does when stdin closes.
 */
final class Tracer {
    // The progress signals that this program writes to stdout.
    static final char READY = 'r';
    static final char ATTACHED = 'y';
    static final char FAILED = 'n';
    /** ptrace(2): trace without stopping. */
    private static final long PTRACE_SEIZE = 0x4206;

    private Tracer() {}

    public static void main(String[] args) throws Throwable {
        Linker linker = Linker.nativeLinker();
        MethodHandle ptrace = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("ptrace"),
                FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_LONG, JAVA_LONG));
        signal(READY);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        long result = (long) ptrace.invokeExact(PTRACE_SEIZE, Integer.parseInt(in.readLine()), 0L, 0L);
        signal(result == 0 ? ATTACHED : FAILED);
        in.transferTo(Writer.nullWriter());
    }

    private static void signal(char progress) throws IOException {
        System.out.write(progress);
        System.out.flush();
    }
}
