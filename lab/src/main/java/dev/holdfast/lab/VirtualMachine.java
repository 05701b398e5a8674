package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A user-mode Linux guest with its own kernel and disk, systemd and Docker. It takes over the address of a
 * {@link Host}, whose namespace then only bridges the guest to the switch, so {@link Link#cut()} works as for any other
 * host. The lab controls the guest through a second interface, which no fault affects. The guest's side of all this is
 * in {@code src/main/machine/root}.
 */
public final class VirtualMachine extends Engine {
    private static final String MEMORY = "1536M";
    private static final String CONTROL_ADDRESS = "169.254.77.2";
    private static final int SHELL_PORT = 2222;
    private static final int DOCKER_PORT = 2375;
    private static final int CONNECT_MILLIS = 5_000;

    /** Long enough to build an image. */
    private static final Duration SCRIPT_LIMIT = Duration.ofMinutes(10);

    /** The first request to Docker has to wait until systemd has started it. */
    private static final Duration BOOT_LIMIT = Duration.ofMinutes(5);

    /** Turns the host's namespace into a bridge for the guest's LAN interface, and adds the control interface. */
    private static final String BRIDGE_TO_SWITCH = """
            for file in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $file ] || echo 0 >$file; done
            ip -batch - <<END
            address flush dev eth0
            link add br0 up type bridge forward_delay 0 mcast_snooping 0
            tuntap add lan mode tap
            link set lan master br0 up
            link set eth0 master br0
            tuntap add control mode tap
            address add 169.254.77.1/30 dev control
            link set control up
            END
            """;

    /** The processes of one boot: the guest's kernel, and the relay from the local socket to the guest's Docker. */
    private record Boot(LabProcess kernel, LabProcess dockerRelay) {}

    private final Path kernel;
    private final Path disk;
    private final int cpu;
    private final List<Boot> boots = new CopyOnWriteArrayList<>();

    /**
     * Creates a machine that is powered off.
     *
     * @param disk an ext4 image, which machines can share because each one keeps its changes in a copy-on-write file
     * @param cpu the CPU to pin the guest to. Every system call in the guest switches between two processes, which is
     *     faster on a single CPU
     */
    public VirtualMachine(Host host, Path kernel, Path disk, int cpu) {
        super(host);
        this.kernel = kernel;
        this.disk = disk;
        this.cpu = cpu;
        host.exec("sh", "-ec", BRIDGE_TO_SWITCH);
    }

    /** Returns the read-only path at which a guest sees a file of the machine that runs the lab. */
    public static String pathOf(Path file) {
        try {
            return "/mnt" + file.toRealPath();
        } catch (IOException e) {
            throw new LabException(file + " is missing", e);
        }
    }

    /** Starts booting. Call {@link #awaitBoot} to wait until the machine is up. */
    public void powerOn() {
        String mac = "02:00:"
                + HexFormat.ofDelimiter(":")
                        .formatHex(InetAddress.ofLiteral(host.address()).getAddress());
        int number = boots.size() + 1;
        LabProcess guest = host.start(
                "console" + number,
                "taskset",
                "--cpu-list",
                Integer.toString(cpu),
                kernel.toString(),
                "mem=" + MEMORY,
                // The default, ptrace, makes every system call several times slower.
                "seccomp=on",
                "uml_dir=" + directory,
                "ubd0=" + directory.resolve("disk.cow") + "," + disk,
                "root=/dev/ubda",
                "rw",
                // Without gro, the guest drops the large TCP segments that a tap delivers.
                "vec0:transport=tap,ifname=lan,gro=1",
                "vec1:transport=tap,ifname=control,gro=1,mac=02:00:a9:fe:4d:02",
                "con=null",
                "con0=null,fd:1",
                "systemd.hostname=" + host.name(),
                "lab.address=" + host.address(),
                "lab.mac=" + mac,
                "lab.gateway=" + Lab.GATEWAY,
                "lab.control=" + CONTROL_ADDRESS);
        LabProcess relay = host.start(
                "relay" + number,
                "socat",
                "-t" + Polling.LIMIT.toSeconds(),
                "UNIX-LISTEN:" + socket + ",fork,unlink-early",
                "TCP:" + CONTROL_ADDRESS + ":" + DOCKER_PORT + ",connect-timeout=2");
        boots.add(new Boot(guest, relay));
    }

    /** Waits until Docker answers. */
    public void awaitBoot() {
        waitFor("the boot of " + host, BOOT_LIMIT).until(() -> {
            LabProcess guest = boots.getLast().kernel();
            if (!guest.isAlive()) {
                throw new LabException("the kernel of " + host + " has exited:\n" + guest.log());
            }
            return answers();
        });
    }

    /** Waits until Docker answers and has the test image. */
    public void awaitReady() {
        awaitBoot();
        importImage();
    }

    /** Cuts the power. Whatever the guest has not written to its disk is lost. */
    public void powerOff() {
        boots.getLast().kernel().close();
        boots.getLast().dockerRelay().close();
        // The guest's helper processes lock its disk, and may outlive its kernel for a moment.
        String session = Long.toString(boots.getLast().kernel().pid());
        waitFor("the processes of " + host + " to exit")
                .until(() -> Command.run("ps", "-o", "stat=", "--sid", session)
                        .out()
                        .lines()
                        .allMatch(state -> state.startsWith("Z")));
    }

    /** Shuts the guest down through systemd, and waits until it is off. */
    public void shutDown() {
        // Deferred, because the shutdown would end the shell before it has answered.
        run("systemd-run --quiet --on-active=1 --timer-property=AccuracySec=100ms systemctl poweroff");
        boots.getLast().kernel().awaitExit(BOOT_LIMIT);
        powerOff();
    }

    /** Stops the guest's kernel. Its clocks jump ahead when it {@linkplain #resume resumes}. */
    public void suspend() {
        boots.getLast().kernel().signal("STOP");
    }

    /** Undoes {@link #suspend}. */
    public void resume() {
        boots.getLast().kernel().signal("CONT");
    }

    /** Connects or disconnects the cable, so that the guest's interface gains or loses its carrier. */
    public void setCarrier(boolean on) {
        // In the guest, eth0 is a veth whose other end is "cable", in the namespace "lab". See the lab-network script.
        run("ip -n lab link set cable " + (on ? "up" : "down"));
    }

    /**
     * Runs a shell script in the guest as root, and returns its standard output and error.
     *
     * @throws LabException if a command fails, or the guest does not answer
     */
    public String run(String script) {
        String response = host.call(() -> {
            try (Socket shell = new Socket()) {
                shell.connect(
                        new InetSocketAddress(InetAddress.ofLiteral(CONTROL_ADDRESS), SHELL_PORT), CONNECT_MILLIS);
                shell.setSoTimeout(Math.toIntExact(SCRIPT_LIMIT.toMillis()));
                shell.getOutputStream().write(script.getBytes(UTF_8));
                shell.shutdownOutput();
                return new String(shell.getInputStream().readAllBytes(), UTF_8);
            }
        });
        // The guest's shell service appends the exit status to the output, on a line of its own.
        String success = "\n0\n";
        if (!response.endsWith(success)) {
            throw new LabException(
                    "\"%s\" failed on %s, with this output and exit status: %s".formatted(script, host, response));
        }
        return response.substring(0, response.length() - success.length());
    }

    /** Returns the contents of a file in the guest, or an empty string if there is no such file. */
    public String read(String file) {
        return run("[ ! -e %1$s ] || cat %1$s".formatted(file));
    }

    @Override
    public String readVolume(String volume, String file) {
        return read("/var/lib/docker/volumes/%s/_data/%s".formatted(volume, file));
    }
}
