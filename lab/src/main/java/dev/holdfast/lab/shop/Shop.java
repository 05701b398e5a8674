package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.Polling;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import dev.holdfast.lab.WebPages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A sample application with four services. {@code web} is an nginx proxy on every host, in front of the others.
 * {@code catalog} is stateless, and {@code postgres} is pinned to its host. {@code redis} has a named volume but no
 * placement constraint, as in most stack files.
 *
 * <p>The programs come from Debian's packages and are mounted read-only, because importing them as an image into each
 * engine would take longer than the test itself. The stores only sync to disk in virtual machines, because a namespace
 * host keeps its page cache when it loses power.
 */
public final class Shop {
    /** The name of the overlay network, which the caller must create. */
    public static final String NETWORK = "backend";

    /** The stateless service. {@code web} serves it at the path of the same name, and it returns its host's name. */
    public static final String CATALOG = "catalog";

    private static final Path PACKAGES =
            Path.of(System.getProperty("holdfast.shop", "target/shop")).toAbsolutePath();

    private static final String LIBRARY_PATH = "export LD_LIBRARY_PATH=$(echo /shop/usr/lib/*-linux-*)\n";

    private static final String NGINX = """
        cat >/nginx.conf <<'END'
        load_module /shop/usr/lib/nginx/modules/ngx_stream_module.so;
        daemon off; master_process off; user root; pid /nginx.pid; events {}
        %s
        END
        mkdir -p /var/lib/nginx
        exec /shop/usr/sbin/nginx -e stderr -c /nginx.conf
        """;
    // The upstream is a variable, because nginx would otherwise resolve its name only once, at startup.
    private static final String WEB = """
        http {
          access_log off; resolver 127.0.0.11 valid=1s ipv6=off; resolver_timeout 1s; proxy_connect_timeout 1s;
          server {
            location / { return 200 $hostname; }
            location /catalog { set $to catalog; proxy_pass http://$to; }
          }
        }
        stream {
          resolver 127.0.0.11 valid=1s ipv6=off; resolver_timeout 1s; proxy_connect_timeout 1s;
          server { listen 6379; set $to redis:6379; proxy_pass $to; }
          server { listen 5432; set $to postgres:5432; proxy_pass $to; }
        }""";
    private static final String PAGE = "http { access_log off; server { return 200 $hostname; } }";
    // Records each start in the volume, and detects a second writer. The store inherits the lock and holds it until it
    // exits, so even the briefest overlap is detected.
    private static final String MARK_VOLUME = """
        /usr/bin/date +%s%3N >>/data/starts
        exec 8>>/data/lock
        /usr/bin/flock -n 8 || date >>/data/second-writer
        """;

    private Shop() {}

    /** The hosts on which the services initially run. */
    public record Layout(Dockerd catalog, Dockerd redis, Dockerd postgres) {
        Dockerd home(Store store) {
            return store == Store.REDIS ? redis : postgres;
        }
    }

    /**
     * Creates the services, and waits until every host serves the catalog.
     *
     * @param engines all engines of the Swarm, starting with a manager
     */
    public static void open(List<Dockerd> engines, Layout layout) {
        if (!Files.isDirectory(PACKAGES)) {
            throw new LabException(PACKAGES + " is missing; run ./dev test to unpack it");
        }
        Dockerd manager = engines.getFirst();
        create(
                manager,
                "postgres",
                postgres(false),
                "--mount=src=postgres,dst=/data",
                "--stop-signal=INT",
                "--constraint=node.hostname==" + layout.postgres().host());
        createOn(layout.redis(), engines, "redis", redis(false), "--mount=src=redis,dst=/data");
        createOn(layout.catalog(), engines, CATALOG, NGINX.formatted(PAGE));
        create(manager, "web", NGINX.formatted(WEB), "--mode=global", published(80), published(6379), published(5432));
        awaitCatalog(engines, Polling.LIMIT);
    }

    /**
     * Returns the start script of Redis. Debian ships the server and {@code redis-check-rdb} as one binary, which
     * chooses its role by the name that it is run under.
     */
    private static String redis(boolean sync) {
        return MARK_VOLUME + """
            ln -s /shop/usr/bin/redis-check-rdb /redis-server
            exec /redis-server --dir /data --appendonly yes --appendfsync %s --save '' --protected-mode no --hz 1
            """.formatted(sync ? "always" : "no");
    }

    private static String postgres(boolean sync) {
        return MARK_VOLUME + """
            run="/usr/bin/setpriv --reuid nobody --regid 65534 --clear-groups $(echo /shop/usr/lib/postgresql/*/bin)"
            if [ ! -d /data/db ]; then
              chown nobody /data
              $run/initdb --no-sync --no-locale -A trust -U postgres /data/db
              echo 'host all all all trust' >/data/db/pg_hba.conf
              echo 'CREATE TABLE orders (id bigint)' | $run/postgres --single -F -D /data/db postgres
            fi
            exec $run/postgres -D /data/db -c fsync=%s -h 0.0.0.0 -k '' -c jit=off -c autovacuum=off -c shared_buffers=8MB
            """.formatted(sync ? "on" : "off");
    }

    /** Waits until each host serves the catalog. */
    public static void awaitCatalog(List<Dockerd> engines, Duration limit) {
        for (Host host : SwarmCluster.hosts(engines)) {
            waitFor("the catalog at " + host, limit)
                    .until(() -> !WebPages.read(host, host, "/" + CATALOG).isEmpty());
        }
    }

    private static String published(int port) {
        return "--publish=mode=host,published=%1$d,target=%1$d".formatted(port);
    }

    /** Places a service on a host without a constraint, by pausing the other nodes until it has been scheduled. */
    private static void createOn(Dockerd home, List<Dockerd> engines, String name, String script, String... options) {
        Dockerd manager = engines.getFirst();
        List<String> others = engines.stream()
                .filter(engine -> !engine.equals(home))
                .map(engine -> engine.host().name())
                .toList();
        others.forEach(node -> Swarm.setAvailability(manager, node, "pause"));
        create(manager, name, script, options);
        JsonNode service = waitFor("the service " + name)
                .until(() -> manager.get("/services/" + name).get("ID"), notNullValue());
        waitFor(name + " to get a node")
                .until(() -> manager.get("/tasks")
                        .valueStream()
                        .anyMatch(task ->
                                task.has("NodeID") && task.path("ServiceID").equals(service)));
        others.forEach(node -> Swarm.setAvailability(manager, node, "active"));
    }

    private static void create(Dockerd manager, String name, String script, String... options) {
        List<String> all = new ArrayList<>(List.of(options));
        all.addAll(List.of("--network=" + NETWORK, "--endpoint-mode=dnsrr", "--hostname={{.Node.Hostname}}"));
        all.addAll(mountOptions());
        Swarm.createService(manager, name, all, "sh", "-ec", LIBRARY_PATH + script);
    }

    /** Returns the mounts for the programs as options for {@code docker service create}. */
    static List<String> mountOptions() {
        return programMounts(Dockerd::pathOf).entrySet().stream()
                .map(mount -> "--mount=type=bind,readonly,dst=" + mount.getKey() + ",src=" + mount.getValue())
                .toList();
    }

    /** Returns the read-only mounts that provide the programs in a container, as a map from target to source. */
    private static Map<String, String> programMounts(Function<Path, String> pathOnHost) {
        Map<String, String> mounts = new TreeMap<>(Map.of("/shop", pathOnHost.apply(PACKAGES)));
        Stream.of("/usr", "/lib", "/lib64", "/etc/passwd", "/etc/group")
                .filter(path -> Files.exists(Path.of(path)))
                .forEach(path -> mounts.put(path, pathOnHost.apply(Path.of(path))));
        return mounts;
    }

    /**
     * Returns the mounts for the programs as entries for {@code volumes} in a stack file.
     *
     * @param pathOnHost returns the path at which the engines see a file of this machine
     */
    public static String stackMounts(Function<Path, String> pathOnHost) {
        return programMounts(pathOnHost).entrySet().stream()
                .map(mount -> "\"%s:%s:ro\"".formatted(mount.getValue(), mount.getKey()))
                .collect(Collectors.joining(", "));
    }

    /**
     * The shell scripts of the services, as variables for a stack file.
     *
     * @param sync whether the stores sync each write to disk before they acknowledge it
     */
    public static Map<String, String> scripts(boolean sync) {
        return Map.of(
                "PROXY",
                LIBRARY_PATH + NGINX.formatted(WEB),
                "CATALOG",
                LIBRARY_PATH + NGINX.formatted(PAGE),
                "REDIS",
                LIBRARY_PATH + redis(sync),
                "POSTGRES",
                LIBRARY_PATH + postgres(sync));
    }

    /** Reads a store's orders from inside its container, or returns empty if no server answers there. */
    static Optional<Set<Long>> readOrders(Store store, Engine engine, String container) {
        UnaryOperator<String> run = script -> engine.docker("exec", container, "sh", "-c", LIBRARY_PATH + script);
        try {
            return Optional.of(
                    switch (store) {
                        case REDIS ->
                            run.apply("timeout 20 /shop/usr/bin/redis-cli -e --raw smembers orders")
                                    .lines()
                                    .map(Long::valueOf)
                                    .collect(Collectors.toSet());
                        // Debian's server package does not include psql.
                        case POSTGRES ->
                            PostgresSession.readOrders(requests -> Base64.getMimeDecoder()
                                    .decode(run.apply("echo %s | base64 -d | timeout 20 nc 127.0.0.1 5432 | base64"
                                            .formatted(Base64.getEncoder().encodeToString(requests)))));
                    });
        } catch (IOException | LabException e) {
            return Optional.empty();
        }
    }

    /** Returns the times at which the store was started on this host, as recorded in its volume. */
    public static List<Instant> starts(Store store, Engine engine) {
        return engine.readVolume(store.service(), "starts")
                .lines()
                .map(line -> Instant.ofEpochMilli(Long.parseLong(line)))
                .toList();
    }

    /** Whether a container ever started on this host's volume while another one still used it. */
    public static boolean hadTwoWriters(Store store, Engine engine) {
        return !engine.readVolume(store.service(), "second-writer").isEmpty();
    }
}
