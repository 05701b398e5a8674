package dev.holdfast.agent.http;

import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The defence against DNS rebinding. A web site can point its own name at this host, and then read the answers through a
 * visitor's browser. The Host header still has that name. So only names that no web site can have are served.
 *
 * @param names this host's own and the configured ones, in lower case
 */
record AllowedHosts(Set<String> names) {
    /** Domains that nobody can register. */
    private static final List<String> PRIVATE_DOMAINS =
            List.of(".localhost", ".localdomain", ".local", ".lan", ".home", ".home.arpa", ".internal");

    private static final Pattern ROOT_AND_PORT = Pattern.compile("\\.?(:\\d*)?$");
    private static final int MAX_FILE_BYTES = 16 * 1024;

    /** Asks no name server: its answer may be the attacker's. */
    static AllowedHosts ofThisHost(List<String> configured) {
        return of(configured, read("/proc/sys/kernel/hostname"), read("/etc/hosts"), read("/etc/resolv.conf"));
    }

    /** The host's own names are its host name, also in each search domain, and its aliases in the hosts file. */
    static AllowedHosts of(List<String> configured, String hostName, String hostsFile, String resolvConf) {
        String own = normal(hostName.strip());
        return new AllowedHosts(Stream.of(
                        configured.stream(),
                        Stream.of(own),
                        linesWith(own, hostsFile),
                        Stream.concat(linesWith("search", resolvConf), linesWith("domain", resolvConf))
                                .map(domain -> own + "." + domain))
                .flatMap(each -> each.map(AllowedHosts::normal))
                .collect(Collectors.toUnmodifiableSet()));
    }

    /** {@return all words but the first of each line that has this word} */
    private static Stream<String> linesWith(String word, String file) {
        return file.toLowerCase(Locale.ROOT)
                .lines()
                .filter(line -> line.contains(word))
                .map(line -> List.of(line.replaceFirst("[#;].*", "").strip().split("\\s+")))
                .filter(words -> words.contains(word))
                .flatMap(words -> words.stream().skip(1));
    }

    private static String read(String file) {
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            return new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }

    private static String normal(String host) {
        return ROOT_AND_PORT.matcher(host).replaceFirst("").toLowerCase(Locale.ROOT);
    }

    /** Monitoring may use any name: the health checks tell nothing, and the metrics are kept only from browsers. */
    boolean permits(String path, HttpHeaders headers) {
        // A script can change these headers, but not remove them.
        boolean browser = headers.contains("Accept-Language")
                || headers.get("User-Agent", "").startsWith("Mozilla/");
        return path.equals("/healthz")
                || path.equals("/readyz")
                || (path.equals("/metrics") && !browser)
                || headers.getAll("Host").stream().map(AllowedHosts::normal).allMatch(this::isSafe);
    }

    private boolean isSafe(String host) {
        return !host.contains(".")
                || names.contains(host)
                || NetUtil.isValidIpV4Address(host)
                || NetUtil.isValidIpV6Address(host)
                || PRIVATE_DOMAINS.stream().anyMatch(host::endsWith);
    }
}
