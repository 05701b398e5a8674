package dev.holdfast.lab;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Checks that this machine has the privileges and tools that the lab needs, before anything is created. */
public final class Preflight {
    /** Maps each tool to the Debian and Ubuntu package that provides it. */
    private static final Map<String, String> TOOLS = new TreeMap<>(Map.of(
            "ip", "iproute2",
            "bridge", "iproute2",
            "nsenter", "util-linux",
            "unshare", "util-linux",
            "setsid", "util-linux",
            "tcpdump", "tcpdump",
            "keepalived", "keepalived"));

    private static final Map<String, String> DOCKER_TOOLS =
            new TreeMap<>(Map.of("dockerd", "docker.io", "docker", "docker-cli", "busybox", "busybox-static"));

    private static final List<Path> SBIN =
            List.of(Path.of("/usr/local/sbin"), Path.of("/usr/sbin"), Path.of("/sbin"), Path.of("/usr/bin"));

    private Preflight() {}

    /** Describes each missing prerequisite for hosts and keepalived. The list is empty if the lab can run. */
    public static List<String> missing() {
        List<String> missing = new ArrayList<>();
        if (!"root".equals(System.getProperty("user.name"))) {
            missing.add("the lab creates network namespaces and must run as root (try: sudo ./dev test)");
        } else if (!Command.run("unshare", "-n", "true").ok()) {
            missing.add("cannot create network namespaces; in a container, use --privileged");
        }
        missing.addAll(missingTools(TOOLS));
        return missing;
    }

    /** Describes each missing prerequisite for running Docker on the hosts. */
    static List<String> missingForDocker() {
        List<String> missing = missingTools(DOCKER_TOOLS);
        Dockerd.PROGRAM
                .filter(path -> !Files.isRegularFile(path) || !Files.isExecutable(path))
                .ifPresent(path -> missing.add("DOCKERD is set to " + path + ", which is not executable"));
        return missing;
    }

    static void require() {
        List<String> missing = missing();
        if (!missing.isEmpty()) {
            throw new LabException("the lab cannot run here: " + String.join("; ", missing));
        }
    }

    private static List<String> missingTools(Map<String, String> tools) {
        List<String> missing = new ArrayList<>();
        tools.forEach((tool, packageName) -> {
            if (!onPath(tool)) {
                missing.add(tool + " is missing (package " + packageName + ")");
            }
        });
        return missing;
    }

    private static boolean onPath(String tool) {
        List<Path> directories = new ArrayList<>(SBIN);
        String path = System.getenv("PATH");
        if (path != null) {
            for (String directory : path.split(File.pathSeparator, -1)) {
                directories.add(Path.of(directory));
            }
        }
        return directories.stream().anyMatch(directory -> Files.isExecutable(directory.resolve(tool)));
    }
}
