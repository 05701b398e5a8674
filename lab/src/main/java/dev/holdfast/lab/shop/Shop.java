package dev.holdfast.lab.shop;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.Await;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import dev.holdfast.lab.WebPages;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The shop's services: {@code web} (nginx on each host, in front of all others), {@code catalog} (no data), {@code postgres} (tied to
 * its host) and {@code redis} (a named volume and no constraint, as in most stack files).
 *
 * <p>The programs are Debian's, mounted read-only: an image of them would cost each engine more than the whole trial. A lab host
 * keeps its page cache when it loses power, so the stores only sync in virtual machines.
 */
public final class Shop {
    /** The overlay network, which the caller makes. */
    public static final String NETWORK = "backend";

    /** The service without data. Its page, at this path of {@code web}, is the name of its host. */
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
    // With a variable, nginx looks the name up again and again.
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
    // The store inherits the lock and holds it as long as it lives, so no overlap is too short to be seen.
    private static final String MARK_VOLUME = """
        /usr/bin/date +%s%3N >>/data/starts
        exec 9>>/data/lock
        /usr/bin/flock -n 9 || date >>/data/second-writer
        """;

    private Shop() {}

    /** Where the services run at first. */
    public record Layout(Dockerd catalog, Dockerd redis, Dockerd postgres) {
        Dockerd home(Store store) {
            return store == Store.REDIS ? redis : postgres;
        }
    }

    /**
     * Makes the services, and waits until each host serves the catalog.
     *
     * @param engines all of the Swarm; the first is a manager
     */
    public static void open(List<Dockerd> engines, Layout layout) {
        if (!Files.isDirectory(PACKAGES)) {
            throw new LabException(PACKAGES + " is missing: ./dev test unpacks it");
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
        awaitCatalog(engines, Await.LIMIT);
    }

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
            Await.until(
                    "the catalog at " + host,
                    limit,
                    () -> !WebPages.read(host, host, "/" + CATALOG).isEmpty());
        }
    }

    private static String published(int port) {
        return "--publish=mode=host,published=%1$d,target=%1$d".formatted(port);
    }

    /** Pauses the other nodes meanwhile, which leaves no trace in the service. */
    private static void createOn(Dockerd home, List<Dockerd> engines, String name, String script, String... options) {
        Dockerd manager = engines.getFirst();
        List<String> others = engines.stream()
                .filter(engine -> !engine.equals(home))
                .map(engine -> engine.host().name())
                .toList();
        others.forEach(node -> Swarm.setAvailability(manager, node, "pause"));
        create(manager, name, script, options);
        JsonNode service = Await.value(
                "the service " + name,
                Await.LIMIT,
                () -> manager.get("/services/" + name).get("ID"));
        Await.until(
                name + " to get a node",
                Await.LIMIT,
                () -> manager.get("/tasks")
                        .valueStream()
                        .anyMatch(task ->
                                task.has("NodeID") && task.path("ServiceID").equals(service)));
        others.forEach(node -> Swarm.setAvailability(manager, node, "active"));
    }

    private static void create(Dockerd manager, String name, String script, String... options) {
        List<String> all = new ArrayList<>(List.of(options));
        all.addAll(List.of("--network=" + NETWORK, "--endpoint-mode=dnsrr", "--hostname={{.Node.Hostname}}"));
        programMounts(Dockerd::pathOf)
                .forEach((target, source) -> all.add("--mount=type=bind,readonly,dst=" + target + ",src=" + source));
        Swarm.createService(manager, name, all, "sh", "-ec", LIBRARY_PATH + script);
    }

    /** The read-only mounts that bring the programs into a container: the source for each target. */
    private static Map<String, String> programMounts(Function<Path, String> pathOnHost) {
        Map<String, String> mounts = new TreeMap<>(Map.of("/shop", pathOnHost.apply(PACKAGES)));
        Stream.of("/usr", "/lib", "/lib64", "/etc/passwd", "/etc/group")
                .filter(path -> Files.exists(Path.of(path)))
                .forEach(path -> mounts.put(path, pathOnHost.apply(Path.of(path))));
        return mounts;
    }

    /**
     * The same as entries for {@code volumes} in a stack file.
     *
     * @param pathOnHost returns the path under which the engines find a file of this machine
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

    /** When the store was started on this host, by the marks in its volume. */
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
