package dev.holdfast.agent.api.http;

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
 * Protects the HTTP server against DNS rebinding. In that attack, a web site points its own domain at this host
 * and reads the responses through a visitor's browser. The Host header then still carries the attacker's domain,
 * so the server accepts only IP addresses, private names and this host's own names.
 *
 * @param names this host's own names and the configured names, in lower case
 */
record AllowedHosts(Set<String> names) {
    /** Domains that nobody can register. */
    private static final List<String> PRIVATE_DOMAINS =
            List.of(".localhost", ".localdomain", ".local", ".lan", ".home", ".home.arpa", ".internal");

    private static final Pattern TRAILING_DOT_AND_PORT = Pattern.compile("\\.?(:\\d*)?$");
    private static final int MAX_FILE_BYTES = 16 * 1024;

    /**
     * Collects this host's names from local files. DNS is not queried, because an attacker may control its answers.
     */
    static AllowedHosts ofThisHost(List<String> configured) {
        return of(
                configured,
                readOrEmpty("/proc/sys/kernel/hostname"),
                readOrEmpty("/etc/hosts"),
                readOrEmpty("/etc/resolv.conf"));
    }

    /**
     * Allows the configured names, the host name alone and in each search domain, and its aliases in the hosts file.
     */
    static AllowedHosts of(List<String> configured, String hostName, String hostsFile, String resolvConf) {
        String localName = normalize(hostName.strip());
        Stream<String> aliases = valuesOfLinesWith(localName, hostsFile);
        Stream<String> qualifiedNames = Stream.concat(
                        valuesOfLinesWith("search", resolvConf), valuesOfLinesWith("domain", resolvConf))
                .map(domain -> localName + "." + domain);
        return new AllowedHosts(Stream.of(configured.stream(), Stream.of(localName), aliases, qualifiedNames)
                .flatMap(source -> source.map(AllowedHosts::normalize))
                .collect(Collectors.toUnmodifiableSet()));
    }

    /** Finds the lines that contain a word, and returns their fields after the first. Comments are ignored. */
    private static Stream<String> valuesOfLinesWith(String word, String file) {
        return file.toLowerCase(Locale.ROOT)
                .lines()
                .filter(line -> line.contains(word))
                .map(line -> List.of(line.replaceFirst("[#;].*", "").strip().split("\\s+")))
                .filter(words -> words.contains(word))
                .flatMap(words -> words.stream().skip(1));
    }

    private static String readOrEmpty(String file) {
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            return new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }

    private static String normalize(String host) {
        return TRAILING_DOT_AND_PORT.matcher(host).replaceFirst("").toLowerCase(Locale.ROOT);
    }

    /**
     * Returns whether a request may be served. Monitoring may use any host name: the health checks reveal nothing,
     * and the metrics need protection only from browsers.
     */
    boolean permits(String path, HttpHeaders headers) {
        // A malicious web page could try to pose as Prometheus. Its script can change these headers, but cannot remove
        // them.
        boolean browser = headers.contains("Accept-Language")
                || headers.get("User-Agent", "").startsWith("Mozilla/");
        // A request without a Host header passes too. It cannot come from a browser, which always sends one.
        return path.equals("/healthz")
                || path.equals("/readyz")
                || (path.equals("/metrics") && !browser)
                || headers.getAll("Host").stream().map(AllowedHosts::normalize).allMatch(this::isSafe);
    }

    private boolean isSafe(String host) {
        // A name without a dot, such as "localhost", cannot be registered by an attacker.
        return !host.contains(".")
                || names.contains(host)
                || NetUtil.isValidIpV4Address(host)
                || NetUtil.isValidIpV6Address(host)
                || PRIVATE_DOMAINS.stream().anyMatch(host::endsWith);
    }
}
