package dev.holdfast.agent.signals;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Handles signals with {@code sun.misc.Signal}, the JDK's only API for that. It uses reflection, because javac warns
 * about each direct use and the warning can't be suppressed.
 */
public final class Signals {
    private Signals() {}

    /**
     * Installs a handler that replaces the signal's default action.
     *
     * @param name without SIG, for example HUP
     * @param action runs on a JDK thread and must return quickly
     */
    public static void on(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            MethodHandle run = MethodHandles.lookup()
                    .findVirtual(Runnable.class, "run", MethodType.methodType(void.class))
                    .bindTo(action);
            Object proxy =
                    MethodHandleProxies.asInterfaceInstance(handler, MethodHandles.dropArguments(run, 0, signal));
            Object wanted = signal.getConstructor(String.class).newInstance(name);
            stopIgnoring((int) signal.getMethod("getNumber").invoke(wanted));
            Object _ = signal.getMethod("handle", signal, handler).invoke(null, wanted, proxy);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this Java runtime can't handle SIG" + name, e);
        }
    }

    /**
     * Resets the signal to its default action. The JVM keeps ignoring signals that nohup or a shell's background job
     * set to ignored, but the agent must always handle HUP and INT.
     */
    private static void stopIgnoring(int number) {
        Linker linker = Linker.nativeLinker();
        MethodHandle disposition = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("signal"), FunctionDescriptor.of(ADDRESS, JAVA_INT, ADDRESS));
        try {
            // SIG_DFL is 0.
            MemorySegment _ = (MemorySegment) disposition.invokeExact(number, MemorySegment.NULL);
        } catch (Throwable e) {
            throw new IllegalStateException("signal(2) can't be called", e);
        }
    }
}
