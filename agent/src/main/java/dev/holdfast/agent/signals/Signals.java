package dev.holdfast.agent.signals;

import dev.holdfast.vrrp.engine.ffi.Libc;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;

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
            Method handle = signal.getMethod("handle", signal, handler);
            Object ignored = handler.getField("SIG_IGN").get(null);
            if (ignored.equals(handle.invoke(null, wanted, proxy))) {
                // The JVM keeps ignoring what nohup or a shell's background job ignores, but the agent needs HUP and
                // INT.
                Libc.resetSignal((int) signal.getMethod("getNumber").invoke(wanted));
                Object _ = handle.invoke(null, wanted, proxy);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this Java runtime can't handle SIG" + name, e);
        }
    }
}
