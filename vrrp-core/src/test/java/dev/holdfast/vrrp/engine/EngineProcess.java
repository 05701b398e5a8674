package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs an engine in a separate process, which a test can kill or suspend. The process prints its transitions. */
final class EngineProcess {
    private static final String VIRTUAL = "virtual";
    private static final String INFINITE_LIFETIME = "for-ever";

    private EngineProcess() {}

    /** Starts an engine on a host, with the given priority and advertisement interval in milliseconds. */
    static Process start(TestNet net, int host, Path output, int priority, int intervalMillis) throws IOException {
        return start(net, host, output, priority, intervalMillis, "interface");
    }

    /** Starts an engine that uses the virtual MAC. */
    static Process startWithVirtualMac(TestNet net, int host, Path output, int priority, int intervalMillis)
            throws IOException {
        return start(net, host, output, priority, intervalMillis, VIRTUAL);
    }

    /**
     * Starts an engine with priority 255 whose VIP has an infinite lifetime.
     *
     * @param kernel the kernel release that the engine should assume
     */
    static Process startOwnerWithInfiniteLifetime(TestNet net, int host, Path output, String kernel)
            throws IOException {
        return start(net, host, output, 255, 100, INFINITE_LIFETIME, kernel);
    }

    /** Returns whether the process that writes this output has reported a transition to MASTER. */
    static boolean isMaster(Path output) throws IOException {
        return Files.readString(output).contains("to=MASTER");
    }

    private static Process start(TestNet net, int host, Path output, int priority, int intervalMillis, String how)
            throws IOException {
        return start(net, host, output, priority, intervalMillis, how, System.getProperty("os.version"));
    }

    private static Process start(
            TestNet net, int host, Path output, int priority, int intervalMillis, String how, String kernel)
            throws IOException {
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        return net.start(
                host,
                output,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-Dos.version=" + kernel,
                "-cp",
                classPath,
                EngineProcess.class.getName(),
                Integer.toString(priority),
                Integer.toString(intervalMillis),
                how);
    }

    public static void main(String[] args) throws Exception {
        RecordingListener listener = new RecordingListener();
        VrrpEngine engine = new VrrpEngine(listener);
        engine.realTime(true).join();
        SpecBuilder spec = spec().priority(Integer.parseInt(args[0])).v3(Duration.ofMillis(Integer.parseInt(args[1])));
        if (args[2].equals(VIRTUAL)) {
            spec.virtualMac();
        } else if (args[2].equals(INFINITE_LIFETIME)) {
            spec.vipLifetime(Duration.ZERO);
        }
        Runtime.getRuntime().addShutdownHook(new Thread(engine::close));
        Engines.apply(engine, List.of(spec.build())).join();
        int printed = 0;
        while (System.in.available() >= 0) {
            for (; printed < listener.transitions.size(); printed++) {
                System.out.println(listener.transitions.get(printed));
            }
            // Polling is good enough, because the parent process also polls the output.
            Thread.onSpinWait();
            java.util.concurrent.locks.LockSupport.parkNanos(20_000_000);
        }
    }
}
