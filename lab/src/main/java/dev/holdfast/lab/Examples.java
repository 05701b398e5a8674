package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs the files in the {@code examples} directory. The lab cannot reach a registry, so the images are built from this
 * machine's nginx and dnsmasq.
 */
public final class Examples {
    /** The service VIP that the examples use. */
    public static final String ADDRESS = "10.77.0.80";
    /** The service of the nginx example. */
    public static final String NGINX = "site_nginx";

    private static final String NGINX_IMAGE = "localhost:9/nginx";

    private Examples() {}

    /** Deploys the nginx stack through the first engine, and waits until every engine has a healthy container. */
    public static void deployNginx(List<Dockerd> engines) {
        engines.forEach(
                engine -> makeImage(engine, "nginx", NGINX_IMAGE, "-c 'CMD [\"nginx\", \"-g\", \"daemon off;\"]'"));
        shell(
                engines.getFirst(),
                "IMAGE=" + NGINX_IMAGE + " docker stack deploy --resolve-image never -c '"
                        + file("examples/nginx/stack.yaml") + "' site");
        engines.forEach(Examples::awaitHealthy);
    }

    /** Starts the DNS server with Compose, and waits until it is healthy. */
    public static void composeDnsmasq(Dockerd engine) {
        makeImage(engine, "dnsmasq", "example-dnsmasq", "");
        shell(engine, "docker-compose -f '" + file("examples/dnsmasq/compose.yaml") + "' up -d --no-build");
        awaitHealthy(engine);
    }

    /** Waits until the engine has a healthy container, and returns its ID. */
    public static String awaitHealthy(Dockerd engine) {
        return waitFor("a healthy container on " + engine.host())
                .until(
                        () -> engine.get("/containers/json")
                                .valueStream()
                                .filter(container ->
                                        container.path("Status").asText().contains("(healthy)"))
                                .map(container -> container.path("Id").asText())
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }

    /** Kills a program without Docker's involvement. {@code docker kill} would emit an event that warns the agent. */
    public static void crash(Dockerd engine, String program) {
        ProcessHandle.of(engine.process().pid())
                .orElseThrow()
                .descendants()
                .filter(process -> process.info().command().orElse("").endsWith("/" + program))
                .toList()
                .forEach(ProcessHandle::destroyForcibly);
    }

    /** Runs Compose with the file {@code compose.yml} in the host's directory. */
    static void compose(Dockerd engine, String arguments) {
        // To recreate a container, Compose v1 needs a field that Docker only includes in older versions of its API.
        shell(engine, "COMPOSE_API_VERSION=1.41 docker-compose -f compose.yml " + arguments);
    }

    /**
     * Builds an image from the test image's files plus one of this machine's programs and its shared libraries.
     *
     * @param options additional options for {@code docker import}
     */
    static void makeImage(Dockerd engine, String program, String image, String options) {
        shell(engine, """
            cp -a engine/root %1$s && cd %1$s
            program=$(command -v %1$s)
            cp "$program" bin
            cp -L --parents $(ldd "$program" | grep -o '/[^ ]*') .
            ln -s busybox bin/wget
            ln -sf busybox bin/test
            mkdir -p etc run var/run var/log/nginx var/lib/nginx
            printf 'root:x:0:0::/:\\nnobody:x:65534:65534::/:\\n' >etc/passwd
            printf 'root:x:0:\\nnogroup:x:65534:\\n' >etc/group
            tar -c . | docker import %3$s - %2$s
            """.formatted(program, image, options));
    }

    /** Runs a script on the engine's host, with {@code DOCKER_HOST} and the examples' {@code ADDRESS} variable set. */
    static void shell(Dockerd engine, String script) {
        engine.host()
                .exec(Polling.LIMIT, "env", "DOCKER_HOST=" + engine.url(), "ADDRESS=" + ADDRESS, "sh", "-ec", script);
    }

    /** Resolves a path in the repository. Tests run in the module's directory, and benchmarks in the root. */
    static Path file(String name) {
        return Path.of(Files.isDirectory(Path.of("examples")) ? "." : "..", name)
                .toAbsolutePath();
    }
}
