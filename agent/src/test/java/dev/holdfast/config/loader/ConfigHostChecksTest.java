package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.config.user.User;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the warnings about interfaces, addresses, users and scripts that a host lacks, using a fake host. */
class ConfigHostChecksTest {

    private static final User ORDINARY_USER = new User(1000, 1000);
    private static final String CONFIG = """
            holdfast {
              vrrp.instances.VI_1 {
                interface = eth0
                virtual-router-id = 51
                addresses = ["10.0.0.70/24"]
                unicast { source = "10.0.0.60", peers = ["10.0.0.61"] }
                track.interfaces = [eth1]
                track.scripts = [check]
                notify.any = ["/etc/holdfast/notify.sh"]
              }
              vrrp.scripts.check {
                command = ["/bin/sh", "/opt/check.sh"]
                user = checker
              }
              swarm.advertise-address = "10.0.0.60"
            }
            """;

    /** A host that has only the root user until a test adds more. */
    private static final class FakeHost implements Host {
        private final Set<String> interfaces = new HashSet<>();
        private final Map<String, String> bridgeByPort = new HashMap<>();
        private final Set<String> addresses = new HashSet<>();
        private final Map<String, User> users = new HashMap<>(Map.of("root", new User(0, 0)));
        private final Set<Path> files = new HashSet<>();
        private final Set<Path> directories = new HashSet<>();
        private final Set<Path> programs = new HashSet<>();
        private final Set<Path> unsafePrograms = new HashSet<>();

        FakeHost withInterfaces(String... names) {
            interfaces.addAll(List.of(names));
            return this;
        }

        FakeHost withBridgePort(String bridge, String port) {
            bridgeByPort.put(port, bridge);
            return withInterfaces(port);
        }

        FakeHost withAddress(String address) {
            addresses.add(address);
            return this;
        }

        FakeHost withUser(String name, User user) {
            users.put(name, user);
            return this;
        }

        FakeHost withFile(String path) {
            files.add(Path.of(path));
            return this;
        }

        FakeHost withDirectory(String path) {
            directories.add(Path.of(path));
            return this;
        }

        FakeHost withProgram(String path) {
            programs.add(Path.of(path));
            return withFile(path);
        }

        /** Adds a program that the user ann can change. */
        FakeHost withUnsafeProgram(String path) {
            unsafePrograms.add(Path.of(path));
            return withProgram(path);
        }

        @Override
        public boolean hasInterface(String name) {
            return interfaces.contains(name);
        }

        @Override
        public Optional<String> masterOf(String interfaceName) {
            return Optional.ofNullable(bridgeByPort.get(interfaceName));
        }

        @Override
        public List<VipAddress> addresses() {
            return addresses.stream()
                    .map(address -> VipAddress.parse(address + "/24"))
                    .toList();
        }

        @Override
        public boolean hasAddress(InetAddress address) {
            return addresses.contains(address.getHostAddress());
        }

        @Override
        public Optional<User> user(String name) {
            return Optional.ofNullable(users.get(name));
        }

        @Override
        public boolean hasFile(Path path) {
            return files.contains(path);
        }

        @Override
        public boolean hasDirectory(Path path) {
            return directories.contains(path);
        }

        @Override
        public boolean canExecute(Path path) {
            return programs.contains(path);
        }

        @Override
        public Optional<UnsafeScriptPath> findUnsafePath(Command command) {
            if (!unsafePrograms.contains(command.program())) {
                return Optional.empty();
            }
            return Optional.of(new UnsafeScriptPath(
                    command.program(), ScriptWritePolicy.GROUP, "the user ann can change it", "chown root it"));
        }
    }

    private static LoadedConfig loadConfig() throws ConfigException {
        return new HoconLoader(Map.of(), () -> "h").load("test.conf", CONFIG);
    }

    @Test
    void doesNotWarnIfHostHasEverything() throws ConfigException {
        Host host = new FakeHost()
                .withInterfaces("eth0", "eth1")
                .withAddress("10.0.0.60")
                .withUser("checker", ORDINARY_USER)
                .withProgram("/bin/sh")
                .withProgram("/etc/holdfast/notify.sh");

        assertThat(ConfigHostChecks.run(loadConfig(), host)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"toor, 0, 1000, true", "checker:root, 1000, 0, true", "checker, 1000, 1000, false"})
    void treatsUserWithUidOrGidZeroAsRoot(String user, int uid, int gid, boolean warned) throws ConfigException {
        Host host = new FakeHost().withUser(user, new User(uid, gid)).withUnsafeProgram("/opt/open.sh");
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "h")
                .load("test.conf", CONFIG.replace("/bin/sh", "/opt/open.sh").replace("checker", '"' + user + '"'));

        assertThat(ConfigHostChecks.run(loaded, host).stream()
                        .anyMatch(warning -> warning.text().contains("chown root it")))
                .isEqualTo(warned);
    }

    @Test
    void suggestsBridgeInsteadOfItsPort() throws ConfigException {
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "h").load("test.conf", """
                holdfast.swarm.enabled = false
                holdfast.vrrp.instances.VI_1 {
                  interface = port0
                  virtual-router-id = 51
                  addresses = [
                    { address = "10.0.0.70/24", device = eth0 }
                    { address = "10.0.1.70/24", device = port1 }
                  ]
                  track.interfaces = [port0]
                }
                """);
        Host host = new FakeHost()
                .withInterfaces("eth0")
                .withBridgePort("br0", "port0")
                .withBridgePort("br0", "port1");

        assertThat(ConfigHostChecks.permanentWarnings(loaded, host))
                .hasSize(2)
                .allSatisfy(warning -> {
                    assertThat(warning.reason()).isEqualTo(WarningReason.INTERFACE_IS_PORT);
                    assertThat(warning.message()).contains("is a port of br0", "set the interface to br0");
                })
                .extracting(warning -> warning.position().line())
                .containsExactly(3, 7);
    }

    @Test
    void warnsAboutEachMissingResourceWithItsLine() throws ConfigException {
        Host host = new FakeHost().withFile("/etc/holdfast/notify.sh");

        assertThat(ConfigHostChecks.run(loadConfig(), host))
                .extracting(warning -> warning.position().line() + " " + warning.reason())
                .containsExactly(
                        "3 INTERFACE_MISSING",
                        "6 ADDRESS_MISSING",
                        "7 INTERFACE_MISSING",
                        "9 SCRIPT_NOT_EXECUTABLE",
                        "12 SCRIPT_MISSING",
                        "13 USER_MISSING",
                        "15 ADDRESS_MISSING");
    }

    @Test
    void warnsAboutMissingFenceCheck() throws ConfigException {
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "this-host").load("test.conf", """
                holdfast.vrrp.instances.VI_1 { interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"] }
                holdfast.swarm.heal.fence-check = ["/etc/holdfast/is-powered-off"]
                """);

        assertThat(ConfigHostChecks.run(loaded, new FakeHost().withInterfaces("eth0")))
                .extracting(warning -> warning.position().line() + " " + warning.reason())
                .containsExactly("2 SCRIPT_MISSING");
    }

    @Test
    void acceptsExistingDirectoryAsHook() throws ConfigException {
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "this-host").load("test.conf", """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0
                  virtual-router-id = 51
                  addresses = ["10.0.0.70/24"]
                  notify { any = [/etc/holdfast/notify.d], master = [/etc/holdfast/other.d] }
                }
                """);
        Host host = new FakeHost().withInterfaces("eth0").withDirectory("/etc/holdfast/notify.d");

        assertThat(ConfigHostChecks.run(loaded, host))
                .extracting(warning -> warning.key().orElseThrow())
                .containsExactly("holdfast.vrrp.instances.VI_1.notify.master[0]");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            script-writers = group | /bin/open.sh                             | the user ann can change it, which runs as root; chown root it
            script-writers = root  | /bin/open.sh                             | the user ann can change it, so it is not run as root; chown root it
            script-writers = root  | { command = /bin/open.sh, user = root }  | the user ann can change it, so it is not run as root; chown root it
            script-writers = root  | { command = /bin/open.sh, user = ann }   |
            script-writers = root  | { command = /bin/open.sh, user = bob }   | this host has no user bob
            """)
    void warnsIfOtherUserCanChangeScriptThatRunsAsRoot(String writers, String hook, String expected)
            throws ConfigException {
        LoadedConfig loaded =
                new HoconLoader(Map.of(), () -> "this-host").load("test.conf", """
                holdfast.vrrp.%s
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0
                  virtual-router-id = 51
                  addresses = ["10.0.0.70/24"]
                  notify.any = [%s]
                }
                """.formatted(writers, hook));
        Host host = new FakeHost()
                .withInterfaces("eth0")
                .withUser("ann", ORDINARY_USER)
                .withUnsafeProgram("/bin/open.sh");

        assertThat(ConfigHostChecks.run(loaded, host))
                .extracting(ConfigWarning::text)
                .isEqualTo(expected == null ? List.of() : List.of(expected));
    }

    @Test
    void queriesRealHost() {
        Host host = Host.ofThisHost();

        assertThat(host.hasInterface("lo")).isTrue();
        assertThat(host.hasInterface("no-such-if0")).isFalse();
        assertThat(host.hasUser("root")).isTrue();
        assertThat(host.hasUser("no-such-user")).isFalse();
        assertThat(host.hasFile(Path.of("/bin/sh"))).isTrue();
        assertThat(host.hasFile(Path.of("/bin"))).isFalse();
        assertThat(host.canExecute(Path.of("/bin/sh"))).isTrue();
        assertThat(host.hasAddress(InetAddress.ofLiteral("192.0.2.1"))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.255, true",
        "10.0.0.0/24, true",
        "10.9.0.127/25, true",
        "10.9.0.255, false",
        "10.9.0.255/31, false"
    })
    void warnsAboutNetworkOrBroadcastAddress(String vip, boolean isReserved) throws ConfigException {
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "a").load("a.conf", CONFIG.replace("10.0.0.70/24", vip));

        assertThat(ConfigHostChecks.run(loaded, new FakeHost().withAddress("10.0.0.60")))
                .filteredOn(warning -> warning.reason() == WarningReason.ADDRESS_RESERVED)
                .hasSize(isReserved ? 1 : 0);
    }
}
