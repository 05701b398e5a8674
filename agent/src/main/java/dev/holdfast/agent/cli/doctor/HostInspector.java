package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.keepalived.KeepalivedImporter;
import dev.holdfast.swarm.docker.HostFiles;
import dev.holdfast.swarm.host.Tool;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Gives {@link Doctor} read-only access to this host: files, {@code /proc}, and the output of system tools. */
final class HostInspector {
    private static final Duration TOOL_TIMEOUT = Duration.ofSeconds(10);
    private static final Path PROC = Path.of("/proc");
    private static final Path NETWORKD = Path.of("/run/systemd/netif/links");

    private final HostFiles hostFiles = HostFiles.ofThisHost();

    /** Receives a note about everything that cannot be inspected. */
    private final Consumer<String> onSkipped;

    HostInspector(Consumer<String> onSkipped) {
        this.onSkipped = onSkipped;
    }

    /** Returns the content of a file, or empty if the file is missing or unreadable. */
    static Optional<String> readFile(Path file) {
        try {
            return Optional.of(Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private Optional<String> readHostFile(Path file) {
        return hostFiles.find(file).flatMap(HostInspector::readFile);
    }

    /** Returns whether the file has any of the permissions; false if they cannot be read. */
    static boolean hasAnyPermission(Path file, Set<PosixFilePermission> permissions) {
        try {
            return Files.getPosixFilePermissions(file).stream().anyMatch(permissions::contains);
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    /** Returns the value of a kernel setting, given its sysctl(8) name. */
    static Optional<String> readSysctl(String name) {
        // The path has a slash for each dot of the name, and a dot for each slash.
        String path =
                Stream.of(name.split("\\.")).map(part -> part.replace('/', '.')).collect(Collectors.joining("/"));
        return readFile(Path.of("/proc/sys", path)).map(String::strip);
    }

    /** Runs a program and returns its output, or empty if the program is missing, fails or times out. */
    Optional<String> runTool(String... command) throws InterruptedException {
        String problem = "failed or timed out";
        try {
            Tool.Exit exit = Tool.run(List.of(command), Tool.Capture.STDOUT, TOOL_TIMEOUT);
            if (exit.status() == 0) {
                return Optional.of(exit.output());
            }
        } catch (TimeoutException e) {
            // Reported like a failure.
        } catch (IOException e) {
            problem = "is not available";
        }
        onSkipped.accept(String.join(" ", command) + " (the command " + problem + ")");
        return Optional.empty();
    }

    /** Reads systemd-networkd's files for an interface; empty if there are none in this network namespace. */
    Optional<NetworkdFiles> readNetworkdFiles(int ifindex) {
        Optional<String> link = readHostFile(NETWORKD.resolve(String.valueOf(ifindex)));
        // The files describe the network namespace of systemd (PID 1), which may differ from this process's.
        if (link.isEmpty() || !isInOwnNetworkNamespace("1")) {
            return Optional.empty();
        }
        String state = link.get();
        StringBuilder network = new StringBuilder();
        for (String file : listNetworkFiles(state)) {
            network.append(readHostFile(Path.of(file)).orElse("")).append('\n');
        }
        return Optional.of(new NetworkdFiles(state, network.toString()));
    }

    /** Returns the paths of the .network file and its drop-ins, which the state file separates by colons or spaces. */
    private static List<String> listNetworkFiles(String state) {
        return Stream.of("NETWORK_FILE", "NETWORK_FILE_DROPINS")
                .flatMap(key -> SystemSettingsCheck.findValue(state, key).stream())
                .flatMap(files -> Stream.of(files.replace("\"", "").split("[: ]", -1)))
                .filter(file -> !file.isEmpty())
                .toList();
    }

    /** The text of an interface's state file, and of its .network file with drop-ins. */
    record NetworkdFiles(String link, String network) {}

    /** Returns the VRRP instances of every keepalived process in this network namespace. */
    List<InstanceSpec> findRunningKeepalivedInstances() {
        Set<Path> files = new LinkedHashSet<>();
        try (Stream<Path> processes = Files.list(PROC)) {
            for (Path process :
                    processes.filter(HostInspector::isLocalKeepalived).toList()) {
                files.add(parseKeepalivedConfigPath(
                        readFile(process.resolve("cmdline")).orElse("")));
            }
        } catch (IOException e) {
            onSkipped.accept("running processes (" + e.getMessage() + ")");
        }
        return loadKeepalivedInstances(files);
    }

    private static boolean isLocalKeepalived(Path process) {
        boolean isKeepalived = readFile(process.resolve("comm"))
                .filter(name -> name.strip().equals("keepalived"))
                .isPresent();
        return isKeepalived && isInOwnNetworkNamespace(process.getFileName().toString());
    }

    /** Returns the VRRP instances of the keepalived that systemd will start at the next boot, if any. */
    List<InstanceSpec> findEnabledKeepalivedInstances() throws InterruptedException {
        // systemctl fails for a missing or disabled unit. That is not a skipped check, so the note is discarded.
        HostInspector withoutNotes = new HostInspector(_ -> {});
        boolean enabled =
                withoutNotes.runTool("systemctl", "is-enabled", "keepalived").isPresent();
        if (!enabled) {
            return List.of();
        }
        String options = readHostFile(Path.of("/etc/default/keepalived"))
                .or(() -> readHostFile(Path.of("/etc/sysconfig/keepalived")))
                .orElse("");
        // Drop comments and quotes, and separate the words with NUL as in /proc/PID/cmdline.
        Path file = parseKeepalivedConfigPath(options.replaceAll("#.*|[\\s\"']+", "\0"));
        return hostFiles.find(file).isPresent() ? loadKeepalivedInstances(Set.of(file)) : List.of();
    }

    private List<InstanceSpec> loadKeepalivedInstances(Set<Path> files) {
        List<InstanceSpec> specs = new ArrayList<>();
        for (Path file : files) {
            try {
                specs.addAll(ConfigLoader.loadKeepalivedForCheck(
                                hostFiles.resolve(file), KeepalivedImporter.defaultConfigId())
                        .config()
                        .vrrp()
                        .specs());
            } catch (ConfigException | IOException e) {
                onSkipped.accept("conflicts with keepalived (cannot load " + file + ")");
            }
        }
        return specs;
    }

    /** Finds keepalived's configuration file in the text of /proc/PID/cmdline. */
    static Path parseKeepalivedConfigPath(String commandLine) {
        List<String> arguments = List.of(commandLine.split("\0", -1));
        for (int i = 0; i < arguments.size(); i++) {
            String argument = arguments.get(i);
            if ((argument.equals("-f") || argument.equals("--use-file")) && i + 1 < arguments.size()) {
                return Path.of(arguments.get(i + 1));
            }
            if (argument.startsWith("--use-file=")) {
                return Path.of(argument.substring("--use-file=".length()));
            }
        }
        return DefaultPaths.KEEPALIVED_CONF;
    }

    private static boolean isInOwnNetworkNamespace(String pid) {
        try {
            return Files.readSymbolicLink(PROC.resolve(pid + "/ns/net"))
                    .equals(Files.readSymbolicLink(PROC.resolve("self/ns/net")));
        } catch (IOException e) {
            return false;
        }
    }
}
