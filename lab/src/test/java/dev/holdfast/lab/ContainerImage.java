package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Builds the container image and loads it on lab hosts. To skip the build, set the system property
 * {@code holdfast.image} to an existing archive.
 */
final class ContainerImage {
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    static final String TOKEN = "a secret of more than thirty-two bytes";
    private static final Duration LONG = Duration.ofMinutes(5);

    private static String archive = System.getProperty("holdfast.image");

    private ContainerImage() {}

    static void load(Dockerd engine) {
        buildImage(engine);
        on(engine, "docker load --input " + archive);
    }

    /**
     * Returns the README's command, and writes its env file. The host paths are adjusted, because lab hosts share one
     * file system.
     */
    static String readmeLine(Dockerd engine) throws IOException {
        engine.host().write("holdfast.env", """
                HOLDFAST_VIP=%s
                HOLDFAST_TOKEN=%s
                HOLDFAST_ALERTS=%s
                """.formatted(AgentCluster.VIP, TOKEN, AlertReceiver.URL));
        return documentedLine()
                .replace("sudo ", "")
                .replace(
                        "-v /var/run/docker.sock",
                        "-v " + URI.create(engine.url()).getPath())
                .replace("-v /var/lib/holdfast", "-v " + engine.host().directory() + "/state");
    }

    /**
     * Installs the shipped Compose file. Only the volumes' host paths change, because lab hosts share one file system.
     */
    static void installCompose(Dockerd engine) throws IOException {
        load(engine);
        engine.host()
                .write(
                        "compose.yaml",
                        Files.readString(ROOT.resolve("deploy/compose.yaml"))
                                .replaceAll("- (/[a-z/]+/holdfast):", "- ./host$1:")
                                .replace(
                                        "- /var/run/docker.sock",
                                        "- " + URI.create(engine.url()).getPath())
                                .replace("/var/lib/docker", engine.data().toString()));
    }

    /** Lab hosts have no systemd. This stand-in restarts Docker, and only exists in its mount namespace. */
    static void provideSystemctl(Dockerd engine) {
        Host host = engine.host();
        host.exec("mkdir", "-p", "bin");
        host.writeScript(
                "bin/systemctl",
                "#!/bin/sh\ncd %s && touch restart && kill $(cat pid) && exec sleep 60\n"
                        .formatted(engine.data().getParent()));
        host.exec(
                "nsenter",
                "--mount",
                "--pid",
                "--target=" + engine.pid(),
                "mount",
                "-t",
                "overlay",
                "overlay",
                "-o",
                "lowerdir=" + host.directory() + "/bin:/usr/bin",
                "/usr/bin");
    }

    static String documentedLine() {
        return ReadmeContainer.command(ROOT);
    }

    /**
     * Builds the Dockerfile from the sources, once for all tests. Lab hosts reach no registry, so stand-ins replace its
     * base images: Debian's packages, with this machine's JDK, Maven and local repository.
     */
    private static synchronized void buildImage(Dockerd engine) {
        if (archive != null) {
            return;
        }
        Path directory = engine.host().directory();
        ReadmeContainer.unpackBaseImage(ROOT);
        Command.run(LONG, List.of("env", "--chdir=" + ROOT, "sh", "-ec", """
                ./maven --quiet -pl agent -am dependency:go-offline
                maven=$(./maven --batch-mode --version | sed -n 's/^Maven home: //p')
                cp -a target/debian/container $0
                mkdir -p $0/root/.m2 $0/usr/lib/jvm
                cp -rL "$maven" $0/maven
                cp -rL "$(.mvn/find-jdk)" $0/usr/lib/jvm/ || true  # A distribution's JDK has dangling links.
                cp -r ~/.m2/repository $0/root/.m2/
                ln -s /maven/bin/mvn $0/usr/bin/
                """, directory + "/tools"))
                .orThrow();
        Path saved = ROOT.resolve("target/image.tar");
        String output = engine.host()
                .exec(
                        Duration.ofMinutes(12),
                        "env",
                        "--chdir=" + ROOT,
                        "DOCKER_HOST=" + engine.url(),
                        "sh",
                        "-ec",
                        """
                tar -c -C target/debian/container . | docker import - lab/debian
                tar -c -C %s/tools . | docker import - lab/maven
                DOCKER_BUILDKIT=0 BUILD_IMAGE=lab/maven BASE_IMAGE=lab/debian ./dev image 2>&1
                docker save --output %s holdfast
                """.formatted(directory, saved));
        assertThat(output).doesNotContain("the AOT cache is only partly trained");
        archive = saved.toString();
    }

    /** Runs a script on the engine's host, and returns its output. */
    static String on(Dockerd engine, String script) {
        return engine.host()
                .exec(LONG, "env", "DOCKER_HOST=" + engine.url(), "sh", "-ec", script)
                .strip();
    }
}
