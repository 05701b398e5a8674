package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.ConfigLoader;
import dev.holdfast.agent.config.KeepalivedImporter;
import dev.holdfast.config.report.ConfigException;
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
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads facts about this host from files, processes and tools. Changes nothing. */
final class HostFacts {
    private static final Duration TOOL_TIMEOUT = Duration.ofSeconds(10);
    private static final Path PROC = Path.of("/proc");
    private static final Path NETWORKD = Path.of("/run/systemd/netif/links");

    /** What could not be checked, and why. */
    private final List<String> unseen;

    HostFacts(List<String> unseen) {
        this.unseen = unseen;
    }

    /** The text of a file; empty if it is not there or can't be read. */
    static Optional<String> text(Path file) {
        try {
            return Optional.of(Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Whether the file grants any of these. */
    static boolean permits(Path file, Set<PosixFilePermission> any) {
        try {
            return Files.getPosixFilePermissions(file).stream().anyMatch(any::contains);
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    /** A kernel setting, by its sysctl(8) name. */
    static Optional<String> sysctl(String name) {
        // The path has a slash for each dot of the name, and a dot for each slash.
        String path =
                Stream.of(name.split("\\.")).map(part -> part.replace('/', '.')).collect(Collectors.joining("/"));
        return text(Path.of("/proc/sys", path)).map(String::strip);
    }

    /** This process's effective capabilities. */
    OptionalLong capabilities() {
        Optional<String> set = text(PROC.resolve("self/status"))
                .flatMap(status -> status.lines()
                        .filter(line -> line.startsWith("CapEff:"))
                        .findFirst());
        if (set.isEmpty()) {
            unseen.add("capabilities: /proc/self/status does not list them");
            return OptionalLong.empty();
        }
        return OptionalLong.of(Long.parseUnsignedLong(set.get().substring(7).strip(), 16));
    }

    /** What a program prints; empty if it is missing or fails. */
    Optional<String> tool(String... command) throws InterruptedException {
        try {
            Path out = Files.createTempFile("holdfast-doctor", "");
            try {
                Process process = new ProcessBuilder(command)
                        .redirectInput(Path.of("/dev/null").toFile())
                        .redirectOutput(out.toFile())
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
                if (process.waitFor(TOOL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS) && process.exitValue() == 0) {
                    return Optional.of(Files.readString(out));
                }
                process.destroyForcibly();
                unseen.add(String.join(" ", command) + ": fails");
            } finally {
                Files.delete(out);
            }
        } catch (IOException e) {
            unseen.add(String.join(" ", command) + ": can't be run here");
        }
        return Optional.empty();
    }

    /** Reads systemd-networkd's files for an interface; empty if there are none in this network namespace. */
    Optional<Networkd> networkd(int ifindex) {
        Path link = NETWORKD.resolve(String.valueOf(ifindex));
        // In a container or namespace, these files may describe the interfaces of another network namespace.
        if (!Files.exists(link) || !isInOwnNetworkNamespace("1")) {
            return Optional.empty();
        }
        String state = text(link).orElse("");
        StringBuilder network = new StringBuilder();
        Stream.of("NETWORK_FILE", "NETWORK_FILE_DROPINS")
                .flatMap(key -> SystemSettingsCheck.value(state, key).stream())
                .flatMap(files -> Stream.of(files.replace("\"", "").split("[: ]", -1)))
                .filter(file -> !file.isEmpty())
                .forEach(file -> network.append(text(Path.of(file)).orElse("")).append('\n'));
        return Optional.of(new Networkd(state, network.toString()));
    }

    /** The text of an interface's state file, and of its .network file with drop-ins. */
    record Networkd(String link, String network) {}

    /** The virtual routers of each keepalived in this network namespace. */
    List<InstanceSpec> keepalived() {
        Set<Path> files = new LinkedHashSet<>();
        try (Stream<Path> processes = Files.list(PROC)) {
            processes
                    .filter(process -> text(process.resolve("comm"))
                            .filter(comm -> comm.strip().equals("keepalived"))
                            .isPresent())
                    .filter(process ->
                            isInOwnNetworkNamespace(process.getFileName().toString()))
                    .forEach(process -> files.add(
                            configuration(text(process.resolve("cmdline")).orElse(""))));
        } catch (IOException e) {
            unseen.add("processes: " + e.getMessage());
        }
        return routersOf(files);
    }

    /** The virtual routers of a keepalived that systemd starts at the next boot. */
    List<InstanceSpec> keepalivedAfterBoot() throws InterruptedException {
        // It fails for a unit that is missing or disabled, and that is no gap in the checks.
        if (new HostFacts(new ArrayList<>())
                .tool("systemctl", "is-enabled", "keepalived")
                .isEmpty()) {
            return List.of();
        }
        String options = text(Path.of("/etc/default/keepalived"))
                .or(() -> text(Path.of("/etc/sysconfig/keepalived")))
                .orElse("");
        Path file = configuration(options.replaceAll("#.*|[\\s\"']+", "\0"));
        return Files.exists(file) ? routersOf(Set.of(file)) : List.of();
    }

    private List<InstanceSpec> routersOf(Set<Path> files) {
        List<InstanceSpec> specs = new ArrayList<>();
        for (Path file : files) {
            try {
                specs.addAll(ConfigLoader.loadKeepalivedForCheck(file, KeepalivedImporter.defaultConfigId())
                        .config()
                        .vrrp()
                        .specs());
            } catch (ConfigException e) {
                unseen.add("the keepalived of this host: its configuration " + file + " can't be read");
            }
        }
        return specs;
    }

    /** Finds keepalived's configuration file in the text of /proc/PID/cmdline. */
    static Path configuration(String commandLine) {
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
        return Path.of("/etc/keepalived/keepalived.conf");
    }

    private static boolean isInOwnNetworkNamespace(String process) {
        try {
            return Files.readSymbolicLink(PROC.resolve(process + "/ns/net"))
                    .equals(Files.readSymbolicLink(PROC.resolve("self/ns/net")));
        } catch (IOException e) {
            return false;
        }
    }
}
