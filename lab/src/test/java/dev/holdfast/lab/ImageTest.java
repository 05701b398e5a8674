package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the built distribution works, and that its contents match the documentation. */
@Tag("built")
class ImageTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path IMAGE = AgentProcess.executable().getParent().getParent();
    private static final Pattern VERSION = Pattern.compile("-\\d[^-]*(-jre|-rc\\.\\d+)?\\.jar$|\\.jar$");
    private static final Pattern NAME = Pattern.compile("`([A-Za-z0-9-]+)`");
    private static final Set<String> OURS = Set.of("holdfast", "vrrp-core", "swarm-heal");

    private static Set<String> jars() throws IOException {
        try (Stream<Path> files = Files.list(IMAGE.resolve("lib"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".jar"))
                    .map(name -> VERSION.matcher(name).replaceFirst(""))
                    .collect(Collectors.toCollection(TreeSet::new));
        }
    }

    @Test
    void dataWatchdogStartsAndExitsWithoutPins() throws Exception {
        Process watchdog = new ProcessBuilder(
                        IMAGE + "/runtime/bin/java",
                        "@" + IMAGE + "/lib/java.options",
                        "-cp",
                        IMAGE + "/lib/holdfast.jar",
                        "dev.holdfast.agent.cluster.heal.DataWatchdogProcess",
                        "unix:///no/engine")
                .redirectInput(new File("/dev/null"))
                .start();
        try {
            assertThat(watchdog.waitFor(Polling.LIMIT)).isTrue();
            assertThat(watchdog.exitValue()).isZero();
            assertThat(watchdog.getInputStream().readAllBytes()).containsExactly(0);
        } finally {
            watchdog.destroyForcibly();
        }
    }

    @Test
    void designListsExactlyTheShippedJars() throws IOException {
        String design = Files.readString(ROOT.resolve("docs/contributing/design.md"));
        String table = design.substring(design.indexOf("| JARs | Purpose |"));
        Set<String> named = table.lines()
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line.split("\\|", -1)[1])
                .flatMap(cell -> NAME.matcher(cell).results().map(name -> name.group(1)))
                .collect(Collectors.toCollection(TreeSet::new));

        assertThat(jars()).isEqualTo(named);
    }

    @Test
    void noticesListAllThirdPartyCode() throws IOException {
        String notices = Files.readString(IMAGE.resolve("THIRD-PARTY-NOTICES"));

        assertThat(jars())
                .allSatisfy(jar -> assertThat(OURS.contains(jar)
                                || Pattern.compile("(^|[ ,])" + jar + "([ ,]|$)", Pattern.MULTILINE)
                                        .matcher(notices)
                                        .find())
                        .as("%s is named in THIRD-PARTY-NOTICES", jar)
                        .isTrue());
        assertThat(IMAGE.resolve("LICENSE")).hasSameTextualContentAs(ROOT.resolve("LICENSE"));
        assertThat(IMAGE.resolve("runtime/legal")).isDirectory();
    }

    @Test
    void sbomListsShippedJarsAndOmitsBuildMachine() throws IOException {
        String text = Files.readString(IMAGE.resolve("sbom.cdx.json"));
        JsonNode sbom = new ObjectMapper().readTree(text);
        Set<String> listed = new TreeSet<>(Set.of("holdfast"));
        sbom.path("components")
                .forEach(component -> listed.add(component.path("name").asText()));
        // Only its native library is shipped.
        listed.remove("netty-transport-native-epoll");

        assertThat(sbom.path("bomFormat").asText()).isEqualTo("CycloneDX");
        assertThat(listed).isEqualTo(jars());
        assertThat(text).doesNotContain(ROOT.toString());
    }

    /** Unit tests run on a full JDK, so only this test detects a module that the shipped runtime lacks. */
    @Test
    void usesOnlyModulesInImage() throws IOException {
        List<String> jdeps = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "jdeps").toString(),
                "--list-deps",
                "--ignore-missing-deps"));
        try (Stream<Path> files = Files.list(IMAGE.resolve("lib"))) {
            files.filter(file -> OURS.contains(
                            VERSION.matcher(file.getFileName().toString()).replaceFirst("")))
                    .forEach(jar -> jdeps.add(jar.toString()));
        }
        List<String> used = Command.run(Polling.LIMIT, jdeps)
                .orThrow()
                .out()
                .lines()
                .map(line -> line.strip().replaceFirst("/.*", ""))
                .toList();
        List<String> shipped = Files.readAllLines(ROOT.resolve("agent/src/image/modules")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();

        assertThat(used).contains("java.base").isSubsetOf(shipped);
    }

    /** The SBOM contains the hashes of the files that Maven downloaded. */
    @Test
    void thirdPartyJarsMatchPublishedHashes() throws Exception {
        Set<String> checked = new TreeSet<>(OURS);
        for (JsonNode component : new ObjectMapper()
                .readTree(IMAGE.resolve("sbom.cdx.json").toFile())
                .path("components")) {
            String name = component.path("name").asText();
            Path jar = IMAGE.resolve(
                    "lib/" + name + "-" + component.path("version").asText() + ".jar");
            if (Files.exists(jar) && checked.add(name)) {
                byte[] hash = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(jar));
                assertThat(component.path("hashes").findValuesAsText("content"))
                        .as(name)
                        .contains(HexFormat.of().formatHex(hash));
            }
        }
        assertThat(checked).isEqualTo(jars());
    }

    /** A runtime that is built from Debian's JDK would otherwise include 700 MB of debug files. */
    @Test
    void containsNoDebugFiles() throws IOException {
        try (Stream<Path> files = Files.walk(IMAGE)) {
            assertThat(files).noneMatch(file -> file.toString().endsWith(".debuginfo"));
        }
    }

    /** Logback's XML configuration needs JDK modules that nothing else uses. */
    @Test
    @Tag("e2e")
    void honorsUsersLogbackXml() throws IOException {
        try (Lab lab = Lab.create("image")) {
            Host host = lab.host("node");
            Path log = host.directory().resolve("mine.log");
            Path xml = Files.writeString(host.directory().resolve("mine.xml"), """
                    <configuration>
                      <appender name="FILE" class="ch.qos.logback.core.rolling.RollingFileAppender">
                        <file>%1$s</file>
                        <rollingPolicy class="ch.qos.logback.core.rolling.TimeBasedRollingPolicy">
                          <fileNamePattern>%1$s.%%d.gz</fileNamePattern>
                        </rollingPolicy>
                        <encoder><pattern>mine: %%msg%%n</pattern></encoder>
                      </appender>
                      <root level="info"><appender-ref ref="FILE"/></root>
                    </configuration>
                    """.formatted(log));
            AgentProcess.start(
                    host,
                    Router.of(Router.Mode.V3_FAST, 200).holdfast(host),
                    new AgentProcess.LaunchOptions(
                            List.of(), List.of("HOLDFAST_JAVA_OPTS=-Dlogback.configurationFile=" + xml)));
            waitFor("the custom log")
                    .untilAsserted(() -> assertThat(log).content().contains("mine: (VI_1) Entering MASTER STATE"));
        }
    }

    @Test
    @Tag("e2e")
    void loadsMostClassesFromAotCache() throws IOException {
        try (Lab lab = Lab.create("image")) {
            Host host = lab.host("node");
            Path loaded = host.directory().resolve("loaded");
            AgentProcess agent = AgentProcess.start(
                    host,
                    Router.of(Router.Mode.V3_FAST, 200).holdfast(host),
                    new AgentProcess.LaunchOptions(
                            List.of(), List.of("HOLDFAST_JAVA_OPTS=-Xlog:class+load=info:file=" + loaded)));
            // Poll the state file instead of the metrics, whose classes the training run does not load.
            waitFor("MASTER").until(() -> agent.stateFile().contains("VI_1 MASTER"));
            agent.close();
            // Ignore the hidden classes of lambdas and switches, which have a slash in their name, because the JVM may
            // generate them again.
            List<String> named = Files.readAllLines(loaded).stream()
                    .filter(line -> line.contains(" source: ") && !line.contains("/0x"))
                    .toList();
            List<String> others = named.stream()
                    .filter(line -> !line.endsWith("shared objects file"))
                    .toList();

            assertThat(named).hasSizeGreaterThan(1_000);
            assertThat((double) others.size() / named.size())
                    .as("not in the cache: %s", others)
                    .isLessThan(0.2);
        }
    }

    @Test
    @Tag("e2e") // The full training needs namespaces.
    void aotCacheHasTheClassesThatReadASwarm() throws IOException {
        ProcessBuilder java = new ProcessBuilder(AgentProcess.executable().toString());
        java.environment().put("HOLDFAST_JAVA_OPTS", "-XX:+PrintSharedArchiveAndExit");
        try (BufferedReader classes = java.start().inputReader()) {
            assertThat(classes.lines().filter(line -> line.contains("dockerjava")))
                    .anyMatch(line -> line.contains(".SwarmNodePlatform "));
        }
    }

    /** Track scripts and hooks use {@code pgrep -f} and {@code pkill -f} with such names. */
    @Test
    @Tag("e2e")
    void commandLineNamesNoOtherProgram() throws IOException {
        try (Lab lab = Lab.create("image")) {
            Host host = lab.host("node");
            AgentProcess agent =
                    AgentProcess.start(host, Router.of(Router.Mode.V3_FAST, 200).holdfast(host));
            String line = Files.readString(Path.of("/proc/" + agent.process().pid() + "/cmdline"));

            assertThat(line.replace(IMAGE.toRealPath().toString(), "")
                            .replace(host.directory().toString(), ""))
                    .contains("dev.holdfast.agent.Main")
                    .doesNotContain("docker", "keepalived", "prometheus", "http");
        }
    }

    /** Checks systemd's exposure score for the unit, on which 10 means no hardening at all. */
    @Test
    void hardenedUnitHasLowExposure(@TempDir Path directory) throws IOException {
        // The limit is 3.3. The agent needs real-time scheduling, JIT compilation, packet sockets, cgroups, and read
        // access to Docker data under /home. Its scripts must see other users' processes.
        assumeTrue(
                Command.run("sh", "-c", "command -v systemd-analyze").ok(),
                "there is no systemd-analyze on this machine");
        Path unit = Files.writeString(
                directory.resolve("holdfast.service"),
                Files.readString(ROOT.resolve("deploy/holdfast.service"))
                        + Files.readString(ROOT.resolve("deploy/hardening.conf")));
        Command.Output analysis = Command.run(
                "systemd-analyze", "security", "--offline=true", "--no-pager", "--threshold=33", unit.toString());

        assertThat(analysis.ok()).as(analysis.out() + analysis.err()).isTrue();
    }
}
